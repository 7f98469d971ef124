/** Token types and the token list of one statement, as parallel arrays. */

import { binaryToText } from '../engine/index.ts';
import type { LiteralInsertRows } from './plain-rows.ts';

/** The token types. `TokenList.symbols` distinguishes individual keywords and operators. */
export const TOKEN = {
  end: 0,
  /** An unquoted word that is not reserved, which can be a name. */
  word: 1,
  reserved: 2,
  quotedIdentifier: 3,
  string: 4,
  /** N'…' */
  nationalString: 5,
  integer: 6,
  decimal: 7,
  float: 8,
  hex: 9,
  bit: 10,
  /** A `?` placeholder. */
  parameter: 11,
  /** @name, including any quotes. */
  userVariable: 12,
  operator: 13,
  /** The text of an optimizer hint comment. */
  hint: 14,
  /** An unterminated string or comment, or a stray character. No grammar rule accepts it. */
  invalid: 15,
  /** The literal rows of an INSERT; see `TokenList.plainRows`. */
  plainRows: 16,
} as const;

export const LITERAL_TOKENS = [
  TOKEN.string,
  TOKEN.nationalString,
  TOKEN.integer,
  TOKEN.decimal,
  TOKEN.float,
  TOKEN.hex,
  TOKEN.bit,
];

export interface TokenList {
  readonly source: string;
  readonly types: number[];
  /** Byte offsets. */
  readonly starts: number[];
  readonly ends: number[];
  /** Each token's keyword in upper case or its operator. It is '' for all other tokens, including names after a dot. */
  readonly symbols: string[];
  /** The source ranges that versioned comments remove, as start, end, start, end …. It is almost always empty. */
  readonly removed: number[];
  /** The rows of an INSERT that were scanned without being tokenized. */
  plainRows: LiteralInsertRows | undefined;
  /** The memory estimate from `tokenMemory`, and its limit. */
  memoryBytes: number;
  readonly maxMemoryBytes: number;
  /** The offsets of the terminating `;` (or the end of the text) and of the next statement. */
  statementEnd: number;
  nextStatement: number;
  /** True if the statement ends inside a versioned comment. */
  isInComment: boolean;
}

/** Returns a token as it is written. */
export function tokenText({ source, starts, ends }: TokenList, at: number): string {
  return binaryToText(source.slice(starts[at], ends[at]));
}

/** Returns the source between two offsets, without the markers of versioned comments. */
export function sourceText(tokens: TokenList, start: number, end: number, decode = binaryToText): string {
  const { source, removed } = tokens;
  if (removed.length === 0) return decode(source.slice(start, end));
  let text = '';
  let from = start;
  for (let i = 0; i < removed.length; i += 2) {
    if (removed[i]! < from || removed[i]! >= end) continue;
    text += source.slice(from, removed[i]);
    from = removed[i + 1]!;
  }
  return decode(text + source.slice(from, end));
}
