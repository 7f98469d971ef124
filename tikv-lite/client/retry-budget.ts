/**
 * A retry budget (token bucket) shared by all operations of a process. While there are few retries, each operation
 * follows its own backoff. When the budget is exhausted, every retry waits for the maximum backoff delay, so that a
 * retry storm cannot keep a store from recovering. An exhausted budget only delays operations. They fail only at their
 * usual limit on total backoff time.
 */

import type { Clock } from '../../base/index.ts';

const PER_SECOND = 500;
const MOST_AT_ONCE = 1000;

export class RetryBudget {
  readonly #clock: Clock;
  #left = MOST_AT_ONCE;
  #filledMs = 0;
  /** The number of retries that the budget has delayed. */
  slowed = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Takes a token. Returns false if the budget is exhausted. */
  take(): boolean {
    const nowMs = this.#clock.monotonicMs();
    this.#left = Math.min(MOST_AT_ONCE, this.#left + ((nowMs - this.#filledMs) / 1000) * PER_SECOND);
    this.#filledMs = nowMs;
    if (this.#left < 1) {
      this.slowed++;
      return false;
    }
    this.#left--;
    return true;
  }
}
