/**
 * The time in which a store could have heard of others. One that gets little of a busy machine finds a second gone between two of its
 * turns, with what others said meanwhile still to be read: that second tells nothing about them.
 */

import { MAX_ATTENTION_MS } from './limits.ts';

export class StallTolerantClock {
  readonly #monotonicMs: () => number;
  #passedMs = 0;
  #tickedAtMs: number;

  constructor(monotonicMs: () => number) {
    this.#monotonicMs = monotonicMs;
    this.#tickedAtMs = monotonicMs();
  }

  get nowMs(): number {
    return this.#passedMs + Math.min(this.#monotonicMs() - this.#tickedAtMs, MAX_ATTENTION_MS);
  }

  /** Between two calls the store reads what came. */
  tick(): void {
    this.#passedMs = this.nowMs;
    this.#tickedAtMs = this.#monotonicMs();
  }
}
