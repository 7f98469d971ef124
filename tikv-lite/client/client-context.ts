/** The dependencies that all parts of the transaction client share. */

import {
  type Clock,
  type InterruptibleWaits,
  MAX_TS,
  type Random,
  reportIfBug,
  type Timers,
  type Ts,
  type ValueOrPromise,
  withTimeout,
} from '../../base/index.ts';
import type { TimestampOracle } from '../../pd/index.ts';
import type { ActiveReads } from './active-reads.ts';
import { BackOff } from './back-off.ts';
import type { ClusterTime } from './cluster-time.ts';
import type { HeartBeats } from './heart-beats.ts';
import type { LockResolver } from './lock-resolver.ts';
import type { IntentAttacher } from './locks/intent-attacher.ts';
import type { RegionRouter } from './region-router.ts';
import { CALL_TIMEOUT_MS } from './remote-region.ts';
import type { RetryBudget } from './retry-budget.ts';
import { SafePointLease } from './safe-point-lease.ts';
import type { ReadOptions } from './storage.ts';
import type { StoreTraits } from './traits/store-traits.ts';

/** The outcomes of coprocessor requests since the start. */
export interface PushdownCounts {
  /** Pages of results that stores have computed. */
  evaluated: number;
  /** Times that the client evaluated a DAG itself, because a store refused it or could not take its parameters. */
  fallback: number;
}

export interface ClientContext {
  readonly router: RegionRouter;
  /** On a node, returns a router for snapshot reads of its own replicas, once all stores support them. */
  readonly localReadRouter?: ((ts: Ts) => RegionRouter | undefined) | undefined;
  /** Absent in a single process. */
  readonly intentAttacher?: IntentAttacher | undefined;
  readonly traits: StoreTraits;
  readonly pushdown: PushdownCounts;
  /** Transactions commit the order of their changes for the binlog (`order-records.ts`). */
  readonly recordsOrder: boolean;
  readonly oracle: TimestampOracle;
  readonly time: ClusterTime;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The source of jitter for retries. */
  readonly random?: Random | undefined;
  readonly resolver: LockResolver;
  readonly background: BackgroundWork;
  readonly heartBeats: HeartBeats;
  readonly garbage: SafePointLease;
  readonly active: ActiveReads;
  readonly retries: RetryBudget;
  /** Waits that KILL can interrupt. */
  readonly waits: InterruptibleWaits;
}

/** Returns a context that routes the reads of one snapshot according to the read options. */
export function contextForReads(context: ClientContext, ts: Ts, reads: ReadOptions | undefined): ClientContext {
  if (reads?.isWaitedFor === true) return { ...context, garbage: new SafePointLease() };
  if (reads === undefined) return context;
  let router: RegionRouter | undefined;
  if (reads.isStale === true || (reads.replicaRead ?? 'leader') !== 'leader')
    router = context.router.replicaReadRouter?.(reads);
  else if (reads.prefersLocal === true && ts !== MAX_TS) router = context.localReadRouter?.(ts);
  return router === undefined ? context : { ...context, router };
}

export function newBackOff(
  context: ClientContext,
  limitMs = context.traits.backOffLimitMs,
  checkInterrupted?: () => void,
): BackOff {
  const { timers, random, retries: budget } = context;
  return new BackOff({ timers, random, budget, limitMs, checkInterrupted });
}

/**
 * Returns the result of a fast path, or undefined if the store of this node takes too long, because its disk may hang.
 * The caller then sends an ordinary request, which can go to another store.
 */
export function fastPathResult<T>({ traits, timers }: ClientContext, result: Promise<T>): Promise<T | undefined> {
  return traits.isInProcess ? result : withTimeout(timers, CALL_TIMEOUT_MS, result);
}

/**
 * A bounded set of background tasks, such as commits of secondary keys. `drain` waits for them before the store closes.
 */
export class BackgroundWork {
  readonly #running = new Set<Promise<unknown>>();
  #lastLargeCleanup = Promise.resolve();

  /**
   * Runs `work` in the background, or returns its promise if the limit is reached. Errors are ignored, because leftover
   * locks are resolved later.
   */
  run(work: () => Promise<unknown>): ValueOrPromise<unknown> {
    const running = work().catch(reportIfBug);
    if (this.#running.size >= MAX_BACKGROUND_TASKS) return running;
    this.#running.add(running);
    void running.finally(() => this.#running.delete(running));
    return undefined;
  }

  /** Records the cleanup of a large transaction's locks, and returns the previous one. */
  followLargeCleanup(cleanup: Promise<void>): Promise<void> {
    const previous = this.#lastLargeCleanup;
    this.#lastLargeCleanup = cleanup;
    return previous;
  }

  async drain(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running);
  }
}

const MAX_BACKGROUND_TASKS = 256;
