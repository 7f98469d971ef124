/**
 * What the planner asks about the data of a table. Every answer is an estimate in rows or values, at least 0 and never
 * more than the rows there are; questions are cheap (no storage, no promise), so ask as often as you like.
 *
 * Values are given as expressions. What is a constant, or a parameter whose present value is known, is looked up among
 * the frequent values and in the histogram; what only the execution knows (a column of another table, a subquery) gets
 * the answer for an average value. Comparisons follow the column's type and collation.
 */

import type { Datum, Expression } from '../../engine/index.ts';

export interface TableFigures {
  /** Rows of the table, 0 when it is empty. */
  readonly rows: number;
  /** Average bytes of a row as stored. */
  readonly rowBytes: number;
  /** False where nothing was collected yet and all answers are guesses. */
  readonly isCollected: boolean;

  /** `offset` is that of the column in its table; −1, the hidden row id, is a unique number. */
  column(offset: number): ColumnFigures;

  /**
   * Different combinations of values that the columns have together; NULL counts as a value. Measured for the leading
   * columns of each index in any order, for other groups estimated from the single columns.
   */
  distinct(offsets: readonly number[]): number;

  /**
   * Rows in the ranges of a key: alternatives for leading columns, then at most one column with bounds. Knows columns
   * that depend on each other, which a product of shares does not.
   */
  rowsInKey(offsets: readonly number[], ranges: KeyQuestion): number;

  /** Whether a condition without columns is known to let no row pass, with the present values. */
  isFalse(condition: Expression): boolean;
}

export interface ColumnFigures {
  /** Different values, NULL not among them. */
  readonly distinct: number;
  /** Rows that have NULL. */
  readonly nullRows: number;

  /** `= value`; `= NULL` is true for none. */
  rowsEqual(value: Expression): number;
  rowsIn(values: readonly Expression[]): number;
  /** Rows between the bounds that are given; NULL lies in no range. */
  rowsBetween(low: ValueBound | undefined, high: ValueBound | undefined): number;
  /** Rows whose text is LIKE the pattern. */
  rowsLike(pattern: Expression): number;
}

/** Inclusive unless `open`. */
export interface ValueBound {
  readonly value: Expression;
  readonly open: boolean;
}

/** A `KeyRanges` of the planner is one. */
export interface KeyQuestion {
  readonly points: readonly {
    readonly values: readonly Expression[];
    /** NULL is a value to look for. */
    readonly nullSafe: boolean;
  }[];
  readonly low: ValueBound | undefined;
  readonly high: ValueBound | undefined;
}

/** The values of expressions while a plan is made. */
export interface PlanValues {
  /** Undefined where only the execution knows it. */
  valueOf(expression: Expression): Datum | undefined;
  /** An estimate that rests on `values`, for whoever wants to know what it is for others. */
  remember(values: readonly Expression[], rows: number, again: () => number): void;
  /** False or NULL. A plan that has asked serves other values only where the answer is the same. */
  isFalse(condition: Expression): boolean;
}

export const constantsOnly: PlanValues = {
  valueOf: (expression) => (expression.kind === 'constant' ? expression.value : undefined),
  remember: () => undefined,
  isFalse: (condition) => condition.kind === 'constant' && !condition.value,
};
