/**
 * The keys of a batch get, in the order in which to look them up. Neighbouring keys are then found from the position of
 * the previous one. The keys share a prefix, so that the caller need not build each of them.
 */

import { commonPrefixLength, type Key, type KeyRange, nextKey } from '../../base/index.ts';

export interface KeySet {
  readonly prefix: string;
  readonly suffixes: readonly string[];
  /** The positions in `suffixes` of the keys that belong to the set, roughly in key order. */
  readonly positions: readonly number[];
  /** Contains all keys of the set. */
  readonly range: KeyRange;
}

/** Fewer keys rarely share pages, so sorting them does not pay. */
const MIN_SORTED_KEYS = 32;
/** A position and four bytes of a key fit into one safe integer. */
const MAX_SORTED_KEYS = 2 ** 20;

/** Requires at least one suffix. */
export function keySetOf(prefix: string, suffixes: readonly string[]): KeySet {
  const positions = [0];
  let least = suffixes[0]!;
  let greatest = least;
  let [rises, falls] = [0, 0];
  for (let position = 1; position < suffixes.length; position++) {
    const suffix = suffixes[position]!;
    positions.push(position);
    if (suffix >= greatest) {
      greatest = suffix;
      rises++;
    } else if (suffix <= least) {
      least = suffix;
      falls++;
    }
  }
  const isOrdered = Math.max(rises, falls) === suffixes.length - 1;
  if (!isOrdered && suffixes.length >= MIN_SORTED_KEYS && suffixes.length <= MAX_SORTED_KEYS)
    sortByAbbreviatedKey(positions, suffixes, commonPrefixLength(least, greatest));
  const range = { start: (prefix + least) as Key, end: nextKey((prefix + greatest) as Key) };
  return { prefix, suffixes, positions, range };
}

/** Sorts by the four bytes after those that all keys share, which is much faster than comparing strings. */
function sortByAbbreviatedKey(positions: number[], suffixes: readonly string[], shared: number): void {
  const items = new Float64Array(positions.length);
  for (let position = 0; position < items.length; position++) {
    const suffix = suffixes[position]!;
    let head = 0;
    for (let at = shared; at < shared + 4; at++) head = 256 * head + (at < suffix.length ? suffix.charCodeAt(at) : 0);
    items[position] = head * MAX_SORTED_KEYS + position;
  }
  items.sort();
  for (let i = 0; i < items.length; i++) positions[i] = items[i]! & (MAX_SORTED_KEYS - 1);
}

/** Divides the set into its keys below `key` and the others. `key` must lie inside the set's range, after its start. */
export function splitKeySet(keys: KeySet, key: Key): readonly [KeySet, KeySet | undefined] {
  const { prefix, suffixes, range } = keys;
  const bound = key.slice(prefix.length);
  const below: number[] = [];
  const others: number[] = [];
  let least: string | undefined;
  for (const position of keys.positions) {
    const suffix = suffixes[position]!;
    if (suffix < bound) below.push(position);
    else {
      others.push(position);
      if (least === undefined || suffix < least) least = suffix;
    }
  }
  const first = { prefix, suffixes, positions: below, range: { start: range.start, end: key } };
  if (least === undefined) return [first, undefined];
  return [first, { prefix, suffixes, positions: others, range: { start: (prefix + least) as Key, end: range.end } }];
}

export function someKey({ prefix, suffixes, positions }: KeySet, test: (key: Key) => boolean): boolean {
  return positions.some((position) => test((prefix + suffixes[position]!) as Key));
}
