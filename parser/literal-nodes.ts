/** The nodes of literals whose place in the source is known. `slot`: see `normalize.ts`; −1 for none. */

import type { BytesLiteral, Literal, StringLiteral } from './ast.ts';
import { digitBytes, integerValue } from './literal-text.ts';
import { decodeSource, isWellFormed, sourceBytes } from './source.ts';
import { illegalDouble } from './syntax-error.ts';
import { TOKEN } from './tokens.ts';

/** `type` is that of its token. Throws 1367 for what no double holds. */
export function numberLiteral(source: string, type: number, slot: number, start: number, end: number): Literal {
  const text = source.slice(start, end);
  if (type === TOKEN.decimal) return { kind: 'decimal', text, slot, start, end };
  if (type === TOKEN.float && !Number.isFinite(Number(text))) throw illegalDouble(text);
  if (type === TOKEN.float) return { kind: 'float', value: Number(text), text, slot, start, end };
  const value = integerValue(text);
  if (value === undefined) return { kind: 'decimal', text, slot, start, end };
  return { kind: 'integer', value, text, slot, start, end };
}

/** `raw`: without quotes and escapes, one character for each byte. */
export function stringLiteral(
  raw: string,
  charset: string | undefined,
  national: boolean,
  slot: number,
  start: number,
  end: number,
): StringLiteral {
  const value = decodeSource(raw);
  const keepBytes = charset !== undefined || !isWellFormed(raw, value);
  const bytes = keepBytes ? sourceBytes(raw) : undefined;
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
