/** Long work in slices of two milliseconds: the rest of the process has its turn in between. */

import { type Clock, type Timers, yieldNow } from '../base/index.ts';

const SLICE_MS = 2;

export class Turns {
  readonly #clock: Clock;
  readonly #timers: Timers;
  #endMs: number;

  constructor({ clock, timers }: { readonly clock: Clock; readonly timers: Timers }) {
    this.#clock = clock;
    this.#timers = timers;
    this.#endMs = clock.monotonicMs() + SLICE_MS;
  }

  /** A promise when others are to have their turn. */
  next(): Promise<void> | undefined {
    if (this.#clock.monotonicMs() < this.#endMs) return undefined;
    return yieldNow(this.#timers).then(() => {
      this.#endMs = this.#clock.monotonicMs() + SLICE_MS;
    });
  }
}
