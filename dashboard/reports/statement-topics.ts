/**
 * What a gateway reports about its statements. The reports travel through the KV store, so they must be small. A digest's
 * rank depends on all gateways, so they first send a few numbers for every digest, and then the details of the top ones.
 */

import { createHash } from 'node:crypto';
import { parserModeText } from '../../parser/index.ts';
import { MAX_SUMMARY_SAMPLE_CHARACTERS, type SqlLayer, type StatementSummary } from '../../sql/index.ts';
import { type Digest, type FailedStatement, LIST_ROWS, type SlowQuery, type StatementText } from './api.ts';
import { cutText, matchesFilter, topByEach } from './lists.ts';

const MAX_SLOW_QUERY_CHARACTERS = 8192;
/** In base64, so two of 10,000 digests share an id with a probability of 10^-14. */
const ID_CHARACTERS = 12;

export type DigestRanks = readonly [
  id: string,
  count: number,
  totalMs: number,
  p99Ms: number,
  rowsExamined: number,
  errors: number,
  /** 0 if it has no failure that matches the filter. */
  failedMs: number,
  isMatching: boolean,
];

export interface DigestDetails {
  readonly digests: readonly Digest[];
  readonly failures: readonly FailedStatement[];
}

export interface SlowQueriesReport {
  readonly queries: readonly Omit<SlowQuery, 'gateway'>[];
  readonly matching: number;
}

export const SLOW_QUERY_MEASURES = (['atMs', 'tookMs', 'rowsExamined'] as const).map(
  (name) => (query: Omit<SlowQuery, 'gateway'>) => query[name],
);

function idOf({ schema, text }: StatementSummary): string {
  return createHash('sha256')
    .update(JSON.stringify([schema, text]))
    .digest('base64url')
    .slice(0, ID_CHARACTERS);
}

/** A summary keeps the start of a statement without saying whether there was more, so a full sample counts as cut. */
function sampleOf(sample: string | null, sqlMode?: string): StatementText | null {
  if (sample === null) return null;
  if (sample.length < MAX_SUMMARY_SAMPLE_CHARACTERS) return { text: sample, isCut: false, sqlMode };
  return { text: `${sample.replace(/[\ud800-\udbff]$/, '')}…`, isCut: true };
}

export function digestRanks({ context: { summaries } }: SqlLayer, filter: string): readonly DigestRanks[] {
  const micros = (ms: number): number => Number(ms.toFixed(3));
  return summaries.all().map((summary) => {
    const { schema, text, count, totalMs, rowsExamined, errors, lastFailure: failure } = summary;
    const hasFailure = failure !== undefined && matchesFilter(filter, text, schema, failure.sample, failure.message);
    const failedMs = hasFailure ? Math.round(summaries.toEpochMs(failure.atMs)) : 0;
    const p99Ms = micros(summary.quantileMs(0.99));
    return [
      idOf(summary),
      count,
      micros(totalMs),
      p99Ms,
      rowsExamined,
      errors,
      failedMs,
      matchesFilter(filter, text, schema),
    ];
  });
}

export function digestDetails(
  { context: { summaries } }: SqlLayer,
  wanted: Readonly<Record<keyof DigestDetails, readonly string[]>>,
): DigestDetails {
  const byId = new Map(summaries.all().map((summary) => [idOf(summary), summary]));
  const found = (ids: readonly string[]): (readonly [string, StatementSummary])[] =>
    ids.flatMap((id) => (byId.has(id) ? [[id, byId.get(id)!] as const] : []));
  const digests = found(wanted.digests).map(([id, summary]) => ({
    id,
    database: summary.schema,
    text: summary.text,
    sample: sampleOf(summary.sample, parserModeText(summary.sampleMode)),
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
  const failures = found(wanted.failures).flatMap(([id, { schema, text, errors, lastFailure }]): FailedStatement[] => {
    if (lastFailure === undefined) return [];
    const { errno, message, sample, atMs } = lastFailure;
    const statement = sampleOf(sample)?.text ?? null;
    return [
      { id, database: schema, digest: text, statement, errno, message, count: errors, atMs: summaries.toEpochMs(atMs) },
    ];
  });
  return { digests, failures };
}

export async function slowQueriesReport({ context: { logs } }: SqlLayer, filter: string): Promise<SlowQueriesReport> {
  const matching = (await logs.slow.statements())
    .map(({ at, account, database, text, sqlMode, tookMs, rowsExamined, rowsSent }) => {
      const statement = { text, isCut: false, sqlMode };
      return { atMs: at / 1000, account, database: database ?? '', statement, tookMs, rowsExamined, rowsSent };
    })
    .filter(({ statement, account, database }) => matchesFilter(filter, statement.text, account, database));
  const queries = topByEach(matching, LIST_ROWS, SLOW_QUERY_MEASURES).map((query) => {
    const text = cutText(query.statement.text, MAX_SLOW_QUERY_CHARACTERS);
    return { ...query, statement: { ...query.statement, text, isCut: text !== query.statement.text } };
  });
  return { queries, matching: matching.length };
}
