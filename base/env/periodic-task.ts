/**
 * A periodic background task that runs until it is closed. Rounds never overlap, because the interval is measured from
 * the end of one to the start of the next. `Timers.coalesce` may shorten it. A failed round does not stop later ones.
 */

import { reportIfBug } from '../bugs.ts';
import { isPromise, type ValueOrPromise } from '../value-or-promise.ts';
import type { TimerHandle, Timers } from './env.ts';

export interface PeriodicTaskOptions {
  readonly timers: Timers;
  /** A function is called after each round. If it returns Infinity, the task sleeps until `wake` is called. */
  readonly intervalMs: number | (() => number);
  /** Reports a failure by rejecting. A synchronous exception is treated as a bug and crashes the process. */
  readonly round: () => ValueOrPromise<void>;
  /** Called with the error when a round rejects. */
  readonly failed?: (error: unknown) => void;
}

export class PeriodicTask {
  readonly #options: PeriodicTaskOptions;
  #timer: TimerHandle | undefined;
  #currentRun: Promise<void> | undefined;
  #isClosed = false;
  /** True between two rounds. */
  #isWaiting = false;
  /** The shortest delay that `wake` has requested since the last round began. */
  #wakeMs = Number.POSITIVE_INFINITY;

  constructor(options: PeriodicTaskOptions) {
    this.#options = options;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Starts the first round after one interval. Call it once. It does nothing after `close`. */
  start(): void {
    if (this.#isClosed) return;
    const { timers, intervalMs } = this.#options;
    const wantedMs = typeof intervalMs === 'number' ? intervalMs : intervalMs();
    const delayMs = Math.min(timers.coalesce?.(wantedMs) ?? wantedMs, this.#wakeMs);
    this.#isWaiting = true;
    if (delayMs < Number.POSITIVE_INFINITY) this.#timer = timers.after(delayMs, () => this.#run());
  }

  /** Makes the next round start within `delayMs`. If a round is running, the delay counts from its end. */
  wake(delayMs = 0): void {
    if (this.#isClosed || delayMs >= this.#wakeMs) return;
    this.#wakeMs = delayMs;
    if (!this.#isWaiting) return;
    this.#timer?.cancel();
    this.start();
  }

  /** Starts the first round synchronously. */
  startNow(): void {
    if (!this.#isClosed) this.#run();
  }

  /** Prevents further rounds. A running round can check `isClosed` to stop early. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /** Resolves when the running round has finished, whether or not it failed. */
  async untilIdle(): Promise<void> {
    await this.#currentRun;
  }

  #run(): void {
    this.#isWaiting = false;
    this.#wakeMs = Number.POSITIVE_INFINITY;
    const round = this.#options.round();
    if (!isPromise(round)) {
      this.start();
      return;
    }
    this.#currentRun = round.then(
      () => this.start(),
      (error: unknown) => {
        reportIfBug(error);
        this.#options.failed?.(error);
        this.start();
      },
    );
  }
}
