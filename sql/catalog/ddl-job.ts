/**
 * A schema change as the KV remembers it: the statement as it was written, what it was understood under, what became of it.
 * The record commits with the change of the schema. Names of types and states are TiDB's.
 */

import type { TableId } from '../../base/index.ts';
import type { SchemaState } from '../../engine/index.ts';

export type JobState = 'queueing' | 'running' | 'cancelling' | 'rollingback' | 'synced' | 'cancelled' | 'rollback done';

/** What whoever goes on with a job has to know beyond the schema. */
export interface JobWork {
  readonly kind: 'index' | 'copy';
  /** The table before the change, as it is stored. */
  readonly before: unknown;
  /** Records below this key (in hex) are done. */
  readonly position?: string | undefined;
  /** The key range that the rows are copied to, and the one for notes of rows that changed meanwhile. */
  readonly copyId?: TableId | undefined;
  readonly notesId?: TableId | undefined;
  /** Where the handles of copied rows are found by their old ones, when they change. */
  readonly handlesId?: TableId | undefined;
}

/** What the binlog has in place of a statement that a MySQL replica could not run as it was written. */
export interface LoggedForm {
  /** Empty where the statement means nothing to a replica. */
  readonly statements: readonly string[];
  /** The statements leave the table empty, and all of its rows follow as row events. */
  readonly hasRows?: boolean | undefined;
  /** The result depends on the session's time zone and on the statement's exact time. */
  readonly usesClock?: boolean | undefined;
  /** The sql_mode for the statements, where it is not the session's. */
  readonly sqlMode?: string | undefined;
  /** The account, as `user@host`, that stands for the current user on a replica. */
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
  /** Absent: the binlog has `query`. */
  readonly logged?: LoggedForm | undefined;
  /** By name: the system variables that the statement's meaning depends on, `database` and `timestamp` among them. */
  readonly session: Readonly<Record<string, string | number | null>>;
  /** Schema versions: the last one without anything of the change, the newest one with it. */
  readonly versionBefore: number;
  readonly versionAfter: number;
  readonly rowCount: number;
  readonly error?: { readonly errno: number; readonly message: string } | undefined;
  /** Milliseconds since the epoch; 0 before it ended. */
  readonly createMs: number;
  readonly startMs: number;
  readonly endMs: number;
  /** The gateway that works at it. */
  readonly owner: string;
  /** Whose statement it is. */
  readonly connectionId: number;
  /** Of a job that takes more than one change, until it has ended. */
  readonly work?: JobWork | undefined;
}

export function encodeJob(job: DdlJob): Buffer {
  return Buffer.from(JSON.stringify(job));
}

export function decodeJob(value: Uint8Array): DdlJob {
  return JSON.parse(Buffer.from(value).toString()) as DdlJob;
}

export function hasEnded({ state }: Pick<DdlJob, 'state'>): boolean {
  return state === 'synced' || state === 'cancelled' || state === 'rollback done';
}
