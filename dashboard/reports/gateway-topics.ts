/**
 * The details that a gateway reports to the dashboard of any gateway: the state that its system tables show only for
 * itself. Each list is limited, because the reports travel through the KV store.
 */

import { withResource } from '../../base/index.ts';
import { type BackupRecord, openInternalSession, resultOf, type SqlLayer } from '../../sql/index.ts';
import type { BackupJob, BinlogReader, ColumnarJob } from './api.ts';
import { digestDetails, digestRanks, slowQueriesReport } from './statement-topics.ts';

/** The details that a process can add to its report, by topic. */
export type ReportProviders = Readonly<Record<string, (sinceMs: number, argument?: unknown) => unknown>>;

export interface JobsReport {
  /** Only those that the cluster has not stored, during an upgrade. */
  readonly backups: readonly Omit<BackupJob, 'gateway'>[];
  readonly columnar: readonly Omit<ColumnarJob, 'gateway'>[];
}

export type BinlogReadersReport = readonly Omit<BinlogReader, 'gateway'>[];

/**
 * Runs a query of system tables in an internal session. The query must name its columns after the fields of `Row`, and
 * give each the type of a string or a number.
 */
export async function systemRows<Row>({ sessions }: Pick<SqlLayer, 'sessions'>, query: string): Promise<Row[]> {
  const rows = await withResource(openInternalSession(sessions), (session) => resultOf(session, query));
  const plain = (value: unknown): unknown =>
    value === null || typeof value === 'string' ? value : Number(String(value));
  return rows.map((row) => Object.fromEntries(Object.entries(row).map(([name, value]) => [name, plain(value)])) as Row);
}

export function backupJobOf(record: BackupRecord): BackupJob {
  const { kind, server: gateway, target, state, progress, bytes, startedMs, finishedMs = null, message } = record;
  return { kind, gateway, target, state, progress, bytes, startedMs, finishedMs, message };
}

async function jobs(sql: SqlLayer): Promise<JobsReport> {
  const backups = (sql.context.backups?.unsharedJobs ?? []).map(backupJobOf);
  const columnar = await systemRows<JobsReport['columnar'][number]>(
    sql,
    `SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME) AS name, ORIGIN AS origin, AVAILABLE AS available, PROGRESS AS progress,
      MEMORY_BYTES + FILE_BYTES AS bytes FROM information_schema.COLUMNAR_COPIES WHERE ORIGIN <> 'NONE' ORDER BY 1 LIMIT 1000`,
  );
  return { backups, columnar };
}

function binlogReadersReport(sql: SqlLayer): Promise<BinlogReadersReport> {
  return systemRows(
    sql,
    `SELECT CONCAT(USER, '@', HOST) AS account, FILE AS file, POSITION AS position, BEHIND_BYTES AS lagBytes,
      BEHIND_SECONDS AS lagSeconds FROM information_schema.BINLOG_READERS ORDER BY BEHIND_SECONDS DESC LIMIT 1000`,
  );
}

/** Each SQL thread has its own summaries of statements. */
export function threadReportProviders(sql: SqlLayer): ReportProviders {
  return {
    'digest-ranks': (_, filter) => digestRanks(sql, filter as string),
    'digest-details': (_, wanted) => digestDetails(sql, wanted as Parameters<typeof digestDetails>[1]),
  };
}

export function gatewayReportProviders(sql: SqlLayer): ReportProviders {
  return {
    ...threadReportProviders(sql),
    'slow-queries': (_, filter) => slowQueriesReport(sql, filter as string),
    jobs: () => jobs(sql),
    readers: () => binlogReadersReport(sql),
  };
}
