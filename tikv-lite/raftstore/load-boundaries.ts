/**
 * Finds split keys that follow the structure of the data, from the sampled requests of a region. A store does not know
 * the schema, so it infers the structure from the keys and from what is written together.
 */

import { compareStrings, type Key } from '../../base/index.ts';
import { tableIdOfKey, tablePrefix } from '../../engine/index.ts';
import { MAX_INDEPENDENT_PARTS } from '../../pd/index.ts';
import { type LoadSample, MAX_KEY_BYTES, MIN_SAMPLES } from './load-sampler.ts';
import { regionKeyOf } from './region-keys.ts';

/** Tables are independent if at most this fraction of the writes has keys on both sides. */
const MAX_SPANNING_WRITES = 0.01;
/** The smallest share of the load that gets a region. Remote clients are slower than the leader's own until theirs moves. */
const MIN_PART = 1 / 32;
/** The middle key may move across this fraction of the load to reach a boundary. */
const MAX_SHIFT = 0.15;
/** Keys that go on for this long after their first difference have another column. */
const COLUMN_BYTES = 8;

function sortedTableKeys(samples: readonly LoadSample[]): readonly Key[] {
  const keys = samples.flatMap(({ key }) => (tableIdOfKey(key) === undefined ? [] : [key]));
  return keys.length < MIN_SAMPLES ? [] : keys.sort(compareStrings);
}

/** Returns the region keys between busy tables that are not written together, as those of different databases. */
export function independentBoundaries(samples: readonly LoadSample[]): readonly Key[] {
  const keys = sortedTableKeys(samples);
  const writes = samples.filter(({ isWrite }) => isWrite);
  const boundaries = tableBoundaries(keys, writes, MIN_PART);
  return boundaries.length < MAX_INDEPENDENT_PARTS
    ? boundaries
    : tableBoundaries(keys, writes, 1 / MAX_INDEPENDENT_PARTS);
}

function tableBoundaries(keys: readonly Key[], writes: readonly LoadSample[], minShare: number): readonly Key[] {
  const minPart = Math.max(1, Math.ceil(keys.length * minShare));
  const boundaries: Key[] = [];
  for (let at = minPart; at <= keys.length - minPart; at++) {
    const boundary = tablePrefix(tableIdOfKey(keys[at]!)!);
    if (keys[at - 1]! >= boundary) continue;
    const spanning = writes.filter(({ first, last }) => first < boundary && boundary <= last);
    if (spanning.length > MAX_SPANNING_WRITES * writes.length) continue;
    boundaries.push(regionKeyOf(boundary));
    at += minPart - 1;
  }
  return boundaries;
}

/**
 * Moves the middle of `loadQuantileKeys` to the start of a nearby table, index or value of a leading key column, so that
 * a split keeps the rows of one tenant or warehouse together.
 */
export function withAlignedMiddle(quantiles: readonly Key[], samples: readonly LoadSample[]): readonly Key[] {
  const keys = sortedTableKeys(samples);
  const middle = keys.length >> 1;
  let shortest: Key | undefined;
  for (let shift = 0; shift < MAX_SHIFT * keys.length; shift++) {
    for (const at of [middle - shift, middle + shift]) {
      const boundary = boundaryBetween(keys[at - 1]!, keys[at]!);
      if (boundary !== undefined && boundary.length < (shortest?.length ?? MAX_KEY_BYTES)) shortest = boundary;
    }
  }
  if (shortest === undefined) return quantiles;
  const [aligned, half] = [regionKeyOf(shortest), quantiles.length >> 1];
  return quantiles.map((key, at) => (at === half || at < half === key > aligned ? aligned : key));
}

/** Returns the shortest prefix of `right` that is above `left`, unless the keys differ only in their last column. */
function boundaryBetween(left: Key, right: Key): Key | undefined {
  let shared = 0;
  while (shared < left.length && left[shared] === right[shared]) shared++;
  return right.length - shared > COLUMN_BYTES ? (right.slice(0, shared + 1) as Key) : undefined;
}
