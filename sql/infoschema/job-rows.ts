/** The rows of information_schema.DDL_JOBS, with TiDB's columns. */

import type { DdlJob } from '../schema/catalog/ddl-job.ts';
import { listJobs } from '../schema/catalog/job-list.ts';
import { localTime, type RowProviders, type VirtualContext, type VirtualRow } from './virtual-rows.ts';

/** The text of these jobs is the body of a stored program. */
const STORED_PROGRAM_JOB_PATTERN = / (procedure|function|trigger|event)$/;

async function ddlJobs(context: VirtualContext): Promise<VirtualRow[]> {
  const { access, evaluation } = context.statement;
  const jobs = await listJobs(context.server.storage);
  const seesAll = access.hasGlobalPrivilege('PROCESS', 'SUPER');
  const mayKnow = ({ database, table, type }: DdlJob): boolean => {
    if (seesAll) return true;
    if (STORED_PROGRAM_JOB_PATTERN.test(type)) return false;
    return table === '' ? access.seesDatabase(database) : access.seesTable(database, table);
  };
  /** The text defines the table or view, so it takes the privileges of SHOW CREATE TABLE or SHOW CREATE VIEW. */
  const mayRead = ({ database, table, type }: DdlJob): boolean => {
    if (seesAll) return true;
    const held = access.tablePrivileges(database, table);
    return type === 'create view' ? held.has('SHOW VIEW') : held.size > 0;
  };

  return jobs.filter(mayKnow).map((job) => ({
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
    QUERY: mayRead(job) ? job.query : null,
  }));
}

const SCHEMA_STATE_LABELS: Readonly<Partial<Record<DdlJob['schemaState'], string>>> = {
  'delete-only': 'delete only',
  'write-only': 'write only',
  'write-reorganization': 'write reorganization',
  'delete-reorganization': 'delete reorganization',
};

export const jobRows: RowProviders = { ddl_jobs: ddlJobs };
