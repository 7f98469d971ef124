/**
 * A standalone store: one store and PD in the same process, with no network. Both run the same code as in a cluster, so
 * regions can be split and merged here too, and PD allocates all ids.
 *
 * Regions are not split automatically. The same process would serve all resulting regions, and a transaction that spans
 * two of them would need two-phase commit. Large regions are split once the store is started as a member of a cluster.
 */

import {
  BASELINE_FEATURE_VERSION,
  type Env,
  type Logger,
  NEWEST_FEATURE_VERSION,
  refuseHeldUpgrade,
} from '../../base/index.ts';
import {
  localPdClient,
  type PdClient,
  PdError,
  PlacementDriver,
  type ScheduleConfig,
  verifyStandaloneDirectory,
} from '../../pd/index.ts';
import type { ChangeFeed } from '../feed/change-feed.ts';
import { feedOfStandaloneStore } from '../feed/standalone-feed.ts';
import { type LockedDirectory, lockStoreDirectory, singleReplicaRegion } from '../raftstore/open-store.ts';
import { DEFAULT_SPLIT_LIMITS, type SplitLimits } from '../raftstore/split-checker.ts';
import { damagedStore } from '../raftstore/store-error.ts';
import { noTransport } from '../raftstore/transport.ts';
import { refuseForeignDirectory, refuseNodeDirectory } from './foreign-directory.ts';
import { isJoining } from './join-cluster.ts';
import { installReplacementStore } from './replacement.ts';
import { openStoreNode, type StoreNode, type StoreNodeOptions, storeDescriptorOf } from './store-node.ts';

export interface StandaloneStoreOptions extends Omit<StoreNodeOptions, 'pd' | 'transport' | 'deadlocks' | 'claimed'> {
  /** PD's directory, which is created if it does not exist. */
  readonly pdDirectory: string;
  readonly schedule?: Partial<ScheduleConfig> | undefined;
  /** Keeps an existing directory at its feature version, so that the release that wrote it can still open it. See `refuseHeldUpgrade`. */
  readonly holdsUpgrade?: boolean | undefined;
}

export interface StandaloneStore {
  readonly node: StoreNode;
  /** Returns timestamps synchronously while its reserved window lasts. */
  readonly pd: PdClient;
  /** Returns the memory from which other threads issue timestamps. */
  shareTimestamps(): BigUint64Array;
  /** The active feature version. It does not change while the store is open. */
  readonly featureVersion: number;
  /** The change feed of this store. */
  readonly feed: ChangeFeed;
  close(): Promise<void>;
}

/** Disables size-based splits unless a non-default size is configured. */
function standaloneSplitLimits(wished: Partial<SplitLimits> = {}): SplitLimits {
  const limits = { ...DEFAULT_SPLIT_LIMITS, ...wished };
  const { splitBytes, splitKeys } = DEFAULT_SPLIT_LIMITS;
  return {
    ...limits,
    splitsBySize: limits.splitBytes !== splitBytes || limits.splitKeys !== splitKeys,
  };
}

/** On a full disk the store starts all the same, without the new features. */
async function finishUpgrade({ features }: StoreNode, pd: PdClient, logger: Logger | undefined): Promise<void> {
  if (features.version >= NEWEST_FEATURE_VERSION) return;
  try {
    await pd.ask({ kind: 'activate-features', version: NEWEST_FEATURE_VERSION });
    await features.refresh();
  } catch (error) {
    if (!(error instanceof PdError)) throw error;
    logger?.warn({ err: error }, 'failed to activate the features of this release; will retry at the next start');
  }
}

/** Rejects as `openStoreNode`; then nothing stays open. */
export async function openStandaloneStore(env: Env, options: StandaloneStoreOptions): Promise<StandaloneStore> {
  const { directory, pdDirectory } = options;
  await refuseForeignDirectory(env.disk, directory);
  await refuseNodeDirectory(env.disk, directory);
  await installReplacementStore(env.disk, directory, pdDirectory);
  const claimed = await lockStoreDirectory(env, options);
  try {
    if (options.holdsUpgrade === true) refuseHeldUpgrade(directory, claimed.identity);
    await requireSameCluster(env, options, claimed);
    return await openLockedDirectory(env, options, claimed);
  } catch (error) {
    await claimed.release();
    throw error;
  }
}

/** Verifies PD's files, and that they belong to the store, before either is changed. */
async function requireSameCluster(
  { disk }: Env,
  { directory, pdDirectory }: StandaloneStoreOptions,
  { identity }: LockedDirectory,
): Promise<void> {
  const state = await verifyStandaloneDirectory(disk, pdDirectory);
  if (state === undefined) return;
  if (identity === undefined && state.bootstrapRegion !== undefined && !(await isJoining(disk, directory)))
    throw damagedStore(`${directory}/STORE is missing, but ${pdDirectory}/cluster says that there was a store`);
  if (identity !== undefined && BigInt(identity.clusterId) !== state.clusterId) {
    throw damagedStore(
      `${directory}/STORE belongs to cluster ${identity.clusterId}, but ${pdDirectory}/cluster to cluster ${state.clusterId}`,
      'mismatch',
    );
  }
}

async function openLockedDirectory(
  env: Env,
  options: StandaloneStoreOptions,
  claimed: LockedDirectory,
): Promise<StandaloneStore> {
  const { pdDirectory, schedule, logger, holdsUpgrade } = options;
  const { identity } = claimed;
  const driver = await PlacementDriver.open({
    env,
    directory: pdDirectory,
    logger,
    schedule: { ...schedule, maxReplicas: 1 },
    clusterId: identity === undefined ? undefined : BigInt(identity.clusterId),
  });
  const pd = localPdClient(driver);
  let node: StoreNode | undefined;
  const close = async (): Promise<void> => {
    await node?.close();
    await pd.close();
    await driver.close();
  };
  try {
    if (identity !== undefined && !driver.isBootstrapped) {
      // The store predates its PD or PD's files are lost, so bootstrap PD. The store then reports its regions and ids.
      const { storeId } = identity;
      const featureVersion = Math.max(identity.featureVersion ?? 0, BASELINE_FEATURE_VERSION);
      logger?.warn(`${pdDirectory}/cluster is missing; rebuilding it from the store, with the default settings`);
      await driver.bootstrap(
        { ...storeDescriptorOf(env, options, featureVersion), storeId },
        singleReplicaRegion(storeId),
      );
    }
    const splitLimits = standaloneSplitLimits(options.splitLimits);
    node = await openStoreNode(env, { ...options, claimed, pd, transport: noTransport, splitLimits });
    await node.registered;
    if (holdsUpgrade !== true) await finishUpgrade(node, pd, logger);
    const feed = feedOfStandaloneStore({
      store: node.store,
      host: node.host,
      feeds: node.feeds,
      pd,
      timers: env.timers,
    });
    return {
      node,
      pd,
      shareTimestamps: () => driver.shareTimestamps(),
      featureVersion: node.features.version,
      feed,
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}
