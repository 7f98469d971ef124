/**
 * One CDC subscription. Its ranges are split by region, and each part is registered with the region's leader. After a
 * region change, a leader change or a lost connection, the part is registered again from its resolved ts and duplicates
 * are skipped. The subscription's resolved ts is the minimum over all parts.
 */

import {
  isPromise,
  type KeyRange,
  type Logger,
  MAX_TS,
  messageOf,
  partitionPoint,
  type RegionId,
  recoverWith,
  reportIfBug,
  type StoreId,
  type TimerHandle,
  type Timers,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import type { Region } from '../../pd/index.ts';
import type { ShouldContinue } from '../client/settle-locks.ts';
import { endOf } from '../kv/key-tree.ts';
import { isIndexKey } from '../mvcc/index-keys.ts';
import type { PushedTransaction } from '../txn/pushed-transactions.ts';
import {
  ChangesCollectedError,
  type CommittedChange,
  type FeedRequest,
  type FeedStall,
  type FeedSubscription,
} from './change-feed.ts';
import { CommitRate } from './commit-rate.ts';
import { findResolvedTsStall } from './hold-up.ts';
import {
  BATCH_DELAY_MS,
  BUSY_REQUEST_DELAY_MS,
  FAILURES_BEFORE_WARNING,
  INDEXED_VERSIONS_PER_TURN,
  LEADER_RECHECK_MS,
  MAX_RESETS_PER_CHECK,
  MAX_RETRY_MS,
  MAX_UNBATCHED_REGIONS,
  REPEATED_RESET_DELAY_MS,
  RESOLVE_LOCKS_MS,
  STALL_CHECK_MS,
  STALL_CHECKS_BEFORE_RESET,
  WARNING_INTERVAL_MS,
} from './limits.ts';
import { PendingRows, PrewriteMemory } from './pending-rows.ts';
import type { FeedEvent, FeedRow, FeedStream, FeedSubscriber, OpenTransaction } from './region-feed.ts';
import {
  type BufferedChanges,
  joinedRange,
  leastResolvedTs,
  RegionSubscription,
  SubscribedRange,
} from './subscribed-range.ts';

/** A region with the store that is believed to lead it. */
export interface RegionWithLeaderStore {
  readonly region: Region;
  /** Its user keys. */
  readonly range: KeyRange;
  readonly storeId: StoreId;
}

/** Where regions are, and how their stores are reached. */
export interface FeedStores {
  /** Returns the regions that overlap the range and have a leader, in key order. */
  regionsIn(range: KeyRange): ValueOrPromise<readonly RegionWithLeaderStore[]>;
  connect(storeId: StoreId, subscriber: FeedSubscriber): FeedStream;
  /** Versions at or below it may be gone. */
  gcSafePoint(): ValueOrPromise<Ts>;
  /**
   * Resolves the locks of finished or dead transactions that started at or below `upTo`. Returns the live ones, each
   * with the timestamp above which it will commit.
   */
  settleLocks(range: KeyRange, upTo: Ts, isWanted: ShouldContinue): Promise<readonly PushedTransaction[]>;
  /** Set if the stores are TiKV. */
  readonly tikv?: TikvFeedStores | undefined;
  readonly logger?: Logger | undefined;
}

interface TikvFeedStores {
  /** The memory limit for a subscription's uncommitted prewrites. */
  readonly pendingBytes: number;
  /** Returns whether a transaction that started at or below `upTo` has a prewritten lock in the range. */
  hasLocks(range: KeyRange, upTo: Ts): Promise<boolean>;
}

interface ResolvedTsWaiter {
  readonly ts: Ts;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/** The new data in a batch of store events. */
interface ReceivedChanges {
  readonly changes: readonly CommittedChange[];
  /** Committed large transactions whose buffered changes are due. */
  readonly committed: readonly BufferedChanges[];
  /** Pending spill writes to wait for. */
  readonly written: readonly Promise<void>[];
}

const NO_REGION = 0 as RegionId;

export class Subscription implements FeedSubscription {
  readonly #request: FeedRequest;
  readonly #stores: FeedStores;
  readonly #timers: Timers;
  readonly #streams = new Map<StoreId, FeedStream>();
  readonly #subscriptionsByRequestId = new Map<number, RegionSubscription>();
  /** The parts that are waiting to be registered. */
  readonly #unregisteredRanges = new Set<SubscribedRange>();
  #rangesToLocate: SubscribedRange[] = [];
  #isLocatingRegions = false;
  #lastRequestId = 0;
  #resolvedTs: Ts;
  /** What had the least resolved ts when all parts were last compared. */
  #slowest: RegionSubscription | SubscribedRange | undefined;
  /** The greatest commit_ts that was handed over. */
  #deliveredTs: Ts;
  #waiters: ResolvedTsWaiter[] = [];
  #tsRequestTimer: TimerHandle | undefined;
  #tsRequestDelayMs = BATCH_DELAY_MS;
  /** How long a resolved ts has been requested in vain, since the last progress or comparison with PD. */
  #unansweredMs = 0;
  #isRecheckingLeaders = false;
  readonly #commitRate = new CommitRate();
  /** Set while the listener is processing changes. */
  #eventProcessing: Promise<void> | undefined;
  #closeReason: Error | undefined;
  /** Set for a while after a warning about failed registrations. */
  #warningThrottleTimer: TimerHandle | undefined;
  /** The next two are used only on TiKV. */
  readonly #prewriteMemory: PrewriteMemory | undefined;
  #stallTimer: TimerHandle | undefined;

  constructor(request: FeedRequest, stores: FeedStores, timers: Timers) {
    this.#request = request;
    this.#stores = stores;
    this.#timers = timers;
    this.#resolvedTs = request.after;
    this.#deliveredTs = request.after;
    for (const range of request.ranges) {
      const part = new SubscribedRange(range, NO_REGION, request.after);
      this.#unregisteredRanges.add(part);
      this.#rangesToLocate.push(part);
    }
    timers.nextTurn(() => this.#startLocatingRegions());
    if (stores.tikv === undefined) return;
    this.#prewriteMemory = new PrewriteMemory(stores.tikv.pendingBytes, request.temporaryFiles);
    this.#resolveStalledLocks();
  }

  get resolvedTs(): Ts {
    return this.#resolvedTs;
  }

  get holdUp(): FeedStall | undefined {
    return findResolvedTsStall(this.#resolvedTs, this.#unregisteredRanges, this.#subscriptionsByRequestId.values());
  }

  waitForResolvedTs(ts: Ts): Promise<void> {
    if (this.#closeReason !== undefined) return Promise.reject(this.#closeReason);
    if (this.#resolvedTs >= ts) return Promise.resolve();
    return new Promise((resolve, reject) => {
      this.#waiters.push({ ts, resolve, reject });
      this.#tsRequestDelayMs = BATCH_DELAY_MS;
      this.#tsRequestTimer?.cancel();
      this.#tsRequestTimer = undefined;
      this.#requestResolvedTs(ts);
    });
  }

  close(): void {
    this.#finish(new Error('the subscription is closed'));
  }

  #fail(error: unknown): void {
    if (this.#closeReason !== undefined) return;
    const reason = error instanceof Error ? error : new Error(String(error));
    this.#finish(reason);
    this.#request.failed(reason);
  }

  #finish(reason: Error): void {
    if (this.#closeReason !== undefined) return;
    this.#closeReason = reason;
    this.#tsRequestTimer?.cancel();
    this.#stallTimer?.cancel();
    this.#warningThrottleTimer?.cancel();
    for (const stream of this.#streams.values()) stream.close();
    for (const registered of this.#subscriptionsByRequestId.values()) registered.close();
    this.#subscriptionsByRequestId.clear();
    this.#unregisteredRanges.clear();
    for (const { reject } of this.#waiters.splice(0)) reject(reason);
  }

  // Registrations.

  #startLocatingRegions(): void {
    if (this.#isLocatingRegions || this.#closeReason !== undefined) return;
    this.#isLocatingRegions = true;
    this.#locateAllRegions().then(
      () => {
        this.#isLocatingRegions = false;
      },
      (error: unknown) => this.#fail(error),
    );
  }

  async #locateAllRegions(): Promise<void> {
    while (this.#rangesToLocate.length > 0 && this.#closeReason === undefined) {
      const parts = this.#rangesToLocate.splice(0).sort((a, b) => (a.range.start < b.range.start ? -1 : 1));
      const safePoint = await this.#safePoint();
      if (safePoint === undefined) {
        this.#retry(parts, 'PD does not respond');
        continue;
      }
      requireNotGarbageCollected(parts, safePoint);
      this.#applyWithheldTimestamps(parts);
      const runs = adjacentRuns(parts);
      // The regions of a failed store are scattered over the key space, and one scan finds them all.
      const isScattered = runs.length > MAX_UNBATCHED_REGIONS && this.#stores.tikv === undefined;
      for (const group of isScattered ? [runs] : runs.map((run) => [run])) {
        const found = this.#stores.regionsIn(joinedRange(group.flat()));
        const regions = isPromise(found) ? await found.catch(recoverWith(() => [])) : found;
        for (const run of group) this.#registerRun(run, overlapping(regions, joinedRange(run)));
      }
    }
  }

  /** Keeps the progress of registrations that ended before their initial scan was checked against the safe point. */
  #applyWithheldTimestamps(parts: readonly SubscribedRange[]): void {
    const advancing = parts.filter(({ withheldTs }) => withheldTs !== undefined);
    for (const part of advancing) {
      part.resolve(part.withheldTs!);
      part.withheldTs = undefined;
    }
    if (advancing.length > 0) void this.#handleEvents([]);
  }

  /** Returns undefined if the safe point is unavailable. */
  async #safePoint(): Promise<Ts | undefined> {
    try {
      return await this.#stores.gcSafePoint();
    } catch (error) {
      reportIfBug(error);
      return undefined;
    }
  }

  /** Registers adjacent parts. Ranges without a leader are retried later. */
  #registerRun(parts: readonly SubscribedRange[], regions: readonly RegionWithLeaderStore[]): void {
    const whole = joinedRange(parts);
    if (this.#closeReason !== undefined) return;
    for (const part of parts) this.#unregisteredRanges.delete(part);
    let { start } = whole;
    for (const region of regions) {
      this.#retryLeaderlessRange(parts, { start, end: region.range.start });
      const own = intersections(parts, region.range);
      if (own.length > 0) this.#indexAndRegister(region, own);
      start = region.range.end as typeof start;
      if (start === undefined) return;
    }
    this.#retryLeaderlessRange(parts, { start, end: whole.end });
  }

  #retryLeaderlessRange(parts: readonly SubscribedRange[], range: KeyRange): void {
    this.#retry(intersections(parts, range), 'PD knows no leader');
  }

  /** Parts that fail together are registered together. Otherwise each split would leave one more registration. */
  #retry(parts: readonly SubscribedRange[], reason: string, minDelayMs = 0): void {
    if (parts.length === 0) return;
    const failures = parts.reduce((least, part) => Math.min(least, part.failures), Number.POSITIVE_INFINITY);
    const delayMs = failures === 0 ? 0 : Math.min(MAX_RETRY_MS, BATCH_DELAY_MS * 2 ** (failures - 1));
    for (const part of parts) {
      this.#unregisteredRanges.add(part);
      part.failures++;
      part.lastFailure = reason;
      if (part.failures >= FAILURES_BEFORE_WARNING) this.#warn(part);
    }
    this.#timers.after(Math.max(delayMs, minDelayMs), () => {
      if (this.#closeReason !== undefined) return;
      for (const part of parts) this.#rangesToLocate.push(part);
      this.#timers.nextTurn(() => this.#startLocatingRegions());
    });
  }

  #warn({ regionId, failures, lastFailure: reason }: SubscribedRange): void {
    if (this.#warningThrottleTimer !== undefined) return;
    this.#warningThrottleTimer = this.#timers.after(WARNING_INTERVAL_MS, () => {
      this.#warningThrottleTimer = undefined;
    });
    this.#stores.logger?.warn(
      { regionId, failures, reason },
      'failed to subscribe to the changes of a region; will retry',
    );
  }

  /** Indexes the delivered versions in slices, because a large transaction leaves millions of them. */
  #indexAndRegister(region: RegionWithLeaderStore, parts: readonly SubscribedRange[]): void {
    if (this.#closeReason !== undefined) return;
    if (parts.every(({ delivered }) => delivered.extendIndex(INDEXED_VERSIONS_PER_TURN))) {
      for (const part of parts) this.#unregisteredRanges.delete(part);
      this.#register(region, parts);
    } else {
      for (const part of parts) this.#unregisteredRanges.add(part);
      this.#timers.nextTurn(() => this.#indexAndRegister(region, parts));
    }
  }

  #register({ region, range: regionRange, storeId }: RegionWithLeaderStore, parts: readonly SubscribedRange[]): void {
    const stream = this.#streams.get(storeId) ?? this.#connect(storeId);
    const requestId = ++this.#lastRequestId;
    const { regionId, epoch } = region;
    const pending = this.#prewriteMemory && new PendingRows(this.#prewriteMemory);
    for (const part of parts) part.onRegistered(regionId, pending !== undefined);
    this.#subscriptionsByRequestId.set(
      requestId,
      new RegionSubscription(requestId, { storeId, stream, regionRange }, parts, pending),
    );
    stream.register({
      requestId,
      regionId,
      epochVersion: epoch.version,
      range: joinedRange(parts),
      after: leastResolvedTs(parts),
      withoutIndexes: this.#request.withoutIndexes === true,
    });
  }

  #connect(storeId: StoreId): FeedStream {
    const stream = this.#stores.connect(storeId, {
      take: (events) => this.#handleEvents(events),
      onStreamLost: (error) => {
        if (this.#streams.get(storeId) !== stream) return;
        this.#streams.delete(storeId);
        const reason = `store ${storeId}: ${messageOf(error)}`;
        for (const registered of [...this.#subscriptionsByRequestId.values()])
          if (registered.stream === stream) this.#unregister(registered, reason);
      },
    });
    this.#streams.set(storeId, stream);
    return stream;
  }

  #unregister(registered: RegionSubscription, reason: string, minDelayMs = 0): void {
    this.#subscriptionsByRequestId.delete(registered.requestId);
    registered.close();
    const { parts, isVerified, pending, withheldTs } = registered;
    // On TiKV, rows below that timestamp may have been pending, and are discarded.
    if (!isVerified && pending === undefined) for (const part of parts) part.withheldTs = withheldTs;
    this.#retry(parts, reason, minDelayMs);
  }

  // Events from stores.

  /** Processes batches one at a time, whichever store they come from. */
  #handleEvents(events: readonly FeedEvent[]): ValueOrPromise<void> {
    if (this.#closeReason !== undefined) return undefined;
    if (this.#eventProcessing !== undefined) return this.#eventProcessing.then(() => this.#handleEvents(events));
    try {
      const received = this.#applyEvents(events);
      const taken = this.#deliverChanges(received);
      if (!isPromise(taken)) return this.#deliverResolvedTs();
      this.#eventProcessing = taken.then(
        () => {
          this.#eventProcessing = undefined;
          this.#deliverResolvedTs();
        },
        (error: unknown) => this.#fail(error),
      );
      return this.#eventProcessing;
    } catch (error) {
      this.#fail(error);
    }
  }

  #deliverChanges({ changes, committed, written }: ReceivedChanges): ValueOrPromise<void> {
    const taken = changes.length > 0 ? this.#request.listener.changes(changes) : undefined;
    if (committed.length === 0 && written.length === 0) return taken;
    return this.#deliverBuffered(committed, isPromise(taken) ? [...written, taken] : written);
  }

  async #deliverBuffered(committed: readonly BufferedChanges[], before: readonly Promise<void>[]): Promise<void> {
    try {
      await Promise.all(before);
      const { listener } = this.#request;
      for (const prewritten of committed)
        await prewritten.deliver((changes) => {
          if (this.#closeReason === undefined && changes.length > 0) return listener.changes(changes);
        }, this.#timers);
    } finally {
      for (const prewritten of committed) prewritten.close();
    }
  }

  /** Updates the registrations from the events, and returns the new data. */
  #applyEvents(events: readonly FeedEvent[]): ReceivedChanges {
    const changes: CommittedChange[] = [];
    const committed: BufferedChanges[] = [];
    const written: Promise<void>[] = [];
    const scanned: RegionSubscription[] = [];
    for (const event of events) {
      if (event.kind === 'resolved') {
        for (const requestId of event.requestIds) {
          const registered = this.#subscriptionsByRequestId.get(requestId);
          if (registered === undefined) continue;
          if (!registered.isVerified) {
            if (registered.isInitialized) registered.withheldTs = event.ts;
            continue;
          }
          committed.push(...registered.takeCommitted(event.ts));
          registered.resolve(event.ts);
        }
        continue;
      }
      const registered = this.#subscriptionsByRequestId.get(event.requestId);
      if (registered === undefined) continue;
      if (event.kind === 'changes') {
        for (const change of event.changes) {
          if (!registered.takes(change)) continue;
          changes.push(change);
          if (change.commitTs <= this.#deliveredTs) continue;
          this.#deliveredTs = change.commitTs;
          this.#commitRate.countCommit();
        }
      } else if (event.kind === 'rows') this.#handleFeedRows(registered, event.rows, changes);
      else if (event.kind === 'initialized') {
        registered.initialized();
        scanned.push(registered);
      } else if (event.kind === 'held-up') this.#onStalled(registered, event.transaction);
      else this.#unregister(registered, `store ${registered.storeId}: ${event.error.message}`);
    }
    if (scanned.length > 0) this.#checkScansAgainstGc(scanned);
    if (this.#prewriteMemory !== undefined) written.push(...this.#prewriteMemory.spillIfFull());
    return { changes, committed, written };
  }

  /** Appends the changes that TiKV's rows complete. TiKV also sends index entries, and may send keys outside the range. */
  #handleFeedRows(registered: RegionSubscription, rows: readonly FeedRow[], changes: CommittedChange[]): void {
    for (const row of rows) {
      if (!registered.follows(row.key) || (this.#request.withoutIndexes === true && isIndexKey(row.key))) continue;
      const change = registered.pending?.take(row);
      if (change !== undefined && registered.takes(change)) changes.push(change);
    }
  }

  /** An initial scan that garbage collection has overtaken may have missed changes, and no store would say so. */
  #checkScansAgainstGc(scanned: readonly RegionSubscription[]): void {
    this.#safePoint()
      .then((safePoint) => this.#checkScansAtSafePoint(scanned, safePoint))
      .catch((error: unknown) => this.#fail(error));
  }

  #checkScansAtSafePoint(scanned: readonly RegionSubscription[], safePoint: Ts | undefined): void {
    for (const registered of scanned) {
      const { requestId, parts, withheldTs } = registered;
      if (!this.#subscriptionsByRequestId.has(requestId)) continue;
      if (safePoint === undefined) {
        this.#timers.after(MAX_RETRY_MS, () => this.#checkScansAgainstGc([registered]));
        continue;
      }
      requireNotGarbageCollected(parts, safePoint);
      registered.isVerified = true;
      if (withheldTs !== undefined)
        void this.#handleEvents([{ kind: 'resolved', ts: withheldTs, requestIds: [requestId] }]);
    }
  }

  /**
   * Starts lock resolution for a transaction that holds a region back. A live one is waited for, and a dead one is
   * cleared.
   */
  #onStalled(registered: RegionSubscription, holder: OpenTransaction | undefined): void {
    registered.holder = holder;
    if (!registered.isSettling) this.#resolveLocks(registered);
  }

  #resolveLocks(registered: RegionSubscription): void {
    const { holder, regionRange, requestId } = registered;
    registered.isSettling = holder !== undefined;
    if (holder === undefined || this.#subscriptionsByRequestId.get(requestId) !== registered) return;
    const again = (): void => {
      this.#timers.after(RESOLVE_LOCKS_MS, () => this.#resolveLocks(registered));
    };
    const isWanted = (): boolean =>
      registered.holder?.startTs === holder.startTs && this.#subscriptionsByRequestId.has(requestId);
    this.#stores.settleLocks(regionRange, holder.startTs, isWanted).then((pushed) => {
      if (pushed.length > 0) for (const stream of this.#streams.values()) stream.notifyMinCommitTsPushed(pushed);
      again();
    }, again);
  }

  /**
   * Resolves the locks of dead transactions in the regions whose resolved ts has stopped, as TiCDC does. TiKV ignores a
   * pushed min_commit_ts, so a live transaction has to be waited for.
   */
  #resolveStalledLocks(): void {
    this.#stallTimer = this.#timers.after(STALL_CHECK_MS, () => this.#resolveStalledLocks());
    // While the listener applies backpressure, resolved timestamps wait in the streams.
    if (this.#eventProcessing !== undefined) return;
    let resets = 0;
    for (const registered of this.#subscriptionsByRequestId.values()) {
      const upTo = registered.stallingLocksMaxTs();
      registered.isStalled = upTo !== undefined;
      registered.stalledChecks = registered.isStalled ? registered.stalledChecks + 1 : 0;
      if (upTo === undefined || registered.isSettling) continue;
      registered.isSettling = true;
      const done = (): void => {
        registered.isSettling = false;
      };
      const isWanted = (): boolean => registered.isStalled && this.#subscriptionsByRequestId.has(registered.requestId);
      if (registered.stalledChecks >= STALL_CHECKS_BEFORE_RESET && resets++ < MAX_RESETS_PER_CHECK)
        void this.#resetUnlessLocked(registered, upTo).catch(reportIfBug).then(done);
      else this.#stores.settleLocks(registered.regionRange, upTo, isWanted).then(done, done);
    }
  }

  /** TiKV's feed can miss the removal of a lock, and then waits for it until the region is registered again. */
  async #resetUnlessLocked(registered: RegionSubscription, upTo: Ts): Promise<void> {
    const stalledTs = leastResolvedTs(registered.parts);
    registered.stalledChecks = 0;
    if (await this.#stores.tikv?.hasLocks(registered.regionRange, upTo)) return;
    const { requestId, parts, stream } = registered;
    if (!this.#subscriptionsByRequestId.has(requestId) || leastResolvedTs(parts) > stalledTs) return;
    const delayMs = parts.some(({ resetAtTs }) => resetAtTs === stalledTs) ? REPEATED_RESET_DELAY_MS : 0;
    for (const part of parts) part.resetAtTs = stalledTs;
    stream.deregister(requestId);
    this.#unregister(registered, 'its resolved ts stopped although the region has no old locks', delayMs);
    this.#warn(parts[0]!);
  }

  /** Compares all parts only if the slowest one has advanced or is gone. */
  #leastResolvedTs(): Ts {
    const slowest = this.#slowest;
    const isHeldBack =
      slowest instanceof RegionSubscription
        ? this.#subscriptionsByRequestId.has(slowest.requestId) && leastResolvedTs(slowest.parts) <= this.#resolvedTs
        : slowest !== undefined && this.#unregisteredRanges.has(slowest) && slowest.resolvedTs <= this.#resolvedTs;
    if (isHeldBack) return this.#resolvedTs;
    let least = MAX_TS;
    const consider = (candidate: RegionSubscription | SubscribedRange, ts: Ts): void => {
      if (ts > least) return;
      least = ts;
      this.#slowest = candidate;
    };
    for (const registered of this.#subscriptionsByRequestId.values())
      consider(registered, leastResolvedTs(registered.parts));
    for (const part of this.#unregisteredRanges) consider(part, part.resolvedTs);
    return least;
  }

  #deliverResolvedTs(): void {
    if (this.#closeReason !== undefined) return;
    const least = this.#leastResolvedTs();
    if (least > this.#resolvedTs && least !== MAX_TS) {
      this.#resolvedTs = least;
      this.#unansweredMs = 0;
      this.#tsRequestDelayMs = BATCH_DELAY_MS;
      this.#commitRate.advanceTo(least);
      this.#request.listener.resolved(least);
      const reached = this.#waiters.filter(({ ts }) => ts <= least);
      if (reached.length > 0) this.#waiters = this.#waiters.filter(({ ts }) => ts > least);
      for (const { resolve } of reached) resolve();
    }
    if (this.#deliveredTs > this.#resolvedTs || this.#waiters.length > 0) this.#scheduleTsRequest();
  }

  // Requests for an early resolved ts.

  /** Idle regions would otherwise send their resolved ts only every few seconds. */
  #scheduleTsRequest(): void {
    if (this.#tsRequestTimer !== undefined || this.#stores.tikv !== undefined) return;
    const wantedTs = this.#waiters.reduce((highest, { ts }) => (ts > highest ? ts : highest), this.#deliveredTs);
    // Busy stores advance by themselves within their batching delay.
    const isPatient = this.#waiters.length === 0 && this.#commitRate.isBusy && this.#streams.size > 1;
    this.#tsRequestTimer = this.#timers.after(this.#tsRequestDelayMs + (isPatient ? BUSY_REQUEST_DELAY_MS : 0), () => {
      this.#tsRequestTimer = undefined;
      this.#unansweredMs += this.#tsRequestDelayMs;
      this.#tsRequestDelayMs = Math.min(MAX_RETRY_MS, this.#tsRequestDelayMs * 2);
      if (this.#deliveredTs <= this.#resolvedTs && this.#waiters.length === 0) return;
      this.#requestResolvedTs(wantedTs);
      if (this.#unansweredMs >= LEADER_RECHECK_MS) this.#leaveFormerLeaders(wantedTs).catch(reportIfBug);
    });
  }

  /**
   * Registers the ranges that have not reached `ts` again if PD names another leader. A store whose disk hangs keeps its
   * streams open, but cannot process the election and so never reports it.
   */
  async #leaveFormerLeaders(ts: Ts): Promise<void> {
    this.#unansweredMs = 0;
    // While the listener applies backpressure, resolved timestamps wait in the streams.
    if (this.#isRecheckingLeaders || this.#eventProcessing !== undefined) return;
    const isLagging = ({ requestId, parts }: RegionSubscription): boolean =>
      this.#subscriptionsByRequestId.has(requestId) && leastResolvedTs(parts) < ts;
    const lagging = [...this.#subscriptionsByRequestId.values()].filter(isLagging);
    if (lagging.length === 0) return;
    lagging.sort((a, b) => (a.parts[0]!.range.start < b.parts[0]!.range.start ? -1 : 1));
    this.#isRecheckingLeaders = true;
    try {
      const regions = await this.#stores.regionsIn(joinedRange(lagging.flatMap(({ parts }) => parts)));
      for (const registered of lagging.filter(isLagging)) {
        const { requestId, parts, storeId, stream } = registered;
        if (overlapping(regions, joinedRange(parts)).every((region) => region.storeId === storeId)) continue;
        stream.deregister(requestId);
        this.#unregister(registered, `store ${storeId} has not reported that it lost the region`);
      }
    } finally {
      this.#isRecheckingLeaders = false;
    }
  }

  /** Asks the stores that have not reached `ts`. */
  #requestResolvedTs(ts: Ts): void {
    if (this.#stores.tikv !== undefined) return;
    const lagging = new Set<FeedStream>();
    for (const { stream, parts } of this.#subscriptionsByRequestId.values())
      if (!lagging.has(stream) && leastResolvedTs(parts) < ts) lagging.add(stream);
    for (const stream of lagging) stream.requestResolvedTs();
    this.#scheduleTsRequest();
  }
}

/** Throws ChangesCollectedError if the safe point has passed changes that one of the parts has not delivered. */
function requireNotGarbageCollected(parts: readonly SubscribedRange[], safePoint: Ts): void {
  const oldest = leastResolvedTs(parts);
  if (oldest < safePoint)
    throw new ChangesCollectedError(`changes after ${oldest} are gone: garbage was collected up to ${safePoint}`);
}

/** Returns what lies in `range` of the parts, which are disjoint and in key order. */
function intersections(parts: readonly SubscribedRange[], range: KeyRange): SubscribedRange[] {
  return overlapping(parts, range).flatMap((part) => part.intersect(range) ?? []);
}

function overlapping<T extends { readonly range: KeyRange }>(parts: readonly T[], range: KeyRange): readonly T[] {
  const from = partitionPoint(0, parts.length, (at) => endOf(parts[at]!.range) <= range.start);
  const end = partitionPoint(from, parts.length, (at) => parts[at]!.range.start < endOf(range));
  return parts.slice(from, end);
}

/** Splits parts in key order at the gaps between them. */
function adjacentRuns(parts: readonly SubscribedRange[]): readonly (readonly SubscribedRange[])[] {
  const runs: SubscribedRange[][] = [];
  for (const [at, part] of parts.entries()) {
    if (parts[at - 1]?.range.end === part.range.start) runs.at(-1)!.push(part);
    else runs.push([part]);
  }
  return runs;
}
