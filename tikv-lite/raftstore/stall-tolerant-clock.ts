/**
 * A clock for failure detection that does not count the time during which this store itself was stalled. On a busy
 * machine, a second may pass between two ticks while incoming messages wait unread. That second must not count as
 * silence of the other stores.
 */

import { MAX_COUNTED_TICK_GAP_MS } from './limits.ts';

export class StallTolerantClock {
  readonly #monotonicMs: () => number;
  #passedMs = 0;
  #tickedAtMs: number;

  constructor(monotonicMs: () => number) {
    this.#monotonicMs = monotonicMs;
    this.#tickedAtMs = monotonicMs();
  }

  get nowMs(): number {
    return this.#passedMs + Math.min(this.#monotonicMs() - this.#tickedAtMs, MAX_COUNTED_TICK_GAP_MS);
  }

  /** The store reads pending messages between two calls. */
  tick(): void {
    this.#passedMs = this.nowMs;
    this.#tickedAtMs = this.#monotonicMs();
  }
}
