/**
 * Reads the MVCC records of single keys for the transactional commands.
 *
 * Commands are synchronous functions, but old versions may have to be read from disk asynchronously. In that case the
 * reader throws an object that represents the pending read. `runCommand` waits for the read and runs the command again
 * with the data available. A rerun is safe, because commands have no side effects and their keys are latched.
 *
 * The newest version of a key is normally read synchronously. If such reads have recently blocked the event loop on the
 * disk, the engine sets `isSlow` for a while (`../leveldb/read-latency.ts`). The reader then suspends the command in
 * the same way, and prefetches the newest versions of all the command's keys on the thread pool before the rerun.
 */

import {
  isPromise,
  type Key,
  type KeyRange,
  type KvPair,
  nextKey,
  suppressUnhandled,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { dataKey, historyRange, lockKey, statusKey, statusRange, tsOfVersionedKey } from './keys.ts';
import { decodeLock, type Lock } from './lock.ts';
import { fetchNewest } from './read.ts';
import {
  commitTsOf,
  decodeStatus,
  isVersion,
  newestStatusOf,
  startTsOf,
  type TransactionStatus,
  versionKind,
} from './version.ts';

/** Locks by key: prewrite locks and pessimistic ones. */
export interface LockView {
  get(key: Key): Lock | undefined;
  /** Returns false only if `get` finds no lock from `first` to `last`. */
  overlaps?(first: Key, last: Key): boolean;
  /** The locks that are stored only in the `l` family. */
  readonly stored?: StoredLockView | undefined;
}

interface StoredLockView {
  get(kv: KvReader, key: Key): Lock | undefined;
  overlaps(first: Key, last: Key): boolean;
}

/** The outcome of one transaction on one key. */
export type TransactionRecord =
  { readonly kind: 'none' } | { readonly kind: 'rolled-back' } | { readonly kind: 'committed'; readonly commitTs: Ts };

class PendingPage {
  readonly page: Promise<unknown>;
  constructor(page: Promise<unknown>) {
    this.page = page;
  }
}

/** A command on more keys counts as a bulk load and does not fill the cache. */
export const BULK_COMMAND_KEYS = 64;
const HISTORY_PAGE_SIZE = 64;
const NO_TRANSACTION_RECORD: TransactionRecord = { kind: 'none' };
const ROLLED_BACK: TransactionRecord = { kind: 'rolled-back' };

/** `d` records by their keys; undefined where there is none. */
export type NewestRecords = ReadonlyMap<Key, Uint8Array | undefined>;

/** The data that is kept across reruns of a command: the pages that it waited for, and records that were read ahead. */
interface CommandReadCache {
  pages: Map<string, readonly KvPair[]> | undefined;
  readonly newest?: NewestRecords | undefined;
  /** Its keys have been prefetched from a slow disk. */
  isFetched?: boolean;
}

export class MvccReader {
  readonly #kv: KvReader;
  readonly #locks: LockView;
  readonly #readCache: CommandReadCache;
  readonly #keys: readonly Key[];
  #pendingFetch: ValueOrPromise<unknown>;

  /** `keys`: those of the command. */
  constructor(kv: KvReader, locks: LockView, memo: CommandReadCache = { pages: undefined }, keys: readonly Key[] = []) {
    this.#keys = keys;
    this.#kv = kv;
    this.#locks = locks;
    this.#readCache = memo;
  }

  lock(key: Key): Lock | undefined {
    return this.#locks.get(key) ?? this.#locks.stored?.get(this.#kv, key);
  }

  /** Returns true only if no key from `first` to `last` is locked. */
  isUnlockedBetween(first: Key, last: Key): boolean {
    const locks = this.#locks;
    if (locks.overlaps?.(first, last) !== false) return false;
    return locks.stored?.overlaps(first, last) !== true || this.#hasNoRecords(lockKey(first), lockKey(last));
  }

  /** The lock with its value, from the `l` record where the lock table left it out. */
  lockWithValue(key: Key, lock: Lock): Lock {
    if (lock.kind !== 'put' || lock.value !== undefined) return lock;
    const record = this.#kv.get(lockKey(key));
    if (record === undefined) throw new Error('a prewrite lock is missing from the storage engine');
    return { ...lock, value: decodeLock(record).value };
  }

  /**
   * Returns the `d` record. `isUnread` means that the key is overwritten without having been read, as index entries
   * are.
   */
  newest(key: Key, isUnread = false): Uint8Array | undefined {
    const { newest } = this.#readCache;
    if (newest?.has(key)) return newest.get(key);
    const kv = this.#kv;
    if (kv.isSlow === true) this.#fetchKeys();
    if (kv.cache === undefined) return kv.get(dataKey(key));
    return kv.cache.peek(dataKey(key), isUnread || this.#keys.length > BULK_COMMAND_KEYS);
  }

  /** Prefetches the keys for the next run. The result is not used, because it may be stale without a latch. */
  #fetchKeys(): void {
    if (this.#readCache.isFetched !== true) this.#pendingFetch = fetchNewest(this.#kv, this.#keys);
    this.#readCache.isFetched = true;
    if (isPromise(this.#pendingFetch)) throw new PendingPage(this.#pendingFetch);
  }

  /** Returns whether nothing was ever committed or rolled back on any key from `first` to `last`. */
  isEmptyBetween(first: Key, last: Key): boolean {
    return this.#hasNoRecords(dataKey(first), dataKey(last));
  }

  #hasNoRecords(first: Key, last: Key): boolean {
    return this.page({ start: first, end: nextKey(last) }, 1).length === 0;
  }

  status(key: Key, startTs: Ts): TransactionStatus | undefined {
    const bytes = this.#kv.get(statusKey(key, startTs));
    return bytes === undefined ? undefined : decodeStatus(bytes);
  }

  /** The newest version with commit_ts ≤ ts, given the key's `d` record. */
  versionAt(key: Key, newest: Uint8Array | undefined, ts: Ts): Uint8Array | undefined {
    if (newest === undefined) return undefined;
    if (isVersion(newest) && commitTsOf(newest) <= ts) return newest;
    return this.page(historyRange(key, ts), 1)[0]?.value;
  }

  /** Returns the outcome on `key` of the transaction that started at `startTs`. */
  transactionRecord(key: Key, startTs: Ts): TransactionRecord {
    const newest = this.newest(key);
    if (newest === undefined) return NO_TRANSACTION_RECORD;
    if (isVersion(newest) && startTsOf(newest) === startTs) return { kind: 'committed', commitTs: commitTsOf(newest) };
    const status = newestStatusOf(newest);
    if (status !== undefined && status.ts >= startTs) {
      const own = this.status(key, startTs);
      if (own?.kind === 'lock') return { kind: 'committed', commitTs: own.commitTs };
      if (own?.kind === 'rollback' || own?.kind === 'protected-rollback') return ROLLED_BACK;
    }
    if (commitTsOf(newest) <= startTs) return NO_TRANSACTION_RECORD;
    return this.#findCommitInHistory(key, startTs, commitTsOf(newest));
  }

  /** Returns whether the key has a rollback record of that transaction, given its `d` record. */
  isRolledBack(key: Key, newest: Uint8Array | undefined, startTs: Ts): boolean {
    const status = newest === undefined ? undefined : newestStatusOf(newest);
    if (status === undefined || status.ts < startTs) return false;
    const own = this.status(key, startTs);
    return own?.kind === 'rollback' || own?.kind === 'protected-rollback';
  }

  /** A lock-only commit of the key above `ts`, by walking its status records down from `newestStartTs`. */
  lockCommitAbove(key: Key, ts: Ts, newestStartTs: Ts): { readonly startTs: Ts; readonly commitTs: Ts } | undefined {
    let newest = newestStartTs;
    for (;;) {
      const page = this.page(statusRange(key, newest), HISTORY_PAGE_SIZE);
      for (const pair of page) {
        const status = decodeStatus(pair.value);
        if (status.kind === 'lock' && status.commitTs > ts)
          return { startTs: tsOfVersionedKey(pair.key), commitTs: status.commitTs };
      }
      const last = page[HISTORY_PAGE_SIZE - 1];
      if (last === undefined) return undefined;
      newest = (tsOfVersionedKey(last.key) - 1n) as Ts;
    }
  }

  /** One page of engine keys; suspends the command when it has to come from disk. */
  page(range: KeyRange, limit: number): readonly KvPair[] {
    const name = `${limit} ${range.start}`;
    const known = this.#readCache.pages?.get(name);
    if (known !== undefined) return known;
    const page = this.#kv.scan(range, limit, false);
    if (!isPromise(page)) return page;
    this.#readCache.pages ??= new Map();
    const { pages } = this.#readCache;
    throw new PendingPage(
      page.then((pairs) => {
        pages.set(name, pairs);
        return pairs;
      }),
    );
  }

  /**
   * Runs independent `work` for each item and fetches all missing pages together, so that the command is not rerun once
   * per page.
   */
  forEachWithBatchedFetch<Item>(items: readonly Item[], work: (item: Item) => void): void {
    const pages: ValueOrPromise<unknown>[] = [];
    for (const item of items) {
      try {
        work(item);
      } catch (pending) {
        if (!(pending instanceof PendingPage)) throw pending;
        pages.push(suppressUnhandled(pending.page));
      }
    }
    if (pages.length > 0) throw new PendingPage(Promise.all(pages));
  }

  #findCommitInHistory(key: Key, startTs: Ts, below: Ts): TransactionRecord {
    let newest = below;
    for (;;) {
      const page = this.page(historyRange(key, newest, startTs), HISTORY_PAGE_SIZE);
      for (const { value } of page) {
        if (versionKind(value) !== 'none' && startTsOf(value) === startTs)
          return { kind: 'committed', commitTs: commitTsOf(value) };
      }
      if (page.length < HISTORY_PAGE_SIZE) return NO_TRANSACTION_RECORD;
      newest = (commitTsOf(page[page.length - 1]!.value) - 1n) as Ts;
    }
  }
}

/** Runs a command to its end, waiting for the pages it needs. `kv` is asked for at the beginning of each run. */
export function runCommand<Result>(
  kv: () => KvReader,
  locks: LockView,
  command: (reader: MvccReader) => Result,
  keys: readonly Key[] = [],
  newest?: NewestRecords,
): ValueOrPromise<Result> {
  return attemptCommand(kv, locks, command, { pages: undefined, newest, isFetched: false }, keys);
}

function attemptCommand<Result>(
  kv: () => KvReader,
  locks: LockView,
  command: (reader: MvccReader) => Result,
  memo: CommandReadCache,
  keys: readonly Key[],
): ValueOrPromise<Result> {
  try {
    return command(new MvccReader(kv(), locks, memo, keys));
  } catch (pending) {
    if (!(pending instanceof PendingPage)) throw pending;
    return pending.page.then(() => attemptCommand(kv, locks, command, memo, keys));
  }
}
