/**
 * Compares the query results of two servers. Averages and quotients must match to a billionth, and everything else
 * exactly.
 */

import type { Measured, Side } from './sides.ts';

type Rows = Measured['rows'];

/** The column positions of averages and quotients, by query number. */
const QUOTIENTS: Readonly<Record<number, readonly number[]>> = { 1: [6, 7, 8], 8: [1], 14: [0], 17: [0] };
const TOLERANCE = 1e-9;

/**
 * Returns a result that can be compared. A query with quotients is run again with more precision, because MySQL rounds
 * them too coarsely.
 */
export function comparable(query: number, sql: string, side: Side, usual: Measured): Measured | Promise<Measured> {
  return usual.failure === undefined && query in QUOTIENTS ? (side.askPrecisely?.(sql) ?? usual) : usual;
}

/** Row order is ignored, because some queries leave it unspecified. */
export function isSame(query: number, left: Measured, right: Measured): boolean {
  if (left.failure !== undefined || right.failure !== undefined || left.rows.length !== right.rows.length) return false;
  const quotients = QUOTIENTS[query] ?? [];
  const exactPart = (row: readonly string[]): string =>
    JSON.stringify(row.map((value, place) => (quotients.includes(place) ? '' : value)));
  const inOrder = (rows: Rows): Rows => rows.toSorted((a, b) => (exactPart(a) < exactPart(b) ? -1 : 1));
  const others = inOrder(right.rows);
  return inOrder(left.rows).every((row, i) => {
    const other = others[i] ?? [];
    return exactPart(row) === exactPart(other) && quotients.every((place) => isNear(row[place], other[place]));
  });
}

function isNear(own: string | undefined, other: string | undefined): boolean {
  return own === other || Math.abs(Number(own) - Number(other)) <= Math.abs(Number(other)) * TOLERANCE;
}
