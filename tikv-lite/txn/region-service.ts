/**
 * The transactional commands of one region. The client makes the same calls whether the region is local
 * (`TransactionRegion`) or remote. A local region returns synchronously if it need not wait.
 *
 * Every call may throw or reject with RegionError. The client then reroutes, backs off, or reports 'undetermined'.
 */

import type { Key, KeyRange, StoreId, TableId, Ts, ValueOrPromise } from '../../base/index.ts';
import type { FixedWidthPairs } from '../../engine/index.ts';
import type { CoprocessorReply, CoprocessorRequest } from '../coprocessor/request.ts';
import type { BorrowedPage, BorrowedPairs, BorrowedRanges } from '../kv/borrowed-pairs.ts';
import type { KeySet } from '../kv/key-set.ts';
import type { PackedPairs } from '../kv/packed-pairs.ts';
import type { SecondaryLocks } from '../mvcc/commands/check-secondary-locks.ts';
import type { CheckTxnStatusRequest, TxnStatus } from '../mvcc/commands/check-txn-status.ts';
import type { CommitRequest, TransactionKeys } from '../mvcc/commands/commit.ts';
import type { IngestRequest } from '../mvcc/commands/ingest.ts';
import type {
  PessimisticLockRequest,
  PessimisticRollbackRequest,
  TxnHeartBeatRequest,
} from '../mvcc/commands/pessimistic-lock.ts';
import type { PessimisticLockAllRequest } from '../mvcc/commands/pessimistic-lock-all.ts';
import type { PrewriteRequest } from '../mvcc/commands/prewrite.ts';
import type { ResolveLockRequest } from '../mvcc/commands/resolve-lock.ts';
import type { CleanupRequest } from '../mvcc/commands/rollback.ts';
import type { KeyError } from '../mvcc/key-error.ts';
import type { LockInfo } from '../mvcc/lock.ts';
import type { PackedScanPage } from '../mvcc/packed-page.ts';
import type { AttachedIntents, RangeLock, RangeRead } from '../mvcc/range-lock.ts';
import type { BypassedLocks, LockedRead, PointRead, ReadTs, RegionReads } from '../mvcc/read.ts';
import type { ScanRangesReply, ScanRangesRequest } from './scan-ranges.ts';

export type Failed<E = KeyError> = { readonly kind: 'failed'; readonly error: E };
export type OkOrFailed = { readonly kind: 'ok' } | Failed;

export type PrewriteReply =
  /** minCommitTs 0: an ordinary two-phase lock. */
  | { readonly kind: 'prewritten'; readonly minCommitTs: Ts }
  | { readonly kind: 'one-pc'; readonly commitTs: Ts }
  | { readonly kind: 'failed'; readonly errors: readonly KeyError[] }
  /** A new leader has not yet synced max_ts. The client retries or uses two-phase commit. */
  | { readonly kind: 'max-timestamp-not-synced' };

export type PessimisticLockReply =
  | {
      readonly kind: 'locked';
      /** False when `lockOnlyIfExists` found nothing. */
      readonly isLocked: boolean;
      readonly value: Uint8Array | undefined;
      readonly exists: boolean;
      readonly lockedWithConflictTs: Ts;
      /** The for_update_ts of the lock. */
      readonly forUpdateTs: Ts;
      /** The number of leading attached intents that were registered. */
      readonly attachedCount?: number | undefined;
      /** The request has waited for another transaction. It is for monitoring only, because not all stores report it. */
      readonly hasWaited?: boolean | undefined;
    }
  | Failed;

/** Asks for range locks or for write intents. A request for neither is a heartbeat for those that are held. */
export interface RangeLockRequest {
  readonly startTs: Ts;
  /** Disjoint and in key order. */
  readonly locks: readonly RangeLock[];
  /** The transaction's earlier locks within `locks`. If one was lost, the request fails, because a grant would hide that. */
  readonly held?: readonly RangeLock[] | undefined;
  readonly intents: readonly Key[];
  /** The timestamp at which the transaction has read the ranges, or NO_TS if changes do not matter. */
  readonly readTs: Ts;
  /** The request only waits until the locks could be granted, and takes none. */
  readonly isInstant: boolean;
  /** The client is in another process, so its locks expire without heartbeats. */
  readonly expires: boolean;
  /** If the wait times out, the client repeats the request at once, and keeps its place in the queue. */
  readonly keepsPlace?: boolean | undefined;
  readonly attached?: AttachedIntents | undefined;
}

/** `mayHaveChanged` is true if the request has waited, or if the ranges may have changed after its `readTs`. */
export type RangeLockReply =
  | {
      readonly kind: 'locked';
      readonly mayHaveChanged: boolean;
      readonly attachedCount?: number | undefined;
      readonly hasWaited?: boolean | undefined;
    }
  | Failed;

export interface CheckRangesRequest {
  readonly startTs: Ts;
  /** After the check, no other transaction commits in the ranges at or below this timestamp. */
  readonly commitTs: Ts;
  readonly reads: readonly RangeRead[];
  /** Keys on which the transaction must still hold its pessimistic lock. */
  readonly lockedKeys: readonly Key[];
  /** The transaction is being prepared. Its range locks then outlive its client and this leader, until it is decided. */
  readonly prepares?: boolean | undefined;
}

export const MAX_RESERVED_KEYS = 256;

export interface ReserveCommitRequest extends Pick<PrewriteRequest, 'primary' | 'startTs' | 'lockTtlMs'> {
  /** The keys of the mutations, in their order. */
  readonly keys: readonly Key[];
}

export interface ReleaseRangesRequest extends Pick<RangeLockRequest, 'startTs' | 'expires'> {
  /** NO_TS if the transaction has written nothing. */
  readonly commitTs: Ts;
  /** A part of the region that covers the locks. All of the transaction's locks in the region are released. */
  readonly range: KeyRange;
}

/**
 * The row count of a table at one timestamp. For 'wanted', the caller counts all rows at that timestamp and reports the
 * result with `tell`.
 */
export type RecordCount =
  | { readonly kind: 'known'; readonly records: number }
  /** Another thread has the count. */
  | { readonly kind: 'asked'; readonly answer: Promise<RecordCount> }
  | { readonly kind: 'wanted'; readonly tell: (records: number) => void };

/**
 * Cheaper ways to do what the commands of `RegionService` also do. They have no network messages. A read returns undefined when the
 * caller has to use the ordinary command. A follower lacks the optional ones.
 */
export interface RegionFastPaths {
  /** Reads as many of the leading ranges as are cached and have at most `limit` keys together. */
  borrowRanges(ranges: readonly KeyRange[], at: ReadTs, limit: number): BorrowedRanges | undefined;
  /** Like `scan`, if the page is cached. */
  borrowPage(range: KeyRange, at: ReadTs, limit: number, reverse: boolean): BorrowedPage | undefined;
  /** Sets the pairs of `into` at the positions of the keys that exist. Returns false unless all keys are cached. */
  borrowKeys(keys: KeySet, at: ReadTs, into: BorrowedPairs): boolean;
  /** Returns the stored row count of a table that lies entirely in this region. */
  countRecords?(table: TableId, at: ReadTs): RecordCount | undefined;
  /** Returns whether the transaction still has the pessimistic lock that it was granted at `forUpdateTs`. */
  isLockedBy?(key: Key, startTs: Ts, forUpdateTs: Ts): boolean;
  /** Copies the pairs of several ranges into one buffer, if all are cached and there are at most `limit`. */
  packCached(ranges: readonly KeyRange[], at: ReadTs, limit: number): PackedPairs | undefined;
  /** Scans forward into one buffer. */
  scanPacked(
    range: KeyRange,
    at: ReadTs,
    limit: number,
    bypass: BypassedLocks,
  ): ValueOrPromise<PackedScanPage | undefined>;
  /** Ingests all pairs or none. Returns false if any key between the first and the last exists or is being written. */
  ingestEven?(pairs: FixedWidthPairs): Promise<boolean>;
}

export interface RegionService extends RegionReads {
  readonly range: KeyRange;
  /** In a cluster, the store that the client takes for the leader. */
  readonly leaderStoreId?: StoreId;
  /** Absent for a region in another process, and when the store has its shortcuts turned off. */
  readonly shortcuts?: RegionFastPaths | undefined;

  get(key: Key, at: ReadTs, bypass: BypassedLocks): ValueOrPromise<PointRead>;
  getLatest(key: Key): ValueOrPromise<PointRead>;
  /** Returns the first pages of the leading ranges. Only stores with the feature `SCANS_RANGES` know it. */
  scanRanges(request: ScanRangesRequest): Promise<ScanRangesReply>;

  /** Evaluates a DAG over the region. Returns a lock if one blocks the first read. */
  coprocessor(request: CoprocessorRequest): ValueOrPromise<CoprocessorReply | LockedRead>;

  /**
   * Returns a timestamp from which on a one-phase prewrite that follows soon may choose its commit_ts, or NO_TS if the
   * keys are busy.
   */
  reserveCommit(request: ReserveCommitRequest): ValueOrPromise<Ts>;
  prewrite(request: PrewriteRequest): ValueOrPromise<PrewriteReply>;
  /**
   * Writes pairs as versions older than every transaction, and returns the keys that it rejected. Only stores with the
   * feature `INGESTS` know it.
   */
  ingest(request: IngestRequest): ValueOrPromise<readonly Key[]>;
  commit(request: CommitRequest): ValueOrPromise<OkOrFailed>;
  batchRollback(request: TransactionKeys): ValueOrPromise<OkOrFailed>;
  cleanup(request: CleanupRequest): ValueOrPromise<OkOrFailed>;
  checkTxnStatus(
    request: CheckTxnStatusRequest,
  ): ValueOrPromise<{ readonly kind: 'ok'; readonly status: TxnStatus } | Failed>;
  checkSecondaryLocks(request: TransactionKeys): ValueOrPromise<SecondaryLocks>;
  resolveLock(request: ResolveLockRequest): ValueOrPromise<OkOrFailed>;
  /** Waits up to `waitMs` (capped by the server's own limit) for another holder; then 'key-is-locked'. */
  pessimisticLock(request: PessimisticLockRequest, waitMs: number): ValueOrPromise<PessimisticLockReply>;
  /** All keys or none, without waiting; the error is that of the first key that cannot be locked. */
  pessimisticLockAll(request: PessimisticLockAllRequest): ValueOrPromise<OkOrFailed>;
  pessimisticRollback(request: PessimisticRollbackRequest): ValueOrPromise<void>;
  /** Waits like `pessimisticLock`, and then fails with 'key-is-locked' or 'range-locked'. */
  lockRanges(request: RangeLockRequest, waitMs: number): ValueOrPromise<RangeLockReply>;
  checkRanges(request: CheckRangesRequest): Promise<OkOrFailed>;
  /** A commit of keys in the region releases the transaction's range locks and write intents there, too. */
  releaseRanges(request: ReleaseRangesRequest): ValueOrPromise<void>;
  txnHeartBeat(request: TxnHeartBeatRequest): ValueOrPromise<{ readonly kind: 'ok'; readonly ttlMs: number } | Failed>;
  /**
   * Returns the locks of transactions that started at or below `maxTs`. With `startTs` the locks of other transactions may be
   * omitted, and with `areWritten` pessimistic locks. TiKV omits neither, so the caller must filter the result.
   */
  scanLocks(
    range: KeyRange,
    limit: number,
    maxTs: Ts,
    startTs?: Ts,
    areWritten?: boolean,
  ): ValueOrPromise<readonly LockInfo[]>;
  /** Collects one slice of garbage below the safe point, and returns the cursor for the next. */
  collectGarbage(safePoint: Ts, cursor: GcCursor): ValueOrPromise<GcSlice>;
  /** Removes the part of `range` that lies in the region from all families, without MVCC. */
  destroyRange(range: KeyRange): Promise<void>;
}

/** An engine key of the `h` or `s` family, or '' for the beginning. */
export type GcCursor = Key;

export interface GcSlice {
  /** undefined at the end of the region. */
  readonly next: GcCursor | undefined;
  readonly removedRecords: number;
}
