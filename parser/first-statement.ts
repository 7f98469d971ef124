/** Splits the first statement off a client's input as the mysql client does: at `;`, \g or \G. */

import { tokenize } from './lexer.ts';
import { DEFAULT_PARSER_MODE } from './sql-mode.ts';
import { TOKEN } from './tokens.ts';

export interface TypedStatement {
  readonly sql: string;
  /** True if the statement ended with \G, which requests vertical output. */
  readonly isVertical: boolean;
  /** The remaining input. */
  readonly rest: string;
}

/** Takes and returns binary strings, with one character for each byte. Returns undefined while the statement has no end. */
export function firstStatement(source: string): TypedStatement | undefined {
  const { types, starts, statementEnd } = tokenize(source, 0, DEFAULT_PARSER_MODE);
  const slash = starts.find((at, i) => types[i] === TOKEN.invalid && /^\\g/i.test(source.slice(at, at + 2)));
  const end = slash ?? statementEnd;
  if (end >= source.length) return undefined;
  // At the end of the text, the lexer also treats \g and \G as the end of the statement.
  const isSlash = source[end] === '\\';
  return {
    sql: source.slice(0, end),
    isVertical: isSlash && source[end + 1] === 'G',
    rest: source.slice(end + (isSlash ? 2 : 1)),
  };
}
