/**
 * The sql_mode flags that affect parsing. They are a subset of the engine's SqlMode, so a SqlMode can be passed
 * directly.
 */

import type { SqlMode } from '../engine/index.ts';

export type ParserMode = Pick<
  SqlMode,
  'ansiQuotes' | 'pipesAsConcat' | 'noBackslashEscapes' | 'highNotPrecedence' | 'ignoreSpace' | 'realAsFloat'
>;

export const DEFAULT_PARSER_MODE: ParserMode = {
  ansiQuotes: false,
  pipesAsConcat: false,
  noBackslashEscapes: false,
  highNotPrecedence: false,
  ignoreSpace: false,
  realAsFloat: false,
};

/** A versioned comment (slash, star, `!NNNNN`) is executed if NNNNN is at most this version of MySQL 8.0. */
export const VERSION_COMMENT_LIMIT = 80_044;
