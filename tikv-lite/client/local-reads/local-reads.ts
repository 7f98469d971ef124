/** Routes the snapshot reads of a node to its own replicas, also where another store leads. See README.md. */

import {
  type Clock,
  isPromise,
  type Key,
  NO_TS,
  type StoreId,
  suppressUnhandled,
  type Timers,
  type Ts,
  type ValueOrPromise,
} from '../../../base/index.ts';
import type { OwnStore } from '../../txn/kv-service.ts';
import type { RegionService } from '../../txn/region-service.ts';
import type { NodeStores } from '../node-stores.ts';
import type { RegionRouter } from '../region-router.ts';
import { RemoteRegion } from '../remote-region.ts';
import { LocalFollower } from './local-follower.ts';
import { ReadIndexBatcher } from './read-index-batcher.ts';

/** The weight of one read in the moving average of remote reads. */
const READ_WEIGHT = 1 / 16;
/** Above this share of remote reads, a new snapshot batches its reads from the start. */
const MAX_REMOTE_SHARE = 0.25;

export interface LocalReadsOptions {
  readonly own: OwnStore;
  readonly stores: NodeStores;
  readonly leaders: RegionRouter;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** The stub of a region whose calls go through its follower on this node. */
class FollowedRegion extends RemoteRegion {
  readonly origin: RemoteRegion;
  readonly follower: LocalFollower;

  constructor(origin: RemoteRegion, follower: LocalFollower) {
    super(follower, origin.region, origin.range, origin.leader);
    this.origin = origin;
    this.follower = follower;
  }
}

export class LocalReads {
  readonly #options: LocalReadsOptions;
  readonly #followed = new WeakMap<RegionService, FollowedRegion>();
  readonly #batchers = new Map<StoreId, ReadIndexBatcher>();
  #newestTs = NO_TS;
  #remoteShare = 0;

  constructor(options: LocalReadsOptions) {
    this.#options = options;
  }

  routerAt(ts: Ts): RegionRouter {
    if (ts > this.#newestTs) this.#newestTs = ts;
    return new LocalReadRouter(this, this.#options.leaders, this.#remoteShare > MAX_REMOTE_SHARE);
  }

  /** Returns undefined if the region has to be read over the network. */
  localServiceFor(region: RegionService): RegionService | undefined {
    const local = region.leaderStoreId === this.#options.own.storeId ? region : this.#followedRegionFor(region);
    this.#remoteShare += READ_WEIGHT * (Number(local === undefined) - this.#remoteShare);
    return local;
  }

  #followedRegionFor(origin: RegionService): FollowedRegion | undefined {
    if (!(origin instanceof RemoteRegion) || this.#options.stores.isLocalStoreHanging) return undefined;
    const known = this.#followed.get(origin);
    if (known?.leader === origin.leader && known.follower.replica.isReadable)
      return known.follower.isPaused ? undefined : known;
    const { regionId, epoch } = origin.region;
    const replica = this.#options.own.openLocalReplica?.(regionId, epoch);
    this.#followed.delete(origin);
    if (replica?.isReadable !== true) return undefined;
    const batcher = this.#batcherFor(origin.leaderStoreId);
    const followed = new FollowedRegion(origin, new LocalFollower({ ...this.#options, regionId, replica, batcher }));
    this.#followed.set(origin, followed);
    return followed;
  }

  #batcherFor(storeId: StoreId): ReadIndexBatcher {
    const batcher =
      this.#batchers.get(storeId) ?? new ReadIndexBatcher({ ...this.#options, newestTs: () => this.#newestTs });
    this.#batchers.set(storeId, batcher);
    return batcher;
  }
}

/** The router of one snapshot. It prefers batches from its first remote read on. */
class LocalReadRouter implements RegionRouter {
  readonly hasShortcuts = true;
  readonly #reads: LocalReads;
  readonly #leaders: RegionRouter;
  #readsRemotely: boolean;

  constructor(reads: LocalReads, leaders: RegionRouter, readsRemotely: boolean) {
    this.#reads = reads;
    this.#leaders = leaders;
    this.#readsRemotely = readsRemotely;
  }

  get prefersBatches(): boolean {
    return this.#readsRemotely;
  }

  locate(key: Key): ValueOrPromise<RegionService> {
    const region = this.#leaders.locate(key);
    return isPromise(region) ? suppressUnhandled(region.then((found) => this.#route(found))) : this.#route(region);
  }

  onRequestFailed(region: RegionService, error: unknown): void {
    this.#leaders.onRequestFailed(region instanceof FollowedRegion ? region.origin : region, error);
  }

  #route(region: RegionService): RegionService {
    const local = this.#reads.localServiceFor(region);
    this.#readsRemotely ||= local === undefined;
    return local ?? region;
  }
}
