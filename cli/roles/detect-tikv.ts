/** The first step of a gateway, binlog node or columnar node: detects TiKV, and checks that Shoal can use the cluster. */

import { ConfigError, type Logger, retry } from '../../base/index.ts';
import { callOnce, debugpb, kvrpcpb, RpcError } from '../../base/rpc/index.ts';
import { PdError, type StoreDescriptor } from '../../pd/index.ts';
import { hasShoalData, hasTidbData } from '../../sql/index.ts';
import { hasTikvStores, TransactionError, waitUntilStorageReady } from '../../tikv-lite/index.ts';
import { refuseRetiredCluster } from '../../tikv-lite/server/index.ts';
import { type PdAccess, withStorage } from '../cluster-clients.ts';

const { V1, V1TTL } = kvrpcpb.APIVersion;
const TIMEOUT_MS = 3000;
const RETRY_MS = 500;
const SUPPORTED_API = 'Shoal needs storage.api-version = 1 and storage.enable-ttl = false';
const TIDB_DATA = "this TiKV cluster holds TiDB's data, which uses the same keys as Shoal's";
/**
 * A store computes the commit_ts of a one-phase or async commit by adding 1 to a timestamp that it has seen. If that is
 * another transaction's start_ts, TiKV's change feed can miss that transaction's rollback (tikv/tikv#18498). Unused
 * timestamps below each start_ts keep the two apart.
 */
const TIMESTAMP_GAP = 3;
/** After such a missed rollback, the next write of the key crashes these versions. */
const CRASHING_VERSIONS = /^v?8\.(4\.\d+|5\.[0-3])(?!\d)/;

export function warnAboutTikvVersions(stores: readonly StoreDescriptor[], logger: Pick<Logger, 'warn'>): void {
  const affected = stores.filter(({ version }) => CRASHING_VERSIONS.test(version));
  if (affected.length === 0) return;
  logger.warn(
    { stores: affected.map(({ address, version }) => `${address} (${version})`) },
    'TiKV 8.4.0 to 8.5.3 can crash after a rollback while a binlog node or columnar node reads its change feed; upgrade to TiKV 8.5.4 or later',
  );
}

async function apiVersionAt(address: string, { clock, security }: PdAccess): Promise<kvrpcpb.APIVersion> {
  const info = await callOnce({ address, clock, security }, debugpb.DebugDefinition, (store) =>
    store.getStoreInfo({}, { timeoutMs: TIMEOUT_MS }),
  );
  return info.apiVersion;
}

/** Returns the stores, and the first API version other than V1 among those that respond. Rejects with PdError if none does. */
async function inspectStores(
  links: PdAccess,
): Promise<{ readonly stores: readonly StoreDescriptor[]; readonly version: kvrpcpb.APIVersion }> {
  const stores = await links.pd.getAllStores();
  const results = await Promise.allSettled(stores.map(({ address }) => apiVersionAt(address, links)));
  const versions = results.flatMap((result) => {
    if (result.status === 'fulfilled') return [result.value];
    if (!(result.reason instanceof RpcError)) throw result.reason;
    // A store that cannot report its version is tested by the first read.
    return result.reason.code === 'unimplemented' ? [V1] : [];
  });
  if (versions.length === 0) throw new PdError('unavailable', 'no store responds');
  return { stores, version: versions.find((version) => version !== V1) ?? V1 };
}

async function detectDataOwners(links: PdAccess): Promise<{ readonly isTidb: boolean; readonly isShoal: boolean }> {
  try {
    return await withStorage(links, true, async (storage) => {
      await waitUntilStorageReady({ ...links, storage });
      const snapshot = storage.snapshot(await storage.currentTs());
      return { isTidb: await hasTidbData(snapshot), isShoal: await hasShoalData(snapshot) };
    });
  } catch (error) {
    if (!(error instanceof TransactionError) || !/api.?version/i.test(error.message)) throw error;
    throw new ConfigError(`TiKV refuses Shoal's API version (${error.message}); ${SUPPORTED_API}`);
  }
}

/**
 * Returns whether the stores are TiKV. Throws ConfigError, without writing anything, if they hold TiDB's data or use
 * another API version. A cluster that Shoal has already used only gets a warning, so that its data stays accessible.
 */
export async function detectTikv(links: PdAccess): Promise<boolean> {
  if (!(await hasTikvStores(links))) {
    await refuseRetiredCluster(links);
    return false;
  }
  links.pd.spaceTimestamps(TIMESTAMP_GAP);
  const { stores, version } = await retry(() => inspectStores(links), {
    timers: links.timers,
    intervalMs: RETRY_MS,
    shouldRetry: (error) => error instanceof PdError,
    onFirstFailure: () => links.logger.warn('no store is responding yet; waiting for one'),
  });
  warnAboutTikvVersions(stores, links.logger);
  const name = Object.entries(kvrpcpb.APIVersion).find(([, value]) => value === version)?.[0] ?? version;
  const api = `this TiKV cluster uses API ${name}, but ${SUPPORTED_API}`;
  // With V1TTL, TiKV serves no transactions at all.
  if (version === V1TTL) throw new ConfigError(`${api}; use a new cluster with these settings`);
  const { isTidb, isShoal } = await detectDataOwners(links);
  const problem = isTidb ? TIDB_DATA : version === V1 ? undefined : api;
  if (problem === undefined) return true;
  if (!isShoal) throw new ConfigError(`${problem}; nothing was written. Give Shoal a TiKV cluster of its own`);
  links.logger.warn(`${problem}; starting because Shoal has used it before. Move Shoal's data to a cluster of its own`);
  return true;
}
