/**
 * The in-memory copy of one region's durable Raft log: its hard state, and the entries that Raft may still need. Older
 * entries are released from memory, and later truncated on disk. Invariant: truncatedIndex ≤ the last released index ≤
 * lastIndex.
 */

import { assert } from '../../../base/index.ts';
import { EMPTY_HARD_STATE, type Entry, type EntryId, type HardState } from '../../../raft/index.ts';

/** From `index` on (until the next run) released entries had `term`. */
type TermRange = EntryId;

/** The memory overhead of an entry in addition to its data. */
const ENTRY_OVERHEAD_BYTES = 160;

function entryMemoryBytes({ data }: Entry): number {
  return data.length + ENTRY_OVERHEAD_BYTES;
}

export class RegionLog {
  hardState: HardState = EMPTY_HARD_STATE;
  #truncatedIndex = 0;
  #truncatedTerm = 0;
  /** Entries up to here are durable in the segments but no longer in memory; entries[0] has index #lastEvictedIndex + 1. */
  #lastEvictedIndex = 0;
  #lastEvictedTerm = 0;
  #evictedTermRanges: TermRange[] = [];
  #entries: Entry[] = [];
  #cachedBytes = 0;

  /** Up to here the entries are gone from the segments, or may go. */
  get truncatedIndex(): number {
    return this.#truncatedIndex;
  }

  get truncatedTerm(): number {
    return this.#truncatedTerm;
  }

  /** The first entry in memory. */
  get firstIndex(): number {
    return this.#lastEvictedIndex + 1;
  }

  get lastIndex(): number {
    return this.#lastEvictedIndex + this.#entries.length;
  }

  /** The approximate memory size of the entries. */
  get cachedBytes(): number {
    return this.#cachedBytes;
  }

  /** The term of the entry at `index`; undefined outside [truncatedIndex, lastIndex]. */
  termAt(index: number): number | undefined {
    if (index > this.#lastEvictedIndex) return this.#entries[index - this.#lastEvictedIndex - 1]?.term;
    if (index === this.#lastEvictedIndex) return this.#lastEvictedTerm;
    if (index === this.#truncatedIndex) return this.#truncatedTerm;
    if (index < this.#truncatedIndex) return undefined;
    return this.#evictedTermRanges.findLast((run) => run.index <= index)?.term;
  }

  /** Entries with low ≤ index < high, all of which must be in memory. */
  slice(low: number, high: number): Entry[] {
    assert(low >= this.firstIndex && high <= this.lastIndex + 1, () => `log slice [${low}, ${high}) outside the log`);
    return this.#entries.slice(low - this.firstIndex, high - this.firstIndex);
  }

  /** Appends consecutive entries, replacing the log from their first index on. */
  append(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    assert(first.index <= this.lastIndex + 1, () => `entry ${first.index} leaves a gap after ${this.lastIndex}`);
    assert(first.index > this.#lastEvictedIndex, () => `entry ${first.index} would replace an applied one`);
    // Setting an array's length is slow, and drops its storage when it empties.
    const kept = first.index - this.firstIndex;
    if (kept < this.#entries.length) {
      for (let i = kept; i < this.#entries.length; i++)
        this.#cachedBytes -= entryMemoryBytes(this.#entries[i] as Entry);
      this.#entries.length = kept;
    }
    for (const entry of entries) {
      this.#entries.push(entry);
      this.#cachedBytes += entryMemoryBytes(entry);
    }
  }

  /**
   * Frees the entries up to `index`, which are applied and no longer needed by other members. Their terms stay known.
   */
  evictUpTo(index: number): void {
    const count = Math.min(index, this.lastIndex) - this.#lastEvictedIndex;
    if (count <= 0) return;
    let runTerm = this.#evictedTermRanges.at(-1)?.term;
    for (let i = 0; i < count; i++) {
      const entry = this.#entries[i] as Entry;
      const { index: at, term } = entry;
      this.#cachedBytes -= entryMemoryBytes(entry);
      if (runTerm !== term) this.#evictedTermRanges.push({ index: at, term });
      runTerm = term;
      this.#lastEvictedTerm = term;
    }
    this.#lastEvictedIndex += count;
    if (count === this.#entries.length) this.#entries = [];
    else this.#entries.splice(0, count);
  }

  /** Replaces the whole log by the point (index, term). */
  reset(index: number, term: number): void {
    this.#truncatedIndex = index;
    this.#truncatedTerm = term;
    this.#lastEvictedIndex = index;
    this.#lastEvictedTerm = term;
    this.#evictedTermRanges = [];
    this.#entries = [];
    this.#cachedBytes = 0;
  }

  /** Forgets entries up to `index`; beyond the end the whole log is replaced by the point (index, term). */
  truncate(index: number, term: number): void {
    if (index < this.#truncatedIndex) return;
    this.#truncatedIndex = index;
    this.#truncatedTerm = term;
    if (index >= this.#lastEvictedIndex) {
      for (const entry of this.#entries.splice(0, index - this.#lastEvictedIndex))
        this.#cachedBytes -= entryMemoryBytes(entry);
      this.#lastEvictedIndex = index;
      this.#lastEvictedTerm = term;
      this.#evictedTermRanges = [];
    } else {
      const current = this.#evictedTermRanges.findLastIndex((run) => run.index <= index);
      if (current > 0) this.#evictedTermRanges.splice(0, current);
    }
  }
}
