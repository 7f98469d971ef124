/**
 * Relates key order to value order under PAD SPACE. A key has the weights of a string without its trailing spaces, as
 * in TiDB, so 'a' is stored before 'a\t'. A comparison pads 'a' with spaces, which makes it the greater one. The orders
 * differ only in this way: between a string and its extensions by weights that are not above that of a space.
 *
 * Throughout this file, `weights` is a sort key, and `space` is the weight of a space, which has the size of all weights.
 */

import { encodeBytes, type Key, memoized, prefixNextKey } from '../../base/index.ts';
import type { Collation } from '../charset/collation.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import { BYTES_FLAG, encodeKeyDatum } from './key-datum.ts';

/** A run of this many spaces is assumed to end in a low weight, which keeps the bounds of key ranges short. */
const MAX_EXAMINED_SPACES = 4;

/** In value order, each space is followed by one of these, which says how the rest compares with padding. */
const BELOW_PADDING = '\x01';
const END_OF_STRING = '\x02';
const ABOVE_PADDING = '\x03';

const spaceWeights = new Map<Collation, string>();

/** Returns whether the type is a string with a PAD SPACE collation. */
export function isPadded(type: FieldType): boolean {
  return type.class === 'string' && type.collation.padSpace;
}

export function spaceWeightOf({ collation }: FieldType): string {
  return memoized(spaceWeights, collation, ({ sortKey }) => sortKey(' .').slice(0, -sortKey('.').length));
}

/** Returns the ascending key part that holds the weights. */
export function encodeWeights(weights: string): string {
  return BYTES_FLAG + encodeBytes(weights);
}

function compareWithSpace(weights: string, at: number, space: string): number {
  let order = 0;
  for (let i = 0; i < space.length && order === 0; i++) order = weights.charCodeAt(at + i) - space.charCodeAt(i);
  return order;
}

/**
 * Returns the length of the shortest prefix that is not less than the whole string, which has the smallest key of all
 * such strings. Strings that have no shorter one are in the same order as their keys.
 */
export function stemLength(weights: string, space: string): number {
  let length = 0;
  for (let at = 0; at < weights.length; at += space.length) {
    const order = compareWithSpace(weights, at, space);
    if (order < 0) break;
    if (order > 0) length = at + space.length;
  }
  return length;
}

/** Returns weights that follow, in key order, those of all strings that are not greater than the given one. */
export function paddedUpperBound(weights: string, space: string): string {
  return prefixNextKey((weights + space.repeat(MAX_EXAMINED_SPACES)) as Key) as string;
}

/**
 * Returns the shortest prefix of at least `minLength` bytes whose `paddedUpperBound` is above the weights. The strings
 * from that prefix up to that bound are adjacent both in key order and in value order.
 */
export function paddedRunStart(weights: string, space: string, minLength: number): string {
  const padding = space.repeat(MAX_EXAMINED_SPACES);
  let length = minLength;
  while (weights.slice(length, length + padding.length) > padding) length += space.length;
  return weights.slice(0, length);
}

/** Returns bytes that are in the order of the padded strings. They are never stored. */
export function weightsInValueOrder(weights: string, space: string): string {
  let ordered = '';
  let spaces = 0;
  for (let at = 0; at < weights.length; at += space.length) {
    const order = compareWithSpace(weights, at, space);
    if (order !== 0 && spaces > 0) ordered += (space + (order < 0 ? BELOW_PADDING : ABOVE_PADDING)).repeat(spaces);
    if (order !== 0) ordered += weights.slice(at, at + space.length);
    spaces = order === 0 ? spaces + 1 : 0;
  }
  return ordered + space + END_OF_STRING;
}

/** Returns the part of a result of `weightsInValueOrder` that all extensions of the string share. */
export function valueOrderPrefix(ordered: string, space: string): string {
  return ordered.slice(0, -(space + END_OF_STRING).length);
}

/** Like `encodeKeyDatum`, but the results compare exactly as the values do. */
export function encodeInValueOrder(value: Datum, type: FieldType): string {
  if (value === null || !isPadded(type)) return encodeKeyDatum(value, type);
  return encodeWeights(weightsInValueOrder(type.collation.sortKey(value as string), spaceWeightOf(type)));
}
