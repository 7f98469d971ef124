/** Helpers that inspect and rewrite the key ranges of a plan. */

import type { Expression } from '../../../engine/index.ts';
import type { ExpressionMap } from './expressions.ts';
import type { KeyCondition, KeyRanges, RangeBound } from './physical-plan.ts';

/** The maximum number of ranges in one scan. */
export const MAX_RANGES = 32_768;

/** Returns whether the ranges exclude any keys. */
export function isRestricted({ points, low, high, condition }: KeyRanges): boolean {
  return points.length > 0 || low !== undefined || high !== undefined || condition !== undefined;
}

export function mapRanges({ points, low, high, condition }: KeyRanges, map: ExpressionMap): KeyRanges {
  return {
    points: points.map((point) => ({ ...point, values: point.values.map(map) })),
    low: mapBound(low, map),
    high: mapBound(high, map),
    condition: condition && mapCondition(condition, map),
  };
}

function mapBound(bound: RangeBound | undefined, map: ExpressionMap): RangeBound | undefined {
  return bound && { ...bound, value: map(bound.value) };
}

export function mapCondition(condition: KeyCondition, map: ExpressionMap): KeyCondition {
  switch (condition.kind) {
    case 'and':
    case 'or':
      return { ...condition, conditions: condition.conditions.map((part) => mapCondition(part, map)) };
    case 'bounds':
      return { ...condition, low: mapBound(condition.low, map), high: mapBound(condition.high, map) };
    case 'like':
      return { ...condition, pattern: map(condition.pattern) };
    default:
      return { ...condition, values: condition.values.map(map) };
  }
}

/** Returns all expressions in the ranges. */
export function rangeExpressions(ranges: KeyRanges): readonly Expression[] {
  const found: Expression[] = [];
  mapRanges(ranges, (expression) => {
    found.push(expression);
    return expression;
  });
  return found;
}

/**
 * Returns the key parts that every branch of the condition restricts to a list of values, one bit each. IS NULL counts
 * only with `countsNull`.
 */
export function pointKeyPartMask(condition: KeyCondition, countsNull: boolean): number {
  switch (condition.kind) {
    case 'and':
      return condition.conditions.reduce((parts, other) => parts | pointKeyPartMask(other, countsNull), 0);
    case 'or':
      return condition.conditions.reduce((parts, other) => parts & pointKeyPartMask(other, countsNull), -1);
    default:
      return condition.kind === 'points' && (countsNull || !condition.nullSafe) ? 1 << condition.part : 0;
  }
}

/** Returns the condition for one row of a conjunction with `listedRows`. */
export function listedRow(lists: readonly KeyCondition[], row: number): KeyCondition {
  const conditions = lists.map((list) => (list.kind === 'points' ? { ...list, values: [list.values[row]!] } : list));
  return { kind: 'and', conditions };
}
