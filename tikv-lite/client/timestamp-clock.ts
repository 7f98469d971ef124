/** Estimates the physical time of PD's timestamps without the wall clock, which may differ from PD's. */

import { type Clock, NO_TS, physicalMsOf, type Ts } from '../../base/index.ts';

export class TimestampClock {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #latestTs = NO_TS;
  #receivedMs = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** Records a timestamp that PD has just issued, and returns it. */
  readonly observe = (ts: Ts): Ts => {
    this.#latestTs = ts;
    this.#receivedMs = this.#clock.monotonicMs();
    return ts;
  };

  /** Returns 0 before the first timestamp. */
  physicalMs(): number {
    if (this.#latestTs === NO_TS) return 0;
    return physicalMsOf(this.#latestTs) + Math.floor(this.#clock.monotonicMs() - this.#receivedMs);
  }
}
