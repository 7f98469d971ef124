/**
 * Detects whether a cluster's stores are Shoal's or TiKV's. TiKV speaks the same protocol, but without Shoal's
 * extensions.
 */

import { type Logger, retry, type Timers } from '../../base/index.ts';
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
export function hasTikvStores({ pd, timers, logger }: VendorCheckOptions): Promise<boolean> {
  const detect = async (): Promise<boolean> => {
    const stores = await pd.getAllStores();
    if (stores.length === 0) throw new PdError('unavailable', 'no store has joined');
    return areTikv(stores);
  };
  return retry(detect, {
    timers,
    intervalMs: RETRY_MS,
    shouldRetry: (error) => error instanceof PdError,
    onFirstFailure: ({ message }) => logger?.warn({ reason: message }, 'the cluster is not ready yet; waiting for it'),
  });
}
