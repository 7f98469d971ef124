/**
 * Controls a session's transaction: lazy start, savepoints, statement rollback and statement retry. A session has one
 * storage transaction at a time.
 *
 * REPEATABLE READ reads at the time of the transaction's first consistent read, which may come after its first lock.
 * READ COMMITTED and READ UNCOMMITTED take a new timestamp for each statement. SERIALIZABLE reads the newest rows with
 * shared locks. Reads always include the transaction's own writes. Writes use pessimistic locks at `forUpdateTs`, which
 * is new for each attempt of a statement.
 */

import {
  type ActiveFeatures,
  chain,
  defined,
  type InterruptibleWaits,
  isPromise,
  type Key,
  type KeyRange,
  NO_TS,
  type Timers,
  type Ts,
  type ValueOrPromise,
  yieldNow,
} from '../../../base/index.ts';
import { type SqlError, sqlErrors } from '../../../engine/index.ts';
import type {
  Checkpoint,
  Reader,
  ReadOptions,
  Snapshot,
  Storage,
  Transaction,
  WriteSpillOptions,
} from '../../../tikv-lite/index.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import { LockingReader } from '../../schema/table/locking-reader.ts';
import { IndexRepairReader } from '../../schema/table/repaired-view.ts';
import { StatementLocks } from '../../schema/table/statement-locks.ts';
import type { RoutedStorage } from '../../schema/temporary/routed-storage.ts';
import type { PendingVectorFormat } from '../../statement/statement-context.ts';
import {
  type ExecutablePlan,
  type IndexedTable,
  type RowCounts,
  SchemaChangedError,
  type SnapshotWithWrittenKeys,
  type StatementTransaction,
} from '../../statement/statement-context.ts';
import { PendingFormats } from './pending-formats.ts';
import { RowCountChanges } from './row-count-changes.ts';
import { Savepoints } from './savepoints.ts';
import type { OlderSnapshotTransaction } from './statement-planner.ts';
import { StatementScope } from './statement-scope.ts';
import { type CommitSettings, TransactionCommitter } from './transaction-committer.ts';
import {
  type HistoricalRead,
  type ModeSettings,
  type TransactionCharacteristics,
  TransactionMode,
} from './transaction-mode.ts';
import { TransactionView } from './transaction-view.ts';

/** The settings and services that the transaction gets from its session. */
export interface TransactionSettings extends ModeSettings, CommitSettings {
  readonly timers: Timers;
  autocommit(): boolean;
  /** Returns the error for writes if the server is read-only and the account is not exempt. */
  serverError(): SqlError | undefined;
  lockWaitTimeoutMs(): number;
  /** See `TransactionOptions`. */
  readonly onLockWait: (waitedMs: number) => void;
  /** Returns the features that every process of the cluster supports. */
  features(): ActiveFeatures;
  /** The limit on the keys and values that a transaction writes. */
  readonly maxBytes: number;
  /** Where large transactions spill their writes. */
  readonly spill?: WriteSpillOptions | undefined;
  /** Throws error 1317 if the statement was killed, and 3024 if it has timed out. */
  checkInterrupted(): void;
  /** Makes the statements' waits interruptible. */
  readonly waits: InterruptibleWaits;
  /** Returns the latest schema known to this server. */
  schema(): CatalogSnapshot;
  /** See `StatementPlanner`. */
  followSchema(ts: Ts): Promise<CatalogSnapshot> | undefined;
  /** Returns which replicas serve non-locking reads, or undefined for the leaders. */
  reads(): ReadOptions | undefined;
  /** Called when `joined` replaces `transaction`. */
  joined(transaction: Transaction, joined: Transaction): void;
}

type PlanTableAccess = Pick<
  ExecutablePlan,
  'readTables' | 'namedTables' | 'writesOwnOnly' | 'locksReads' | 'columnarTables'
>;

export class TransactionControl implements StatementTransaction {
  readonly mode: TransactionMode;
  readonly savepoints = new Savepoints();
  readonly committer: TransactionCommitter;
  readonly #view = new TransactionView();
  #storage: Storage;
  readonly #settings: TransactionSettings;
  readonly #checkInterrupted: () => void;
  #isExplicitTransaction = false;
  #transaction: Transaction | undefined;
  #beginCheckpoint: Checkpoint | undefined;
  #rowCounts: RowCountChanges | undefined;
  pendingFormats: PendingFormats | undefined;
  #temporaryTableChanges: Set<'created' | 'dropped'> | undefined;
  /** Reads happened without a storage transaction (READ COMMITTED): the transaction counts as started. */
  #hasReadWithoutTransaction = false;
  /** The state of the current statement. */
  #statement = new StatementScope();
  /** The error of the latest `abort`, which a condition handler may have hidden from the client. */
  lastAbortCause: SqlError | undefined;

  constructor(storage: Storage, settings: TransactionSettings) {
    this.#storage = storage;
    this.#settings = settings;
    this.mode = new TransactionMode(settings);
    this.committer = new TransactionCommitter(settings);
    this.#checkInterrupted = () => settings.checkInterrupted();
  }

  /**
   * Switches to a storage that includes the session's temporary tables. An open transaction is extended to cover them.
   */
  attachTemporaryStorage(storage: RoutedStorage): void {
    this.#storage = storage;
    const transaction = this.#transaction;
    if (transaction === undefined) return;
    const joined = storage.wrapTransaction(transaction);
    if (this.#view.reader !== undefined)
      this.#view.reader = this.#view.reader === transaction ? joined : storage.wrapReader(this.#view.reader);
    this.#statement.reader = undefined;
    this.#transaction = joined;
    this.#settings.joined(transaction, joined);
  }

  /** Switches back to the plain storage. No transaction may be open. */
  detachTemporaryStorage(storage: Storage): void {
    this.#storage = storage;
  }

  // ---- state ----------------------------------------------------------------------------------------------------------

  get isAutocommit(): boolean {
    return this.#statement.outer === undefined && !this.#isExplicitTransaction && this.#settings.autocommit();
  }

  get claimsAtCommit(): boolean {
    return this.isAutocommit && this.#statement.attempt === 1;
  }

  get sendsWriteIntents(): boolean {
    return !this.isAutocommit && this.#statement.outer === undefined;
  }

  get readsNewest(): boolean {
    const { ts, locksReads } = this.#statement;
    return ts === undefined && !locksReads && this.isAutocommit && this.#settings.reads()?.replicaRead === undefined;
  }

  get locksReads(): boolean {
    return this.#statement.locksReads;
  }

  get attempt(): number {
    return this.#statement.attempt;
  }

  /** The open transaction, if its view does not fit the latest schema. Its consistent reads then need their own plans. */
  get olderSnapshot(): OlderSnapshotTransaction | undefined {
    return this.#transaction && this.#view.asOlderSnapshotTransaction(this.#settings.schema(), this.#transaction);
  }

  /** The open storage transaction, or undefined until a statement needs one. */
  get open(): Pick<Transaction, 'startTs' | 'activity'> | undefined {
    return this.#transaction ?? this.committer.committing;
  }

  /** The open storage transaction if it has written something, so that binlog metadata can be added to it. */
  get transactionWithWrites(): Transaction | undefined {
    return (this.#transaction?.activity?.writeCount ?? 0) > 0 ? this.#transaction : undefined;
  }

  get viewTs(): Ts | undefined {
    return this.#view.reader === undefined ? this.mode.past?.ts : (this.#view.ts ?? this.#transaction?.startTs);
  }

  /** SERVER_STATUS_IN_TRANS. */
  get inTransaction(): boolean {
    return (
      this.#isExplicitTransaction ||
      (!this.#settings.autocommit() && (this.#transaction !== undefined || this.#hasReadWithoutTransaction))
    );
  }

  /** Whether the transaction was begun with BEGIN or XA START, and has not ended. */
  get isExplicit(): boolean {
    return this.#isExplicitTransaction;
  }

  get lockWaitTimeoutMs(): number {
    return this.#settings.lockWaitTimeoutMs();
  }

  get locksGaps(): boolean {
    return !this.mode.readsCommitted;
  }

  get isDirty(): boolean {
    return this.#transaction?.isDirty ?? false;
  }

  // ---- statements -----------------------------------------------------------------------------------------------------

  /** Starts a nested statement. It is part of the current one, but can be rolled back on its own. */
  enterStatement(): void {
    this.#statement = new StatementScope(this.#statement);
  }

  /** Ends a nested statement and returns to the outer one. */
  leaveStatement(): void {
    this.#statement.releaseReader();
    this.#statement = defined(this.#statement.outer, 'a nested statement has an outer statement');
  }

  /** Starts a statement whose plan matches the current schema. */
  startStatement(plan: PlanTableAccess = {}, isExpression = false): void {
    const { readTables, writesOwnOnly } = plan;
    this.#statement.writesOwnOnly = writesOwnOnly === true;
    this.#statement.namedTables = plan.namedTables;
    this.#statement.canRetryCommit = plan.locksReads !== undefined;
    this.#statement.lockedAt = undefined;
    this.#statement.releaseReader();
    this.#statement.schemaVersion = this.#settings.schema().version;
    this.#statement.forUpdateTs = undefined;
    this.#statement.attempt = 1;
    this.#statement.hasWaited = false;
    this.#statement.ts = this.mode.past?.ts;
    this.#statement.checkpoint = this.#transaction?.checkpoint(
      this.#statement.outer === undefined && this.savepoints.isEmpty,
    );
    if (this.isAutocommit) this.mode.swapCharacteristics(undefined);
    else if (readTables !== undefined) this.#view.noteReads(readTables);
    this.#statement.locksReads = this.#statement.ts === undefined && this.#needsLockingReads(plan, isExpression);
  }

  /** InnoDB's rules. A query in a trigger or function locks only if the statement that has invoked it does. */
  #needsLockingReads({ locksReads, columnarTables }: PlanTableAccess, isExpression: boolean): boolean {
    if (locksReads !== undefined) return locksReads === 'always' || !this.mode.readsCommitted;
    const { outer } = this.#statement;
    if (outer !== undefined) return outer.locksReads && (isExpression || this.mode.isolation === 'SERIALIZABLE');
    // Locks that end with the statement are not worth giving up a columnar replica for.
    if (this.isAutocommit) return isExpression && (columnarTables?.length ?? 0) === 0;
    return isExpression || this.mode.isolation === 'SERIALIZABLE';
  }

  /** Returns `value` after a wait. Throws SchemaChangedError if the schema has changed since the statement was planned. */
  #checkSchemaVersion<T>(value: T): T {
    if (this.#settings.schema().version !== this.#statement.schemaVersion) throw new SchemaChangedError();
    return value;
  }

  adoptCurrentSchemaVersion(): void {
    this.#statement.schemaVersion = this.#settings.schema().version;
  }

  consistentReader(): ValueOrPromise<Reader> {
    if (this.#statement.ts !== undefined) {
      this.#hasReadWithoutTransaction = true;
      this.#statement.reader ??= this.#pinSnapshot(
        this.#snapshot(this.#statement.ts, { ...this.#settings.reads(), isStale: true }),
        this.#statement.readersLeft,
      );
      return this.#statement.reader;
    }
    if (this.#statement.reader !== undefined) return this.#statement.reader;
    if (this.#statement.locksReads) return (this.#statement.reader = this.#lockingReader());
    if (this.isAutocommit) {
      if (this.#transaction !== undefined) return this.#transaction;
    } else if (!this.mode.readsCommitted) {
      if (this.#view.repaired !== undefined) return this.#repairedReader(this.#view.repaired);
      return this.#view.reader ?? chain(this.#openReadView(), (view) => this.#checkSchemaVersion(view));
    }
    this.#hasReadWithoutTransaction = true;
    const statement = this.#statement.readersLeft;
    const reader = chain(this.freshTs(), (ts): Reader => {
      this.#checkSchemaVersion(ts);
      const own = this.#transaction;
      if (own !== undefined) {
        this.#statement.overlaidTs = ts;
        return own.currentReader(ts);
      }
      this.#statement.readTs = ts;
      return this.#pinSnapshot(this.#snapshot(ts, this.#settings.reads()), statement);
    });
    this.#statement.reader = reader;
    return reader;
  }

  /** Throws SchemaChangedError if the plan may rely on a unique index that has duplicates in the view. */
  #repairedReader(reader: IndexRepairReader): ValueOrPromise<Reader> {
    const { namedTables } = this.#statement;
    if (namedTables === undefined) return reader;
    return chain(reader.findDuplicates(namedTables), (hasFoundNew) => {
      if (hasFoundNew) throw new SchemaChangedError();
      return reader;
    });
  }

  #lockingReader(): ValueOrPromise<Reader> {
    return chain(this.transactionForLocking(), (transaction) =>
      chain(this.forUpdateTs(), (forUpdateTs) => {
        const locks = new StatementLocks({ transaction, forUpdateTs, control: this, readsMore: false });
        return new LockingReader(locks, { mode: 'shared' });
      }),
    );
  }

  noteWrite(table: IndexedTable, key: Key): void {
    const { viewTs } = this;
    // A view that is opened later sees the same row versions that were locked, so it needs no repair.
    if (viewTs === undefined) return;
    this.#view.repaired ??= new IndexRepairReader({
      transaction: () => defined(this.#transaction, 'a transaction has written'),
      view: () => defined(this.#view.reader, 'the read view is open'),
      snapshot: this.#snapshot(viewTs, this.#settings.reads()),
      yieldPoint: async () => {
        await yieldNow(this.#settings.timers);
        this.#checkInterrupted();
      },
    });
    this.#view.repaired.noteWrite(table, key);
  }

  #rollBackTo(checkpoint: Checkpoint): void {
    this.#transaction?.rollbackTo(checkpoint);
    this.#view.repaired?.rolledBackTo(checkpoint);
    this.pendingFormats?.rollBackTo(checkpoint);
  }

  noteWait(): void {
    this.#statement.hasWaited = true;
  }

  get committedReadTs(): Ts | undefined {
    const transaction = this.#transaction;
    return transaction !== undefined && (transaction.activity?.writeCount ?? 1) > 0 ? undefined : this.#snapshotTs();
  }

  snapshotWithWrittenKeys(ranges: readonly KeyRange[], maxKeys: number): SnapshotWithWrittenKeys | undefined {
    const ts = this.#statement.overlaidTs ?? this.#snapshotTs();
    if (ts === undefined) return undefined;
    const writtenKeys: Key[] = [];
    for (const range of ranges) {
      for (const [key] of this.#transaction?.writes?.(range) ?? [])
        if (writtenKeys.push(key) > maxKeys) return undefined;
    }
    return { ts, writtenKeys };
  }

  #snapshotTs(): Ts | undefined {
    const transaction = this.#transaction;
    if (this.#statement.locksReads) return undefined;
    const { ts, readTs } = this.#statement;
    if (ts !== undefined) return ts;
    if (this.isAutocommit && transaction !== undefined) return transaction.startTs;
    return this.mode.readsCommitted || this.isAutocommit ? readTs : this.viewTs;
  }

  #openReadView(): ValueOrPromise<Reader> {
    const transaction = this.#transaction;
    const { outerReadTs } = this.#statement;
    if (outerReadTs !== undefined) {
      return chain(transaction ?? this.#begin(), (begun) => {
        this.#view.ts = outerReadTs;
        this.#view.reader ??= begun.currentReader(outerReadTs);
        return this.#view.reader;
      });
    }
    if (transaction === undefined) return chain(this.#begin(), (begun) => (this.#view.reader ??= begun));
    return chain(this.freshTs(), (ts) => {
      if (this.#view.reader !== undefined) return this.#view.reader;
      const schema = this.#settings.schema();
      if (ts < schema.since) return this.#openReadView();
      this.#view.pinned = schema;
      this.#view.ts = ts;
      this.#view.reader = transaction.currentReader(ts);
      return this.#view.reader;
    });
  }

  /** Protects the snapshot from garbage collection until the statement ends. */
  #pinSnapshot(snapshot: Snapshot, statement: number): Snapshot {
    if (statement === this.#statement.readersLeft) this.#statement.release = snapshot.hold();
    return snapshot;
  }

  #snapshot(ts: Ts, reads: ReadOptions | undefined): Snapshot {
    return this.#storage.snapshot(ts, { ...reads, checkInterrupted: this.#checkInterrupted });
  }

  /** Gets a new timestamp. The wait ends if the statement is killed or times out. */
  freshTs(): ValueOrPromise<Ts> {
    return this.waitFor(this.#storage.currentTs());
  }

  /** Makes a wait end if the statement is killed or times out. */
  waitFor<T>(pending: ValueOrPromise<T>): ValueOrPromise<T> {
    return this.#settings.waits.waitFor(pending, this.#checkInterrupted);
  }

  getLatest(key: Key): ValueOrPromise<Uint8Array | undefined> {
    const value = this.#storage.getLatest(key, this.#checkInterrupted);
    return isPromise(value) ? value.then((late) => this.#checkSchemaVersion(late)) : value;
  }

  transactionForLocking(): ValueOrPromise<Transaction> {
    return this.#transaction ?? this.#begin();
  }

  refuseWhenReadOnly(): void {
    if (this.#settings.heldLocks.keepsOthersFromWriting) throw sqlErrors.cantUpdateWithReadLock();
    const error = this.#settings.serverError();
    if (error !== undefined) throw error;
    if (this.mode.isReadOnly) throw sqlErrors.cantExecuteInReadOnlyTransaction();
  }

  transactionForWriting(): ValueOrPromise<Transaction> {
    if (this.#statement.writesOwnOnly) return this.transactionForLocking();
    this.refuseWhenReadOnly();
    const { serverLocks, heldLocks } = this.#settings;
    if (serverLocks.isClosed)
      return serverLocks.untilCommitsAllowed(heldLocks.patience).then(() => this.transactionForWriting());
    return this.transactionForLocking();
  }

  get mayLockAtStartTs(): boolean {
    // DDL writes index entries without changing their rows. A retried prewrite fails on those above for_update_ts.
    const isSchemaUnchanged = this.#settings.schema().since <= (this.#transaction?.startTs ?? NO_TS);
    return isSchemaUnchanged && this.#statement.attempt === 1 && this.#statement.checkpoint !== undefined;
  }

  forUpdateTs(): ValueOrPromise<Ts> {
    if (this.#statement.forUpdateTs === undefined) {
      const { attempt, checkpoint, hasWaited } = this.#statement;
      const begunHere = attempt === 1 && checkpoint === undefined && !hasWaited ? this.#transaction : undefined;
      const ts = begunHere?.startTs ?? this.freshTs();
      const scope = this.#statement;
      scope.forUpdateTs = chain(ts, (ready) => (scope.lockedAt = this.#checkSchemaVersion(ready)));
    }
    return this.#statement.forUpdateTs as ValueOrPromise<Ts>;
  }

  #begin(): ValueOrPromise<Transaction> {
    return chain(this.freshTs(), (ts) => {
      if (this.#transaction !== undefined) return this.#transaction;
      const schema = this.#settings.schema();
      // The schema changed while the timestamp was being fetched, so the schema at that timestamp is unknown. Get a new
      // one.
      if (ts < schema.since) return this.#begin();
      const transaction = this.#storage.begin(ts, {
        mode: 'pessimistic',
        maxMemoryBytes: this.#settings.maxBytes,
        spill: this.#settings.spill,
        reads: this.#settings.reads(),
        features: this.#settings.features(),
        lockWaitTimeoutMs: this.#settings.lockWaitTimeoutMs,
        onLockWait: this.#settings.onLockWait,
        checkInterrupted: this.#checkInterrupted,
      });
      this.#transaction = transaction;
      this.#view.pinned = schema;
      this.#beginCheckpoint = transaction.checkpoint();
      return transaction;
    });
  }

  /** Ends a successful statement, and commits it in autocommit mode. Throws TransactionError. */
  finishStatement(): ValueOrPromise<void> {
    const { outer, canRetryCommit } = this.#statement;
    this.#statement.releaseReader();
    if (outer !== undefined) return undefined;
    // Range locks are rarely in the way, so an autocommit statement first leaves the check to its commit.
    const announced =
      canRetryCommit && this.claimsAtCommit ? undefined : this.#transaction?.ranges?.flushWriteIntents();
    if (!this.isAutocommit) return announced;
    return isPromise(announced) ? announced.then(() => this.#commitStatement()) : this.#commitStatement();
  }

  #commitStatement(): ValueOrPromise<void> {
    this.mode.forgetNext();
    if (this.#transaction === undefined) return this.#resetState();
    // Locks of a statement without writes protect nothing after it, so whether they were lost does not matter.
    if (this.#transaction.sizeBytes === 0) this.#transaction.ranges?.forgetSince(NO_TS);
    return this.#transaction.isDirty ? this.commit() : this.rollback();
  }

  /** Undoes a failed statement's changes. An explicit transaction stays open. */
  rollbackStatement(): ValueOrPromise<void> {
    this.#statement.releaseReader();
    if (this.isAutocommit) return this.rollback();
    this.#rollBackTo(this.#statementStart());
  }

  /** Undoes the statement's changes so that it can run again on newer data. */
  prepareRetry(): void {
    const { lockedAt } = this.#statement;
    if (lockedAt !== undefined) this.#transaction?.ranges?.forgetSince(lockedAt);
    this.#statement.attempt++;
    this.#statement.forUpdateTs = undefined;
    this.#statement.releaseReader();
    this.#rollBackTo(this.#statementStart());
  }

  #statementStart(): Checkpoint {
    return (this.#statement.checkpoint ?? this.#beginCheckpoint) as Checkpoint;
  }

  // ---- transactions ---------------------------------------------------------------------------------------------------

  /**
   * BEGIN. The caller has committed any open transaction. `snapshot` opens the read view now, and applies only in
   * REPEATABLE READ.
   */
  start(options: {
    readonly readOnly?: boolean | undefined;
    readonly snapshot: boolean;
    readonly past?: HistoricalRead | undefined;
  }): ValueOrPromise<void> {
    this.#isExplicitTransaction = true;
    this.mode.start(options.readOnly, options.past);
    if (options.snapshot && this.mode.past === undefined && this.mode.isolation === 'REPEATABLE-READ')
      return chain(this.#openReadView(), () => this.#pinSchemaAtSnapshot());
  }

  /** Pins the exact schema at the view's timestamp, including recent changes by other servers. */
  #pinSchemaAtSnapshot(): Promise<void> | undefined {
    const view = this.#view.reader;
    return this.#settings.followSchema(defined(this.viewTs, 'the read view is open'))?.then((schema) => {
      if (this.#view.reader === view) this.#view.pinned = schema;
    });
  }

  /** SET TRANSACTION without a scope, which applies to the next transaction. Throws error 1568 inside a transaction. */
  setNext(next: Partial<TransactionCharacteristics>): void {
    if (this.inTransaction) throw sqlErrors.cantChangeTxCharacteristics();
    this.mode.setNext(next);
  }

  /** Throws TransactionError; the transaction is over in any case. */
  commit(): ValueOrPromise<void> {
    if (this.pendingFormats !== undefined) return this.storePendingFormats().then(() => this.commit());
    const transaction = this.#transaction;
    this.#resetState();
    return transaction && this.committer.commit(transaction);
  }

  /** Call it before the transaction's rows can become visible. It rolls the transaction back if it fails. */
  async storePendingFormats(): Promise<void> {
    const formats = this.pendingFormats;
    this.pendingFormats = undefined;
    try {
      await formats?.store();
    } catch (error) {
      await this.rollback();
      throw error;
    }
  }

  deferVectorFormat(choice: PendingVectorFormat): boolean {
    if (this.isAutocommit || this.#transaction === undefined) return false;
    this.pendingFormats ??= new PendingFormats();
    this.pendingFormats.add(choice, this.#transaction.checkpoint());
    return true;
  }

  rollback(): ValueOrPromise<void> {
    const transaction = this.#transaction;
    this.#rowCounts?.undo();
    this.#resetState();
    return transaction && this.committer.rollback(transaction);
  }

  /** Rolls back because of an error that ends the transaction, such as a deadlock. */
  abort(cause: SqlError): ValueOrPromise<void> {
    this.lastAbortCause = cause;
    return this.rollback();
  }

  noteRowCount(statistics: RowCounts, tableId: number, rows: number): void {
    this.#rowCounts ??= new RowCountChanges();
    this.#rowCounts.note(statistics, tableId, rows);
  }

  noteTemporaryTable(change: 'created' | 'dropped'): void {
    if (this.isAutocommit) return;
    this.#temporaryTableChanges ??= new Set();
    this.#temporaryTableChanges.add(change);
  }

  /** Returns the warnings about what a rollback of the transaction leaves in place. */
  rollbackWarnings(): readonly SqlError[] {
    const changes = this.#temporaryTableChanges;
    return [
      ...(changes?.has('created') === true ? [sqlErrors.createdTemporaryTablesRemain()] : []),
      ...(changes?.has('dropped') === true ? [sqlErrors.droppedTemporaryTablesRemain()] : []),
    ];
  }

  /** Begins the next transaction like the one that just ended (AND CHAIN). */
  startChained(previous: TransactionCharacteristics): void {
    this.#isExplicitTransaction = true;
    this.mode.swapCharacteristics(previous);
  }

  #resetState(): void {
    this.#transaction = undefined;
    this.#view.close();
    this.#beginCheckpoint = undefined;
    this.#statement.checkpoint = undefined;
    this.#statement.releaseReader();
    this.#statement.forUpdateTs = undefined;
    this.mode.swapCharacteristics(undefined);
    this.#isExplicitTransaction = false;
    this.#hasReadWithoutTransaction = false;
    this.#temporaryTableChanges = undefined;
    this.#rowCounts = undefined;
    this.pendingFormats = undefined;
    this.savepoints.clear();
  }

  // ---- savepoints -----------------------------------------------------------------------------------------------------

  /** Outside a transaction a savepoint would end with its own statement, so none is kept. */
  savepoint(name: string): void {
    if (this.isAutocommit) return;
    const isAtStart =
      this.#transaction === undefined && !this.#hasReadWithoutTransaction && this.#statement.outer === undefined;
    const [checkpoint, rowCounts] = [this.#transaction?.checkpoint(), this.#rowCounts?.mark()];
    this.savepoints.add({ name, checkpoint, rowCounts, isAtStart });
  }

  /** Detaches the open transaction from the session, for XA PREPARE. */
  detach(): Transaction | undefined {
    const transaction = this.#transaction;
    this.#resetState();
    return transaction;
  }

  /** Attaches a detached transaction in order to commit or roll it back. No other may be open. */
  attach(transaction: Transaction | undefined): void {
    this.#isExplicitTransaction = true;
    this.#transaction = transaction;
  }

  /** Locks are kept, unless the savepoint precedes the transaction's first access to a table. Throws 1305. */
  rollbackToSavepoint(name: string): ValueOrPromise<void> {
    const savepoint = this.savepoints.returnTo(name);
    if (savepoint.isAtStart) return this.#rollBackStorageTransaction();
    this.#rowCounts?.undo(savepoint.rowCounts);
    this.#rollBackTo((savepoint.checkpoint ?? this.#beginCheckpoint) as Checkpoint);
  }

  /** Rolls the storage transaction back, while the session's transaction stays open. */
  #rollBackStorageTransaction(): ValueOrPromise<void> {
    const kept = [this.#isExplicitTransaction, this.inTransaction, this.#temporaryTableChanges] as const;
    const characteristics = this.mode.swapCharacteristics(undefined);
    const restoreSavepoints = this.savepoints.enterScope();
    const ended = this.rollback();
    restoreSavepoints();
    this.mode.swapCharacteristics(characteristics);
    [this.#isExplicitTransaction, this.#hasReadWithoutTransaction, this.#temporaryTableChanges] = kept;
    return ended;
  }
}
