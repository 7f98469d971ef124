/**
 * A periodic background task that runs until it is closed. Rounds never overlap, because the interval is measured from
 * the end of one to the start of the next. A failed round does not stop later ones.
 */

import { isPromise, type ValueOrPromise } from '../value-or-promise.ts';
import type { TimerHandle, Timers } from './env.ts';

export interface PeriodicTaskOptions {
  readonly timers: Timers;
  readonly intervalMs: number;
  /** Reports a failure by rejecting. A synchronous exception is treated as a bug and crashes the process. */
  readonly round: () => ValueOrPromise<void>;
  /** Called with the error when a round rejects. */
  readonly failed?: (error: unknown) => void;
}

export class PeriodicTask {
  readonly #options: PeriodicTaskOptions;
  #timer: TimerHandle | undefined;
  #underWay: Promise<void> | undefined;
  #isClosed = false;

  constructor(options: PeriodicTaskOptions) {
    this.#options = options;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Starts the first round after one interval. Call it once. It does nothing after `close`. */
  start(): void {
    if (this.#isClosed) return;
    this.#timer = this.#options.timers.after(this.#options.intervalMs, () => this.#run());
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
    await this.#underWay;
  }

  #run(): void {
    const round = this.#options.round();
    if (!isPromise(round)) {
      this.start();
      return;
    }
    this.#underWay = round.then(
      () => this.start(),
      (error: unknown) => {
        this.#options.failed?.(error);
        this.start();
      },
    );
  }
}
