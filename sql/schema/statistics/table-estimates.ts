/**
 * The optimizer's interface to the statistics of a table. Every result is an estimate between 0 and the table's row
 * count. Calls are cheap and synchronous, and do not access the storage.
 * Values are passed as expressions. A constant, or a parameter with a known value, is looked up in the frequent values
 * and the histogram. A value that is known only at execution (a column of another table, a subquery) gets the estimate
 * for an average value. Comparisons follow the column's type and collation.
 */

import type { Datum, Expression } from '../../../engine/index.ts';

export interface TableEstimates {
  /** Rows of the table, 0 when it is empty. */
  readonly rows: number;
  /** False if nothing was collected yet, so that all estimates use fixed selectivities. */
  readonly isCollected: boolean;
  /** The statistics have seen few of the present rows, or none. */
  readonly isOutgrown: boolean;

  /** `offset` is the column's offset in the table, or −1 for the hidden row id, which is unique. */
  column(offset: number): ColumnEstimates;

  /**
   * Returns the number of distinct combinations of the columns' values, with NULL as a value. It is measured for the
   * leading columns of each index, in any order, and derived from the single columns otherwise.
   */
  distinct(offsets: readonly number[]): number;

  /**
   * Returns the rows in the ranges of a key: lists of values for leading columns, then at most one column with bounds.
   * Unlike a product of selectivities, it accounts for correlated columns.
   */
  rowsInKey(offsets: readonly number[], ranges: KeyRangeSpec): number;

  /** Returns true if a condition without columns is known to reject every row with the current values. */
  isFalse(condition: Expression): boolean;
  /** Returns the sum of the count and the offset of a LIMIT, or undefined if they are known only at execution. */
  rowsOfLimit(values: readonly Expression[]): number | undefined;
}

export interface ColumnEstimates {
  /** The number of distinct non-NULL values. */
  readonly distinct: number;
  /** Rows that have NULL. */
  readonly nullRows: number;

  rowsIn(values: readonly Expression[]): number;
  /** Returns the rows within the given bounds. NULL is never in a range. */
  rowsBetween(low: ValueBound | undefined, high: ValueBound | undefined): number;
  /** Rows whose text is LIKE the pattern. */
  rowsLike(pattern: Expression): number;
  /** Returns the fraction of rows between the least and the greatest value of `other`, or 1 if that is unknown. */
  overlapFraction?(other: ColumnEstimates): number;
}

/** Inclusive unless `open`. */
export interface ValueBound {
  readonly value: Expression;
  readonly open: boolean;
}

/** The optimizer's `KeyRanges` satisfies this interface. */
export interface KeyRangeSpec {
  readonly points: readonly {
    readonly values: readonly Expression[];
    /** True if NULL matches NULL, as with `<=>`. */
    readonly nullSafe: boolean;
  }[];
  readonly low: ValueBound | undefined;
  readonly high: ValueBound | undefined;
}

/** The values of expressions during planning. */
export interface PlanTimeValues {
  /** Returns undefined if the value is known only at execution. */
  valueOf(expression: Expression): Datum | undefined;
  /** Records an estimate that depends on `values`. `again` recomputes it for later parameter values. */
  recordEstimate(values: readonly Expression[], rows: number, again: () => number): void;
  /** Returns true if the condition is false or NULL. The plan is then reused only for values with the same result. */
  isFalse(condition: Expression): boolean;
}

export const constantPlanValues: PlanTimeValues = {
  valueOf: (expression) => (expression.kind === 'constant' ? expression.value : undefined),
  recordEstimate: () => undefined,
  isFalse: (condition) => condition.kind === 'constant' && !condition.value,
};

/** Adds up row counts. The plan is then reused only for values with a similar sum. */
export function sumOfLimitValues(known: PlanTimeValues, values: readonly Expression[]): number | undefined {
  const sum = (): number => values.reduce((rows, value) => rows + Number(known.valueOf(value)), 0);
  const rows = sum();
  if (!(rows >= 0)) return undefined;
  known.recordEstimate(values, rows, sum);
  return rows;
}
