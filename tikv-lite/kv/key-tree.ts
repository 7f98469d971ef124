/**
 * The ordered map that the store's in-memory structures use: a B+ tree with binary strings as keys. `clone` makes a
 * cheap copy-on-write copy.
 */

import sortedBtree from 'sorted-btree';
import { compareStrings, type Key, type KeyRange, nextKey } from '../../base/index.ts';

const { default: BTree } = sortedBtree;

export type KeyTree<V> = InstanceType<typeof BTree<Key, V>>;

/** A range that has an end. */
export interface BoundedRange {
  readonly start: Key;
  readonly end: Key;
}

/** Greater than every binary string: an exclusive upper bound for ranges without an end. */
export const ABOVE_ALL_KEYS = '\u0100' as Key;

export function newKeyTree<V>(): KeyTree<V> {
  return new BTree<Key, V>(undefined, compareStrings);
}

export function endOf(range: KeyRange): Key {
  return range.end ?? ABOVE_ALL_KEYS;
}

export function rangeContains(range: KeyRange, key: Key): boolean {
  // Comparing a key that was just put together copies it first.
  return (range.start === '' || key >= range.start) && (range.end === undefined || key < range.end);
}

/** The part of `range` that lies in a region. */
export function clipRange(range: KeyRange, region: KeyRange): KeyRange {
  const start = range.start > region.start ? range.start : region.start;
  let { end } = range;
  if (region.end !== undefined && (end === undefined || region.end < end)) end = region.end;
  return { start, end };
}

/** Returns whether the range consists of its start key alone. */
export function isSingleKey({ start, end }: KeyRange): boolean {
  return end?.length === start.length + 1 && end.endsWith('\0') && end.startsWith(start);
}

/** Returns whether all of a range lies in a region. */
export function isWithin({ start, end }: KeyRange, region: KeyRange): boolean {
  return start >= region.start && (region.end === undefined || (end !== undefined && end <= region.end));
}

/** Returns what is left to scan of `range` after a page, or undefined if the page has fewer than `limit` items. */
export function rangeAfterPage(
  range: KeyRange,
  page: readonly { readonly key: Key }[],
  limit: number,
): KeyRange | undefined {
  const last = page[limit - 1];
  return last && { start: nextKey(last.key), end: range.end };
}
