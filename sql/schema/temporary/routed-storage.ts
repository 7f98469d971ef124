/**
 * Routes the keys of temporary tables to the session's own storage and all other keys to the cluster's. The table id
 * decides. Each call concerns one table, so a list of keys is routed by its first key.
 * A transaction commits in the cluster first, because only that commit can fail.
 */

import type { Key, KeyRange, Ts, ValueOrPromise } from '../../../base/index.ts';
import { tablePrefix } from '../../../engine/index.ts';
import {
  type BulkWrite,
  type BulkWriteOptions,
  type Checkpoint,
  type ConflictBackOff,
  type DagSelect,
  type DagStream,
  type LockOptions,
  type LockResult,
  type PreparedLocks,
  type PriorBufferedWrite,
  type Reader,
  type ReadOptions,
  type Scanner,
  type ScanOptions,
  type Snapshot,
  type StatementOrder,
  type Storage,
  type Transaction,
  TransactionalBulkWrite,
  type TransactionOptions,
  type TransactionRangeLocks,
} from '../../../tikv-lite/index.ts';
import { FIRST_TEMPORARY_ID } from '../../metadata/temporary-ids.ts';
import type { TemporaryStorage, TemporaryTransaction } from './temporary-storage.ts';

const FIRST_TEMPORARY_KEY = tablePrefix(FIRST_TEMPORARY_ID as Parameters<typeof tablePrefix>[0]);

function isTemporary(key: Key | undefined): boolean {
  return key !== undefined && key >= FIRST_TEMPORARY_KEY;
}

class RoutedReader implements Reader {
  readonly #main: Reader;
  readonly #temporary: Reader;

  constructor(main: Reader, own: Reader) {
    this.#main = main;
    this.#temporary = own;
  }

  #routeFor(key: Key | undefined): Reader {
    return isTemporary(key) ? this.#temporary : this.#main;
  }

  get(key: Key): ValueOrPromise<Uint8Array | undefined> {
    return this.#routeFor(key).get(key);
  }

  batchGet(keys: readonly Key[], maxBytes?: number): ValueOrPromise<Map<Key, Uint8Array>> {
    return this.#routeFor(keys[0]).batchGet(keys, maxBytes);
  }

  scan(range: KeyRange, options: ScanOptions): Scanner {
    return this.#routeFor(range.start).scan(range, options);
  }

  hasWritesIn(range: KeyRange): boolean {
    return this.#routeFor(range.start).hasWritesIn?.(range) !== false;
  }

  select(request: DagSelect): DagStream | undefined {
    return this.#routeFor(request.ranges[0]?.start).select?.(request);
  }
}

export class RoutedStorage implements Storage {
  readonly isTikv: boolean;
  readonly pushesDown: boolean;
  readonly coprocessor: Storage['coprocessor'];
  readonly #main: Storage;
  readonly #temporary: TemporaryStorage;

  constructor(main: Storage, own: TemporaryStorage) {
    this.isTikv = main.isTikv === true;
    this.pushesDown = main.pushesDown === true;
    this.coprocessor = main.coprocessor;
    this.#main = main;
    this.#temporary = own;
  }

  currentTs(): ValueOrPromise<Ts> {
    return this.#main.currentTs();
  }

  snapshot(ts: Ts, reads?: ReadOptions): Snapshot {
    const main = this.#main.snapshot(ts, reads);
    return Object.assign(new RoutedReader(main, this.#temporary.snapshot(ts)), { ts, hold: () => main.hold() });
  }

  begin(startTs: Ts, options: TransactionOptions): Transaction {
    return this.wrapTransaction(this.#main.begin(startTs, options));
  }

  /** Extends a running cluster transaction to the session's temporary tables. */
  wrapTransaction(transaction: Transaction): Transaction {
    return new RoutedTransaction(transaction, this.#temporary.begin(transaction.startTs, transaction));
  }

  /** Extends a reader to the session's temporary tables. */
  wrapReader(reader: Reader): Reader {
    return new RoutedReader(reader, this.#temporary.begin(this.#temporary.currentTs(), { mode: 'pessimistic' }));
  }

  getLatest(key: Key, checkInterrupted?: () => void): ValueOrPromise<Uint8Array | undefined> {
    return isTemporary(key) ? this.#temporary.getLatest(key) : this.#main.getLatest(key, checkInterrupted);
  }

  newBackOff(): ConflictBackOff | undefined {
    return this.#main.newBackOff?.();
  }

  beginBulkWrite(ts: Ts, options?: BulkWriteOptions): BulkWrite {
    return new TransactionalBulkWrite(this, ts, options);
  }

  destroyRange(range: KeyRange): Promise<void> {
    return (isTemporary(range.start) ? this.#temporary : this.#main).destroyRange(range);
  }

  close(): Promise<void> {
    return this.#temporary.close();
  }
}

/** Checkpoints of routed transactions are numbered from here. Smaller ones were made before `wrapTransaction`. */
const FIRST_SAVEPOINT_ID = 2 ** 48;

interface RoutedSavepoint {
  readonly main: Checkpoint;
  readonly own: Checkpoint;
}

/** False for a transaction that wrote temporary tables only. */
export function writesPersistentTables(transaction: Transaction): boolean {
  return !(transaction instanceof RoutedTransaction) || transaction.hasPersistentWrites;
}

class RoutedTransaction extends RoutedReader implements Transaction {
  readonly #main: Transaction;
  readonly #temporary: TemporaryTransaction;
  #savepoints: RoutedSavepoint[] = [];
  /** The number of discarded checkpoints. */
  #releasedSavepointCount = 0;

  constructor(main: Transaction, own: TemporaryTransaction) {
    super(main, own);
    this.#main = main;
    this.#temporary = own;
  }

  get startTs(): Ts {
    return this.#main.startTs;
  }

  get mode(): Transaction['mode'] {
    return this.#main.mode;
  }

  get commitProgress(): string | undefined {
    return this.#main.commitProgress;
  }

  get activity(): Transaction['activity'] {
    return this.#main.activity;
  }

  get isDirty(): boolean {
    return this.#main.isDirty || this.#temporary.isDirty;
  }

  get hasPersistentWrites(): boolean {
    return this.#main.isDirty;
  }

  get sizeBytes(): number {
    return this.#main.sizeBytes + this.#temporary.sizeBytes;
  }

  #routeFor(key: Key | undefined): Transaction {
    return isTemporary(key) ? this.#temporary : this.#main;
  }

  allowConcurrentWriters(): void {
    this.#main.allowConcurrentWriters?.();
  }

  currentReader(forUpdateTs: Ts): Reader {
    return new RoutedReader(this.#main.currentReader(forUpdateTs), this.#temporary);
  }

  beginStatement(sessionKind?: number): StatementOrder {
    return this.#main.beginStatement(sessionKind);
  }

  nextWriteSequence(): StatementOrder {
    return this.#main.nextWriteSequence();
  }

  put(key: Key, value: Uint8Array, order?: StatementOrder): PriorBufferedWrite | undefined {
    return this.#routeFor(key).put(key, value, order);
  }

  insert(key: Key, value: Uint8Array, order?: StatementOrder): void {
    this.#routeFor(key).insert(key, value, order);
  }

  delete(key: Key, order?: StatementOrder): PriorBufferedWrite | undefined {
    return this.#routeFor(key).delete(key, order);
  }

  buffered(key: Key): Uint8Array | null | undefined {
    return this.#routeFor(key).buffered(key);
  }

  writes(range: KeyRange): Iterable<readonly [Key, PriorBufferedWrite]> {
    return this.#routeFor(range.start).writes?.(range) ?? [];
  }

  lockKeys(keys: readonly Key[], options: LockOptions): ValueOrPromise<LockResult> {
    return this.#routeFor(keys[0]).lockKeys(keys, options);
  }

  unlockLast(keys: readonly Key[]): ValueOrPromise<void> {
    return this.#routeFor(keys[0]).unlockLast?.(keys);
  }

  holdsLock(key: Key): boolean {
    return this.#routeFor(key).holdsLock?.(key) ?? true;
  }

  /** Temporary tables need no range locks. */
  get ranges(): TransactionRangeLocks | undefined {
    const { ranges } = this.#main;
    if (ranges === undefined) return undefined;
    return {
      areLocked: ranges.areLocked,
      flushWriteIntents: () => ranges.flushWriteIntents(),
      forgetSince: (ts) => ranges.forgetSince(ts),
      lockingScan: (range, mode) => (isTemporary(range.start) ? undefined : ranges.lockingScan(range, mode)),
      prefetch: (range, readTs) => (isTemporary(range.start) ? undefined : ranges.prefetch(range, readTs)),
      lock: (locks, options) => (isTemporary(locks[0]?.range.start) ? undefined : ranges.lock(locks, options)),
    };
  }

  /** Temporary tables have no foreign keys. */
  get references(): Transaction['references'] {
    return this.#main.references;
  }

  checkpoint(isOnly = false): Checkpoint {
    if (isOnly) {
      this.#releasedSavepointCount += this.#savepoints.length;
      this.#savepoints = [];
    }
    this.#savepoints.push({ main: this.#main.checkpoint(isOnly), own: this.#temporary.checkpoint() });
    return (FIRST_SAVEPOINT_ID + this.#releasedSavepointCount + this.#savepoints.length - 1) as Checkpoint;
  }

  rollbackTo(checkpoint: Checkpoint): void {
    const mark = this.#savepoints[checkpoint - FIRST_SAVEPOINT_ID - this.#releasedSavepointCount];
    this.#main.rollbackTo(mark?.main ?? checkpoint);
    this.#temporary.rollbackTo(mark?.own ?? (0 as Checkpoint));
  }

  commit(): ValueOrPromise<{ readonly commitTs: Ts }> {
    const undo = (error: unknown): never => {
      this.#temporary.rollback();
      throw error;
    };
    try {
      const committed = this.#main.commit();
      const keep = (answer: { readonly commitTs: Ts }): { readonly commitTs: Ts } => {
        this.#temporary.commit();
        return answer;
      };
      return committed instanceof Promise ? committed.then(keep, undo) : keep(committed);
    } catch (error) {
      return undo(error);
    }
  }

  async prepare(record: (locks: PreparedLocks) => Promise<void>): Promise<void> {
    await this.#main.prepare?.(record);
  }

  endPrepared(isCommitted: boolean): void {
    if (isCommitted) this.#temporary.commit();
    else this.#temporary.rollback();
    this.#main.endPrepared?.(isCommitted);
  }

  rollback(): ValueOrPromise<void> {
    this.#temporary.rollback();
    return this.#main.rollback();
  }
}
