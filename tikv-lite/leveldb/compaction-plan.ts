/**
 * Chooses the manual compactions that reclaim deleted data. A compaction rewrites every table that overlaps its range, so
 * ranges that share tables are compacted together, and only if they free enough for what they rewrite.
 */

import { compareStrings } from '../../base/index.ts';
import type { BoundedRange } from '../kv/key-tree.ts';
import type { Version } from './read/version.ts';

export interface GarbageRange extends BoundedRange {
  readonly garbageBytes: number;
}

export type TableSizes = Pick<Version, 'sizeOfTablesIn'>;

const MAX_REWRITTEN_PER_FREED_BYTE = 32;

export function planCompactions(
  ranges: readonly GarbageRange[],
  tables: TableSizes,
): { readonly worthwhile: readonly GarbageRange[]; readonly postponed: readonly GarbageRange[] } {
  const costOf = (range: BoundedRange): number => tables.sizeOfTablesIn(range);
  const isWorthwhile = (range: GarbageRange): boolean =>
    costOf(range) <= MAX_REWRITTEN_PER_FREED_BYTE * range.garbageBytes;
  const merged: GarbageRange[] = [];
  for (const range of ranges.toSorted((a, b) => compareStrings(a.start, b.start))) {
    const last = merged.at(-1);
    if (last !== undefined && costOf(union(last, range)) < costOf(last) + costOf(range))
      merged[merged.length - 1] = union(last, range);
    else merged.push(range);
  }
  return { worthwhile: merged.filter(isWorthwhile), postponed: merged.filter((range) => !isWorthwhile(range)) };
}

function union(first: GarbageRange, second: GarbageRange): GarbageRange {
  const end = first.end > second.end ? first.end : second.end;
  return { start: first.start, end, garbageBytes: first.garbageBytes + second.garbageBytes };
}
