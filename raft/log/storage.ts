/**
 * The interface to the durable part of a node's Raft log. The host (the code that drives the Raft node) implements it.
 * Raft only reads through it, synchronously, and expects to find everything that earlier `Ready` batches asked the host
 * to write.
 */
import type { ConfState, Entry, HardState, Snapshot } from '../message.ts';

/**
 * - `compacted`: the log starts above that index; the reader needs a snapshot.
 * - `unavailable`: the index is above the last one.
 */
export type LogGap = 'compacted' | 'unavailable';

export interface Storage {
  /** Returns the last persisted state, or `EMPTY_HARD_STATE` and `EMPTY_CONF_STATE` if there is none. */
  initialState(): { readonly hardState: HardState; readonly confState: ConfState };

  /**
   * Returns the entries lo ≤ index < hi that fit in `maxSize` bytes (`entrySize`), but at least one. Raft requests only
   * ranges within [firstIndex, lastIndex + 1]. Returns `compacted` if the log was compacted in the meantime.
   */
  entries(lo: number, hi: number, maxSize: number): readonly Entry[] | LogGap;

  /**
   * Returns the term of an index in [firstIndex − 1, lastIndex]. The term before the first entry is kept for log
   * matching.
   */
  term(index: number): number | LogGap;

  /** Returns the index of the last entry, or of the snapshot if there are no entries. */
  lastIndex(): number;

  /** Returns the index of the first available entry, which follows the last snapshot or compaction. */
  firstIndex(): number;

  /**
   * Returns the most recent snapshot, for a follower that lags too far. While it is being built, returns
   * `snapshotTemporarilyUnavailable`, and Raft asks again later.
   */
  snapshot(): Snapshot | 'snapshotTemporarilyUnavailable';
}
