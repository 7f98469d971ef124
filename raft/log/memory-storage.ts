/**
 * An in-memory Raft log `Storage`, for tests, simulations and hosts that cache their log. `#entries[0]` is a dummy
 * entry with the index and term of the last compacted entry or snapshot.
 */
import { assert } from '../../base/index.ts';
import {
  type ConfState,
  EMPTY_BYTES,
  EMPTY_HARD_STATE,
  EMPTY_SNAPSHOT,
  type Entry,
  type HardState,
  limitSize,
  type Snapshot,
} from '../message.ts';
import type { LogGap, Storage } from './storage.ts';

function dummyEntry(index: number, term: number): Entry {
  return { type: 'EntryNormal', term, index, data: EMPTY_BYTES };
}

export class MemoryStorage implements Storage {
  #hardState = EMPTY_HARD_STATE;
  #snapshot: Snapshot = EMPTY_SNAPSHOT;
  #entries: Entry[] = [dummyEntry(0, 0)];

  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return { hardState: this.#hardState, confState: this.#snapshot.confState };
  }

  entries(lo: number, hi: number, maxSize: number): readonly Entry[] | LogGap {
    const offset = this.#dummyEntryIndex();
    if (lo <= offset) return 'compacted';
    assert(hi <= this.lastIndex() + 1, `entry ${hi - 1} was requested, but the log ends at ${this.lastIndex()}`);
    if (this.#entries.length === 1) return 'unavailable';
    return limitSize(this.#entries.slice(lo - offset, hi - offset), maxSize);
  }

  term(index: number): number | LogGap {
    const offset = this.#dummyEntryIndex();
    if (index < offset) return 'compacted';
    return this.#entries[index - offset]?.term ?? 'unavailable';
  }

  lastIndex(): number {
    return this.#dummyEntryIndex() + this.#entries.length - 1;
  }

  firstIndex(): number {
    return this.#dummyEntryIndex() + 1;
  }

  snapshot(): Snapshot {
    return this.#snapshot;
  }

  setHardState(hardState: HardState): void {
    this.#hardState = hardState;
  }

  /** Replaces the whole log with a received snapshot. Returns false if it is not newer than the current one. */
  applySnapshot(snapshot: Snapshot): boolean {
    if (this.#snapshot.index >= snapshot.index && this.#snapshot.index > 0) return false;
    this.#snapshot = snapshot;
    this.#entries = [dummyEntry(snapshot.index, snapshot.term)];
    return true;
  }

  /**
   * Records a snapshot of the applied state at `index`, which must be in the log. Returns false if it is not newer than
   * the current one.
   */
  createSnapshot(index: number, data: Uint8Array, confState: ConfState = this.#snapshot.confState): boolean {
    if (index <= this.#snapshot.index) return false;
    const term = this.term(index);
    assert(typeof term === 'number', `a snapshot needs entry ${index}, which is not in the log`);
    this.#snapshot = { index, term, confState, data };
    return true;
  }

  /** Discards the entries up to and including `index`. Returns false if they are already gone. */
  compact(index: number): boolean {
    const offset = this.#dummyEntryIndex();
    if (index <= offset) return false;
    assert(index <= this.lastIndex(), `the log ends at ${this.lastIndex()} and cannot be compacted to ${index}`);
    const last = this.#entries[index - offset]!;
    this.#entries = [dummyEntry(last.index, last.term), ...this.#entries.slice(index - offset + 1)];
    return true;
  }

  /** Appends entries without a gap, replacing any existing entries from the first one's index on. */
  append(entries: readonly Entry[]): void {
    const first = this.firstIndex();
    const fresh =
      entries[0] !== undefined && entries[0].index < first ? entries.slice(first - entries[0].index) : entries;
    const start = fresh[0];
    if (start === undefined) return;
    assert(start.index <= this.lastIndex() + 1, `entry ${start.index} would leave a gap after ${this.lastIndex()}`);
    this.#entries.length = start.index - this.#dummyEntryIndex();
    for (const entry of fresh) this.#entries.push(entry);
  }

  #dummyEntryIndex(): number {
    return this.#entries[0]!.index;
  }
}
