/**
 * Tracks the binlog nodes of a cluster. Each node holds a GC barrier (service safe point) in PD that is named after the
 * node's address. The list of barriers therefore also serves as the list of nodes.
 */

import {
  BASELINE_FEATURE_VERSION,
  commonVersion,
  NEWEST_FEATURE_VERSION,
  NO_TS,
  PeriodicTask,
  type ProcessVersion,
} from '../../base/index.ts';
import type { BinlogNode } from '../../binlog/index.ts';
import { announceNode, nodeVersions } from '../../binlog/remote/index.ts';
import type { GrpcPdClient } from '../../pd/rpc/index.ts';
import { migrateRecords, readActiveVersion } from '../../sql/index.ts';
import { noticeTriggeredTask, type Storage } from '../../tikv-lite/index.ts';
import type { StorageAccess } from '../cluster-clients.ts';
import { binlogBarrierOf, binlogNodesIn } from './binlog-barriers.ts';

/** The renewal interval and the lifetime of a node's GC barrier. */
const GC_BARRIER_RENEW_MS = 10_000;
const GC_BARRIER_TTL_SECONDS = 24 * 3600;
/** How often the active feature version is read during an upgrade, if there are no change notices. */
const FORMAT_UPGRADE_POLL_MS = 1000;

/** Stops GC where it is, unless the node has a barrier. A former single server has none until its binlog is open. */
export async function setBinlogGcBarrier(pd: GrpcPdClient, address: string): Promise<void> {
  const name = binlogBarrierOf(address);
  if (!(await pd.gcBarriers()).includes(name))
    await pd.setGcBarrier(name, (await pd.getGcState()).txnSafePoint, GC_BARRIER_TTL_SECONDS);
}

/** Removes a node for good, so that neither GC nor an upgrade waits for it. Returns false if there is no such node. */
export async function removeBinlogNode(pd: GrpcPdClient, storage: Storage, address: string): Promise<boolean> {
  const name = binlogBarrierOf(address);
  if (!(await pd.gcBarriers()).includes(name) && !(await nodeVersions(storage)).has(address)) return false;
  await announceNode(storage, address, false);
  await pd.deleteGcBarrier(name);
  return true;
}

/**
 * Returns the addresses of all nodes, including those that have been down for less than a day. TiKV's PD reports only
 * the oldest barrier, so there the nodes that have registered and not shut down cleanly are added.
 */
export async function expectedBinlogNodes({ pd, storage }: StorageAccess): Promise<readonly string[]> {
  const holders = binlogNodesIn(await pd.gcBarriers());
  return storage.isTikv === true ? [...new Set([...holders, ...(await nodeVersions(storage)).keys()])] : holders;
}

/** Returns the feature versions of all nodes. That of a node which has shut down is unknown, and counts as 0. */
export async function binlogNodeVersions(cluster: StorageAccess): Promise<readonly ProcessVersion[]> {
  // In the other order, a node that starts between the two reads would count as unknown.
  const addresses = await expectedBinlogNodes(cluster);
  const announced = await nodeVersions(cluster.storage);
  return addresses.map((address) => ({ process: `binlog node ${address}`, version: announced.get(address) ?? 0 }));
}

/** Keeps renewing the node's GC barrier, so that the versions it still needs are not collected. */
export function startGcBarrierRenewal(cluster: StorageAccess, address: string, node: BinlogNode): PeriodicTask {
  const { pd, storage, timers, logger } = cluster;
  const holds = new PeriodicTask({
    timers,
    intervalMs: GC_BARRIER_RENEW_MS,
    round: async () => {
      // A node that has lost its history needs no old versions. It gives up its barrier, so that other nodes in the
      // same state do not wait for it.
      if (node.hasLostHistory) await pd.setGcBarrier(binlogBarrierOf(address), await storage.currentTs(), 1);
      // Until a node has opened its files, it does not know what it needs, and keeps the barrier of its last run.
      else if (node.neededAfter !== NO_TS || (await pd.getGcState()).txnSafePoint === NO_TS)
        await pd.setGcBarrier(binlogBarrierOf(address), node.neededAfter, GC_BARRIER_TTL_SECONDS);
    },
    failed: (error) => logger.warn({ err: error }, 'failed to renew the GC barrier of the binlog; will retry'),
  });
  holds.startNow();
  return holds;
}

/** Upgrades the binlog to the newest event format that all nodes support and the active feature version allows. */
export function startFormatUpgrade(cluster: StorageAccess): PeriodicTask {
  const { storage, timers, logger } = cluster;
  const renewal = noticeTriggeredTask({
    timers,
    notices: storage.notices,
    topics: ['gateways'],
    pollMs: FORMAT_UPGRADE_POLL_MS,
    notifiedMs: () => GC_BARRIER_RENEW_MS,
    round: async () => {
      const supported = commonVersion(await binlogNodeVersions(cluster));
      if (supported < BASELINE_FEATURE_VERSION) return;
      const { version } = await readActiveVersion(storage);
      const featureVersion = Math.min(version, supported);
      await migrateRecords({ storage, featureVersion, logger });
      if (featureVersion === NEWEST_FEATURE_VERSION) renewal.close();
    },
    failed: (error) => logger.warn({ err: error }, 'failed to upgrade the binlog event format; will retry'),
  });
  renewal.startNow();
  return renewal;
}
