/**
 * The transactional service of a store. It validates the request context in TiKV's order and dispatches the call to the
 * region, or serves a replica read.
 *
 * The epoch is checked in the same synchronous step in which the command begins, after the leader has renewed its lease
 * or a follower has its read index. The region itself checks the keys, and checks the epoch again after each wait.
 */

import {
  chain,
  isPromise,
  type Key,
  type KvPair,
  NO_TS,
  type RegionId,
  reportIfBug,
  type StoreId,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import type { Region, RegionEpoch } from '../../pd/index.ts';
import { rangeContains } from '../kv/key-tree.ts';
import type { IngestRequest } from '../mvcc/commands/ingest.ts';
import { LockedRead, readNewest, type ScanPage } from '../mvcc/read.ts';
import { RegionError, type RegionKv, type RegionReplica } from '../raftstore/region-kv.ts';
import type { ActivityMeter } from './activity-meter.ts';
import { withAttachedIntents } from './attached-intents.ts';
import { withLookedUpRows } from './index-lookup.ts';
import type { KvService, OwnStore, RegionArguments, RegionMethod, RegionReply, RequestContext } from './kv-service.ts';
import { LocalReplica } from './local-replica.ts';
import { lockFreeRangesOf } from './lock-free-ranges.ts';
import { readIndexesOf } from './read-indexes.ts';
import { newRegionError } from './region-checks.ts';
import type { RegionHost } from './region-host.ts';
import type { PessimisticLockReply, RangeLockReply, RegionService } from './region-service.ts';
import { ReplicaRegion, readTsOfCall } from './replica-region.ts';
import { SafeTimestamps } from './safe-timestamps.ts';
import { sizeOfMutations, WriteQuota } from './write-quota.ts';

/** What the service needs of its store. */
export interface ServedStore {
  readonly storeId: StoreId;
  region(regionId: RegionId): RegionReplica | undefined;
  regionOf(key: Key): RegionKv | undefined;
  /** By start key. */
  readonly regions: readonly RegionKv[];
}

/** The maximum number of regions in an epoch-not-match error. */
const MAX_REGIONS_IN_ERROR = 128;
/** Bytes of one page of a scan; the caller asks for the rest. */
const MAX_PAGE_BYTES = 4 << 20;

/** Clients wait a minute for these calls. If the disk hangs, they must not do so after another store has taken over. */
const LONG_CALLS: ReadonlySet<RegionMethod> = new Set([
  'coprocessor',
  'resolveLock',
  'checkRanges',
  'collectGarbage',
  'destroyRange',
]);

export class StoreKvService implements KvService, OwnStore {
  readonly activity: ActivityMeter | undefined;
  readonly #store: ServedStore;
  readonly #host: RegionHost;
  readonly #writeQuota: WriteQuota;
  readonly #safeTimestamps: SafeTimestamps;
  readonly #gcSafePoint: () => Ts;

  constructor(
    store: ServedStore,
    host: RegionHost,
    writes = new WriteQuota(),
    safe = new SafeTimestamps(),
    gcSafePoint = (): Ts => NO_TS,
    activity?: ActivityMeter,
  ) {
    this.activity = activity;
    this.#gcSafePoint = gcSafePoint;
    this.#store = store;
    this.#host = host;
    this.#safeTimestamps = safe;
    this.#writeQuota = writes;
  }

  get storeId(): StoreId {
    return this.#store.storeId;
  }

  async handle<M extends RegionMethod>(
    context: RequestContext,
    method: M,
    args: RegionArguments<M>,
  ): Promise<RegionReply<M>> {
    this.activity?.countServedRequest();
    return await this.call(context, method, args);
  }

  call<M extends RegionMethod>(
    context: RequestContext,
    method: M,
    args: RegionArguments<M>,
  ): ValueOrPromise<RegionReply<M>> {
    if (method === 'lockFreeRanges')
      return lockFreeRangesOf(this.#store, this.#host, this.#safeTimestamps, args[0] as Ts) as RegionReply<M>;
    if (method === 'readIndexes')
      return readIndexesOf(this.#store, this.#host, ...(args as RegionArguments<'readIndexes'>)) as RegionReply<M>;
    const region = this.findServingRegion(context);
    if (region === undefined) return this.#callOnSlowPath(context, method, args);
    return this.#run(this.requireReplica(context), region, method, args);
  }

  findServingRegion({ regionId, peer, epoch, staleRead }: RequestContext): RegionService | undefined {
    const kv = this.#store.region(regionId);
    if (kv?.peer.peerId !== peer.peerId || kv.epoch.version !== epoch.version || staleRead === true) return undefined;
    const region = kv.isLeader && kv.hasLease ? this.#host.region(regionId) : undefined;
    return region?.lifecycle.isStarting === false ? region : undefined;
  }

  openLocalReplica(regionId: RegionId, { version }: RegionEpoch): LocalReplica | undefined {
    const kv = this.#store.region(regionId);
    return this.#host.hasFastPaths && kv?.epoch.version === version
      ? new LocalReplica(kv, this.#host.timers)
      : undefined;
  }

  peek(key: Key): Uint8Array | undefined {
    const kv = this.#store.regionOf(key);
    try {
      const reader = kv && this.#store.region(kv.regionId)?.readApplied();
      const value = reader === undefined || reader.isSlow === true ? undefined : readNewest(reader, key);
      return isPromise(value) ? undefined : value;
    } catch (error) {
      return reportIfBug(error);
    }
  }

  /** Waits until the region serves, reads from a follower, or rejects with the reason why neither is possible. */
  async #callOnSlowPath<M extends RegionMethod>(
    context: RequestContext,
    method: M,
    args: RegionArguments<M>,
  ): Promise<RegionReply<M>> {
    if (this.#isBeingElected(context.regionId)) await this.#host.untilStarted(context.regionId);
    const kv = this.requireReplica(context);
    if (context.staleRead === true || (context.replicaRead === true && !kv.isLeader)) {
      const reply = await this.#readReplica(kv, context, method, args);
      return (method === 'scan' ? truncateScanPage(reply as ScanPage | LockedRead, args) : reply) as RegionReply<M>;
    }
    await this.#regainLease(kv, context);
    const started = this.#host.untilStarted(kv.regionId);
    if (started !== undefined) {
      await started;
      this.requireReplica(context);
    }
    const region = this.#host.region(kv.regionId);
    if (region === undefined)
      throw newRegionError('not-leader', kv, 'the region is not served yet', { leader: kv.peer });
    return await this.#run(kv, region, method, args);
  }

  #run<M extends RegionMethod>(
    kv: RegionKv,
    region: RegionService,
    method: M,
    args: RegionArguments<M>,
  ): ValueOrPromise<RegionReply<M>> {
    try {
      const reply = this.#dispatch(kv, region, method, args) as ValueOrPromise<RegionReply<M>>;
      if (!isPromise(reply)) return reply;
      const lifecycle = LONG_CALLS.has(method) ? this.#host.region(kv.regionId)?.lifecycle : undefined;
      const watched = lifecycle?.whileLeading(reply) ?? reply;
      return watched.catch((error: unknown) => Promise.reject(errorForClient(kv, error)));
    } catch (error) {
      throw errorForClient(kv, error);
    }
  }

  #dispatch(kv: RegionKv, region: RegionService, method: RegionMethod, args: unknown[]): unknown {
    const command = region[method as keyof RegionService] as (...values: unknown[]) => unknown;
    switch (method) {
      case 'ingest':
        return this.#ingest(kv, region, args[0] as IngestRequest);
      case 'scan':
        return chain(region.scan(...(args as RegionArguments<'scan'>)), (page) => truncateScanPage(page, args));
      case 'scanRanges': {
        const [request] = args as RegionArguments<'scanRanges'>;
        return chain(region.scanRanges(request), (reply) => withLookedUpRows(this, this.#store, request, reply));
      }
      case 'pessimisticLock':
      case 'lockRanges': {
        const [{ startTs, attached }] = args as RegionArguments<'pessimisticLock' | 'lockRanges'>;
        const reply = command.apply(region, args) as ValueOrPromise<PessimisticLockReply | RangeLockReply>;
        if (attached === undefined) return reply;
        return chain(reply, (ready) => withAttachedIntents(this, this.#store, startTs, attached, ready));
      }
      case 'checkTxnStatus': {
        const [request] = args as RegionArguments<'checkTxnStatus'>;
        return region.checkTxnStatus({ ...request, isAbandoned: this.#host.concurrency.isAbandoned(request.lockTs) });
      }
      case 'prewrite': {
        const [request] = args as RegionArguments<'prewrite'>;
        if (!rangeContains(region.range, request.primary))
          this.activity?.countCrossRegionCommit(kv.regionId, request.primary);
        return this.#writeQuota.run(kv.regionId, sizeOfMutations(request), () => command.apply(region, args));
      }
      default:
        return command.apply(region, args);
    }
  }

  /**
   * Rejects all pairs of a request from below the GC safe point, which a paused client may still send. The deletions
   * that would show them to be out of date may be gone.
   */
  async #ingest(kv: RegionKv, region: RegionService, request: IngestRequest): Promise<readonly Key[]> {
    const { pairs, asOf } = request;
    if (asOf < this.#gcSafePoint()) return pairs.map(({ key }) => key);
    return this.#writeQuota.run(kv.regionId, sizeOfMutations({ mutations: pairs }), () => region.ingest(request));
  }

  async requireLeader(context: RequestContext): Promise<RegionKv> {
    const kv = this.requireReplica(context);
    await this.#regainLease(kv, context);
    return kv;
  }

  /**
   * Returns whether the region was just split off a local leader and is campaigning. No other replica could serve it
   * sooner.
   */
  #isBeingElected(regionId: RegionId): boolean {
    if (this.#host.region(regionId)?.lifecycle.isStarting !== true) return false;
    const kv = this.#store.region(regionId);
    return kv !== undefined && kv.leader === undefined;
  }

  /** Resolves when the leader may read. The context is checked again after the wait. */
  async #regainLease(kv: RegionReplica, context: RequestContext): Promise<void> {
    const confirming = kv.confirmLeadership();
    if (confirming === undefined) return;
    await confirming;
    this.requireReplica(context);
  }

  /** Returns the replica that the context names. Throws RegionError if it is not here or the context is stale. */
  requireReplica(context: RequestContext): RegionReplica {
    const { regionId, peer, term } = context;
    if (peer.storeId !== this.#store.storeId)
      throw new RegionError('store-not-match', regionId, `this is store ${this.#store.storeId}, not ${peer.storeId}`);
    const kv = this.#store.region(regionId);
    if (kv === undefined) throw new RegionError('region-not-found', regionId, 'the region is not on this store');
    if (kv.peer.peerId !== peer.peerId)
      throw newRegionError('mismatch-peer-id', kv, `the replica is ${kv.peer.peerId}, not ${peer.peerId}`);
    const mayFollow = context.replicaRead === true || context.staleRead === true;
    if (!mayFollow && !kv.isLeader)
      throw newRegionError('not-leader', kv, 'this replica does not lead', { leader: kv.leader });
    if (kv.region.peers.length === 0) throw newRegionError('region-not-initialized', kv, 'the replica has no data yet');
    if (term !== undefined && term !== 0 && term + 1 < kv.term)
      throw newRegionError('stale-command', kv, `the request is of term ${term}, the replica of ${kv.term}`);
    this.#checkEpoch(kv, context);
    return kv;
  }

  #checkEpoch(kv: RegionReplica, { epoch }: RequestContext): void {
    if (epoch.version === kv.epoch.version) return;
    const message = `version ${epoch.version} of the region was asked, it is at ${kv.epoch.version}`;
    throw newRegionError('epoch-not-match', kv, message, { currentRegions: this.#regionWithNeighbours(kv) });
  }

  /**
   * Returns the region, the other parts of the same split and their neighbours on this store, so that the client can
   * update its cache.
   */
  #regionWithNeighbours(kv: RegionKv): readonly Region[] {
    const { regions } = this.#store;
    const own = regions.findIndex(({ regionId }) => regionId === kv.regionId);
    const found = [kv.region];
    for (const step of [-1, 1]) {
      for (let at = own + step; found.length < MAX_REGIONS_IN_ERROR; at += step) {
        const region = regions[at]?.region;
        if (region === undefined || region.peers.length === 0) break;
        found.push(region);
        if (region.epoch.version !== kv.region.epoch.version) break;
      }
    }
    return found;
  }

  async #readReplica<M extends RegionMethod>(
    kv: RegionReplica,
    context: RequestContext,
    method: M,
    args: RegionArguments<M>,
  ): Promise<unknown> {
    const readTs = readTsOfCall(method, args);
    if (readTs === undefined)
      throw newRegionError('not-leader', kv, `${method} needs the leader`, { leader: kv.leader });
    const isStale = context.staleRead === true;
    if (isStale) this.#safeTimestamps.noteStaleRead();
    if (!isStale) {
      await kv.readIndex(readTs);
      this.#checkEpoch(kv, context);
    } else if (readTs > this.#safeTimestamps.safeTsOf(kv)) {
      const safeTs = this.#safeTimestamps.safeTsOf(kv);
      throw newRegionError('data-is-not-ready', kv, `the replica can be read up to ${safeTs}`, { safeTs });
    }
    const isHere = (): boolean => this.#store.region(kv.regionId) === kv;
    const pause = (): Promise<void> => this.#host.pause();
    return new ReplicaRegion({ kv, isHere, pause, heedsLocks: !isStale }).call(method, args);
  }
}

/** After a failure of the store the outcome is unknown, as after a leader change, so the client may try the next leader. */
function errorForClient(kv: RegionKv, error: unknown): unknown {
  const hasFailed = error instanceof RegionError && error.kind === 'store-failed';
  return hasFailed && kv.region.peers.length > 1 ? newRegionError('stale-command', kv, error.message) : error;
}

/** Truncates a page that is too large for one message, keeping at least one pair. */
function truncateScanPage(page: ScanPage | LockedRead, args: readonly unknown[]): ScanPage | LockedRead {
  if (page instanceof LockedRead) return page;
  let bytes = 0;
  const cut = page.pairs.findIndex((pair: KvPair) => {
    bytes += pair.key.length + pair.value.length;
    return bytes > MAX_PAGE_BYTES;
  });
  if (cut < 0 || page.pairs.length === 1) return page;
  const [range, , , reverse] = args as RegionArguments<'scan'>;
  const count = Math.max(cut, 1);
  const { key } = page.pairs[count]!;
  const rest = reverse
    ? { start: range.start, end: `${key}\0` as typeof key }
    : { start: key, end: page.rest?.end ?? range.end };
  return { pairs: page.pairs.slice(0, count), rest };
}
