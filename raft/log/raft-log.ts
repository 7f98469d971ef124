/**
 * The Raft log of a node: the durable entries in `Storage`, the unstable entries after them, and the commit and applied
 * indexes.
 *
 * Invariants: applied ≤ applying ≤ committed ≤ lastIndex, and a committed entry is never truncated. Committed entries
 * are delivered once and in order. At most `maxApplyingSize` bytes, plus one entry, are delivered but not yet applied.
 */
import { assert } from '../../base/index.ts';
import type { Trace } from '../events.ts';
import { type Entry, entriesSize, limitSize, NO_ENTRIES, type Snapshot } from '../message.ts';
import type { LogGap, Storage } from './storage.ts';

/** The index and term of an entry, which identify it uniquely. */
export interface EntryId {
  readonly term: number;
  readonly index: number;
}

export class RaftLog {
  readonly #storage: Storage;
  readonly #trace: Trace | undefined;
  readonly #maxApplyingSize: number;
  /** The entries that are not known to be durable. They hide any entries of the storage from `#tailStart` on. */
  #unstableEntries: Entry[] = [];
  #tailStart: number;
  /** The first index that the host has not been asked to write. It is in the tail, or directly after it. */
  #nextIndexToPersist: number;
  /** A received snapshot that is not durable yet. It hides the whole storage. */
  #snapshot: Snapshot | undefined;
  #isWritingSnapshot = false;
  #committed: number;
  #applyingIndex: number;
  #applied: number;
  #applyingSize = 0;
  #applyingPaused = false;

  constructor(storage: Storage, maxApplyingSize: number, trace: Trace | undefined) {
    const compacted = storage.firstIndex() - 1;
    this.#storage = storage;
    this.#tailStart = storage.lastIndex() + 1;
    this.#nextIndexToPersist = this.#tailStart;
    this.#trace = trace;
    this.#maxApplyingSize = maxApplyingSize;
    this.#committed = compacted;
    this.#applyingIndex = compacted;
    this.#applied = compacted;
  }

  get committed(): number {
    return this.#committed;
  }

  get applied(): number {
    return this.#applied;
  }

  get firstIndex(): number {
    const snapshot = this.#snapshot;
    return snapshot === undefined ? this.#storage.firstIndex() : snapshot.index + 1;
  }

  get lastIndex(): number {
    if (this.#unstableEntries.length > 0) return this.#tailEnd - 1;
    return this.#snapshot?.index ?? this.#storage.lastIndex();
  }

  get lastEntryId(): EntryId {
    const index = this.lastIndex;
    const term = this.term(index);
    assert(typeof term === 'number', () => `no term for the last index ${index}`);
    return { term, index };
  }

  term(index: number): number | LogGap {
    const unstable = index < this.#tailStart ? this.#snapshot : this.#unstableEntries[index - this.#tailStart];
    if (unstable?.index === index) return unstable.term;
    if (index + 1 < this.firstIndex) return 'compacted';
    return index > this.lastIndex ? 'unavailable' : this.#storage.term(index);
  }

  /** Returns the term at `index`, or 0 if the entry is not available. */
  termOrZero(index: number): number {
    const term = this.term(index);
    return typeof term === 'number' ? term : 0;
  }

  matchesTerm(id: EntryId): boolean {
    return this.term(id.index) === id.term;
  }

  /** Raft's "at least as up to date": a later term wins, then the longer log. */
  isUpToDate(their: EntryId): boolean {
    const our = this.lastEntryId;
    return their.term > our.term || (their.term === our.term && their.index >= our.index);
  }

  /** Returns the entries from `lo` on that fit in `maxSize`, but at least one if there is any. */
  entriesFrom(lo: number, maxSize: number): readonly Entry[] | LogGap {
    const last = this.lastIndex;
    return lo > last ? NO_ENTRIES : this.slice(lo, last + 1, maxSize);
  }

  /** Returns the entries lo ≤ index < hi that fit in `maxSize`, but at least one. */
  slice(lo: number, hi: number, maxSize: number): readonly Entry[] | LogGap {
    assert(lo <= hi, () => `the range of entries [${lo}, ${hi}) is reversed`);
    if (lo < this.firstIndex) return 'compacted';
    assert(hi <= this.lastIndex + 1, () => `entry ${hi - 1} was requested, but the log ends at ${this.lastIndex}`);
    if (lo === hi) return NO_ENTRIES;
    const offset = this.#tailStart;
    if (lo >= offset) return limitSize(this.#copyOfTail(lo, hi), maxSize);
    const cut = Math.min(hi, offset);
    const stored = this.#storage.entries(lo, cut, maxSize);
    if (typeof stored === 'string' || hi <= offset || stored.length < cut - lo) {
      assert(stored !== 'unavailable', () => `the storage lacks the durable entries [${lo}, ${cut})`);
      return stored;
    }
    const room = maxSize - entriesSize(stored);
    if (room <= 0) return stored;
    const rest = limitSize(this.#copyOfTail(offset, hi), room);
    return rest.length === 1 && entriesSize(rest) > room ? stored : [...stored, ...rest];
  }

  /** Returns whether `visit` is true for any entry lo ≤ index < hi. The entries are read page by page. */
  some(lo: number, hi: number, pageSize: number, visit: (entry: Entry) => boolean): boolean {
    for (let at = lo; at < hi;) {
      const page = this.slice(at, hi, pageSize);
      assert(typeof page !== 'string' && page.length > 0, () => `log entries [${at}, ${hi}) are gone`);
      if (page.some(visit)) return true;
      at += page.length;
    }
    return false;
  }

  /**
   * Appends the entries that a leader sent after `previous`, and commits up to `leaderCommit` as far as the logs are
   * known to match. Returns the last matching index, or undefined if `previous` is not in the log.
   */
  maybeAppend(previous: EntryId, entries: readonly Entry[], leaderCommit: number): number | undefined {
    if (!this.matchesTerm(previous)) return undefined;
    const lastNew = previous.index + entries.length;
    const conflict = this.#findConflict(entries);
    if (conflict !== undefined) {
      assert(conflict > this.#committed, () => `the leader's entry ${conflict} differs from a committed one`);
      this.append(entries.slice(conflict - previous.index - 1));
    }
    this.commitTo(Math.min(leaderCommit, lastNew));
    return lastNew;
  }

  /** Appends entries that follow or replace the tail; returns the new last index. */
  append(entries: readonly Entry[]): number {
    const first = entries[0];
    if (first === undefined) return this.lastIndex;
    assert(first.index > this.#committed, () => `entry ${first.index} is committed and cannot be replaced`);
    assert(first.index <= this.#tailEnd, 'appended entries must leave no gap in the log');
    if (first.index < this.#tailEnd) {
      this.#trace?.({ kind: 'log-truncated', index: first.index });
      this.#tailStart = Math.min(this.#tailStart, first.index);
      this.#unstableEntries.length = first.index - this.#tailStart;
      this.#nextIndexToPersist = Math.min(this.#nextIndexToPersist, first.index);
    }
    for (const entry of entries) this.#unstableEntries.push(entry);
    return this.lastIndex;
  }

  /**
   * Returns the largest index ≤ `index` whose term is at most `term`. If another node has `term` at `index`, the logs
   * cannot match after that. The returned term is 0 if the search left the available log.
   */
  findConflictByTerm(index: number, term: number): EntryId {
    for (let at = index; at > 0; at--) {
      const own = this.term(at);
      if (typeof own !== 'number') return { index: at, term: 0 };
      if (own <= term) return { index: at, term: own };
    }
    return { index: 0, term: 0 };
  }

  commitTo(index: number): void {
    if (index <= this.#committed) return;
    assert(
      index <= this.lastIndex,
      () => `entry ${index} is committed, but the log ends at ${this.lastIndex}: this replica has lost entries`,
    );
    this.#committed = index;
  }

  /** Advances the commit index to `id` if it is higher and the entry has that term. Returns whether it did. */
  maybeCommit(id: EntryId): boolean {
    if (id.term === 0 || id.index <= this.#committed || !this.matchesTerm(id)) return false;
    this.commitTo(id.index);
    return true;
  }

  /** Replaces the whole log with a snapshot. */
  restore(snapshot: Snapshot): void {
    this.#trace?.({ kind: 'restoring', index: snapshot.index, term: snapshot.term });
    this.#committed = snapshot.index;
    this.#unstableEntries = [];
    this.#tailStart = snapshot.index + 1;
    this.#nextIndexToPersist = this.#tailStart;
    this.#snapshot = snapshot;
    this.#isWritingSnapshot = false;
  }

  get nextUnstableSnapshot(): Snapshot | undefined {
    return this.#isWritingSnapshot ? undefined : this.#snapshot;
  }

  get hasPendingSnapshot(): boolean {
    return this.#snapshot !== undefined;
  }

  get hasNextUnstableEntries(): boolean {
    return this.#nextIndexToPersist < this.#tailEnd;
  }

  nextUnstableEntries(): readonly Entry[] {
    return this.hasNextUnstableEntries ? this.#copyOfTail(this.#nextIndexToPersist, this.#tailEnd) : NO_ENTRIES;
  }

  /** True if any entries are not durable yet, whether or not the host has received them. */
  get hasUnstableEntries(): boolean {
    return this.#unstableEntries.length > 0;
  }

  /** Records that the host has been asked to write all current entries and the snapshot. */
  acceptUnstable(): void {
    this.#nextIndexToPersist = this.#tailEnd;
    this.#isWritingSnapshot = this.#snapshot !== undefined;
  }

  /** Records that the log is durable up to an entry. It is ignored if that entry has since been overwritten. */
  stableTo({ index, term }: EntryId): void {
    const count = index + 1 - this.#tailStart;
    if (count <= 0 || this.#unstableEntries[count - 1]?.term !== term) {
      this.#trace?.({ kind: 'stale-write', index, term });
      return;
    }
    this.#unstableEntries = count === this.#unstableEntries.length ? [] : this.#unstableEntries.slice(count);
    this.#tailStart = index + 1;
    this.#nextIndexToPersist = Math.max(this.#nextIndexToPersist, this.#tailStart);
  }

  stableSnapshotTo(index: number): void {
    if (this.#snapshot?.index === index) this.#snapshot = undefined;
  }

  /** With `allowUnstable` entries may be applied in the same step that makes them durable. */
  hasNextCommittedEntries(allowUnstable: boolean): boolean {
    return (
      !this.#applyingPaused && !this.hasPendingSnapshot && this.#applyingIndex < this.#maxAppliableIndex(allowUnstable)
    );
  }

  nextCommittedEntries(allowUnstable: boolean): readonly Entry[] {
    if (!this.hasNextCommittedEntries(allowUnstable)) return NO_ENTRIES;
    const room = this.#maxApplyingSize - this.#applyingSize;
    assert(room > 0, () => `${this.#applyingSize} bytes are being applied, which leaves no room for more`);
    const entries = this.slice(this.#applyingIndex + 1, this.#maxAppliableIndex(allowUnstable) + 1, room);
    assert(typeof entries !== 'string', () => `committed entries after ${this.#applyingIndex} are gone`);
    return entries;
  }

  /** Records that the host received the committed entries up to `index`, which total `size` bytes. */
  acceptApplying(index: number, size: number, allowUnstable: boolean): void {
    assert(index <= this.#committed, () => `entry ${index} is being applied but is not committed`);
    this.#applyingIndex = index;
    this.#applyingSize += size;
    this.#applyingPaused =
      this.#applyingSize >= this.#maxApplyingSize || index < this.#maxAppliableIndex(allowUnstable);
  }

  /** Records that the host has applied up to `index`. `size` is the total size of those entries. */
  appliedTo(index: number, size: number): void {
    assert(
      index <= this.#committed && index >= this.#applied,
      () => `the applied index ${index} must be between ${this.#applied} and ${this.#committed}`,
    );
    this.#applied = index;
    this.#applyingIndex = Math.max(this.#applyingIndex, index);
    this.#applyingSize = Math.max(this.#applyingSize - size, 0);
    this.#applyingPaused = this.#applyingSize >= this.#maxApplyingSize;
  }

  snapshot(): ReturnType<Storage['snapshot']> {
    return this.#snapshot ?? this.#storage.snapshot();
  }

  /** How far the host is with writing and applying, for diagnostics. */
  get cursors(): Readonly<Record<'applying' | 'tailStart' | 'tailEnd' | 'nextToWrite', number>> {
    return {
      applying: this.#applyingIndex,
      tailStart: this.#tailStart,
      tailEnd: this.#tailEnd,
      nextToWrite: this.#nextIndexToPersist,
    };
  }

  get #tailEnd(): number {
    return this.#tailStart + this.#unstableEntries.length;
  }

  /** The host gets copies, so that a later truncation does not affect it. */
  #copyOfTail(lo: number, hi: number): readonly Entry[] {
    assert(this.#tailStart <= lo && lo <= hi && hi <= this.#tailEnd, 'the entries must be in the unstable tail');
    return this.#unstableEntries.slice(lo - this.#tailStart, hi - this.#tailStart);
  }

  #maxAppliableIndex(allowUnstable: boolean): number {
    return allowUnstable ? this.#committed : Math.min(this.#committed, this.#tailStart - 1);
  }

  /** Returns the index of the first entry that is not in the log, or undefined if all are. */
  #findConflict(entries: readonly Entry[]): number | undefined {
    for (const entry of entries) {
      if (this.matchesTerm(entry)) continue;
      if (entry.index <= this.lastIndex) {
        this.#trace?.({ kind: 'log-conflict', index: entry.index, term: entry.term });
      }
      return entry.index;
    }
    return undefined;
  }
}
