/**
 * A reader that locks what it reads before it returns it: the keys that exist in the given mode, and the gaps between
 * them. Under READ COMMITTED it locks no gaps, and only waits for the transactions that are writing in the range.
 */

import {
  bytesOfPairs,
  chain,
  defined,
  type Key,
  type KeyRange,
  type KvPair,
  nextKey,
  readBinary,
  type Ts,
  type ValueOrPromise,
} from '../../../base/index.ts';
import type { Batch, EntryLayout, PackedRows } from '../../../engine/index.ts';
import {
  type DagSelect,
  type DagStream,
  type LockResult,
  locksOfPage,
  PAGE_BYTES,
  type RangeLock,
  type Reader,
  rangeAround,
  type ScanFilter,
  type Scanner,
  type ScanOptions,
  TransactionError,
} from '../../../tikv-lite/index.ts';
import { changedWhileLockingError, keyLocks, type ReadView, type StatementLocks } from './statement-locks.ts';

export type ReadLockMode = 'shared' | 'exclusive';

export interface LockingOptions {
  readonly mode: ReadLockMode;
  /** The default is the statement's timeout. */
  readonly waitTimeoutMs?: number | undefined;
  /** The read checks a constraint. It locks the rows that it finds at every isolation level, and never retries. */
  readonly isCheck?: boolean | undefined;
  /** Gaps are locked at every isolation level. */
  readonly locksGaps?: boolean | undefined;
  /** Under READ COMMITTED, the caller locks the rows that it keeps, so that lookups only have to wait. */
  readonly leavesRows?: boolean | undefined;
  /** It only waits for writers at every isolation level, because the caller protects what it reads in another way. */
  readonly onlyWaits?: boolean | undefined;
  /** Scans are of an index with this layout, and the caller also reads the rows of the entries. */
  readonly lookup?: EntryLayout | undefined;
  /** The caller discards every row that does not pass it. */
  readonly filter?: ScanFilter | undefined;
}

/** This is less than the first page of any scan that reads its whole range. */
const RANGE_PREFETCH_KEYS = 64;

export interface PrefetchedRange {
  readonly pairs: readonly KvPair[];
  readonly locks: readonly RangeLock[];
}

export class LockingReader implements Reader {
  readonly #locks: StatementLocks;
  readonly #options: LockingOptions;
  readonly #waitTimeoutMs: number;
  readonly #locksGaps: boolean;
  /** A change cannot be caught up with, because the statement has read other data without locking it. */
  readonly #retriesOnChange: boolean;
  /** With `onlyWaits`: the last call has waited. The read that follows does not, or a busy row could starve it. */
  #hasWaited = false;

  constructor(locks: StatementLocks, options: LockingOptions) {
    this.#locks = locks;
    this.#options = options;
    this.#waitTimeoutMs = options.waitTimeoutMs ?? locks.waitTimeoutMs;
    this.#locksGaps = locks.locksGaps || options.locksGaps === true;
    const readsUnlocked = locks.readsMore && !locks.locksReads && locks.mayRetryForConsistency;
    this.#retriesOnChange = options.isCheck !== true && (!locks.locksGaps || readsUnlocked);
  }

  get mode(): ReadLockMode {
    return this.#options.mode;
  }

  /** The view from which this reader reads now. It takes no locks. */
  get view(): ReadView {
    return this.#retriesOnChange ? this.#locks.first : this.#locks.latest;
  }

  get(key: Key): ValueOrPromise<Uint8Array | undefined> {
    const range = { start: key, end: nextKey(key) };
    // A range is locked only if it has fewer pairs than the limit.
    return this.fetchLocked(range, 2, false)?.then(() => this.#get(range)) ?? this.#get(range);
  }

  /** Asks a remote store to read and lock a short range with one request. The usual steps then need none. */
  fetchLocked(range: KeyRange, limit: number, reverse: boolean): Promise<unknown> | undefined {
    const { prefetcher } = this.view.reader;
    const { mode, lookup, onlyWaits = false } = this.#options;
    if (prefetcher === undefined || !this.#locksGaps || onlyWaits || !this.#locks.hasSharedLocks) return undefined;
    const scan = this.#locks.transaction.ranges?.lockingScan(range, mode);
    return scan && prefetcher.lookUp(range, limit, reverse, lookup, scan);
  }

  #get(range: KeyRange): ValueOrPromise<Uint8Array | undefined> {
    const key = range.start;
    const { ts, reader } = this.view;
    this.prefetchLocks(range, ts);
    return chain(reader.get(key), (value) =>
      chain(
        this.#lockKeys([key], () => value !== undefined, ts),
        (isUnchanged) => (isUnchanged ? value : this.get(key)),
      ),
    );
  }

  batchGet(keys: readonly Key[], maxBytes?: number): ValueOrPromise<Map<Key, Uint8Array>> {
    const { ts, reader } = this.view;
    if (keys.length > 0 && !this.#locks.hasSharedLocks) this.prefetchLocks(rangeAround(keys), ts);
    return chain(reader.batchGet(keys, maxBytes), (found) =>
      chain(
        this.#lockKeys(keys, (key) => found.has(key), ts),
        (isUnchanged) => (isUnchanged ? found : this.batchGet(keys, maxBytes)),
      ),
    );
  }

  prefetchLocks(range: KeyRange, ts: Ts): void {
    if (!this.#hasWaited) this.#locks.prefetchLocks(range, ts);
  }

  /**
   * Like `batchGet`, with pessimistic locks on the keys that exist, because the caller expects to write them or the stores
   * have no shared locks.
   */
  batchGetForUpdate(keys: readonly Key[], maxBytes?: number): ValueOrPromise<Map<Key, Uint8Array>> {
    const { ts, reader } = this.view;
    return chain(reader.batchGet(keys, maxBytes), (found) => {
      const existing = found.size === keys.length ? keys : keys.filter((key) => found.has(key));
      const missing = found.size === keys.length ? [] : keys.filter((key) => !found.has(key));
      const lockMissing = (): ValueOrPromise<boolean> => this.#lockKeys(missing, () => false, ts);
      const locked = chain(this.#tryLockKeys(existing, found, ts), (taken) => taken !== undefined && lockMissing());
      return chain(locked, (isUnchanged) => (isUnchanged ? found : this.batchGetForUpdate(keys, maxBytes)));
    });
  }

  /** Like `batchGetForUpdate`, for the rows of locked index entries. They exist, so a single one can be locked before it is read. */
  batchGetExistingForUpdate(keys: readonly Key[], maxBytes?: number): ValueOrPromise<Map<Key, Uint8Array>> {
    const { ts, reader } = this.view;
    if (keys.length !== 1 || reader.prefetcher === undefined || this.#retriesOnChange || !this.#locks.hasSharedLocks)
      return this.batchGetForUpdate(keys, maxBytes);
    return chain(this.#tryLockKeys(keys, undefined, ts), (taken) =>
      taken === undefined ? this.batchGetForUpdate(keys, maxBytes) : new Map(taken.values),
    );
  }

  /** Without `readValues`, the result has the values. Returns undefined if the keys must be read again. */
  #tryLockKeys(
    keys: readonly Key[],
    readValues: ReadonlyMap<Key, Uint8Array> | undefined,
    forUpdateTs: Ts,
  ): ValueOrPromise<LockResult | undefined> {
    const { transaction, hasSharedLocks } = this.#locks;
    const changed = (error: unknown): ValueOrPromise<undefined> => {
      const isChange = error instanceof TransactionError && error.kind === 'write-conflict';
      if (!isChange || this.#retriesOnChange || !hasSharedLocks) throw error;
      return chain(this.#locks.advanceToNow(), () => undefined);
    };
    try {
      const taken = transaction.lockKeys(keys, {
        forUpdateTs,
        waitTimeoutMs: this.#waitTimeoutMs,
        isShared: this.mode === 'shared',
        readValues,
        returnValues: readValues === undefined,
        failsIfChanged: readValues === undefined,
      });
      return taken instanceof Promise ? taken.catch(changed) : taken;
    } catch (error) {
      return changed(error);
    }
  }

  #lockKeys(keys: readonly Key[], exists: (key: Key) => boolean, ts: Ts): ValueOrPromise<boolean> {
    const { mode, leavesRows = false } = this.#options;
    const locks = keyLocks(keys, (key) => (exists(key) ? mode : 'gap'));
    return this.lock(locks, ts, !leavesRows);
  }

  /**
   * Locks ranges that were read at `ts`. Returns false if they must be read again. Without gap locks, it only waits for
   * the ranges, except for the rows among them if `keepsRows` is set.
   */
  lock(locks: readonly RangeLock[], ts: Ts, keepsRows = this.#options.isCheck === true): ValueOrPromise<boolean> {
    // After a wait for another table's lock, the ranges may lack rows that the awaited transaction has committed.
    const instant = { reportsChanges: this.#retriesOnChange && this.#locks.readsMore };
    const lock = (some: readonly RangeLock[], isInstant: boolean): ValueOrPromise<boolean> =>
      some.length === 0 ||
      this.#checkUnchanged(
        this.#locks.lockRanges(some, ts, this.#waitTimeoutMs, isInstant ? instant : undefined, this.#options.filter),
      );
    if (this.#options.onlyWaits === true)
      return chain(this.#hasWaited || lock(locks, true), (isUnchanged) => {
        this.#hasWaited = !isUnchanged;
        return isUnchanged;
      });
    if (this.#locksGaps) return lock(locks, false);
    const kept = keepsRows ? locks.filter(({ mode }) => mode !== 'gap') : [];
    const awaited = keepsRows ? locks.filter(({ mode }) => mode === 'gap') : locks;
    const waits = this.#locks.mayRetryForConsistency || !this.#retriesOnChange;
    return chain(!waits || lock(awaited, true), (isUnchanged) => isUnchanged && lock(kept, false));
  }

  #checkUnchanged(locked: ValueOrPromise<boolean>): ValueOrPromise<boolean> {
    return chain(locked, (isUnchanged) => {
      if (!isUnchanged && this.#retriesOnChange) throw changedWhileLockingError();
      return isUnchanged;
    });
  }

  /**
   * Prefetches the leading ranges, and returns their pairs with the locks that a scan of each would take. The list ends
   * before the first range that has too many pairs for one page.
   */
  async prefetchRanges(ranges: readonly KeyRange[]): Promise<readonly PrefetchedRange[]> {
    const { reader } = this.view;
    const pages = (await reader.prefetcher?.ranges(ranges, RANGE_PREFETCH_KEYS, false)) ?? [];
    const previews: PrefetchedRange[] = [];
    for (const [i, page] of pages.entries()) {
      const range = ranges[i] as KeyRange;
      if (page.rest !== undefined) break;
      // The scan adds the transaction's own writes.
      const scanner = reader.scan(range, {});
      const pairs = await scanner.next(RANGE_PREFETCH_KEYS + 1);
      scanner.close();
      if (pairs.length > RANGE_PREFETCH_KEYS || bytesOfPairs(pairs) >= PAGE_BYTES) break;
      previews.push({ pairs, locks: locksOfPage(range, pairs, this.#options.mode) });
    }
    return previews;
  }

  scan(range: KeyRange, options: ScanOptions): Scanner {
    return new LockingScanner(this, range, options);
  }

  /** The stores return no keys, so the ranges are locked whole. A request with a limit is left to `scan`. */
  select(request: DagSelect): DagStream | undefined {
    if (request.dag.executors.some(({ kind }) => kind === 'limit')) return undefined;
    const { ts, reader } = this.view;
    const first = reader.select?.(request);
    if (first === undefined) return undefined;
    let stream = first;
    let isLocked = false;
    const { mode } = this.#options;
    const locks = request.ranges
      .map((range) => ({ range, mode }))
      .sort((a, b) => (a.range.start < b.range.start ? -1 : 1));
    const begin = (isUnchanged: boolean): ValueOrPromise<Batch | null> => {
      isLocked = true;
      if (isUnchanged) return stream.next();
      return chain(stream.close(), () => {
        stream = defined(this.view.reader.select?.(request), 'a request that could be pushed down still can');
        return stream.next();
      });
    };
    return { next: () => (isLocked ? stream.next() : chain(this.lock(locks, ts), begin)), close: () => stream.close() };
  }
}

/** Locks each page, together with the gap before it. The last page also locks the rest of the range. */
class LockingScanner implements Scanner {
  readonly #owner: LockingReader;
  readonly #options: ScanOptions;
  /** The part that is not locked yet, or undefined at the end. */
  #remainingRange: KeyRange | undefined;
  #source: { readonly scanner: Scanner; readonly ts: Ts } | undefined;
  #hasRows = false;
  #hasFetched = false;

  constructor(owner: LockingReader, range: KeyRange, options: ScanOptions) {
    this.#owner = owner;
    this.#remainingRange = range;
    this.#options = options;
  }

  next(maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    if (!this.#hasFetched && !this.#hasRows && this.#remainingRange !== undefined) {
      this.#hasFetched = true;
      const fetched = this.#owner.fetchLocked(this.#remainingRange, maxPairs, this.#options.reverse === true);
      if (fetched !== undefined) return fetched.then(() => this.next(maxPairs));
    }
    const scanner = this.#scanner();
    if (scanner === undefined) return [];
    const lock = (pairs: readonly KvPair[], isLast: boolean): ValueOrPromise<readonly KvPair[]> =>
      chain(this.#lock(pairs[0]?.key, pairs.at(-1)?.key, isLast), (isUnchanged) =>
        isUnchanged ? pairs : this.next(maxPairs),
      );
    return chain(scanner.next(maxPairs), (page) => {
      if (page.length === 0 || page.length >= maxPairs || bytesOfPairs(page) >= PAGE_BYTES)
        return lock(page, page.length === 0);
      // A short page is usually the last one, and knowing that saves a lock request.
      return chain(scanner.next(maxPairs - page.length), (more) => lock(page.concat(more), more.length === 0));
    });
  }

  nextPacked(maxPairs: number): ValueOrPromise<PackedRows | undefined> {
    return chain(this.#scanner()?.nextPacked?.(maxPairs), (rows) => {
      if (rows === undefined) return undefined;
      const { bytes, places, count } = rows;
      const keyAt = (row: number): Key => readBinary(bytes, places[4 * row]!, places[4 * row + 1]!) as Key;
      return chain(this.#lock(keyAt(0), keyAt(count - 1), false), (isUnchanged) => {
        if (!isUnchanged) rows.release?.();
        return isUnchanged ? rows : undefined;
      });
    });
  }

  #scanner(): Scanner | undefined {
    if (this.#remainingRange === undefined) return undefined;
    if (this.#source === undefined) {
      const { ts, reader } = this.#owner.view;
      this.#owner.prefetchLocks(this.#remainingRange, ts);
      this.#source = { scanner: reader.scan(this.#remainingRange, this.#options), ts };
    }
    return this.#source.scanner;
  }

  /** `first` and `last` are in scan order. Returns false if the page must be read again. */
  #lock(first: Key | undefined, last: Key | undefined, isLast: boolean): ValueOrPromise<boolean> {
    const rest = this.#remainingRange;
    const source = this.#source;
    if (rest === undefined || source === undefined) return true;
    const reverse = this.#options.reverse === true;
    const [low, high] = reverse ? [last, first] : [first, last];
    let locks: RangeLock[] = [{ range: rest, mode: 'gap' }];
    let next: KeyRange | undefined;
    if (low !== undefined && high !== undefined) {
      const below = { start: rest.start, end: low };
      const above = { start: nextKey(high), end: rest.end };
      const [before, after] = reverse ? [above, below] : [below, above];
      // The gap between two pages gets the mode of the rows, so that the pages merge into one lock.
      locks = [
        { range: before, mode: this.#hasRows ? this.#owner.mode : 'gap' },
        { range: { start: low, end: above.start }, mode: this.#owner.mode },
      ];
      if (isLast) locks.push({ range: after, mode: 'gap' });
      else next = after;
      if (reverse) locks.reverse();
    }
    return chain(this.#owner.lock(locks, source.ts), (isUnchanged) => {
      if (isUnchanged && this.#remainingRange !== undefined) this.#remainingRange = next;
      if (isUnchanged) this.#hasRows = true;
      if (!isUnchanged || next === undefined) this.#closeSource();
      return isUnchanged;
    });
  }

  #closeSource(): void {
    this.#source?.scanner.close();
    this.#source = undefined;
  }

  close(): void {
    this.#remainingRange = undefined;
    this.#closeSource();
  }
}
