/** Makes the change feed deliver the commits so far at once, instead of after its batching delay. */

import { reportIfBug } from '../base/index.ts';
import type { FeedSubscription, Storage } from '../tikv-lite/index.ts';
import { keepAlive } from './environment.ts';

/**
 * Returns a function to call after each statement. Calls that come before `delay` has resolved share one request. The
 * process stays alive until the feed has caught up, which the feed's own timers would not ensure.
 */
export function feedCatchUp(subscription: FeedSubscription, storage: Storage, delay: () => Promise<void>): () => void {
  let requests = 0;
  const catchUp = async (): Promise<void> => subscription.waitForResolvedTs(await storage.currentTs());
  const run = async (): Promise<void> => {
    while (requests > 0) {
      await delay();
      const served = requests;
      await catchUp().catch(reportIfBug);
      requests -= served;
    }
  };
  return () => {
    if (requests++ === 0) void keepAlive.during(run());
  };
}
