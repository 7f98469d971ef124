/**
 * The transactional key-value interface that the SQL layer is written against. In one process it calls the store
 * directly and mostly answers synchronously; over the network the same calls go to the leaders of the regions.
 */

import type { Key, KeyRange, KvPair, TableId, TemporaryFiles, Ts, ValueOrPromise } from '../../base/index.ts';
import type { Batch, Datum, FixedWidthPairs, PackedRows, SqlWarning } from '../../engine/index.ts';
import type { DagRequest } from '../coprocessor/dag.ts';
import type { DagSettings } from '../coprocessor/request.ts';
import type { StatementOrder } from '../mvcc/statement-order.ts';
import type { RecordCount } from '../txn/region-service.ts';

/** Longest single value over the network: TiDB's and client-go's txn-entry-size-limit. A log entry has room for it with its lock. */
export const MAX_REMOTE_VALUE_BYTES = 6 * 1024 * 1024;

export interface Storage {
  /** The stores are TiKV, so there is no change feed for the binlog and for columnar replicas. */
  readonly isTikv?: boolean;
  /** The default of `shoal_coprocessor`: whether evaluating filters and aggregates on the stores is cheaper than reading the rows. */
  readonly pushesDown?: boolean;
  /** Absent where nothing is collected, as in the storage of temporary tables. */
  readonly garbage?: GarbageCollection | undefined;
  /** A fresh timestamp of the placement driver. Throws TransactionError 'unavailable'. */
  currentTs(): ValueOrPromise<Ts>;
  /**
   * Reads as of `ts`. Without options, from the leaders of the regions. Whoever may read for long holds the snapshot, for
   * without that garbage collection takes no notice of it.
   */
  snapshot(ts: Ts, reads?: ReadOptions): Snapshot;
  begin(startTs: Ts, options: TransactionOptions): Transaction;
  /**
   * Point read of the newest committed version, without asking for a timestamp (autocommit point gets). `checkInterrupted`
   * as in `ReadOptions`.
   */
  getLatest(key: Key, checkInterrupted?: () => void): ValueOrPromise<Uint8Array | undefined>;
  /** Begins to write pairs that the caller derives from the data at `ts`, which must be a fresh timestamp. */
  beginBulkWrite(ts: Ts, options?: BulkWriteOptions): BulkWrite;
  /** Removes a whole range without MVCC; only for ranges that no transaction uses any more (dropped tables). */
  destroyRange(range: KeyRange): Promise<void>;
  close(): Promise<void>;
}

/** How other layers take part in garbage collection. Each registration returns the function that ends it. */
export interface GarbageCollection {
  /** Treats the timestamp that `position` returns as that of a running reader, for a subscriber of the change feed. */
  holdAt(position: () => Ts | undefined): () => void;
  /**
   * Calls `listener` after each round with the GC safe point: no reader in the cluster can read below it any more, so what only
   * such readers could see may be destroyed.
   */
  afterRound(listener: (safePoint: Ts) => Promise<void>): () => void;
  /** Returns the GC safe point as it is now. A read at or above it that has ended before the call was complete. */
  safePoint(): Promise<Ts>;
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

/** Which replicas answer reads (TiDB's tidb_replica_read). Whoever does not answer in time is replaced by the leader. */
export type ReplicaRead =
  | 'leader'
  /** Another voter while the leader's store does not answer. */
  | 'prefer-leader'
  | 'follower'
  | 'leader-and-follower'
  /** Those whose store has the label `zone` of this process; the leader where there is none. */
  | 'closest-replicas'
  | 'learner';

/** How a snapshot is read. Which replicas answer is of no effect where all regions are in this process. */
export interface ReadOptions {
  /**
   * Replicas other than leaders answer as leaders do: they ask these for their commit index first. Default 'leader'.
   */
  readonly replicaRead?: ReplicaRead | undefined;
  /**
   * Replicas answer without asking their leaders, for a timestamp that lies a few seconds back (AS OF TIMESTAMP); any
   * voter, unless `replicaRead` says which. The leader answers what they cannot answer yet. Default false.
   */
  readonly isStale?: boolean | undefined;
  /** Garbage collection waits for whoever reads (a binlog): it finds what others are refused. Default false. */
  readonly isWaitedFor?: boolean | undefined;
  /** Called every now and then while a read waits; what it throws ends the read. */
  readonly checkInterrupted?: (() => void) | undefined;
}

export interface TransactionOptions {
  /** Pessimistic locks rows as statements touch them (MySQL's way); optimistic finds conflicts at commit. */
  readonly mode: 'pessimistic' | 'optimistic';
  /** Of its buffered writes; 'too-large' beyond, unless it may spill. */
  readonly maxMemoryBytes: number;
  /** Where a large transaction goes on. */
  readonly spill?: Spill | undefined;
  /**
   * None of the keys that it writes was ever written, and nobody else reads or writes them: nothing has to be looked up or
   * guarded for its commit. Optimistic transactions only.
   */
  readonly writesNewKeys?: boolean | undefined;
  /** Transactions whose commits are under way: `buffered` answers for their writes, too, as if they were its own. */
  readonly behind?: readonly Transaction[] | undefined;
  /** Without one it may commit at any time. */
  readonly commitBound?: CommitBound | undefined;
  /** Which replicas answer the reads of its snapshot; locks and current reads are the leaders'. */
  readonly reads?: ReadOptions | undefined;
  /** Called every now and then while the transaction waits for a lock or a read; what it throws ends the wait. */
  readonly checkInterrupted?: (() => void) | undefined;
}

export interface Spill {
  /** For its values. */
  readonly files: TemporaryFiles;
  /** What may stay in memory, outside of the heap: keys mostly. */
  readonly memoryBytes: number;
}

/**
 * Until when a transaction may commit: what its writes were made under (a schema, by its lease) is known to hold for so
 * long only. Timestamps, not clocks, are compared, so that a process which stood still meanwhile cannot slip through.
 */
export interface CommitBound {
  /** Commit timestamps up to this one need no asking. May grow; never NO_TS. */
  readonly allowedUntil: Ts;
  /** Asked before a commit at a later timestamp. Rejects with TransactionError 'schema-changed' when it must not be. */
  allow(commitTs: Ts): Promise<void>;
}

export interface Reader {
  get(key: Key): ValueOrPromise<Uint8Array | undefined>;
  /** Present keys only. */
  batchGet(keys: readonly Key[]): ValueOrPromise<Map<Key, Uint8Array>>;
  scan(range: KeyRange, options: ScanOptions): Scanner;
  /** Reads several small ranges in one step. Returns undefined if that is not possible within `limit` pairs; the caller then uses `scan`. */
  scanCached?(ranges: readonly KeyRange[], limit: number): readonly KvPair[] | undefined;
  /** Without reading them. Absent, or undefined, where they have to be read and the store does not want to know. */
  countRecords?(table: TableId): RecordCount | undefined;
  /**
   * Computes a DAG where the data lies. Undefined where that is not possible, as for ranges with buffered writes of the
   * transaction: then the caller runs it over `scan`.
   */
  select?(request: DagSelect): DagStream | undefined;
}

export interface DagSelect {
  readonly dag: DagRequest;
  /** Of user keys, disjoint. They are read in this order. */
  readonly ranges: readonly KeyRange[];
  /** Values of the DAG's parameters by index. */
  readonly parameters: readonly Datum[];
  readonly settings: DagSettings;
  /** Called for the warnings of the rows, before they are answered. */
  warn(warning: SqlWarning): void;
  /** Called for rows that it was computed from. */
  examined?(rows: number, bytes: number): void;
}

/** Batches in key order (those of partial aggregates and orders: in the order of the regions); null at the end. */
export interface DagStream {
  /** Throws SqlError of a row, TransactionError. */
  next(): ValueOrPromise<Batch | null>;
  close(): void;
}

export interface ScanOptions {
  /** From the end of the range down. */
  readonly reverse?: boolean;
  /** A hint of how many pairs will be wanted in all. */
  readonly limit?: number;
}

export interface Scanner {
  /** The next pairs in order, at most `maxPairs`; empty at the end only. The values are the caller's to keep. */
  next(maxPairs: number): ValueOrPromise<readonly KvPair[]>;
  /**
   * The same for many pairs, as bytes in one buffer; never none. Undefined, or nothing at all, where `next` is to be asked: at
   * the end, near locks, for a handful, and for fewer than `PACKED_PAIRS` that no cache knows.
   */
  nextPacked?(maxPairs: number): ValueOrPromise<PackedRows | undefined>;
  close(): void;
}

/** Fewer pairs from disk are as well asked for one by one. */
export const PACKED_PAIRS = 1024;

export interface Snapshot extends Reader {
  readonly ts: Ts;
  /**
   * What it reads is not collected until the answer is called, as long as a transaction could keep it, too; calling that
   * again does nothing.
   */
  hold(): () => void;
}

/** A buffered write that another one has taken the place of. Its bytes are shared: nobody changes them. */
export interface EarlierWrite {
  /** null deletes. */
  readonly value: Uint8Array | null;
  readonly order: StatementOrder | undefined;
}

/** What others may know of an open transaction: for lists of locks, and of who waits for whom. */
export interface TransactionActivity {
  readonly lockedKeys: Iterable<Key>;
  readonly lockCount: number;
  readonly writeCount: number;
  /** The key that somebody else has locked, and since when (monotonic) it is waited for. */
  readonly waitsFor: { readonly key: Key; readonly holderTs: Ts; readonly sinceMs: number } | undefined;
}

/**
 * A read-write transaction. Reads see its own writes on top of the snapshot at `startTs`.
 * After a TransactionError of kind 'write-conflict', 'deadlock' or 'aborted' only `rollback` is meaningful, except where
 * `lockKeys` says otherwise.
 */
export interface Transaction extends Reader {
  /** Undefined where nobody else could see it. */
  readonly activity?: TransactionActivity | undefined;
  readonly startTs: Ts;
  readonly mode: 'pessimistic' | 'optimistic';
  /** True once something was written or locked. */
  readonly isDirty: boolean;
  /** Approximate bytes buffered. */
  readonly sizeBytes: number;

  /** A view of the newest committed data at `forUpdateTs` with this transaction's writes on top ("current read"). */
  currentReader(forUpdateTs: Ts): Reader;

  /**
   * The next changes are those of another statement, whose first number is answered: for what is told of the statement
   * itself. One that was undone and runs again gets the same. `sessionKind` is told with them (`sessionKindOf`).
   */
  beginStatement(sessionKind?: number): StatementOrder;
  /** Numbers the changes of a statement through; what is undone leaves a gap. */
  nextOrder(): StatementOrder;
  /** Like `delete`, answers what the transaction had written there before. */
  put(key: Key, value: Uint8Array, order?: StatementOrder): EarlierWrite | undefined;
  /** Like put, and the commit fails with 'key-exists' if a committed value exists (unchecked until commit). */
  insert(key: Key, value: Uint8Array, order?: StatementOrder): void;
  /**
   * Like `insert` in a pessimistic transaction that has not locked the key. Whatever is in the way, a value or somebody's
   * lock, the commit does not wait for it and fails with 'write-conflict'. Answers what the transaction had written there
   * before. Absent where keys have to be locked.
   */
  insertUnlocked?(key: Key, value: Uint8Array, order?: StatementOrder): EarlierWrite | undefined;
  delete(key: Key, order?: StatementOrder): EarlierWrite | undefined;
  /**
   * Others may write keys that this transaction writes without a lock, and need none of its locks for that. Its commit_ts
   * is then above that of each who came first, which costs the commit a second phase. Absent where there are no others.
   */
  shareKeys?(): void;
  /** The buffered write of `key`: its value, null for a buffered delete, undefined when there is none. */
  buffered(key: Key): Uint8Array | null | undefined;
  /** The buffered writes of a range in key order, as they are now. Absent where nobody asks for them. */
  writes?(range: KeyRange): Iterable<readonly [Key, EarlierWrite]>;

  /**
   * Takes pessimistic locks, in the order of the keys (no-op for keys already locked by this transaction at a ts ≥
   * forUpdateTs). Where they travel, keys that follow each other in a region share a request.
   * Throws TransactionError: 'write-conflict' when a key changed after `forUpdateTs` (take a fresh one and redo the
   * statement; locks taken so far stay, the one on the changed key included), 'lock-wait-timeout', 'lock-not-available' (NOWAIT), 'deadlock'.
   */
  lockKeys(keys: readonly Key[], options: LockOptions): ValueOrPromise<LockResult>;

  /** A mark for SAVEPOINT and statement rollback; marks nest. `isOnly`: older ones are not gone back to any more. */
  checkpoint(isOnly?: boolean): Checkpoint;
  /** Undoes buffered writes made after the mark; locks stay (as in InnoDB). */
  rollbackTo(checkpoint: Checkpoint): void;

  /** Resolves when the transaction is durable. Throws TransactionError. */
  commit(): ValueOrPromise<{ readonly commitTs: Ts }>;
  /** Releases all locks; safe to call at any time, more than once. */
  rollback(): ValueOrPromise<void>;
}

declare const checkpointBrand: unique symbol;
export type Checkpoint = number & { readonly [checkpointBrand]: true };

export interface LockOptions {
  readonly forUpdateTs: Ts;
  /** Milliseconds to wait for other holders; 0 does not wait. */
  readonly waitTimeoutMs: number;
  /** Skip keys that others hold (SKIP LOCKED); the result tells which were taken. */
  readonly skipLocked?: boolean;
  /** Answer the newest values as of the lock, own writes on top. With it the lock never fails with 'write-conflict': it is taken on the newest version. */
  readonly returnValues?: boolean;
  /** Goes with `returnValues`: fail with 'write-conflict' all the same, because the caller reads other keys at `forUpdateTs`. */
  readonly failsIfChanged?: boolean;
  /** 'key-exists' when a committed value exists (INSERT's duplicate check). */
  readonly shouldNotExist?: boolean;
  /** Goes with `returnValues`: a key without a committed value is not locked, and not among those that are. */
  readonly onlyIfExists?: boolean;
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
  | 'undetermined'
  | 'schema-changed'
  | 'aborted'
  | 'snapshot-too-old'
  | 'disk-full'
  | 'unavailable';

/** What can go wrong with a transaction; the session maps each kind to MySQL's error. */
export class TransactionError extends Error {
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
