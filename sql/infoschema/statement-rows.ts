/**
 * The statement digest tables: performance_schema's summary by digest, TiDB's statement summaries, and the errors of
 * each digest. They cover the time since each server started.
 */

import { createHash } from 'node:crypto';
import { capitalized, chain } from '../../base/index.ts';
import type { DateTime } from '../../engine/index.ts';
import { maySeeStatementSamples } from '../schema/privilege/system-tables.ts';
import type { StatementTotals } from '../session/monitoring/account-activity.ts';
import type { StatementWork } from '../session/monitoring/session-usage.ts';
import type { StatementSummary } from '../session/monitoring/statement-summaries.ts';
import { type SummaryReport, summaryReport } from '../session/monitoring/summary-reports.ts';
import { allSummaries } from '../session/monitoring/thread-totals.ts';
import { STATEMENT_COUNTERS } from '../statement/status-counters.ts';
import {
  entriesOrWarning,
  type RowProvider,
  type RowProviders,
  timeOf,
  type VirtualContext,
  type VirtualRow,
  zonedTime,
} from './virtual-rows.ts';

/** performance_schema counts picoseconds. */
export function picoseconds(milliseconds: number): bigint {
  return BigInt(Math.round(milliseconds * 1e6)) * 1_000n;
}

export function digestOf({ text }: Pick<StatementSummary, 'text'>): string | null {
  return text === null ? null : createHash('sha256').update(text).digest('hex');
}

/** Converts the monotonic times of summaries to the session's time zone. It reads the clocks once, so the order is kept. */
function timeConverter({ server, statement }: VirtualContext): (monotonicMs: number) => DateTime | null {
  const originMs = server.summaries.toEpochMs(0);
  return (monotonicMs) => zonedTime(Math.round((originMs + monotonicMs) * 1000), statement.evaluation.timeZone);
}

/** Returns a provider that makes its rows from the summaries of the whole server. */
function ofSummaries(
  rows: (context: VirtualContext, summaries: readonly StatementSummary[]) => Iterable<VirtualRow>,
): RowProvider {
  return (context) => chain(allSummaries(context.server), (summaries) => rows(context, summaries));
}

function* digestSummaryRows(context: VirtualContext, summaries: readonly StatementSummary[]): Generator<VirtualRow> {
  const timeAt = timeConverter(context);
  for (const summary of summaries) {
    const lastSeen = timeAt(summary.lastMs);
    yield {
      SCHEMA_NAME: summary.schema,
      get DIGEST() {
        return digestOf(summary);
      },
      DIGEST_TEXT: summary.text,
      ...totalsColumns(summary),
      FIRST_SEEN: timeAt(summary.firstMs),
      LAST_SEEN: lastSeen,
      QUANTILE_95: picoseconds(summary.quantileMs(0.95)),
      QUANTILE_99: picoseconds(summary.quantileMs(0.99)),
      QUANTILE_999: picoseconds(summary.quantileMs(0.999)),
      QUERY_SAMPLE_TEXT: summary.sample,
      QUERY_SAMPLE_SEEN: lastSeen,
      QUERY_SAMPLE_TIMER_WAIT: picoseconds(summary.mostMs),
    };
  }
}

/** The rows have other accounts' statements, so they need PROCESS and the privilege on the digest table. */
function seesAllStatements({ statement: { access } }: VirtualContext): boolean {
  return access.hasGlobalPrivilege('PROCESS') && maySeeStatementSamples(access);
}

/** TiDB counts nanoseconds, and writes `create_table` as `CreateTable`. */
function tidbSummaryRow(summary: SummaryReport, context: VirtualContext): VirtualRow {
  const { count, totalMs, event } = summary;
  const nanoseconds = (milliseconds: number): bigint => BigInt(Math.round(milliseconds * 1e6));
  const kind = event.slice(event.lastIndexOf('/') + 1);
  return {
    SUMMARY_BEGIN_TIME: timeOf(summary.firstSeenMs, context),
    SUMMARY_END_TIME: timeOf(context.server.env.clock.nowMs(), context),
    STMT_TYPE: /^(show|set)_/.test(kind) ? capitalized(kind.split('_')[0]!) : kind.split('_').map(capitalized).join(''),
    SCHEMA_NAME: summary.schema,
    DIGEST: context.selected.has('DIGEST') ? digestOf(summary) : null,
    DIGEST_TEXT: summary.text ?? '',
    EXEC_COUNT: count,
    SUM_ERRORS: summary.errors,
    SUM_WARNINGS: summary.warnings,
    SUM_LATENCY: nanoseconds(totalMs),
    MAX_LATENCY: nanoseconds(summary.mostMs),
    MIN_LATENCY: nanoseconds(summary.leastMs),
    AVG_LATENCY: nanoseconds(totalMs / count),
    AVG_PROCESSED_KEYS: Math.round(summary.rowsExamined / count),
    AVG_RESULT_ROWS: Math.round(summary.rowsSent / count),
    AVG_AFFECTED_ROWS: summary.rowsAffected / count,
    FIRST_SEEN: timeOf(summary.firstSeenMs, context),
    LAST_SEEN: timeOf(summary.lastSeenMs, context),
    QUERY_SAMPLE_TEXT: summary.sample,
  };
}

function localSummaryRows(context: VirtualContext, summaries: readonly StatementSummary[]): VirtualRow[] {
  if (!seesAllStatements(context)) return [];
  const originMs = context.server.summaries.toEpochMs(0);
  return summaries.map((summary) => tidbSummaryRow(summaryReport(summary, originMs), context));
}

async function clusterSummaryRows(context: VirtualContext): Promise<VirtualRow[]> {
  if (!seesAllStatements(context)) return [];
  const summaries = entriesOrWarning(await context.server.gateways.statementSummaries(), context);
  return summaries.map((summary) => ({ INSTANCE: summary.instance, ...tidbSummaryRow(summary, context) }));
}

function* statementErrorRows(context: VirtualContext, summaries: readonly StatementSummary[]): Generator<VirtualRow> {
  if (!seesAllStatements(context)) return;
  const timeAt = timeConverter(context);
  for (const summary of summaries) {
    if (summary.lastFailure === undefined) continue;
    yield {
      SCHEMA_NAME: summary.schema,
      get DIGEST() {
        return digestOf(summary);
      },
      DIGEST_TEXT: summary.text,
      COUNT_STAR: summary.count,
      SUM_ERRORS: summary.errors,
      LAST_ERRNO: summary.lastFailure.errno,
      LAST_MESSAGE: summary.lastFailure.message,
      LAST_SEEN: timeAt(summary.lastFailure.atMs),
      QUERY_SAMPLE_TEXT: summary.lastFailure.sample,
    };
  }
}

export const digestRows: RowProviders = { events_statements_summary_by_digest: ofSummaries(digestSummaryRows) };
export const statementSummaryRows: RowProviders = {
  statement_errors: ofSummaries(statementErrorRows),
  statements_summary: ofSummaries(localSummaryRows),
  cluster_statements_summary: clusterSummaryRows,
};

/** Returns the columns for lock time, scans, sorts and temporary tables. */
export function workColumns(work: StatementWork | undefined, prefix = ''): VirtualRow {
  if (work === undefined) return {};
  const counts = STATEMENT_COUNTERS.map((name, at) => [prefix + name.toUpperCase(), work.counts[at]]);
  return { [`${prefix}LOCK_TIME`]: picoseconds(work.lockMs), ...Object.fromEntries(counts) };
}

/** Returns the columns that all statement summary tables have. */
export function totalsColumns(sum: StatementTotals): VirtualRow {
  return {
    COUNT_STAR: sum.count,
    SUM_TIMER_WAIT: picoseconds(sum.totalMs),
    MIN_TIMER_WAIT: picoseconds(sum.leastMs),
    AVG_TIMER_WAIT: picoseconds(sum.totalMs / sum.count),
    MAX_TIMER_WAIT: picoseconds(sum.mostMs),
    SUM_ERRORS: sum.errors,
    SUM_WARNINGS: sum.warnings,
    SUM_ROWS_AFFECTED: sum.rowsAffected,
    SUM_ROWS_SENT: sum.rowsSent,
    SUM_ROWS_EXAMINED: sum.rowsExamined,
    ...workColumns(sum.work, 'SUM_'),
    SUM_NO_INDEX_USED: sum.scans,
  };
}
