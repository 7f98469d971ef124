/** Estimates for tables that have only a row count. They use fixed selectivities that rank plans sensibly. */

import type { Expression } from '../../../engine/index.ts';
import {
  type ColumnEstimates,
  constantPlanValues,
  type KeyRangeSpec,
  type PlanTimeValues,
  sumOfLimitValues,
  type TableEstimates,
  type ValueBound,
} from './table-estimates.ts';

export const EQUAL_SELECTIVITY = 0.05;
const MAX_EQUAL_SELECTIVITY = 0.5;
const HALF_OPEN_SELECTIVITY = 0.33;
const BETWEEN_SELECTIVITY = 0.1;
const INDEX_EQUAL_SELECTIVITY = 0.02;
const INDEX_HALF_OPEN_SELECTIVITY = 0.3;
const INDEX_BETWEEN_SELECTIVITY = 0.05;
const LIKE_SELECTIVITY = 0.1;
const DISTINCT_FRACTION = 0.3;

export class DefaultEstimates implements TableEstimates {
  readonly rows: number;
  readonly isCollected = false;
  readonly isOutgrown = true;
  readonly #column: ColumnEstimates;
  readonly #planValues: PlanTimeValues;

  constructor(rows: number, known = constantPlanValues) {
    this.rows = rows;
    this.#planValues = known;
    this.#column = new DefaultColumnEstimates(rows);
  }

  column(): ColumnEstimates {
    return this.#column;
  }

  distinct(): number {
    return this.rows * DISTINCT_FRACTION;
  }

  isFalse(condition: Expression): boolean {
    return this.#planValues.isFalse(condition);
  }

  rowsOfLimit(values: readonly Expression[]): number | undefined {
    return sumOfLimitValues(this.#planValues, values);
  }

  rowsInKey(_offsets: readonly number[], { points, low, high }: KeyRangeSpec): number {
    let share = 1;
    for (const point of points) share *= Math.min(MAX_EQUAL_SELECTIVITY, INDEX_EQUAL_SELECTIVITY * point.values.length);
    if (low !== undefined && high !== undefined) share *= INDEX_BETWEEN_SELECTIVITY;
    else if (low !== undefined || high !== undefined) share *= INDEX_HALF_OPEN_SELECTIVITY;
    return this.rows * share;
  }
}

class DefaultColumnEstimates implements ColumnEstimates {
  readonly distinct: number;
  readonly nullRows: number;
  readonly #rows: number;

  constructor(rows: number) {
    this.#rows = rows;
    this.distinct = rows * DISTINCT_FRACTION;
    this.nullRows = rows * EQUAL_SELECTIVITY;
  }

  rowsIn(values: readonly Expression[]): number {
    return this.#rows * Math.min(MAX_EQUAL_SELECTIVITY, EQUAL_SELECTIVITY * Math.max(1, values.length));
  }

  rowsLike(): number {
    return this.#rows * LIKE_SELECTIVITY;
  }

  rowsBetween(low: ValueBound | undefined, high: ValueBound | undefined): number {
    if (low === undefined && high === undefined) return this.#rows - this.nullRows;
    return this.#rows * (low === undefined || high === undefined ? HALF_OPEN_SELECTIVITY : BETWEEN_SELECTIVITY);
  }
}
