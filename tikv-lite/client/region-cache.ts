/**
 * The client's region cache, indexed by user key. It is filled from PD and corrected by the region errors that stores
 * return, so it may be stale at any time.
 *
 * A cached region is replaced, never modified, except for its presumed leader. Entries expire, so that unreported
 * changes are noticed, and the least recently used (LRU) ones are evicted.
 */

import {
  type Clock,
  type Key,
  type KeyRange,
  LruCache,
  type Random,
  type StoreId,
  suppressUnhandled,
  type Timers,
  type ValueOrPromise,
} from '../../base/index.ts';
import {
  compareEpochs,
  type PdClient,
  PdError,
  type PeerDescriptor,
  type Region,
  type RegionWithLeader,
} from '../../pd/index.ts';
import { endOf, type KeyTree, newKeyTree, rangeContains } from '../kv/key-tree.ts';
import { regionKeyOf, userRangeOf } from '../raftstore/region-keys.ts';
import { RegionError } from '../raftstore/region-kv.ts';
import { type StoreClient, StoreUnreachableError } from '../txn/kv-service.ts';
import type { RegionService } from '../txn/region-service.ts';
import { BackOff } from './back-off.ts';
import type { OutageCauses } from './outage-causes.ts';
import type { RegionRouter } from './region-router.ts';
import { RemoteRegion } from './remote-region.ts';
import { type KnownRegions, ReplicaRouter } from './replica-router.ts';
import type { ReadOptions } from './storage.ts';

/** client-go's TTL. Up to the same amount is added as jitter, so that entries do not expire together. */
const TIME_TO_LIVE_MS = 600_000;
const MAX_REGIONS = 100_000;
/** The number of regions fetched at once, because the following regions are likely to be needed next. */
const REGIONS_PER_LOOKUP = 64;
/** How long an unresponsive store is avoided, unless it is known to be reachable earlier. */
const SUSPECT_STORE_MS = 5000;

export interface RegionCacheOptions {
  readonly pd: PdClient;
  readonly stores: StoreClient;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly causes?: OutageCauses | undefined;
  /** Returns whether a store is in the zone of this process. By default none is. */
  readonly isNear?: ((storeId: StoreId) => boolean) | undefined;
}

interface CachedRegion {
  readonly service: RemoteRegion;
  readonly expiresAtMs: number;
}

export class RegionCache implements KnownRegions {
  readonly #options: RegionCacheOptions;
  readonly #byStart: KeyTree<CachedRegion> = newKeyTree<CachedRegion>();
  /** The keys of `#byStart` in the order of their use. */
  readonly #lruStartKeys = new LruCache<Key, true>(MAX_REGIONS, { onEvict: (_, start) => this.#byStart.delete(start) });
  #pendingPdLookup: Promise<void> | undefined;
  /** Unresponsive stores, with the time until which each is avoided. */
  readonly #suspectStores = new Map<StoreId, number>();

  constructor(options: RegionCacheOptions) {
    this.#options = options;
  }

  get prefersBatches(): boolean {
    return this.#options.stores.areCallsLocal !== true;
  }

  get hasShortcuts(): boolean {
    return this.#options.stores.fastPathsOf !== undefined;
  }

  replicaReadRouter(reads: ReadOptions): RegionRouter {
    const { stores, random } = this.#options;
    return new ReplicaRouter({ known: this, stores, random, reads });
  }

  isSuspect(storeId: StoreId): boolean {
    this.#forgetSuspectStores();
    return this.#suspectStores.has(storeId);
  }

  isInSameZone(storeId: StoreId): boolean {
    return this.#options.isNear?.(storeId) === true;
  }

  locate(key: Key): ValueOrPromise<RemoteRegion> {
    return this.#cached(key) ?? suppressUnhandled(this.#locateViaPd(key));
  }

  onRequestFailed(region: RegionService, error: unknown): void {
    if (!(region instanceof RemoteRegion)) return;
    this.#options.causes?.regionFailed(region.region, error);
    if (error instanceof StoreUnreachableError) {
      this.#suspectStores.set(error.storeId, this.#options.clock.monotonicMs() + SUSPECT_STORE_MS);
      if (region.leader.storeId !== error.storeId) return;
      if (!region.tryNextPeer()) this.#invalidate(region);
      return;
    }
    if (error instanceof RegionError) this.#updateFromError(region, error);
  }

  #updateFromError(region: RemoteRegion, error: RegionError): void {
    const { leader, currentRegions = [] } = error.details;
    switch (error.kind) {
      case 'not-leader': {
        const isKnown = leader === undefined ? region.tryNextPeer() : region.followLeaderHint(leader);
        if (!isKnown) this.#invalidate(region);
        return;
      }
      case 'epoch-not-match':
        this.#invalidate(region);
        for (const current of currentRegions) {
          if (!this.#isRegionCached(current)) this.#add({ region: current, leader: peerOnSameStore(current, region) });
        }
        return;
      case 'region-not-found':
      case 'key-not-in-region':
      case 'store-not-match':
      case 'mismatch-peer-id':
        this.#invalidate(region);
        return;
      default:
        return;
    }
  }

  /**
   * Concurrent calls all report the same split. This check keeps what has been learned about the new regions since the
   * first report.
   */
  #isRegionCached({ regionId, range, epoch }: Region): boolean {
    const known = this.#byStart.get(userRangeOf(range).start)?.service.region;
    return known?.regionId === regionId && compareEpochs(known.epoch, epoch) === 0;
  }

  #cached(key: Key): RemoteRegion | undefined {
    const pair = this.#byStart.getPairOrNextLower(key);
    if (pair === undefined) return undefined;
    const { service, expiresAtMs } = pair[1];
    if (!rangeContains(service.range, key)) return undefined;
    if (this.#options.clock.monotonicMs() < expiresAtMs) {
      // Far below the limit, the order of use is not worth its cost per request.
      if (this.#lruStartKeys.entries.size > MAX_REGIONS / 2) this.#lruStartKeys.get(pair[0]);
      if (this.#suspectStores.size > 0) this.#avoidSuspectStores(service);
      return service;
    }
    this.#delete(pair[0]);
    return undefined;
  }

  #avoidSuspectStores(service: RemoteRegion): void {
    this.#forgetSuspectStores();
    if (this.#suspectStores.has(service.leader.storeId))
      service.switchToMatchingPeer(({ storeId }) => !this.#suspectStores.has(storeId));
  }

  #forgetSuspectStores(): void {
    if (this.#suspectStores.size === 0) return;
    const nowMs = this.#options.clock.monotonicMs();
    for (const [storeId, untilMs] of this.#suspectStores) {
      if (untilMs <= nowMs || this.#options.stores.isReachable?.(storeId) === true) this.#suspectStores.delete(storeId);
    }
  }

  /**
   * Sends one PD request at a time; waiting callers check the cache again when it completes. A caller backs off if its
   * own request found nothing, or if PD failed.
   */
  async #locateViaPd(key: Key): Promise<RemoteRegion> {
    const { timers, random } = this.#options;
    const backOff = new BackOff({ timers, random });
    for (;;) {
      let isInVain = this.#pendingPdLookup === undefined;
      this.#pendingPdLookup ??= this.#fetchFromPd(key).finally(() => {
        this.#pendingPdLookup = undefined;
      });
      let reason = 'PD to find the region of a key';
      try {
        await this.#pendingPdLookup;
      } catch (error) {
        if (!(error instanceof PdError)) throw error;
        this.#options.causes?.pdFailed();
        reason = `${reason}: ${error.message}`;
        isInVain = true;
      }
      const found = this.#cached(key);
      if (found !== undefined) return found;
      if (isInVain) await backOff.wait('placement-driver', reason);
    }
  }

  async #fetchFromPd(key: Key): Promise<void> {
    const { pd } = this.#options;
    const start = regionKeyOf(key);
    for (const found of await pd.scanRegions({ start }, REGIONS_PER_LOOKUP)) this.#add(found);
    if (this.#cached(key) !== undefined) return;
    const found = await pd.getRegion(start);
    if (found !== undefined) this.#add(found);
  }

  #add({ region, leader }: RegionWithLeader): void {
    if (region.peers.length === 0) return;
    const { stores, clock, random } = this.#options;
    const range = userRangeOf(region.range);
    if (range.end !== undefined && range.end <= range.start) return;
    if (!this.#evictOverlapping(range, region)) return;
    const service = new RemoteRegion(stores, region, range, leader);
    const expiresAtMs = clock.monotonicMs() + TIME_TO_LIVE_MS * (1 + random.float());
    this.#byStart.set(range.start, { service, expiresAtMs });
    this.#lruStartKeys.set(range.start, true);
  }

  #delete(start: Key): void {
    this.#byStart.delete(start);
    this.#lruStartKeys.delete(start);
  }

  /** Drops the entries that `region` supersedes. Returns false if a newer region overlaps its range. */
  #evictOverlapping(range: KeyRange, region: Region): boolean {
    const inTheWay: [Key, CachedRegion][] = [];
    const before = this.#byStart.getPairOrNextLower(range.start);
    if (before !== undefined && endOf(before[1].service.range) > range.start) inTheWay.push(before);
    this.#byStart.forRange(range.start, endOf(range), false, (start, cached) => {
      if (start !== before?.[0]) inTheWay.push([start, cached]);
    });
    const isStale = inTheWay.some(([, { service }]) => service.region.epoch.version > region.epoch.version);
    if (isStale) return false;
    for (const [start] of inTheWay) this.#delete(start);
    return true;
  }

  #invalidate(region: RemoteRegion): void {
    const { start } = region.range;
    if (this.#byStart.get(start)?.service === region) this.#delete(start);
  }
}

/** After a split, the new regions most likely have their leaders on the same store. */
function peerOnSameStore(region: Region, known: RemoteRegion): PeerDescriptor | undefined {
  return region.peers.find(({ storeId }) => storeId === known.leader.storeId);
}
