/**
 * The state of leader affinity. A region's home is the store on which its leader is cheapest: the node whose clients use
 * it, or else the store that leads the regions with which it commits.
 *
 * A leader moves to its home only while the load lasts, but the balancing schedulers leave it there for much longer.
 */

import { LruCache, type RegionId, type StoreId } from '../../../base/index.ts';
import type { RegionInfo } from '../../cluster/region-info.ts';
import { type ClusterView, mayLead } from '../cluster-view.ts';
import type { ScheduleConfig } from '../config.ts';
import type { LeaderDemand } from './client-demand.ts';
import { placeCommitGroups } from './commit-groups.ts';

export type Affinity = 'clients' | 'commits' | 'shared';

export interface PreferredStore {
  readonly storeId: StoreId;
  readonly affinity: Affinity;
}

/** The time for which each kind of affinity leaves a leader alone, by the cause of its last move. */
const COOLDOWN_MS = {
  affinity: { clients: 30_000, commits: 60_000, shared: 60_000 },
  admin: { clients: 15_000, commits: 600_000, shared: 15_000 },
  relief: { clients: 600_000, commits: 600_000, shared: 600_000 },
} as const;

export type MoveCause = keyof typeof COOLDOWN_MS;

/** Claims last until the node's next report is overdue. */
const DEMAND_TTL_MS = 12_000;
/** The interval at which commit groups are placed, in which every store reports once. */
const GROUP_PLACEMENT_INTERVAL_MS = 10_000;
/** A group's leaders stay together for this long after their last commits. */
const LEADER_COLOCATION_TTL_MS = 600_000;
/** A region that is forgotten may be moved earlier. */
const MAX_REGIONS = 100_000;

/** Returns the setting that turns leader affinity off. An administrator who pauses balance-leader wants leaders to stay. */
export function whyAffinityIsOff({ pausedSchedulers, leaderScheduleLimit }: ScheduleConfig): string | undefined {
  const paused = pausedSchedulers.find((name) => name === 'leader-affinity' || name === 'balance-leader');
  if (paused !== undefined) return `${paused} is paused`;
  return leaderScheduleLimit === 0 ? 'leader-schedule-limit is 0' : undefined;
}

/** Chooses a store for each region. `previous` returns the store that the last round chose. */
type GroupPlacement = (
  view: ClusterView,
  previous: (regionId: RegionId) => StoreId | undefined,
) => ReadonlyMap<RegionId, StoreId>;

export class LeaderPreferences {
  readonly #demandByStore = new Map<StoreId, LeaderDemand & { readonly atMs: number }>();
  /** The store of each region's commit group, and the round that last chose it. */
  readonly #commitGroupStores = new LruCache<RegionId, { readonly storeId: StoreId; readonly atMs: number }>(
    MAX_REGIONS,
  );
  /** The regions for which the last two rounds chose the same store. */
  readonly #colocationTargets = new Map<RegionId, StoreId>();
  readonly #recentLeaderMoves = new LruCache<RegionId, { readonly cause: MoveCause; readonly atMs: number }>(
    MAX_REGIONS,
  );
  #sharedRegions: ReadonlyMap<RegionId, StoreId> = new Map();
  #lastGroupPlacementMs = Number.NEGATIVE_INFINITY;

  recordDemand(storeId: StoreId, claims: LeaderDemand, atMs: number): void {
    if (claims.regions.size === 0) this.#demandByStore.delete(storeId);
    else this.#demandByStore.set(storeId, { ...claims, atMs });
  }

  recordLeaderMove(regionId: RegionId, cause: MoveCause, atMs: number): void {
    this.#recentLeaderMoves.set(regionId, { cause, atMs });
  }

  tick(view: ClusterView, placeSharedGroups: GroupPlacement): void {
    const { nowMs } = view;
    for (const [storeId, { atMs }] of this.#demandByStore)
      if (nowMs - atMs > DEMAND_TTL_MS) this.#demandByStore.delete(storeId);
    if (nowMs - this.#lastGroupPlacementMs < GROUP_PLACEMENT_INTERVAL_MS) return;
    this.#colocationTargets.clear();
    const previous = (regionId: RegionId): StoreId | undefined => {
      const known = this.#commitGroupStores.get(regionId);
      return known?.atMs === this.#lastGroupPlacementMs ? known.storeId : undefined;
    };
    this.#sharedRegions = placeSharedGroups(view, previous);
    for (const [regionId, storeId] of [...placeCommitGroups(view), ...this.#sharedRegions]) {
      if (previous(regionId) === storeId) this.#colocationTargets.set(regionId, storeId);
      this.#commitGroupStores.set(regionId, { storeId, atMs: nowMs });
    }
    this.#lastGroupPlacementMs = nowMs;
  }

  /** The node that makes most requests of the cluster. */
  get dominantClientNode(): StoreId | undefined {
    return [...this.#demandByStore].find(([, { isMain }]) => isMain)?.[0];
  }

  /** Returns the node that claims the region, and its requests per second. */
  demandFor(regionId: RegionId): { readonly storeId: StoreId; readonly rate: number } | undefined {
    for (const [storeId, { regions }] of this.#demandByStore) {
      const rate = regions.get(regionId);
      if (rate !== undefined) return { storeId, rate };
    }
    return undefined;
  }

  /** Yields the regions that have a home under the present load. */
  *regionsWithPreference(): Generator<RegionId> {
    for (const { regions } of this.#demandByStore.values()) yield* regions.keys();
    yield* this.#colocationTargets.keys();
  }

  preferredStoreOf(regionId: RegionId): PreferredStore | undefined {
    const claim = this.demandFor(regionId);
    if (claim !== undefined) return { storeId: claim.storeId, affinity: 'clients' };
    const storeId = this.#colocationTargets.get(regionId);
    return storeId === undefined
      ? undefined
      : { storeId, affinity: this.#sharedRegions.has(regionId) ? 'shared' : 'commits' };
  }

  /** Returns the time until the leader may move to its home, or 0. */
  cooldownMs(regionId: RegionId, affinity: Affinity, nowMs: number): number {
    const move = this.#recentLeaderMoves.entries.get(regionId);
    return move === undefined ? 0 : Math.max(0, move.atMs + COOLDOWN_MS[move.cause][affinity] - nowMs);
  }

  /** Returns why balancing must leave the leader where it is. A new PD leader cannot tell before the store reports. */
  pinReason(view: ClusterView, { region: { regionId }, leader }: RegionInfo): Affinity | 'unreported' | undefined {
    const store = leader && view.stores.get(leader.storeId);
    if (store === undefined || whyAffinityIsOff(view.config) !== undefined) return undefined;
    const { storeId } = store.store;
    if (store.heartbeat === undefined) return mayLead(view, store) ? 'unreported' : undefined;
    if (this.#sharedRegions.get(regionId) === storeId) return 'shared';
    if (view.activities.wasAccessedFromNode(storeId, regionId)) return 'clients';
    const group = this.#commitGroupStores.entries.get(regionId);
    return group?.storeId === storeId && view.nowMs - group.atMs < LEADER_COLOCATION_TTL_MS ? 'commits' : undefined;
  }
}
