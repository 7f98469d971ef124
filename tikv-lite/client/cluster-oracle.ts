/** A timestamp oracle that gets timestamps from PD and retries with backoff while PD is unavailable. */

import { isPromise, type Random, type Timers, type Ts, type ValueOrPromise } from '../../base/index.ts';
import { PdError, type TimestampOracle } from '../../pd/index.ts';
import { BackOff } from './back-off.ts';
import type { OutageCauses } from './outage-causes.ts';

export class ClusterOracle implements TimestampOracle {
  readonly #pd: TimestampOracle;
  readonly #timers: Timers;
  readonly #random: Random;
  readonly #outageCauses: OutageCauses;

  constructor(pd: TimestampOracle, timers: Timers, random: Random, causes: OutageCauses) {
    this.#pd = pd;
    this.#timers = timers;
    this.#random = random;
    this.#outageCauses = causes;
  }

  /** Rejects with TransactionError 'unavailable' if PD stays unreachable. */
  getTs(): ValueOrPromise<Ts> {
    const ts = this.#pd.getTs();
    return isPromise(ts) ? ts.catch((error: unknown) => this.#retryGetTimestamp(error)) : ts;
  }

  async #retryGetTimestamp(first: unknown): Promise<Ts> {
    const backOff = new BackOff({ timers: this.#timers, random: this.#random });
    let error = first;
    for (;;) {
      if (!(error instanceof PdError)) throw error;
      this.#outageCauses.pdFailed();
      await backOff.wait('placement-driver', `a timestamp from PD: ${error.message}`);
      try {
        return await this.#pd.getTs();
      } catch (again) {
        error = again;
      }
    }
  }
}
