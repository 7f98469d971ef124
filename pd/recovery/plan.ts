/**
 * Computes the next step of online unsafe recovery from the replicas that the surviving stores report. The function is
 * pure.
 *
 * For each key range, the newest region descriptor wins. In a region without a quorum, the replica with the most
 * up-to-date log is forced to become the leader, and then removes the lost peers. Stale replicas whose range now
 * belongs to other regions are destroyed. Finally, empty regions are created for the ranges that have no replica.
 *
 * The stores report again after each step, because a new leader may commit splits, merges and membership changes that
 * were uncommitted in its log.
 */

import { groupBy, type Key, type KeyRange, type RegionId, rangesOverlap, type StoreId } from '../../base/index.ts';
import { infoWithoutHeartbeat } from '../cluster/region-info.ts';
import { RegionTree } from '../cluster/region-tree.ts';
import type { Region } from '../protocol/meta.ts';
import type { ReplicaReport, StoreReplicaInventory } from '../protocol/recovery-orders.ts';
import { hasMajority } from '../schedule/quorum.ts';

export type Inventories = ReadonlyMap<StoreId, StoreReplicaInventory>;

interface Replica extends ReplicaReport {
  readonly storeId: StoreId;
}

/** A region that lost its quorum, and the replica from which it is recovered. */
export interface SurvivingRegion {
  readonly region: Region;
  readonly from: Replica;
}

/** A range without a surviving replica. */
export interface KeyRangeGap {
  readonly range: KeyRange;
  /** The store on which to create the empty region, preferably one that holds a neighbouring region. */
  readonly storeId: StoreId;
}

export interface RecoveryPlan {
  readonly lead: readonly SurvivingRegion[];
  readonly shrink: readonly SurvivingRegion[];
  readonly remove: readonly Replica[];
  readonly gaps: readonly KeyRangeGap[];
  /** True if there is nothing left to do or to wait for. */
  readonly isDone: boolean;
}

export function planRecovery(inventories: Inventories): RecoveryPlan {
  const replicas = [...inventories].flatMap(([storeId, inventory]) =>
    inventory.replicas.map((replica): Replica => ({ ...replica, storeId })),
  );
  const isThere = (storeId: StoreId): boolean => inventories.has(storeId);
  const byRegion = groupBy(replicas, ({ region }) => region.regionId);
  const newest = newestRegions(replicas);
  const lead: SurvivingRegion[] = [];
  const shrink: SurvivingRegion[] = [];
  for (const { region } of newest.values()) {
    if (hasMajority(region, isThere)) continue;
    const known = byRegion.get(region.regionId) ?? [];
    const leading = known.find(({ leadsAlone }) => leadsAlone);
    if (leading !== undefined) shrink.push({ region, from: leading });
    else lead.push({ region, from: mostUpToDateReplica(region, known) });
  }
  const remove = replicas.filter(
    ({ region }) => newest.get(region.regionId) === undefined && !hasMajority(region, isThere),
  );
  const gaps = gapsBetween(newest, [...inventories.keys()]);
  const isDone = lead.length + shrink.length + remove.length + gaps.length === 0;
  return { lead, shrink, remove, gaps, isDone };
}

/** Builds a tree of the reported regions. Among overlapping descriptors, the one with the newest epoch wins. */
function newestRegions(replicas: readonly Replica[]): RegionTree {
  const tree = new RegionTree();
  const known = replicas.filter(({ region }) => region.peers.length > 0);
  known.sort(({ region: { epoch: a } }, { region: { epoch: b } }) => b.version - a.version || b.confVer - a.confVer);
  for (const { region } of known) {
    if (tree.get(region.regionId) !== undefined || tree.scan(region.range, 1).length > 0) continue;
    tree.put(infoWithoutHeartbeat(region, undefined));
  }
  return tree;
}

/**
 * Returns the replica with the most up-to-date log, as Raft compares logs. Only voters are considered if any survive.
 */
function mostUpToDateReplica(region: Region, replicas: readonly Replica[]): Replica {
  const votes = (replica: Replica): boolean =>
    region.peers.some(({ peerId, role }) => peerId === replica.peerId && role !== 'learner');
  const voters = replicas.filter(votes);
  const candidates = voters.length > 0 ? voters : replicas.filter((replica) => replica.region.peers.length > 0);
  return candidates.reduce((best, one) => {
    const order = one.lastTerm - best.lastTerm || one.lastIndex - best.lastIndex || best.storeId - one.storeId;
    return order > 0 ? one : best;
  });
}

function gapsBetween(tree: RegionTree, stores: readonly StoreId[]): readonly KeyRangeGap[] {
  const gaps: KeyRangeGap[] = [];
  const [anyStore] = stores;
  if (anyStore === undefined) return gaps;
  let reached: Key | undefined = '' as Key;
  let neighbour = anyStore;
  for (const { region } of tree.values()) {
    const { start, end } = region.range;
    const storeId = region.peers.find((peer) => stores.includes(peer.storeId))?.storeId ?? anyStore;
    if (reached !== undefined && start > reached) gaps.push({ range: { start: reached, end: start }, storeId });
    reached = end;
    neighbour = storeId;
  }
  if (reached !== undefined) gaps.push({ range: { start: reached }, storeId: neighbour });
  return gaps;
}

/** Returns whether any remaining replica overlaps the range. */
export function isRangeOccupied(range: KeyRange, inventories: Inventories): boolean {
  const replicas = [...inventories.values()].flatMap((inventory) => inventory.replicas);
  return replicas.some(({ region }) => region.peers.length > 0 && rangesOverlap(region.range, range));
}

export function regionIdsOn(storeId: StoreId, survivals: readonly SurvivingRegion[]): readonly RegionId[] {
  return survivals.flatMap(({ region, from }) => (from.storeId === storeId ? [region.regionId] : []));
}
