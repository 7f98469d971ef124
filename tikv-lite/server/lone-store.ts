/**
 * A cluster of one store, in one process: the placement driver beside the store, nothing of it over a network. The same
 * store and the same driver as in a cluster of many, so regions can be split and merged here, too, and ids are the
 * driver's alone.
 *
 * Nothing is split unasked: in one process the parts would be served by whom the whole is, and a transaction over two of
 * them takes two phases. The store splits what is large when it is started as a member of a cluster.
 */

import type { Env } from '../../base/index.ts';
import { LocalPdClient, type PdClient, PlacementDriver, type ScheduleConfig } from '../../pd/index.ts';
import type { ChangeFeed } from '../feed/change-feed.ts';
import { feedOfLoneStore } from '../feed/lone-feed.ts';
import { firstRegionAlone, readStoreIdentity } from '../raftstore/open-store.ts';
import { DEFAULT_SPLIT_LIMITS, type SplitLimits } from '../raftstore/split-checker.ts';
import { noTransport } from '../raftstore/transport.ts';
import { refuseForeignDirectory } from './foreign-directory.ts';
import { takeReplacement } from './replacement.ts';
import { descriptorOf, openStoreNode, type StoreNode, type StoreNodeOptions } from './store-node.ts';

export interface LoneStoreOptions extends Omit<StoreNodeOptions, 'pd' | 'transport' | 'deadlocks'> {
  /** Of the placement driver; made when absent. */
  readonly pdDirectory: string;
  readonly schedule?: Partial<ScheduleConfig> | undefined;
}

export interface LoneStore {
  readonly node: StoreNode;
  /** Answers timestamps at once, as far as they are reserved. */
  readonly pd: PdClient;
  /** What is committed here, as it happens. */
  readonly feed: ChangeFeed;
  close(): Promise<void>;
}

/** Load splits nothing; size only where another one than the usual is asked for. */
function limitsAlone(wished: Partial<SplitLimits> = {}): SplitLimits {
  const limits = { ...DEFAULT_SPLIT_LIMITS, ...wished };
  const { splitBytes, splitKeys } = DEFAULT_SPLIT_LIMITS;
  return {
    ...limits,
    splitsBySize: limits.splitBytes !== splitBytes || limits.splitKeys !== splitKeys,
    requestsPerSecond: Number.POSITIVE_INFINITY,
  };
}

/** Rejects as `openStoreNode`; then nothing stays open. */
export async function openLoneStore(env: Env, options: LoneStoreOptions): Promise<LoneStore> {
  const { directory, pdDirectory, schedule, logger, splitLimits, ...rest } = options;
  await refuseForeignDirectory(env.disk, directory);
  await takeReplacement(env.disk, directory, pdDirectory);
  const identity = await readStoreIdentity(env.disk, directory);
  const driver = await PlacementDriver.open({
    env,
    directory: pdDirectory,
    logger,
    schedule: { ...schedule, maxReplicas: 1 },
    clusterId: identity === undefined ? undefined : BigInt(identity.clusterId),
  });
  const pd = new LocalPdClient(driver);
  let node: StoreNode | undefined;
  const close = async (): Promise<void> => {
    await node?.close();
    await pd.close();
    await driver.close();
  };
  try {
    if (identity !== undefined && !driver.isBootstrapped) {
      // Made before there was a driver, or the driver's files are gone: the store tells of its regions and their ids.
      const { storeId } = identity;
      await driver.bootstrap({ ...descriptorOf(env, options), storeId }, firstRegionAlone(storeId));
    }
    node = await openStoreNode(env, {
      ...rest,
      directory,
      pd,
      transport: noTransport,
      splitLimits: limitsAlone(splitLimits),
      logger,
    });
    await node.registered;
    const feed = feedOfLoneStore({ store: node.store, host: node.host, feeds: node.feeds, pd, timers: env.timers });
    return { node, pd, feed, close };
  } catch (error) {
    await close();
    throw error;
  }
}
