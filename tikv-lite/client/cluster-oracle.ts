/** A timestamp oracle that gets timestamps from PD and retries with backoff while PD is unavailable. */

import { isPromise, type Ts } from '../../base/index.ts';
import { PdError, type TimestampOracle } from '../../pd/index.ts';
import { BackOff, type BackOffOptions } from './back-off.ts';
import type { OutageCauses } from './outage-causes.ts';

/** The oracle rejects with TransactionError 'unavailable' if PD stays unreachable. */
export function clusterOracle(
  pd: TimestampOracle,
  backOffOptions: BackOffOptions,
  causes: OutageCauses,
): TimestampOracle {
  async function retry(first: unknown): Promise<Ts> {
    const backOff = new BackOff(backOffOptions);
    let error = first;
    for (;;) {
      if (!(error instanceof PdError)) throw error;
      causes.pdFailed();
      await backOff.wait('placement-driver', `a timestamp from PD: ${error.message}`);
      try {
        return await pd.getTs();
      } catch (again) {
        error = again;
      }
    }
  }

  return {
    majorityTimeMs: () => pd.majorityTimeMs?.(),
    getTs() {
      const ts = pd.getTs();
      return isPromise(ts) ? ts.catch(retry) : ts;
    },
  };
}
