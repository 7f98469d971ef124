/** The check for stores from before Shoal 0.8.0, which a process makes before it uses a cluster. */

import { type Logger, refuseRetiredProcesses, type StoreId, type Timers } from '../../base/index.ts';
import { isRetiredStore, type PdClient, storeName } from '../../pd/index.ts';
import { retryUntilPdResponds } from './join-cluster.ts';

interface RetiredStoresOptions {
  readonly pd: Pick<PdClient, 'getAllStores' | 'isBootstrapped'>;
  readonly timers: Timers;
  readonly logger?: Logger | undefined;
}

/** Throws ConfigError if such a store is running, other than `ownStoreId`. Waits for as long as PD is unreachable. */
export function refuseRetiredStores(options: RetiredStoresOptions, ownStoreId?: StoreId): Promise<void> {
  const { pd } = options;
  return refuseRetiredProcesses(options, async () => {
    const stores = await retryUntilPdResponds(options, async () =>
      (await pd.isBootstrapped()) ? pd.getAllStores() : [],
    );
    return stores
      .filter((store) => store.storeId !== ownStoreId && isRetiredStore(store))
      .map((store) => ({ process: storeName(store), renewal: store.lastHeartbeatMs }));
  });
}
