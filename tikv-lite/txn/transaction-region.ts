/**
 * The transaction scheduler of one region on its leader. It passes each command of `RegionService` to one of its parts
 * (`leader-context.ts`) or to the pure functions in `mvcc/`.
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
  type TableId,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import { type FixedWidthPairs, recordRange } from '../../engine/index.ts';
import { runCoprocessor } from '../coprocessor/endpoint.ts';
import type { CoprocessorRequest } from '../coprocessor/request.ts';
import { checkSecondaryLocks } from '../mvcc/commands/check-secondary-locks.ts';
import { type CheckTxnStatusRequest, checkTxnStatus } from '../mvcc/commands/check-txn-status.ts';
import { type CommandResult, type CommitRequest, commit, type TransactionKeys } from '../mvcc/commands/commit.ts';
import { type IngestRequest, ingest, ingestFixedWidth } from '../mvcc/commands/ingest.ts';
import {
  type PessimisticLockRequest,
  type PessimisticRollbackRequest,
  type TxnHeartBeatRequest,
  txnHeartBeat,
} from '../mvcc/commands/pessimistic-lock.ts';
import type { PessimisticLockAllRequest } from '../mvcc/commands/pessimistic-lock-all.ts';
import type { PrewriteRequest } from '../mvcc/commands/prewrite.ts';
import { type ResolveLockRequest, resolveLock } from '../mvcc/commands/resolve-lock.ts';
import { batchRollback, type CleanupRequest, cleanup } from '../mvcc/commands/rollback.ts';
import { DATA_FAMILY, familyRange, HISTORY_FAMILY, LOCK_FAMILY, STATUS_FAMILY } from '../mvcc/keys.ts';
import { type LockInfo, lockInfo } from '../mvcc/lock.ts';
import type { ReadTs } from '../mvcc/read.ts';
import type { MvccReader } from '../mvcc/reader.ts';
import { collectGarbageSlice } from './garbage.ts';
import { LeaderContext, type TransactionRegionDependencies } from './leader-context.ts';
import type { LeaderRangeLocks } from './leader-range-locks.ts';
import { LeaderReads } from './leader-reads.ts';
import { toOkOrFailed } from './leader-writes.ts';
import type { LockWaits } from './lock-waits.ts';
import { PendingCommits } from './pending-commits.ts';
import { checkKeys, checkRange } from './region-checks.ts';
import type { RegionLifecycle } from './region-lifecycle.ts';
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
  RecordCount,
  RegionFastPaths,
  RegionService,
  ReleaseRangesRequest,
  ReserveCommitRequest,
} from './region-service.ts';
import { type ScanRangesRequest, scanAndLock } from './scan-ranges.ts';
import { sizeOfMutations } from './write-quota.ts';

export class TransactionRegion extends LeaderReads implements RegionService, RegionFastPaths {
  readonly lifecycle: RegionLifecycle;
  readonly pending: PendingCommits;
  readonly rangeLocks: LeaderRangeLocks;
  readonly waits: LockWaits;
  readonly shortcuts: RegionFastPaths | undefined;
  readonly #context: LeaderContext;

  constructor(dependencies: TransactionRegionDependencies) {
    const context = new LeaderContext(dependencies);
    super(context);
    this.#context = context;
    this.lifecycle = context.lifecycle;
    this.pending = new PendingCommits(context);
    this.rangeLocks = context.rangeLocks;
    this.waits = context.waits;
    this.shortcuts = context.hasShortcuts ? this : undefined;
  }

  get regionId(): RegionId {
    return this.#context.kv.regionId;
  }

  get range(): KeyRange {
    return this.#context.kv.regionRange;
  }

  /** The range locks of a transaction count as one. */
  get lockCount(): number {
    return this.#context.locks.size + this.#context.rangeTable.holderCount;
  }

  // Reads. The others are inherited.

  scanRanges(request: ScanRangesRequest): ReturnType<RegionService['scanRanges']> {
    return scanAndLock(this, request);
  }

  coprocessor(request: CoprocessorRequest): ReturnType<RegionService['coprocessor']> {
    return runCoprocessor(this, request);
  }

  /** Returns ranges that cover the locks in the lock column family. Throws RegionError unless the region serves. */
  prewrittenRanges(): readonly KeyRange[] {
    this.lifecycle.read();
    return this.#context.locks.prewrittenRanges();
  }

  // Writes.

  reserveCommit(request: ReserveCommitRequest): Ts {
    checkKeys(this.#context.kv, request.keys);
    this.lifecycle.read();
    // Readers on other threads would not see a reservation.
    if (this.#context.concurrency.announcer !== undefined) return NO_TS;
    // A reservation takes latches, so its prewrite cannot wait for the throttle.
    return this.lifecycle.isMaxTsSynced && this.#context.kv.activeThrottle === undefined
      ? this.#context.reservations.reserve(request, this.#context.kv.epoch.version)
      : NO_TS;
  }

  prewrite(request: PrewriteRequest): ValueOrPromise<PrewriteReply> {
    return this.#context.prewrites.run(request);
  }

  commit(request: CommitRequest): ValueOrPromise<OkOrFailed> {
    if (request.isSecondary === true) this.rangeLocks.onTxnDecided(request.startTs, request.commitTs);
    const run = (reader: MvccReader, keys: readonly Key[]): CommandResult => commit(reader, { ...request, keys });
    const done = this.#context.writes.inChunks(request.keys, run, { isDeferrable: request.isSecondary });
    return chain(done, (reply) => {
      if (reply.kind !== 'ok') return reply;
      this.#context.concurrency.committed.add(request.startTs);
      this.rangeLocks.onTxnDecided(request.startTs, request.commitTs);
      return reply;
    });
  }

  batchRollback(request: TransactionKeys): ValueOrPromise<OkOrFailed> {
    return this.#context.writes.inChunks(request.keys, (reader, keys) => batchRollback(reader, { ...request, keys }));
  }

  resolveLock(request: ResolveLockRequest): ValueOrPromise<OkOrFailed> {
    this.rangeLocks.onTxnDecided(request.startTs, request.commitTs);
    if (request.keys.length === 0) {
      if (request.commitTs !== NO_TS) this.#context.concurrency.committed.add(request.startTs);
      return this.#context.cleanups.resolve(request);
    }
    return this.#context.writes.inChunks(request.keys, (reader, keys) => resolveLock(reader, { ...request, keys }));
  }

  cleanup(request: CleanupRequest): ValueOrPromise<OkOrFailed> {
    return this.#context.writes.runAndWrite([request.key], (reader) => cleanup(reader, request), toOkOrFailed);
  }

  checkTxnStatus(request: CheckTxnStatusRequest): ReturnType<RegionService['checkTxnStatus']> {
    return this.#context.writes.runAndWrite(
      [request.primary],
      (reader) => checkTxnStatus(reader, this.#context.maxTs, request),
      (result) => (result.kind === 'ok' ? { kind: 'ok', status: result.status } : result),
    );
  }

  checkSecondaryLocks(request: TransactionKeys): ReturnType<RegionService['checkSecondaryLocks']> {
    return this.#context.writes.runAndWrite(
      request.keys,
      (reader) => checkSecondaryLocks(reader, this.#context.maxTs, request),
      (result) => result.status,
    );
  }

  txnHeartBeat(request: TxnHeartBeatRequest): ReturnType<RegionService['txnHeartBeat']> {
    return this.#context.writes.runAndWrite(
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
    this.#context.maxTs.advance(maxTs);
    checkRange(this.#context.kv, range);
    this.lifecycle.read();
    const wants = (began: Ts): boolean => began <= maxTs && (startTs ?? began) === began;
    const found = this.#context.locks.scan(range, limit, wants, areWritten);
    if (this.#context.locks.stored.size === 0) return found;
    const scanned = this.#context.locks.stored.scan(() => this.lifecycle.read(), range, limit, wants);
    return scanned.then((stored) => {
      const all = [...found, ...stored.map(({ key, lock }) => lockInfo(key, lock))];
      return all.sort((a, b) => (a.key < b.key ? -1 : 1)).slice(0, limit);
    });
  }

  // Pessimistic locks.

  pessimisticLock(request: PessimisticLockRequest, waitMs: number): ValueOrPromise<PessimisticLockReply> {
    const { kv } = this.#context;
    if (request.returnValues && !request.shouldNotExist) kv.noteRead?.(request.key, 1, 0);
    else kv.noteLock?.(request.key, 1);
    return this.#context.pessimistic.lock(request, waitMs);
  }

  pessimisticLockAll(request: PessimisticLockAllRequest): ValueOrPromise<OkOrFailed> {
    for (const key of request.keys) this.#context.kv.noteLock?.(key, 1);
    return this.#context.pessimistic.lockAll(request);
  }

  pessimisticRollback(request: PessimisticRollbackRequest): ValueOrPromise<void> {
    this.#context.reservations.cancel(request.startTs);
    return this.#context.pessimistic.rollback(request);
  }

  // Range locks.

  lockRanges(request: RangeLockRequest, waitMs: number): ValueOrPromise<RangeLockReply> {
    const first = request.locks[0]?.range.start ?? request.intents[0];
    if (first !== undefined) this.#context.kv.noteLock?.(first, request.locks.length + request.intents.length);
    return this.rangeLocks.lock(request, waitMs);
  }

  checkRanges(request: CheckRangesRequest): Promise<OkOrFailed> {
    return this.rangeLocks.check(request);
  }

  releaseRanges(request: ReleaseRangesRequest): ValueOrPromise<void> {
    return this.rangeLocks.release(request);
  }

  // Fast paths.

  countRecords(table: TableId, { ts }: ReadTs): RecordCount | undefined {
    const range = recordRange(table);
    if (!this.lifecycle.isMaxTsSynced || !this.isRangeResolvedAt(range, ts)) return undefined;
    return this.#context.writes.counts.countAt(range.start, ts, this.#context.writes.newest.maxWriteTsOf(range.start));
  }

  isLockedBy(key: Key, startTs: Ts, forUpdateTs: Ts): boolean {
    const lock = this.lifecycle.hasValidLocks ? this.#context.locks.get(key) : undefined;
    return lock?.kind === 'pessimistic' && lock.startTs === startTs && lock.forUpdateTs === forUpdateTs;
  }

  async ingestEven(pairs: FixedWidthPairs): Promise<boolean> {
    await this.#context.kv.activeThrottle?.admit(pairs.count, pairs.tails.length);
    return this.#context.writes.runWithRangeLatch(pairs.first, pairs.last, (reader) => ingestFixedWidth(reader, pairs));
  }

  // Housekeeping.

  collectGarbage(safePoint: Ts, cursor: GcCursor): ValueOrPromise<GcSlice> {
    const { garbage } = this.#context.writes;
    if (this.lifecycle.isOpen && !garbage.isGcDue(safePoint)) return { next: undefined, removedRecords: 0 };
    const walked = garbage.begin(safePoint, cursor);
    return collectGarbageSlice(this.#context.kv, this.range, safePoint, cursor, (keys, command) =>
      this.#context.writes.runAndWrite(keys, command, (result) => result),
    ).then((slice) => {
      walked(slice);
      return { next: slice.next, removedRecords: slice.removedRecords };
    });
  }

  ingest(request: IngestRequest): ValueOrPromise<readonly Key[]> {
    const keys = request.pairs.map(({ key }) => key);
    const admitted = this.#context.kv.activeThrottle?.admit(keys.length, sizeOfMutations({ mutations: request.pairs }));
    return chain(admitted, () =>
      this.#context.writes.runAndWrite(
        keys,
        (reader) => ingest(reader, request),
        ({ left }) => left,
      ),
    );
  }

  async destroyRange(range: KeyRange): Promise<void> {
    checkRange(this.#context.kv, range);
    // This takes no latches, so a deferred commit would otherwise write into the range afterwards.
    this.#context.concurrency.deferredCommits?.flush();
    try {
      for (const family of [DATA_FAMILY, HISTORY_FAMILY, STATUS_FAMILY, LOCK_FAMILY] as const)
        await this.#context.kv.destroyRange(familyRange(family, range));
    } finally {
      this.#context.writes.counts.forget(range);
    }
  }
}
