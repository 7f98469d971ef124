/** Measures the CPU time of a piece of code, including all threads and garbage collection. */

import type { Timers } from '../../../base/index.ts';

const MICROS_PER_SECOND = 1e6;

export class Meter {
  #micros = 0;
  #count = 0;

  /** Measures `count` operations together, because reading the CPU time itself takes a microsecond. */
  run(count: number, work: () => void): void {
    const before = process.cpuUsage();
    work();
    const { user, system } = process.cpuUsage(before);
    this.#micros += user + system;
    this.#count += count;
  }

  get count(): number {
    return this.#count;
  }

  get seconds(): number {
    return this.#micros / MICROS_PER_SECOND;
  }

  get microsEach(): number {
    return this.#count === 0 ? 0 : this.#micros / this.#count;
  }
}

/** The same timers; what they call is metered. */
export function meteredTimers(timers: Timers, meter: Meter): Timers {
  return {
    after: (delayMs, callback) => timers.after(delayMs, () => meter.run(1, callback)),
    nextTurn: (callback) => timers.nextTurn(callback),
    scheduler: timers.scheduler,
  };
}
