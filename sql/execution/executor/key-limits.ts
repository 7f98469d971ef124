/**
 * Evaluates the lower and upper bound that a plan has for one index column, and encodes them as the start and end of a
 * byte range. This runs for each execution, because bounds may depend on parameters.
 */

import { decodeBytes, invertBytes, type Key, type KeyRange, prefixNextKey } from '../../../base/index.ts';
import {
  type CompiledExpression,
  compileExpression,
  type Datum,
  type EvaluationContext,
  type Expression,
  encodeWeights,
  type FieldType,
  isPadded,
  NO_ROW,
  paddedUpperBound,
  spaceWeightOf,
  stemLength,
} from '../../../engine/index.ts';
import { clipRange } from '../../../tikv-lite/index.ts';
import type { RangeBound } from '../../planning/plan/physical-plan.ts';
import { type KeyBound, keyBound } from '../../schema/table/key-bounds.ts';

/** Sorts after NULL and before every other value. */
export const MIN_NOT_NULL = '\x01';
/** The encoding of NULL in a descending part, which sorts after all values. */
export const DESCENDING_NULL = '\xff';

export interface CompiledValue {
  readonly value: CompiledExpression['evaluateRow'];
  readonly type: FieldType;
  /** It is a constant or a parameter, so evaluating it twice has no effect. */
  readonly isPlain: boolean;
}

export function compileValue(expression: Expression): CompiledValue {
  if (expression.kind === 'constant') return { value: () => expression.value, type: expression.type, isPlain: true };
  return {
    value: compileExpression(expression).evaluateRow,
    type: expression.type,
    isPlain: expression.kind === 'parameter',
  };
}

export interface CompiledBound extends CompiledValue {
  readonly open: boolean;
}

export function compileBound(bound: RangeBound | undefined): CompiledBound | undefined {
  return bound === undefined ? undefined : { ...compileValue(bound.value), open: bound.open };
}

export interface EncodedKeyBounds {
  readonly start: string;
  /** Undefined if the range has no upper limit. */
  readonly end: string | undefined;
}

export interface KeyPartSpec {
  readonly type: FieldType;
  readonly descending: boolean;
  readonly prefix: boolean;
  /** The lower limit of non-NULL values. It is empty for integer handles, which are never NULL. */
  readonly minimum: typeof MIN_NOT_NULL | '';
  /** The values are encoded by `encodeInValueOrder`, and not as in stored keys. */
  readonly isInValueOrder?: boolean;
}

/** Returns undefined if the range is empty. */
export function encodeKeyBounds(
  low: CompiledBound | undefined,
  high: CompiledBound | undefined,
  part: KeyPartSpec,
  context: EvaluationContext,
  encode: (value: Datum) => string,
): EncodedKeyBounds | undefined {
  const lower = low === undefined ? undefined : evaluateBound(low, part.type, context, 'below');
  const upper = high === undefined ? undefined : evaluateBound(high, part.type, context, 'above');
  if (lower === null || upper === null) return undefined;
  if (lower?.kind === 'above' || upper?.kind === 'below') return undefined;
  // The collation may sort two letters as one, so a prefix does not determine a value's position.
  if (part.prefix && part.type.collation.root !== undefined) {
    return part.descending ? { start: '', end: DESCENDING_NULL } : { start: part.minimum, end: undefined };
  }
  let lowKey = lower?.kind === 'value' ? encode(lower.floor) : undefined;
  let highKey = upper?.kind === 'value' ? encode(upper.floor) : undefined;
  let skipLow = lower?.kind === 'value' && !part.prefix && ((low?.open ?? false) || !lower.exact);
  let keepHigh = upper?.kind === 'value' && (part.prefix || !(high?.open ?? false) || !upper.exact);
  if (isPadded(part.type) && part.isInValueOrder !== true) {
    // 'a' is greater than 'a\t' but has the smaller key, so the range is widened at both ends.
    const stem = lowKey && mapWeights(lowKey, part, (weights, space) => weights.slice(0, stemLength(weights, space)));
    skipLow &&= stem === lowKey;
    lowKey = stem;
    highKey &&= mapWeights(highKey, part, paddedUpperBound);
    keepHigh = false;
  }
  if (part.descending) {
    return {
      start: highKey === undefined ? '' : keepHigh ? highKey : prefixEnd(highKey),
      end: lowKey === undefined ? DESCENDING_NULL : skipLow ? lowKey : prefixEnd(lowKey),
    };
  }
  return {
    start: lowKey === undefined ? part.minimum : skipLow ? prefixEnd(lowKey) : lowKey,
    end: highKey === undefined ? undefined : keepHigh ? prefixEnd(highKey) : highKey,
  };
}

function mapWeights(
  key: string,
  { type, descending }: KeyPartSpec,
  map: (weights: string, space: string) => string,
): string {
  const weights = decodeBytes(descending ? invertBytes(key) : key, 1).value;
  const mapped = encodeWeights(map(weights, spaceWeightOf(type)));
  return descending ? invertBytes(mapped) : mapped;
}

/** Sorts `keys` in place, and returns them without duplicates. */
export function sortKeysAscending(keys: string[]): readonly string[] {
  keys.sort((left, right) => (left < right ? -1 : 1));
  return keys.filter((key, i) => i === 0 || key !== keys[i - 1]);
}

/** Returns the end of the range of keys with this prefix. */
export function prefixEnd(key: string): string {
  return prefixNextKey(key as Key) ?? `${key}\xff`;
}

/** Returns null if the bound is NULL, which matches nothing. An imprecise bound is moved in the direction `outward`. */
export function evaluateBound(
  bound: CompiledBound,
  column: FieldType,
  context: EvaluationContext,
  outward: 'below' | 'above',
): KeyBound | null {
  const value = bound.value(NO_ROW, context);
  if (value === null) return null;
  // Beyond 2^53, several integers convert to the same double, so the range is widened to include them all.
  if (column.class === 'int' && bound.type.class === 'real' && Math.abs(value as number) > Number.MAX_SAFE_INTEGER) {
    const margin = Math.abs(value as number) * Number.EPSILON;
    return keyBound((value as number) + (outward === 'below' ? -margin : margin), bound.type, column);
  }
  return keyBound(value, bound.type, column);
}

/** Returns the parts of the ranges that lie within `limits`. */
export function clampRanges(ranges: readonly KeyRange[], limits: KeyRange): readonly KeyRange[] {
  return ranges.map((range) => clipRange(range, limits)).filter(({ start, end }) => end === undefined || start < end);
}

/** Sorts `ranges` in place, and returns them with overlapping ranges merged. */
export function unionOfRanges(ranges: KeyRange[]): readonly KeyRange[] {
  const endsBeforeNext = ({ end }: KeyRange, i: number): boolean =>
    i === ranges.length - 1 || (end !== undefined && end <= ranges[i + 1]!.start);
  if (ranges.every(endsBeforeNext)) return ranges;
  const union: KeyRange[] = [];
  for (const range of ranges.sort((left, right) => (left.start < right.start ? -1 : 1))) {
    const last = union.at(-1);
    if (last === undefined || (last.end !== undefined && last.end <= range.start)) union.push(range);
    else if (endsLater(range, last)) union[union.length - 1] = { start: last.start, end: range.end };
  }
  return union;
}

export function endsLater(one: KeyRange, other: KeyRange): boolean {
  return other.end !== undefined && (one.end === undefined || one.end > other.end);
}
