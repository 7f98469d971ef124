/**
 * The transactional key-value interface that the SQL layer uses. In a single process it calls the store directly and
 * mostly returns synchronously. In a cluster the same calls go to the region leaders.
 */

import {
  type ActiveFeatures,
  ExpectedError,
  type Key,
  type KeyRange,
  type KvPair,
  type TableId,
  type TemporaryFiles,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import type {
  Batch,
  Datum,
  EntryLayout,
  EvaluationContext,
  FixedWidthPairs,
  PackedRows,
  SqlWarning,
} from '../../engine/index.ts';
import type { PdClient } from '../../pd/index.ts';
import type { DagRequest } from '../coprocessor/dag.ts';
import type { CoprocessorAbilities } from '../coprocessor/pushable.ts';
import type { DagSettings } from '../coprocessor/request.ts';
import type { BorrowedPairs, BorrowedRanges } from '../kv/borrowed-pairs.ts';
import type { RangeLock, RangeLockMode } from '../mvcc/range-lock.ts';
import type { ScanPage } from '../mvcc/read.ts';
import type { StatementOrder } from '../mvcc/statement-order.ts';
import type { RecordCount } from '../txn/region-service.ts';
import type { RangesScan } from '../txn/scan-ranges.ts';
import type { ChangeNotices } from './change-notices.ts';
import type { ClusterTime } from './cluster-time.ts';

/** The largest value: enough for a row that fills a packet of MySQL's default size. */
export const MAX_VALUE_BYTES = 68 * 1024 * 1024;
/**
 * The largest value that TiKV accepts: TiDB's and client-go's txn-entry-size-limit. It
 * fits into its log entries together with its lock.
 */
export const MAX_REMOTE_VALUE_BYTES = 6 * 1024 * 1024;

export interface ConflictBackOff {
  /** Waits longer with each call. Rejects with TransactionError once the total wait has reached its limit. */
  wait(kind: 'write-conflict' | 'placement-driver', reason: string): Promise<void>;
}

export interface Storage {
  /** For `openClusterClock`. The SQL layer's wrappers of a storage have none. */
  readonly time?: ClusterTime | undefined;
  /** The stores are TiKV, which lacks Shoal's extensions of the protocol. */
  readonly isTikv?: boolean;
  /** Returns why requests are being retried at the moment, if they are. It names regions and stores, but no addresses. */
  outageCause?(): string | undefined;
  /** The default of `shoal_coprocessor`: whether evaluating filters and aggregates on the stores is cheaper than reading the rows. */
  readonly pushesDown?: boolean;
  /** What `Reader.select` can push down. Absent where nothing can be. */
  readonly coprocessor?: CoprocessorAbilities | undefined;
  /** Absent where nothing is collected, as in the storage of temporary tables. */
  readonly garbage?: GarbageCollection | undefined;
  /** Absent where transactions cannot be prepared, as in the storage of temporary tables. */
  readonly prepared?: PreparedTransactions | undefined;
  /** Absent where no other process shares the data. */
  readonly notices?: ChangeNotices | undefined;
  /** PD's sequencer. Absent on TiKV, and where no other process shares the data. */
  readonly sequencer?: Pick<PdClient, 'sequence'> | undefined;
  /** Returns a fresh timestamp from PD. Throws TransactionError 'unavailable'. */
  currentTs(): ValueOrPromise<Ts>;
  /**
   * Reads as of `ts`, by default from the region leaders. A long-running reader must call `hold`, or garbage collection
   * ignores the snapshot.
   */
  snapshot(ts: Ts, reads?: ReadOptions): Snapshot;
  begin(startTs: Ts, options: TransactionOptions): Transaction;
  /** Returns the backoff for repeating one transaction. Absent where none conflict, as with temporary tables. */
  newBackOff?(): ConflictBackOff | undefined;
  /**
   * Point read of the newest committed version, without asking for a timestamp (autocommit point gets). `checkInterrupted`
   * as in `ReadOptions`.
   */
  getLatest(key: Key, checkInterrupted?: () => void): ValueOrPromise<Uint8Array | undefined>;
  /** Begins to write pairs that the caller derives from the data at `ts`, which must be a fresh timestamp. */
  beginBulkWrite(ts: Ts, options?: BulkWriteOptions): BulkWrite;
  /**
   * Removes a whole range without MVCC; only for ranges that no transaction uses any more (dropped tables). On TiKV it first
   * waits for the commits in the range to finish, but a prewrite that arrives during the call stops the change feed. A range
   * that was written recently should therefore be left to garbage collection there.
   */
  destroyRange(range: KeyRange): Promise<void>;
  close(): Promise<void>;
}

/** How other layers take part in garbage collection. Each registration returns the function that ends it. */
export interface GarbageCollection {
  /** Treats the timestamp that `position` returns as that of a running reader, for a subscriber of the change feed. */
  pinMovingTs(position: () => Ts | undefined): () => void;
  /**
   * Calls `listener` after each round with the GC safe point: no reader in the cluster can read below it any more, so what only
   * such readers could see may be destroyed.
   */
  afterRound(listener: (safePoint: Ts) => Promise<void>): () => void;
  /** Returns the GC safe point as it is now. A read at or above it that has ended before the call was complete. */
  safePoint(): Promise<Ts>;
  /**
   * Returns whether every change after `ts` is provably still there. Without a known safe point, only the GC life time
   * proves that, or `isHeld`, which says that the caller has held GC back at `ts` all along.
   */
  keepsChangesAfter(ts: Ts, options?: { readonly isHeld: boolean }): Promise<boolean>;
}

/** What any process needs in order to finish a prepared transaction. */
export interface PreparedLocks {
  readonly startTs: Ts;
  readonly primary: Key;
  readonly keyCount: number;
  /** The ranges that contain all its locks. */
  readonly ranges: readonly KeyRange[];
  /** The ranges that contain its shared and gap locks, if the stores keep those without its own client. */
  readonly readRanges?: readonly KeyRange[] | undefined;
}

/** Finishes transactions after `Transaction.prepare`. Every call is idempotent, and throws TransactionError. */
export interface PreparedTransactions {
  /**
   * Commits the primary key. `lastWrite` becomes part of the transaction, and must be the same in every call. Returns
   * the commit_ts, or NO_TS if the transaction was rolled back or its commit has been garbage-collected.
   */
  commit(locks: PreparedLocks, lastWrite?: KvPair): Promise<Ts>;
  /** Rolls back the primary key, also if the prewrite is not complete. */
  rollBack(locks: PreparedLocks): Promise<void>;
  /** Renews the locks in `readRanges`, which expire after 20 seconds otherwise. */
  keepAlive(locks: PreparedLocks): Promise<void>;
  /** Resolves the remaining locks in the ranges, after `commit` or, with NO_TS, after `rollBack`. */
  release(locks: PreparedLocks, commitTs: Ts): Promise<void>;
}

export type BulkWriteOptions = Pick<TransactionOptions, 'commitBound' | 'writesNewKeys'>;

/**
 * Writes sorted pairs to keys that no statement reads yet, such as the entries of a new index or the rows of a restored backup.
 * It never overwrites what a transaction has committed after its timestamp. It is not atomic: some pairs may stay after a failure,
 * and writing them again is harmless. The change feed may or may not report the pairs.
 */
export interface BulkWrite {
  /** The number of pairs that one bulk write should have at most. A larger one is slower or conflicts more often. */
  readonly preferredPairs: number;
  /**
   * Adds pairs in key order, each key once. Calls may overlap. Returns the keys that were rejected, which the caller has to write
   * with a transaction. With `areUnique`, every key that has another value is among them.
   */
  write(pairs: readonly KvPair[] | FixedWidthPairs, areUnique: boolean): Promise<readonly Key[]>;
  /**
   * Resolves when all pairs are durable; every `write` must have ended before. Throws TransactionError. After 'write-conflict' the
   * caller derives the pairs again at a new timestamp.
   */
  commit(): Promise<void>;
  /** Releases the bulk write. It must be called unless `commit` is, and does nothing after that. */
  abort(): ValueOrPromise<void>;
}

/**
 * Which replicas serve reads (TiDB's tidb_replica_read). The leader takes over if a replica does not respond in time.
 */
export type ReplicaRead =
  | 'leader'
  /** Uses another voter while the leader's store does not respond. */
  | 'prefer-leader'
  | 'follower'
  | 'leader-and-follower'
  /** Uses replicas whose store has this process's `zone` label, or the leader if there are none. */
  | 'closest-replicas'
  | 'learner';

/** How a snapshot is read. The choice of replica has no effect if all regions are in this process. */
export interface ReadOptions {
  /**
   * Follower reads are as consistent as leader reads, because the follower first gets a read index from the leader.
   * Default 'leader'.
   */
  readonly replicaRead?: ReplicaRead | undefined;
  /**
   * Stale read: replicas serve a timestamp a few seconds in the past (AS OF TIMESTAMP) without contacting the leader.
   * Any voter is used unless `replicaRead` chooses one. The leader serves what a replica cannot serve yet. Default
   * false.
   */
  readonly isStale?: boolean | undefined;
  /**
   * A node reads its own replicas in place of the leaders, with the same result. Only a bulk write that ends after the
   * timestamp was issued may be missed. The timestamp must not be ahead of PD's. Default false.
   */
  readonly prefersLocal?: boolean | undefined;
  /** Skips the safe point check, because garbage collection waits for this reader (the binlog). Default false. */
  readonly isWaitedFor?: boolean | undefined;
  /** Called periodically while a read waits. If it throws, the read ends with that error. */
  readonly checkInterrupted?: (() => void) | undefined;
}

export interface TransactionOptions {
  /** Pessimistic locks rows as statements touch them (MySQL's way); optimistic finds conflicts at commit. */
  readonly mode: 'pessimistic' | 'optimistic';
  /** The limit for buffered writes. Exceeding it fails with 'too-large', unless `spill` is set. */
  readonly maxMemoryBytes: number;
  /** Lets a large transaction spill to disk. */
  readonly spill?: WriteSpillOptions | undefined;
  /**
   * Promises that its keys were never written and that no other transaction uses them, so the commit skips conflict
   * checks and in-memory locks. Its commit is not atomic, and may be ingested like a `BulkWrite`. Optimistic transactions only.
   */
  readonly writesNewKeys?: boolean | undefined;
  /** Its writes are data, although they are not rows, so they must not use the space that TiKV reserves for cleaning up. */
  readonly addsData?: boolean | undefined;
  /**
   * Transactions whose commits are in progress. `buffered` also returns their writes, as if they were this
   * transaction's.
   */
  readonly behind?: readonly Transaction[] | undefined;
  /** The features that all processes which use the same keys support. The default is the baseline version. */
  readonly features?: ActiveFeatures | undefined;
  /** How long `flushWriteIntents` and the commit of a large transaction wait for range locks. The default is 50 seconds. */
  readonly lockWaitTimeoutMs?: (() => number) | undefined;
  /** Called when a wait for another transaction's lock has ended, with or without the lock. */
  readonly onLockWait?: ((waitedMs: number) => void) | undefined;
  /** Without a bound, the transaction may commit at any time. */
  readonly commitBound?: CommitTsUpperBound | undefined;
  /** Which replicas serve snapshot reads. Locks and current reads always go to leaders. */
  readonly reads?: ReadOptions | undefined;
  /**
   * Called periodically while the transaction waits for a lock or a read. If it throws, the wait ends with that error.
   */
  readonly checkInterrupted?: (() => void) | undefined;
}

export interface WriteSpillOptions {
  /** The temporary files for values. */
  readonly files: TemporaryFiles;
  /** The limit for off-heap memory, which mostly holds keys. */
  readonly memoryBytes: number;
  /** The part of that for values, beyond which they spill. The default is 32 MB. */
  readonly valueBytes?: number;
  /** Asks for memory that all transactions share, for values of this size in total. If it returns false, they spill. */
  readonly mayKeep?: ((bytes: number) => boolean) | undefined;
}

/**
 * An upper bound on the commit timestamp. The schema under which a transaction wrote is valid only until its lease
 * ends. The bound compares timestamps, not clocks, so a process that was paused cannot commit too late.
 */
export interface CommitTsUpperBound {
  /** Commit timestamps up to this one need no check. It may grow and is never NO_TS. */
  readonly allowedUntil: Ts;
  /**
   * Called before a commit at a later timestamp. Rejects with TransactionError 'schema-changed' if the commit is not
   * allowed.
   */
  allow(commitTs: Ts): Promise<void>;
}

/**
 * Fetches committed data with one request per region, so that later reads of the same keys and ranges through its reader
 * usually need none. It takes no locks, and its results lack the transaction's own writes.
 */
export interface Prefetcher {
  /** Returns the keys that exist. `maxBytes` is as in `Reader.batchGet`. */
  prefetchKeys(keys: readonly Key[], maxBytes?: number): Promise<ReadonlyMap<Key, Uint8Array>>;
  /** Whether the stores support `ranges`. */
  readonly hasRanges: boolean;
  /**
   * Fetches up to `limit` pairs of each range. Returns the pages of the leading ranges, as many as fit. With `lookup`, the
   * ranges are in an index, and a store also sends the rows of the entries if it leads them.
   */
  ranges(
    ranges: readonly KeyRange[],
    limit: number,
    reverse: boolean,
    lookup?: EntryLayout,
  ): Promise<readonly ScanPage[]>;
  /** Like `ranges` for one range of an index, or one key. Returns undefined if there is nothing to fetch. */
  lookUp(
    range: KeyRange,
    limit: number,
    reverse: boolean,
    lookup: EntryLayout | undefined,
    scan?: RangesScan,
  ): Promise<unknown> | undefined;
}

/** Takes locks in batches for a statement that is about to request them one by one (see `locks/tentative-locks.ts`). */
export interface LockPrefetcher {
  /** False until the transaction has a primary key, which its first ordinary lock sets. */
  readonly isReady: boolean;
  /**
   * Locks the keys without waiting, so that `lockKeys` needs no request for them. `values` are their committed values at
   * `forUpdateTs`. Returns whether all are locked. `releaseTentative` must follow, also after an error.
   */
  lockTentatively(keys: readonly Key[], values: ReadonlyMap<Key, Uint8Array>, forUpdateTs: Ts): Promise<boolean>;
  /** Releases the locks that `lockKeys` has not requested. */
  releaseTentative(): ValueOrPromise<void>;
}

export interface Reader {
  /** Absent or undefined if the data is in this process. */
  readonly prefetcher?: Prefetcher | undefined;
  get(key: Key): ValueOrPromise<Uint8Array | undefined>;
  /**
   * Returns only the keys that exist. With `maxBytes`, it rejects with BatchTooLargeError instead of collecting more
   * than that for several keys.
   */
  batchGet(keys: readonly Key[], maxBytes?: number): ValueOrPromise<Map<Key, Uint8Array>>;
  scan(range: KeyRange, options: ScanOptions): Scanner;
  /**
   * Reads as many of the leading ranges as are cached and have at most `limit` keys together. If it is absent or returns
   * undefined, the caller uses `scan`.
   */
  borrowRanges?(ranges: readonly KeyRange[], limit: number): BorrowedRanges | undefined;
  /**
   * Returns the pairs of the keys `prefix + suffix` that exist, in the order of `suffixes`, of which there is at least
   * one. If it is absent or returns undefined, the caller uses `batchGet`.
   */
  borrowKeys?(prefix: string, suffixes: readonly string[]): BorrowedPairs | undefined;
  /** Returns whether the transaction has written a key of the range. Absent from readers of committed data. */
  hasWritesIn?(range: KeyRange): boolean;
  /** Returns the row count of a table without a scan. Absent or undefined if the store does not track the count. */
  countRecords?(table: TableId): RecordCount | undefined;
  /**
   * Pushes a DAG down to the coprocessor. Returns undefined if that is not possible, as for ranges with buffered
   * writes; the caller then evaluates it over `scan`.
   */
  select?(request: DagSelect): DagStream | undefined;
}

export interface DagSelect {
  readonly dag: DagRequest;
  /** Disjoint ranges of user keys. A reverse scan begins with the last one. */
  readonly ranges: readonly KeyRange[];
  /** Values of the DAG's parameters by index. */
  readonly parameters: readonly Datum[];
  readonly settings: DagSettings;
  /** The context for the rows that the client evaluates itself. It has the same parameters and settings. */
  readonly evaluation: EvaluationContext;
  /** Called with the warnings of rows before those rows are returned. */
  warn(warning: SqlWarning): void;
  /** Called with the number and size of the rows examined. */
  examined?(rows: number, bytes: number): void;
  /** Called with the size of the pages that the stream has in memory, before it returns their rows. It may throw. */
  holds?(bytes: number): void;
}

/** Returns batches in key order, then null. Partial aggregates and sorted results come in region order. */
export interface DagStream {
  /** Throws SqlError if evaluating a row fails, or TransactionError. */
  next(): ValueOrPromise<Batch | null>;
  close(): ValueOrPromise<void>;
}

export interface ScanOptions {
  /** Scans in descending key order. */
  readonly reverse?: boolean;
  /** A hint of how many pairs will be wanted in all. */
  readonly limit?: number;
}

export interface Scanner {
  /** Returns at most `maxPairs` further pairs, and an empty array only at the end. The caller may keep the values. */
  next(maxPairs: number): ValueOrPromise<readonly KvPair[]>;
  /**
   * Like `next`, but returns at least one pair packed into one buffer. If it is absent or returns undefined, the caller
   * uses `next`: at the end, near locks, for very few pairs, and for fewer than `PACKED_PAIRS` uncached pairs.
   */
  nextPacked?(maxPairs: number): ValueOrPromise<PackedRows | undefined>;
  /** Like `next`, for cached pairs. If it is absent or returns undefined, as at the end, the caller uses `next`. */
  nextBorrowed?(maxPairs: number): BorrowedPairs | undefined;
  close(): void;
}

/** Below this number, packing pairs from disk gains nothing. */
export const PACKED_PAIRS = 1024;

export interface Snapshot extends Reader {
  readonly ts: Ts;
  /**
   * Protects the snapshot from garbage collection until the returned function is called, with the same time limit as a
   * transaction. Calling the function again does nothing.
   */
  hold(): () => void;
}

/** A buffered write that a later one has replaced. Its bytes are shared and must not be modified. */
export interface PriorBufferedWrite {
  /** null deletes. */
  readonly value: Uint8Array | null;
  readonly order: StatementOrder | undefined;
}

/** The observable state of an open transaction, for the system tables of locks and lock waits. */
export interface TransactionActivity {
  readonly lockedKeys: Iterable<Key>;
  /** Its range locks in key order. */
  rangeLocks(): readonly RangeLock[];
  /** The number of locked keys and ranges. */
  readonly lockCount: number;
  readonly writeCount: number;
  readonly waitsFor: LockWaitState | undefined;
}

export interface LockWaitState {
  readonly key: Key;
  /** 'key' is an exclusive lock on the key alone, and 'insert' a write into another transaction's range. */
  readonly mode: RangeLockMode | 'key' | 'insert';
  readonly holderTs: Ts;
  /** The start of the wait on the monotonic clock. */
  readonly sinceMs: number;
}

/**
 * The range locks of a pessimistic transaction (see `../mvcc/range-lock.ts`). The transaction commits only if no other
 * has changed a locked range.
 */
export interface TransactionRangeLocks {
  /**
   * False on stores without range locks, such as TiKV. Writers do not wait there: a change of a range fails the commit
   * with 'write-conflict' instead.
   */
  readonly areLocked: boolean;
  /** Announces that the caller is about to read the range at `readTs` and then to lock parts of it. It saves a round trip. */
  prefetch(range: KeyRange, readTs: Ts): void;
  /**
   * Locks ranges that the caller has read at `readTs`. They must be disjoint and in key order. Returns undefined if they
   * are still as they were then. Otherwise they are locked all the same, and the caller reads them again at the returned
   * timestamp or later. Throws like `lockKeys`.
   */
  lock(locks: readonly RangeLock[], options: RangeLockOptions): ValueOrPromise<Ts | undefined>;
  /**
   * Returns a scan for `Prefetcher.lookUp` that also tries to lock the range, or undefined if that cannot help. The caller
   * then reads and locks as usual, which needs no request if the attempt has succeeded.
   */
  lockingScan(range: KeyRange, mode: RangeLock['mode']): RangesScan | undefined;
  /**
   * Waits until no other transaction has a range lock on the table keys that were written without a lock since the last
   * call, and makes later range locks on them wait. Without this call, the commit of a small transaction fails with
   * 'write-conflict' if it meets a range lock. A large transaction announces only its first writes, and its commit waits.
   */
  flushWriteIntents(): ValueOrPromise<void>;
  /** A statement that read at `ts` or later is retried, so the commit does not depend on what it has read. */
  forgetSince(ts: Ts): void;
}

/**
 * The foreign key conditions that the commit checks on TiKV, in place of shared locks and gap locks. If one does not hold,
 * the commit fails with 'write-conflict'. `Transaction.rollbackTo` drops the conditions that were added after its mark.
 */
export interface TransactionForeignKeyChecks {
  /** If false, the caller must lock a parent exclusively instead of calling `requireParent`. */
  readonly acceptsParents: boolean;
  /** Returns whether the key is already required, and the transaction has not written it. */
  hasParent(key: Key): boolean;
  /** Requires that a key which existed at `readTs` still exists. Its value may change. */
  requireParent(key: Key, readTs: Ts): void;
  /** Requires that the range has no committed keys other than those that this transaction overwrites or deletes. */
  requireNoChildren(range: KeyRange): void;
}

/**
 * Returns whether a pair that a scan reads can affect its statement. For an index entry, it may instead return the key of
 * the record that decides. It is called until the transaction ends.
 */
export type ScanFilter = (pair: KvPair) => boolean | Key;

export interface RangeLockOptions {
  /** On TiKV, the commit ignores a change in the ranges if neither the old nor the new pair passes this filter. */
  readonly filter?: ScanFilter | undefined;
  readonly readTs: Ts;
  /** The timestamp of the statement's first read. The default is `readTs`. */
  readonly statementTs?: Ts | undefined;
  /** Milliseconds to wait for other holders; 0 does not wait. */
  readonly waitTimeoutMs: number;
  /** Only waits until the locks could be granted, and takes none. A timestamp is returned only after a wait. */
  readonly isInstant?: boolean | undefined;
  /** With `isInstant`: a timestamp is also returned if the ranges have changed. */
  readonly reportsChanges?: boolean | undefined;
}

/**
 * A read-write transaction. Reads see its own writes on top of the snapshot at `startTs`.
 * After a TransactionError of kind 'write-conflict', 'deadlock' or 'aborted' only `rollback` is meaningful, except where
 * `lockKeys` says otherwise.
 */
export interface Transaction extends Reader {
  /** Undefined if the transaction is not visible to other sessions. */
  readonly activity?: TransactionActivity | undefined;
  /** Tells a user how far a running commit has come, if it is large or has had to wait. */
  readonly commitProgress?: string | undefined;
  readonly startTs: Ts;
  readonly mode: 'pessimistic' | 'optimistic';
  /** True once something was written or locked. */
  readonly isDirty: boolean;
  /** Approximate bytes buffered. */
  readonly sizeBytes: number;

  /** A view of the newest committed data at `forUpdateTs` with this transaction's writes on top ("current read"). */
  currentReader(forUpdateTs: Ts): Reader;

  /**
   * Starts a new statement and returns its first order number, which is reserved for metadata about the statement
   * itself. A statement that is rolled back and retried gets the same number. `sessionKind` is encoded in the numbers
   * (`settingsIdOf`).
   */
  beginStatement(sessionKind?: number): StatementOrder;
  /** Returns the next order number within the statement. Changes that are rolled back leave gaps. */
  nextWriteSequence(): StatementOrder;
  /** Returns the transaction's previous write of the key, as `delete` does. */
  put(key: Key, value: Uint8Array, order?: StatementOrder): PriorBufferedWrite | undefined;
  /** Like put, and the commit fails with 'key-exists' if a committed value exists (unchecked until commit). */
  insert(key: Key, value: Uint8Array, order?: StatementOrder): void;
  /**
   * Like `insert`, in a pessimistic transaction that has not locked the key. If the key exists or is locked, the commit
   * fails with 'write-conflict' instead of waiting. Returns the transaction's previous write of the key. Absent if keys
   * must be locked.
   */
  readonly insertUnlocked?:
    | ((key: Key, value: Uint8Array, order?: StatementOrder) => PriorBufferedWrite | undefined)
    | undefined;
  delete(key: Key, order?: StatementOrder): PriorBufferedWrite | undefined;
  /**
   * Declares that other transactions may write the keys that this one writes without a lock, without taking any of its
   * locks. Its commit_ts is then above those of all earlier writers, at the cost of a second commit phase. Absent if
   * there are no other writers.
   */
  allowConcurrentWriters?(): void;
  /** The buffered write of `key`: its value, null for a buffered delete, undefined when there is none. */
  buffered(key: Key): Uint8Array | null | undefined;
  /** Returns a snapshot of the buffered writes of a range, in key order. Optional. */
  writes?(range: KeyRange): Iterable<readonly [Key, PriorBufferedWrite]>;

  /**
   * Takes pessimistic locks in the given order, skipping keys that this transaction already locked at a ts ≥
   * forUpdateTs. Over the network, consecutive keys of one region share a request. Throws TransactionError:
   * 'write-conflict' when a key changed after `forUpdateTs` (get a fresh one and retry the statement; the locks taken
   * so far stay, including the one on the changed key), 'lock-wait-timeout', 'lock-not-available' (NOWAIT), 'deadlock'.
   */
  lockKeys(keys: readonly Key[], options: LockOptions): ValueOrPromise<LockResult>;
  /**
   * Releases the keys that were locked last, none of which may have been written. Absent if there are no other transactions.
   */
  unlockLast?(keys: readonly Key[]): ValueOrPromise<void>;
  /** Absent or undefined in optimistic transactions, and if the store is on this thread. */
  readonly lockAhead?: LockPrefetcher | undefined;
  /** Where only locks need requests, readers have no prefetcher. This then returns a reader of committed data instead. */
  directReaderAt?(ts: Ts): Reader | undefined;
  /** Returns whether the transaction has a pessimistic lock on the key. Absent if there are no other transactions. */
  holdsLock?(key: Key): boolean;
  /** Absent in optimistic transactions, and if there are no other transactions. */
  readonly ranges?: TransactionRangeLocks | undefined;
  /** Only on TiKV. */
  readonly references?: TransactionForeignKeyChecks | undefined;

  /**
   * Returns a mark for SAVEPOINT and statement rollback; marks nest. `isOnly` promises that no older mark will be
   * rolled back to.
   */
  checkpoint(isOnly?: boolean): Checkpoint;
  /** Undoes buffered writes made after the mark; locks stay (as in InnoDB). */
  rollbackTo(checkpoint: Checkpoint): void;

  /**
   * Resolves when the transaction is durable. Throws TransactionError, also if a transaction without writes has lost a
   * lock.
   */
  commit(): ValueOrPromise<{ readonly commitTs: Ts }>;
  /**
   * Runs the first phase of a commit, and leaves locks that never expire. It first calls `record`, which must store
   * its argument durably, unless there is nothing to lock. From then on only `Storage.prepared` ends the transaction,
   * and it must roll it back if this call throws. `writes` still works afterwards. Absent if `Storage.prepared` is.
   */
  prepare?(record: (locks: PreparedLocks) => Promise<void>): Promise<void>;
  /** Frees what this process holds for a prepared transaction, after any process has finished it or at shutdown. */
  endPrepared?(isCommitted: boolean): void;
  /** Releases all locks; safe to call at any time, more than once. */
  rollback(): ValueOrPromise<void>;
}

declare const checkpointBrand: unique symbol;
export type Checkpoint = number & { readonly [checkpointBrand]: true };

export interface LockOptions {
  readonly forUpdateTs: Ts;
  /** Milliseconds to wait for other holders; 0 does not wait. */
  readonly waitTimeoutMs: number;
  /**
   * Skips keys that other transactions hold (SKIP LOCKED), and without `returnValues` those that they have changed since
   * `forUpdateTs`. The result lists the keys that were locked.
   */
  readonly skipLocked?: boolean;
  /**
   * Returns the newest values as of the lock, overlaid with the transaction's own writes. The lock is then taken on the
   * newest version and never fails with 'write-conflict'.
   */
  readonly returnValues?: boolean;
  /**
   * With `returnValues`: still fails with 'write-conflict', because the caller reads other keys at `forUpdateTs`. It also
   * fails after a wait for a range lock, whose holder may have changed those keys.
   */
  readonly failsIfChanged?: boolean;
  /** The values that the caller has read at `forUpdateTs`. They save a read if the keys are locked again. */
  readonly readValues?: ReadonlyMap<Key, Uint8Array> | undefined;
  /** 'key-exists' when a committed value exists (INSERT's duplicate check). */
  readonly shouldNotExist?: boolean;
  /** With `returnValues`: a key without a committed value is neither locked nor listed in `locked`. */
  readonly onlyIfExists?: boolean;
  /**
   * The caller only reads the keys. On TiKV, a key that another reader has locked then counts as locked without a wait,
   * and is validated at the commit. Other stores ignore this option, because `TransactionRangeLocks` has their shared locks.
   */
  readonly isShared?: boolean;
  /**
   * With `returnValues` and one key: returns the keys that the caller will write without locks if the key has this value.
   * Their write intents may be registered with the lock, so the caller must take no other lock before `flushWriteIntents`.
   */
  readonly intentsFor?: ((key: Key, value: Uint8Array | undefined) => readonly Key[]) | undefined;
}

export interface LockResult {
  /** Keys that are now locked; all of them unless `skipLocked` or `onlyIfExists`. */
  readonly locked: readonly Key[];
  /** With `returnValues`: present keys only. */
  readonly values: ReadonlyMap<Key, Uint8Array>;
}

export type TransactionErrorKind =
  | 'write-conflict'
  | 'key-exists'
  | 'deadlock'
  | 'lock-wait-timeout'
  | 'lock-not-available'
  | 'too-large'
  | 'key-too-large'
  | 'undetermined'
  | 'schema-changed'
  | 'aborted'
  | 'snapshot-too-old'
  | 'disk-full'
  /** A store has refused a request for a reason that a retry does not change. The message has the store's text. */
  | 'rejected'
  | 'unavailable';

/** The failure of a transaction. The session maps each kind to a MySQL error. */
export class TransactionError extends ExpectedError {
  override readonly name = 'TransactionError';
  readonly kind: TransactionErrorKind;
  /** The key it is about, where there is one ('key-exists', 'write-conflict'). */
  readonly key: Key | undefined;
  constructor(kind: TransactionErrorKind, message: string, key?: Key) {
    super(message);
    this.kind = kind;
    this.key = key;
  }
}

/** A batch get has exceeded its `maxBytes`. The caller asks again for fewer keys. */
export class BatchTooLargeError extends ExpectedError {
  override readonly name = 'BatchTooLargeError';
  /** The average size per key that was read. */
  readonly bytesPerKey: number;
  constructor(bytesPerKey: number) {
    super('the values of a batch get exceed its size limit');
    this.bytesPerKey = bytesPerKey;
  }
}

/** The transaction no longer holds a lock that it was granted, so it cannot commit. */
export class LostLockError extends TransactionError {
  constructor(message: string, key: Key) {
    super('aborted', message, key);
  }
}

export class DeadlockError extends TransactionError {
  /** The start timestamps of the transactions that wait for each other. */
  readonly waitChain: readonly Ts[];
  constructor(waitChain: readonly Ts[], key: Key) {
    super('deadlock', `deadlock of the transactions ${waitChain.join(', ')}`, key);
    this.waitChain = waitChain;
  }
}
