/** TiDB's ADMIN statements, including ADMIN SHOW DDL [JOBS] and ADMIN CANCEL DDL JOBS. */

import { fieldTypes, sqlErrors } from '../../../engine/index.ts';
import type { AdminStatement } from '../../../parser/index.ts';
import { cancelJob, runningJobsOf } from '../../schema/catalog/job-list.ts';
import type { SessionWith } from '../state/session.ts';
import type { CommandResult } from './command.ts';
import { explainSchedule } from './placement.ts';
import { resultColumn, textColumn } from './rows.ts';
import { adminCheck, adminChecksum } from './table-checks.ts';

const DEFAULT_SHOWN_DDL_JOBS = 10;
const TEXT_COLUMN_LENGTH = 256;
const QUERY_COLUMN_LENGTH = 65535;
const JOB_COLUMNS = [
  'JOB_ID',
  'DB_NAME',
  'TABLE_NAME',
  'JOB_TYPE',
  'SCHEMA_STATE',
  'SCHEMA_ID',
  'TABLE_ID',
  'ROW_COUNT',
  'CREATE_TIME',
  'START_TIME',
  'END_TIME',
  'STATE',
].join(', ');

const CANCEL_COLUMNS = [textColumn('JOB_ID', 64), textColumn('RESULT', TEXT_COLUMN_LENGTH)];

const OVERVIEW_COLUMNS = [
  resultColumn('SCHEMA_VER', fieldTypes.bigint()),
  textColumn('OWNER_ID', 64),
  textColumn('OWNER_ADDRESS', TEXT_COLUMN_LENGTH),
  textColumn('RUNNING_JOBS', TEXT_COLUMN_LENGTH),
  textColumn('SELF_ID', 64),
  textColumn('QUERY', QUERY_COLUMN_LENGTH),
];

export async function runAdmin(
  session: SessionWith<'cluster' | 'gateways'>,
  { action }: AdminStatement,
  source: Buffer,
): Promise<CommandResult | undefined> {
  switch (action.kind) {
    case 'show-ddl-jobs': {
      const { where, limit = DEFAULT_SHOWN_DDL_JOBS } = action;
      const condition = where === undefined ? '' : ` WHERE ${source.toString('utf8', where.start, where.end)}`;
      const running = "STATE IN ('synced', 'cancelled', 'rollback done')";
      const text = `SELECT ${JOB_COLUMNS} FROM information_schema.DDL_JOBS${condition} ORDER BY ${running}, JOB_ID DESC LIMIT ${limit}`;
      return { query: text };
    }
    case 'show-ddl':
      return showOverview(session);
    case 'cancel-ddl-jobs': {
      const rows: string[][] = [];
      for (const id of action.jobIds) rows.push([String(id), await cancelJob(session.server.storage, id)]);
      return { columns: CANCEL_COLUMNS, rows };
    }
    case 'check-table':
      await adminCheck(session, action.tables);
      return undefined;
    case 'checksum-table':
      return adminChecksum(session, action.tables);
    case 'why':
      return explainSchedule(session, action);
    default:
      throw sqlErrors.notSupportedYet(`ADMIN ${action.kind.replaceAll('-', ' ').toUpperCase()}`);
  }
}

/**
 * ADMIN SHOW DDL. There is no single DDL owner, because each gateway runs its own clients' statements. The owner shown
 * is that of the oldest job, or this gateway.
 */
async function showOverview(session: SessionWith<'gateways'>): Promise<CommandResult> {
  const { storage, gateways } = session.server;
  const jobs = await runningJobsOf(storage);
  const { ownId: self, ownerAddress } = await gateways.locateOwner(jobs[0]?.owner);
  const owner = jobs[0]?.owner ?? self;
  const described = jobs.map(
    ({ id, type, state, rowCount }) => `ID:${id}, Type:${type}, State:${state}, RowCount:${rowCount}`,
  );
  const queries = jobs.map(({ query }) => query);
  const row = [session.planner.schema().version, owner, ownerAddress, described.join('; '), self, queries.join('\n')];
  return { columns: OVERVIEW_COLUMNS, rows: [row] };
}
