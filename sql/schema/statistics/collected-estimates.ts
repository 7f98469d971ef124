/** Estimates based on collected statistics, scaled to the table's current row count. */

import { memoized } from '../../../base/index.ts';
import type { Expression, FieldType, TableInfo } from '../../../engine/index.ts';
import { type CollectedTable, distributionOf } from './collected-table.ts';
import { DefaultEstimates, EQUAL_SELECTIVITY } from './default-estimates.ts';
import { averageShare, type Distribution, type KeyRangeBound, selectivityOfKey, shareBetween } from './distribution.ts';
import {
  type ColumnEstimates,
  constantPlanValues,
  type KeyRangeSpec,
  type PlanTimeValues,
  sumOfLimitValues,
  type TableEstimates,
  type ValueBound,
} from './table-estimates.ts';
import { keyPositionOf, valueKey } from './value-keys.ts';

function withoutEstimateTracking(known: PlanTimeValues): PlanTimeValues {
  return { ...constantPlanValues, valueOf: (expression) => known.valueOf(expression) };
}

/** A longer IN list is sampled down to this many values. */
const IN_LIST_SAMPLE_SIZE = 1000;
const SMALL_TABLE_ROWS = 1_000;
/** Above this ratio of distinct values to rows, the distinct count is assumed to grow with the table. */
const HIGH_CARDINALITY_RATIO = 0.1;
/** Columns count as correlated if they have this many times fewer combinations than independent columns would. */
const COLUMN_CORRELATION_THRESHOLD = 3;

/** Statistics are outgrown when their table has this many times the rows that they have seen. */
const OUTGROWN_RATIO = 4;
/** Fewer rows than this, such as the first ones of a new application, say nothing about a table that has outgrown them. */
const MIN_REPRESENTATIVE_ROWS = 100;

/** Returns the estimates for a table that now has `rows` rows. */
export function estimatesFrom(
  table: TableInfo,
  collected: CollectedTable,
  rows: number,
  known: PlanTimeValues,
): TableEstimates {
  const estimates = new CollectedEstimates(table, collected, rows, known);
  const isUseless = estimates.isOutgrown && collected.rows < MIN_REPRESENTATIVE_ROWS;
  return isUseless ? new DefaultEstimates(rows, known) : estimates;
}

export class CollectedEstimates implements TableEstimates {
  readonly rows: number;
  readonly isCollected = true;
  readonly isOutgrown: boolean;
  readonly #table: TableInfo;
  readonly #statistics: CollectedTable;
  readonly #planValues: PlanTimeValues;
  readonly #columns = new Map<number, ColumnEstimates>();

  constructor(table: TableInfo, collected: CollectedTable, rows: number, known: PlanTimeValues) {
    this.#table = table;
    this.#statistics = collected;
    this.#planValues = known;
    this.rows = rows;
    this.isOutgrown = rows > Math.max(MIN_REPRESENTATIVE_ROWS, OUTGROWN_RATIO * collected.rows);
  }

  column(offset: number): ColumnEstimates {
    return memoized(this.#columns, offset, () => this.#columnAt(offset));
  }

  #columnAt(offset: number): ColumnEstimates {
    const { rows } = this;
    const type = this.#table.columns[offset]?.type;
    if (type === undefined) return new UniqueNumberEstimates(rows);
    const distribution = distributionOf(this.#statistics, this.#table, offset);
    if (distribution === undefined) return new DefaultEstimates(rows).column();
    const known = this.#cannotAffectPlan(offset) ? withoutEstimateTracking(this.#planValues) : this.#planValues;
    const sizes = {
      distinct: this.#scaleDistinct(distribution.distinct),
      rows,
      seenShare: this.isOutgrown ? this.#statistics.rows / rows : 1,
    };
    return new CollectedColumnEstimates(type, distribution, sizes, known);
  }

  /**
   * Returns true if the values cannot affect the access path: the table is small, or the column leads the clustered
   * key.
   */
  #cannotAffectPlan(offset: number): boolean {
    const { pkIsHandle, isCommonHandle, indexes } = this.#table;
    const leading = indexes.find(({ primary }) => primary)?.columns[0]?.columnOffset;
    return this.rows < SMALL_TABLE_ROWS || ((pkIsHandle || isCommonHandle) && leading === offset);
  }

  #scaleDistinct(distinct: number): number {
    const { rows } = this.#statistics;
    const now = distinct > rows * HIGH_CARDINALITY_RATIO ? (distinct * this.rows) / Math.max(1, rows) : distinct;
    return Math.min(now, this.rows);
  }

  distinct(offsets: readonly number[]): number {
    const columns = [...new Set(offsets)];
    const [first] = columns;
    if (first === undefined) return Math.min(1, this.rows);
    if (columns.length === 1) {
      const { distinct, nullRows } = this.column(first);
      return Math.min(this.rows, distinct + (nullRows > 0 ? 1 : 0));
    }
    const measured = this.#indexPrefixCardinality(columns);
    const others = columns.filter((offset) => measured?.columns.has(offset) !== true);
    const counts = others.map((offset) => Math.max(1, this.distinct([offset])));
    if (measured !== undefined) counts.push(measured.distinct);
    counts.sort((left, right) => right - left);
    // Exponential backoff: columns are usually correlated, so the largest count weighs fully and each further one less.
    return Math.min(
      this.rows,
      counts.reduce((all, count, i) => all * count ** (1 / 2 ** i), 1),
    );
  }

  /** Finds the longest index prefix that consists of these columns, and returns its distinct count. */
  #indexPrefixCardinality(
    offsets: readonly number[],
  ): { readonly columns: ReadonlySet<number>; readonly distinct: number } | undefined {
    const wanted = new Map(offsets.map((offset) => [this.#table.columns[offset]?.id ?? -1, offset]));
    let best: { columns: Set<number>; distinct: number } | undefined;
    for (const index of this.#statistics.indexes.values()) {
      let length = 0;
      while (length < index.columns.length && wanted.has(index.columns[length] as number)) length++;
      if (length < 2 || length <= (best?.columns.size ?? 0)) continue;
      const columns = new Set(index.columns.slice(0, length).map((id) => wanted.get(id) as number));
      best = { columns, distinct: this.#scaleDistinct(index.distinct[length - 1] as number) };
    }
    return best;
  }

  isFalse(condition: Expression): boolean {
    return this.#planValues.isFalse(condition);
  }

  rowsOfLimit(values: readonly Expression[]): number | undefined {
    return sumOfLimitValues(this.#planValues, values);
  }

  rowsInKey(offsets: readonly number[], { points, low, high }: KeyRangeSpec): number {
    if (this.rows === 0) return 0;
    let share = 1;
    let before = 1;
    for (let i = 0; i < points.length; i++) {
      const point = points[i] as KeyRangeSpec['points'][number];
      const column = this.column(offsets[i] as number);
      let own = column.rowsIn(point.values) / this.rows;
      if (point.nullSafe && point.values.some((value) => this.#planValues.valueOf(value) === null))
        own += column.nullRows / this.rows;
      const together = i === 0 ? column.distinct : this.#indexPrefixCardinality(offsets.slice(0, i + 1))?.distinct;
      const given = together === undefined ? 0 : before / Math.max(1, together);
      const isDependent = i > 0 && given * Math.max(1, column.distinct) > COLUMN_CORRELATION_THRESHOLD;
      share *= isDependent ? Math.min(1, Math.max(own, given * point.values.length)) : Math.min(1, own);
      before = together ?? before * Math.max(1, column.distinct);
    }
    if (low !== undefined || high !== undefined) {
      share *= this.column(offsets[points.length] as number).rowsBetween(low, high) / this.rows;
    }
    return Math.min(this.rows, share * this.rows);
  }
}

class UniqueNumberEstimates implements ColumnEstimates {
  readonly distinct: number;
  readonly nullRows = 0;

  constructor(rows: number) {
    this.distinct = rows;
  }

  rowsIn(values: readonly Expression[]): number {
    return Math.min(values.length, this.distinct);
  }

  rowsBetween(low: ValueBound | undefined, high: ValueBound | undefined): number {
    return low === undefined && high === undefined ? this.distinct : this.distinct / 3;
  }

  rowsLike(): number {
    return this.distinct * LIKE_SELECTIVITY;
  }
}

const FREQUENCY_SKEW_THRESHOLD = 4;
const LIKE_SELECTIVITY = 0.1;
const WILDCARD = /[%_\\]/;
/** Sorts after every letter in all collations. */
const LAST_CHARACTER = '\u{10ffff}';
/** Selectivities for bounds that are known only at execution. */
const DEFAULT_HALF_OPEN_SELECTIVITY = 1 / 3;
const DEFAULT_BETWEEN_SELECTIVITY = 0.1;

interface ColumnSizes {
  readonly distinct: number;
  readonly rows: number;
  /** The fraction of the rows for which the distribution is trusted. */
  readonly seenShare: number;
}

class CollectedColumnEstimates implements ColumnEstimates {
  readonly distinct: number;
  readonly nullRows: number;
  readonly #type: FieldType;
  readonly #distribution: Distribution;
  readonly #rows: number;
  readonly #seenShare: number;
  readonly #planValues: PlanTimeValues;

  constructor(
    type: FieldType,
    distribution: Distribution,
    { distinct, rows, seenShare }: ColumnSizes,
    known: PlanTimeValues,
  ) {
    this.#seenShare = seenShare;
    this.#type = type;
    this.#distribution = distribution;
    this.#rows = rows;
    this.#planValues = known;
    this.distinct = distinct;
    this.nullRows = distribution.nullShare * rows;
  }

  /** Returns the ratio of the distinct count at collection time to the current one. */
  #oldToNewDistinctRatio(): number {
    return this.#distribution.distinct / Math.max(1, this.distinct);
  }

  /** A value that was frequent in a much smaller table need not be in the new rows, and a scan is the costlier mistake. */
  #rowsEqual(expression: Expression): number {
    const rows = this.#rowsEqualByDistribution(expression);
    if (this.#seenShare === 1) return rows;
    return rows * this.#seenShare + Math.min(rows, this.#rows * EQUAL_SELECTIVITY) * (1 - this.#seenShare);
  }

  #rowsEqualByDistribution(expression: Expression): number {
    const value = this.#planValues.valueOf(expression);
    const distribution = this.#distribution;
    if (value === null) return 0;
    const place = value === undefined ? undefined : keyPositionOf(value, expression.type, this.#type);
    if (place === undefined) return this.#rows * averageShare(distribution) * this.#oldToNewDistinctRatio();
    if (place.kind !== 'at') return 0;
    return this.#rows * selectivityOfKey(distribution, place.key, this.#oldToNewDistinctRatio());
  }

  rowsIn(values: readonly Expression[]): number {
    const rows = this.#rowsIn(values);
    if (this.#isSkewed()) this.#planValues.recordEstimate(values, rows, () => this.#rowsIn(values));
    return rows;
  }

  #rowsIn(values: readonly Expression[]): number {
    let rows = 0;
    const step = Math.ceil(values.length / IN_LIST_SAMPLE_SIZE);
    for (let i = 0; i < values.length; i += step)
      rows += this.#rowsEqual(values[i]!) * Math.min(step, values.length - i);
    return Math.min(this.#rows - this.nullRows, rows);
  }

  /** Returns true if the distribution is skewed. */
  #isSkewed(): boolean {
    const average = averageShare(this.#distribution);
    return this.#distribution.frequent.some(
      ({ share }) => share > average * FREQUENCY_SKEW_THRESHOLD || share < average / FREQUENCY_SKEW_THRESHOLD,
    );
  }

  rowsBetween(low: ValueBound | undefined, high: ValueBound | undefined): number {
    const rows = this.#rowsBetween(low, high);
    const values = [low, high].flatMap((bound) => (bound === undefined ? [] : [bound.value]));
    this.#planValues.recordEstimate(values, rows, () => this.#rowsBetween(low, high));
    return rows;
  }

  overlapFraction(other: ColumnEstimates): number {
    if (!(other instanceof CollectedColumnEstimates)) return 1;
    const [own, its] = [this.#type, other.#type];
    if (own.class !== its.class || own.unsigned !== its.unsigned || (own.class !== 'int' && own.class !== 'datetime'))
      return 1;
    const { frequent, bounds } = other.#distribution;
    const ends = [frequent[0]?.key, frequent.at(-1)?.key, bounds[0], bounds.at(-1)].filter((key) => key !== undefined);
    const [low, high] = [ends.sort()[0], ends.at(-1)];
    if (low === undefined || high === undefined) return 1;
    return shareBetween(this.#distribution, { key: low, behind: false }, { key: high, behind: true });
  }

  rowsLike(pattern: Expression): number {
    const rows = this.#rowsLike(pattern);
    this.#planValues.recordEstimate([pattern], rows, () => this.#rowsLike(pattern));
    return rows;
  }

  /**
   * Treats LIKE 'a%' as a range and a pattern without wildcards as an equality. Other patterns get a fixed selectivity.
   */
  #rowsLike(pattern: Expression): number {
    const text = this.#planValues.valueOf(pattern);
    if (text === null) return 0;
    const at = typeof text === 'string' ? text.search(WILDCARD) : 0;
    if (at < 0) return this.#rowsEqual(pattern);
    if (at === 0 || typeof text !== 'string' || this.#type.class !== 'string') return this.#rows * LIKE_SELECTIVITY;
    const start = text.slice(0, at);
    const [low, high] = [valueKey(start, this.#type), valueKey(start + LAST_CHARACTER, this.#type)];
    return this.#rows * shareBetween(this.#distribution, { key: low, behind: false }, { key: high, behind: true });
  }

  #rowsBetween(low: ValueBound | undefined, high: ValueBound | undefined): number {
    const notNull = this.#rows - this.nullRows;
    const from = low === undefined ? undefined : this.#keyLimitOf(low, 'low');
    const to = high === undefined ? undefined : this.#keyLimitOf(high, 'high');
    if (from === 'none' || to === 'none') return 0;
    if (from === 'unknown' && to === 'unknown') return notNull * DEFAULT_BETWEEN_SELECTIVITY;
    const known = shareBetween(
      this.#distribution,
      from === 'unknown' ? undefined : from,
      to === 'unknown' ? undefined : to,
    );
    return this.#rows * known * (from === 'unknown' || to === 'unknown' ? DEFAULT_HALF_OPEN_SELECTIVITY : 1);
  }

  /** Returns undefined if the bound excludes no value. */
  #keyLimitOf({ value, open }: ValueBound, side: 'low' | 'high'): KeyRangeBound | 'unknown' | 'none' | undefined {
    const known = this.#planValues.valueOf(value);
    if (known === undefined) return 'unknown';
    if (known === null) return 'none';
    const place = keyPositionOf(known, value.type, this.#type);
    if (place === undefined) return 'unknown';
    if (place.kind === 'below') return side === 'low' ? undefined : 'none';
    if (place.kind === 'above') return side === 'high' ? undefined : 'none';
    return { key: place.key, behind: place.kind === 'behind' || (side === 'low' ? open : !open) };
  }
}
