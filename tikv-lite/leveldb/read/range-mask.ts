/**
 * The range tombstones of a read view. In a range whose deletion is unfinished, the memtables and SSTables may still
 * have deleted keys. Reads there use only `laterWrites`, from the entry on that followed the deletion.
 */

import { type Key, type KeyRange, partitionPoint } from '../../../base/index.ts';
import { endOf } from '../../kv/key-tree.ts';
import type { Segment } from '../../kv/range-map.ts';
import { type Memtable, NO_ENTRY } from '../memtable.ts';
import { scratchSliceOf } from './key-slice.ts';

export interface RangeTombstone {
  /** The number of entries that `laterWrites` had when the range was deleted. */
  readonly firstEntry: number;
}

/** A part of a scan that is entirely under one tombstone, or under none. */
export interface ScanPart {
  readonly range: KeyRange;
  readonly tombstone: RangeTombstone | undefined;
  /** What remains to be scanned after this part. */
  readonly rest: KeyRange | undefined;
}

export class RangeMask {
  readonly laterWrites: Memtable;
  /** Sorted and disjoint. */
  readonly #segments: readonly Segment<RangeTombstone>[];
  /** In a snapshot, the number of later writes that it sees. */
  readonly #visibleEntryCount: number | undefined;

  constructor(segments: readonly Segment<RangeTombstone>[], laterWrites: Memtable, visible?: number) {
    this.#segments = segments;
    this.laterWrites = laterWrites;
    this.#visibleEntryCount = visible;
  }

  get visibleEntryCount(): number {
    return this.#visibleEntryCount ?? this.laterWrites.count;
  }

  get ranges(): readonly KeyRange[] {
    return this.#segments;
  }

  frozen(): RangeMask {
    return new RangeMask(this.#segments, this.laterWrites, this.visibleEntryCount);
  }

  /** Returns undefined for a key under no tombstone, and otherwise its entry in `laterWrites` or NO_ENTRY. */
  find(key: Key): number | undefined {
    const segment = this.#firstEndingAfter(key);
    if (segment === undefined || key < segment.start) return undefined;
    const entry = this.laterWrites.find(key, scratchSliceOf(key), this.visibleEntryCount);
    return entry < segment.value.firstEntry ? NO_ENTRY : entry;
  }

  /** Returns whether a tombstone covers any key from `first` to `last`, inclusive. */
  covers(first: Key, last: Key): boolean {
    const segment = this.#firstEndingAfter(first);
    return segment !== undefined && segment.start <= last;
  }

  /** Returns the part of a range with which a scan begins. */
  firstPartOf(range: KeyRange, reverse: boolean): ScanPart {
    const { start } = range;
    const end = endOf(range);
    const segment = reverse ? this.#lastStartingBefore(end) : this.#firstEndingAfter(start);
    if (segment === undefined || segment.start >= end || segment.end <= start)
      return { range, tombstone: undefined, rest: undefined };
    const isCovered = reverse ? segment.end >= end : segment.start <= start;
    const tombstone = isCovered ? segment.value : undefined;
    const boundary = reverse === isCovered ? segment.start : segment.end;
    if (boundary <= start || boundary >= end) return { range, tombstone, rest: undefined };
    const lower = { start, end: boundary };
    const upper = { start: boundary, end: range.end };
    return reverse ? { range: upper, tombstone, rest: lower } : { range: lower, tombstone, rest: upper };
  }

  #firstEndingAfter(key: Key): Segment<RangeTombstone> | undefined {
    const segments = this.#segments;
    return segments[partitionPoint(0, segments.length, (at) => segments[at]!.end <= key)];
  }

  #lastStartingBefore(key: Key): Segment<RangeTombstone> | undefined {
    const segments = this.#segments;
    return segments[partitionPoint(0, segments.length, (at) => segments[at]!.start < key) - 1];
  }
}
