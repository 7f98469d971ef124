/**
 * Manual compaction of the user keys in some ranges, for OPTIMIZE TABLE. It changes no data, so each store does it by
 * itself, without Raft. The work is divided into steps, between which the caller can stop.
 */

import type { Key, KeyRange } from '../../base/index.ts';
import type { BoundedRange } from '../kv/key-tree.ts';
import type { KvEngine } from '../kv/kv-engine.ts';
import { FAMILIES, familyRange } from '../mvcc/keys.ts';
import { keyAsFixedPoint, keyOfFixedPoint } from './split-keys.ts';

/** A step rewrites about this much. */
const COMPACTION_STEP_BYTES = 256 << 20;
/** A smaller range is not worth rewriting the SSTables that it shares with its neighbors. */
const MIN_COMPACTION_BYTES = 64 << 10;
/** The search for the end of a step considers this many bytes of the keys. */
const BISECTION_KEY_BYTES = 64;

/** Runs one step, and returns the cursor of the next one, or undefined after the last. The first cursor is ''. */
export type CompactionStep = (cursor: Key) => Promise<Key | undefined>;

/** Returns the ranges of all column families in key order, with adjacent ones joined. */
function engineRanges(ranges: readonly KeyRange[]): readonly BoundedRange[] {
  const all = FAMILIES.flatMap((family) => ranges.map((range) => familyRange(family, range) as BoundedRange));
  const joined: BoundedRange[] = [];
  for (const range of all.sort((a, b) => (a.start < b.start ? -1 : 1))) {
    const last = joined.at(-1);
    if (last?.end === range.start) joined[joined.length - 1] = { start: last.start, end: range.end };
    else joined.push(range);
  }
  return joined;
}

/** Bisects the key space for a key that has between one and two times `stepBytes` before it in the range. */
async function compactionStepEndKey(engine: KvEngine, { start, end }: BoundedRange, stepBytes: number): Promise<Key> {
  let found = end;
  let low = keyAsFixedPoint(start, BISECTION_KEY_BYTES);
  for (let high = keyAsFixedPoint(end, BISECTION_KEY_BYTES); high - low > 1n;) {
    const middle = (low + high) / 2n;
    const key = keyOfFixedPoint(middle, BISECTION_KEY_BYTES);
    const sizeBytes = await engine.approximateSizeBytes({ start, end: key });
    if (sizeBytes < stepBytes) {
      low = middle;
      continue;
    }
    high = middle;
    found = key;
    if (sizeBytes <= 2 * stepBytes) break;
  }
  return found;
}

/** Implements a `CompactionStep`. Rejects with DiskError. */
export async function compactKeys(
  engine: KvEngine,
  ranges: readonly KeyRange[],
  cursor: Key,
  stepBytes = COMPACTION_STEP_BYTES,
): Promise<Key | undefined> {
  if (engine.compactRange === undefined) return undefined;
  // The sizes cover only SSTables.
  if (cursor === '') await engine.flush();
  for (const { start, end } of engineRanges(ranges)) {
    if (end <= cursor) continue;
    const rest = { start: start < cursor ? cursor : start, end };
    const sizeBytes = await engine.approximateSizeBytes(rest);
    if (sizeBytes < MIN_COMPACTION_BYTES) continue;
    const stepEnd = sizeBytes > 2 * stepBytes ? await compactionStepEndKey(engine, rest, stepBytes) : end;
    await engine.compactRange(rest.start, stepEnd);
    return stepEnd;
  }
  return undefined;
}
