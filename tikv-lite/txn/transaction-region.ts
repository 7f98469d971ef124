/**
 * The transaction scheduler of one region on its leader. It assembles the parts of the scheduler, and passes each command
 * of `RegionService` to one of them or to the pure functions in `mvcc/`.
 *
 * Snapshot isolation depends on the following order. A read (`leader-reads.ts`) first raises max_ts, then checks the
 * lock table, and then reads the data. A prewrite (`leader-prewrites.ts`) computes its min_commit_ts and adds its locks to
 * the lock table in one synchronous step, before it is proposed. A read therefore either sees the lock or has a
 * timestamp below the commit_ts.
 *
 * A region may split or merge while commands run. Every command checks its keys at the start, and checks the epoch
 * version after each wait. It fails with 'epoch-not-match' instead of acting on keys that have moved.
 */

import {
  chain,
  type Key,
  type KeyRange,
  NO_TS,
  type RegionId,
  type Timers,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import type { TimestampOracle } from '../../pd/index.ts';
import { runCoprocessor } from '../coprocessor/endpoint.ts';
import type { CoprocessorRequest } from '../coprocessor/request.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { checkSecondaryLocks } from '../mvcc/commands/check-secondary-locks.ts';
import { type CheckTxnStatusRequest, checkTxnStatus } from '../mvcc/commands/check-txn-status.ts';
import type { TransactionKeys } from '../mvcc/commands/commit.ts';
import { type CommandResult, type CommitRequest, commit } from '../mvcc/commands/commit.ts';
import { type FlushRequest, flushToPrewriteRequest } from '../mvcc/commands/flush.ts';
import { type IngestRequest, ingest } from '../mvcc/commands/ingest.ts';
import type { PessimisticRollbackRequest } from '../mvcc/commands/pessimistic-lock.ts';
import {
  type PessimisticLockRequest,
  type TxnHeartBeatRequest,
  txnHeartBeat,
} from '../mvcc/commands/pessimistic-lock.ts';
import type { PessimisticLockAllRequest } from '../mvcc/commands/pessimistic-lock-all.ts';
import type { PrewriteRequest } from '../mvcc/commands/prewrite.ts';
import { type ResolveLockRequest, resolveLock } from '../mvcc/commands/resolve-lock.ts';
import { batchRollback, type CleanupRequest, cleanup } from '../mvcc/commands/rollback.ts';
import { DATA_FAMILY, familyRange, HISTORY_FAMILY, LOCK_FAMILY, STATUS_FAMILY } from '../mvcc/keys.ts';
import { type LockInfo, lockInfo } from '../mvcc/lock.ts';
import type { BypassedLocks, ReadTs } from '../mvcc/read.ts';
import type { MvccReader } from '../mvcc/reader.ts';
import type { RegionKv } from '../raftstore/region-kv.ts';
import { CommitReservations } from './commit-reservations.ts';
import type { ConcurrencyManager } from './concurrency-manager.ts';
import { collectGarbageSlice } from './garbage.ts';
import { LargeCommits } from './large-commits.ts';
import { Latches } from './latches.ts';
import { LeaderLocks } from './leader-locks.ts';
import { LeaderPrewrites } from './leader-prewrites.ts';
import { LeaderRangeLocks } from './leader-range-locks.ts';
import type { LeaderReads } from './leader-reads.ts';
import { LeaderFastPaths } from './leader-shortcuts.ts';
import { LeaderWrites, toOkOrFailed } from './leader-writes.ts';
import { LockTable } from './lock-table.ts';
import { LockWaits } from './lock-waits.ts';
import { PendingCommits } from './pending-commits.ts';
import { RangeLockTable } from './range-lock-table.ts';
import { RangeWatches } from './range-watches.ts';
import { checkKeys, checkRange } from './region-checks.ts';
import { RegionLifecycle } from './region-lifecycle.ts';
import type {
  CheckRangesRequest,
  Failed,
  GcCursor,
  GcSlice,
  OkOrFailed,
  PessimisticLockReply,
  PrewriteReply,
  RangeLockReply,
  RangeLockRequest,
  RegionFastPaths,
  RegionService,
  ReleaseRangesRequest,
  ReserveCommitRequest,
} from './region-service.ts';
import { type ScanRangesRequest, scanAndLock } from './scan-ranges.ts';

export interface TransactionRegionDependencies {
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

export class TransactionRegion implements RegionService {
  readonly lifecycle: RegionLifecycle;
  readonly pending: PendingCommits;
  readonly rangeLocks: LeaderRangeLocks;
  readonly waits: LockWaits;
  readonly shortcuts: RegionFastPaths | undefined;
  readonly #kv: RegionKv;
  readonly #concurrency: ConcurrencyManager;
  readonly #locks: LockTable;
  readonly #rangeTable: RangeLockTable;
  readonly #reads: LeaderReads;
  readonly #writes: LeaderWrites;
  readonly #prewrites: LeaderPrewrites;
  readonly #pessimisticLocks: LeaderLocks;
  readonly #reservations: CommitReservations;

  constructor(parts: TransactionRegionDependencies) {
    const { kv, concurrency, timers, oracle, settled, locks = new LockTable() } = parts;
    const { maxTs } = concurrency;
    const hasShortcuts = parts.shortcuts !== false;
    const latches = new Latches(() => concurrency.deferredCommits?.flush());
    const rangeTable = new RangeLockTable(timers);
    const waits = new LockWaits(timers, concurrency, parts.maxLockWaits);
    const read = (): KvReader => lifecycle.read();
    const shared = { kv, concurrency, maxTs, timers, oracle, locks, rangeTable, latches, waits, read, hasShortcuts };
    const writes = new LeaderWrites({
      ...shared,
      storeFailed: (error) => lifecycle.storeFailed(error),
      outcomeLost: () => lifecycle.reload(),
      allSettled: () => lifecycle.loadIfNeeded(),
    });
    const writing = { ...shared, writes };
    const pessimistic = new LeaderLocks(writing);
    const isHandingOver = (): boolean => pessimistic.isHandingOver;
    const ranges = new LeaderRangeLocks({ ...writing, isHandingOver });
    const reservations = new CommitReservations(writing);
    const lifecycle: RegionLifecycle = new RegionLifecycle({ ...writing, ranges, pessimistic, reservations, settled });
    const watches = parts.watches ?? new RangeWatches(() => this);
    const prewrites = new LeaderPrewrites({ ...writing, lifecycle, ranges, watches, reservations });
    const large = new LargeCommits({
      ...writing,
      isSynced: () => {
        read();
        return lifecycle.isSynced;
      },
      committed: (request, commitTs) => prewrites.committedInOnePhase(request, commitTs),
    });
    const reads = new LeaderFastPaths({ ...writing, lifecycle, large });
    this.lifecycle = lifecycle;
    this.pending = new PendingCommits({ ...shared, lifecycle, unguarded: prewrites.unguarded });
    this.rangeLocks = ranges;
    this.waits = waits;
    this.shortcuts = hasShortcuts ? reads : undefined;
    this.#kv = kv;
    this.#concurrency = concurrency;
    this.#locks = locks;
    this.#rangeTable = rangeTable;
    this.#reads = reads;
    this.#writes = writes;
    this.#prewrites = prewrites;
    this.#pessimisticLocks = pessimistic;
    this.#reservations = reservations;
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

  // Reads.

  get(key: Key, at: ReadTs, bypass: BypassedLocks): ReturnType<RegionService['get']> {
    return this.#reads.get(key, at, bypass);
  }

  batchGet(keys: readonly Key[], at: ReadTs, bypass: BypassedLocks): ReturnType<RegionService['batchGet']> {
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
    bypass: BypassedLocks,
  ): ReturnType<RegionService['scan']> {
    return this.#reads.scan(range, at, limit, reverse, bypass);
  }

  scanRanges(request: ScanRangesRequest): ReturnType<RegionService['scanRanges']> {
    return scanAndLock(this, request);
  }

  bufferBatchGet(keys: readonly Key[], startTs: Ts): ReturnType<RegionService['bufferBatchGet']> {
    return this.#reads.bufferBatchGet(keys, startTs);
  }

  coprocessor(request: CoprocessorRequest): ReturnType<RegionService['coprocessor']> {
    return runCoprocessor(this.#reads, request);
  }

  // Writes.

  reserveCommit(request: ReserveCommitRequest): Ts {
    checkKeys(this.#kv, request.keys);
    this.lifecycle.read();
    return this.lifecycle.isSynced ? this.#reservations.reserve(request, this.#kv.epoch.version) : NO_TS;
  }

  prewrite(request: PrewriteRequest): ValueOrPromise<PrewriteReply> {
    return this.#prewrites.run(request);
  }

  flush(request: FlushRequest): ReturnType<RegionService['flush']> {
    return chain(this.prewrite(flushToPrewriteRequest(request)), (reply) =>
      reply.kind === 'failed' ? reply : { kind: 'ok' },
    );
  }

  commit(request: CommitRequest): ValueOrPromise<OkOrFailed> {
    if (request.from !== undefined) this.#locks.stored.begin(request.startTs, request.from);
    if (request.isSecondary === true) this.rangeLocks.decided(request.startTs, request.commitTs);
    const run = (reader: MvccReader, keys: readonly Key[]): CommandResult => commit(reader, { ...request, keys });
    const done = this.#writes.inChunks(request.keys, run, { isDeferrable: request.isSecondary });
    return chain(done, (reply) => {
      if (reply.kind !== 'ok') return reply;
      this.#concurrency.committed.add(request.startTs);
      this.rangeLocks.decided(request.startTs, request.commitTs);
      return reply;
    });
  }

  batchRollback(request: TransactionKeys): ValueOrPromise<OkOrFailed> {
    return this.#writes.inChunks(request.keys, (reader, keys) => batchRollback(reader, { ...request, keys }));
  }

  resolveLock(request: ResolveLockRequest): ValueOrPromise<OkOrFailed> {
    if (request.from !== undefined) this.#locks.stored.begin(request.startTs, request.from);
    this.rangeLocks.decided(request.startTs, request.commitTs);
    return this.#writes.inChunks(request.keys, (reader, keys) => resolveLock(reader, { ...request, keys }));
  }

  cleanup(request: CleanupRequest): ValueOrPromise<OkOrFailed> {
    return this.#writes.command([request.key], (reader) => cleanup(reader, request), toOkOrFailed);
  }

  checkTxnStatus(request: CheckTxnStatusRequest): ReturnType<RegionService['checkTxnStatus']> {
    return this.#writes.command(
      [request.primary],
      (reader) => checkTxnStatus(reader, this.#concurrency.maxTs, request),
      (result) => (result.kind === 'ok' ? { kind: 'ok', status: result.status } : result),
    );
  }

  checkSecondaryLocks(request: TransactionKeys): ReturnType<RegionService['checkSecondaryLocks']> {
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
    this.lifecycle.read();
    const found = this.#locks.scan(range, limit, maxTs, { startTs, areWritten });
    if (this.#locks.stored.size === 0) return found;
    const wants = (began: Ts): boolean => began <= maxTs && (startTs ?? began) === began;
    const scanned = this.#locks.stored.scan(() => this.lifecycle.read(), range, limit, wants);
    return scanned.then((stored) => {
      const all = [...found, ...stored.map(({ key, lock }) => lockInfo(key, lock))];
      return all.sort((a, b) => (a.key < b.key ? -1 : 1)).slice(0, limit);
    });
  }

  // Pessimistic locks.

  pessimisticLock(request: PessimisticLockRequest, waitMs: number): ValueOrPromise<PessimisticLockReply> {
    this.#kv.noteRead?.(request.key, 1, 0);
    return this.#pessimisticLocks.lock(request, waitMs);
  }

  pessimisticLockAll(request: PessimisticLockAllRequest): ValueOrPromise<OkOrFailed> {
    for (const key of request.keys) this.#kv.noteRead?.(key, 1, 0);
    return this.#pessimisticLocks.lockAll(request);
  }

  pessimisticRollback(request: PessimisticRollbackRequest): ValueOrPromise<void> {
    this.#reservations.cancel(request.startTs);
    return this.#pessimisticLocks.rollback(request);
  }

  // Range locks.

  lockRanges(request: RangeLockRequest, waitMs: number): ValueOrPromise<RangeLockReply> {
    const first = request.locks[0]?.range.start ?? request.intents[0];
    if (first !== undefined) this.#kv.noteRead?.(first, request.locks.length + request.intents.length, 0);
    return this.rangeLocks.lock(request, waitMs);
  }

  checkRanges(request: CheckRangesRequest): Promise<OkOrFailed> {
    return this.rangeLocks.check(request);
  }

  releaseRanges(request: ReleaseRangesRequest): ValueOrPromise<void> {
    return this.rangeLocks.release(request);
  }

  // Housekeeping.

  collectGarbage(safePoint: Ts, cursor: GcCursor): ValueOrPromise<GcSlice> {
    const { garbage } = this.#writes;
    if (this.lifecycle.isOpen && !garbage.isReached(safePoint)) return { next: undefined, removedRecords: 0 };
    const walked = garbage.begin(safePoint, cursor);
    return collectGarbageSlice(this.#kv, this.range, safePoint, cursor, (keys, command) =>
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
}
