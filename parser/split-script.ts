/**
 * Splits a script for the mysql client into statements, at semicolons outside quotes and comments. DELIMITER lines
 * change the delimiter.
 */

import { tokenize } from './lexer.ts';
import { sourceBytes, sourceOf } from './source.ts';
import { DEFAULT_PARSER_MODE, type ParserMode } from './sql-mode.ts';
import { TOKEN } from './tokens.ts';

export interface ScriptStatement {
  /** The statement's bytes without its delimiter. */
  readonly sql: Uint8Array;
  /** Byte offset in the script. */
  readonly offset: number;
}

/**
 * Returns the statements, without those that are only white space or comments. A versioned comment counts as a
 * statement.
 */
export function splitScript(script: Uint8Array | string, mode: ParserMode = DEFAULT_PARSER_MODE): ScriptStatement[] {
  const source = sourceOf(script);
  const statements: ScriptStatement[] = [];
  let delimiter = ';';
  let at = 0;
  while (at < source.length) {
    const tokens = tokenize(source, at, mode);
    const command = /delimiter[ \t]+(\S+)[^\n]*\n?/iy;
    command.lastIndex = tokens.starts[0]!;
    const found = command.exec(source);
    if (found !== null) {
      delimiter = found[1]!;
      at = command.lastIndex;
      continue;
    }
    const next = delimiter === ';' ? tokens.statementEnd : indexOfDelimiter(source, delimiter, at, mode);
    const end = next < 0 ? source.length : next;
    if (tokens.types[0] !== TOKEN.end) statements.push({ sql: sourceBytes(source.slice(at, end)), offset: at });
    at = end + delimiter.length;
  }
  return statements;
}

/** Quoted text and comments, up to the end of the source if they are not closed. Versioned comments count as code. */
function skippedText({ noBackslashEscapes }: ParserMode): RegExp {
  const quoted = (quote: string): string =>
    noBackslashEscapes
      ? `${quote}[^${quote}]*${quote}?`
      : String.raw`${quote}[^${quote}\\]*(?:\\[^][^${quote}\\]*)*${quote}?`;
  const comments = String.raw`(?:#|--\s)[^\n]*|/\*(?!!)[^]*?(?:\*/|$)`;
  return new RegExp([quoted("'"), quoted('"'), '`[^`]*`?', comments].join('|'), 'y');
}

/** Returns the offset of the next delimiter outside quotes and comments, or -1. */
export function indexOfDelimiter(source: string, delimiter: string, from = 0, mode = DEFAULT_PARSER_MODE): number {
  const skipped = skippedText(mode);
  for (let at = from; at < source.length; ) {
    if (source.startsWith(delimiter, at)) return at;
    skipped.lastIndex = at;
    at = skipped.test(source) ? skipped.lastIndex : at + 1;
  }
  return -1;
}
