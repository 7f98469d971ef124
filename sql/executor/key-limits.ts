/** From the bounds of a plan to the ends of a range among the encodings of one key part, per execution. */

import { decodeBytes, encodeBytes, invertBytes, type Key, prefixNextKey } from '../../base/index.ts';
import {
  type CompiledExpression,
  compileExpression,
  type Datum,
  type EvaluationContext,
  type Expression,
  type FieldType,
} from '../../engine/index.ts';
import { isPadded } from '../optimizer/column-conditions.ts';
import type { RangeBound } from '../plan/physical-plan.ts';
import { type KeyBound, keyBound } from '../table/key-bounds.ts';

export const NO_ROW: readonly Datum[] = [];
/** Lies behind NULL and before every other value. */
export const MIN_NOT_NULL = '\x01';
/** NULL in a descending part: it lies behind all values. */
const DESCENDING_NULL = '\xff';

export interface CompiledValue {
  readonly value: CompiledExpression['evaluateRow'];
  readonly type: FieldType;
}

export function compileValue(expression: Expression): CompiledValue {
  return { value: compileExpression(expression).evaluateRow, type: expression.type };
}

export interface CompiledBound extends CompiledValue {
  readonly open: boolean;
}

export function compileBound(bound: RangeBound | undefined): CompiledBound | undefined {
  return bound === undefined ? undefined : { ...compileValue(bound.value), open: bound.open };
}

export interface Limits {
  readonly start: string;
  /** Undefined: to the end of the part. */
  readonly end: string | undefined;
}

export interface LimitedPart {
  readonly type: FieldType;
  readonly descending: boolean;
  readonly prefix: boolean;
  /** Before it lies NULL alone; handles that are integers are never NULL. */
  readonly minimum: typeof MIN_NOT_NULL | '';
}

/** Undefined when nothing can lie between the bounds. */
export function boundLimits(
  low: CompiledBound | undefined,
  high: CompiledBound | undefined,
  part: LimitedPart,
  context: EvaluationContext,
  encode: (value: Datum) => string,
): Limits | undefined {
  const lower = low === undefined ? undefined : evaluateBound(low, part.type, context, 'below');
  const upper = high === undefined ? undefined : evaluateBound(high, part.type, context, 'above');
  if (lower === null || upper === null) return undefined;
  if (lower?.kind === 'above' || upper?.kind === 'below') return undefined;
  // Two letters may sort as one, whose place the first of them does not tell.
  if (part.prefix && part.type.collation.stored !== undefined) {
    return part.descending ? { start: '', end: DESCENDING_NULL } : { start: part.minimum, end: undefined };
  }
  const lowKey = lower?.kind === 'value' ? encode(lower.floor) : undefined;
  const highKey = upper?.kind === 'value' ? encode(upper.floor) : undefined;
  const skipLow = lower?.kind === 'value' && !part.prefix && ((low?.open ?? false) || !lower.exact);
  if (highKey !== undefined && isPadded(part.type)) {
    const end = beforeSpace(highKey, part);
    return part.descending
      ? { start: end, end: lowKey === undefined ? DESCENDING_NULL : after(lowKey) }
      : { start: lowKey ?? part.minimum, end };
  }
  const keepHigh = upper?.kind === 'value' && (part.prefix || !(high?.open ?? false) || !upper.exact);
  if (part.descending) {
    return {
      start: highKey === undefined ? '' : keepHigh ? highKey : after(highKey),
      end: lowKey === undefined ? DESCENDING_NULL : skipLow ? lowKey : after(lowKey),
    };
  }
  return {
    start: lowKey === undefined ? part.minimum : skipLow ? after(lowKey) : lowKey,
    end: highKey === undefined ? undefined : keepHigh ? after(highKey) : highKey,
  };
}

/**
 * Texts that go on with a control character come before the text that ends there, as if a space followed it; their keys come
 * behind it, but before that of a text that goes on with a space.
 */
function beforeSpace(key: string, { type, descending }: LimitedPart): string {
  const encoded = descending ? invertBytes(key) : key;
  const { sortKey } = type.collation;
  const space = sortKey(' .').slice(0, -sortKey('.').length);
  const end = encoded[0] + encodeBytes(decodeBytes(encoded, 1).value + space);
  return descending ? invertBytes(end) : end;
}

/** Each once, in order; `keys` are sorted in place. */
export function ascending(keys: string[]): readonly string[] {
  keys.sort((left, right) => (left < right ? -1 : 1));
  return keys.filter((key, i) => i === 0 || key !== keys[i - 1]);
}

/** Where the keys end that start with this. */
export function after(key: string): string {
  return prefixNextKey(key as Key) ?? `${key}\xff`;
}

const CONTROL = /[\0-\x1f]/;

/** Null when the bound is NULL: no value compares with it. `unbounded` stands for a text that keys cannot bound. */
export function evaluateBound(
  bound: CompiledBound,
  column: FieldType,
  context: EvaluationContext,
  unbounded: 'below' | 'above',
): KeyBound | null {
  const value = bound.value(NO_ROW, context);
  if (value === null) return null;
  if (typeof value === 'string' && isPadded(column) && CONTROL.test(value)) return { kind: unbounded };
  return keyBound(value, bound.type, column);
}
