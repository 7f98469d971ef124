/** The check for stores from before Shoal 0.8.0, which a process makes before it uses a cluster. */

import { type Logger, refuseRetiredProcesses, type StoreId, type Timers, withTimeout } from '../../base/index.ts';
import { isRetiredStore, type PdClient, PdError, type StoreDescriptor, storeName } from '../../pd/index.ts';
import { retryUntilPdResponds } from './join-cluster.ts';

/** How long a store that can open without PD waits for a reply. */
const REPLY_TIMEOUT_MS = 2000;

interface RetiredStoresOptions {
  readonly pd: Pick<PdClient, 'getAllStores' | 'isBootstrapped'>;
  readonly timers: Timers;
  readonly logger?: Logger | undefined;
  /** The store that makes the check, whose own record may still be that of an old release. */
  readonly ownStoreId?: StoreId | undefined;
}

async function fetchStores({ pd }: RetiredStoresOptions): Promise<readonly StoreDescriptor[]> {
  return (await pd.isBootstrapped()) ? pd.getAllStores() : [];
}

function refuseAmong(options: RetiredStoresOptions, list: () => Promise<readonly StoreDescriptor[]>): Promise<void> {
  return refuseRetiredProcesses(options, async () =>
    (await list())
      .filter((store) => store.storeId !== options.ownStoreId && isRetiredStore(store))
      .map((store) => ({ process: storeName(store), renewal: store.lastHeartbeatMs })),
  );
}

/** Throws ConfigError if such a store is running. Waits while PD is unreachable, until `isClosed` returns true. */
export function refuseRetiredStores(options: RetiredStoresOptions, isClosed = (): boolean => false): Promise<void> {
  return refuseAmong(options, () =>
    retryUntilPdResponds(options, async () => (isClosed() ? [] : fetchStores(options))),
  );
}

/** Like `refuseRetiredStores`, but gives up and returns false as soon as PD fails to reply. */
export async function tryRefuseRetiredStores(options: RetiredStoresOptions): Promise<boolean> {
  let hasReplied = true;
  await refuseAmong(options, async () => {
    const stores = await withTimeout(options.timers, REPLY_TIMEOUT_MS, fetchStores(options)).catch((error: unknown) => {
      if (error instanceof PdError && error.kind === 'unavailable') return undefined;
      throw error;
    });
    hasReplied = stores !== undefined;
    return stores ?? [];
  });
  return hasReplied;
}
