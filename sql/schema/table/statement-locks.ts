/**
 * The locks of one attempt of a statement. `README.md` in this folder tells which statement takes which locks.
 *
 * A statement reads first and locks afterwards, so what it locks may have changed in between. Under REPEATABLE READ it
 * then reads that part again at a newer timestamp and continues, which is safe because all that it has read before is
 * locked. Where that does not hold, it throws a write conflict and the session runs it again.
 */

import { chain, type Key, type KeyRange, nextKey, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import {
  BatchTooLargeError,
  type LockOptions,
  type RangeLock,
  type Reader,
  type ScanFilter,
  type Transaction,
  TransactionError,
} from '../../../tikv-lite/index.ts';
import type { StatementTransaction } from '../../statement/statement-context.ts';

const MAX_KNOWN_PARENTS = 32_768;

/** A statement that need not be retried for its correctness is retried only in this many attempts, so that it ends. */
const MAX_OPTIONAL_RETRY_ATTEMPTS = 3;
/** The limit on the values that are read ahead together. Wider rows are locked one by one. */
const MAX_PREFETCH_BYTES = 16 << 20;

/** The committed data at a timestamp, with the transaction's writes on top. */
export interface ReadView {
  readonly ts: Ts;
  readonly reader: Reader;
}

export interface StatementLocksOptions {
  readonly transaction: Transaction;
  readonly forUpdateTs: Ts;
  readonly control: StatementTransaction;
  /** The statement reads more than one table, or one table more than once. */
  readonly readsMore: boolean;
  /** The statement reads one key and its locks end with it, so a lock on a missing key would protect nothing. */
  readonly skipsMissingKey?: boolean;
  /** `forUpdateTs` is older than the statement, which has to call `refreshForUpdateTs` before it reads from a view. */
  readonly isStale?: boolean;
}

export class StatementLocks {
  readonly transaction: Transaction;
  forUpdateTs: Ts;
  readonly waitTimeoutMs: number;
  /** The isolation level is REPEATABLE READ or SERIALIZABLE, so ranges and missing keys are locked. */
  readonly locksGaps: boolean;
  /** Rows that the statement only reads get shared locks. */
  readonly locksReads: boolean;
  /**
   * The statement reads more than the row that it locks by its key. If that row is newer than `forUpdateTs`, the rest
   * would be from before it, so the statement has to run again.
   */
  readonly readsMore: boolean;
  /** See `StatementLocksOptions`. */
  isStale: boolean;
  /** The view at `forUpdateTs`. */
  first: ReadView;
  /** The newest view that a lock has called for. */
  latest: ReadView;
  /** Set if the statement's last lock is that of its only row. */
  intentsFor: LockOptions['intentsFor'];
  #lockedParents: Set<Key> | undefined;
  /** The committed values of keys on which `shareLockAhead` has taken shared locks for the current batch of rows. */
  #shareLockedValues: ReadonlyMap<Key, Uint8Array> | undefined;
  readonly #statementTransaction: StatementTransaction;

  constructor({
    transaction,
    forUpdateTs,
    control,
    readsMore,
    skipsMissingKey = false,
    isStale = false,
  }: StatementLocksOptions) {
    this.transaction = transaction;
    this.forUpdateTs = forUpdateTs;
    this.waitTimeoutMs = control.lockWaitTimeoutMs;
    this.locksGaps = control.locksGaps && !skipsMissingKey;
    this.locksReads = control.locksReads === true;
    this.readsMore = readsMore;
    this.isStale = isStale;
    this.first = { ts: forUpdateTs, reader: transaction.currentReader(forUpdateTs) };
    this.latest = this.first;
    this.#statementTransaction = control;
  }

  /** The statement's ranges are protected, by locks or by a check at the commit. */
  get protectsRanges(): boolean {
    return this.#statementTransaction.freshTs !== undefined && this.transaction.ranges !== undefined;
  }

  /** False on stores without range locks. Rows that need a shared lock then get pessimistic locks. */
  get hasSharedLocks(): boolean {
    return this.protectsRanges && this.transaction.ranges?.areLocked === true;
  }

  /** The commit reads the statement's ranges again, as on TiKV, and can ignore changes that a `ScanFilter` rejects. */
  get usesScanFilters(): boolean {
    return this.locksGaps && this.protectsRanges && !this.hasSharedLocks;
  }

  /** Foreign key checks need not lock a parent exclusively. On TiKV, the commit then checks that it still exists. */
  get canShareLockParents(): boolean {
    return this.hasSharedLocks || (this.protectsRanges && this.transaction.references?.acceptsParents === true);
  }

  /** The statement may still be retried where that only makes its result more consistent. */
  get mayRetryForConsistency(): boolean {
    return (this.#statementTransaction.attempt ?? 1) <= MAX_OPTIONAL_RETRY_ATTEMPTS;
  }

  /** Makes `latest` at least as new as `ts`. */
  advanceReadView(ts: Ts): void {
    if (ts > this.latest.ts) this.latest = { ts, reader: this.transaction.currentReader(ts) };
  }

  /** Replaces a stale `forUpdateTs` with the statement's own. */
  refreshForUpdateTs(): ValueOrPromise<void> {
    if (!this.isStale) return undefined;
    return chain(this.advanceToNow(), () => {
      this.isStale = false;
      this.first = this.latest;
      this.forUpdateTs = this.latest.ts;
    });
  }

  advanceToNow(): ValueOrPromise<void> {
    return chain(this.#statementTransaction.freshTs?.() ?? this.forUpdateTs, (ts) => this.advanceReadView(ts));
  }

  /** Call it before reading a range at `readTs` of which `lockRanges` will be asked for parts. */
  prefetchLocks(range: KeyRange, readTs: Ts): void {
    if (this.protectsRanges) this.transaction.ranges?.prefetch(range, readTs);
  }

  /**
   * Locks ranges, in key order, that were read at `readTs`. Returns whether they are unchanged. If not, they are locked
   * all the same, and must be read again from `latest`. With `instant`, it only waits until they could be locked.
   */
  lockRanges(
    locks: readonly RangeLock[],
    readTs: Ts,
    waitTimeoutMs: number,
    instant?: { readonly reportsChanges: boolean },
    filter?: ScanFilter,
  ): ValueOrPromise<boolean> {
    const ranges = this.protectsRanges ? this.transaction.ranges : undefined;
    const options = {
      readTs,
      statementTs: this.forUpdateTs,
      waitTimeoutMs,
      isInstant: instant !== undefined,
      reportsChanges: instant?.reportsChanges,
      filter,
    };
    return chain(ranges?.lock(locks, options), (changedTs) => {
      if (changedTs !== undefined) this.advanceReadView(changedTs);
      return changedTs === undefined;
    });
  }

  /** Whether `readAhead` returns values. */
  get readsAhead(): boolean {
    const { ts, reader } = this.first;
    return (reader.prefetcher ?? this.transaction.directReaderAt?.(ts)) !== undefined;
  }

  /**
   * Reads the committed values of keys at `forUpdateTs`, for `lockAhead` and `shareLockAhead`. Returns undefined if they are
   * too large to be held together.
   */
  async readAhead(keys: readonly Key[]): Promise<ReadonlyMap<Key, Uint8Array> | undefined> {
    try {
      const { ts, reader } = this.first;
      return await (reader.prefetcher?.prefetchKeys(keys, MAX_PREFETCH_BYTES) ??
        this.transaction.directReaderAt?.(ts)?.batchGet(keys, MAX_PREFETCH_BYTES));
    } catch (error) {
      if (error instanceof BatchTooLargeError) return undefined;
      throw error;
    }
  }

  /**
   * Locks keys in batches that the statement is expected to lock one by one. Returns whether all are locked.
   * `releaseTentativeLocks` releases those that it has not requested by then.
   */
  async lockAhead(keys: readonly Key[], values?: ReadonlyMap<Key, Uint8Array>): Promise<boolean> {
    const { lockAhead } = this.transaction;
    if (lockAhead === undefined) return false;
    const known = values ?? (await this.readAhead(keys));
    return known !== undefined && lockAhead.lockTentatively(keys, known, this.forUpdateTs);
  }

  /**
   * Takes range locks unless that needs a wait, and returns whether they are held and unchanged since `readTs`. They
   * cannot be released, so the statement must be certain to request them, and to wait for nothing before that.
   */
  async lockRangesAhead(locks: readonly RangeLock[], readTs: Ts, isInstant = false): Promise<boolean> {
    try {
      return await this.lockRanges(locks, readTs, 0, isInstant ? { reportsChanges: false } : undefined);
    } catch (error) {
      if (error instanceof TransactionError && error.kind === 'lock-not-available') return false;
      throw error;
    }
  }

  /**
   * Like `lockRangesAhead`, for shared locks on keys with the values that `readAhead` has returned. On TiKV the keys are
   * parents, and it only checks that no other transaction is writing them.
   */
  async shareLockAhead(values: ReadonlyMap<Key, Uint8Array>): Promise<void> {
    const locks = keyLocks([...values.keys()], () => 'shared');
    if (values.size === 0) return;
    if (await this.lockRangesAhead(locks, this.forUpdateTs, !this.hasSharedLocks)) this.#shareLockedValues = values;
  }

  /** Returns the value of a key that `shareLockAhead` has locked and that the transaction has not written. */
  shareLockedValue(key: Key): Uint8Array | undefined {
    const value = this.#shareLockedValues?.get(key);
    return value !== undefined && this.transaction.buffered(key) === undefined ? value : undefined;
  }

  /** Returns whether a foreign key check has found and locked this record, and the transaction has not written it since. */
  hasLockedParent(key: Key): boolean {
    return this.#lockedParents?.has(key) === true && this.transaction.buffered(key) === undefined;
  }

  noteLockedParent(key: Key): void {
    // A record that the transaction has written may be gone after a rollback to a checkpoint.
    if (this.transaction.buffered(key) !== undefined) return;
    if (this.#lockedParents === undefined || this.#lockedParents.size >= MAX_KNOWN_PARENTS)
      this.#lockedParents = new Set();
    this.#lockedParents.add(key);
  }

  releaseTentativeLocks(): ValueOrPromise<void> {
    this.#shareLockedValues = undefined;
    return this.transaction.lockAhead?.releaseTentative();
  }

  /** Takes shared locks on rows that were read at `forUpdateTs`. Throws a write conflict if one has changed since. */
  shareLockKeys(keys: readonly Key[], waitTimeoutMs: number): ValueOrPromise<void> {
    const locks = keyLocks(keys, () => 'shared');
    return chain(this.lockRanges(locks, this.forUpdateTs, waitTimeoutMs), (isUnchanged) => {
      if (!isUnchanged) throw changedWhileLockingError();
    });
  }
}

/** Returns range locks on single keys, in key order. */
export function keyLocks(keys: readonly Key[], modeOf: (key: Key) => RangeLock['mode']): RangeLock[] {
  const sorted = keys.length === 1 ? keys : [...new Set(keys)].sort();
  return sorted.map((start) => ({ range: { start, end: nextKey(start) }, mode: modeOf(start) }));
}

/** Sorts locks whose ranges are equal or disjoint, and drops empty and repeated ones. */
export function inKeyOrder(locks: readonly RangeLock[]): RangeLock[] {
  const filled = locks.filter(({ range }) => range.start !== range.end);
  const distinct = new Map(filled.map((lock) => [lock.range.start, lock]));
  return [...distinct.values()].sort((a, b) => (a.range.start < b.range.start ? -1 : 1));
}

/** The error that makes the session run the statement again. The locks are kept, so the retry finds them unchanged. */
export function changedWhileLockingError(): TransactionError {
  return new TransactionError('write-conflict', 'rows changed between the read and the lock');
}
