/** Plans a backup: divides the key space at region boundaries into ranges of similar size, one for each data file. */

import { type Key, type KeyRange, keyFromHex, keyToHex, partitionPoint } from '../base/index.ts';
import type { RegionStatus } from '../tikv-lite/index.ts';
import type { PlannedRange } from './layout.ts';

/** The target size of a data file. Small regions share a file. */
const TARGET_FILE_BYTES = 128 << 20;

export function dataFileName(index: number): string {
  return `${String(index + 1).padStart(6, '0')}.data`;
}

export function rangeOf({ start, end }: PlannedRange): KeyRange {
  return end === '' ? { start: keyFromHex(start) } : { start: keyFromHex(start), end: keyFromHex(end) };
}

/** Returns the parts of `ranges`, which are disjoint and in key order, that are inside `range`. */
export function rangesWithin({ start, end }: KeyRange, ranges: readonly KeyRange[]): readonly KeyRange[] {
  const first = partitionPoint(0, ranges.length, (at) => isBelow(ranges[at] as KeyRange, start));
  const last = partitionPoint(first, ranges.length, (at) => end === undefined || (ranges[at] as KeyRange).start < end);
  return ranges.slice(first, last).map((part) => ({
    start: part.start > start ? part.start : start,
    end: end === undefined || isBelow(part, end) ? part.end : end,
  }));
}

/** Returns whether all keys of the range are less than `key`. */
export function isBelow({ end }: KeyRange, key: Key): boolean {
  return end !== undefined && end <= key;
}

/**
 * `regions` must be in key order. The ranges cover the whole key space, even if regions split or merged while they were
 * listed.
 */
export function planRanges(regions: readonly Pick<RegionStatus, 'keys' | 'statistics'>[]): readonly PlannedRange[] {
  const starts: Key[] = ['' as Key];
  let bytes = 0;
  for (const { keys, statistics } of regions) {
    const last = starts.at(-1) as Key;
    if (bytes > 0 && bytes + statistics.approximateBytes > TARGET_FILE_BYTES && keys.start > last) {
      starts.push(keys.start);
      bytes = 0;
    }
    bytes += statistics.approximateBytes;
  }
  return starts.map((start, i) => ({
    file: dataFileName(i),
    start: keyToHex(start),
    end: keyToHex(starts[i + 1]),
  }));
}
