/** Compares Shoal's answer to an analytical query with DuckDB's. */

import type { Measured, Side } from '../tpch/sides.ts';
import type { Query } from './workload.ts';

type Rows = Measured['rows'];

/** DuckDB computes quotients and averages in floating point, and Shoal as decimals. */
const TOLERANCE = 1e-9;
const NUMBER = /^-?\d+(\.\d+)?(e[+-]?\d+)?$/;
const INTEGER = /^-?\d+$/;
const FINAL_LIMIT = /\sLIMIT\s+\d+\s*$/i;

function isSameValue(own: string, other: string): boolean {
  if (own === other) return true;
  if (!NUMBER.test(own) || !NUMBER.test(other) || (INTEGER.test(own) && INTEGER.test(other))) return false;
  return Math.abs(Number(own) - Number(other)) <= Math.max(1, Math.abs(Number(other))) * TOLERANCE;
}

function isSameRow(own: readonly string[], other: readonly string[]): boolean {
  return own.length === other.length && own.every((value, at) => isSameValue(value, other[at]!));
}

function areSameInOrder(own: Rows, other: Rows): boolean {
  return own.length === other.length && own.every((row, at) => isSameRow(row, other[at]!));
}

function compareValues(one: string, other: string): number {
  if (isSameValue(one, other)) return 0;
  const [isNumber, isOtherNumber] = [NUMBER.test(one), NUMBER.test(other)];
  if (isNumber !== isOtherNumber) return isNumber ? -1 : 1;
  return (isNumber ? Number(one) - Number(other) : 0) || (one < other ? -1 : 1);
}

function sorted(rows: Rows): Rows {
  return rows.toSorted((one, other) => one.reduce((order, value, at) => order || compareValues(value, other[at]!), 0));
}

/**
 * `same`: the same rows in the same order. `reordered`: the same rows, once a final LIMIT is removed. The order differs
 * where ORDER BY leaves ties, or where MySQL's collation sorts text differently from DuckDB's binary one.
 */
export type Verdict = 'same' | 'reordered' | 'different';

/** `answers` are Shoal's and DuckDB's. If they differ, Shoal repeats the query with more digits in its quotients. */
export async function verdictOn(
  query: Query,
  [shoal, duckDb]: readonly [Side, Side],
  [usual, expected]: readonly [Measured, Measured],
): Promise<Verdict> {
  if (usual.failure !== undefined || expected.failure !== undefined) return 'different';
  if (areSameInOrder(usual.rows, expected.rows)) return 'same';
  const ask = (sql: string): Promise<Measured> => shoal.askPrecisely?.(sql) ?? shoal.ask(sql);
  const precise = await ask(query.forShoal);
  if (precise.failure !== undefined || precise.rows.length !== expected.rows.length) return 'different';
  if (areSameInOrder(precise.rows, expected.rows)) return 'same';
  if (areSameInOrder(sorted(precise.rows), sorted(expected.rows))) return 'reordered';
  if (!FINAL_LIMIT.test(query.forShoal)) return 'different';
  const all = await ask(query.forShoal.replace(FINAL_LIMIT, ''));
  const allExpected = await duckDb.ask(query.forDuckDb.replace(FINAL_LIMIT, ''));
  const isSame = all.rows.length > 0 && areSameInOrder(sorted(all.rows), sorted(allExpected.rows));
  return isSame && precise.rows.every((row) => all.rows.some((one) => isSameRow(row, one))) ? 'reordered' : 'different';
}
