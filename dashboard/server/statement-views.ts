/** The digests, failures and slow queries of all gateways. */

import { groupBy, sum } from '../../base/index.ts';
import type { SqlLayer } from '../../sql/index.ts';
import { type Digest, LIST_ROWS, type SlowQueries, type Statements } from '../reports/api.ts';
import { topByEach } from '../reports/lists.ts';
import {
  type DigestDetails,
  type DigestRanks,
  SLOW_QUERY_MEASURES,
  type SlowQueriesReport,
} from '../reports/statement-topics.ts';
import { gatewayDetails } from './member-reports.ts';

/** Combines the items that have the same id. */
function mergeById<T extends { readonly id: string }>(items: readonly T[], merge: (a: T, b: T) => T): T[] {
  return [...groupBy(items, ({ id }) => id).values()].map((group) => group.reduce(merge));
}

type Figures = Pick<Digest, 'count' | 'totalMs' | 'p99Ms' | 'rowsExamined' | 'errors'>;

function addFigures(a: Figures, b: Figures): Figures {
  return {
    count: a.count + b.count,
    errors: a.errors + b.errors,
    totalMs: a.totalMs + b.totalMs,
    p99Ms: Math.max(a.p99Ms, b.p99Ms),
    rowsExamined: a.rowsExamined + b.rowsExamined,
  };
}

function addDigests(a: Digest, b: Digest): Digest {
  return {
    ...a,
    ...addFigures(a, b),
    sample: a.sample?.isCut === false ? a.sample : (b.sample ?? a.sample),
    maxMs: Math.max(a.maxMs, b.maxMs),
    rowsSent: a.rowsSent + b.rowsSent,
    rowsAffected: a.rowsAffected + b.rowsAffected,
    fullScans: a.fullScans + b.fullScans,
    lastSeenMs: Math.max(a.lastSeenMs, b.lastSeenMs),
  };
}

const DIGEST_MEASURES: readonly ((digest: Figures) => number)[] = [
  ({ totalMs }) => totalMs,
  ({ count }) => count,
  ({ totalMs, count }) => totalMs / count,
  ({ p99Ms }) => p99Ms,
  ({ rowsExamined, count }) => rowsExamined / count,
];

export async function statements({ context }: SqlLayer, filter: string): Promise<Statements> {
  const ranks = await gatewayDetails<readonly DigestRanks[]>(context, 'digest-ranks', filter);
  const ranked = mergeById(
    ranks.reports.flatMap(([, report]) =>
      report.map(([id, count, totalMs, p99Ms, rowsExamined, errors, failedMs, isMatching]) => {
        return { id, count, totalMs, p99Ms, rowsExamined, errors, failedMs, isMatching };
      }),
    ),
    (a, b) => ({ ...a, ...addFigures(a, b), failedMs: Math.max(a.failedMs, b.failedMs) }),
  );
  const [matching, failed] = [
    ranked.filter(({ isMatching }) => isMatching),
    ranked.filter(({ failedMs }) => failedMs > 0),
  ];
  const details = await gatewayDetails<DigestDetails>(context, 'digest-details', {
    digests: topByEach(matching, LIST_ROWS, DIGEST_MEASURES).map(({ id }) => id),
    failures: topByEach(failed, LIST_ROWS, [({ failedMs }) => failedMs, ({ errors }) => errors]).map(({ id }) => id),
  });
  const digests = mergeById(
    details.reports.flatMap(([, report]) => report.digests),
    addDigests,
  );
  const failures = mergeById(
    details.reports.flatMap(([, report]) => report.failures),
    (a, b) => ({ ...(a.atMs > b.atMs ? a : b), count: a.count + b.count }),
  );
  return {
    digests: digests.sort((a, b) => b.totalMs - a.totalMs),
    failures: failures.sort((a, b) => b.atMs - a.atMs),
    matchingDigests: matching.length,
    matchingFailures: failed.length,
    unreported: [...new Set([...ranks.unreported, ...details.unreported])],
  };
}

export async function slowQueries({ context }: SqlLayer, filter: string): Promise<SlowQueries> {
  const { reports, unreported } = await gatewayDetails<SlowQueriesReport>(context, 'slow-queries', filter);
  const queries = reports.flatMap(([gateway, report]) => report.queries.map((query) => ({ ...query, gateway })));
  return {
    isLogOn: context.globals.number('slow_query_log') === 1,
    thresholdMs: context.globals.number('long_query_time') * 1000,
    queries: topByEach(queries, LIST_ROWS, SLOW_QUERY_MEASURES),
    matching: sum(reports.map(([, { matching }]) => matching)),
    unreported,
  };
}
