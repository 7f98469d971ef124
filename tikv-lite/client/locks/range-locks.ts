/**
 * The range locks and write intents of one transaction: takes them region by region, keeps them alive, and has them
 * checked and released at the end. On stores without range locks the ranges are only recorded, and the check at the
 * commit is their only protection. On TiKV, the transaction first waits for those that are writing in them.
 */

import {
  type ActiveFeatures,
  chain,
  isPromise,
  type Key,
  type KeyRange,
  NO_TS,
  nextKey,
  reportIfBug,
  type Ts,
  type ValueOrPromise,
  withTimeout,
} from '../../../base/index.ts';
import { endOf, isWithin, rangeContains } from '../../kv/key-tree.ts';
import {
  type AttachedIntents,
  locksOfPage,
  type RangeLock,
  type RangeLockMode,
  type RangeRead,
} from '../../mvcc/range-lock.ts';
import type { RangeLockReply, RangeLockRequest, RegionService } from '../../txn/region-service.ts';
import type { RangesScan } from '../../txn/scan-ranges.ts';
import { MAX_CLEAN_UP_BACK_OFF_MS } from '../back-off.ts';
import { newBackOff } from '../client-context.ts';
import { keyFailure, regionFailure } from '../failures.ts';
import type { HeartBeatSender, TransactionStart } from '../heart-beats.ts';
import { forEachRangePart, splitAtRegion } from '../range-batches.ts';
import { inParallel, PARALLEL_REGIONS } from '../region-groups.ts';
import { type RangeLockOptions, TransactionError } from '../storage.ts';
import { FilteredReads } from '../tikv-locks/filtered-reads.ts';
import { RangeWaits } from '../tikv-locks/range-waits.ts';
import { HeldRanges } from './held-ranges.ts';
import type { WaitLimit } from './lock-waiter.ts';
import { type ValidationContext, validateReads } from './range-validation.ts';

/** A prewrite carries at most this many ranges to check. */
const MAX_READS_IN_PREWRITE = 256;
/** The maximum number of write intents in one request. */
const MAX_BATCH_INTENTS = 1024;
/** With this many repeated reads, all ranges are validated before the commit, so that the list can be emptied. */
const MAX_REPEATED_READS = 4096;
/** How long a rollback waits for a region that has not answered a scan, so that a killed statement ends promptly. */
const UNRESPONSIVE_REGION_RELEASE_TIMEOUT_MS = 250;
const NONE: readonly never[] = [];

type GrantedReply = Extract<RangeLockReply, { kind: 'locked' }>;

export interface RangeLocksDependencies extends ValidationContext {
  readonly transaction: TransactionStart & HeartBeatSender;
  readonly features: ActiveFeatures;
}

export class RangeLocks {
  readonly held = new HeldRanges();
  /** The feature 'combined-range-requests' is in use. */
  readonly combinesRequests: boolean;
  readonly #dependencies: RangeLocksDependencies;
  /** For each region that was asked, by its start key, a range that covers all requests. */
  readonly #requestedRanges = new Map<Key, KeyRange>();
  /** Committing its writes releases all that it holds, because that is only intents for those writes. */
  #holdsOnlyWriteIntents = true;
  #hasEnded = false;
  /** The intents that were registered with a row lock, before their keys were written. */
  #earlyIntents: readonly Key[] = NONE;
  /** The number of locking scans without a reply. Their regions may be unavailable. */
  #unansweredScans = 0;
  /** The regions to which commit requests are on their way, and the end of those requests. */
  #pendingRegionCommits: { readonly regions: readonly KeyRange[]; readonly finished: Promise<void> } | undefined;
  /** These two exist only on TiKV. */
  readonly #filtered: FilteredReads | undefined;
  readonly #waits: RangeWaits | undefined;
  /**
   * Reads of held ranges at other timestamps. Validation on TiKV compares values, so without these it would miss a change
   * that the transaction has seen and that was reverted before the commit.
   */
  #readsToRevalidate: RangeRead[] = [];

  constructor(parts: RangeLocksDependencies) {
    this.#dependencies = parts;
    const { context, transaction, waiter, areLocked, features } = parts;
    this.combinesRequests = areLocked && context.router.isRemote && features.has('combined-range-requests');
    this.#waits = context.isTikv ? new RangeWaits(context, transaction.startTs, waiter) : undefined;
    this.#filtered = context.isTikv ? new FilteredReads() : undefined;
  }

  /** See `TransactionRangeLocks.prefetch`. */
  prefetch(range: KeyRange, readTs: Ts): void {
    if (this.#waits === undefined || range.start >= endOf(range)) return;
    if (this.held.unchangedSinceTs({ range, mode: 'gap' }) === undefined && this.#filtered?.covers(range) !== true)
      this.#waits.prefetch(range, readTs);
  }

  /** See `TransactionRangeLocks.lock`. */
  lock(wanted: readonly RangeLock[], options: RangeLockOptions): ValueOrPromise<Ts | undefined> {
    const { readTs, isInstant = false } = options;
    const { areLocked, waiter } = this.#dependencies;
    if (this.#waits !== undefined) return this.#awaitWritersAndRecordLocks(this.#waits, wanted, options);
    let sinceTs = readTs;
    const missing: RangeLock[] = [];
    for (const lock of wanted) {
      if (lock.range.start >= endOf(lock.range)) continue;
      const held = this.held.unchangedSinceTs(lock);
      if (held === undefined) missing.push(lock);
      else if (held > sinceTs) sinceTs = held;
    }
    const locks = isInstant ? missing : this.held.escalated(missing);
    if (!areLocked) {
      if (!isInstant) for (const lock of locks) this.held.add(lock, readTs);
      return undefined;
    }
    if (!isInstant) this.#holdsOnlyWriteIntents = false;
    return this.#lockRemainingRanges(locks, options, waiter.waitLimit(options.waitTimeoutMs), sinceTs);
  }

  /** See `TransactionRangeLocks.lockingScan`. */
  lockingScan(range: KeyRange, mode: RangeLockMode): RangesScan | undefined {
    const { transaction } = this.#dependencies;
    const whole: RangeLock = { range, mode: 'gap' };
    if (!this.combinesRequests || this.held.isNearLimit || this.held.unchangedSinceTs(whole) !== undefined)
      return undefined;
    return async (region, request) => {
      if (this.#hasEnded) throw new TransactionError('aborted', 'the transaction has ended');
      this.#holdsOnlyWriteIntents = false;
      this.#recordRequestedRange(region, { locks: [whole], intents: NONE, expires: true });
      this.#unansweredScans++;
      const reply = await region.scanRanges({ ...request, lock: { startTs: transaction.startTs, mode } });
      this.#unansweredScans--;
      const [page] = reply.pages;
      if (this.#hasEnded) void this.release(NO_TS);
      else if (reply.isLocked === true && page !== undefined)
        for (const lock of locksOfPage(range, page.pairs, mode)) this.held.add(lock, request.at.ts);
      return reply;
    };
  }

  async #awaitWritersAndRecordLocks(
    waits: RangeWaits,
    wanted: readonly RangeLock[],
    { readTs, statementTs = readTs, waitTimeoutMs, isInstant = false, filter }: RangeLockOptions,
  ): Promise<Ts | undefined> {
    const locks = wanted.filter(({ range }) => range.start < endOf(range));
    const missing = locks.filter(({ range }) => this.held.unchangedSinceTs({ range, mode: 'gap' }) === undefined);
    // A range is waited for only once, because a busy one always has a writer.
    const awaited = missing.filter(({ range }) => this.#filtered?.covers(range) !== true);
    const hasWaited = await waits.waitForWriters(awaited, readTs, this.#dependencies.waiter.waitLimit(waitTimeoutMs));
    const ts = hasWaited ? await this.freshTs() : readTs;
    // The statement continues at the new timestamp only if what it has read so far is still the same.
    if (hasWaited) await this.#validateSince(statementTs, ts);
    if (!isInstant && (filter === undefined || this.#filtered?.add(locks, ts, filter) !== true)) {
      for (const { range } of locks)
        if (this.held.overlapsOtherTs(range, ts)) this.#readsToRevalidate.push({ range, sinceTs: ts });
      for (const lock of this.held.escalated(missing)) this.held.add(lock, ts);
      if (this.#readsToRevalidate.length >= MAX_REPEATED_READS) await this.#validateRepeatedReads();
    }
    return hasWaited ? ts : undefined;
  }

  async #validateRepeatedReads(): Promise<void> {
    try {
      await this.validate(await this.freshTs());
      this.#readsToRevalidate = [];
    } catch (error) {
      // A retry of the statement would not help, because earlier statements have read these ranges too.
      const isConflict = error instanceof TransactionError && error.kind === 'write-conflict';
      throw isConflict ? new TransactionError('aborted', error.message, error.key) : error;
    }
  }

  /**
   * Relies on keys that other readers have locked, in place of locking them. `lockedTs` is the newest for_update_ts of
   * those locks. Throws TransactionError 'write-conflict' if one of the keys has changed since `options.readTs`.
   */
  async joinSharedLocks(keys: readonly Key[], lockedTs: Ts, options: RangeLockOptions): Promise<void> {
    const ranges = [...new Set(keys)].sort().map((start) => ({ start, end: nextKey(start) }));
    const locks = ranges.map((range) => ({ range, mode: 'shared' as const }));
    if ((await this.lock(locks, options)) !== undefined)
      throw new TransactionError('write-conflict', 'another transaction was writing one of the keys', keys[0]);
    const reads = ranges.map((range) => ({ range, sinceTs: options.readTs }));
    if (lockedTs > options.readTs) await validateReads(this.#dependencies, reads, lockedTs);
  }

  /** See `TransactionRangeLocks.forgetSince`. */
  forgetSince(ts: Ts): void {
    if (this.#dependencies.areLocked) return;
    this.held.forgetSince(ts);
    this.#filtered?.forgetSince(ts);
    this.#readsToRevalidate = this.#readsToRevalidate.filter(({ sinceTs }) => sinceTs < ts);
  }

  /** `sinceTs` is the timestamp since which the locks before `locks` are unchanged. */
  #lockRemainingRanges(
    locks: readonly RangeLock[],
    options: RangeLockOptions,
    patience: WaitLimit,
    sinceTs: Ts,
  ): ValueOrPromise<Ts | undefined> {
    const { readTs, isInstant = false } = options;
    const [first] = locks;
    if (first === undefined) return sinceTs > readTs ? sinceTs : undefined;
    let batch = locks;
    let rest: readonly RangeLock[] = NONE;
    const reply = this.#sendLockRequest(first.range.start, patience, ({ range: region }) => {
      // The router of a single process may return a region that ends before the key, while a split is applied.
      [batch, rest] = rangeContains(region, first.range.start) ? splitAtRegion(locks, region) : [locks, NONE];
      return { locks: batch, intents: NONE, readTs: isInstant && !options.reportsChanges ? NO_TS : readTs, isInstant };
    });
    const unchangedSince = chain(reply, ({ mayHaveChanged }) => (mayHaveChanged ? this.freshTs() : readTs));
    return chain(unchangedSince, (ts) => {
      if (!isInstant) for (const lock of batch) this.held.add(lock, ts);
      return this.#lockRemainingRanges(rest, options, patience, ts > sinceTs ? ts : sinceTs);
    });
  }

  freshTs(): ValueOrPromise<Ts> {
    const ts = this.#dependencies.waiter.waitInterruptibly(this.#dependencies.context.oracle.getTs());
    return isPromise(ts) ? ts.catch((error: unknown) => Promise.reject(regionFailure(error))) : ts;
  }

  /** Registers write intents for keys in ascending order. */
  registerWriteIntents(keys: readonly Key[], patience: WaitLimit): ValueOrPromise<void> {
    const [first] = keys;
    if (first === undefined) return undefined;
    let count = 0;
    const reply = this.#sendLockRequest(first, patience, (region) => {
      for (count = 1; count < MAX_BATCH_INTENTS && count < keys.length && keys[count]! < endOf(region.range); ) count++;
      const attached = count < keys.length ? this.attachIntents(region, { keys: keys.slice(count) }) : undefined;
      return { locks: NONE, intents: keys.slice(0, count), readTs: NO_TS, isInstant: false, attached };
    });
    return chain(reply, ({ attachedCount = 0 }) =>
      this.registerWriteIntents(keys.slice(count + attachedCount), patience),
    );
  }

  /** Returns the leading intents that a request to `target` can carry, and records their regions for the release. */
  attachIntents(target: RegionService, { keys, expectedValue }: AttachedIntents): AttachedIntents | undefined {
    if (!this.#dependencies.features.has('attached-intents')) return undefined;
    const regions = this.#dependencies.context.intentAttacher?.regionsOnSameStore(target, keys) ?? NONE;
    if (regions.length === 0 || this.#hasEnded) return undefined;
    for (const [at, region] of regions.entries())
      this.#recordRequestedRange(region, { locks: NONE, intents: [keys[at]!], expires: true });
    return { keys: keys.slice(0, regions.length), expectedValue };
  }

  /** Records the intents that the reply to a row lock has confirmed. */
  setEarlyIntents(keys: readonly Key[]): void {
    if (this.#earlyIntents.length > 0) this.onWritesRolledBack();
    this.#earlyIntents = keys;
  }

  /** Returns the written keys that still need an intent, and forgets the early intents. */
  withoutEarlyIntents(written: readonly Key[]): readonly Key[] {
    const early = this.#earlyIntents;
    if (early.length === 0) return written;
    this.#earlyIntents = NONE;
    if (early.some((key) => !written.includes(key))) this.onWritesRolledBack();
    return written.filter((key) => !early.includes(key));
  }

  /** Writes were undone or may never be made, so the commit may not reach every region that has an intent. */
  onWritesRolledBack(): void {
    if (this.#requestedRanges.size > 0) this.#holdsOnlyWriteIntents = false;
  }

  /** Sends what `partIn` selects for the region of `key` until it is granted. */
  #sendLockRequest(
    key: Key,
    patience: WaitLimit,
    partIn: (region: RegionService) => Omit<RangeLockRequest, 'startTs' | 'expires'>,
  ): ValueOrPromise<Omit<GrantedReply, 'kind'>> {
    const { context, transaction, waiter } = this.#dependencies;
    let sent: RangeLockRequest | undefined;
    let attempts = 0;
    const reply = waiter.request<GrantedReply>({
      key,
      patience,
      send: (region, waitMs, keepsPlace) => {
        attempts++;
        sent = { startTs: transaction.startTs, expires: context.router.isRemote, keepsPlace, ...partIn(region) };
        if (!sent.isInstant) this.#recordRequestedRange(region, sent);
        return region.lockRanges(sent, waitMs);
      },
      modeAt: (at) => sent?.locks.find(({ range }) => rangeContains(range, at))?.mode ?? 'insert',
    });
    return chain(reply, (granted) => {
      if (this.#hasEnded) {
        void this.release(NO_TS);
        throw new TransactionError('aborted', 'the transaction ended while it waited for a lock', key);
      }
      if (granted?.kind === 'failed') throw keyFailure(granted.error);
      // An instant request that is repeated after a wait cannot know of that wait.
      const mayHaveChanged = granted?.mayHaveChanged === true || (attempts > 1 && sent?.isInstant === true);
      return { mayHaveChanged, attachedCount: granted?.attachedCount };
    });
  }

  #recordRequestedRange(
    region: RegionService,
    { locks, intents, expires }: Pick<RangeLockRequest, 'locks' | 'intents' | 'expires'>,
  ): void {
    const start = locks[0]?.range.start ?? intents[0]!;
    const end = locks.length > 0 ? locks.at(-1)!.range.end : nextKey(intents.at(-1)!);
    const known = this.#requestedRanges.get(region.range.start) ?? { start, end };
    this.#requestedRanges.set(region.range.start, {
      start: known.start < start ? known.start : start,
      end: endOf(known) > endOf({ start, end }) ? known.end : end,
    });
    // Locks on a store in another process need heartbeats.
    if (expires) this.#dependencies.context.heartBeats.add(this.#dependencies.transaction);
  }

  /** Renews the locks in every region. */
  keepAlive(): Promise<void> {
    const { startTs } = this.#dependencies.transaction;
    const request = { startTs, locks: NONE, intents: NONE, readTs: NO_TS, isInstant: false, expires: true };
    return this.#forEachRequestedRegion((region) => region.lockRanges(request, 0));
  }

  // The commit.

  /** In a single process no lock can be lost, so there is nothing to check. */
  get needsValidation(): boolean {
    const { context, areLocked } = this.#dependencies;
    return (this.held.size > 0 || this.#filtered?.isEmpty === false) && (context.router.isRemote || !areLocked);
  }

  /** Throws TransactionError if another transaction has changed a locked range by `commitTs`. */
  validate(commitTs: Ts): Promise<void> {
    return this.#validateSince(NO_TS, commitTs);
  }

  #validateSince(fromTs: Ts, ts: Ts): Promise<void> {
    const reads = [
      ...this.held.mergedReadRanges(),
      ...this.#readsToRevalidate,
      ...(this.#filtered?.reads() ?? []),
    ].filter(({ sinceTs }) => sinceTs >= fromTs);
    return validateReads(this.#dependencies, reads, ts);
  }

  /** Returns the ranges for the prewrites in `regions` to check, or undefined unless each of them can check them all. */
  readsForPrewrite(regions: readonly RegionService[]): readonly RangeRead[] | undefined {
    const { context, areLocked } = this.#dependencies;
    if (!areLocked || this.held.size > MAX_READS_IN_PREWRITE) return undefined;
    const reads = this.held.mergedReadRanges();
    const [first] = regions as [RegionService];
    if (regions.length === 1 && reads.every(({ range }) => isWithin(range, first.range))) return reads;
    const isBeside = (region: RegionService): boolean => region.leaderStoreId === first.leaderStoreId;
    if (!this.combinesRequests || !regions.every(isBeside)) return undefined;
    let parts = 0;
    for (const { range } of reads) {
      for (let { start } = range; start < endOf(range); ) {
        const region = context.router.locate(start);
        if (isPromise(region) || !isBeside(region) || ++parts > MAX_READS_IN_PREWRITE) return undefined;
        start = endOf(region.range);
      }
    }
    return reads;
  }

  /** Leaves the release of the locks in `regions` to commit requests, which report to `onRegionCommitted`. */
  deferReleaseToCommits(regions: readonly KeyRange[], finished: Promise<void>): void {
    if (this.combinesRequests) this.#pendingRegionCommits = { regions, finished };
  }

  /** A commit has released the locks in its region. */
  onRegionCommitted(region: KeyRange): void {
    for (const [start, range] of this.#requestedRanges)
      if (isWithin(range, region)) this.#requestedRanges.delete(start);
  }

  /** Releases what the commit has not. `commitTs` is NO_TS if nothing was written. A failure leaves locks that expire. */
  release(commitTs: Ts): ValueOrPromise<unknown> {
    this.#hasEnded = true;
    if (this.#earlyIntents.length > 0) this.onWritesRolledBack();
    if (this.#requestedRanges.size === 0 || (commitTs !== NO_TS && this.#holdsOnlyWriteIntents)) return undefined;
    const { context, transaction } = this.#dependencies;
    const expires = context.router.isRemote;
    const release = (region: RegionService, range: KeyRange): ValueOrPromise<void> =>
      region.releaseRanges({ startTs: transaction.startTs, commitTs, range, expires });
    if (!expires && this.#releaseLocally(release)) return undefined;
    const commits = this.#pendingRegionCommits;
    if (commits === undefined) {
      const released = this.#forEachRequestedRegion(release).catch(reportIfBug);
      if (this.#unansweredScans === 0) return released;
      return chain(
        context.background.run(() => released),
        () => withTimeout(context.timers, UNRESPONSIVE_REGION_RELEASE_TIMEOUT_MS, released),
      );
    }
    const isLeft = (range: KeyRange): boolean => commits.regions.some((region) => isWithin(range, region));
    // After a split, the commits may miss a part of their region.
    const missed = commits.finished.then(() => this.#forEachRequestedRegion(release, isLeft));
    return Promise.all([this.#forEachRequestedRegion(release, (range) => !isLeft(range)), missed]).catch(reportIfBug);
  }

  /** Returns whether all locks could be released without waiting. */
  #releaseLocally(release: (region: RegionService, range: KeyRange) => ValueOrPromise<void>): boolean {
    for (const range of this.#requestedRanges.values()) {
      const region = this.#dependencies.context.router.locate(range.start);
      if (isPromise(region) || !isWithin(range, region.range) || isPromise(release(region, range))) return false;
    }
    return true;
  }

  async #forEachRequestedRegion(
    step: (region: RegionService, range: KeyRange) => ValueOrPromise<unknown>,
    includes: (range: KeyRange) => boolean = () => true,
  ): Promise<void> {
    const { context } = this.#dependencies;
    await inParallel([...this.#requestedRanges.values()].filter(includes), PARALLEL_REGIONS, (range) =>
      forEachRangePart(context, range, newBackOff(context, MAX_CLEAN_UP_BACK_OFF_MS), step).catch(reportIfBug),
    );
  }
}
