/** The views about tables, jobs and replication. Each covers all gateways. */

import { sum } from '../../base/index.ts';
import { type SqlLayer, tablesById } from '../../sql/index.ts';
import type * as api from '../reports/api.ts';
import { type BinlogReadersReport, backupJobOf, type JobsReport, systemRows } from '../reports/gateway-topics.ts';
import { cutText } from '../reports/lists.ts';
import { gatewayDetails } from './member-reports.ts';

const MAX_DDL_CHARACTERS = 4096;

const DDL_JOBS_SQL = `SELECT JOB_ID AS id, CONCAT_WS('.', j.DB_NAME, NULLIF(j.TABLE_NAME, '')) AS name,
  j.DB_NAME AS \`database\`, j.TABLE_NAME AS \`table\`, JOB_TYPE AS type, STATE AS state,
  SCHEMA_STATE AS schemaState, ROW_COUNT AS rowsDone, TABLE_ID AS tableId, UNIX_TIMESTAMP(START_TIME) * 1000 AS startedMs,
  UNIX_TIMESTAMP(END_TIME) * 1000 AS finishedMs, UNIX_TIMESTAMP(CREATE_TIME) * 1000 AS createMs, QUERY AS statement,
  ERROR_CODE AS errno, ERROR_MESSAGE AS message
  FROM information_schema.DDL_JOBS j ORDER BY END_TIME IS NULL DESC, JOB_ID DESC LIMIT 30`;

const REPLICATION_CHANNELS_SQL = `SELECT CHANNEL_NAME AS name, CONCAT(HOST, ':', PORT) AS source,
  CAST(r.SERVICE_STATE AS CHAR) AS receiver, CAST(a.SERVICE_STATE AS CHAR) AS applier,
  IF(YEAR(APPLYING_TRANSACTION_IMMEDIATE_COMMIT_TIMESTAMP) > 0,
    TIMESTAMPDIFF(SECOND, APPLYING_TRANSACTION_IMMEDIATE_COMMIT_TIMESTAMP, NOW()),
    IF(r.SERVICE_STATE = 'ON' AND a.SERVICE_STATE = 'ON', 0, NULL)) AS lagSeconds,
  CONCAT_WS(' ', NULLIF(a.LAST_ERROR_MESSAGE, ''), NULLIF(r.LAST_ERROR_MESSAGE, '')) AS error
  FROM performance_schema.replication_connection_configuration
  JOIN performance_schema.replication_connection_status r USING (CHANNEL_NAME)
  JOIN performance_schema.replication_applier_status_by_worker a USING (CHANNEL_NAME) ORDER BY CHANNEL_NAME`;

/** Has the figures of information_schema.TABLES, but a query of it takes too long with many tables. */
export async function tableSizes({ catalog, context }: SqlLayer): Promise<readonly api.TableSize[]> {
  return [...tablesById(catalog.snapshot()).values()].flatMap(({ database, info }) => {
    if (info.view !== undefined) return [];
    const { rows, dataBytes, indexBytes } = context.sharedPlanner.statistics.summary(info);
    const indexes = info.indexes.filter(({ state }) => state === 'public');
    return { database, name: info.name, rows, bytes: dataBytes + sum(indexes.map(indexBytes)) };
  });
}

async function binlogBackup({ context }: SqlLayer): Promise<api.BinlogBackup | null> {
  const status = await context.backups?.logStatus();
  if (status === undefined) return null;
  const { target, message, state, gap, lagSeconds, schedule } = status;
  const wallTime = (ms: number | undefined): number | null =>
    ms === undefined ? null : ms - context.clockHistory.skew.largeSkewMs;
  return {
    target,
    message,
    state: state === 'shipping' && gap !== undefined ? 'broken' : state,
    lagSeconds,
    restorableMs: wallTime(status.restorableMs),
    lastBackupMs: wallTime(status.lastBackupMs),
    nextBackupMs: wallTime(status.nextBackupMs),
    intervalMs: schedule?.intervalMs ?? null,
    retentionMs: schedule?.retentionMs ?? null,
  };
}

type PlacedDdlJob = api.DdlJob & { readonly database: string; readonly table: string; readonly createMs: number };

export interface JobsOfAll extends api.Jobs {
  readonly ddl: readonly PlacedDdlJob[];
}

export async function jobs(sql: SqlLayer): Promise<JobsOfAll> {
  const [ddl, { reports }, known = []] = await Promise.all([
    systemRows<Omit<PlacedDdlJob, 'rows'> & { readonly tableId: number }>(sql, DDL_JOBS_SQL),
    gatewayDetails<JobsReport>(sql.context, 'jobs'),
    sql.context.backups?.jobs(),
  ]);
  const unshared = reports
    .filter(([gateway]) => gateway !== sql.context.address)
    .flatMap(([gateway, report]) => report.backups.map((job) => ({ ...job, gateway })));
  const backups = [...known.map(backupJobOf), ...unshared];
  const columnar = reports.flatMap(([gateway, report]) => report.columnar.map((job) => ({ ...job, gateway })));
  return {
    ddl: ddl.map(({ tableId, ...job }) => ({
      ...job,
      statement: job.statement && cutText(job.statement, MAX_DDL_CHARACTERS),
      rows: sql.catalog.statistics.rows(tableId) ?? null,
    })),
    backups: backups.sort((a, b) => b.startedMs - a.startedMs),
    binlogBackup: await binlogBackup(sql),
    columnar: columnar.sort((a, b) => a.name.localeCompare(b.name) || a.gateway.localeCompare(b.gateway)),
  };
}

export async function replication(sql: SqlLayer): Promise<api.Replication> {
  const [channels, { reports }] = await Promise.all([
    systemRows<api.Channel>(sql, REPLICATION_CHANNELS_SQL),
    gatewayDetails<BinlogReadersReport>(sql.context, 'readers'),
  ]);
  return {
    channels,
    readers: reports.flatMap(([gateway, readers]) => readers.map((reader) => ({ ...reader, gateway }))),
  };
}
