/**
 * The store client of a node, which has one store of the cluster in its own process. A request for that store is a
 * function call, and returns its result directly if it need not wait. The store checks it like any other request.
 *
 * Callers still get the two guarantees of a network call: a request fails after its timeout, and a series of requests
 * lets the event loop run, so that it cannot delay Raft's heartbeats.
 */

import {
  type Clock,
  GcFriendlySet,
  isBug,
  isPromise,
  type RegionId,
  type StoreId,
  type TimerHandle,
  type Timers,
  type ValueOrPromise,
  yieldNow,
} from '../../base/index.ts';
import { RegionError } from '../raftstore/region-kv.ts';
import {
  type CallLimits,
  type OwnStore,
  type RegionArguments,
  type RegionMethod,
  type RegionReply,
  type RequestContext,
  type StoreClient,
  StoreUnreachableError,
} from '../txn/kv-service.ts';
import type { RegionFastPaths } from '../txn/region-service.ts';

/** The interval of the timer that runs while there are local calls. */
const DEADLINE_CHECK_INTERVAL_MS = 25;
/** If the timer is this late, the event loop is blocked, and local calls yield first. */
const MAX_EVENT_LOOP_LAG_MS = 25;
/** The calls are counted in windows of this length. */
const CALL_COUNT_WINDOW_MS = 1000;
/** Background tasks make fewer remote calls than this in a window. */
const FEW_REMOTE_CALLS = 16;
const MIN_LOCAL_CALL_RATIO = 8;

interface PendingCall {
  readonly deadlineMs: number;
  readonly reject: (error: unknown) => void;
  isOverdue: boolean;
}

export interface NodeStoresOptions {
  readonly own: OwnStore;
  /** The client for the other stores. */
  readonly stores: StoreClient;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** As over the network, a failure of the store, such as a read error, is retried, because another store may take over. */
function toRetryableRegionError(error: unknown, { regionId }: RequestContext): unknown {
  if (error instanceof RegionError || isBug(error)) return error;
  return new RegionError('server-is-busy', regionId, error instanceof Error ? error.message : String(error));
}

export class NodeStores implements StoreClient {
  /** The numbers of calls since the start. */
  readonly calls = { local: 0, remote: 0 };
  readonly #localStore: OwnStore;
  readonly #remoteStores: StoreClient;
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #pending = new GcFriendlySet<PendingCall>();
  /** The number of calls that have timed out, and to which the store has still not replied. */
  #overdueCalls = 0;
  #timer: TimerHandle | undefined;
  #yieldsAfterMs = 0;
  /** The numbers of calls at the start of the current window and of the one before it. */
  #currentCallCounts = { local: 0, remote: 0, atMs: Number.NEGATIVE_INFINITY };
  #previousCallCounts = this.#currentCallCounts;

  constructor({ own, stores, clock, timers }: NodeStoresOptions) {
    this.#localStore = own;
    this.#remoteStores = stores;
    this.#clock = clock;
    this.#timers = timers;
  }

  call<M extends RegionMethod>(
    storeId: StoreId,
    context: RequestContext,
    method: M,
    args: RegionArguments<M>,
    limits?: CallLimits,
  ): ValueOrPromise<RegionReply<M>> {
    if (storeId === this.#localStore.storeId)
      return this.callLocally(context, () => this.#localStore.call(context, method, args), limits);
    if (method !== 'readIndexes') this.#countDemand(context);
    this.calls.remote++;
    return this.#remoteStores.call(storeId, context, method, args, limits);
  }

  #countDemand({ regionId, replicaRead, staleRead }: RequestContext): void {
    if (replicaRead !== true && staleRead !== true) this.#localStore.activity?.countGatewayRequest(regionId);
  }

  /** Runs a request to the store of this node. */
  callLocally<T>(context: RequestContext, run: () => ValueOrPromise<T>, limits?: CallLimits): ValueOrPromise<T> {
    this.#countDemand(context);
    this.calls.local++;
    const nowMs = this.#clock.monotonicMs();
    if (this.#timer === undefined) this.#startTimer(nowMs);
    let reply: ValueOrPromise<T>;
    try {
      reply = nowMs > this.#yieldsAfterMs ? yieldNow(this.#timers).then(run) : run();
    } catch (error) {
      return Promise.reject(toRetryableRegionError(error, context));
    }
    if (!isPromise(reply)) return reply;
    return this.#withDeadline(reply, context, nowMs + (limits?.timeoutMs ?? Number.POSITIVE_INFINITY));
  }

  fastPathsOf(context: RequestContext): RegionFastPaths | undefined {
    const shortcuts = this.#localStore.findServingRegion(context)?.shortcuts;
    if (shortcuts !== undefined) this.countLocalCall(context.regionId);
    return shortcuts;
  }

  /** Counts the use of a fast path. */
  countLocalCall(regionId: RegionId): void {
    this.calls.local++;
    this.#localStore.activity?.countGatewayRequest(regionId);
  }

  /** A statement that goes row by row through remote regions turns this off after a few rows. */
  get areCallsLocal(): boolean {
    const atMs = this.#clock.monotonicMs();
    if (atMs - this.#currentCallCounts.atMs >= CALL_COUNT_WINDOW_MS) {
      this.#previousCallCounts = this.#currentCallCounts;
      this.#currentCallCounts = { ...this.calls, atMs };
    }
    const remote = this.calls.remote - this.#previousCallCounts.remote;
    return (
      remote < FEW_REMOTE_CALLS && this.calls.local - this.#previousCallCounts.local > MIN_LOCAL_CALL_RATIO * remote
    );
  }

  isReachable(storeId: StoreId): boolean {
    if (storeId === this.#localStore.storeId) return !this.isLocalStoreHanging;
    return this.#remoteStores.isReachable?.(storeId) === true;
  }

  get isLocalStoreHanging(): boolean {
    return this.#overdueCalls > 0;
  }

  /** Does not close the client for the other stores. */
  close(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#expireOverdueCalls(Number.POSITIVE_INFINITY);
    return Promise.resolve();
  }

  /** A write to a store whose disk hangs would otherwise never end, although another store has taken over. */
  #withDeadline<T>(reply: Promise<T>, context: RequestContext, deadlineMs: number): Promise<T> {
    return new Promise((resolve, reject) => {
      const call = { deadlineMs, reject, isOverdue: false };
      this.#pending.add(call);
      reply.then(
        (value) => {
          this.#onReply(call);
          resolve(value);
        },
        (error: unknown) => {
          this.#onReply(call);
          reject(toRetryableRegionError(error, context));
        },
      );
    });
  }

  #onReply(call: PendingCall): void {
    if (call.isOverdue) this.#overdueCalls--;
    this.#pending.delete(call);
  }

  #startTimer(nowMs: number): void {
    this.#yieldsAfterMs = nowMs + DEADLINE_CHECK_INTERVAL_MS + MAX_EVENT_LOOP_LAG_MS;
    this.#timer = this.#timers.after(DEADLINE_CHECK_INTERVAL_MS, () => {
      const firedMs = this.#clock.monotonicMs();
      this.#timer = undefined;
      this.#expireOverdueCalls(firedMs);
      if (this.#pending.size > 0) this.#startTimer(firedMs);
    });
  }

  #expireOverdueCalls(nowMs: number): void {
    const { storeId } = this.#localStore;
    for (const call of [...this.#pending].filter(({ deadlineMs }) => deadlineMs <= nowMs)) {
      this.#pending.delete(call);
      call.isOverdue = true;
      this.#overdueCalls++;
      call.reject(new StoreUnreachableError(storeId, `store ${storeId} of this node did not respond in time`, true));
    }
  }
}
