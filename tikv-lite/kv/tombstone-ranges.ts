/**
 * A cache of key ranges that contain only MVCC tombstones (deleted keys) for all reads from a given timestamp on, so
 * that later scans can skip those ranges. The engine reports every put, and a put inside a cached range splits that
 * range. Physically removing a key leaves the range valid.
 */

import { defined, type Key, type KeyRange, nextKey, partitionPoint, type Ts } from '../../base/index.ts';
import type { WriteOperation } from './kv-engine.ts';

interface KeySpan {
  start: Key;
  end: Key;
}

interface TombstoneRange extends KeySpan {
  since: Ts;
  /** The approximate number of pairs that skipping the range saves. */
  pairs: number;
  usedAt: number;
}

/**
 * The tombstones that a scan has passed, up to `edge`, which is exclusive for a forward scan and inclusive for a
 * reverse one.
 */
export interface SkippedTombstones {
  readonly edge: Key;
  readonly since: Ts;
  readonly pairs: number;
}

/** A scan in progress. Concurrent puts shorten the range that it may record. */
export interface TombstoneScan {
  /** Must be called once. Without `passed`, nothing is recorded. */
  end(passed?: SkippedTombstones): void;
}

const MAX_RANGES = 64;
/** The minimum size of a new range. */
const MIN_TOMBSTONES_PER_RANGE = 32;
/**
 * A range grows to this many pairs before the next begins, so a reader too old for the newest can still skip the
 * others.
 */
const TARGET_TOMBSTONES_PER_RANGE = 256;

export class TombstoneRanges {
  /** Sorted and disjoint. */
  readonly #ranges: TombstoneRange[] = [];
  readonly #activeScans = new Set<KeySpan & { readonly reverse: boolean }>();
  #lruClock = 0;

  /** Removes from the near end of `range` the cached ranges that are valid at `ts`. The result may be empty. */
  skipCached(range: KeyRange, ts: Ts, reverse: boolean): KeyRange {
    const all = this.#ranges;
    if (all.length === 0 || range.end === undefined) return range;
    let { start, end } = range;
    const step = reverse ? -1 : 1;
    for (let at = reverse ? this.#startingBelow(end) - 1 : this.#countRangesEndingBy(start); start < end; at += step) {
      const stretch = all[at];
      if (stretch === undefined || stretch.since > ts || (reverse ? stretch.end < end : stretch.start > start)) break;
      stretch.usedAt = ++this.#lruClock;
      if (reverse) end = stretch.start > start ? stretch.start : start;
      else start = stretch.end < end ? stretch.end : end;
    }
    return start === range.start && end === range.end ? range : { start, end };
  }

  /** Must be called synchronously with the start of the scan. */
  beginScan({ start, end }: KeyRange, reverse: boolean): TombstoneScan {
    const span = { start, end: defined(end, 'a tombstone range has an end'), reverse };
    this.#activeScans.add(span);
    return {
      end: (passed) => {
        this.#activeScans.delete(span);
        if (passed === undefined) return;
        const { edge, since, pairs } = passed;
        if (reverse && edge > span.start) span.start = edge;
        if (!reverse && edge < span.end) span.end = edge;
        this.#add({ start: span.start, end: span.end, since, pairs, usedAt: ++this.#lruClock });
      },
    };
  }

  invalidateForWrites(operations: readonly WriteOperation[]): void {
    if (this.#ranges.length === 0 && this.#activeScans.size === 0) return;
    for (const operation of operations) {
      if (operation.kind === 'put') this.#invalidateKey(operation.key);
      else if (
        operation.kind === 'run' &&
        [...this.#ranges, ...this.#activeScans].some((span) => operation.overlaps(span))
      )
        this.invalidateForWrites(operation.puts());
    }
  }

  #invalidateKey(key: Key): void {
    for (const span of this.#activeScans) {
      if (key < span.start || key >= span.end) continue;
      if (span.reverse) span.start = nextKey(key);
      else span.end = key;
    }
    const at = this.#countRangesEndingBy(key);
    const stretch = this.#ranges[at];
    if (stretch === undefined || key < stretch.start) return;
    const pairs = stretch.pairs >> 1;
    const parts = [
      { ...stretch, end: key, pairs },
      { ...stretch, start: nextKey(key), pairs },
    ];
    this.#ranges.splice(at, 1, ...parts.filter(({ start, end }) => start < end));
    this.#evictExcess();
  }

  /** Adds a range, clipped to the part that existing ones do not cover. */
  #add(stretch: TombstoneRange): void {
    const all = this.#ranges;
    let at = this.#countRangesEndingBy(stretch.start);
    for (let known = all[at]; known !== undefined && known.start <= stretch.start; known = all[++at])
      stretch.start = known.end;
    const [below, above] = [all[at - 1], all[at]];
    if (above !== undefined && above.start < stretch.end) stretch.end = above.start;
    if (stretch.start >= stretch.end) return;
    const isAboveOne = below?.end === stretch.start;
    const isBelowOne = above?.start === stretch.end;
    if (isAboveOne && below.pairs < TARGET_TOMBSTONES_PER_RANGE) all[at - 1] = mergeRanges(below, stretch);
    else if (isBelowOne && above.pairs < TARGET_TOMBSTONES_PER_RANGE) all[at] = mergeRanges(stretch, above);
    else if (isAboveOne || isBelowOne || stretch.pairs >= MIN_TOMBSTONES_PER_RANGE) all.splice(at, 0, stretch);
    this.#evictExcess();
  }

  /** Enforces the size limit by merging the oldest adjacent ranges, or else evicting the least recently used. */
  #evictExcess(): void {
    const all = this.#ranges;
    if (all.length <= MAX_RANGES) return;
    let oldest: { readonly at: number; readonly both: TombstoneRange } | undefined;
    let unused = 0;
    all.forEach((stretch, at) => {
      if (stretch.usedAt < (all[unused] as TombstoneRange).usedAt) unused = at;
      const next = all[at + 1];
      if (next?.start !== stretch.end) return;
      const both = mergeRanges(stretch, next);
      if (oldest === undefined || both.since < oldest.both.since) oldest = { at, both };
    });
    if (oldest === undefined) all.splice(unused, 1);
    else all.splice(oldest.at, 2, oldest.both);
  }

  /** How many end at or below the key. */
  #countRangesEndingBy(key: Key): number {
    return partitionPoint(0, this.#ranges.length, (at) => this.#ranges[at]!.end <= key);
  }

  /** How many start below the key. */
  #startingBelow(key: Key): number {
    const at = this.#countRangesEndingBy(key);
    const next = this.#ranges[at];
    return next !== undefined && next.start < key ? at + 1 : at;
  }
}

function mergeRanges(lower: TombstoneRange, upper: TombstoneRange): TombstoneRange {
  return {
    start: lower.start,
    end: upper.end,
    since: lower.since > upper.since ? lower.since : upper.since,
    pairs: lower.pairs + upper.pairs,
    usedAt: Math.max(lower.usedAt, upper.usedAt),
  };
}
