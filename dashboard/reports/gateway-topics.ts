/**
 * The details that a gateway reports to the dashboard of any gateway: the state that its system tables show only for
 * itself. Each list is limited, because the reports travel through the KV store.
 */

import { withResource } from '../../base/index.ts';
import { type BackupRecord, openInternalSession, resultOf, type SqlLayer } from '../../sql/index.ts';
import type { BackupJob, BinlogReader, ColumnarJob, FailedStatement, Statements } from './api.ts';

export const MAX_DIGESTS = 100;
export const MAX_FAILURES = 50;
const MAX_TEXT_CHARACTERS = 1024;

/** The details that a process can add to its report, by topic. */
export type ReportProviders = Readonly<Record<string, (sinceMs: number) => unknown>>;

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

function statements({ context: { summaries } }: SqlLayer): Statements {
  const all = summaries.all();
  const busiest = all.toSorted((a, b) => b.totalMs - a.totalMs).slice(0, MAX_DIGESTS);
  const digests = busiest.map((summary) => ({
    database: summary.schema,
    text: summary.text?.slice(0, MAX_TEXT_CHARACTERS) ?? null,
    sample: summary.sample,
    count: summary.count,
    errors: summary.errors,
    totalMs: summary.totalMs,
    maxMs: summary.mostMs,
    p99Ms: summary.quantileMs(0.99),
    rowsExamined: summary.rowsExamined,
    rowsSent: summary.rowsSent,
    rowsAffected: summary.rowsAffected,
    fullScans: summary.scans,
    lastSeenMs: summaries.toEpochMs(summary.lastMs),
  }));
  const failures = all.flatMap(({ schema, text, errors, lastFailure }): FailedStatement[] => {
    if (lastFailure === undefined) return [];
    const { errno, message, sample, atMs } = lastFailure;
    const digest = text?.slice(0, MAX_TEXT_CHARACTERS) ?? null;
    return [
      { database: schema, digest, statement: sample, errno, message, count: errors, atMs: summaries.toEpochMs(atMs) },
    ];
  });
  return { digests, failures: failures.sort((a, b) => b.atMs - a.atMs).slice(0, MAX_FAILURES) };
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
      MEMORY_BYTES + FILE_BYTES AS bytes FROM information_schema.COLUMNAR_COPIES WHERE ORIGIN <> 'NONE' ORDER BY 1 LIMIT 100`,
  );
  return { backups, columnar };
}

function binlogReadersReport(sql: SqlLayer): Promise<BinlogReadersReport> {
  return systemRows(
    sql,
    `SELECT CONCAT(USER, '@', HOST) AS account, FILE AS file, POSITION AS position, BEHIND_BYTES AS lagBytes,
      BEHIND_SECONDS AS lagSeconds FROM information_schema.BINLOG_READERS ORDER BY BEHIND_SECONDS DESC LIMIT 100`,
  );
}

export function gatewayReportProviders(sql: SqlLayer): ReportProviders {
  return { statements: () => statements(sql), jobs: () => jobs(sql), readers: () => binlogReadersReport(sql) };
}
