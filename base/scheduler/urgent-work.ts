/**
 * Keeps commit latency low by pausing long-running tasks while a small write is delayed.
 *
 * A commit needs several iterations of the event loop and a second thread. When long tasks keep the machine busy, the
 * commit waits at each of those steps, and the writes queued behind it catch up only slowly. The pauses are limited by
 * a budget, so long tasks lose at most a quarter of their time.
 */

import type { Clock, TimerHandle, Timers } from '../env/env.ts';

/** Urgent work is late when none has ended for this long. */
const STALL_THRESHOLD_MS = 2;
/** The budget grows by this fraction of the time that passes. */
const PAUSE_BUDGET_REFILL_RATE = 1 / 4;
const MAX_PAUSE_BUDGET_MS = 150;
/** Timers are too coarse for shorter pauses. */
const MIN_PAUSE_MS = 2;

export class UrgentWork {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #timers: Pick<Timers, 'after'>;
  readonly #onResume: () => void;
  #runningCount = 0;
  /** When the first urgent work began, or the last one ended. */
  #progressAtMs = 0;
  #pauseBudgetMs = MAX_PAUSE_BUDGET_MS;
  #budgetUpdatedAtMs: number;
  #pauseTimer: TimerHandle | undefined;

  constructor(clock: Pick<Clock, 'monotonicMs'>, timers: Pick<Timers, 'after'>, onResume: () => void) {
    this.#clock = clock;
    this.#timers = timers;
    this.#onResume = onResume;
    this.#budgetUpdatedAtMs = clock.monotonicMs();
  }

  get isPausing(): boolean {
    return this.#pauseTimer !== undefined;
  }

  begin(): () => void {
    if (this.#runningCount++ === 0) this.#progressAtMs = this.#clock.monotonicMs();
    return this.#onWorkEnded;
  }

  readonly #onWorkEnded = (): void => {
    if (--this.#runningCount > 0) this.#progressAtMs = this.#clock.monotonicMs();
    if (this.isPausing) this.#resume();
  };

  /** Returns whether slices must wait. A pause lasts until some urgent work ends or the budget is spent. */
  pauseIfLate(): boolean {
    if (this.isPausing || this.#runningCount === 0) return this.isPausing;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#progressAtMs < STALL_THRESHOLD_MS) return false;
    this.#pauseBudgetMs = Math.min(
      MAX_PAUSE_BUDGET_MS,
      this.#pauseBudgetMs + PAUSE_BUDGET_REFILL_RATE * (nowMs - this.#budgetUpdatedAtMs),
    );
    this.#budgetUpdatedAtMs = nowMs;
    if (this.#pauseBudgetMs >= MIN_PAUSE_MS)
      this.#pauseTimer = this.#timers.after(Math.floor(this.#pauseBudgetMs), this.#resume);
    return this.isPausing;
  }

  readonly #resume = (): void => {
    this.#pauseTimer?.cancel();
    this.#pauseTimer = undefined;
    this.#pauseBudgetMs -= this.#clock.monotonicMs() - this.#budgetUpdatedAtMs;
    this.#onResume();
  };
}
