/** The type of a stored row, and the comparison that decides whether a row has changed. */

import { DateTime, type Datum, type Handle, Json } from '../../../engine/index.ts';

/** `values[i]` is the value of table column i. */
export interface StoredRow {
  readonly handle: Handle;
  readonly values: readonly Datum[];
}

/** A row image from a binlog event. Missing columns are undefined. */
export type RowImage = readonly (Datum | undefined)[];

export function isSameRow(left: readonly Datum[], right: readonly Datum[]): boolean {
  for (let i = 0; i < left.length; i++) if (!isSameValue(left[i] ?? null, right[i] ?? null)) return false;
  return true;
}

/** Compares values exactly. 'a' and 'A' differ, whatever the collation. */
export function isSameValue(left: Datum, right: Datum): boolean {
  if (left === right) return true;
  if (left === null || right === null || typeof left !== 'object' || typeof right !== 'object') return false;
  if (left instanceof DateTime) return right instanceof DateTime && left.equals(right);
  if (left instanceof Uint8Array) return right instanceof Uint8Array && Buffer.compare(left, right) === 0;
  if (left instanceof Json && right instanceof Json) return left.hasSameText(right);
  return String(left) === String(right);
}
