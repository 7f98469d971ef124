/**
 * The stored record of a DDL job: the original statement, its session settings, and its state. The record commits
 * atomically with the schema change. Job types and states use TiDB's names.
 */

import type { TableId } from '../../../base/index.ts';
import type { SchemaState } from '../../../engine/index.ts';
import type { ReplicatedStep } from '../../statement/replica-progress.ts';

export type JobState = 'queueing' | 'running' | 'cancelling' | 'rollingback' | 'synced' | 'cancelled' | 'rollback done';

/** The checkpoint from which a job can be resumed. */
export interface JobWork {
  readonly kind: 'index' | 'copy';
  /** The table definition before the change, in its stored form. */
  readonly before: unknown;
  /** For a migration, the new definition in its stored form. Other jobs derive it from their statement again. */
  readonly draft?: string | undefined;
  /** Rows below this key (in hex) have been processed. */
  readonly position?: string | undefined;
  /** The ids of the shadow table and of the change log, which lists the rows modified during the copy. */
  readonly copyId?: TableId | undefined;
  readonly notesId?: TableId | undefined;
  /** The ids of the copy's other new key ranges, which are those of partitions. */
  readonly partitionIds?: readonly TableId[] | undefined;
  /** The id of the map from old to new row handles, unless the new ones follow from the old. */
  readonly handlesId?: TableId | undefined;
  /** The copy's pages of rows are not written atomically, so it cannot be continued in the same key ranges. */
  readonly isIngested?: boolean | undefined;
  /** The format of the string keys that the job writes. A job in another one than the current is not resumed. */
  readonly keyFormat?: number | undefined;
}

/** Describes the updates that give a replica's rows their values after an ALTER TABLE. */
export interface LoggedUpdates {
  /** The ids of the columns that are NULL before the updates, and of those that have their type's implicit default. */
  readonly nullColumns: readonly number[];
  readonly zeroColumns: readonly number[];
  /** The statements that follow the updates. */
  readonly closing: readonly string[];
}

/** What the binlog contains instead of a statement that a MySQL replica could not run as written. */
export interface BinlogRewrite {
  /** Empty if the statement has no effect on a replica. */
  readonly statements: readonly string[];
  /** All rows of the table follow as row events. Without `updates`, they are inserts into an empty table. */
  readonly hasRows?: boolean | undefined;
  readonly updates?: LoggedUpdates | undefined;
  /** The result depends on the session's time zone and on the statement's exact time. */
  readonly usesClock?: boolean | undefined;
  /** MySQL copies TIMESTAMP values or defaults. In UTC, which has no repeated hour, it keeps them all. */
  readonly prefersUtc?: boolean | undefined;
  /** The rows were copied as a MySQL source copied them, and whatever applies this binlog must do the same. */
  readonly copiesAsMysql?: boolean | undefined;
  /** MySQL accepts the statements only with foreign_key_checks off. */
  readonly skipsForeignKeys?: boolean | undefined;
  /** The sql_mode for the statements, where it is not the session's. */
  readonly sqlMode?: string | undefined;
  /** The account, as `user@host`, that a replica uses for CURRENT_USER. */
  readonly invoker?: string | undefined;
}

export interface DdlJob {
  readonly id: number;
  /** 'add index', 'create table' … */
  readonly type: string;
  readonly state: JobState;
  readonly schemaState: SchemaState;
  readonly databaseId: number;
  readonly database: string;
  /** 0 and '' for changes of databases. */
  readonly tableId: number;
  readonly table: string;
  readonly query: string;
  /** If absent, `query` is logged. */
  readonly logged?: BinlogRewrite | undefined;
  /** The system variables that affect the statement's meaning, by name. They include `database` and `timestamp`. */
  readonly session: Readonly<Record<string, string | number | null>>;
  /** The last schema version before the job, and the latest version that the job created. */
  readonly versionBefore: number;
  readonly versionAfter: number;
  readonly rowCount: number;
  readonly error?: { readonly errno: number; readonly message: string } | undefined;
  /** Unix times in milliseconds. `endMs` is 0 until the job ends. */
  readonly createMs: number;
  readonly startMs: number;
  readonly endMs: number;
  /** The id of the gateway that runs the job. */
  readonly owner: string;
  /** Set when a gateway takes the job over. Together with `owner`, it is the job's `JobLease`. */
  readonly epoch?: string | undefined;
  /** The connection that issued the statement. */
  readonly connectionId: number;
  /** Present if a replication channel runs the statement. Its position moves when the job succeeds. */
  readonly replicated?: ReplicatedStep | undefined;
  /** Present while a multi-step job is running. */
  readonly work?: JobWork | undefined;
}

export function hasEnded({ state }: Pick<DdlJob, 'state'>): boolean {
  return state === 'synced' || state === 'cancelled' || state === 'rollback done';
}
