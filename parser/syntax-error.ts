/** The errors that the parser raises, with MySQL's numbers and wording. */

import { SqlError } from '../engine/index.ts';
import { decodeSource } from './source.ts';
import { withoutSecrets } from './url-secrets.ts';

const NEAR_LIMIT = 80;

export function misplacedInto(): SqlError {
  const rule = 'INTO is not allowed inside subqueries, and must be placed at end of UNION clauses.';
  return new SqlError(3954, 'HY000', `Misplaced INTO clause, ${rule}`);
}

export function illegalDouble(text: string): SqlError {
  return new SqlError(1367, '22007', `Illegal double '${text.slice(0, 192)}' value found during parsing`);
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
  const near = decodeSource(rest.slice(0, NEAR_LIMIT)).replace(/\ufffd$/, '');
  if (problem !== undefined) return new SqlError(1064, '42000', `${problem} near '${near}' at line ${line}`);
  const manual = 'check the manual that corresponds to your MySQL server version';
  const message = `You have an error in your SQL syntax; ${manual} for the right syntax to use near '${near}' at line ${line}`;
  return new SqlError(1064, '42000', message);
}

/** Returns the error for a text without a statement. */
export function emptyQuery(): SqlError {
  return new SqlError(1065, '42000', 'Query was empty');
}

/** Returns the error for exceeding a nesting limit in `limits.ts`. */
export function nestingTooDeep(): SqlError {
  return new SqlError(
    1436,
    'HY000',
    "Thread stack overrun: the statement is nested too deeply. Use 'mysqld --thread_stack=#' to specify a bigger stack.",
  );
}

export function tooManyPlaceholders(): SqlError {
  return new SqlError(1390, 'HY000', 'Prepared statement contains too many placeholders');
}

export function derivedTableNeedsAlias(): SqlError {
  return new SqlError(1248, '42000', 'Every derived table must have its own alias');
}

export function emptyTableName(): SqlError {
  return new SqlError(1103, '42000', "Incorrect table name ''");
}

export function unknownCharacterSet(name: string): SqlError {
  return new SqlError(1115, '42000', `Unknown character set: '${name}'`);
}

export function namedArguments(name: string): SqlError {
  return new SqlError(1583, '42000', `Incorrect parameters in the call to native function '${name}'`);
}

export function wrongUsage(first: string, second: string): SqlError {
  return new SqlError(1221, 'HY000', `Incorrect usage of ${first} and ${second}`);
}
