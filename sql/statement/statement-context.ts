/**
 * The interfaces between the session (variables, transactions, prepared statements) and the code that plans and
 * executes statements: what a statement sees of its session, and what the session needs from a compiled statement.
 */

import type { Key, KeyRange, Ts, ValueOrPromise } from '../../base/index.ts';
import type {
  Batch,
  Collation,
  Datum,
  EvaluationContext,
  IndexInfo,
  Operator,
  SpillableRowBuffer,
  SqlWarning,
  TableInfo,
  TypedValue,
  VectorFormat,
  VectorInfo,
} from '../../engine/index.ts';
import type { Reader, Transaction } from '../../tikv-lite/index.ts';
import type { ChangeMetadata } from './binlog-metadata.ts';
import type { LiteralUse } from './literal-slots.ts';
import type { ProgramInfo } from './program-info.ts';
import type { ReplicatedStep } from './replica-progress.ts';
import type { PrivilegeRequirement } from './required-privileges.ts';
import type { OkResult, ResultColumn } from './result.ts';
import type { StatementAccess } from './statement-access.ts';
import type { PlanUsage, UsageRecorder } from './usage.ts';

export interface IndexedTable {
  readonly table: TableInfo;
  /** Returns the index entries of the row that is stored as `value` under `key`. */
  entriesOfRecord(key: Key, value: Uint8Array): ReadonlyMap<Key, Uint8Array>;
  /** Returns the record key of the row that has an entry of `index`. */
  recordKeyOfEntry(index: IndexInfo, key: Key, value: Uint8Array): Key;
}

/** The estimated row counts of tables. */
export interface RowCounts {
  add(tableId: number, rows: number): void;
}

/** The transaction as one statement sees it. It is opened lazily, so that a statement without tables costs nothing. */
export interface StatementTransaction {
  /** For consistent (non-locking) reads at the session's isolation level, with the transaction's own writes on top. */
  consistentReader(): ValueOrPromise<Reader>;
  /**
   * The timestamp of that reader once it is open, or undefined if it also includes uncommitted writes. Any source of
   * the committed data at this timestamp can replace the reader.
   */
  readonly committedReadTs?: Ts | undefined;
  /**
   * Divides what that reader sees into the committed data at a timestamp and the keys in `ranges` that the transaction has
   * written. Returns undefined if the reader locks, or if there are more than `maxKeys`.
   */
  snapshotWithWrittenKeys?(ranges: readonly KeyRange[], maxKeys: number): SnapshotWithWrittenKeys | undefined;
  /** Returns the transaction, and begins it if necessary. The session handles statement rollback and autocommit. */
  transactionForLocking(): ValueOrPromise<Transaction>;
  /** Like `transactionForLocking`, for writes and FOR UPDATE. Throws error 1792 in a read-only transaction. */
  transactionForWriting(): ValueOrPromise<Transaction>;
  /** Throws the same errors as `transactionForWriting`, for writes that bypass the transaction. */
  refuseWhenReadOnly(): void;
  /**
   * Declares that the statement changed the schema itself, and that its remaining work was planned for the latest one.
   */
  adoptCurrentSchemaVersion(): void;
  /** Records a change to a table's estimated row count, so that a rollback can undo it. */
  noteRowCount?(statistics: RowCounts, tableId: number, rows: number): void;
  /** Leaves the choice to the commit. Returns false under autocommit, where the statement stores it itself. */
  deferVectorFormat?(choice: PendingVectorFormat): boolean;
  /** Records a change that a rollback cannot undo, and so warns about. */
  noteTemporaryTable?(change: 'created' | 'dropped'): void;
  /** The timestamp that locking reads and writes of this attempt of the statement use; fresh per attempt. */
  forUpdateTs(): ValueOrPromise<Ts>;
  /** `forUpdateTs` would ask PD, and a statement that only locks keys may use the transaction's start_ts instead. */
  readonly mayLockAtStartTs?: boolean;
  /** The statement is certain to end by registering its write intents. */
  readonly sendsWriteIntents?: boolean;
  /** The statement waits for a table before it reads, so it must not read at the timestamp with which it began. */
  noteWait?(): void;
  /** The statement has written or deleted a row of a table with indexes, or has deleted an index entry of that row. */
  noteWrite?(table: IndexedTable, key: Key): void;
  /** Returns the latest committed value of a key. Use it only if `readsNewest` is true. */
  getLatest(key: Key): ValueOrPromise<Uint8Array | undefined>;
  /** True outside BEGIN … COMMIT with autocommit on: the statement is its own transaction (1PC, point get at latest). */
  readonly isAutocommit: boolean;
  /**
   * The statement is an autocommit statement on its first attempt, so uniqueness checks may be deferred to the commit.
   * If the commit finds a duplicate, the statement is retried and locks its keys first.
   */
  readonly claimsAtCommit?: boolean | undefined;
  /** The statement is an autocommit statement that reads the latest data, not a stale snapshot. */
  readonly readsNewest: boolean;
  readonly lockWaitTimeoutMs: number;
  /** Whether locking reads also lock ranges and missing keys, as in REPEATABLE READ and above. */
  readonly locksGaps: boolean;
  /** The statement takes shared locks on all that it reads, and so reads the newest rows. */
  readonly locksReads?: boolean | undefined;
  /** The number of the statement's attempt, from 1. */
  readonly attempt?: number | undefined;
  /** Returns a new timestamp. Absent if the statement must read at `forUpdateTs`; it then takes no range locks. */
  freshTs?(): ValueOrPromise<Ts>;
}

export interface SnapshotWithWrittenKeys {
  readonly ts: Ts;
  readonly writtenKeys: readonly Key[];
}

/** `Plan` belongs to the planner, and sessions only pass it on. */
export interface VectorSearchRequest<Plan = object> {
  readonly search: Plan;
  readonly parameters: readonly Datum[];
  readonly ts: Ts;
}

export interface AutoIncrementSettings {
  /** The value of insert_id, or 0 if it is not set. */
  readonly next: number | bigint;
  /** auto_increment_increment and auto_increment_offset. */
  readonly increment: number;
  readonly offset: number;
}

/** The explicit locks that a session holds. */
export interface ExplicitSessionLocks {
  /** The names of the session's table lock and backup lock, which let its own statements bypass them. */
  readonly name: string | undefined;
  readonly backupName: string | undefined;
  holdsTableLock(tableId: number): boolean;
}

/** The OLD and NEW rows of a trigger, where they exist. */
export interface TriggeredRow {
  readonly before: readonly Datum[] | undefined;
  readonly after: Datum[] | undefined;
}

export interface ReplicaReadRequest {
  readonly plan: ExecutablePlan;
  readonly ts: Ts;
  /** Reads the plan's other tables at `ts`. */
  readonly reader: Reader;
  /** Creates the operator that replaces the plan if the replicas fail before its first row. */
  onRowStore(): Promise<Operator>;
}

export interface StatementContext {
  /** The wait state for the process list, in MySQL's wording, or undefined while the statement is working. */
  stage: string | undefined;
  /** Operators that read table rows count them here. */
  /** The result's writer can send a `StoredBatch` without decoding it. */
  readonly acceptsStoredRows?: boolean;
  rowsExamined: number;
  bytesExamined: number;
  readonly usage: UsageRecorder;
  readonly evaluation: EvaluationContext;
  readonly transaction: StatementTransaction;
  readonly collationConnection: Collation;
  /** The session's explicit locks, such as those of LOCK TABLES. */
  readonly ownLocks?: ExplicitSessionLocks | undefined;
  /** The privileges with which the statement runs. */
  readonly access: StatementAccess;
  currentDatabase(): string | null;
  variable(name: string): TypedValue;
  /** Searches a vector index in the columnar replicas. The result is undefined if the table has to be scanned instead. */
  searchVectors?(request: VectorSearchRequest): Promise<readonly Batch[] | undefined> | undefined;
  /** Runs the query of a write on columnar replicas. Returns undefined if it cannot be sent to them. */
  readReplicas?(request: ReplicaReadRequest): Operator | undefined;
  /** The binlog metadata for the statement's row changes, or undefined if the binlog is disabled. */
  readonly changeNotes: ChangeMetadata | undefined;
  /** Set if a replication channel runs the statement. */
  readonly replicatedStep?: ReplicatedStep | undefined;
  /** The outermost enclosing statement, or this one. The binlog treats all their rows as one statement. */
  readonly outermost?:
    | { firstWrites?: object | undefined; readonly lockedTables?: readonly number[] | undefined }
    | undefined;
  warn(warning: SqlWarning): void;
  /** The number of warnings so far. */
  readonly warningCount: number;
  /** Returns the session's settings for AUTO_INCREMENT values. The call consumes the value of SET insert_id. */
  takeIdSettings(): AutoIncrementSettings;
  /** Sets the value of FOUND_ROWS(), if it differs from the number of rows returned. */
  noteFoundRows(rows: number): void;
  /**
   * Registers a function that undoes side effects other than row changes, if the statement is retried after it has
   * finished executing.
   */
  setRetryUndo(undo: () => void): void;
  /** Call it before changing a table. Throws error 1442 if an enclosing statement uses the table. */
  rejectIfUsedByOuterStatement(table: TableInfo): void;
  /** Calls a stored function, and rethrows its errors. */
  callFunction(program: ProgramInfo, args: readonly TypedValue[]): ValueOrPromise<Datum>;
  /** LOAD_FILE(). Returns null if the file cannot be read. */
  loadFile(name: Datum): ValueOrPromise<Uint8Array | null>;
  /** Runs the triggers in order. BEFORE triggers may change `row.after`. */
  fireTriggers(triggers: readonly ProgramInfo[], table: TableInfo, row: TriggeredRow): ValueOrPromise<void>;
}

/**
 * The schema changed between the planning of a statement and the moment at which it reads: nothing was read or written
 * yet, and the statement has to be planned again.
 */
export class SchemaChangedError extends Error {
  override readonly name = 'SchemaChangedError';
}

/** The result set of RETURNING. The session sends it once the statement has succeeded, and closes `rows` in any case. */
export interface ReturnedResult {
  readonly columns: readonly ResultColumn[];
  readonly rows: SpillableRowBuffer;
}

export type StatementOutcome =
  | { readonly kind: 'ok'; readonly result: OkResult; readonly returned?: ReturnedResult }
  /** The session opens, drains and closes `source`, and writes its batches. */
  | { readonly kind: 'rows'; readonly columns: readonly ResultColumn[]; readonly source: Operator };

/** Raises the warnings or errors that depend on the session or the parameters of one execution. */
export type PlanCheck = (context: StatementContext) => void;

/** A statement bound to a schema version; reusable for other parameter values of the same types. */
export interface ExecutablePlan {
  /** The result columns, or none if the statement returns no rows. It is the same array for each execution. */
  readonly columns: readonly ResultColumn[];
  /** False where the plan depends on something outside the cache key. */
  readonly cacheable: boolean;
  /** What the plan assumes about each literal that the plan cache has extracted. One without an entry is a constant. */
  readonly literalUses: readonly (LiteralUse | undefined)[];
  /** Whether an execution has started, so that a further one has taken the plan from a cache. */
  hasStarted?: boolean;
  /** DML that may be redone with a newer forUpdateTs after a write conflict in a pessimistic transaction. */
  readonly isWrite: boolean;
  /** The isolation levels at which a write takes shared locks on the rows that it only reads. */
  readonly locksReads?: 'always' | 'above-read-committed' | undefined;
  /** The ids of the tables that the plan reads from columnar replicas, if those are available. */
  readonly columnarTables?: readonly number[] | undefined;
  /** It writes temporary tables only, which a READ ONLY transaction allows. */
  readonly writesOwnOnly?: boolean | undefined;
  /** The required privileges. They are checked at each execution, because plans are shared. */
  readonly needs: readonly PrivilegeRequirement[];
  /** Called before each execution, in whichever process the plan then runs. */
  checks?: readonly PlanCheck[];
  /** The value of the MAX_EXECUTION_TIME hint, or undefined to use the session's limit. */
  readonly maxExecutionTimeMs?: number | undefined;
  /** A query with a LIMIT of its own. */
  readonly hasLimit?: boolean | undefined;
  /** A query, UPDATE or DELETE that reads all rows of a table without an index. */
  readonly readsWholeTable?: boolean | undefined;
  readonly usage?: PlanUsage | undefined;
  /** The query returns one row without a table. It does so even if it timed out while sleeping. */
  readonly isOneRow?: boolean | undefined;
  /** The ids of the stored tables that the statement names. Programs that it calls must not change them. */
  readonly namedTables?: ReadonlySet<number> | undefined;
  /**
   * The tables that the statement and its triggers and functions may write. Absent if it has no triggers or functions.
   */
  lockedTables?: readonly number[] | undefined;
  /** The definitions that the plan was made from. A plan without them is never reused. */
  dependencies?: PlanDependencies;
  /** The plan follows the hints of a plan binding. */
  isFromBinding?: boolean | undefined;
  /** Ids of the stored tables that a query reads at the transaction's snapshot. */
  readonly readTables?: readonly number[] | undefined;
  /**
   * Returns false if another plan may be better for these parameters or the current statistics. If absent, the plan
   * always fits.
   */
  fits?: ((parameters: readonly Datum[]) => boolean) | undefined;
  /** Returns true if the tables have changed so much that the plan fits no values. */
  isOutdated?: (() => boolean) | undefined;
  execute(context: StatementContext): ValueOrPromise<StatementOutcome>;
}

/** The definitions that the planner has looked up for a plan. See `schema/catalog/versions/plan-schema.ts`. */
export interface PlanDependencies {
  /** Returns whether the plan belongs to this planner and is valid for its latest schema. */
  areCurrent(planner: object): boolean;
  /** Returns whether a `CatalogSnapshot` of the same planner has the same definitions. */
  match(schema: { readonly version: number }): boolean;
}

export type StatementKind = EvaluationContext['statementKind'];

/** The format that a write has chosen for a VECTOR column that had none. */
export interface PendingVectorFormat {
  readonly database: string;
  readonly table: string;
  readonly column: string;
  readonly vector: VectorInfo;
  readonly format: VectorFormat;
  /** Stores the format in the table's definition, unless another transaction has done so. */
  store(): Promise<void>;
}
