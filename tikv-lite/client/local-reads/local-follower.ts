/** The store client for one region that has a follower on this node. It passes to the leader what the follower cannot serve. */

import {
  type Clock,
  chain,
  isBug,
  isPromise,
  type Key,
  type KeyRange,
  nextKey,
  type RegionId,
  type StoreId,
  type Timers,
  type Ts,
  type ValueOrPromise,
  withTimeout,
} from '../../../base/index.ts';
import type { BorrowedPage, BorrowedPairs, BorrowedRanges } from '../../kv/borrowed-pairs.ts';
import type { KeySet } from '../../kv/key-set.ts';
import type { PackedPairs } from '../../kv/packed-pairs.ts';
import type { PackedScanPage } from '../../mvcc/packed-page.ts';
import type { ReadTs } from '../../mvcc/read.ts';
import type { CallLimits, RegionArguments, RegionMethod, RegionReply, RequestContext } from '../../txn/kv-service.ts';
import type { LocalReplica } from '../../txn/local-replica.ts';
import type { RegionFastPaths } from '../../txn/region-service.ts';
import type { NodeStores } from '../node-stores.ts';
import { CALL_TIMEOUT_MS, type RegionCaller } from '../remote-region.ts';
import type { ReadIndexBatcher } from './read-index-batcher.ts';

/** After this long without reads, the leader may be hibernating. The first read goes to it, which renews its lease. */
const IDLE_MS = 2500;
/** The follower applies nothing while it syncs its log, so a slow disk must not delay a read for longer. */
const MAX_APPLY_WAIT_MS = 50;
/** After this many reads in a row that the follower could not serve, it is not tried for PAUSE_MS. */
const MAX_MISSES = 8;
const PAUSE_MS = 500;
/** The leader serves a read that takes the follower longer, because its disk may hang. */
const LOCAL_READ_LIMITS: CallLimits = { timeoutMs: CALL_TIMEOUT_MS };

export interface LocalFollowerOptions {
  readonly regionId: RegionId;
  readonly replica: LocalReplica;
  readonly batcher: ReadIndexBatcher;
  readonly stores: NodeStores;
  readonly clock: Clock;
  readonly timers: Timers;
}

interface SnapshotRead {
  readonly ts: Ts;
  readonly ranges: () => readonly KeyRange[];
  readonly run: () => unknown;
}

function rangeOfKey(key: Key): KeyRange {
  return { start: key, end: nextKey(key) };
}

/** Returns undefined for a call that needs the leader. */
function snapshotReadOf(replica: LocalReplica, method: RegionMethod, args: unknown): SnapshotRead | undefined {
  switch (method) {
    case 'get': {
      const [key, at] = args as RegionArguments<'get'>;
      return { ts: at.ts, ranges: () => [rangeOfKey(key)], run: () => replica.get(key, at, undefined) };
    }
    case 'batchGet': {
      const [keys, at] = args as RegionArguments<'batchGet'>;
      return { ts: at.ts, ranges: () => keys.map(rangeOfKey), run: () => replica.batchGet(keys, at, undefined) };
    }
    case 'scan': {
      const [range, at, limit, reverse] = args as RegionArguments<'scan'>;
      return { ts: at.ts, ranges: () => [range], run: () => replica.scan(range, at, limit, reverse, undefined) };
    }
    case 'scanRanges': {
      const [request] = args as RegionArguments<'scanRanges'>;
      if (request.lock !== undefined) return undefined;
      return { ts: request.at.ts, ranges: () => request.ranges, run: () => replica.scanRanges(request) };
    }
    case 'coprocessor': {
      const [request] = args as RegionArguments<'coprocessor'>;
      return { ts: request.at.ts, ranges: () => request.ranges, run: () => replica.coprocessor(request) };
    }
    default:
      return undefined;
  }
}

export class LocalFollower implements RegionCaller, RegionFastPaths {
  readonly replica: LocalReplica;
  readonly #options: LocalFollowerOptions;
  #usedAtMs = Number.NEGATIVE_INFINITY;
  #misses = 0;
  #pausedUntilMs: number | undefined;

  constructor(options: LocalFollowerOptions) {
    this.replica = options.replica;
    this.#options = options;
  }

  get isPaused(): boolean {
    if (this.#pausedUntilMs === undefined) return false;
    if (this.#options.clock.monotonicMs() >= this.#pausedUntilMs) this.#pausedUntilMs = undefined;
    return this.#pausedUntilMs !== undefined;
  }

  call<M extends RegionMethod>(
    storeId: StoreId,
    context: RequestContext,
    method: M,
    args: RegionArguments<M>,
    limits?: CallLimits,
  ): ValueOrPromise<RegionReply<M>> {
    const { stores, replica } = this.#options;
    const read = snapshotReadOf(replica, method, args);
    if (read === undefined) return stores.call(storeId, context, method, args, limits);
    const askLeader = (): ValueOrPromise<RegionReply<M>> => {
      if (++this.#misses >= MAX_MISSES) this.#pausedUntilMs = this.#options.clock.monotonicMs() + PAUSE_MS;
      return stores.call(storeId, context, method, args, limits);
    };
    return chain(this.#catchUp(context, read.ts), () => {
      if (!replica.canServe(read.ts, read.ranges)) return askLeader();
      this.#misses = 0;
      const reply = stores.callLocally(context, read.run, LOCAL_READ_LIMITS) as ValueOrPromise<RegionReply<M>>;
      return isPromise(reply) ? reply.catch((error: unknown) => (isBug(error) ? reply : askLeader())) : reply;
    });
  }

  /** Rejects if the leader's store is unreachable. */
  #catchUp(context: RequestContext, ts: Ts): ValueOrPromise<unknown> {
    const { replica, batcher } = this.#options;
    const idleMs = this.#noteRead();
    if (replica.hasReadIndex(ts)) return this.#untilApplied(ts);
    return idleMs > IDLE_MS ? undefined : batcher.fetch(context, ts).then(() => this.#untilApplied(ts));
  }

  #untilApplied(ts: Ts): ValueOrPromise<unknown> {
    const { replica, timers } = this.#options;
    const applying = replica.hasReadIndex(ts) && !replica.hasAppliedUpTo(ts) ? replica.untilApplied() : undefined;
    return applying && withTimeout(timers, MAX_APPLY_WAIT_MS, applying);
  }

  /** Returns the time since the previous read. */
  #noteRead(): number {
    const { regionId, replica, batcher, clock } = this.#options;
    const previousMs = this.#usedAtMs;
    this.#usedAtMs = clock.monotonicMs();
    batcher.noteRead(regionId, replica);
    return this.#usedAtMs - previousMs;
  }

  /** Callers take a region with fast paths for cheap, and read it key by key. */
  fastPathsOf(): RegionFastPaths | undefined {
    return this.#misses <= 1 && this.#options.clock.monotonicMs() - this.#usedAtMs <= IDLE_MS ? this : undefined;
  }

  borrowRanges(ranges: readonly KeyRange[], at: ReadTs, limit: number): BorrowedRanges | undefined {
    return this.#replicaFor(at, () => ranges)?.borrowRanges(ranges, at, limit);
  }

  borrowPage(range: KeyRange, at: ReadTs, limit: number, reverse: boolean): BorrowedPage | undefined {
    return this.#replicaFor(at, () => [range])?.borrowPage(range, at, limit, reverse);
  }

  borrowKeys(keys: KeySet, at: ReadTs, into: BorrowedPairs): boolean {
    const ranges = (): KeyRange[] => keys.positions.map((i) => rangeOfKey((keys.prefix + keys.suffixes[i]!) as Key));
    return this.#replicaFor(at, ranges)?.borrowKeys(keys, at, into) === true;
  }

  packCached(ranges: readonly KeyRange[], at: ReadTs, limit: number): PackedPairs | undefined {
    return this.#replicaFor(at, () => ranges)?.packCached(ranges, at, limit);
  }

  scanPacked(range: KeyRange, at: ReadTs, limit: number): ValueOrPromise<PackedScanPage | undefined> {
    return this.#replicaFor(at, () => [range])?.scanPacked(range, at, limit, undefined);
  }

  #replicaFor({ ts }: ReadTs, ranges: () => readonly KeyRange[]): LocalReplica | undefined {
    if (!this.replica.canServe(ts, ranges)) return undefined;
    this.#misses = 0;
    this.#noteRead();
    this.#options.stores.countLocalCall(this.#options.regionId);
    return this.replica;
  }
}
