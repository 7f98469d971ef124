/**
 * The transaction scheduler of one region on its leader. It passes requests to the pure functions in `mvcc/`, owns the
 * lock table, and decides when the region may serve requests. Pessimistic locks and lock waits are in
 * `leader-locks.ts`, and range locks in `leader-range-locks.ts`.
 *
 * Snapshot isolation depends on the following order. A read (`leader-reads.ts`) first raises max_ts, then checks the
 * lock table, and then reads the data. A prewrite (`leader-writes.ts`) computes its min_commit_ts and adds its locks to
 * the lock table in one synchronous step, before it is proposed. A read therefore either sees the lock or has a
 * timestamp below the commit_ts.
 *
 * A region may split or merge while commands run. Every command checks its keys at the start, and checks the epoch
 * version after each wait. It fails with 'epoch-not-match' instead of acting on keys that have moved.
 */

import {
  chain,
  isPromise,
  type Key,
  type KeyRange,
  type KvPair,
  MAX_TS,
  NO_TS,
  type RegionId,
  type TableId,
  type Timers,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import { type FixedWidthPairs, recordRange } from '../../engine/index.ts';
import type { TimestampOracle } from '../../pd/index.ts';
import type { CoprocessorRequest } from '../coprocessor/request.ts';
import { rangeContains } from '../kv/key-tree.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import type { PackedPairs } from '../kv/packed-pairs.ts';
import type { Changes } from '../mvcc/changes.ts';
import { checkSecondaryLocks } from '../mvcc/commands/check-secondary-locks.ts';
import { type CheckTxnStatusRequest, checkTxnStatus } from '../mvcc/commands/check-txn-status.ts';
import { type CommandResult, type CommitRequest, commit } from '../mvcc/commands/commit.ts';
import { type FlushRequest, prewriteOfFlush } from '../mvcc/commands/flush.ts';
import { type IngestRequest, ingest, ingestEven } from '../mvcc/commands/ingest.ts';
import {
  type PessimisticLockRequest,
  type TxnHeartBeatRequest,
  txnHeartBeat,
} from '../mvcc/commands/pessimistic-lock.ts';
import type { PessimisticLockAllRequest } from '../mvcc/commands/pessimistic-lock-all.ts';
import { keysLookedAt, type PrewriteRequest, type PrewriteResult, prewrite } from '../mvcc/commands/prewrite.ts';
import { type ResolveLockRequest, resolveLock } from '../mvcc/commands/resolve-lock.ts';
import { batchRollback, cleanup } from '../mvcc/commands/rollback.ts';
import { DATA_FAMILY, familyRange, HISTORY_FAMILY, LOCK_FAMILY, plainUserKey, STATUS_FAMILY } from '../mvcc/keys.ts';
import { decodeLock, type Lock, type LockInfo, lockInfo } from '../mvcc/lock.ts';
import type { RangeRead } from '../mvcc/range-lock.ts';
import type { ReadTs } from '../mvcc/read.ts';
import type { MvccReader } from '../mvcc/reader.ts';
import { RegionError, type RegionKv } from '../raftstore/region-kv.ts';
import { CommitReservations } from './commit-reservations.ts';
import type { ConcurrencyManager } from './concurrency-manager.ts';
import { collectSlice } from './garbage.ts';
import { LargeCommits } from './large-commits.ts';
import { Latches, type LatchTicket } from './latches.ts';
import { LeaderLocks, type PessimisticRollbackRequest } from './leader-locks.ts';
import { LeaderRangeLocks } from './leader-range-locks.ts';
import { LeaderReads } from './leader-reads.ts';
import { LeaderWrites, MAX_PROPOSAL_BYTES, toDone } from './leader-writes.ts';
import { LockTable } from './lock-table.ts';
import { type LockWait, LockWaits } from './lock-waits.ts';
import { type RangeHolder, RangeLockTable } from './range-lock-table.ts';
import { afterValidation, type RangeWatch, RangeWatches } from './range-watches.ts';
import { checkKeys, checkRange, epochNotMatch, notServing } from './region-checks.ts';
import type {
  CheckRangesRequest,
  Done,
  Failed,
  GcCursor,
  GcSlice,
  LargeCommitRequest,
  PessimisticLockReply,
  PrewriteReply,
  RangeLockReply,
  RangeLockRequest,
  RecordCount,
  RegionService,
  RegionShortcuts,
  ReleaseRangesRequest,
  ReserveCommitRequest,
} from './region-service.ts';
import { type ScanRangesRequest, scanAndLock } from './scan-ranges.ts';

const LOAD_PAGE = 1024;
/** A one-phase commit of more keys reads them ahead, yielding between slices. */
const MANY_MUTATIONS = 256;
const RELOAD_PAUSE_MS = 50;

export interface TransactionRegionParts {
  readonly kv: RegionKv;
  readonly concurrency: ConcurrencyManager;
  readonly timers: Timers;
  readonly oracle: TimestampOracle;
  readonly locks?: LockTable | undefined;
  /** Those of the store. The default knows only this region. */
  readonly watches?: RangeWatches | undefined;
  /** Called when the region serves, or never will. */
  readonly settled?: (() => void) | undefined;
  /** False turns off all caches and shortcuts (see tikv-lite/README.md). The default is true. */
  readonly shortcuts?: boolean | undefined;
  /** The maximum number of requests that may wait for locks. */
  readonly maxLockWaits?: number | undefined;
}

export interface InheritedLocks {
  readonly keys: readonly (readonly [Key, Lock])[];
  readonly ranges: readonly RangeHolder[];
}

export class TransactionRegion implements RegionService, RegionShortcuts {
  readonly shortcuts: RegionShortcuts | undefined;
  readonly #kv: RegionKv;
  readonly #concurrency: ConcurrencyManager;
  readonly #latches = new Latches(() => this.#concurrency.deferredCommits?.flush());
  readonly #locks: LockTable;
  readonly #rangeTable: RangeLockTable;
  readonly #ranges: LeaderRangeLocks;
  readonly #watches: RangeWatches;
  readonly #waits: LockWaits;
  readonly #reads: LeaderReads;
  readonly #writes: LeaderWrites;
  readonly #pessimistic: LeaderLocks;
  readonly #reservations: CommitReservations;
  readonly #large: LargeCommits;
  readonly #timers: Timers;
  readonly #oracle: TimestampOracle;
  readonly #settled: (() => void) | undefined;
  /** False while the lock table may differ from the `l` family: nothing is served. */
  #isLoaded = false;
  /** False until max_ts covers the reads of earlier leaders. One-phase and async commits are rejected until then. */
  #isSynced = false;
  #syncs = 0;
  #isClosed = false;
  /** The reason why the region no longer serves. A later term of leadership gets a new object. */
  #ended: RegionError | undefined;
  /** The sequence number of the latest lock table load. Earlier loads are ignored when they finish. */
  #loads = 0;
  /**
   * The commit_ts, by start_ts, of one-phase commits in flight that have no in-memory lock because their keys are new.
   */
  readonly #unguarded = new Map<Ts, Ts>();
  /** For each prewrite of a large transaction in flight, the function that ends its entry in the lock table. */
  readonly #arrivals = new WeakMap<Changes, () => void>();
  /** Callbacks that wait for the region to start serving. */
  #servingWaiters: (() => void)[] = [];
  /**
   * Set if the store failed with a proposal in flight. After a restart the log may contain a commit that no lock here
   * represents, with a commit_ts below current reads, so all further requests are rejected.
   */
  #failure: RegionError | undefined;

  constructor(parts: TransactionRegionParts) {
    this.shortcuts = parts.shortcuts === false ? undefined : this;
    this.#kv = parts.kv;
    this.#concurrency = parts.concurrency;
    this.#timers = parts.timers;
    this.#oracle = parts.oracle;
    this.#settled = parts.settled;
    this.#locks = parts.locks ?? new LockTable();
    this.#rangeTable = new RangeLockTable(parts.timers);
    this.#watches = parts.watches ?? new RangeWatches(() => this);
    this.#waits = new LockWaits(parts.timers, parts.concurrency, parts.maxLockWaits);
    this.#reads = new LeaderReads({
      kv: this.#kv,
      maxTs: parts.concurrency.maxTs,
      locks: this.#locks,
      latches: this.#latches,
      timers: this.#timers,
      read: () => this.#read(),
    });
    this.#writes = new LeaderWrites({
      kv: this.#kv,
      locks: this.#locks,
      latches: this.#latches,
      waits: this.#waits,
      timers: this.#timers,
      read: () => this.#read(),
      deferred: parts.concurrency.deferredCommits,
      storeFailed: (error) => {
        this.#failure = error;
      },
      outcomeLost: () => this.reload(),
      allSettled: () => {
        if (!this.#isLoaded) this.#reloadSoon();
      },
    });
    this.#pessimistic = new LeaderLocks({
      kv: this.#kv,
      maxTs: parts.concurrency.maxTs,
      locks: this.#locks,
      ranges: this.#rangeTable,
      latches: this.#latches,
      waits: this.#waits,
      writes: this.#writes,
      timers: this.#timers,
      read: () => this.#read(),
    });
    this.#ranges = new LeaderRangeLocks({
      kv: this.#kv,
      locks: this.#locks,
      table: this.#rangeTable,
      waits: this.#waits,
      newest: this.#writes.newest,
      concurrency: parts.concurrency,
      timers: this.#timers,
      read: () => this.#read(),
      isHandingOver: () => this.#pessimistic.isHandingOver,
    });
    this.#reservations = new CommitReservations({
      ...parts,
      locks: this.#locks,
      ranges: this.#rangeTable,
      latches: this.#latches,
      writes: this.#writes,
    });
    this.#large = new LargeCommits({
      ...parts,
      locks: this.#locks,
      ranges: this.#rangeTable,
      writes: this.#writes,
      isSynced: () => {
        this.#read();
        return this.#isSynced;
      },
      committed: (request, commitTs) => this.#committedInOnePhase(request, commitTs),
    });
  }

  get regionId(): RegionId {
    return this.#kv.regionId;
  }

  get range(): KeyRange {
    return this.#kv.regionRange;
  }

  /** The range locks of a transaction count as one. */
  get lockCount(): number {
    return this.#locks.size + this.#rangeTable.holderCount;
  }

  get lockWaits(): readonly LockWait[] {
    return this.#waits.present();
  }

  /** A term of leadership begins: loads the locks of the `l` family and fetches a timestamp; serves when both are done. */
  lead(): void {
    this.#isLoaded = false;
    this.#isSynced = false;
    this.#sync();
    this.#reloadSoon();
  }

  /** Whether the region is still waiting for its locks or its timestamp. */
  get isStarting(): boolean {
    return !this.#isClosed && this.#failure === undefined && !(this.#isLoaded && this.#isSynced);
  }

  /** Resolves when the region serves, or never will. */
  async untilServing(): Promise<void> {
    while (this.isStarting) {
      await new Promise<void>((resolve) => {
        this.#servingWaiters.push(resolve);
      });
    }
  }

  /** Ends all lock waits as timeouts. Commands in progress finish. */
  close(): void {
    this.#isClosed = true;
    this.#waits.close();
    this.#ranges.lifetime.close();
    this.#reservations.close();
    this.#announceServing();
  }

  /** Called when this store no longer leads the region. All requests fail with `reason`. */
  end(reason: RegionError): void {
    this.#isClosed = true;
    this.#ended = reason;
    this.#waits.close(reason);
    this.#ranges.lifetime.close();
    this.#reservations.close();
    this.#announceServing();
  }

  /**
   * Reloads the lock table after a proposal with an unknown outcome. Pessimistic locks that were only in memory are
   * lost, as in a crash, and their transactions detect that at commit.
   */
  reload(): void {
    if (!this.#isLoaded) return;
    this.#isLoaded = false;
    this.#waits.close();
    this.#locks.clearPessimistic();
    if (!this.#writes.areInFlight) this.#reloadSoon();
  }

  // Changes of the region.

  /** Drops the state outside the new, smaller range, and returns the locks that the other parts of the split inherit. */
  shrink(): InheritedLocks {
    const keys = this.#locks.retain(this.range);
    const ranges = this.#ranges.lifetime.shrink();
    this.#writes.lookForStored();
    this.#waits.closeOutside(this.range, epochNotMatch(this.#kv));
    return { keys, ranges };
  }

  /** The locks that the target of a merge inherits. Pessimistic locks reach it through the Raft log instead. */
  get mergedLocks(): InheritedLocks {
    return { keys: [], ranges: this.#rangeTable.holders() };
  }

  /** Takes over the in-memory locks in this region's range from its split parent, or from the source of a merge. */
  inherit({ keys, ranges }: InheritedLocks): void {
    for (const [key, lock] of keys) if (rangeContains(this.range, key)) this.#locks.apply({ key, lock });
    this.#ranges.lifetime.inherit(ranges, this.range);
  }

  /** Drops inherited locks, because another store has led the region in between. */
  disinherit(): void {
    this.#locks.clear();
  }

  /** After a merge, reloads the locks from the `l` family and syncs max_ts to cover the reads of the other region. */
  grow(): void {
    this.#isLoaded = false;
    this.#isSynced = false;
    this.#sync();
    if (!this.#writes.areInFlight) this.#reloadSoon();
  }

  /** Writes the in-memory locks to the Raft log, for the next leader. */
  async persistLocks(): Promise<void> {
    await Promise.all([this.#pessimistic.persist(), this.#ranges.lifetime.persistAll()]);
  }

  /**
   * Prepares a follower read at `readTs`. No later commit_ts will be at or below it, and the promise resolves once the
   * writes in flight that may commit there are applied.
   */
  beforeReplicaRead(readTs: Ts): Promise<void> | undefined {
    this.#concurrency.maxTs.advance(readTs);
    if (this.#ended !== undefined || this.#failure !== undefined || this.#isClosed)
      return Promise.reject(this.#ended ?? this.#failure ?? notServing(this.#kv));
    if (!this.#isLoaded) return this.untilServing().then(() => this.beforeReplicaRead(readTs));
    const key = this.#inFlightAtOrBelow(readTs);
    return key === undefined ? undefined : this.#latches.whenReleased(key).then(() => this.beforeReplicaRead(readTs));
  }

  #inFlightAtOrBelow(ts: Ts): Key | undefined {
    for (const [key, lock] of this.#locks.writtenEntries()) {
      if (lock.startTs <= ts && lock.minCommitTs <= ts && !this.#latches.isFree(key)) return key;
    }
    return undefined;
  }

  /**
   * Returns a timestamp, at most `freshTs`, at or below which nothing more will be committed, apart from the large
   * transactions in `except`. Returns 0 if it is unknown.
   */
  resolvedTs(freshTs: Ts, except?: ReadonlySet<Ts>): Ts {
    if (!this.#isLoaded || this.#failure !== undefined) return NO_TS;
    this.#concurrency.maxTs.advance(freshTs);
    const oldest = this.#oldest(except);
    let resolved = oldest !== undefined && oldest.earliestTs <= freshTs ? ((oldest.earliestTs - 1n) as Ts) : freshTs;
    for (const commitTs of this.#unguarded.values()) if (commitTs <= resolved) resolved = (commitTs - 1n) as Ts;
    return resolved;
  }

  /** The transaction that keeps `resolvedTs` down, if one does. */
  oldestTransaction(except?: ReadonlySet<Ts>): { readonly startTs: Ts; readonly primary: Key } | undefined {
    return this.#oldest(except)?.lock;
  }

  /** The start_ts of the transactions whose locks are stored only in the `l` family. */
  get largeTransactions(): readonly Ts[] {
    return Array.from(this.#locks.stored.transactions(), ({ startTs }) => startTs);
  }

  /** Returns the lock that could commit first, and its earliest commit timestamp. */
  #oldest(
    except?: ReadonlySet<Ts>,
  ): { readonly lock: Pick<Lock, 'startTs' | 'primary'>; readonly earliestTs: Ts } | undefined {
    const { pushed } = this.#concurrency;
    let oldest: { readonly lock: Pick<Lock, 'startTs' | 'primary'>; readonly earliestTs: Ts } | undefined;
    const consider = (lock: Pick<Lock, 'startTs' | 'primary'>, minCommitTs: Ts): void => {
      const atLeast = pushed.earliest(lock.startTs);
      const earliestTs = minCommitTs > atLeast ? minCommitTs : atLeast;
      if (oldest === undefined || earliestTs < oldest.earliestTs) oldest = { lock, earliestTs };
    };
    for (const transaction of this.#locks.stored.transactions())
      if (except?.has(transaction.startTs) !== true) consider(transaction, NO_TS);
    for (const [, lock] of this.#locks.writtenEntries()) consider(lock, lock.minCommitTs);
    return oldest;
  }

  #reloadSoon(): void {
    if (this.#isClosed || this.#isLoaded) return;
    const load = ++this.#loads;
    this.#locks.clearRecorded();
    this.#loadLocks().then(
      () => {
        if (load !== this.#loads) return;
        this.#locks.retain(this.range);
        this.#writes.garbage.forget();
        this.#writes.counts.forget();
        this.#isLoaded = true;
        this.#announceServing();
      },
      (error: unknown) => {
        if (load !== this.#loads) return;
        const mayLeadAgain = error instanceof RegionError && error.kind !== 'store-failed';
        if (mayLeadAgain) this.#timers.after(RELOAD_PAUSE_MS, () => this.#reloadSoon());
        else this.close();
      },
    );
  }

  #sync(): void {
    this.#writes.newest.inherit(MAX_TS);
    if (this.#isClosed) return;
    const sync = ++this.#syncs;
    const synced = (ts: Ts): void => {
      if (sync !== this.#syncs) return;
      this.#concurrency.maxTs.advance(ts);
      // Without this bound every table counts as recently written, so lock requests read each key.
      if (this.shortcuts !== undefined) this.#writes.newest.inherit(ts);
      this.#isSynced = true;
      this.#announceServing();
    };
    const again = (): void => {
      if (sync === this.#syncs) this.#timers.after(RELOAD_PAUSE_MS, () => this.#sync());
    };
    const ts = this.#oracle.getTs();
    if (isPromise(ts)) ts.then(synced, again);
    else synced(ts);
  }

  #announceServing(): void {
    const waiters = this.#servingWaiters;
    this.#servingWaiters = [];
    for (const waiter of waiters) waiter();
    if (!this.isStarting) this.#settled?.();
  }

  /** The applied state, once the lock table matches it. */
  #read(): KvReader {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#ended !== undefined) throw this.#ended;
    if (!this.#isLoaded) throw notServing(this.#kv);
    return this.#kv.read();
  }

  // Reads.

  get(key: Key, at: ReadTs, bypass: ReadonlySet<Ts> | undefined): ReturnType<RegionService['get']> {
    return this.#reads.get(key, at, bypass);
  }

  batchGet(
    keys: readonly Key[],
    at: ReadTs,
    bypass: ReadonlySet<Ts> | undefined,
  ): ReturnType<RegionService['batchGet']> {
    return this.#reads.batchGet(keys, at, bypass);
  }

  getLatest(key: Key): ReturnType<RegionService['getLatest']> {
    return this.#reads.getLatest(key);
  }

  scan(
    range: KeyRange,
    at: ReadTs,
    limit: number,
    reverse: boolean,
    bypass: ReadonlySet<Ts> | undefined,
  ): ReturnType<RegionService['scan']> {
    return this.#reads.scan(range, at, limit, reverse, bypass);
  }

  scanRanges(request: ScanRangesRequest): ReturnType<RegionService['scanRanges']> {
    return scanAndLock(this, request);
  }

  scanCached(ranges: readonly KeyRange[], at: ReadTs, limit: number): readonly KvPair[] | undefined {
    return this.#reads.scanCached(ranges, at, limit);
  }

  packCached(ranges: readonly KeyRange[], at: ReadTs, limit: number): PackedPairs | undefined {
    return this.#reads.packCached(ranges, at, limit);
  }

  getCached(keys: readonly Key[], at: ReadTs): readonly KvPair[] | undefined {
    return this.#reads.getCached(keys, at);
  }

  countRecords(table: TableId, { ts }: ReadTs): RecordCount | undefined {
    const range = recordRange(table);
    if (!this.#isSynced || !this.#reads.isSettled(range, ts)) return undefined;
    return this.#writes.counts.at(range.start, ts, this.#writes.newest.boundOf(range.start));
  }

  scanPacked(
    range: KeyRange,
    at: ReadTs,
    limit: number,
    bypass: ReadonlySet<Ts> | undefined,
  ): ReturnType<RegionShortcuts['scanPacked']> {
    return this.#reads.scanPacked(range, at, limit, bypass);
  }

  bufferBatchGet(keys: readonly Key[], startTs: Ts): ReturnType<RegionService['bufferBatchGet']> {
    return this.#reads.bufferBatchGet(keys, startTs);
  }

  coprocessor(request: CoprocessorRequest): ReturnType<RegionService['coprocessor']> {
    return this.#reads.coprocessor(request);
  }

  // Writes.

  reserveCommit(request: ReserveCommitRequest): Ts {
    checkKeys(this.#kv, request.keys);
    this.#read();
    return this.#isSynced ? this.#reservations.reserve(request, this.#kv.epoch.version) : NO_TS;
  }

  prewrite(request: PrewriteRequest): ValueOrPromise<PrewriteReply> {
    const reserved = this.#reservations.claim(request);
    if (reserved !== undefined)
      return this.#reservations
        .run(reserved, (reader, maxTs) =>
          this.#prewriteAndPublish(reader, this.#withChecks(request), keysOf(request), maxTs),
        )
        .then((result) => this.#finishPrewrite(request, result, reserved.ticket));
    const { reads, startTs } = request;
    if (reads === undefined) return this.#prewrite(request, undefined);
    return this.#watches.during(startTs, reads, (areUnchanged) => this.#prewrite(request, areUnchanged));
  }

  #prewrite(request: PrewriteRequest, areUnchanged: (() => boolean) | undefined): ValueOrPromise<PrewriteReply> {
    const promisesCommitTs = request.tryOnePc || request.secondaries !== undefined;
    if (promisesCommitTs && !this.#isSynced) return { kind: 'max-timestamp-not-synced' };
    const isLong = request.tryOnePc && request.areKeysNew !== true && request.mutations.length > MANY_MUTATIONS;
    const keys = keysOf(request);
    const step = (reader: MvccReader): PrewriteResult => {
      const allowed = areUnchanged ? afterValidation(request, areUnchanged(), this.#concurrency.maxTs) : request;
      return this.#prewriteAndPublish(reader, this.#withChecks(allowed), keys);
    };
    const keysToRead = (reader: MvccReader): readonly Key[] =>
      keysLookedAt(reader, this.#concurrency.maxTs, this.#withChecks(request));
    return this.#writes.latched(keys, (ticket) =>
      chain(
        isLong ? this.#writes.runReadingAhead(ticket, keysToRead, step) : this.#writes.run(ticket, step),
        (result) => this.#finishPrewrite(request, result, ticket),
      ),
    );
  }

  /** A prewrite of a pessimistic transaction that has already committed here is a duplicate, so it gets the checks of a retry. */
  #withChecks(request: PrewriteRequest): PrewriteRequest {
    const isDuplicate = request.forUpdateTs !== NO_TS && this.#concurrency.committed.has(request.startTs);
    const checked = isDuplicate ? { ...request, isRetryRequest: true } : request;
    return this.shortcuts === undefined ? { ...checked, readsEveryKey: true } : checked;
  }

  /** Runs synchronously, so that no read can come between choosing a commit_ts and publishing the lock. */
  #prewriteAndPublish(
    reader: MvccReader,
    request: PrewriteRequest,
    keys: readonly Key[],
    maxTs = this.#concurrency.maxTs,
  ): PrewriteResult {
    let result = prewrite(reader, maxTs, request);
    if (result.kind === 'one-pc' && result.changes.sizeBytes > MAX_PROPOSAL_BYTES) {
      const asTwoPhase = { ...request, tryOnePc: false, secondaries: undefined };
      result = prewrite(reader, this.#concurrency.maxTs, asTwoPhase);
    }
    // A repeated request that finds its own locks or its own commit writes nothing, so no range lock is in its way.
    const writes = result.kind !== 'failed' && result.changes.operations.length > 0;
    const conflict = writes ? this.#rangeTable.firstBlockedWrite(keys, request.startTs) : undefined;
    if (conflict !== undefined) return { kind: 'failed', errors: [{ kind: 'range-locked', ...conflict }] };
    if (result.kind === 'prewritten') {
      for (const { key, lock } of result.changes.locks) if (lock !== undefined) this.#locks.publish(key, lock);
      const lock = result.changes.storedLocks?.[0]?.model ?? result.changes.locks[0]?.lock;
      if (lock !== undefined && this.#locks.stored.takes(lock))
        this.#arrivals.set(result.changes, this.#locks.arrive({ keys, lock }));
    } else if (result.kind === 'one-pc' && result.guard !== undefined) {
      this.#locks.guard(keys, result.guard);
    } else if (result.kind === 'one-pc') this.#unguarded.set(request.startTs, result.commitTs);
    return result;
  }

  #finishPrewrite(
    request: PrewriteRequest,
    result: PrewriteResult,
    ticket: LatchTicket,
  ): ValueOrPromise<PrewriteReply> {
    if (result.kind === 'failed') {
      this.#writes.release(ticket);
      return result;
    }
    const reply: PrewriteReply =
      result.kind === 'one-pc'
        ? { kind: 'one-pc', commitTs: result.commitTs }
        : { kind: 'prewritten', minCommitTs: result.minCommitTs };
    const isGuarded = result.kind === 'one-pc' && result.guard !== undefined;
    const undo = (isUndetermined: boolean): void => {
      this.#unguarded.delete(request.startTs);
      this.#arrivals.get(result.changes)?.();
      this.#withdraw(request, result.changes, { isGuarded, isUndetermined });
    };
    const onApplied = (): void => {
      this.#unguarded.delete(request.startTs);
      if (isGuarded) this.#locks.unguard(keysOf(request), request.startTs);
      if (result.kind === 'one-pc') this.#committedInOnePhase(request, result.commitTs);
      else this.#arrivals.get(result.changes)?.();
    };
    return chain(this.#writes.write(result.changes, ticket, { onApplied, undo }), () => reply);
  }

  #committedInOnePhase({ startTs, forUpdateTs }: PrewriteRequest, commitTs: Ts): void {
    if (forUpdateTs !== NO_TS) this.#concurrency.committed.add(startTs);
    this.#ranges.decided(startTs, commitTs);
  }

  commitLarge(request: LargeCommitRequest): Promise<Ts | undefined> {
    return this.#large.commit(request);
  }

  /**
   * Undoes the in-memory effects of a failed prewrite. Locks stay if the outcome is unknown, but guards never do. A
   * lock of an earlier flush is restored unless its key has moved to another region.
   */
  #withdraw(
    request: PrewriteRequest,
    changes: Changes,
    options: { readonly isGuarded: boolean; readonly isUndetermined: boolean },
  ): void {
    if (options.isGuarded) this.#locks.unguard(keysOf(request), request.startTs);
    else if (!options.isUndetermined) {
      const { range } = this;
      for (const { key, replaced } of changes.locks)
        this.#locks.withdraw(key, rangeContains(range, key) ? replaced : undefined);
    }
  }

  flush(request: FlushRequest): ReturnType<RegionService['flush']> {
    return chain(this.prewrite(prewriteOfFlush(request)), (reply) =>
      reply.kind === 'failed' ? reply : { kind: 'ok' },
    );
  }

  commit(request: CommitRequest): ValueOrPromise<Done> {
    if (request.from !== undefined) this.#locks.stored.begin(request.startTs, request.from);
    if (request.isSecondary === true) this.#ranges.decided(request.startTs, request.commitTs);
    const run = (reader: MvccReader, keys: readonly Key[]): CommandResult => commit(reader, { ...request, keys });
    const done = this.#writes.inChunks(request.keys, run, { isDeferrable: request.isSecondary });
    return chain(done, (reply) => {
      if (reply.kind !== 'ok') return reply;
      this.#concurrency.committed.add(request.startTs);
      this.#ranges.decided(request.startTs, request.commitTs);
      return reply;
    });
  }

  batchRollback(request: { readonly keys: readonly Key[]; readonly startTs: Ts }): ValueOrPromise<Done> {
    return this.#writes.inChunks(request.keys, (reader, keys) => batchRollback(reader, { ...request, keys }));
  }

  resolveLock(request: ResolveLockRequest): ValueOrPromise<Done> {
    if (request.from !== undefined) this.#locks.stored.begin(request.startTs, request.from);
    this.#ranges.decided(request.startTs, request.commitTs);
    return this.#writes.inChunks(request.keys, (reader, keys) => resolveLock(reader, { ...request, keys }));
  }

  cleanup(request: { readonly key: Key; readonly startTs: Ts; readonly currentTs: Ts }): ValueOrPromise<Done> {
    return this.#writes.command([request.key], (reader) => cleanup(reader, request), toDone);
  }

  checkTxnStatus(request: CheckTxnStatusRequest): ReturnType<RegionService['checkTxnStatus']> {
    return this.#writes.command(
      [request.primary],
      (reader) => checkTxnStatus(reader, this.#concurrency.maxTs, request),
      (result) => (result.kind === 'ok' ? { kind: 'ok', status: result.status } : result),
    );
  }

  checkSecondaryLocks(request: {
    readonly keys: readonly Key[];
    readonly startTs: Ts;
  }): ReturnType<RegionService['checkSecondaryLocks']> {
    return this.#writes.command(
      request.keys,
      (reader) => checkSecondaryLocks(reader, this.#concurrency.maxTs, request),
      (result) => result.status,
    );
  }

  txnHeartBeat(request: TxnHeartBeatRequest): ReturnType<RegionService['txnHeartBeat']> {
    return this.#writes.command(
      [request.primary],
      (reader) => txnHeartBeat(reader, request),
      (result): { readonly kind: 'ok'; readonly ttlMs: number } | Failed =>
        result.kind === 'ok' ? { kind: 'ok', ttlMs: result.ttlMs } : result,
    );
  }

  scanLocks(
    range: KeyRange,
    limit: number,
    maxTs: Ts,
    startTs?: Ts,
    areWritten?: boolean,
  ): ValueOrPromise<readonly LockInfo[]> {
    this.#concurrency.maxTs.advance(maxTs);
    checkRange(this.#kv, range);
    this.#read();
    const found = this.#locks.scan(range, limit, maxTs, { startTs, areWritten });
    return this.#locks.stored.size === 0 ? found : this.#addStored(found, range, limit, maxTs, startTs);
  }

  async #addStored(
    found: readonly LockInfo[],
    range: KeyRange,
    limit: number,
    maxTs: Ts,
    startTs: Ts | undefined,
  ): Promise<readonly LockInfo[]> {
    const wants = (began: Ts): boolean => began <= maxTs && (startTs ?? began) === began;
    const stored = await this.#locks.stored.scan(() => this.#read(), range, limit, wants);
    const all = [...found, ...stored.map(({ key, lock }) => lockInfo(key, lock))];
    return all.sort((a, b) => (a.key < b.key ? -1 : 1)).slice(0, limit);
  }

  // Pessimistic locks.

  pessimisticLock(request: PessimisticLockRequest, waitMs: number): ValueOrPromise<PessimisticLockReply> {
    this.#kv.noteRead?.(request.key, 1, 0);
    return this.#pessimistic.lock(request, waitMs);
  }

  pessimisticLockAll(request: PessimisticLockAllRequest): ValueOrPromise<Done> {
    for (const key of request.keys) this.#kv.noteRead?.(key, 1, 0);
    return this.#pessimistic.lockAll(request);
  }

  isLockedBy(key: Key, startTs: Ts, forUpdateTs: Ts): boolean {
    const lock = this.#isLoaded && this.#failure === undefined ? this.#locks.get(key) : undefined;
    return lock?.kind === 'pessimistic' && lock.startTs === startTs && lock.forUpdateTs === forUpdateTs;
  }

  pessimisticRollback(request: PessimisticRollbackRequest): ValueOrPromise<void> {
    this.#reservations.cancel(request.startTs);
    return this.#pessimistic.rollback(request);
  }

  // Range locks.

  lockRanges(request: RangeLockRequest, waitMs: number): ValueOrPromise<RangeLockReply> {
    const first = request.locks[0]?.range.start ?? request.intents[0];
    if (first !== undefined) this.#kv.noteRead?.(first, request.locks.length + request.intents.length, 0);
    return this.#ranges.lock(request, waitMs);
  }

  checkRanges(request: CheckRangesRequest): Promise<Done> {
    return this.#ranges.check(request);
  }

  watchRanges(startTs: Ts, reads: readonly RangeRead[]): RangeWatch {
    return this.#ranges.watch(startTs, reads);
  }

  releaseRanges(request: ReleaseRangesRequest): ValueOrPromise<void> {
    return this.#ranges.release(request);
  }

  // Housekeeping.

  collectGarbage(safePoint: Ts, cursor: GcCursor): ValueOrPromise<GcSlice> {
    const { garbage } = this.#writes;
    if (this.#isLoaded && !this.#isClosed && !garbage.isReached(safePoint))
      return { next: undefined, removedRecords: 0 };
    const walked = garbage.begin(safePoint, cursor);
    return collectSlice(this.#kv, this.range, safePoint, cursor, (keys, command) =>
      this.#writes.command(keys, command, (result) => result),
    ).then((slice) => {
      walked(slice);
      return { next: slice.next, removedRecords: slice.removedRecords };
    });
  }

  ingest(request: IngestRequest): ValueOrPromise<readonly Key[]> {
    const keys = request.pairs.map(({ key }) => key);
    return this.#writes.command(
      keys,
      (reader) => ingest(reader, request),
      ({ left }) => left,
    );
  }

  ingestEven(pairs: FixedWidthPairs): Promise<boolean> {
    return this.#writes.commandBetween(pairs.first, pairs.last, (reader) => ingestEven(reader, pairs));
  }

  async destroyRange(range: KeyRange): Promise<void> {
    checkRange(this.#kv, range);
    // This takes no latches, so a deferred commit would otherwise write into the range afterwards.
    this.#concurrency.deferredCommits?.flush();
    try {
      for (const family of [DATA_FAMILY, HISTORY_FAMILY, STATUS_FAMILY, LOCK_FAMILY] as const)
        await this.#kv.destroyRange(familyRange(family, range));
    } finally {
      this.#writes.counts.forget(range);
    }
  }

  async #loadLocks(): Promise<void> {
    // A new leader may not read until it has a lease, which would otherwise be requested only at the next tick.
    await this.#kv.confirmLeadership?.();
    await this.#ranges.lifetime.load();
    let range = familyRange(LOCK_FAMILY, this.range);
    for (;;) {
      const page = await this.#kv.read().scan(range, LOAD_PAGE, false);
      for (const { key, value } of page) this.#locks.apply({ key: plainUserKey(key), lock: decodeLock(value) });
      const last = page[LOAD_PAGE - 1];
      if (last === undefined) return;
      range = { start: `${last.key}\0` as Key, end: range.end };
    }
  }
}

function keysOf({ mutations }: PrewriteRequest): readonly Key[] {
  return mutations.map(({ key }) => key);
}
