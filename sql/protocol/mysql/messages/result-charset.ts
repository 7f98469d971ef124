/** The character set that results are converted to: character_set_results of the session. */

import { type Charset, type Datum, findCharset, findCollation } from '../../../../engine/index.ts';
import { BINARY_COLLATION_ID } from '../wire/constants.ts';

/** Encodes a string in the client's character set. Undefined for UTF-8, which is written directly. */
export type TextEncoder = ((text: string) => Uint8Array) | undefined;

/** The character set in which results are sent and described. Undefined if character_set_results is NULL. */
export interface ResultCharset {
  readonly name: string;
  readonly collationId: number;
  readonly maxBytes: number;
  /** Encodes names, messages and values. If `name` is 'binary', column values keep their own character set. */
  readonly encode: TextEncoder;
}

const BINARY: ResultCharset = { name: 'binary', collationId: BINARY_COLLATION_ID, maxBytes: 1, encode: undefined };

/** One object per character set and collation, because encoded columns are cached by its identity. */
const charsetCache = new Map<string, Map<number | undefined, ResultCharset>>();

/** Undefined for NULL: each column is sent, and described, in its own character set. */
export function resultCharsetOf(value: Datum, collationId: number | undefined): ResultCharset | undefined {
  if (typeof value !== 'string') return undefined;
  if (value === 'binary') return BINARY;
  const cached = charsetCache.get(value)?.get(collationId);
  if (cached !== undefined) return cached;
  const charset = findCharset(value);
  if (charset === undefined) return undefined;
  const result: ResultCharset = {
    name: charset.name,
    collationId: collationId ?? findCollation(charset.defaultCollation)?.id ?? 0,
    maxBytes: charset.maxBytes,
    encode: encoderOf(charset),
  };
  const ofCharset = charsetCache.get(value) ?? new Map<number | undefined, ResultCharset>();
  charsetCache.set(value, ofCharset.set(collationId, result));
  return result;
}

/** Characters that the set lacks become '?'. */
export function encoderOf(charset: Charset): TextEncoder {
  return charset.name === 'utf8mb4' || charset.name === 'binary' ? undefined : (text) => charset.encode(text);
}

/** Encodes an error message. Characters that the set lacks are shown by code point, as in `\2713`. */
export function messageBytes(text: string, results: ResultCharset | undefined): Uint8Array {
  const encode = results?.encode;
  if (results === undefined || encode === undefined) return Buffer.from(text, 'utf8');
  const charset = findCharset(results.name);
  if (charset === undefined || charset.canEncode(text)) return encode(text);
  return encode(
    Array.from(text, (character) => (charset.canEncode(character) ? character : escapeCharacter(character))).join(''),
  );
}

function escapeCharacter(character: string): string {
  const code = character.codePointAt(0) ?? 0;
  return code > 0xffff ? '?' : `\\${code.toString(16).toUpperCase().padStart(4, '0')}`;
}
