/**
 * The range locks and write intents of one transaction: takes them region by region, keeps them alive, and has them
 * checked and released at the end. Only Shoal's stores have them.
 */

import {
  assert,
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
import { RangeMap, rangeOfSegment } from '../../kv/range-map.ts';
import type { Mutation } from '../../mvcc/commands/prewrite.ts';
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
import { type ClientContext, newBackOff } from '../client-context.ts';
import { keyFailure, throwIfFailed } from '../failures.ts';
import { forEachRangeBatch, forEachRangePart, splitAtRegion } from '../range-batches.ts';
import { inParallel, PARALLEL_REGIONS } from '../region-groups.ts';
import { type RangeLockOptions, TransactionError } from '../storage.ts';
import { HeldRanges } from './held-ranges.ts';
import type { LockOwner } from './key-locks.ts';
import type { WaitLimit } from './lock-waiter.ts';
import type { RangeLocks } from './range-locks.ts';

/** A prewrite carries at most this many ranges to check. */
const MAX_READS_IN_PREWRITE = 256;
/** The maximum number of write intents in one request. */
const MAX_BATCH_INTENTS = 1024;
/** How long a rollback waits for a region that has not answered a scan, so that a killed statement ends promptly. */
const UNRESPONSIVE_REGION_RELEASE_TIMEOUT_MS = 250;
const NONE: readonly never[] = [];

type GrantedReply = Extract<RangeLockReply, { kind: 'locked' }>;

export class StoreRangeLocks implements RangeLocks {
  readonly held = new HeldRanges();
  readonly combinesRequests: boolean;
  readonly #owner: LockOwner;
  /** For each region that was asked, by its start key, a range that covers all requests. */
  readonly #requestedRanges = new Map<Key, KeyRange>();
  /** Committing its writes releases all that it holds, because that is only intents for those writes. */
  #holdsOnlyWriteIntents = true;
  #hasEnded = false;
  /** The intents that were registered with a row lock, before their keys were written. */
  #earlyIntents: readonly Key[] = NONE;
  /** The written keys whose intents were granted, if the prewrites have to check them. */
  #announcedKeys: Set<Key> | undefined;
  /** The number of locking scans without a reply. Their regions may be unavailable. */
  #unansweredScans = 0;
  /** The regions to which commit requests are on their way, and the end of those requests. */
  #pendingRegionCommits: { readonly regions: readonly KeyRange[]; readonly finished: Promise<void> } | undefined;

  constructor(owner: LockOwner) {
    this.#owner = owner;
    this.combinesRequests = !owner.context.traits.isInProcess;
  }

  lock(wanted: readonly RangeLock[], options: RangeLockOptions): ValueOrPromise<Ts | undefined> {
    const { readTs, isInstant = false } = options;
    const { waiter } = this.#owner;
    let sinceTs = readTs;
    const missing: RangeLock[] = [];
    const areAllNew =
      wanted.length > 1 && !this.held.overlaps({ start: wanted[0]!.range.start, end: wanted.at(-1)!.range.end });
    for (const whole of wanted) {
      const lock = areAllNew ? whole : this.held.withoutHeldEnds(whole, readTs);
      if (lock.range.start >= endOf(lock.range)) continue;
      const held = areAllNew ? undefined : this.held.unchangedSinceTs(lock);
      if (held === undefined) missing.push(lock);
      else if (held > sinceTs) sinceTs = held;
    }
    const locks = isInstant ? missing : this.held.escalated(missing);
    if (!isInstant) this.#holdsOnlyWriteIntents = false;
    return this.#lockRemainingRanges(locks, options, waiter.waitLimit(options.waitTimeoutMs), sinceTs);
  }

  lockingScan(range: KeyRange, mode: RangeLockMode): RangesScan | undefined {
    const { transaction } = this.#owner;
    const whole: RangeLock = { range, mode: 'gap' };
    // A scan cannot name the locks that the transaction has in its range, so it would renew them if they were lost.
    if (!this.combinesRequests || this.held.isNearLimit || this.held.overlaps(range)) return undefined;
    return async (region, request) => {
      transaction.checkActive();
      this.#holdsOnlyWriteIntents = false;
      this.#recordRequestedRange(region, { locks: [whole], intents: NONE, expires: true });
      this.#unansweredScans++;
      const reply = await region.scanRanges({ ...request, lock: { startTs: transaction.startTs, mode } });
      this.#unansweredScans--;
      const [page] = reply.pages;
      if (this.#hasEnded) void this.release(NO_TS);
      // A killed statement abandons its scan. A commit that has begun since then was planned without this range.
      if (!transaction.isFinished && reply.isLocked === true && page !== undefined)
        for (const lock of locksOfPage(range, page.pairs, mode)) this.held.add(lock, request.at.ts);
      return reply;
    };
  }

  /** `sinceTs` is the timestamp since which the locks before `locks` are unchanged. */
  #lockRemainingRanges(
    locks: readonly RangeLock[],
    options: RangeLockOptions,
    waitLimit: WaitLimit,
    sinceTs: Ts,
  ): ValueOrPromise<Ts | undefined> {
    const { readTs, isInstant = false } = options;
    const [first] = locks;
    if (first === undefined) return sinceTs > readTs ? sinceTs : undefined;
    let batch = locks;
    let rest: readonly RangeLock[] = NONE;
    const reply = this.#sendLockRequest(first.range.start, waitLimit, ({ range: region }) => {
      // The router of a single process may return a region that ends before the key, while a split is applied.
      [batch, rest] = rangeContains(region, first.range.start) ? splitAtRegion(locks, region) : [locks, NONE];
      return {
        locks: batch,
        held: isInstant ? undefined : this.#heldWithin(batch),
        intents: NONE,
        readTs: isInstant && !options.reportsChanges ? NO_TS : readTs,
        isInstant,
      };
    });
    const unchangedSince = chain(reply, ({ mayHaveChanged }) =>
      mayHaveChanged ? this.#owner.waiter.freshTs() : readTs,
    );
    return chain(unchangedSince, (ts) => {
      this.#owner.transaction.checkActive();
      if (!isInstant) for (const lock of batch) this.held.add(lock, ts);
      return this.#lockRemainingRanges(rest, options, waitLimit, ts > sinceTs ? ts : sinceTs);
    });
  }

  #heldWithin(locks: readonly RangeLock[]): readonly RangeLock[] | undefined {
    const held = this.#checksHeldLocks ? this.held.within(locks) : NONE;
    return held.length === 0 ? undefined : held;
  }

  get #checksHeldLocks(): boolean {
    return this.#owner.context.traits.mayLoseLocks && this.#owner.checksHeldLocks;
  }

  announceWrites(keys: Key[], waitLimit: WaitLimit): ValueOrPromise<void> {
    const registered = this.registerWriteIntents(this.#withoutEarlyIntents(keys.sort()), waitLimit);
    if (!this.#checksHeldLocks) return registered;
    return chain(registered, () => {
      this.#announcedKeys ??= new Set();
      for (const key of keys) this.#announcedKeys.add(key);
    });
  }

  heldIntents(mutations: readonly Mutation[]): readonly number[] | undefined {
    if (this.#announcedKeys === undefined) return undefined;
    const indexes: number[] = [];
    for (let at = 0; at < mutations.length; at++) if (this.#announcedKeys.has(mutations[at]!.key)) indexes.push(at);
    return indexes.length === 0 ? undefined : indexes;
  }

  registerWriteIntents(keys: readonly Key[], waitLimit: WaitLimit): ValueOrPromise<void> {
    const [first] = keys;
    if (first === undefined) return undefined;
    let count = 0;
    const reply = this.#sendLockRequest(first, waitLimit, (region) => {
      for (count = 1; count < MAX_BATCH_INTENTS && count < keys.length && keys[count]! < endOf(region.range);) count++;
      const attached = count < keys.length ? this.attachIntents(region, { keys: keys.slice(count) }) : undefined;
      return { locks: NONE, intents: keys.slice(0, count), readTs: NO_TS, isInstant: false, attached };
    });
    return chain(reply, ({ attachedCount = 0 }) =>
      this.registerWriteIntents(keys.slice(count + attachedCount), waitLimit),
    );
  }

  attachIntents(target: RegionService, { keys, expectedValue }: AttachedIntents): AttachedIntents | undefined {
    const regions = this.#owner.context.intentAttacher?.regionsOnSameStore(target, keys) ?? NONE;
    if (regions.length === 0 || this.#hasEnded) return undefined;
    for (const [at, region] of regions.entries())
      this.#recordRequestedRange(region, { locks: NONE, intents: [keys[at]!], expires: true });
    return { keys: keys.slice(0, regions.length), expectedValue };
  }

  setEarlyIntents(keys: readonly Key[]): void {
    if (this.#earlyIntents.length > 0) this.onWritesRolledBack();
    this.#earlyIntents = keys;
  }

  /** Returns the written keys that still need an intent, and forgets the early intents. */
  #withoutEarlyIntents(written: readonly Key[]): readonly Key[] {
    const early = this.#earlyIntents;
    if (early.length === 0) return written;
    this.#earlyIntents = NONE;
    if (early.some((key) => !written.includes(key))) this.onWritesRolledBack();
    return written.filter((key) => !early.includes(key));
  }

  onWritesRolledBack(): void {
    if (this.#requestedRanges.size > 0) this.#holdsOnlyWriteIntents = false;
  }

  /** Sends what `partIn` selects for the region of `key` until it is granted. */
  #sendLockRequest(
    key: Key,
    waitLimit: WaitLimit,
    partIn: (region: RegionService) => Omit<RangeLockRequest, 'startTs' | 'expires'>,
  ): ValueOrPromise<Omit<GrantedReply, 'kind'>> {
    const { context, transaction, waiter } = this.#owner;
    let sent: RangeLockRequest | undefined;
    let attempts = 0;
    const reply = waiter.request<GrantedReply>({
      key,
      waitLimit,
      send: (region, waitMs, keepsPlace) => {
        attempts++;
        sent = { startTs: transaction.startTs, expires: context.traits.mayLoseLocks, keepsPlace, ...partIn(region) };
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
    if (expires) this.#owner.context.heartBeats.add(this.#owner.transaction);
  }

  keepAlive(): Promise<void> {
    return renewRangeLocks(this.#owner.context, this.#owner.transaction.startTs, [...this.#requestedRanges.values()]);
  }

  get rangesToPrepare(): readonly KeyRange[] | undefined {
    if (this.held.size === 0 || !this.#checksHeldLocks) return undefined;
    const ranges = new RangeMap<true>(() => true);
    for (const range of this.#requestedRanges.values()) ranges.update(range, () => true);
    return ranges.segments().map(rangeOfSegment);
  }

  // The commit.

  /** In a single process no lock can be lost, so there is nothing to check. */
  get needsValidation(): boolean {
    return this.held.size > 0 && this.#owner.context.traits.mayLoseLocks;
  }

  #reads(): readonly RangeRead[] {
    return this.#checksHeldLocks ? this.held.reads() : this.held.mergedReadRanges();
  }

  async validate(commitTs: Ts, prepares = false): Promise<void> {
    const { context, transaction, waiter } = this.#owner;
    const { startTs } = transaction;
    const reads = this.#reads();
    // Below the safe point, a deletion may have been garbage-collected.
    for (const { sinceTs } of reads) context.garbage.require(sinceTs);
    await forEachRangeBatch(
      context,
      reads,
      newBackOff(context, undefined, waiter.checkInterrupted),
      async (region, batch) =>
        throwIfFailed(await region.checkRanges({ startTs, commitTs, reads: batch, lockedKeys: [], prepares })),
    );
  }

  async validateKeyLocks(region: RegionService, lockedKeys: readonly Key[]): Promise<void> {
    const { startTs } = this.#owner.transaction;
    throwIfFailed(await region.checkRanges({ startTs, commitTs: NO_TS, reads: [], lockedKeys }));
  }

  readsForPrewrite(regions: readonly RegionService[]): readonly RangeRead[] | undefined {
    const { context } = this.#owner;
    if (this.held.size > MAX_READS_IN_PREWRITE) return undefined;
    const reads = this.#reads();
    const [first] = regions;
    assert(first !== undefined, 'a commit has a region');
    if (regions.length === 1 && reads.every(({ range }) => isWithin(range, first.range))) return reads;
    const isBeside = (region: RegionService): boolean => region.leaderStoreId === first.leaderStoreId;
    if (!this.combinesRequests || !regions.every(isBeside)) return undefined;
    let parts = 0;
    for (const { range } of reads) {
      for (let { start } = range; start < endOf(range);) {
        const region = context.router.locate(start);
        if (isPromise(region) || !isBeside(region) || ++parts > MAX_READS_IN_PREWRITE) return undefined;
        start = endOf(region.range);
      }
    }
    return reads;
  }

  deferReleaseToCommits(regions: readonly KeyRange[], finished: Promise<void>): void {
    if (this.combinesRequests) this.#pendingRegionCommits = { regions, finished };
  }

  onRegionCommitted(region: KeyRange): void {
    for (const [start, range] of this.#requestedRanges)
      if (isWithin(range, region)) this.#requestedRanges.delete(start);
  }

  release(commitTs: Ts): ValueOrPromise<unknown> {
    this.#hasEnded = true;
    if (this.#earlyIntents.length > 0) this.onWritesRolledBack();
    if (this.#requestedRanges.size === 0 || (commitTs !== NO_TS && this.#holdsOnlyWriteIntents)) return undefined;
    const { context, transaction } = this.#owner;
    const expires = context.traits.mayLoseLocks;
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
      const region = this.#owner.context.router.locate(range.start);
      if (isPromise(region) || !isWithin(range, region.range) || isPromise(release(region, range))) return false;
    }
    return true;
  }

  #forEachRequestedRegion(
    step: (region: RegionService, range: KeyRange) => ValueOrPromise<unknown>,
    includes: (range: KeyRange) => boolean = () => true,
  ): Promise<void> {
    return tryInEachRegion(this.#owner.context, [...this.#requestedRanges.values()].filter(includes), step);
  }
}

/** Sends a heartbeat for the range locks of a transaction to each region of the ranges. */
export function renewRangeLocks(context: ClientContext, startTs: Ts, ranges: readonly KeyRange[]): Promise<void> {
  const request = { startTs, locks: NONE, intents: NONE, readTs: NO_TS, isInstant: false, expires: true };
  return tryInEachRegion(context, ranges, (region) => region.lockRanges(request, 0));
}

async function tryInEachRegion(
  context: ClientContext,
  ranges: readonly KeyRange[],
  step: (region: RegionService, range: KeyRange) => ValueOrPromise<unknown>,
): Promise<void> {
  await inParallel(ranges, PARALLEL_REGIONS, (range) =>
    forEachRangePart(context, range, newBackOff(context, MAX_CLEAN_UP_BACK_OFF_MS), step).catch(reportIfBug),
  );
}
