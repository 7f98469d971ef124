/** Issues timestamps on a thread of PD's own process, without a message while they are below the persisted bound. */

import { type Clock, reportIfBug, type Ts, type ValueOrPromise } from '../../base/index.ts';
import { TimestampState } from '../cluster/tso.ts';
import type { TimestampOracle } from './timestamp-oracle.ts';

export class ThreadTimestampOracle implements TimestampOracle {
  readonly #clock: Clock;
  readonly #state: TimestampState;
  readonly #askPd: () => Promise<Ts>;
  /** A request that makes PD persist its next bound. */
  #reminder: Promise<unknown> | undefined;

  /** `shared` comes from `PlacementDriver.shareTimestamps`. */
  constructor(clock: Clock, shared: BigUint64Array, askPd: () => Promise<Ts>) {
    this.#clock = clock;
    this.#state = TimestampState.following(shared, clock.nowMs());
    this.#askPd = askPd;
  }

  getTs(): ValueOrPromise<Ts> {
    // While the wall clock is behind, PD's thread alone decides how fast timestamps advance.
    const nowMs = this.#state.nowMs(this.#clock, 1);
    const ts = this.#state.take(nowMs);
    if (ts === undefined) return this.#askPd();
    if (this.#reminder === undefined && this.#state.nextBoundToPersistMs(nowMs) !== undefined) {
      this.#reminder = this.#askPd()
        .catch(reportIfBug)
        .then(() => (this.#reminder = undefined));
    }
    return ts;
  }
}
