/**
 * The sql_mode flags that affect parsing. They are a subset of the engine's SqlMode, so a SqlMode can be passed
 * directly.
 */

import type { SqlMode } from '../engine/index.ts';

export type ParserMode = Pick<
  SqlMode,
  | 'ansiQuotes'
  | 'pipesAsConcat'
  | 'noBackslashEscapes'
  | 'highNotPrecedence'
  | 'ignoreSpace'
  | 'realAsFloat'
  | 'versionId'
>;

export const DEFAULT_PARSER_MODE: ParserMode = {
  ansiQuotes: false,
  pipesAsConcat: false,
  noBackslashEscapes: false,
  highNotPrecedence: false,
  ignoreSpace: false,
  realAsFloat: false,
};

/** A versioned comment (slash, star, `!NNNNN`) runs if NNNNN is at most `versionId`, which has this default. */
export const DEFAULT_VERSION_ID = 80_044;
/** No server runs a comment with a higher version. */
export const MAX_VERSION_ID = 80_499;

/** The names of the flags in sql_mode. */
const PARSER_MODE_NAMES = {
  ansiQuotes: 'ANSI_QUOTES',
  pipesAsConcat: 'PIPES_AS_CONCAT',
  noBackslashEscapes: 'NO_BACKSLASH_ESCAPES',
  highNotPrecedence: 'HIGH_NOT_PRECEDENCE',
  ignoreSpace: 'IGNORE_SPACE',
  realAsFloat: 'REAL_AS_FLOAT',
} as const;

/** Returns the value of sql_mode that has only the flags of `mode`. */
export function parserModeText(mode: ParserMode): string {
  const flags = Object.keys(PARSER_MODE_NAMES) as (keyof typeof PARSER_MODE_NAMES)[];
  return flags.flatMap((flag) => (mode[flag] ? PARSER_MODE_NAMES[flag] : [])).join(',');
}
