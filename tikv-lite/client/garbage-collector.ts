/**
 * The coordinator of MVCC garbage collection (GC). Old versions and the key ranges of dropped tables are removed only
 * after the GC safe point has passed them.
 *
 * In a cluster, one process runs the rounds (`collector-election.ts`). Each GC round has these steps:
 * - It computes the new safe point as a fresh timestamp minus the GC life time. It does not use the local clock, which
 *   may be wrong.
 * - It lowers the safe point to the oldest active read of this process. In a cluster, PD lowers it further to the GC
 *   barriers (service safe points) of all other processes.
 * - Reads below the safe point are rejected from then on. In a cluster, the round waits until every gateway knows the
 *   new value.
 * - It resolves all locks that are older than the safe point. A prepared transaction keeps its locks, and is made to
 *   commit above the safe point. It reads nothing more, so it needs no old versions. On TiKV, the round stops instead.
 * - It commits the safe point to the store (`recorded-safe-point.ts`).
 * - A single-process server then removes the old versions itself. In a cluster, the round advances PD's GC safe point,
 *   and the stores remove them.
 */

import {
  assert,
  earlierTs,
  type KeyRange,
  MIN_KEY,
  maxOfTs,
  NO_TS,
  PeriodicTask,
  recoverWith,
  reportIfBug,
  type Ts,
} from '../../base/index.ts';
import type { PdClient } from '../../pd/index.ts';
import { endOf } from '../kv/key-tree.ts';
import { GcPass } from '../txn/gc-pass.ts';
import type { RegionService } from '../txn/region-service.ts';
import { BackOff } from './back-off.ts';
import type { ClientContext } from './client-context.ts';
import { CollectorElection } from './collector-election.ts';
import { isRetryable, mayTryAgain } from './failures.ts';
import { raiseRecordedSafePoint, readRecordedSafePoint } from './recorded-safe-point.ts';
import { inParallel, PARALLEL_REGIONS } from './region-groups.ts';
import { maxPossibleSafePoint, type Retention, readRetention } from './retention.ts';
import { scanAndResolveLocks } from './settle-locks.ts';
import type { GarbageCollection, Storage } from './storage.ts';

/** The retention applies until a setting is stored. */
export interface GcOptions extends Partial<Retention> {
  readonly intervalMs: number;
  /** Versions above it stay, however old they are, for a binlog or backup in this process; undefined: nothing is needed. */
  readonly neededAfter?: (() => Ts | undefined) | undefined;
  /** False on a SQL thread, which runs no rounds and only reports what its readers need. */
  readonly isCollector?: boolean;
  /** Makes the SQL threads reject reads below `wanted`, or below an earlier timestamp that they need. Returns that timestamp. */
  readonly advanceElsewhere?: ((wanted: Ts) => Promise<Ts>) | undefined;
  /** In one process: the PD that gets the safe point before a round, so that the change feed refuses what is gone. */
  readonly localPd?: Pick<PdClient, 'advanceTxnSafePoint' | 'getGcState'> | undefined;
}

export const GARBAGE_COLLECTION: GcOptions = { intervalMs: 60_000 };

/** The holder of a cluster's safe points. */
export interface SafePointAuthority {
  readonly pd: PdClient;
  /** The time until all reads below a new safe point have ended. */
  readonly graceMs: number;
  /** Yields the ranges of the regions that may have locks to resolve. */
  rangesToScan(safePoint: Ts): AsyncIterable<KeyRange>;
}

/** The total backoff for one region before it is skipped. */
const MAX_REGION_BACK_OFF_MS = 1000;
/** In a cluster, unavailable regions are visited this many times in a round, which outlasts an election on TiKV. */
const MAX_REGION_VISITS = 30;
/** Another process takes over after the time of this many rounds. */
const MISSED_ROUNDS_BEFORE_TAKEOVER = 2;
/** The number of regions that are located before their locks are resolved. */
const REGIONS_PER_BATCH = 256;

export class GarbageCollector implements GarbageCollection {
  readonly #context: ClientContext;
  /** Absent in one process, where the collector cleans by itself. */
  readonly #authority: SafePointAuthority | undefined;
  readonly #options: GcOptions | undefined;
  readonly #storage: Storage;
  readonly #listeners = new Set<(safePoint: Ts) => Promise<void>>();
  /** In a single process, all locks below this timestamp are resolved. */
  #collectedTs: Ts = NO_TS;
  readonly #periodicTask: PeriodicTask | undefined;
  readonly #election: CollectorElection | undefined;
  #runningGcRound: Promise<unknown> | undefined;
  /** Ends a pause. */
  #wake: (() => void) | undefined;
  #isClosed = false;

  constructor(context: ClientContext, storage: Storage, options?: GcOptions, authority?: SafePointAuthority) {
    this.#context = context;
    this.#storage = storage;
    this.#options = options;
    this.#authority = authority;
    if (options === undefined || options.isCollector === false) return;
    this.#election =
      authority && new CollectorElection(MISSED_ROUNDS_BEFORE_TAKEOVER * (options.intervalMs + authority.graceMs));
    const round = (): Promise<void> => this.#runRound();
    this.#periodicTask = new PeriodicTask({ timers: context.timers, intervalMs: options.intervalMs, round });
    this.#periodicTask.start();
  }

  pinMovingTs(position: () => Ts | undefined): () => void {
    return this.#context.active.pinMovingTs(position);
  }

  afterRound(listener: (safePoint: Ts) => Promise<void>): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  async safePoint(): Promise<Ts> {
    return this.#authority === undefined ? this.#collectedTs : (await this.#authority.pd.getGcState()).gcSafePoint;
  }

  async keepsChangesAfter(ts: Ts, { isHeld = false } = {}): Promise<boolean> {
    // A former single server has collected up to the transaction safe point, and left the GC safe point alone.
    const { txnSafePoint = NO_TS } = (await (this.#authority?.pd ?? this.#options?.localPd)?.getGcState()) ?? {};
    const known = [txnSafePoint, this.#collectedTs, await readRecordedSafePoint(this.#storage)].reduce(maxOfTs);
    if (known !== NO_TS || isHeld) return ts >= known;
    const retention = await readRetention(this.#storage, this.#options);
    return ts >= maxPossibleSafePoint(retention, await this.#context.oracle.getTs());
  }

  /** Returns the oldest timestamp that this process needs to stay readable. */
  async oldestRequiredTs(): Promise<Ts> {
    const { lifeMs, maxWaitMs } = await readRetention(this.#storage, this.#options);
    const now = await this.#context.oracle.getTs();
    const oldestAllowed = earlierTs(now, maxWaitMs);
    const { safePoint } = this.#context.garbage;
    // Readers that are too old or already rejected do not hold back the safe point.
    const reader = this.#context.active.oldestTsAtOrAfter(oldestAllowed > safePoint ? oldestAllowed : safePoint);
    let needed = earlierTs(now, lifeMs);
    for (const ts of [reader, this.#options?.neededAfter?.()]) if (ts !== undefined && ts < needed) needed = ts;
    return needed;
  }

  /** Runs one round. Rounds do not overlap. If a region stays unavailable, all garbage is left to the next round. */
  async collect(safePoint: Ts): Promise<number> {
    while (this.#runningGcRound !== undefined) await this.#runningGcRound;
    const round = this.#collect(safePoint);
    this.#runningGcRound = round.catch(reportIfBug);
    let removed: number;
    try {
      removed = await round;
    } finally {
      this.#runningGcRound = undefined;
    }
    await this.#callListeners();
    return removed;
  }

  /** Runs a round before the first periodic one, which a short-lived process would never reach. It never rejects. */
  runEarlyRound(): Promise<void> {
    return this.#runRound().catch(reportIfBug);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#periodicTask?.close();
    this.#wake?.();
    await this.#runningGcRound;
  }

  async #collect(wanted: Ts): Promise<number> {
    assert(wanted >= this.#context.garbage.safePoint, 'the safe point never goes back');
    const authority = this.#authority;
    if (authority === undefined) {
      this.#context.garbage.advance(wanted);
      const pd = this.#options?.localPd;
      // A full disk must not stop the round that frees it. Unlike PD, the store has space reserved for its record.
      await pd?.advanceTxnSafePoint(wanted).catch(reportIfBug);
      if (!(await this.#resolveAllLocks(wanted))) return 0;
      if (pd !== undefined && !(await this.#record(wanted))) return 0;
      this.#collectedTs = wanted;
      const pass = new GcPass(this.#context.timers, wanted, () => this.#isClosed);
      await this.#forEachRegion({ start: MIN_KEY }, (region) => pass.clean(region));
      return pass.removedRecords;
    }
    const safePoint = await authority.pd.advanceTxnSafePoint(wanted);
    this.#context.garbage.advance(safePoint);
    this.#election?.advancedTo(safePoint);
    // A barrier may have kept the safe point where it was.
    if ((await this.safePoint()) >= safePoint || this.#isClosed) return 0;
    await this.#pause(authority.graceMs);
    if (this.#isClosed) return 0;
    if (!(await this.#resolveAllLocks(safePoint))) return 0;
    if (this.#options === undefined || (await this.#record(safePoint)))
      await authority.pd.advanceGcSafePoint(safePoint);
    return 0;
  }

  /** Returns false if the store does not take the record, which leaves the garbage to the next round. */
  #record(safePoint: Ts): Promise<boolean> {
    return raiseRecordedSafePoint(this.#storage, safePoint).then(
      () => true,
      recoverWith(() => false),
    );
  }

  /**
   * Resolves locks before any region is cleaned: an old version in one region may be the only proof that a lock in
   * another is committed.
   */
  async #resolveAllLocks(safePoint: Ts): Promise<boolean> {
    const choice = { passesPrepared: this.#context.traits.keepsPreparedLocksBelowSafePoint, withPessimistic: true };
    let isResolved = true;
    const skipped: KeyRange[] = [];
    const resolve = async (region: RegionService): Promise<void> => {
      if (!(await scanAndResolveLocks(region, this.#context.resolver, safePoint, choice))) isResolved = false;
    };
    const visit = (ranges: readonly KeyRange[]): Promise<void> =>
      inParallel(ranges, PARALLEL_REGIONS, async (range) => {
        skipped.push(...(await this.#forEachRegion(range, resolve)));
      });
    const batch: KeyRange[] = [];
    for await (const range of this.#authority?.rangesToScan(safePoint) ?? [{ start: MIN_KEY }]) {
      if (this.#isClosed) break;
      if (batch.push(range) >= REGIONS_PER_BATCH) await visit(batch.splice(0));
    }
    await visit(batch);
    const maxVisits = this.#authority === undefined ? 1 : MAX_REGION_VISITS;
    for (let visits = 1; visits < maxVisits && skipped.length > 0; visits++) await visit(skipped.splice(0));
    return isResolved && skipped.length === 0 && !this.#isClosed;
  }

  /** Visits the regions of a range in turn. Returns the parts that it has skipped because they were unavailable. */
  async #forEachRegion(
    range: KeyRange,
    work: (region: RegionService) => Promise<unknown>,
  ): Promise<readonly KeyRange[]> {
    const skipped: KeyRange[] = [];
    let backOff: BackOff | undefined;
    for (let { start } = range; start < endOf(range) && !this.#isClosed;) {
      const region: RegionService = await this.#context.router.locate(start);
      const part = { start, end: region.range.end };
      try {
        await work(region);
      } catch (error) {
        if (!isRetryable(error)) throw error;
        this.#context.router.onRequestFailed(region, error);
        backOff ??= new BackOff({ timers: this.#context.timers, limitMs: MAX_REGION_BACK_OFF_MS });
        if (await mayTryAgain(error, backOff)) continue;
        skipped.push(part);
      }
      backOff = undefined;
      start = endOf(part);
    }
    return skipped;
  }

  async #runRound(): Promise<void> {
    let wanted = await this.oldestRequiredTs();
    const elsewhere = await this.#options?.advanceElsewhere?.(wanted);
    // A read may have begun here in the meantime.
    if (elsewhere !== undefined) wanted = await this.oldestRequiredTs();
    if (elsewhere !== undefined && elsewhere < wanted) wanted = elsewhere;
    const state = await this.#authority?.pd.getGcState();
    const isElected = state && this.#election?.isElected(state.txnSafePoint, wanted, this.#context.clock.monotonicMs());
    if (isElected !== false && wanted > this.#context.garbage.safePoint) await this.collect(wanted);
    else await this.#callListeners();
  }

  async #callListeners(): Promise<void> {
    if (this.#isClosed || this.#listeners.size === 0) return;
    const safePoint = await this.safePoint();
    if (safePoint !== NO_TS) for (const listener of this.#listeners) await listener(safePoint);
  }

  /** Waits, but returns early if the collector is closed. */
  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#context.timers.after(delayMs, resolve);
      this.#wake = () => {
        timer.cancel();
        resolve();
      };
    });
  }
}
