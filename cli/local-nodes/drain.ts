/**
 * Lowers the number of local nodes. The stores of all former nodes run without gateways, while PD moves the regions off
 * those that leave. A folder is erased only after PD has made its store a tombstone, which it does once the store has no
 * replica. An unsafe recovery makes tombstones too, of stores that still have their data. So the ids of the leaving stores
 * are recorded while they are not yet tombstones, and the folder of any other tombstone is refused.
 *
 * The directory is marked with `isDraining` first. A start that finds the mark comes here too, whatever number it wants,
 * and first cancels the removals that are still under way. The process can therefore be killed at any step.
 */

import {
  ConfigError,
  defined,
  MINUTE_MS,
  pause,
  realEnv,
  recoverWith,
  type StoreId,
  withResource,
} from '../../base/index.ts';
import { PdError, type StoreResponse } from '../../pd/index.ts';
import type { GrpcPdClient } from '../../pd/rpc/index.ts';
import { readStoreIdentity } from '../../tikv-lite/index.ts';
import { lockDirectory } from '../cluster-options.ts';
import { eraseLocalNode, type Layout, type Topology, writeTopology } from '../data-directory/layout.ts';
import { nodeAddress } from '../node/settings.ts';
import { describeLocalStore } from './describe.ts';
import type { NodeGroup } from './node-group.ts';
import type { NodeProcess } from './node-process.ts';
import { withPd } from './pd-session.ts';
import type { LocalNodePlan } from './plan.ts';
import type { PlannedServer } from './preflight.ts';

const POLL_MS = 250;
/** The start gives up if PD moves nothing for this long. PD may first wait a minute for the heartbeat of every region. */
const STALL_MS = 2 * MINUTE_MS;

type Say = (message: string) => void;

async function storeIdOf({ layout }: LocalNodePlan): Promise<StoreId | undefined> {
  return (await readStoreIdentity(realEnv.disk, layout.directory))?.storeId;
}

/** A removed store shuts itself down if it still has the remains of a replica. */
async function isRemoved(pd: GrpcPdClient, plan: LocalNodePlan): Promise<boolean> {
  const storeId = await storeIdOf(plan);
  return (await pd.ask({ kind: 'stores' })).some((store) => store.storeId === storeId && store.state === 'tombstone');
}

/** Returns false if it is too late, because the store has been removed. */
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

/** Rejects with ConfigError if a folder lacks its store, but PD has a store that no folder holds. */
async function refuseMissingStores(pd: GrpcPdClient, plans: readonly LocalNodePlan[]): Promise<void> {
  const storeIds = await Promise.all(plans.map(storeIdOf));
  const others = (await pd.getAllStores()).filter(({ storeId }) => !storeIds.includes(storeId));
  for (const { config, layout, isInCluster } of plans.filter((_, at) => storeIds[at] === undefined)) {
    const missing = others.find(({ address }) => !isInCluster || address === nodeAddress(config));
    if (missing === undefined) continue;
    const remedy = isInCluster ? `\`shoal ctl node remove ${missing.address}\`` : '`shoal recover`';
    throw new ConfigError(
      `${layout.directory}, which held store ${missing.storeId}, is missing: put it back, or run ${remedy}`,
    );
  }
}

/** PD remembers only the latest recovery, so it cannot tell why an older tombstone became one. */
function unmovedDataError({ layout }: LocalNodePlan): ConfigError {
  return new ConfigError(
    `${layout.directory} holds a store that an unsafe recovery has abandoned or \`shoal ctl\` has removed: move it away, and start the server again`,
  );
}

/** Rejects with ConfigError if PD's word on a store does not prove that the folder's data has been moved. */
async function refuseUnmovedData(
  pd: GrpcPdClient,
  plans: readonly LocalNodePlan[],
  { drainedStores = [] }: Topology,
): Promise<void> {
  const abandoned: readonly number[] = (await pd.ask({ kind: 'recovery' }))?.lostStores ?? [];
  for (const plan of plans) {
    const { layout } = plan;
    const identity = await readStoreIdentity(realEnv.disk, layout.directory);
    if (identity === undefined) continue;
    if (BigInt(identity.clusterId) !== pd.clusterId)
      throw new ConfigError(`${layout.directory} belongs to cluster ${identity.clusterId}, not ${pd.clusterId}`);
    if (abandoned.includes(identity.storeId)) throw unmovedDataError(plan);
    if (!drainedStores.includes(identity.storeId) && (await isRemoved(pd, plan))) throw unmovedDataError(plan);
  }
}

/** Adds the leaving stores to those of an interrupted attempt. Call `refuseUnmovedData` first. */
async function storesToDrain(leaving: readonly LocalNodePlan[], { drainedStores = [] }: Topology): Promise<number[]> {
  const storeIds = await Promise.all(leaving.map(storeIdOf));
  return [...new Set([...drainedStores, ...storeIds.filter((storeId) => storeId !== undefined)])];
}

/** Returns whether the node has a store, after erasing one that an earlier attempt has emptied. */
async function settleEarlierAttempt(
  pd: GrpcPdClient,
  plan: LocalNodePlan,
  { drainedStores = [] }: Topology,
): Promise<boolean> {
  const storeId = await storeIdOf(plan);
  if (storeId !== undefined) {
    if (await cancelRemoval(pd, storeId)) return true;
    if (!drainedStores.includes(storeId)) throw unmovedDataError(plan);
  }
  await eraseLocalNode(realEnv.disk, plan.layout.directory);
  return false;
}

async function stallError(pd: GrpcPdClient, { storeId }: StoreResponse): Promise<ConfigError> {
  const reasons = await pd.ask({ kind: 'why-store', storeId });
  const text = reasons.map(({ about, text }) => `\n  ${about}: ${text}`).join('');
  return new ConfigError(`PD does not move the regions off store ${storeId}:${text}`);
}

async function untilEmptied(
  pd: GrpcPdClient,
  storeIds: readonly StoreId[],
  { stopping }: NodeGroup,
  say: Say,
): Promise<void> {
  const { clock, timers } = realEnv;
  let [reported, activeAtMs] = [-1, clock.monotonicMs()];
  for (; ; await pause(timers, POLL_MS)) {
    stopping.throwIfAborted();
    const stores = await pd.ask({ kind: 'stores' });
    const left = stores.filter(({ storeId, state }) => storeIds.includes(storeId) && state !== 'tombstone');
    if (left[0] === undefined) return;
    const regions = left.reduce((sum, { regionCount }) => sum + regionCount, 0);
    if (regions !== reported || (await pd.ask({ kind: 'operators' })).length > 0) activeAtMs = clock.monotonicMs();
    if (regions !== reported && regions > 0) say(`regions left to move: ${regions}`);
    reported = regions;
    if (clock.monotonicMs() - activeAtMs > STALL_MS) throw await stallError(pd, left[0]);
  }
}

/** If PD refuses or stalls, the nodes stay, and the next start runs as many as the directory has. */
async function removeStores(
  pd: GrpcPdClient,
  { directory, topology: former }: Pick<Layout, 'directory' | 'topology'>,
  leaving: readonly LocalNodePlan[],
  group: NodeGroup,
  say: Say,
): Promise<void> {
  const storeIds = await Promise.all(leaving.map(async (plan) => defined(await storeIdOf(plan), 'a store has an id')));
  try {
    for (const storeId of storeIds) await pd.ask({ kind: 'remove-store', storeId });
    await untilEmptied(pd, storeIds, group, say);
  } catch (error) {
    if (!(error instanceof ConfigError || (error instanceof PdError && error.kind === 'invalid-value'))) throw error;
    await writeTopology(realEnv.disk, directory, { ...former, keptNodes: former.nodes, isDraining: true });
    throw new ConfigError(`the server keeps its ${former.nodes} local nodes, because ${error.message}`);
  }
}

/** Resolves when the leaving stores are tombstones. Rejects with ConfigError, PdError or DiskError. */
export async function drainNodes(server: PlannedServer, group: NodeGroup, say: Say): Promise<void> {
  const { config, layout, topology, drainPlans } = server;
  const { directory, topology: former } = layout;
  const first = group.spawn(defined(drainPlans[0], 'a server has a node'), describeLocalStore);
  // From here on, the first node holds the lock of the directory.
  const endpoints = await first.open([]);
  const keptNodes = Math.min(topology.nodes, former.nodes);
  const stores = Math.min(topology.stores, keptNodes);
  await withPd(config, endpoints, async (pd) => {
    await refuseMissingStores(pd, drainPlans);
    await refuseUnmovedData(pd, drainPlans, former);
    const marked = { ...former, drainedStores: await storesToDrain(drainPlans.slice(keptNodes), former) };
    await writeTopology(realEnv.disk, directory, { ...marked, stores, keptNodes, isDraining: true });
    const others: NodeProcess[] = [];
    for (const plan of drainPlans.slice(1))
      if (await settleEarlierAttempt(pd, plan, former))
        others.push(group.spawn(plan, describeLocalStore, () => isRemoved(pd, plan).catch(recoverWith(() => false))));
    await Promise.all(others.map((node) => node.open(endpoints)));
    await Promise.all([first, ...others].map((node) => node.proceed()));
    const leaving = drainPlans.slice(keptNodes).filter((plan) => others.some((node) => node.plan === plan));
    if (leaving.length > 0)
      say(`moving the data of ${former.nodes} local nodes to ${keptNodes}; clients can connect after that`);
    await removeStores(pd, { directory, topology: marked }, leaving, group, say);
  });
}

/** Erases the nodes that `drainNodes` has emptied, once they have exited, and records the new number. */
export async function forgetDrainedNodes({ layout, topology, drainPlans }: PlannedServer): Promise<void> {
  const { disk } = realEnv;
  const { directory, topology: former } = layout;
  const nodes = Math.min(topology.nodes, former.nodes);
  const lock = await lockDirectory(disk, directory);
  await withResource({ close: () => lock.release() }, async () => {
    for (const plan of drainPlans.slice(nodes)) await eraseLocalNode(disk, plan.layout.directory);
    const { sharesPort, isInCluster } = former;
    await writeTopology(disk, directory, { nodes, stores: Math.min(topology.stores, nodes), sharesPort, isInCluster });
  });
}
