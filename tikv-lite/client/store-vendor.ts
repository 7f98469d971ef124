/**
 * Detects whether a cluster's stores are Shoal's or TiKV's. TiKV speaks the same protocol, but without Shoal's
 * extensions.
 */

import { type Logger, pause, type Timers } from '../../base/index.ts';
import { type PdClient, PdError, type StoreDescriptor } from '../../pd/index.ts';

const RETRY_MS = 200;

interface VendorCheckOptions {
  readonly pd: Pick<PdClient, 'getAllStores'>;
  readonly timers: Timers;
  readonly logger?: Logger | undefined;
}

export function areTikv(stores: readonly StoreDescriptor[]): boolean {
  return stores.some(({ tikvBuild }) => tikvBuild !== undefined);
}

/** Waits until a first store has joined. */
export async function hasTikvStores({ pd, timers, logger }: VendorCheckOptions): Promise<boolean> {
  for (let isTold = false; ; isTold = true) {
    let reason = 'no store has joined';
    try {
      const stores = await pd.getAllStores();
      if (stores.length > 0) return areTikv(stores);
    } catch (error) {
      if (!(error instanceof PdError)) throw error;
      reason = error.message;
    }
    if (!isTold) logger?.warn({ reason }, 'the cluster is not ready yet; waiting for it');
    await pause(timers, RETRY_MS);
  }
}
