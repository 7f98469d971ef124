/**
 * What a statement sees of its session, and what the session needs of a compiled statement: the seam between
 * `sql/session` (variables, transactions, prepared statements) and `sql/planner`, `sql/executor`, `sql/ddl`.
 */

import type { Key, Ts, ValueOrPromise } from '../../base/index.ts';
import type {
  Collation,
  Datum,
  EvaluationContext,
  Operator,
  SqlWarning,
  TableInfo,
  TypedValue,
} from '../../engine/index.ts';
import type { Reader, Transaction } from '../../tikv-lite/index.ts';
import type { ChangeNotes } from './binlog-metadata.ts';
import type { InnerStatements } from './inner-statements.ts';
import type { ProgramInfo } from './program-info.ts';
import type { Need } from './required-privileges.ts';
import type { OkResult, ResultColumn } from './result.ts';
import type { StatementAccess } from './statement-access.ts';

export interface IndexedTable {
  /** Returns the index entries of the row that is stored as `value` under `key`. */
  entriesOfRecord(key: Key, value: Uint8Array): ReadonlyMap<Key, Uint8Array>;
}

/** The transaction as one statement sees it; opened lazily, so that a statement without tables costs nothing. */
export interface StatementTransaction {
  /** For consistent (non-locking) reads at the session's isolation level, with the transaction's own writes on top. */
  consistentReader(): ValueOrPromise<Reader>;
  /**
   * The timestamp at which that reader reads, once it is there; undefined where it also shows what the transaction has
   * written. Who has the committed data of that time can answer instead of it.
   */
  readonly committedReadTs?: Ts | undefined;
  /** The transaction, begun if need be; statement rollback and autocommit are the session's business. */
  lockable(): ValueOrPromise<Transaction>;
  /** The same for writes and locks of FOR UPDATE. Throws 1792 in a read-only transaction. */
  writable(): ValueOrPromise<Transaction>;
  /** The same errors for what is written past the transaction. */
  refuseWhenReadOnly(): void;
  /** The statement changed the schema itself: what it goes on to do was planned for the newest one. */
  acceptSchema(): void;
  /** The timestamp that locking reads and writes of this attempt of the statement use; fresh per attempt. */
  forUpdateTs(): ValueOrPromise<Ts>;
  /** The statement waits for a table before it reads, so it must not read at the timestamp with which it began. */
  noteWait?(): void;
  /** The statement has written or deleted a row of a table with indexes. */
  noteWrite?(table: IndexedTable, recordKey: Key): void;
  /** The newest committed value of a key; only where `readsNewest`. */
  getLatest(key: Key): ValueOrPromise<Uint8Array | undefined>;
  /** True outside BEGIN … COMMIT with autocommit on: the statement is its own transaction (1PC, point get at latest). */
  readonly isAutocommit: boolean;
  /**
   * The statement is its own transaction and runs for the first time, so its commit may find out whether the keys that it
   * takes are free: should one not be, the statement runs again and locks them first.
   */
  readonly claimsAtCommit?: boolean | undefined;
  /** The statement is its own transaction and reads the newest data, not those of a chosen time. */
  readonly readsNewest: boolean;
  readonly lockWaitTimeoutMs: number;
  /** A locking read of a key that does not exist keeps others from inserting it: from REPEATABLE READ on. */
  readonly locksMissingKeys: boolean;
}

export interface IdSettings {
  /** insert_id; 0 for none. */
  readonly next: number | bigint;
  /** auto_increment_increment and auto_increment_offset. */
  readonly increment: number;
  readonly offset: number;
}

/** What a session keeps others away from. */
export interface OwnLocks {
  /** Names the lock on its tables, and the one on the whole schema: what the session does itself passes them. */
  readonly name: string | undefined;
  readonly backupName: string | undefined;
  covers(tableId: number): boolean;
}

/** A row as triggers see it: OLD and NEW, where there are such. */
export interface TriggeredRow {
  readonly before: readonly Datum[] | undefined;
  readonly after: Datum[] | undefined;
}

export interface StatementContext {
  /** What it waits for, in the words of MySQL's process list; undefined while it works. */
  stage: string | undefined;
  /** Whoever reads rows of tables for it counts them here. */
  rowsExamined: number;
  bytesExamined: number;
  readonly evaluation: EvaluationContext;
  readonly transaction: StatementTransaction;
  readonly collationConnection: Collation;
  /** What its session has locked with LOCK TABLES and its like. */
  readonly ownLocks?: OwnLocks | undefined;
  /** What whoever runs it may do and see. */
  readonly access: StatementAccess;
  currentDatabase(): string | null;
  variable(name: string): TypedValue;
  /** What the binlog is told with its changes of rows; undefined where it hears of none. */
  readonly changeNotes: ChangeNotes | undefined;
  /** The statement that it runs inside of, if any, else itself: to the binlog their rows are those of one. */
  readonly outermost?:
    | { firstWrites?: object | undefined; readonly lockedTables?: readonly number[] | undefined }
    | undefined;
  warn(warning: SqlWarning): void;
  /** Given so far. */
  readonly warningCount: number;
  /** What the session says about the next AUTO_INCREMENT values. Asking uses up what SET insert_id said. */
  takeIdSettings(): IdSettings;
  /** What FOUND_ROWS() is to answer after the statement, where that is not the number of its rows. */
  noteFoundRows(rows: number): void;
  /** Called once should the statement have to run again after it has answered: takes back what it did beside its rows. */
  whenRedone(undo: () => void): void;
  /** The statement is about to change the table. Throws 1442 where a statement around this one names it. */
  refuseNamedOutside(table: TableInfo): void;
  /** Throws what the function throws. */
  callFunction(program: ProgramInfo, args: readonly TypedValue[]): ValueOrPromise<Datum>;
  /** LOAD_FILE(): null for a file that cannot be had. */
  loadFile(name: Datum): ValueOrPromise<Uint8Array | null>;
  /** One after the other. BEFORE triggers may change `row.after`. */
  fireTriggers(triggers: readonly ProgramInfo[], table: TableInfo, row: TriggeredRow): ValueOrPromise<void>;
  /** Runs statements inside this one until `body` is over. */
  inside<T>(body: (statements: InnerStatements) => ValueOrPromise<T>): ValueOrPromise<T>;
}

/**
 * The schema changed between the planning of a statement and the moment at which it reads: nothing was read or written
 * yet, and the statement has to be planned again.
 */
export class SchemaMoved extends Error {
  override readonly name = 'SchemaMoved';
}

export type StatementOutcome =
  | { readonly kind: 'ok'; readonly result: OkResult }
  /** The session opens, drains and closes `source`, and writes its batches. */
  | { readonly kind: 'rows'; readonly columns: readonly ResultColumn[]; readonly source: Operator };

/** A statement bound to a schema version; reusable for other parameter values of the same types. */
export interface ExecutablePlan {
  /** Empty when it answers no rows. The same array for each execution. */
  readonly columns: readonly ResultColumn[];
  /** False where the plan depends on something outside the cache key. */
  readonly cacheable: boolean;
  /** Literal slots whose values shaped the plan: a cached plan holds only for the same values in them. */
  readonly fixedSlots: readonly number[];
  /** DML that may be redone with a newer forUpdateTs after a write conflict in a pessimistic transaction. */
  readonly isWrite: boolean;
  /** It writes temporary tables only, which a READ ONLY transaction allows. */
  readonly writesOwnOnly?: boolean | undefined;
  /** What somebody who executes it must be allowed to do; checked at each execution, since plans are shared. */
  readonly needs: readonly Need[];
  /** As the query's own hint has it; undefined: as the session has it. */
  readonly maxExecutionTimeMs?: number | undefined;
  /** A query with a LIMIT of its own. */
  readonly hasLimit?: boolean | undefined;
  /** A query that reads all rows of a table without an index. */
  readonly readsWholeTable?: boolean | undefined;
  /** One row without a table: answered also where its time was up while it slept. */
  readonly isOneRow?: boolean | undefined;
  /** Ids of the stored tables that the statement names: programs that it calls change none of them. */
  readonly namedTables?: ReadonlySet<number> | undefined;
  /** What the statement and its triggers and functions may write (`planner/locked-tables.ts`); absent where it has none of these. */
  lockedTables?: readonly number[] | undefined;
  /** Ids of the stored tables that a query reads at the transaction's snapshot. */
  readonly readTables?: readonly number[] | undefined;
  /** False where another plan may be better for these parameters, or in the tables as they have become. Absent: it never is. */
  fits?: ((parameters: readonly Datum[]) => boolean) | undefined;
  /** The tables have become others: it does not fit any values. */
  isOutdated?: (() => boolean) | undefined;
  execute(context: StatementContext): ValueOrPromise<StatementOutcome>;
}

export type StatementKind = EvaluationContext['statementKind'];
