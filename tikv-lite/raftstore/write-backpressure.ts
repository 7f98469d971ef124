/**
 * Write backpressure for bulk loads. When the storage engine's write queue is full, the store's Raft loop stalls, and
 * so do all writers. Commands with many keys therefore start waiting before the queue is full, which keeps the
 * remaining capacity for small commands.
 */

import { type Timers, withTimeout, yieldNow } from '../../base/index.ts';
import type { KvEngine } from '../kv/kv-engine.ts';
import { MAX_BULK_PENDING_BYTES, WRITE_STALL_THRESHOLD_MS } from './limits.ts';

export class WriteBackpressure {
  readonly #engine: Pick<KvEngine, 'pendingBytes'>;
  readonly #timers: Timers;
  readonly #maxBytes: number;
  /**
   * The promise of the last waiter. Waiters resume one per event-loop iteration, because together they would take long.
   */
  #capacityWait: Promise<void> | undefined;
  #onCapacityFreed: (() => void) | undefined;

  constructor(engine: Pick<KvEngine, 'pendingBytes'>, timers: Timers, bufferBytes: number) {
    this.#maxBytes = Math.min(MAX_BULK_PENDING_BYTES, bufferBytes);
    this.#engine = engine;
    this.#timers = timers;
  }

  /**
   * Returns undefined while the queue has space. The wait is bounded, because flow control handles a stalled engine.
   */
  waitForCapacity(): Promise<void> | undefined {
    if (this.#hasCapacity()) return undefined;
    this.#capacityWait = this.#capacityWait?.then(() => yieldNow(this.#timers)) ?? this.#waitForCapacity();
    return this.#capacityWait;
  }

  async #waitForCapacity(): Promise<void> {
    const freed = new Promise<void>((resolve) => {
      this.#onCapacityFreed = resolve;
    });
    await withTimeout(this.#timers, WRITE_STALL_THRESHOLD_MS, freed);
    this.#capacityWait = undefined;
    this.#onCapacityFreed = undefined;
  }

  /** The engine has written something. */
  onEngineProgress(): void {
    if (this.#onCapacityFreed !== undefined && this.#hasCapacity()) this.#onCapacityFreed();
  }

  #hasCapacity(): boolean {
    return this.#engine.pendingBytes <= this.#maxBytes;
  }
}
