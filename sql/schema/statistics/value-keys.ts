/**
 * Encodes values as short byte strings that compare like the column's values. Distributions consist of these keys. Long
 * values are truncated and may collide, which affects only estimates.
 */

import { commonPrefixLength, readBinary, writeBinary } from '../../../base/index.ts';
import { type Datum, encodeKeyDatum, type FieldType, findMember } from '../../../engine/index.ts';
import { keyBound } from '../table/key-bounds.ts';

const MAX_KEY_BYTES = 64;
/** Enough characters to fill a key, because nearly every character has a weight of at least one byte. */
const MAX_VALUE_LENGTH = MAX_KEY_BYTES;
const keyPrefixBuffer = Buffer.alloc(MAX_KEY_BYTES);

/** JSON values have an order but no key encoding. */
export function supportsValueKeys(type: FieldType): boolean {
  return type.class !== 'json' && type.class !== 'null';
}

/** `value` must have the column's type and must not be NULL. */
export function valueKey(value: Datum, type: FieldType): string {
  let short = value;
  if (typeof value === 'string') short = value.length > MAX_VALUE_LENGTH ? value.slice(0, MAX_VALUE_LENGTH) : value;
  else if (value instanceof Uint8Array && value.length > MAX_VALUE_LENGTH) short = value.subarray(0, MAX_VALUE_LENGTH);
  const key = encodeKeyDatum(short, type);
  if (key.length <= MAX_KEY_BYTES) return key;
  // Copy the prefix: a V8 slice keeps the whole string alive and is slower to compare.
  return readBinary(keyPrefixBuffer, 0, writeBinary(keyPrefixBuffer, 0, key));
}

/** The position of a value in a column's order: at a key, just after one, or outside the column's range. */
export type KeyPosition =
  { readonly kind: 'at' | 'behind'; readonly key: string } | { readonly kind: 'below' } | { readonly kind: 'above' };

/** Returns undefined if the two types do not compare in the order of the column's keys. */
export function keyPositionOf(value: Datum, from: FieldType, column: FieldType): KeyPosition | undefined {
  if (column.class === 'enum' && typeof value === 'string') return keyPositionOfEnumMember(value, column);
  if (!supportsValueKeys(column) || !isComparable(from, column)) return undefined;
  const bound = keyBound(value, from, column);
  if (bound.kind !== 'value') return bound;
  return { kind: bound.exact ? 'at' : 'behind', key: valueKey(bound.floor, column) };
}

function keyPositionOfEnumMember(text: string, column: FieldType): KeyPosition {
  const member = findMember(column.elements, text, column.collation);
  return member === 0 ? { kind: 'below' } : { kind: 'at', key: valueKey(member, column) };
}

const NUMERIC_TYPE_CLASSES: ReadonlySet<string> = new Set(['int', 'decimal', 'real']);

function isComparable(from: FieldType, column: FieldType): boolean {
  return (
    from.class === column.class || (NUMERIC_TYPE_CLASSES.has(from.class) && NUMERIC_TYPE_CLASSES.has(column.class))
  );
}

/** The number of bytes after the common prefix that interpolation uses. */
const COMPARED_BYTES = 6;

/** Returns the position of `key` between two keys, from 0 to 1, with the bytes read as digits. */
export function positionBetween(key: string, low: string, high: string): number {
  if (key <= low) return 0;
  if (key >= high) return 1;
  const at = commonPrefixLength(low, high);
  const start = keyBytesAsNumber(low, at);
  const span = keyBytesAsNumber(high, at) - start;
  return span <= 0 ? 0.5 : Math.min(1, Math.max(0, (keyBytesAsNumber(key, at) - start) / span));
}

function keyBytesAsNumber(key: string, from: number): number {
  let value = 0;
  for (let i = from; i < from + COMPARED_BYTES; i++) value = value * 256 + (i < key.length ? key.charCodeAt(i) : 0);
  return value;
}
