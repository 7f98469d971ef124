/**
 * Write backpressure for bulk loads. When the storage engine's write queue is full, the store's Raft loop stalls, and
 * so do all writers. Commands with many keys therefore start waiting before the queue is full, which keeps the
 * remaining capacity for small commands.
 */

import { type Timers, within, yieldNow } from '../../base/index.ts';
import type { KvEngine } from '../kv/kv-engine.ts';
import { MAX_BULK_PENDING_BYTES, STALL_MS } from './limits.ts';

export class WriteBackpressure {
  readonly #engine: Pick<KvEngine, 'pendingBytes'>;
  readonly #timers: Timers;
  readonly #maxBytes: number;
  /**
   * The promise of the last waiter. Waiters resume one per event-loop iteration, because together they would take long.
   */
  #waiting: Promise<void> | undefined;
  #freed: (() => void) | undefined;

  constructor(engine: Pick<KvEngine, 'pendingBytes'>, timers: Timers, bufferBytes: number) {
    this.#maxBytes = Math.min(MAX_BULK_PENDING_BYTES, bufferBytes);
    this.#engine = engine;
    this.#timers = timers;
  }

  /**
   * Returns undefined while the queue has space. The wait is bounded, because flow control handles a stalled engine.
   */
  untilFree(): Promise<void> | undefined {
    if (this.#isFree()) return undefined;
    this.#waiting = this.#waiting?.then(() => yieldNow(this.#timers)) ?? this.#wait();
    return this.#waiting;
  }

  async #wait(): Promise<void> {
    const freed = new Promise<void>((resolve) => {
      this.#freed = resolve;
    });
    await within(this.#timers, STALL_MS, freed);
    this.#waiting = undefined;
    this.#freed = undefined;
  }

  /** The engine has written something. */
  progressed(): void {
    if (this.#freed !== undefined && this.#isFree()) this.#freed();
  }

  #isFree(): boolean {
    return this.#engine.pendingBytes <= this.#maxBytes;
  }
}
