/** Describes statement summaries as plain JSON, so that gateways can send them to each other. */

import type { StatementSummaries, StatementSummary } from './statement-summaries.ts';

export interface SummaryReport
  extends Pick<
    StatementSummary,
    | 'id'
    | 'schema'
    | 'text'
    | 'sample'
    | 'event'
    | 'count'
    | 'errors'
    | 'warnings'
    | 'totalMs'
    | 'leastMs'
    | 'mostMs'
    | 'rowsAffected'
    | 'rowsSent'
    | 'rowsExamined'
  > {
  /** Unix times. */
  readonly firstSeenMs: number;
  readonly lastSeenMs: number;
}

/** Returns the first `limit` summaries whose id is above `afterId`. */
export function summaryReports(summaries: StatementSummaries, afterId = -1, limit?: number): SummaryReport[] {
  const originMs = summaries.toEpochMs(0);
  const listed = summaries.all().filter(({ id }) => id > afterId);
  return listed.slice(0, limit).map((summary) => summaryReport(summary, originMs));
}

/** `originMs` is the Unix time at which the monotonic clock was 0. */
export function summaryReport(summary: StatementSummary, originMs: number): SummaryReport {
  const { id, schema, text, sample, event, firstMs, lastMs } = summary;
  const { count, errors, warnings, totalMs, leastMs, mostMs, rowsAffected, rowsSent, rowsExamined } = summary;
  return {
    ...{ id, schema, text, sample, event, firstSeenMs: originMs + firstMs, lastSeenMs: originMs + lastMs },
    ...{ count, errors, warnings, totalMs, leastMs, mostMs, rowsAffected, rowsSent, rowsExamined },
  };
}
