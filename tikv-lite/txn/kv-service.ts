/**
 * The interfaces of a store's transactional service, for the server and the client. Over the network a call is one
 * command of tikvpb.Tikv; the simulator delivers the same call with delays and losses.
 */

import type { Key, KeyRange, RegionId, StoreId, Ts, ValueOrPromise } from '../../base/index.ts';
import type { PeerDescriptor, RegionEpoch } from '../../pd/index.ts';
import type { TikvDialect } from '../coprocessor/pushable.ts';
import type { RegionKv } from '../raftstore/region-kv.ts';
import type { ActivityMeter } from './activity-meter.ts';
import type { LocalReplica } from './local-replica.ts';
import type { ReadIndexesRequest, RegionReadIndex } from './read-indexes.ts';
import type { RegionFastPaths, RegionService } from './region-service.ts';

/** Which replica of which region the caller believes it talks to (kvrpcpb's Context). */
export interface RequestContext {
  readonly regionId: RegionId;
  readonly epoch: RegionEpoch;
  readonly peer: PeerDescriptor;
  /** When known: refused with 'stale-command' if the replica's term is more than one ahead. */
  readonly term?: number | undefined;
  /** A follower may serve the read after it gets a read index from the leader. */
  readonly replicaRead?: boolean | undefined;
  /** Any replica whose safe_ts has reached the read timestamp may serve the read. */
  readonly staleRead?: boolean | undefined;
  /** TiKV accepts the write even if its disk is almost full. */
  readonly isAllowedOnAlmostFull?: boolean | undefined;
  /** The caller's span; see `Tracer`. */
  readonly traceParent?: Uint8Array | undefined;
}

/** The commands that can be sent over the network. */
interface Commands extends Omit<RegionService, 'range' | 'shortcuts' | 'leaderStoreId'> {
  /** Concerns the whole store, whatever region the context names. */
  readIndexes(request: ReadIndexesRequest): readonly RegionReadIndex[];
  /** Also concerns the whole store. */
  lockFreeRanges(safePoint: Ts): readonly KeyRange[];
}

export type RegionMethod = keyof Commands;
export type RegionArguments<M extends RegionMethod> = Parameters<Commands[M]>;
export type RegionReply<M extends RegionMethod> = Awaited<ReturnType<Commands[M]>>;

/** The server's side: one per store. */
export interface KvService {
  /**
   * Checks the context in TiKV's order (store, region, peer, leader, initialised, term, epoch, keys) and carries the call
   * out. Rejects with RegionError.
   */
  handle<M extends RegionMethod>(context: RequestContext, method: M, args: RegionArguments<M>): Promise<RegionReply<M>>;
  /** Returns the replica that the context names. Throws RegionError if it is not here or the context is stale. */
  requireReplica(context: RequestContext): RegionKv;
  /** Like `requireReplica`, on a leader that regains its lease first if that ran out. Rejects with RegionError. */
  requireLeader(context: RequestContext): Promise<RegionKv>;
}

/** The service of a store, as a client in the same process sees it. */
export interface OwnStore {
  readonly storeId: StoreId;
  /** Counts the client's requests for the store's heartbeats. */
  readonly activity?: Pick<ActivityMeter, 'countGatewayRequest'> | undefined;
  /** Like `KvService.handle`, but returns the reply or throws the error directly if it need not wait. */
  call<M extends RegionMethod>(
    context: RequestContext,
    method: M,
    args: RegionArguments<M>,
  ): ValueOrPromise<RegionReply<M>>;
  /** Returns the region if the context is current and names a leader of this store that can serve without waiting. */
  findServingRegion(context: RequestContext): RegionService | undefined;
  /** Returns undefined unless the store has a replica with this range. */
  openLocalReplica?(regionId: RegionId, epoch: RegionEpoch): LocalReplica | undefined;
  /** Returns the newest value in the store's replica if it can be read at once. It may be out of date, so it is only a hint. */
  peek?(key: Key): Uint8Array | undefined;
}

export interface CallLimits {
  readonly timeoutMs?: number;
  /** For a scan or a batch get: the transport may drop a larger response, and rejects with ReplyTooLargeError then. */
  readonly maxReplyBytes?: number | undefined;
}

/** The client's side: one per process, for all stores. */
export interface StoreClient {
  /** Without it, nothing is pushed down to TiKV. */
  readonly tikvDialect?: TikvDialect | undefined;
  /** Rejects with the store's RegionError, or with StoreUnreachableError. */
  call<M extends RegionMethod>(
    storeId: StoreId,
    context: RequestContext,
    method: M,
    args: RegionArguments<M>,
    options?: CallLimits,
  ): ValueOrPromise<RegionReply<M>>;
  /** Returns the shortcuts of a region that this process serves. Absent if the process has no store. */
  fastPathsOf?(context: RequestContext): RegionFastPaths | undefined;
  /** Present if this thread reads the stores' memory, so that only locks and writes need a message. See `OwnStore.peek`. */
  peek?(key: Key): Uint8Array | undefined;
  /** Whether nearly all recent calls went to the store of this process. */
  readonly areCallsLocal?: boolean;
  /**
   * Returns whether there is a connection to the store, and starts to reconnect if there is none. It is meant for
   * stores that were unreachable. Absent if the transport cannot know before the next call.
   */
  isReachable?(storeId: StoreId): boolean;
  /**
   * Sends a keep-alive. It is called once a second while transactions hold locks, so that stores keep those locks.
   * Returns whether a connection broke since the last call, in which case each transaction must send a heartbeat.
   */
  sendKeepAlive?(): boolean;
  close(): Promise<void>;
}

export class ReplyTooLargeError extends Error {
  override readonly name = 'ReplyTooLargeError';
}

export class StoreUnreachableError extends Error {
  override readonly name = 'StoreUnreachableError';
  readonly storeId: StoreId;
  /** False only when the request certainly never reached the store. */
  readonly mayHaveRun: boolean;
  constructor(storeId: StoreId, message: string, mayHaveRun: boolean) {
    super(message);
    this.storeId = storeId;
    this.mayHaveRun = mayHaveRun;
  }
}
