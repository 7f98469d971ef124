/**
 * Tracks a transaction whose locks do not fit into the transient memtable, until their writes and deletions have ended.
 * The engine then spends that memtable's memory on larger write buffers. Every flush spans the column families, so its
 * compaction rewrites tables that have not changed, and fewer flushes mean less of that.
 */

import type { TimerHandle, Timers } from '../../base/index.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';

const QUIET_MS = 10_000;
/** A write with this many operations on locks belongs to a large transaction. */
const MANY_OPERATIONS = 128;

export class TransientOverflow {
  readonly #timers: Timers;
  #timer: TimerHandle | undefined;
  #hasWritten = false;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  get isActive(): boolean {
    return this.#timer !== undefined;
  }

  begin(): void {
    this.#timer ??= this.#timers.after(QUIET_MS, () => {
      this.#timer = undefined;
      if (this.#hasWritten) this.begin();
      this.#hasWritten = false;
    });
  }

  noteWrite(operations: readonly WriteOperation[], prefix: string): void {
    if (this.#hasWritten) return;
    const ofLocks = operations.filter(({ key }) => key.startsWith(prefix));
    this.#hasWritten = ofLocks.length >= MANY_OPERATIONS || ofLocks.some(({ kind }) => kind === 'run');
  }

  close(): void {
    this.#timer?.cancel();
  }
}
