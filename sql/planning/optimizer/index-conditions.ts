/**
 * Builds the part of an index range that follows the columns with equality conditions. It is either a lower and upper
 * bound on the next index column, or a condition over several columns that restricts at least the next one. The number
 * of resulting ranges is limited, and conditions that would exceed the limit remain filters.
 */

import { flatMap } from '../../../base/index.ts';
import { MAX_RANGES } from '../plan/key-ranges.ts';
import type { KeyCondition, KeyRanges } from '../plan/physical-plan.ts';
import type { Conjunct, KeyPart } from './access-path.ts';
import { allOf } from './column-conditions.ts';

export interface TrailingKeyRanges extends Omit<KeyRanges, 'points'> {
  /** The conjuncts that the ranges cover completely, provided that their values compare exactly. */
  readonly answered: readonly Conjunct[];
}

const NO_TRAILING_RANGES = { low: undefined, high: undefined, condition: undefined, answered: [] };

/** `alternatives` is the number of point combinations in the prefix, which multiplies the number of ranges. */
export function rangesAfterPoints(
  parts: readonly KeyPart[],
  first: number,
  conjuncts: readonly Conjunct[],
  alternatives: number,
): TrailingKeyRanges {
  const part = parts[first];
  if (part === undefined || !conjuncts.some(({ condition }) => restrictsKeyPart(condition, part.offset)))
    return NO_TRAILING_RANGES;
  const positions = new Map(parts.slice(first).map(({ offset }, i) => [offset, first + i]));
  const placed = flatMap(conjuncts, (conjunct) => {
    const condition = mapToKeyParts(conjunct.condition, positions);
    return condition === undefined ? [] : [{ conjunct, condition, leads: restrictsKeyPart(condition, first) }];
  });
  const used = placed.filter((item) => item.leads);
  let product = alternatives;
  let sum = 0;
  const isAffordable = (condition: KeyCondition): boolean => {
    const count = rangeCount(condition);
    const isSplit = usesOnlyKeyPart(condition, first);
    const more = isSplit ? product * (sum + count) : product * count * Math.max(1, sum);
    if (more > MAX_RANGES) return false;
    if (isSplit) sum += count;
    else product *= count;
    return true;
  };
  const leading = used.filter(({ condition }) => isAffordable(condition));
  if (leading.length === 0) return NO_TRAILING_RANGES;
  const answered = part.prefix
    ? []
    : leading.map(({ conjunct }) => conjunct).filter(({ condition }) => usesOnlyKeyPart(condition, part.offset));
  const whole = allOf(leading.map(({ condition }) => condition));
  if (whole.kind === 'bounds')
    return { low: whole.low, high: whole.high, condition: asNotNullCondition(whole), answered };
  if (!hasPoints(whole, first)) return { ...NO_TRAILING_RANGES, condition: whole, answered };
  const further = placed.filter((item) => !item.leads && isAffordable(item.condition));
  return { ...NO_TRAILING_RANGES, condition: allOf([whole, ...further.map(({ condition }) => condition)]), answered };
}

/** Returns the combined condition on these columns, or undefined if there is none or it gives too many ranges. */
export function keyConditionOver(
  offsets: readonly number[],
  conditions: readonly KeyCondition[],
): KeyCondition | undefined {
  const positions = new Map(offsets.map((offset, i) => [offset, i]));
  const whole = mapToKeyParts({ kind: 'and', conditions }, positions);
  return whole !== undefined && rangeCount(whole) <= MAX_RANGES ? whole : undefined;
}

/** IS NOT NULL has neither bound. */
function asNotNullCondition(bounds: Extract<KeyCondition, { kind: 'bounds' }>): KeyCondition | undefined {
  return bounds.low === undefined && bounds.high === undefined ? bounds : undefined;
}

/**
 * Renumbers a condition from column offsets to key positions. Returns undefined if it does not restrict these parts.
 */
function mapToKeyParts(condition: KeyCondition, positions: ReadonlyMap<number, number>): KeyCondition | undefined {
  switch (condition.kind) {
    case 'and': {
      const known = condition.conditions
        .map((part) => mapToKeyParts(part, positions))
        .filter((part) => part !== undefined);
      if (known.length > 0 && condition.listedRows !== undefined) return { ...condition, conditions: known };
      return known.length === 0 ? undefined : allOf(known);
    }
    case 'or': {
      const conditions = condition.conditions.map((part) => mapToKeyParts(part, positions));
      return conditions.every((part) => part !== undefined) ? { kind: 'or', conditions } : undefined;
    }
    default: {
      const part = positions.get(condition.part);
      return part === undefined ? undefined : { ...condition, part };
    }
  }
}

/** Returns whether every branch of the condition restricts this part. */
function restrictsKeyPart(condition: KeyCondition, part: number): boolean {
  if (condition.kind === 'and') return condition.conditions.some((other) => restrictsKeyPart(other, part));
  if (condition.kind === 'or') return condition.conditions.every((other) => restrictsKeyPart(other, part));
  return condition.part === part;
}

function usesOnlyKeyPart(condition: KeyCondition, part: number): boolean {
  if ('part' in condition) return condition.part === part;
  return condition.conditions.every((other) => usesOnlyKeyPart(other, part));
}

function hasPoints(condition: KeyCondition, part: number): boolean {
  if ('part' in condition) return condition.kind === 'points' && condition.part === part;
  return condition.conditions.some((other) => hasPoints(other, part));
}

function firstKeyPartOf(condition: KeyCondition): number {
  return 'part' in condition ? condition.part : firstKeyPartOf(condition.conditions[0] as KeyCondition);
}

/**
 * Returns an upper bound on the number of ranges. Intersecting ranges on one part adds their counts instead of
 * multiplying them.
 */
export function rangeCount(condition: KeyCondition): number {
  if (condition.kind === 'and' && condition.listedRows !== undefined) return condition.listedRows;
  switch (condition.kind) {
    case 'or':
    case 'and':
      if (condition.kind === 'or' || usesOnlyKeyPart(condition, firstKeyPartOf(condition))) {
        return condition.conditions.reduce((sum, part) => sum + rangeCount(part), 0);
      }
      return condition.conditions.reduce((product, part) => product * rangeCount(part), 1);
    case 'points':
      return condition.values.length;
    case 'others':
      return condition.values.length + 1;
    default:
      return 1;
  }
}
