/**
 * Decides which stores of former local nodes must still be emptied.
 *
 * A folder is erased only after PD has made its store a tombstone, which it does once the store has no replica. An unsafe
 * recovery makes tombstones too, of stores that still have their data. So the ids of the leaving stores are recorded while
 * they are not yet tombstones, and the folder of any other tombstone is refused.
 */

import { ConfigError, type Disk, type StoreId } from '../../base/index.ts';
import { PdError } from '../../pd/index.ts';
import type { GrpcPdClient } from '../../pd/rpc/index.ts';
import { readStoreIdentity } from '../../tikv-lite/index.ts';
import type { FormerStores, ProcessDescription } from '../assembly/description.ts';
import { markDraining } from '../data-directory/layout.ts';

export interface LeavingStore {
  readonly description: ProcessDescription;
  readonly storeId: StoreId;
}

/** Without a cluster, a region has no other replica. */
async function refuseMissingStores(
  disk: Disk,
  pd: GrpcPdClient,
  { stores }: FormerStores,
  own: StoreId,
): Promise<void> {
  const identities = await Promise.all(stores.map(({ directories }) => readStoreIdentity(disk, directories.store)));
  const present = [own, ...identities.map((identity) => identity?.storeId)];
  const missing = (await pd.getAllStores()).find(({ storeId }) => !present.includes(storeId));
  const folder = stores.find((_, at) => identities[at] === undefined)?.directories.data;
  if (missing !== undefined && folder !== undefined)
    throw new ConfigError(
      `${folder}, which held store ${missing.storeId}, is missing: put it back, or run \`shoal recover\``,
    );
}

async function findUnremovedStores(
  disk: Disk,
  pd: GrpcPdClient,
  { nodes, stores }: FormerStores,
): Promise<readonly LeavingStore[]> {
  const abandoned: readonly number[] = (await pd.ask({ kind: 'recovery' }))?.lostStores ?? [];
  const known = await pd.ask({ kind: 'stores' });
  const found: LeavingStore[] = [];
  for (const description of stores) {
    const { store: directory } = description.directories;
    const identity = await readStoreIdentity(disk, directory);
    if (identity === undefined) continue;
    const { storeId, clusterId } = identity;
    if (BigInt(clusterId) !== pd.clusterId)
      throw new ConfigError(`${directory} belongs to cluster ${clusterId}, not ${pd.clusterId}`);
    const isRemoved = known.some((store) => store.storeId === storeId && store.state === 'tombstone');
    // PD remembers only the latest recovery, so it cannot tell why an older tombstone became one.
    if (abandoned.includes(storeId) || (isRemoved && !nodes.drainedStores.includes(storeId)))
      throw new ConfigError(
        `${directory} holds a store that an unsafe recovery has abandoned or \`shoal ctl\` has removed: move it away, and start the server again`,
      );
    if (!isRemoved) found.push({ description, storeId });
  }
  return found;
}

/** Returns false if it is too late, because an earlier start has emptied the store, and PD has now removed it. */
async function cancelRemoval(pd: GrpcPdClient, storeId: StoreId): Promise<boolean> {
  try {
    await pd.ask({ kind: 'keep-store', storeId });
    return true;
  } catch (error) {
    if (!(error instanceof PdError)) throw error;
    if (error.kind === 'store-tombstone') return false;
    // The store was stopped before it could register.
    if (error.kind === 'store-not-found') return true;
    throw error;
  }
}

/** Returns the stores to open, after recording them in `directory`. Rejects with ConfigError if data could be lost. */
export async function claimLeavingStores(
  disk: Disk,
  directory: string,
  first: { readonly pd: GrpcPdClient; readonly storeId: StoreId },
  former: FormerStores,
): Promise<readonly LeavingStore[]> {
  const { pd } = first;
  if (!former.nodes.isInCluster) await refuseMissingStores(disk, pd, former, first.storeId);
  const found = await findUnremovedStores(disk, pd, former);
  await markDraining(
    disk,
    directory,
    former.nodes,
    found.map(({ storeId }) => storeId),
  );
  const leaving: LeavingStore[] = [];
  // A store that is being removed could become a tombstone while it opens, and would then never register.
  for (const store of found) if (await cancelRemoval(pd, store.storeId)) leaving.push(store);
  return leaving;
}
