/**
 * Decides whether Shoal and MySQL responded alike to a statement. Error codes, column names, affected rows and insert ids
 * must be equal, and so must rows as far as SQL determines them.
 */

import { EXCEPTIONS } from './exceptions.ts';
import type { Response, Result, Row } from './responses.ts';

const SHOWN_CHARACTERS = 700;

/** Removes comments and string literals, and puts the statement on one line. */
function normalized(sql: string): string {
  return sql
    .replace(/'(?:[^'\\]|\\.)*'|\/\*(?!!).*?\*\//gs, (match) => (match.startsWith("'") ? '?' : ' '))
    .replace(/\s+/g, ' ')
    .trim();
}

interface Ordering {
  /** The items of ORDER BY, without table names and directions. */
  readonly keys: readonly string[];
  readonly isLimited: boolean;
  readonly hasOffset: boolean;
}

/** Describes the outermost query block. */
function orderingOf(statement: string): Ordering {
  let outer = statement;
  while (/\([^()]*\)/.test(outer)) outer = outer.replace(/\([^()]*\)/g, '…');
  const items = / ORDER BY (.*?)(?: LIMIT | FOR UPDATE| LOCK IN |$)/i.exec(outer)?.[1]?.split(',') ?? [];
  const keys = items.map((item) =>
    item
      .trim()
      .replace(/`| (ASC|DESC)$/gi, '')
      .replace(/^\w+\./, ''),
  );
  return {
    keys: keys.filter((key) => key !== 'NULL'),
    isLimited: / LIMIT /i.test(outer),
    hasOffset: / LIMIT [1-9]\d*,| OFFSET [1-9]/i.test(outer),
  };
}

function firstDifference(shoal: readonly string[], mysql: readonly string[]): string | undefined {
  const at = shoal.findIndex((row, i) => row !== mysql[i]);
  if (at < 0) return undefined;
  const [ours = '', theirs = ''] = [shoal[at], mysql[at]];
  const from = Math.max(0, [...ours].findIndex((character, i) => character !== theirs[i]) - SHOWN_CHARACTERS / 2);
  const shown = (row: string): string => row.slice(from, from + SHOWN_CHARACTERS);
  return `Shoal has ${shown(ours)}\n    MySQL has ${shown(theirs)}`;
}

function resultDifference(statement: string, shoal: Result, mysql: Result): string | undefined {
  const exception = EXCEPTIONS.find(({ pattern }) => pattern.test(statement));
  if (shoal.columns.join() !== mysql.columns.join())
    return `Shoal has the columns ${shoal.columns.join()}, MySQL has ${mysql.columns.join()}`;
  if (exception?.ignores === 'rows') return undefined;
  if (shoal.rows.length !== mysql.rows.length)
    return `Shoal returns ${shoal.rows.length} rows, MySQL returns ${mysql.rows.length}`;
  const ignored = typeof exception?.ignores === 'object' ? exception.ignores : [];
  const whole = (row: Row): string => JSON.stringify(row.filter((_, i) => !ignored.includes(shoal.columns[i] ?? '')));
  const compare = (text: (row: Row) => string, sorted: boolean): string | undefined => {
    const texts = ({ rows }: Result): string[] => (sorted ? rows.map(text).sort() : rows.map(text));
    return firstDifference(texts(shoal), texts(mysql));
  };
  const { keys, isLimited, hasOffset } = orderingOf(statement);
  if (keys.length === 0 || exception?.ignores === 'order') return compare(whole, true);
  const positions = keys.map((key) => shoal.columns.indexOf(key));
  // Ties can be recognized only if the result includes the sort keys.
  if (positions.includes(-1)) return compare(whole, false);
  const keyOf = (row: Row | undefined): string => JSON.stringify(positions.map((i) => row?.[i]));
  // A LIMIT may cut through the last group of tied rows, and an offset through the first.
  const cut = [...(isLimited ? [shoal.rows.at(-1)] : []), ...(hasOffset ? [shoal.rows[0]] : [])].map(keyOf);
  return compare(keyOf, false) ?? compare((row) => (cut.includes(keyOf(row)) ? keyOf(row) : whole(row)), true);
}

function responseDifference(statement: string, shoal: Response, mysql: Response): string | undefined {
  if (shoal.error?.code !== mysql.error?.code) {
    const outcome = ({ error }: Response): string => (error ? `fails with ${error.code} ${error.message}` : 'succeeds');
    return `Shoal ${outcome(shoal)}, MySQL ${outcome(mysql)}`;
  }
  if (shoal.results.length !== mysql.results.length)
    return `Shoal returns ${shoal.results.length} results, MySQL returns ${mysql.results.length}`;
  return shoal.results
    .map((result, i) => resultDifference(statement, result, mysql.results[i] as Result))
    .find((difference) => difference !== undefined);
}

/** Returns a description of the first difference, or undefined if there is none. */
export function differenceOf(sql: string, shoal: Response, mysql: Response): string | undefined {
  const statement = normalized(sql);
  const difference = responseDifference(statement, shoal, mysql);
  if (difference === undefined) return undefined;
  const shown = statement.replace(/^SELECT .{200,}? FROM /, 'SELECT … FROM ').slice(0, SHOWN_CHARACTERS);
  return `${shown}\n    ${difference}`;
}
