/**
 * A cache of key ranges that contain only MVCC tombstones (deleted keys) for all reads from a given timestamp on, so
 * that later scans can skip those ranges. The engine reports every put, and a put inside a cached range splits that
 * range. Physically removing a key leaves the range valid.
 */

import { defined, detachString, type Key, type KeyRange, nextKey, partitionPoint, type Ts } from '../../base/index.ts';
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
  /** The other bound of the tombstones, unless they begin where the scan does. */
  readonly from?: Key | undefined;
  readonly since: Ts;
  readonly pairs: number;
}

/** A scan in progress. Concurrent puts shorten the range that it may record. */
export interface TombstoneScan {
  /** Must be called once. It records the tombstones that are given. */
  end(...passed: readonly (SkippedTombstones | undefined)[]): void;
}

/** This holds about 5,000 ranges of integer keys. Beyond it, the least recently used quarter is evicted. */
const MAX_BYTES = 1 << 20;
const RANGE_OVERHEAD_BYTES = 160;
/** The number of ranges that one lookup should visit. Longer chains of adjacent ranges are merged. */
const RANGES_PER_LOOKUP = 64;
/** Fewer tombstones are faster to read than to skip with another seek. */
export const MIN_TOMBSTONES_PER_RANGE = 32;
/**
 * A range grows to this many pairs before the next begins, so a reader too old for the newest can still skip the
 * others.
 */
const TARGET_TOMBSTONES_PER_RANGE = 256;

export class TombstoneRanges {
  /** Sorted and disjoint. */
  #ranges: TombstoneRange[] = [];
  readonly #activeScans = new Set<KeySpan & { readonly reverse: boolean }>();
  #lruClock = 0;
  #sizeBytes = 0;

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Whether writes do not concern it now. */
  get isIdle(): boolean {
    return this.#ranges.length === 0 && this.#activeScans.size === 0;
  }

  /** Removes from the near end of `range` the cached ranges that are valid at `ts`. The result may be empty. */
  skipCached(range: KeyRange, ts: Ts, reverse: boolean): KeyRange {
    const all = this.#ranges;
    if (all.length === 0 || range.end === undefined) return range;
    let { start, end } = range;
    const step = reverse ? -1 : 1;
    const first = this.#nearest(start, end, reverse);
    let at = first;
    for (; start < end; at += step) {
      const known = all[at];
      if (known === undefined || known.since > ts || (reverse ? known.end < end : known.start > start)) break;
      known.usedAt = ++this.#lruClock;
      if (reverse) end = known.start > start ? known.start : start;
      else start = known.end < end ? known.end : end;
    }
    const skipped = Math.abs(at - first);
    if (skipped > RANGES_PER_LOOKUP) this.#mergeOlderHalf(reverse ? at + 1 : first, skipped);
    return skipped === 0 ? range : { start, end };
  }

  /**
   * Returns the key inside `range` at which a scan reaches the next cached range that is valid at `ts` and worth
   * skipping, if there is one nearby.
   */
  nextCached({ start, end }: KeyRange, ts: Ts, reverse: boolean): Key | undefined {
    if (this.#ranges.length === 0 || end === undefined) return undefined;
    const first = this.#nearest(start, end, reverse);
    for (let i = 0; i < RANGES_PER_LOOKUP; i++) {
      const known = this.#ranges[reverse ? first - i : first + i];
      if (known === undefined || known.start >= end || known.end <= start) break;
      const edge = reverse ? known.end : known.start;
      if (edge > start && edge < end && known.since <= ts && known.pairs >= MIN_TOMBSTONES_PER_RANGE) return edge;
    }
    return undefined;
  }

  /** Must be called synchronously with the start of the scan. */
  beginScan({ start, end }: KeyRange, reverse: boolean): TombstoneScan {
    const span = { start, end: defined(end, 'a tombstone range has an end'), reverse };
    this.#activeScans.add(span);
    return {
      end: (...passed) => {
        this.#activeScans.delete(span);
        for (const run of passed) {
          if (run === undefined) continue;
          const [low = span.start, high = span.end] = reverse ? [run.edge, run.from] : [run.from, run.edge];
          this.#add(low > span.start ? low : span.start, high < span.end ? high : span.end, run);
        }
      },
    };
  }

  invalidateForWrites(operations: readonly WriteOperation[]): void {
    if (this.isIdle) return;
    for (const operation of operations) {
      if (operation.kind === 'put') this.#invalidateKey(operation.key);
      else if (operation.kind === 'delete') this.#countRemoval(operation.key);
      else {
        const nearest = this.#ranges[this.#countRangesEndingBy(operation.key)];
        if ([nearest, ...this.#activeScans].some((span) => span !== undefined && operation.overlaps(span)))
          this.invalidateForWrites(operation.puts());
      }
    }
  }

  /** Once GC has emptied a range, skipping it is no longer worth a seek. */
  #countRemoval(key: Key): void {
    const known = this.#ranges[this.#countRangesEndingBy(key)];
    if (known !== undefined && key >= known.start && known.pairs > 0) known.pairs--;
  }

  #invalidateKey(key: Key): void {
    for (const span of this.#activeScans) {
      if (key < span.start || key >= span.end) continue;
      if (span.reverse) span.start = nextKey(key);
      else span.end = key;
    }
    const at = this.#countRangesEndingBy(key);
    const known = this.#ranges[at];
    if (known === undefined || key < known.start) return;
    const pairs = known.pairs >> 1;
    const parts = [
      { ...known, end: detachKey(key), pairs },
      { ...known, start: detachKey(nextKey(key)), pairs },
    ];
    this.#replace(at, 1, parts);
  }

  /** Adds a range. It replaces the parts of others that it covers, because splits make their counts inexact. */
  #add(start: Key, end: Key, { since, pairs }: SkippedTombstones): void {
    if (start >= end) return;
    const all = this.#ranges;
    const from = partitionPoint(0, all.length, (at) => all[at]!.end < start);
    const touching = all.slice(
      from,
      partitionPoint(from, all.length, (at) => all[at]!.start <= end),
    );
    if (touching.length === 0 && pairs < MIN_TOMBSTONES_PER_RANGE) return;
    const added = { start: detachKey(start), end: detachKey(end), since, pairs, usedAt: ++this.#lruClock };
    const [lowest, highest] = [touching[0], touching.at(-1)];
    const parts = [
      ...(lowest !== undefined && lowest.start < start ? [{ ...lowest, end: added.start }] : []),
      added,
      ...(highest !== undefined && highest.end > end ? [{ ...highest, start: added.end }] : []),
    ];
    this.#replace(
      from,
      touching.length,
      mergeAdjacent(parts, (part) => part.pairs < TARGET_TOMBSTONES_PER_RANGE),
    );
  }

  /** Shortens a chain of adjacent ranges. The newer ones stay apart for readers with older timestamps. */
  #mergeOlderHalf(from: number, count: number): void {
    const chain = this.#ranges.slice(from, from + count);
    const median = chain.toSorted((a, b) => Number(a.since - b.since))[count >> 1]!.since;
    this.#replace(
      from,
      count,
      mergeAdjacent(chain, ({ since }) => since <= median),
    );
  }

  /** Replaces `count` ranges by those of `parts` that are not empty. */
  #replace(at: number, count: number, parts: readonly TombstoneRange[]): void {
    const added = parts.filter(({ start, end }) => start < end);
    this.#sizeBytes += sizeBytesOf(added) - sizeBytesOf(this.#ranges.splice(at, count, ...added));
    while (this.#sizeBytes > MAX_BYTES) {
      const byUse = this.#ranges.toSorted((a, b) => a.usedAt - b.usedAt);
      const evicted = new Set(byUse.slice(0, Math.ceil(byUse.length / 4)));
      this.#ranges = this.#ranges.filter((known) => !evicted.has(known));
      this.#sizeBytes = sizeBytesOf(this.#ranges);
    }
  }

  /** Returns the index of the first range that a scan can meet. */
  #nearest(start: Key, end: Key, reverse: boolean): number {
    return reverse ? this.#startingBelow(end) - 1 : this.#countRangesEndingBy(start);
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

/** A key may be a slice of a whole page, which the cache must not keep alive. */
function detachKey(key: Key): Key {
  return detachString(key) as Key;
}

function sizeBytesOf(ranges: readonly TombstoneRange[]): number {
  return ranges.reduce((sum, { start, end }) => sum + RANGE_OVERHEAD_BYTES + start.length + end.length, 0);
}

/** Merges the neighbors in a chain without gaps that both satisfy `mayMerge`. */
function mergeAdjacent(
  chain: readonly TombstoneRange[],
  mayMerge: (range: TombstoneRange) => boolean,
): TombstoneRange[] {
  const merged: TombstoneRange[] = [];
  for (const range of chain) {
    const last = merged.at(-1);
    if (last !== undefined && mayMerge(last) && mayMerge(range)) merged[merged.length - 1] = mergeRanges(last, range);
    else merged.push(range);
  }
  return merged;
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
