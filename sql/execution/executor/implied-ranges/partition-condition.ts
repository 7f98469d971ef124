/** Converts the implied ranges of the partitioning columns to the condition that partition pruning evaluates. */

import {
  DateTime,
  type Datum,
  type EvaluationContext,
  type Expression,
  fieldTypes,
  MICROS_PER_DAY,
  type TableInfo,
  timestampFromUtc,
} from '../../../../engine/index.ts';
import type { KeyCondition, RangeBound } from '../../../planning/plan/physical-plan.ts';
import type { PartitionSelector } from '../../../schema/partition/partition-function.ts';
import { type ColumnRange, impliedRanges } from './implied-ranges.ts';

/** Among this many consecutive values of `DateTime.date`, at least four are valid dates. */
const VALID_DATE_SEARCH_LIMIT = 40;

/** Returns `known` together with what the filters imply in this execution. Their column indexes are offsets in the table. */
export function withImpliedRanges(
  known: KeyCondition | undefined,
  filters: readonly Expression[],
  table: TableInfo,
  { offsets, expression }: PartitionSelector,
  evaluation: EvaluationContext,
): KeyCondition | undefined {
  const conditions = offsets.flatMap((index, part): KeyCondition[] => {
    const { type } = table.columns[index]!;
    const isOrdered = type.class === 'int' || type.class === 'datetime';
    const ranges = isOrdered ? impliedRanges(filters, { index, type }, evaluation) : undefined;
    if (ranges === undefined) return [];
    if (ranges.length === 0) return [{ kind: 'points', part, values: [], nullSafe: false }];
    const boundOf = (stored: Datum | undefined): RangeBound | undefined => {
      if (stored === undefined) return undefined;
      const value = type.name === 'timestamp' ? timestampFromUtc(stored as DateTime, evaluation.timeZone) : stored;
      return {
        value: { kind: 'constant', value, type: type.class === 'int' ? fieldTypes.bigint() : type },
        open: false,
      };
    };
    const isByFunction = expression?.kind === 'call' && (type.name === 'date' || type.name === 'datetime');
    const alternatives = ranges
      .map((range) => (isByFunction ? withValidDateBounds(range, expression.name) : range))
      .map(({ low, high }): KeyCondition => ({ kind: 'bounds', part, low: boundOf(low), high: boundOf(high) }));
    return [{ kind: 'or', conditions: alternatives }];
  });
  if (conditions.length === 0) return known;
  return { kind: 'and', conditions: known === undefined ? conditions : [known, ...conditions] };
}

/**
 * Returns valid dates for which the partitioning function has the least and the greatest of its results in the range.
 * A range may end in a date such as 2024-00-00, and TO_DAYS counts February 31 as a day in March.
 */
function withValidDateBounds(range: ColumnRange, name: string): ColumnRange {
  const [low, high] = [range.low, range.high] as (DateTime | undefined)[];
  if (name === 'year') return { low: low && DateTime.of(low.year, 1, 1), high: high && DateTime.of(high.year, 12, 31) };
  const daysNear = (end: DateTime, step: 1 | -1): number[] =>
    Array.from({ length: VALID_DATE_SEARCH_LIMIT }, (_, distance) => new DateTime(end.date + step * distance, 0))
      .filter(({ date, hasZeroPart }) => !hasZeroPart && date >= (low?.date ?? date) && date <= (high?.date ?? date))
      .map(({ dayNumber }) => dayNumber);
  return {
    low: low && DateTime.fromDayNumber(Math.min(...daysNear(low, 1))),
    high: high && DateTime.fromDayNumber(Math.max(...daysNear(high, -1)), MICROS_PER_DAY - 1),
  };
}
