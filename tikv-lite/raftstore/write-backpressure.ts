/**
 * Keeps loads from filling the engine's queue. Once that is full the store's loop waits, and with it everybody who writes;
 * so commands of many keys wait earlier, and what is left of the queue belongs to small ones.
 */

import { type Timers, within, yieldNow } from '../../base/index.ts';
import type { KvEngine } from '../kv/kv-engine.ts';
import { MAX_ENGINE_PENDING_BYTES_FOR_MANY, STALL_MS } from './limits.ts';

export class WriteBackpressure {
  readonly #engine: Pick<KvEngine, 'pendingBytes'>;
  readonly #timers: Timers;
  /** Of the last one who waits. They go on one in each turn: together they would take long. */
  #waiting: Promise<void> | undefined;
  #freed: (() => void) | undefined;

  constructor(engine: Pick<KvEngine, 'pendingBytes'>, timers: Timers) {
    this.#engine = engine;
    this.#timers = timers;
  }

  /** Undefined while there is room. An engine that stands still is not waited for: flow control answers for it. */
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
    return this.#engine.pendingBytes <= MAX_ENGINE_PENDING_BYTES_FOR_MANY;
  }
}
