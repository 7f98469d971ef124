/**
 * Row comparators for a list of sort keys. Strings are converted to collation sort keys once, so that sorting compares
 * plain values.
 */

import { type Comparator, compareNumbers, sortComparatorOf } from '../expression/compare.ts';
import type { CompiledExpression } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';

export interface SortItem {
  readonly expression: CompiledExpression;
  readonly descending: boolean;
}

/** Compares row `left` with row `right` of the key columns it was made for. */
export type RowOrder = (left: number, right: number) => number;

function comparePlain(left: Datum, right: Datum): number {
  return (left as number) < (right as number) ? -1 : (left as number) > (right as number) ? 1 : 0;
}

function needsSortKey(type: FieldType): boolean {
  return type.class === 'string';
}

/** Returns the comparator for key values that `sortKeys` has prepared. */
export function keyComparator(type: FieldType): Comparator {
  return needsSortKey(type) ? comparePlain : sortComparatorOf(type);
}

/** Returns the key of each row, prepared for `keyComparator`. */
export function sortKeys(item: SortItem, batch: Batch, context: EvaluationContext): Datum[] {
  const { values } = item.expression.evaluate(batch, context);
  const { type } = item.expression;
  if (!needsSortKey(type)) return values;
  const { collation } = type;
  const keys = new Array<Datum>(batch.length);
  for (let i = 0; i < batch.length; i++) {
    const value = values[i]!;
    keys[i] = value === null ? null : collation.sortKey(value as string);
  }
  return keys;
}

/** Returns a comparator that gives 0 for equal rows, so that Array.prototype.sort is stable. NULL sorts first. */
export function rowOrder(items: readonly SortItem[], keys: readonly (readonly Datum[])[]): RowOrder {
  const orders = items.map((item, c) => columnOrder(keyComparator(item.expression.type), item.descending, keys[c]!));
  if (orders.length === 1) return orders[0]!;
  return (left, right) => {
    for (let c = 0; c < orders.length; c++) {
      const order = orders[c]!(left, right);
      if (order !== 0) return order;
    }
    return 0;
  };
}

function columnOrder(compare: Comparator, descending: boolean, keys: readonly Datum[]): RowOrder {
  const sign = descending ? -1 : 1;
  if (compare === comparePlain) return textOrder(sign, keys);
  if (compare === compareNumbers && keys.every((key) => typeof key === 'number')) {
    const numbers = keys as readonly number[];
    return descending
      ? (left, right) => numbers[right]! - numbers[left]!
      : (left, right) => numbers[left]! - numbers[right]!;
  }
  return (left, right) => {
    const x = keys[left]!;
    const y = keys[right]!;
    if (x === null) return y === null ? 0 : -sign;
    if (y === null) return sign;
    return compare(x, y) * sign;
  };
}

const HEAD_BYTES = 6;

/** Returns the first bytes of a sort key as a number, with NULL first. Keys with equal heads are compared in full. */
function headOf(key: Datum): number {
  if (key === null) return -1;
  const text = key as string;
  const length = text.length < HEAD_BYTES ? text.length : HEAD_BYTES;
  let head = 0;
  for (let i = 0; i < length; i++) head = head * 256 + text.charCodeAt(i);
  for (let i = length; i < HEAD_BYTES; i++) head *= 256;
  return head;
}

function textOrder(sign: number, keys: readonly Datum[]): RowOrder {
  const heads = new Float64Array(keys.length);
  for (let i = 0; i < keys.length; i++) heads[i] = headOf(keys[i]!);
  return (left, right) => {
    const order = heads[left]! - heads[right]!;
    if (order !== 0) return order * sign;
    if (heads[left] === -1) return 0;
    return comparePlain(keys[left]!, keys[right]!) * sign;
  };
}
