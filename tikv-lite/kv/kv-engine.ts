/**
 * The interface of the ordered key-value storage engine under a store.
 *
 * A write is visible to reads as soon as `write` returns, because it is first kept in memory. Writes reach the disk in
 * call order, in atomic batches, apart from transient keys and range deletions. Committed data is durable through the
 * Raft log, so a batch needs `sync` only if the log cannot replay it, as with the store's identity and format version.
 * The caller must call `flush` before it truncates the log.
 *
 * After a failed disk write, the engine is in the state 'refusing': it rejects new writes, while reads continue and see
 * every accepted write. `recover` reopens the database and writes the data that is still in memory.
 */

import type { DiskError, Key, KeyRange, KvPair, ValueOrPromise } from '../../base/index.ts';
import type { BorrowedPairs, BorrowedRanges } from './borrowed-pairs.ts';
import type { KeySet } from './key-set.ts';
import type { PackedPage, PackedPairs } from './packed-pairs.ts';
import type { SortedBatch } from './sorted-batch.ts';
import type { TombstoneRanges } from './tombstone-ranges.ts';

export type KeyOperation =
  | { readonly kind: 'put'; readonly key: Key; readonly value: Uint8Array }
  | { readonly kind: 'delete'; readonly key: Key };

export type WriteOperation = KeyOperation | SortedBatch;

export interface WriteOptions {
  /** The promise waits for an fsync, not just for the operating system. */
  readonly sync: boolean;
  /**
   * The caller has made the write durable elsewhere, so even a refusing engine keeps it. It is visible at once, the
   * promise rejects, and `recover` writes it.
   */
  readonly keep?: boolean;
}

export interface FlushOptions {
  /** The caller needs the data in files, not durability, so transient keys and range deletions may stay in memory. */
  readonly keepsTransient?: boolean;
}

/** Reads an engine or a snapshot of it. Callers must not modify the bytes that it returns. */
export interface KvReader {
  /** Point reads are synchronous, so that they do not cost an await. */
  get(key: Key): Uint8Array | undefined;
  /**
   * Returns one page of a range as of the call. It may end once its keys and values have `maxBytes`. A page below both
   * limits is the last one.
   */
  scan(range: KeyRange, limit: number, reverse: boolean, maxBytes?: number): ValueOrPromise<readonly KvPair[]>;
  /**
   * Scans forward into one buffer. The page has at most `limit` pairs, and fewer when they are long. Returns undefined when
   * `scan` is as fast.
   */
  scanPacked?(range: KeyRange, limit: number): ValueOrPromise<PackedPage | undefined>;
  /** True when `get` has recently blocked the event loop on the disk. Callers that can wait use `fetch` then. */
  readonly isSlow?: boolean;
  /** Like `get` for each key, but uses threads while the disk `isSlow`. Each value is from some moment during the call. */
  fetch?(keys: readonly Key[]): ValueOrPromise<readonly (Uint8Array | undefined)[]>;
  readonly cache?: KvCache | undefined;
  /** Ranges that hold only deleted rows. Scans record them and skip them. */
  readonly tombstones?: Pick<TombstoneRanges, 'skipCached' | 'nextCached' | 'beginScan'> | undefined;
}

/** Reads that only an engine with a range cache offers. */
export interface KvCache {
  /** Like `get` for `prefix + key`, but a cache hit does not build that key. */
  getPrefixed(prefix: string, key: Key): Uint8Array | undefined;
  /** Like `get`, for a read before a write. It does not cache the absence of a key, nor any key of a large batch. */
  peek(key: Key, isOneOfMany: boolean): Uint8Array | undefined;
  /**
   * Returns the pairs of as many leading ranges below `prefix` as are cached and have at most `limit` pairs together, or
   * undefined if that is none.
   */
  borrowRanges(prefix: string, ranges: readonly KeyRange[], limit: number): BorrowedRanges | undefined;
  /** Like `scan` for a range below `prefix`. Returns undefined unless the result is cached. */
  borrowPage(prefix: string, range: KeyRange, limit: number, reverse: boolean): BorrowedPairs | undefined;
  /** Sets the pairs of `into` at the positions of the keys that exist. Returns false unless all keys are cached. */
  borrowKeys(prefix: string, keys: KeySet, into: BorrowedPairs): boolean;
  /**
   * Copies the pairs of several ranges below `prefix` into one buffer. Returns undefined if they are not all cached, exceed
   * `limit`, or are too few or too long for that to pay.
   */
  packCached(prefix: string, ranges: readonly KeyRange[], limit: number): PackedPairs | undefined;
  /**
   * Returns the current value and the earlier ones that are still cached, newest first. Null means that the key did not exist.
   * The result must be consumed before the next write.
   */
  versions(key: Key): Iterable<Uint8Array | null>;
}

export interface KvSnapshot extends KvReader {
  release(): void;
}

/**
 * 'reopening' is the short phase of `recover` in which reads throw and the store returns 'server-is-busy'. 'damaged' is
 * permanent: reads may be wrong, so the store rejects all requests.
 */
export type KvEngineState = 'open' | 'refusing' | 'reopening' | 'damaged' | 'closed';

/** The memory that an engine on disk uses at present. */
export interface EngineMemory {
  readonly rangeCacheBytes?: number;
  readonly blockCacheBytes: number;
  /** The indexes and Bloom filters of the tables. */
  readonly indexBytes: number;
  readonly memtableBytes: number;
  /** An estimate of LevelDB's own memtables, which hold a copy of all but the transient one. */
  readonly nativeMemtableBytes: number;
}

export interface LevelSize {
  readonly files: number;
  readonly bytes: number;
}

export interface CacheLookups {
  readonly hits: number;
  readonly misses: number;
}

/** The state of an engine on disk, and running totals of its work. */
export interface EngineStatistics {
  readonly levels: readonly LevelSize[];
  /** From 0 (compactions keep up) to 1 (writes stop). */
  readonly compactionDebt: number;
  readonly flushedBytes: number;
  readonly compactedBytes: number;
  /** The reads of data blocks from files, and their time, including that in the read queue. */
  readonly reads: number;
  readonly readMs: number;
  readonly blockCache: CacheLookups;
  readonly rangeCache?: CacheLookups;
}

export interface KvEngine extends KvReader {
  readonly memory?: EngineMemory | undefined;
  readonly statistics?: EngineStatistics | undefined;
  readonly state: KvEngineState;
  /** The reason why the engine refuses writes. */
  readonly failure?: DiskError | undefined;
  /** While compactions lag, the bytes per second that writers should keep to. The engine does not enforce it. */
  readonly writeRateLimit?: number | undefined;
  /** The bytes accepted by `write` that have not reached the database yet. Writers wait while this is high. */
  readonly pendingBytes: number;
  /** Whether a large transaction is being committed, during which a flush is costly. */
  readonly hasLargeTransaction?: boolean | undefined;
  /** Returns a consistent snapshot, for Raft snapshots and backups rather than ordinary reads. */
  snapshot(): KvSnapshot;
  /**
   * Writes atomically. The write is visible at once, and the promise settles when the batch has reached the operating
   * system, or stable storage with `sync`. The engine takes ownership of the operations and their values. Rejects with
   * DiskError ENOSPC or EIO: if the engine was already refusing, nothing happened (but see `keep`); if this batch
   * itself failed, it stays visible and is on disk only once `recover` has returned true.
   */
  write(operations: readonly WriteOperation[], options: WriteOptions): Promise<void>;
  /** Resolves when everything written before the call survives a power cut. Rejects with DiskError. */
  flush(options?: FlushOptions): Promise<void>;
  /** Tries to leave 'refusing': true when the engine is open again and everything accepted so far is on disk. */
  recover(): Promise<boolean>;
  /**
   * Deletes the keys that are in a range now. Like a write with `keep`, this is visible at once, even on a refusing engine,
   * and does not affect later writes. The promise settles when the keys are removed, which may take long. Closing or a
   * crash before the next `flush` may bring back any of them. Rejects with DiskError; `recover` then finishes the deletion.
   */
  destroyRange(range: KeyRange): Promise<void>;
  /** Rewrites the files of a range without their obsolete entries. No data changes. Rejects with DiskError. */
  compactRange?(start: Key, end: Key): Promise<void>;
  /** Returns the approximate size of the range on disk, which may not include recent writes. */
  approximateSizeBytes(range: KeyRange): ValueOrPromise<number>;
  /** Writes what is pending, apart from range deletions, and releases the files. Reads and writes after it throw. */
  close(): Promise<void>;
}
