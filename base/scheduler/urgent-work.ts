/**
 * Keeps commit latency low by pausing long-running tasks while a small write is delayed.
 *
 * A commit needs several iterations of the event loop and a second thread. When long tasks keep the machine busy, the
 * commit waits at each of those steps, and the writes queued behind it catch up only slowly. The pauses are limited by
 * a budget, so long tasks lose at most a quarter of their time.
 */

import type { Clock, TimerHandle, Timers } from '../env/env.ts';

/** Urgent work is late when none has ended for this long. */
const LATE_MS = 2;
/** The budget grows by this fraction of the time that passes. */
const PAUSED_FRACTION = 1 / 4;
const MAX_BUDGET_MS = 150;
/** Timers are too coarse for shorter pauses. */
const MIN_PAUSE_MS = 2;

export class UrgentWork {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #timers: Pick<Timers, 'after'>;
  readonly #onResume: () => void;
  #running = 0;
  /** When the first urgent work began, or the last one ended. */
  #progressAtMs = 0;
  #budgetMs = MAX_BUDGET_MS;
  #budgetAtMs: number;
  #pause: TimerHandle | undefined;

  constructor(clock: Pick<Clock, 'monotonicMs'>, timers: Pick<Timers, 'after'>, onResume: () => void) {
    this.#clock = clock;
    this.#timers = timers;
    this.#onResume = onResume;
    this.#budgetAtMs = clock.monotonicMs();
  }

  get isPausing(): boolean {
    return this.#pause !== undefined;
  }

  begin(): () => void {
    if (this.#running++ === 0) this.#progressAtMs = this.#clock.monotonicMs();
    return this.#end;
  }

  readonly #end = (): void => {
    if (--this.#running > 0) this.#progressAtMs = this.#clock.monotonicMs();
    if (this.isPausing) this.#resume();
  };

  /** Returns whether slices must wait. A pause lasts until some urgent work ends or the budget is spent. */
  pauseIfLate(): boolean {
    if (this.isPausing || this.#running === 0) return this.isPausing;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#progressAtMs < LATE_MS) return false;
    this.#budgetMs = Math.min(MAX_BUDGET_MS, this.#budgetMs + PAUSED_FRACTION * (nowMs - this.#budgetAtMs));
    this.#budgetAtMs = nowMs;
    if (this.#budgetMs >= MIN_PAUSE_MS) this.#pause = this.#timers.after(Math.floor(this.#budgetMs), this.#resume);
    return this.isPausing;
  }

  readonly #resume = (): void => {
    this.#pause?.cancel();
    this.#pause = undefined;
    this.#budgetMs -= this.#clock.monotonicMs() - this.#budgetAtMs;
    this.#onResume();
  };
}
