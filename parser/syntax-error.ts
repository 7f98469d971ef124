/** MySQL's parse errors, with its wording. */

import { SqlError } from '../engine/index.ts';
import { decodeSource } from './source.ts';
import { withoutSecrets } from './url-secrets.ts';

const NEAR_LIMIT = 80;

/** 3954. */
export function misplacedInto(): SqlError {
  const rule = 'INTO is not allowed inside subqueries, and must be placed at end of UNION clauses.';
  return new SqlError(3954, 'HY000', `Misplaced INTO clause, ${rule}`);
}

/** 1367. */
export function illegalDouble(text: string): SqlError {
  return new SqlError(1367, '22007', `Illegal double '${text.slice(0, 192)}' value found during parsing`);
}

/** 3953. */
export function repeatedInto(): SqlError {
  return new SqlError(3953, 'HY000', 'Multiple INTO clauses in one query block.');
}

/**
 * 1064 at byte offset `at`, for `problem` where MySQL names one; the text shown runs from there to the end of the packet, at most 80 bytes. Semicolons and
 * white space at the end are not shown.
 */
export function syntaxError(source: string, at: number, problem?: string): SqlError {
  let line = 1;
  for (let i = source.indexOf('\n'); i >= 0 && i < at; i = source.indexOf('\n', i + 1)) line++;
  let end = source.length;
  while (end > at && /[;\s]/.test(source.charAt(end - 1))) end--;
  const text = decodeSource(source.slice(at, Math.min(end, at + NEAR_LIMIT))).replace(/\ufffd$/, '');
  const near = withoutSecrets(text);
  if (problem !== undefined) return new SqlError(1064, '42000', `${problem} near '${near}' at line ${line}`);
  const manual = 'check the manual that corresponds to your MySQL server version';
  const message = `You have an error in your SQL syntax; ${manual} for the right syntax to use near '${near}' at line ${line}`;
  return new SqlError(1064, '42000', message);
}

/** 1065: nothing but white space and comments. */
export function emptyQuery(): SqlError {
  return new SqlError(1065, '42000', 'Query was empty');
}

/** 1436: nesting beyond `MAX_NESTING`. */
export function nestingTooDeep(): SqlError {
  return new SqlError(
    1436,
    'HY000',
    "Thread stack overrun: the statement is nested too deeply. Use 'mysqld --thread_stack=#' to specify a bigger stack.",
  );
}

/** 1390. */
export function tooManyPlaceholders(): SqlError {
  return new SqlError(1390, 'HY000', 'Prepared statement contains too many placeholders');
}

/** 1248. */
export function derivedTableNeedsAlias(): SqlError {
  return new SqlError(1248, '42000', 'Every derived table must have its own alias');
}

/** 1103. */
export function emptyTableName(): SqlError {
  return new SqlError(1103, '42000', "Incorrect table name ''");
}

/** 1115. */
export function unknownCharacterSet(name: string): SqlError {
  return new SqlError(1115, '42000', `Unknown character set: '${name}'`);
}

/** 1583. */
export function namedArguments(name: string): SqlError {
  return new SqlError(1583, '42000', `Incorrect parameters in the call to native function '${name}'`);
}

/** 1221. */
export function wrongUsage(first: string, second: string): SqlError {
  return new SqlError(1221, 'HY000', `Incorrect usage of ${first} and ${second}`);
}
