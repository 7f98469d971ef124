/**
 * A retry budget (token bucket) shared by all operations of a process. While there are few retries, each operation
 * follows its own backoff. When the budget is exhausted, every retry waits for the maximum backoff delay, so that a
 * retry storm cannot keep a store from recovering. An exhausted budget only delays operations. They fail only at their
 * usual limit on total backoff time.
 */

import type { Clock } from '../../base/index.ts';

const RETRIES_PER_SECOND = 500;
const MAX_BURST = 1000;

export class RetryBudget {
  readonly #clock: Clock;
  #tokens = MAX_BURST;
  #lastRefillMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Takes a token. Returns false if the budget is exhausted. */
  take(): boolean {
    const nowMs = this.#clock.monotonicMs();
    this.#tokens = Math.min(MAX_BURST, this.#tokens + ((nowMs - this.#lastRefillMs) / 1000) * RETRIES_PER_SECOND);
    this.#lastRefillMs = nowMs;
    if (this.#tokens < 1) return false;
    this.#tokens--;
    return true;
  }
}
