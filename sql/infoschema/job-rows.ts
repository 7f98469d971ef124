/** The rows of information_schema.DDL_JOBS, with TiDB's columns and the error of a failed job. */

import { composeTs } from '../../base/index.ts';
import { DEFAULT_PARSER_MODE, holdsSecret, textForProcessList } from '../../parser/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';
import type { DdlJob } from '../schema/catalog/ddl-job.ts';
import { listJobs } from '../schema/catalog/job-list.ts';
import { oldestRecoverable } from '../schema/catalog/recycle-bin.ts';
import type { StatementAccess } from '../statement/statement-access.ts';
import { localTime, type RowProviders, type VirtualContext, type VirtualRow } from './virtual-rows.ts';

/** The text of these jobs is the body of a stored program. */
const STORED_PROGRAM_JOB_PATTERN = / (procedure|function|trigger|event)$/;

function seesObject(access: StatementAccess, { database, table, type }: DdlJob): boolean {
  if (STORED_PROGRAM_JOB_PATTERN.test(type)) return false;
  return table === '' ? access.seesDatabase(database) : access.seesTable(database, table);
}

/** The job of an object that is gone belongs to the past, and needs the privilege at its time too. */
async function visibleJobs({ catalog, server, statement }: VirtualContext, jobs: readonly DdlJob[]): Promise<DdlJob[]> {
  const oldest = await oldestRecoverable(server.storage);
  const visible: DdlJob[] = [];
  for (const job of jobs.filter((each) => seesObject(statement.access, each))) {
    const isInDatabase = catalog.database(job.database)?.info.id === job.databaseId;
    const exists = isInDatabase && (job.table === '' || catalog.table(job.database, job.table)?.id === job.tableId);
    const ts = composeTs(job.createMs, 0);
    const isCovered = exists || job.endMs === 0 || statement.access.hasGlobalPrivilege('SELECT');
    if (isCovered || (ts >= oldest && seesObject(await statement.access.at(ts), job))) visible.push(job);
  }
  return visible;
}

/** The error of a job may quote a row, so it needs SELECT on the table, both now and when the job began. */
export async function maySeeJobError(
  access: StatementAccess,
  storage: Storage,
  { database, table, createMs }: Pick<DdlJob, 'database' | 'table' | 'createMs'>,
): Promise<boolean> {
  if (!access.tablePrivileges(database, table).has('SELECT')) return false;
  if (access.hasGlobalPrivilege('SELECT')) return true;
  const ts = composeTs(createMs, 0);
  return (
    ts >= (await oldestRecoverable(storage)) && (await access.at(ts)).tablePrivileges(database, table).has('SELECT')
  );
}

async function ddlJobs(context: VirtualContext): Promise<VirtualRow[]> {
  const { access, evaluation } = context.statement;
  const jobs = await listJobs(context.server.storage);
  const seesAll = access.hasGlobalPrivilege('PROCESS', 'SUPER');
  /** The text defines the table or view, so it takes the privileges of SHOW CREATE TABLE or SHOW CREATE VIEW. */
  const mayRead = ({ database, table, type }: DdlJob): boolean => {
    if (seesAll) return true;
    const held = access.tablePrivileges(database, table);
    return type === 'create view' ? held.has('SHOW VIEW') : held.size > 0;
  };

  const visible = seesAll ? jobs : await visibleJobs(context, jobs);
  const messages = new Map<DdlJob, string>();
  for (const job of context.selected.has('ERROR_MESSAGE') ? visible : []) {
    if (job.error === undefined || holdsSecret(job.query)) continue;
    if (await maySeeJobError(access, context.server.storage, job)) messages.set(job, job.error.message);
  }
  return visible.map((job) => ({
    JOB_ID: job.id,
    DB_NAME: job.database,
    TABLE_NAME: job.table,
    JOB_TYPE: job.type,
    SCHEMA_STATE: SCHEMA_STATE_LABELS[job.schemaState] ?? job.schemaState,
    SCHEMA_ID: job.databaseId,
    TABLE_ID: job.tableId,
    ROW_COUNT: job.rowCount,
    CREATE_TIME: localTime(job.createMs, evaluation.timeZone),
    START_TIME: localTime(job.startMs, evaluation.timeZone),
    END_TIME: localTime(job.endMs, evaluation.timeZone),
    STATE: job.state,
    QUERY: mayRead(job) ? textForProcessList(job.query, DEFAULT_PARSER_MODE) : null,
    ERROR_CODE: job.error?.errno ?? null,
    ERROR_MESSAGE: messages.get(job) ?? null,
  }));
}

const SCHEMA_STATE_LABELS: Readonly<Partial<Record<DdlJob['schemaState'], string>>> = {
  'delete-only': 'delete only',
  'write-only': 'write only',
  'write-reorganization': 'write reorganization',
  'delete-reorganization': 'delete reorganization',
};

export const jobRows: RowProviders = { ddl_jobs: ddlJobs };
