/**
 * A reading thread's index over the write log: a memtable for each segment, whose keys and values stay in the shared memory,
 * and the ranges that may be locked. It is brought up to date by the reads themselves, so an idle thread does no work.
 */

import { type Key, type KeyRange, readBinary, type Ts } from '../../base/index.ts';
import { type BoundedRange, endOf } from '../kv/key-tree.ts';
import { TombstoneRanges } from '../kv/tombstone-ranges.ts';
import type { Memtable } from '../leveldb/memtable.ts';
import { type PublishedView, rangesOf } from './published-view.ts';
import { SegmentIndex } from './segment-index.ts';
import { HEADER_BYTES, RecordKind, type WriteLog } from './write-log.ts';

/** One read passes and indexes this many records, in about two milliseconds each. If more are left, the store serves it. */
const MAX_PASSED_RECORDS = 32_768;
const MAX_INDEXED_ENTRIES = 2048;
const NO_VALUE = new Uint8Array(0);

/** A prewrite that has not ended. Most do before a read looks at them, so they are decoded on demand. */
interface RunningPrewrite {
  readonly offset: number;
  readonly ts: Ts;
  ranges: readonly BoundedRange[] | undefined;
}

export class LogFollower {
  /** The newest first. A change replaces the array. They are complete only for the queues that `index` was given. */
  memtables: readonly Memtable[] = [];
  maskedRanges: readonly BoundedRange[] = [];
  /** It is replaced when records may have been missed. A scan that is under way then reports to the old one. */
  tombstones = new TombstoneRanges();
  readonly #log: WriteLog;
  readonly #prewrites = new Map<number, RunningPrewrite>();
  /** The segment of each memtable. */
  #segments: readonly SegmentIndex[] = [];
  #lockedRanges: readonly BoundedRange[] = [];
  #epoch: number | undefined;
  #offset = 0;

  constructor(log: WriteLog) {
    this.#log = log;
  }

  /** Forgets the records before the view's beginning, or all without a view. */
  moveTo(view: PublishedView | undefined): void {
    const continues = view !== undefined && view.epoch === this.#epoch;
    const kept = continues ? this.#segments.findIndex(({ number }) => number === view.firstSegment) + 1 : 0;
    this.#setSegments(this.#segments.slice(0, kept));
    this.#epoch = view?.epoch;
    if (kept > 0) return;
    this.#offset = view?.startOffset ?? 0;
    this.tombstones = new TombstoneRanges();
  }

  #setSegments(segments: readonly SegmentIndex[]): void {
    this.#segments = segments;
    this.memtables = segments.map(({ memtable }) => memtable);
  }

  /** Returns whether it has passed everything that the store had written or locked when it was called. */
  catchUp(): boolean {
    const log = this.#log;
    const { head } = log;
    // In another epoch, the head says nothing about the records that follow the offset.
    if (log.epoch !== this.#epoch) return false;
    for (let left = MAX_PASSED_RECORDS; this.#offset !== head; this.#offset = log.after(this.#offset)) {
      if (left-- === 0) return false;
      this.#apply(this.#offset);
    }
    return true;
  }

  /** Returns whether the memtables now have all entries of the queue that `catchUp` has passed. */
  index(queue: number): boolean {
    let left = MAX_INDEXED_ENTRIES;
    for (const segment of this.#segments) {
      left = segment.index(queue, left);
      if (left < 0) return false;
    }
    return true;
  }

  #apply(offset: number): void {
    const log = this.#log;
    const at = offset >> 2;
    const number = log.words[at + 2]!;
    switch (log.words[at]) {
      case RecordKind.entry:
        this.#segments[0]!.enqueue(offset);
        if (!this.tombstones.isIdle) this.#invalidateTombstones(offset + HEADER_BYTES, log.words[at + 1]!, number);
        return;
      case RecordKind.prewrite:
        this.#prewrites.set(number, { offset, ts: log.tsAt(offset), ranges: undefined });
        return;
      case RecordKind.prewriteEnd:
        this.#prewrites.delete(number);
        return;
      case RecordKind.segment:
        this.#setSegments([new SegmentIndex(log, number), ...this.#segments]);
        this.#prewrites.clear();
        return;
      case RecordKind.lockedRanges:
        this.#lockedRanges = rangesOf(log.keysAt(offset));
        return;
      case RecordKind.maskedRanges:
        this.maskedRanges = rangesOf(log.keysAt(offset));
        return;
      default:
    }
  }

  #invalidateTombstones(keyStart: number, keyLength: number, valueLength: number): void {
    const key = readBinary(this.#log.bytes, keyStart, keyStart + keyLength) as Key;
    this.tombstones.invalidateForWrites([
      valueLength < 0 ? { kind: 'delete', key } : { kind: 'put', key, value: NO_VALUE },
    ]);
  }

  /** Returns whether a key of the range may have a stored lock. */
  mayBeLocked(range: KeyRange): boolean {
    return overlapsAny(this.#lockedRanges, range.start, endOf(range));
  }

  /** Returns whether a running prewrite may change the range at or below `ts`. */
  mayCommitIn(range: KeyRange, ts: Ts): boolean {
    if (this.#prewrites.size === 0) return false;
    for (const prewrite of this.#prewrites.values()) {
      if (prewrite.ts > ts) continue;
      prewrite.ranges ??= rangesOf(this.#log.keysAt(prewrite.offset));
      if (overlapsAny(prewrite.ranges, range.start, endOf(range))) return true;
    }
    return false;
  }
}

export function overlapsAny(ranges: readonly BoundedRange[], start: Key, end: Key): boolean {
  for (const range of ranges) if (range.start < end && start < range.end) return true;
  return false;
}
