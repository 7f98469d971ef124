/**
 * The transaction layer of a store: one `TransactionRegion` for each region that the store leads.
 *
 * It observes the store. A region that gains leadership loads its lock table and gets a fresh timestamp before it
 * serves. One that loses leadership is dropped with all its in-memory state. At a split, in-memory locks move
 * synchronously with their keys, and their waiters are redirected to the new region.
 */

import {
  assert,
  type Clock,
  type Key,
  MIN_KEY,
  NO_TS,
  partitionPoint,
  type RegionId,
  type TimerHandle,
  type Timers,
  type Ts,
  withResolvers,
  yieldNow,
} from '../../base/index.ts';
import type { TimestampOracle } from '../../pd/index.ts';
import { RegionError, type RegionKv, type RegionObserver } from '../raftstore/region-kv.ts';
import { ConcurrencyManager } from './concurrency-manager.ts';
import { DeadlockService, type DeadlockServiceOptions } from './deadlock-service.ts';
import { DeferredCommits } from './deferred-commits.ts';
import type { LockTable } from './lock-table.ts';
import type { LockWait } from './lock-waits.ts';
import { RangeWatches } from './range-watches.ts';
import { TransactionRegion } from './transaction-region.ts';

export interface RegionHostOptions {
  readonly timers: Timers;
  /** Measures how long requests have waited for locks. */
  readonly clock?: Clock | undefined;
  /** A new leader asks it once for a timestamp. */
  readonly oracle: TimestampOracle;
  /** False turns off all caches and shortcuts (see tikv-lite/README.md). The default is true. */
  readonly shortcuts?: boolean | undefined;
  /** For tests of the lock table. */
  readonly lockTable?: (() => LockTable) | undefined;
  /** Absent in a standalone store, where all waits are local. */
  readonly deadlocks?: ClusterDeadlocks | undefined;
}

/** How a store reaches the deadlock detector of its cluster. */
export type ClusterDeadlocks = Pick<DeadlockServiceOptions, 'storeId' | 'client' | 'findDetector'>;

/** The first term in which a region created by a split can have a leader. Its log begins in the previous term. */
const FIRST_TERM_AFTER_SPLIT = 6;
/** How long calls wait for a region that has a new leader here and does not serve yet. */
const START_LIMIT_MS = 1000;

interface PendingRegionStart {
  readonly over: Promise<void>;
  readonly end: () => void;
  readonly limit: TimerHandle;
}

export class RegionHost implements RegionObserver {
  readonly concurrency: ConcurrencyManager;
  readonly #watches = new RangeWatches((key) => this.regionAtOrBefore(key));
  readonly #options: RegionHostOptions;
  readonly #regions = new Map<RegionId, TransactionRegion>();
  /** The regions sorted by start key, rebuilt lazily after a change. */
  #sorted: readonly TransactionRegion[] | undefined;
  /** The starting regions that requests are waiting for. */
  readonly #pendingStarts = new Map<RegionId, PendingRegionStart>();

  constructor(options: RegionHostOptions) {
    this.#options = options;
    const { timers, clock, deadlocks } = options;
    this.concurrency = new ConcurrencyManager(clock);
    this.concurrency.deferredCommits = new DeferredCommits(timers);
    if (deadlocks === undefined) return;
    const detector = this.concurrency.deadlocks;
    const isDetector = (): boolean => this.regionAtOrBefore(MIN_KEY)?.range.start === MIN_KEY;
    this.concurrency.deadlockService = new DeadlockService({ ...deadlocks, timers, detector, isDetector });
  }

  get timers(): Timers {
    return this.#options.timers;
  }

  get hasFastPaths(): boolean {
    return this.#options.shortcuts !== false;
  }

  /** The service that handles the deadlock detection requests of other stores. */
  get deadlocks(): DeadlockService | undefined {
    return this.concurrency.deadlockService;
  }

  /** Sets the function that tells whether the client of a transaction is gone, so that its range locks are released. */
  watchClients(isAbandoned: (startTs: Ts) => boolean): void {
    this.concurrency.isAbandoned = isAbandoned;
  }

  get lockCount(): number {
    return this.regions.reduce((sum, region) => sum + region.lockCount, 0);
  }

  /** The lock waits in the regions led here. */
  get lockWaits(): readonly LockWait[] {
    return this.regions.flatMap((region) => region.waits.currentWaits());
  }

  /** The region, if this store leads it or is about to. */
  region(regionId: RegionId): TransactionRegion | undefined {
    return this.#regions.get(regionId);
  }

  /**
   * Resolves when a region led here serves, has ended, or has reached the time limit. Returns undefined if it already
   * serves.
   */
  untilStarted(regionId: RegionId): Promise<void> | undefined {
    if (this.#regions.get(regionId)?.lifecycle.isStarting === false) return undefined;
    let start = this.#pendingStarts.get(regionId);
    if (start === undefined) {
      const { promise: over, resolve: end } = withResolvers();
      start = { over, end, limit: this.#options.timers.after(START_LIMIT_MS, () => this.#onRegionStarted(regionId)) };
      this.#pendingStarts.set(regionId, start);
    }
    return start.over;
  }

  #onRegionStarted(regionId: RegionId): void {
    const start = this.#pendingStarts.get(regionId);
    this.#pendingStarts.delete(regionId);
    start?.limit.cancel();
    start?.end();
  }

  /** By start key. */
  get regions(): readonly TransactionRegion[] {
    this.#sorted ??= [...this.#regions.values()].sort((a, b) => (a.range.start < b.range.start ? -1 : 1));
    return this.#sorted;
  }

  /** The last region that begins at or before `key`; the caller checks whether it holds the key. */
  regionAtOrBefore(key: Key): TransactionRegion | undefined {
    const { regions } = this;
    if (regions.length <= 1) return regions[0];
    return regions[partitionPoint(1, regions.length, (at) => regions[at]!.range.start <= key) - 1];
  }

  /** Takes over regions that lead already. */
  adoptLeaderRegions(regions: readonly RegionKv[]): void {
    for (const kv of regions) if (!this.#regions.has(kv.regionId) && kv.isLeader) this.becameLeader(kv);
  }

  /** Yields to the event loop. */
  pause(): Promise<void> {
    return yieldNow(this.#options.timers);
  }

  /** Resolves when all regions led here serve. */
  async untilServing(): Promise<void> {
    for (const region of this.regions) await region.lifecycle.untilServing();
  }

  /** Ends all waits. */
  close(): void {
    this.concurrency.deferredCommits?.flush();
    for (const region of this.#regions.values()) region.lifecycle.close();
    this.deadlocks?.close();
  }

  becameLeader(kv: RegionKv): void {
    let region = this.#regions.get(kv.regionId);
    if (region === undefined) region = this.#open(kv);
    else if (kv.term !== FIRST_TERM_AFTER_SPLIT) region.lifecycle.dropInheritedLocks();
    // The replica reads only after this callback.
    const led = region;
    void Promise.resolve().then(() => led.lifecycle.onBecameLeader());
  }

  lostLeadership(regionId: RegionId): void {
    this.#closeRegion(regionId, 'not-leader', 'the region has another leader');
  }

  removed(regionId: RegionId): void {
    this.#closeRegion(regionId, 'region-not-found', 'the region is no longer on this store');
  }

  split(parent: RegionKv, parts: readonly RegionKv[]): void {
    const region = this.#regions.get(parent.regionId);
    if (region === undefined) return;
    const moved = region.lifecycle.shrink();
    for (const part of parts) {
      if (part.regionId === parent.regionId) continue;
      assert(!this.#regions.has(part.regionId), 'a split creates a region only once');
      this.#open(part).lifecycle.inherit(moved);
    }
  }

  merged(source: RegionId, target: RegionKv): void {
    const locks = this.#regions.get(source)?.lifecycle.mergedLocks;
    if (locks !== undefined) this.#regions.get(target.regionId)?.lifecycle.inherit(locks);
    this.#closeRegion(source, 'epoch-not-match', 'the region was merged into its neighbour');
    this.#sorted = undefined;
    this.#regions.get(target.regionId)?.lifecycle.reloadAfterMerge();
  }

  changed(): void {
    this.#sorted = undefined;
  }

  beforeReplicaRead(kv: RegionKv, readTs: Ts): Promise<void> | undefined {
    this.concurrency.maxTs.advance(readTs);
    return this.#regions.get(kv.regionId)?.pending.beforeReplicaRead(readTs);
  }

  /**
   * Returns the resolved ts of a region: nothing more will be committed at or below it, provided that this store still
   * leads the region. Returns NO_TS if it is unknown. `freshTs`, just obtained from PD, is its upper bound. The large
   * transactions in `except` may still commit below it.
   */
  resolvedTs(regionId: RegionId, freshTs: Ts, except?: ReadonlySet<Ts>): Ts {
    return this.#regions.get(regionId)?.pending.resolvedTs(freshTs, except) ?? NO_TS;
  }

  beforeHandover(kv: RegionKv): Promise<void> | undefined {
    this.concurrency.deferredCommits?.flush();
    return this.#regions.get(kv.regionId)?.lifecycle.persistLocks();
  }

  #open(kv: RegionKv): TransactionRegion {
    const settled = (): void => this.#onRegionStarted(kv.regionId);
    const region = new TransactionRegion({
      ...this.#options,
      kv,
      concurrency: this.concurrency,
      watches: this.#watches,
      locks: this.#options.lockTable?.(),
      settled,
    });
    this.#regions.set(kv.regionId, region);
    this.#sorted = undefined;
    return region;
  }

  #closeRegion(regionId: RegionId, kind: 'not-leader' | 'region-not-found' | 'epoch-not-match', message: string): void {
    const region = this.#regions.get(regionId);
    if (region === undefined) return;
    this.#regions.delete(regionId);
    this.#sorted = undefined;
    region.lifecycle.close(new RegionError(kind, regionId, message));
  }
}
