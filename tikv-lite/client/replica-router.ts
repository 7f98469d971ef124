/**
 * Routes the follower reads and stale reads of one snapshot. For each region, the snapshot keeps using the same
 * replica. If that replica fails, the snapshot reads the region from its leader from then on. Lock resolution and
 * writes do not use this router and always go to leaders.
 */

import {
  chain,
  type Key,
  type Random,
  type RegionId,
  type StoreId,
  suppressUnhandled,
  type ValueOrPromise,
} from '../../base/index.ts';
import type { PeerDescriptor } from '../../pd/index.ts';
import { RegionError } from '../raftstore/region-kv.ts';
import { type StoreClient, StoreUnreachableError } from '../txn/kv-service.ts';
import type { RegionService } from '../txn/region-service.ts';
import type { RegionRouter } from './region-router.ts';
import { type RegionCaller, RemoteRegion } from './remote-region.ts';
import type { ReadOptions } from './storage.ts';

/** The region cache and the state of the stores. */
export interface KnownRegions extends RegionRouter {
  /** Returns whether the store recently failed to respond. */
  isSuspect(storeId: StoreId): boolean;
  /** Returns whether the store is in the zone of this process. */
  isInSameZone(storeId: StoreId): boolean;
}

export interface ReplicaRouterOptions {
  readonly known: KnownRegions;
  readonly stores: StoreClient;
  readonly random: Random;
  readonly reads: ReadOptions;
}

/** Once this many regions of a snapshot have fallen back to their leaders, all regions do. */
const MAX_LEADER_FALLBACKS = 4096;

export class ReplicaRouter implements RegionRouter {
  readonly prefersBatches = true;
  readonly #options: ReplicaRouterOptions;
  /** For each region, a stub that is bound to the chosen replica. */
  readonly #replicaServiceByRegion = new WeakMap<RegionService, RegionService>();
  /** Regions whose replica failed once. */
  readonly #leaderFallbacks = new Set<RegionId>();
  readonly #regionByReplicaService = new WeakMap<RegionService, RemoteRegion>();

  constructor(options: ReplicaRouterOptions) {
    this.#options = options;
  }

  locate(key: Key): ValueOrPromise<RegionService> {
    return suppressUnhandled(chain(this.#options.known.locate(key), (region) => this.#replicaServiceFor(region)));
  }

  onRequestFailed(view: RegionService, error: unknown): void {
    const { known } = this.#options;
    const region = this.#regionByReplicaService.get(view);
    if (region === undefined) {
      known.onRequestFailed(view, error);
      return;
    }
    this.#leaderFallbacks.add(region.region.regionId);
    if (error instanceof StoreUnreachableError || hasNewerRegionInfo(error, region))
      known.onRequestFailed(region, error);
  }

  #replicaServiceFor(region: RegionService): RegionService {
    if (!(region instanceof RemoteRegion) || this.#leaderFallbacks.has(region.region.regionId)) return region;
    if (this.#leaderFallbacks.size >= MAX_LEADER_FALLBACKS) return region;
    const known = this.#replicaServiceByRegion.get(region);
    if (known !== undefined) return known;
    const peer = this.#chooseReplica(region);
    const view = peer === undefined ? region : this.#bindToPeer(region, peer);
    this.#replicaServiceByRegion.set(region, view);
    return view;
  }

  #bindToPeer(origin: RemoteRegion, peer: PeerDescriptor): RegionService {
    const { region, range } = origin;
    const { stores, reads } = this.#options;
    const flags = reads.isStale === true ? { staleRead: true } : { replicaRead: true };
    const flagged: RegionCaller = {
      call: (storeId, context, method, args, options) =>
        stores.call(storeId, { ...context, ...flags }, method, args, options),
    };
    const view = new RemoteRegion(flagged, { ...region, peers: [peer] }, range, peer);
    this.#regionByReplicaService.set(view, origin);
    return view;
  }

  /** Chooses a replica, or returns undefined for an ordinary leader read. */
  #chooseReplica({ region, leader }: RemoteRegion): PeerDescriptor | undefined {
    const { known, reads, random } = this.#options;
    const { replicaRead = 'leader', isStale = false } = reads;
    const isLeader = ({ peerId }: PeerDescriptor): boolean => peerId === leader.peerId;
    const answering = region.peers.filter(({ storeId }) => !known.isSuspect(storeId));
    const full = answering.filter(({ role }) => role !== 'learner');
    const wanted = ((): readonly PeerDescriptor[] => {
      switch (replicaRead) {
        case 'leader':
          return isStale ? full : [];
        case 'prefer-leader':
          return full.some(isLeader) ? full.filter(isLeader) : full;
        case 'follower':
          return full.filter((peer) => !isLeader(peer));
        case 'leader-and-follower':
          return full;
        case 'closest-replicas':
          return full.filter(({ storeId }) => known.isInSameZone(storeId));
        case 'learner':
          return answering.filter(({ role }) => role === 'learner');
      }
    })();
    const peer = wanted.length === 0 ? undefined : wanted[random.below(wanted.length)];
    return peer === undefined || (isLeader(peer) && !isStale) ? undefined : peer;
  }
}

/** Returns whether the error shows that the cached region is stale. A lagging replica may know less than the client. */
function hasNewerRegionInfo(error: unknown, { region }: RemoteRegion): boolean {
  if (!(error instanceof RegionError)) return false;
  switch (error.kind) {
    case 'epoch-not-match':
    case 'key-not-in-region':
      return error.details.currentRegions?.some(({ epoch }) => epoch.version > region.epoch.version) === true;
    case 'region-not-found':
    case 'store-not-match':
    case 'mismatch-peer-id':
      return true;
    default:
      return false;
  }
}
