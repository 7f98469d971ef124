/**
 * Creates the AST nodes of literals. A node's `slot` is the literal's number among those that the plan cache replaces
 * with parameters (see `normalize.ts`), or −1 if it has no such number.
 */

import { binaryToText, bytesOfBinaryString, sqlErrors } from '../engine/index.ts';
import type { BytesLiteral, Literal, StringLiteral } from './ast.ts';
import { digitBytes, integerValue } from './literal-text.ts';
import { isWellFormed } from './source.ts';
import { TOKEN } from './tokens.ts';

/** Creates a numeric literal. `type` is its token type. Throws error 1367 if the value overflows a double. */
export function numberLiteral(source: string, type: number, slot: number, start: number, end: number): Literal {
  const text = source.slice(start, end);
  if (type === TOKEN.decimal) return { kind: 'decimal', text, slot, start, end };
  if (type === TOKEN.float && !Number.isFinite(Number(text))) throw sqlErrors.illegalValueForType('double', text);
  if (type === TOKEN.float) return { kind: 'float', value: Number(text), text, slot, start, end };
  const value = integerValue(text);
  if (value === undefined) return { kind: 'decimal', text, slot, start, end };
  return { kind: 'integer', value, text, slot, start, end };
}

/** Creates a string literal. `raw` is the value without quotes and escapes, with one character per byte. */
export function stringLiteral(
  raw: string,
  charset: string | undefined,
  national: boolean,
  slot: number,
  start: number,
  end: number,
): StringLiteral {
  const value = binaryToText(raw);
  const keepBytes = charset !== undefined || !isWellFormed(raw, value);
  const bytes = keepBytes ? bytesOfBinaryString(raw) : undefined;
  return { kind: 'string', value, national, charset, bytes, slot, start, end };
}

export function bytesLiteral(
  text: string,
  notation: BytesLiteral['notation'],
  charset: string | undefined,
  start: number,
  end: number,
): BytesLiteral {
  return { kind: 'bytes', notation, bytes: digitBytes(text, notation), charset, slot: -1, start, end };
}
