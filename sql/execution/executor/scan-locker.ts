/**
 * The locks of one table or index scan.
 *
 * Under REPEATABLE READ the scan locks everything that it reads, so it reads no more than the plan above still wants.
 * Under READ COMMITTED and with SKIP LOCKED it locks only the rows that pass its conditions, and only as they are taken.
 */

import {
  chain,
  defined,
  flatMap,
  isPromise,
  type Key,
  type KeyRange,
  type KvPair,
  type ValueOrPromise,
} from '../../../base/index.ts';
import { type Batch, type EntryLayout, type EvaluationContext, gatherRows } from '../../../engine/index.ts';
import { type Reader, type Scanner, type ScanOptions, TransactionError } from '../../../tikv-lite/index.ts';
import type { RowLock } from '../../planning/plan/logical-plan.ts';
import { type PhysicalPlan, type PhysicalScan, physicalChildren } from '../../planning/plan/physical-plan.ts';
import { LockingReader } from '../../schema/table/locking-reader.ts';
import { inKeyOrder, keyLocks, type StatementLocks } from '../../schema/table/statement-locks.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import { KEYS_PER_LOCK_REQUEST } from '../../schema/table/write-session.ts';
import { type ExecutionContext, locksOf } from './execution-context.ts';
import { scanFilterOf } from './scan-filter.ts';

/** A scan that has gone through more rows than were wanted takes this share of that surplus in its next step. */
const LOCK_AHEAD_FRACTION = 0.25;

const IMPLICIT_LOCK: RowLock = { kind: 'share', wait: 'wait' };

/** Returns the lock of a table access: its own, or the shared lock that the statement takes on all that it reads. */
export function effectiveRowLock(own: RowLock | undefined, locks: StatementLocks | undefined): RowLock | undefined {
  return locks === undefined ? undefined : (own ?? (locks.locksReads ? IMPLICIT_LOCK : undefined));
}

export function waitTimeoutOf({ wait }: RowLock, locks: StatementLocks): number {
  return wait === 'wait' ? locks.waitTimeoutMs : 0;
}

/** Returns whether the rows get pessimistic locks. An explicit shared lock needs them on stores that have no other. */
export function takesKeyLocks(lock: RowLock, locks: StatementLocks): boolean {
  return lock.kind === 'update' || (lock !== IMPLICIT_LOCK && !locks.hasSharedLocks);
}

/** Takes shared locks on the keys that no other transaction holds exclusively, and returns those keys. */
export async function shareLockAvailableKeys(locks: StatementLocks, keys: readonly Key[]): Promise<readonly Key[]> {
  for (let left = keys; ;) {
    try {
      await locks.shareLockKeys(left, 0);
      return left;
    } catch (error) {
      if (!(error instanceof TransactionError) || error.kind !== 'lock-not-available') throw error;
      const { length } = left;
      left = left.filter((key) => key !== error.key);
      if (left.length === length) throw error;
    }
  }
}

/** Rows that have passed the conditions and are not locked yet. */
interface RowsAwaitingLock {
  readonly batch: Batch;
  /** The record key of each row. */
  readonly keys: readonly Key[];
  from: number;
}

/** The single keys that a scan reads apart from its ranges. */
export interface ScanKeyLookups {
  /** Set if the index is not covering, so that the records must be read too. */
  readonly lookup: EntryLayout | undefined;
  /** Each range is exactly one full key. */
  readonly hasWholeKeys: boolean;
}

export class ScanLocker {
  readonly #locks: StatementLocks;
  readonly #lock: RowLock;
  readonly #plan: PhysicalScan;
  readonly #evaluation: EvaluationContext;
  /** Undefined if the reads neither lock nor wait. */
  readonly #reader: LockingReader | undefined;
  /** All that is read is locked. */
  readonly #locksRanges: boolean;
  /** The lookups of records take the pessimistic locks, because the rows are expected to pass. */
  readonly #locksRecordKeys: boolean;
  readonly #rowGoal: number;
  #returnedRowCount = 0;
  /** The number of rows that have been locked. */
  #lockedRowCount = 0;
  #rowsAwaitingLock: RowsAwaitingLock | undefined;

  /** `wanted` is the number of rows that the plan above is expected to take. */
  static of(
    plan: PhysicalScan,
    context: ExecutionContext,
    wanted: number,
    keys?: ScanKeyLookups,
  ): ScanLocker | undefined {
    const lock = effectiveRowLock(plan.lock, context.locks);
    return lock && new ScanLocker(plan, lock, context, wanted, keys);
  }

  private constructor(
    plan: PhysicalScan,
    lock: RowLock,
    context: ExecutionContext,
    wanted: number,
    keys?: ScanKeyLookups,
  ) {
    const locks = locksOf(context);
    const hasWholeKeys = keys?.hasWholeKeys === true;
    const lookup = keys?.lookup;
    this.#plan = plan;
    this.#lock = lock;
    this.#locks = locks;
    this.#evaluation = context.evaluation;
    this.#rowGoal = wanted;
    const isOfRecords = plan.index === undefined;
    const isSemiConsistent = lock.isSemiConsistent === true && !locks.locksGaps && isOfRecords && !hasWholeKeys;
    const waits = lock.wait !== 'skip-locked' && !isSemiConsistent && locks.protectsRanges;
    const mode = lock.kind === 'update' ? 'exclusive' : 'shared';
    const waitTimeoutMs = waitTimeoutOf(lock, locks);
    const filter = keys && scanFilterOf(plan, context);
    this.#reader = waits
      ? new LockingReader(locks, { mode, waitTimeoutMs, leavesRows: true, lookup, filter })
      : undefined;
    this.#locksRanges = waits && locks.locksGaps;
    const getsRecords = isOfRecords ? hasWholeKeys : !plan.covering;
    const passes = hasWholeKeys || plan.conditions.length === 0;
    this.#locksRecordKeys = this.#locksRanges && getsRecords && passes && takesKeyLocks(lock, locks);
  }

  scan(range: KeyRange, options: ScanOptions): Scanner {
    return (this.#reader ?? this.#locks.first.reader).scan(range, options);
  }

  /** Whether `lockAhead` is possible: the stores are remote, and the scan locks the whole of each range. */
  get locksAhead(): boolean {
    if (this.#plan.reverse || this.#rowGoal !== Number.POSITIVE_INFINITY || !this.#locksRanges) return false;
    const { transaction, first, hasSharedLocks } = this.#locks;
    return hasSharedLocks && transaction.lockAhead !== undefined && first.reader.prefetcher?.hasRanges === true;
  }

  /**
   * Reads and locks the leading ranges and their rows in batches, and returns the number of those ranges. The ranges must
   * be disjoint, and the statement must be going to scan them all.
   */
  async lockAhead(ranges: readonly KeyRange[]): Promise<number> {
    const codec = tableCodec(this.#plan.table);
    const index = this.#plan.index && codec.indexCodec(this.#plan.index);
    const recordKeyOf = ({ key, value }: KvPair): Key =>
      index ? codec.recordKey(index.decodeHandle(key, value)) : key;
    const locks = this.#locks;
    const reader = defined(this.#reader, 'a scan that locks ranges has a locking reader');
    await locks.releaseTentativeLocks();
    const { ts, reader: view } = reader.view;
    let previews = await reader.prefetchRanges(ranges);
    const isExclusive = takesKeyLocks(this.#lock, locks);
    // The first range with rows is locked in the ordinary way, which gives the transaction its primary key.
    const firstWithRows = previews.findIndex(({ pairs }) => pairs.length > 0);
    const needsPrimary = isExclusive && locks.transaction.lockAhead?.isReady !== true && firstWithRows >= 0;
    if (needsPrimary) previews = previews.slice(0, firstWithRows);
    const keys = previews.flatMap(({ pairs }) => pairs.map(recordKeyOf));
    const isLookup = this.#plan.index !== undefined && !this.#plan.covering;
    if (isLookup) await view.prefetcher?.prefetchKeys(keys);
    const rowLocks = isLookup && !this.#locksRecordKeys ? keyLocks(keys, () => reader.mode) : [];
    const rangeLocks = inKeyOrder([...previews.flatMap((preview) => preview.locks), ...rowLocks]);
    if (!isExclusive || (await locks.lockAhead(keys))) await locks.lockRangesAhead(rangeLocks, ts);
    return previews.length + (needsPrimary ? 1 : 0);
  }

  releaseAhead(): ValueOrPromise<void> {
    return this.#locks.releaseTentativeLocks();
  }

  /** Reads the keys of a list, which are records or the entries of a unique index. */
  get keyListReader(): Pick<Reader, 'batchGet'> {
    return this.#plan.index === undefined ? this.recordReader : (this.#reader ?? this.#locks.first.reader);
  }

  get recordReader(): Pick<Reader, 'batchGet'> {
    const reader = this.#reader;
    if (reader === undefined || !this.#locksRecordKeys) return reader ?? this.#locks.first.reader;
    if (this.#plan.index === undefined)
      return { batchGet: (keys, maxBytes) => reader.batchGetForUpdate(keys, maxBytes) };
    return { batchGet: (keys, maxBytes) => reader.batchGetExistingForUpdate(keys, maxBytes) };
  }

  /** Whether `lockRows` needs the keys of the rows. */
  get needsKeys(): boolean {
    return takesKeyLocks(this.#lock, this.#locks) ? !this.#locksRecordKeys : !this.#locksRanges;
  }

  /** Returns how many pairs to read next, at most `batchSize`. */
  pageSize(batchSize: number): number {
    return this.#locksRanges ? Math.min(batchSize, this.#maxRowsToLock()) : batchSize;
  }

  /** Counts the pairs of a page. */
  countScannedPairs(pairs: number): void {
    if (this.#locksRanges) this.#lockedRowCount += pairs;
  }

  #maxRowsToLock(): number {
    const surplus = this.#lockedRowCount - Math.min(this.#returnedRowCount, this.#rowGoal);
    return Math.max(1, this.#rowGoal - this.#returnedRowCount, Math.floor(surplus * LOCK_AHEAD_FRACTION));
  }

  get hasPending(): boolean {
    return this.#rowsAwaitingLock !== undefined;
  }

  /** Returns the first of the rows that have passed the conditions, locked. `lockNextPendingBatch` returns the others. */
  lockRows(batch: Batch, keys: readonly Key[] | undefined): ValueOrPromise<Batch | undefined> {
    if (keys === undefined) {
      this.#returnedRowCount += batch.length;
      return batch;
    }
    this.#rowsAwaitingLock = { batch, keys, from: 0 };
    return this.lockNextPendingBatch();
  }

  /** Returns undefined if all rows were skipped. */
  lockNextPendingBatch(): ValueOrPromise<Batch | undefined> {
    const pending = this.#rowsAwaitingLock;
    if (pending === undefined) return undefined;
    const wanted = this.#locksRanges ? pending.keys.length : this.#maxRowsToLock();
    return chain(this.#lockPendingRows(pending, wanted, []), (rows) => {
      if (pending.from === pending.keys.length) this.#rowsAwaitingLock = undefined;
      this.#returnedRowCount += rows.length;
      if (!this.#locksRanges) this.#lockedRowCount += rows.length;
      return rows.length === 0 ? undefined : gatherRows(pending.batch, rows);
    });
  }

  /** Appends the indexes of locked rows to `rows` until it has `wanted`. Later rows replace those that are skipped. */
  #lockPendingRows(pending: RowsAwaitingLock, wanted: number, rows: number[]): ValueOrPromise<readonly number[]> {
    for (;;) {
      const { keys, from } = pending;
      const end = Math.min(keys.length, from + wanted - rows.length, from + KEYS_PER_LOCK_REQUEST);
      if (end <= from) return rows;
      const asked = from === 0 && end === keys.length ? keys : keys.slice(from, end);
      const taken = chain(this.#lockKeys(asked), (locked) => {
        const held = locked.length === asked.length ? undefined : new Set(locked);
        for (let i = from; i < end; i++) if (held?.has(keys[i] as Key) !== false) rows.push(i);
        pending.from = end;
        return end < keys.length ? this.#evaluation.yieldIfDue?.() : undefined;
      });
      if (isPromise(taken)) return taken.then(() => this.#lockPendingRows(pending, wanted, rows));
    }
  }

  /** Returns the keys that are locked now. */
  #lockKeys(keys: readonly Key[]): ValueOrPromise<readonly Key[]> {
    const locks = this.#locks;
    const skipLocked = this.#lock.wait === 'skip-locked';
    const waitTimeoutMs = waitTimeoutOf(this.#lock, locks);
    if (!takesKeyLocks(this.#lock, locks))
      return skipLocked
        ? shareLockAvailableKeys(locks, keys)
        : chain(locks.shareLockKeys(keys, waitTimeoutMs), () => keys);
    const forUpdateTs = this.#reader?.view.ts ?? locks.forUpdateTs;
    const options = { forUpdateTs, waitTimeoutMs, skipLocked, isShared: this.#lock.kind === 'share' };
    return chain(locks.transaction.lockKeys(keys, options), ({ locked }) => locked);
  }
}

/** Returns the locks of the plan's own locking clauses and write targets. */
export function rowLocks(plan: PhysicalPlan): readonly RowLock[] {
  if (plan.kind === 'scan' || plan.kind === 'point-get') return plan.lock === undefined ? [] : [plan.lock];
  return flatMap(physicalChildren(plan), rowLocks);
}
