/**
 * Finds split keys that divide a region into parts of equal size, without scanning the region. The storage engine can
 * cheaply estimate the size of the data below any key. Each split point is therefore found by binary search between the
 * region's first and last key, and is then moved to the next existing key. A split key is always a whole user key,
 * so all versions of a key stay in one region.
 */

import { bytesOfPairs, type Key, type KeyRange } from '../../base/index.ts';
import type { KvEngine } from '../kv/kv-engine.ts';
import { effectiveLimit, PAGE_BYTES } from '../kv/page-size.ts';
import { DATA_FAMILY, familyRange, plainUserKey } from '../mvcc/keys.ts';
import { engineRangesOf } from './clear-data.ts';
import { regionKeyOf, userRangeOf } from './region-keys.ts';

/** The acceptable error, as a share of one part. */
const SPLIT_SIZE_TOLERANCE = 1 / 32;
/** Each bisection step determines one bit of the key. */
const BITS_PER_CHARACTER = 8;
const SAMPLED_PAIRS = 128;

/** Bytes of all families in a range of region keys, as the engine estimates it. */
export async function estimateBytes(engine: KvEngine, range: KeyRange): Promise<number> {
  let sum = 0;
  for (const part of engineRangesOf(range)) sum += await engine.approximateSizeBytes(part);
  return sum;
}

/** Returns the engine key range of the rows in a range of region keys. */
function rowRangeOf(range: KeyRange): KeyRange {
  return familyRange(DATA_FAMILY, userRangeOf(range));
}

/** Estimates the number of keys in a range of `bytes` bytes, from the size of sample pairs at both ends. */
export async function estimateKeys(engine: KvEngine, range: KeyRange, bytes: number): Promise<number> {
  const rows = rowRangeOf(range);
  const first = await engine.scan(rows, SAMPLED_PAIRS, false, PAGE_BYTES);
  if (first.length < effectiveLimit(first, SAMPLED_PAIRS)) return first.length;
  const sample = [...first, ...(await engine.scan(rows, SAMPLED_PAIRS, true, PAGE_BYTES))];
  return Math.ceil(bytes / (bytesOfPairs(sample) / sample.length));
}

/** Region keys that divide `range` into `parts` about equal parts, ascending; fewer where there are too few keys. */
export async function findSplitKeys(engine: KvEngine, range: KeyRange, parts: number): Promise<readonly Key[]> {
  const first = await firstRow(engine, range);
  const last = await firstRow(engine, range, { reverse: true });
  if (first === undefined || last === undefined || first === last) return [];
  const total = await estimateBytes(engine, range);
  const found: Key[] = [];
  let low = first;
  for (let part = 1; part < parts; part++) {
    const place = await bisect(low, last, async (key) => {
      const excess = (await estimateBytes(engine, { start: range.start, end: key })) - (total * part) / parts;
      return Math.abs(excess) <= (total * SPLIT_SIZE_TOLERANCE) / parts ? 0 : excess;
    });
    const next = await firstRow(engine, { start: place, end: range.end });
    if (next === undefined) break;
    if (next > low) found.push(next);
    low = next;
  }
  const { start, end } = range;
  return found.filter((key) => key > start && (end === undefined || key < end));
}

/** The region key of the first row of a range, in scan order. */
async function firstRow(engine: KvEngine, range: KeyRange, { reverse = false } = {}): Promise<Key | undefined> {
  const [pair] = await engine.scan(rowRangeOf(range), 1, reverse);
  return pair && regionKeyOf(plainUserKey(pair.key));
}

/** `excessAt` returns how many bytes too many are below a region key, or 0 if it is close enough. */
async function bisect(low: Key, high: Key, excessAt: (key: Key) => Promise<number>): Promise<Key> {
  let [from, to] = [low, high];
  const maxSteps = BITS_PER_CHARACTER * Math.max(low.length, high.length);
  for (let step = 0; step < maxSteps; step++) {
    const middle = midpointKey(from, to);
    if (middle === undefined) break;
    const excess = await excessAt(middle);
    if (excess === 0) return middle;
    if (excess < 0) from = middle;
    else to = middle;
  }
  return to;
}

/** The key halfway between two others, as if their bytes were the digits of a fraction; undefined when there is none left. */
export function midpointKey(low: Key, high: Key): Key | undefined {
  // With one digit more than either has, there is a middle even for neighbours.
  const digits = Math.max(low.length, high.length) + 1;
  const sum = keyAsFixedPoint(low, digits) + keyAsFixedPoint(high, digits);
  const key = keyOfFixedPoint(sum >> 1n, digits).replace(/\0+$/, '') as Key;
  return key > low && key < high ? key : undefined;
}

export function keyOfFixedPoint(number: bigint, digits: number): Key {
  return Buffer.from(number.toString(16).padStart(2 * digits, '0'), 'hex').toString('latin1') as Key;
}

/** Returns the first `digits` bytes of the key, padded with zeros, as a number. */
export function keyAsFixedPoint(key: Key, digits: number): bigint {
  return BigInt(`0x${Buffer.from(key.slice(0, digits).padEnd(digits, '\0'), 'latin1').toString('hex')}`);
}
