/**
 * Deletes the data in the key range of a removed replica. It deletes in small batches, and checks before each one that
 * no new replica has taken over the range.
 */

import type { Key, KeyRange } from '../../base/index.ts';
import type { Region } from '../../pd/index.ts';
import type { KvEngine } from '../kv/kv-engine.ts';
import { FAMILIES, familyRange } from '../mvcc/keys.ts';
import { userRangeOf } from './region-keys.ts';

/** Returns the engine key ranges that hold the data of a range of region keys. */
export function engineRangesOf(range: KeyRange): readonly KeyRange[] {
  const userRange = userRangeOf(range);
  return FAMILIES.map((family) => familyRange(family, userRange));
}

/** Returns the parts of `range` that are outside `regions`, which must be in key order. */
export function rangesOutsideRegions(range: KeyRange, regions: readonly Region[]): readonly KeyRange[] {
  const gaps: KeyRange[] = [];
  let at: Key | undefined = range.start;
  for (const region of regions) {
    const { start, end } = region.range;
    if (at !== undefined && start > at) gaps.push({ start: at, end: start });
    at = end === undefined || at === undefined ? undefined : end > at ? end : at;
  }
  if (at !== undefined && (range.end === undefined || at < range.end)) {
    gaps.push(range.end === undefined ? { start: at } : { start: at, end: range.end });
  }
  return gaps;
}

/** `regionsIn` returns the regions that currently overlap a range. */
export async function clearRegionData(
  engine: KvEngine,
  range: KeyRange,
  regionsIn: (range: KeyRange) => readonly Region[],
): Promise<void> {
  for (const gap of rangesOutsideRegions(range, regionsIn(range))) {
    for (const slice of engineRangesOf(gap)) {
      if (regionsIn(gap).length > 0) break;
      await engine.destroyRange(slice);
    }
  }
}
