/** The errors that the parser raises, with MySQL's numbers and wording. */

import { binaryToText, SqlError } from '../engine/index.ts';
import { withoutSecrets } from './url-secrets.ts';

const MAX_NEAR_TEXT_LENGTH = 80;

/** Error 1064. */
export class SqlSyntaxError extends SqlError {
  readonly #offset: number;

  constructor(message: string, offset: number) {
    super(1064, '42000', message);
    this.#offset = offset;
  }

  /** The byte offset of the token that the message quotes first. */
  get offset(): number {
    return this.#offset;
  }
}

export function misplacedInto(): SqlError {
  const rule = 'INTO is not allowed inside subqueries, and must be placed at end of UNION clauses.';
  return new SqlError(3954, 'HY000', `Misplaced INTO clause, ${rule}`);
}

export function repeatedInto(): SqlError {
  return new SqlError(3953, 'HY000', 'Multiple INTO clauses in one query block.');
}

/**
 * Returns error 1064 at byte offset `at`, with `problem` as its text if MySQL has a specific one. The message quotes up
 * to 80 bytes from that offset, without trailing semicolons and white space.
 */
export function syntaxError(source: string, at: number, problem?: string): SqlError {
  let line = 1;
  for (let i = source.indexOf('\n'); i >= 0 && i < at; i = source.indexOf('\n', i + 1)) line++;
  let end = source.length;
  while (end > at && /[;\s]/.test(source.charAt(end - 1))) end--;
  // Secrets are masked before the text is cut, because what follows a secret may be what identifies it.
  const rest = withoutSecrets(source.slice(at, end), source);
  const near = binaryToText(rest.slice(0, MAX_NEAR_TEXT_LENGTH)).replace(/\ufffd$/, '');
  if (problem !== undefined) return new SqlSyntaxError(`${problem} near '${near}' at line ${line}`, at);
  const manual = 'check the manual that corresponds to your MySQL server version';
  const message = `You have an error in your SQL syntax; ${manual} for the right syntax to use near '${near}' at line ${line}`;
  return new SqlSyntaxError(message, at);
}

/** Returns the error for exceeding a nesting limit in `limits.ts`. */
export function nestingTooDeep(): SqlError {
  return new SqlError(
    1436,
    'HY000',
    'Thread stack overrun: the statement is nested too deeply. The limit is fixed, so reduce the nesting.',
  );
}

export function unknownCharacterSet(name: string): SqlError {
  return new SqlError(1115, '42000', `Unknown character set: '${name}'`);
}
