/**
 * The unstable part of the Raft log, which is not yet known to be durable: the entries from `offset` on, and possibly a
 * snapshot before them that replaces the whole log. Whatever the host has received but not yet acknowledged is "in
 * progress".
 *
 * Invariants: entries[i].index = offset + i, and offset ≤ offsetInProgress ≤ offset + entries.length. Returned arrays
 * are copies, so that a later truncation does not affect the host.
 */
import { assert } from '../../base/index.ts';
import type { Logger } from '../config.ts';
import { type Entry, NO_ENTRIES, type Snapshot } from '../message.ts';

export class Unstable {
  #entries: Entry[] = [];
  #offset: number;
  #offsetInProgress: number;
  #snapshot: Snapshot | undefined;
  #snapshotInProgress = false;
  readonly #logger: Logger | undefined;

  constructor(offset: number, logger: Logger | undefined) {
    this.#offset = offset;
    this.#offsetInProgress = offset;
    this.#logger = logger;
  }

  get offset(): number {
    return this.#offset;
  }

  get offsetInProgress(): number {
    return this.#offsetInProgress;
  }

  get length(): number {
    return this.#entries.length;
  }

  /** The snapshot that is not durable yet, whether or not the host has received it. */
  get snapshot(): Snapshot | undefined {
    return this.#snapshot;
  }

  /** The snapshot that the host has not received yet. */
  get nextSnapshot(): Snapshot | undefined {
    return this.#snapshotInProgress ? undefined : this.#snapshot;
  }

  get hasNextEntries(): boolean {
    return this.#offset + this.#entries.length > this.#offsetInProgress;
  }

  /** Returns the entries that the host has not received yet. */
  nextEntries(): readonly Entry[] {
    return this.hasNextEntries ? this.#entries.slice(this.#offsetInProgress - this.#offset) : NO_ENTRIES;
  }

  /** Returns undefined if there is nothing unstable, in which case the storage has the last index. */
  lastIndex(): number | undefined {
    if (this.#entries.length > 0) return this.#offset + this.#entries.length - 1;
    return this.#snapshot?.index;
  }

  /** Returns undefined if the index is not in the unstable part. */
  term(index: number): number | undefined {
    if (index < this.#offset) return this.#snapshot?.index === index ? this.#snapshot.term : undefined;
    return this.#entries[index - this.#offset]?.term;
  }

  slice(lo: number, hi: number): readonly Entry[] {
    assert(
      lo >= this.#offset && lo <= hi && hi <= this.#offset + this.#entries.length,
      () => `unstable.slice[${lo},${hi}) out of bound [${this.#offset},${this.#offset + this.#entries.length}]`,
    );
    return this.#entries.slice(lo - this.#offset, hi - this.#offset);
  }

  /** Marks all current entries and the snapshot as in progress. */
  acceptInProgress(): void {
    this.#offsetInProgress = this.#offset + this.#entries.length;
    if (this.#snapshot !== undefined) this.#snapshotInProgress = true;
  }

  /**
   * Drops the entries up to (index, term), which the host has made durable. The call is ignored if that entry has since
   * been overwritten.
   */
  stableTo(index: number, term: number): void {
    const held = this.term(index);
    if (held === undefined) {
      this.#logger?.info(`entry at index ${index} missing from unstable log; ignoring`);
    } else if (index < this.#offset) {
      this.#logger?.info(`entry at index ${index} matched unstable snapshot; ignoring`);
    } else if (held !== term) {
      this.#logger?.info(
        `entry at (index,term)=(${index},${term}) mismatched with entry at (${index},${held}) in unstable log; ignoring`,
      );
    } else {
      const durable = index + 1 - this.#offset;
      this.#entries = durable === this.#entries.length ? [] : this.#entries.slice(durable);
      this.#offset = index + 1;
      this.#offsetInProgress = Math.max(this.#offsetInProgress, this.#offset);
    }
  }

  stableSnapshotTo(index: number): void {
    if (this.#snapshot?.index !== index) return;
    this.#snapshot = undefined;
    this.#snapshotInProgress = false;
  }

  restore(snapshot: Snapshot): void {
    this.#offset = snapshot.index + 1;
    this.#offsetInProgress = this.#offset;
    this.#entries = [];
    this.#snapshot = snapshot;
    this.#snapshotInProgress = false;
  }

  /** Appends entries, replacing any existing entries from the first one's index on. */
  truncateAndAppend(entries: readonly Entry[]): void {
    const from = entries[0]!.index;
    if (from === this.#offset + this.#entries.length) {
      for (const entry of entries) this.#entries.push(entry);
    } else if (from <= this.#offset) {
      this.#logger?.info(`replace the unstable entries from index ${from}`);
      this.#entries = [...entries];
      this.#offset = from;
      this.#offsetInProgress = from;
    } else {
      this.#logger?.info(`truncate the unstable entries before index ${from}`);
      this.#entries = [...this.slice(this.#offset, from), ...entries];
      this.#offsetInProgress = Math.min(this.#offsetInProgress, from);
    }
  }
}
