/** Locks the directory of a node, and reads what it says about the node's cluster. */

import type { Env, ResourceStack } from '../../base/index.ts';
import {
  installReplacementStore,
  type LockedDirectory,
  lockStoreDirectory,
  refuseForeignDirectory,
} from '../../tikv-lite/index.ts';
import { type Directories, pdStateIn } from './layout.ts';
import { type NodeRecord, readRecord } from './node-record.ts';

export interface DirectoryState {
  readonly record: NodeRecord | undefined;
  /** The cluster of the store, if there is one. */
  readonly storeClusterId: bigint | undefined;
  readonly pd: Awaited<ReturnType<typeof pdStateIn>>;
}

/** Locks and verifies the directory, before PD's files in it are changed. */
export async function claimNodeDirectory(
  env: Env,
  { data, store: directory, pd }: Directories,
  opened: ResourceStack,
): Promise<DirectoryState & { readonly claimed: LockedDirectory }> {
  const { disk } = env;
  await refuseForeignDirectory(disk, directory);
  await installReplacementStore(disk, directory, pd);
  const claimed = opened.add(await lockStoreDirectory(env, { directory }), (it) => it.release());
  const storeClusterId = claimed.identity && BigInt(claimed.identity.clusterId);
  return { claimed, storeClusterId, record: await readRecord(disk, data), pd: await pdStateIn(disk, pd) };
}
