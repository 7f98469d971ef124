/** The check that a process makes before it uses Shoal's stores (`base/retired-processes.ts`). */

import { BASELINE_FEATURE_VERSION, ConfigError, type Logger, type Timers, whyRetired } from '../../base/index.ts';
import { type PdClient, PdError } from '../../pd/index.ts';
import { areTikv } from '../client/store-vendor.ts';
import { retryUntilPdResponds } from './join-cluster.ts';

interface RetiredClusterOptions {
  readonly pd: Pick<PdClient, 'ask' | 'getAllStores' | 'isBootstrapped'>;
  readonly timers: Timers;
  readonly logger?: Logger | undefined;
}

/** A PD from before 0.9.0 does not know the request, and neither does TiKV's. */
async function isRetiredPd({ pd }: RetiredClusterOptions): Promise<boolean> {
  const features = await pd.ask({ kind: 'features' }).catch((error: unknown) => {
    if (!(error instanceof PdError) || (error.kind !== 'unsupported' && error.kind !== 'invalid-value')) throw error;
  });
  if ((features?.activeVersion ?? 0) >= BASELINE_FEATURE_VERSION) return false;
  // PD activates no version for TiKV, nor before the first store.
  if (await pd.isBootstrapped()) return !areTikv(await pd.getAllStores());
  const [leader] = features?.processes ?? [];
  return leader !== undefined && leader.version < BASELINE_FEATURE_VERSION;
}

/**
 * Throws ConfigError if an earlier release runs PD below the baseline version. A PD of this release is never below it, and
 * has looked for the older processes itself. Waits while PD is unreachable.
 */
export async function refuseRetiredCluster(options: RetiredClusterOptions): Promise<void> {
  if (await retryUntilPdResponds(options, () => isRetiredPd(options)))
    throw new ConfigError(whyRetired(['the PD leader']));
}
