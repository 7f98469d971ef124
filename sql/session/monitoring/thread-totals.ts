/** The status counters and statement summaries of a whole server. Each of its SQL threads counts for itself. */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import { type CounterName, StatusCounters } from '../../statement/status-counters.ts';
import type { AccountActivities } from './account-activity.ts';
import type { PeerThreads } from './peer-threads.ts';
import type { ProcessList } from './process-list.ts';
import type { ServerStatus } from './server-status.ts';
import { type SentSummary, type StatementSummaries, StatementSummary } from './statement-summaries.ts';

const [STATUS_TOPIC, SUMMARIES_TOPIC, CLEAR_TOPIC, AGES_TOPIC] = ['status', 'summaries', 'clear', 'ages'];

interface Counting {
  readonly status: ServerStatus;
  readonly processes: ProcessList;
  readonly summaries: StatementSummaries;
  readonly threads?: PeerThreads | undefined;
}

interface Clearing extends Counting {
  readonly activities: AccountActivities;
}

/** The figures that add up. */
const SUMMED = ['connected', 'running', 'preparedStatements', 'rowLockWaits', 'deadlocks', 'rowLockTimeouts'] as const;

interface StatusFigures extends Readonly<Record<(typeof SUMMED)[number], number>> {
  readonly longestRowLockWaitMs: number;
  readonly maxUsedConnections: number;
  readonly maxUsedConnectionsAtMs: number;
}

interface ThreadStatus extends StatusFigures {
  readonly counts: readonly (readonly [CounterName, number])[];
}

export interface StatusTotals extends StatusFigures {
  readonly counters: StatusCounters;
}

function figuresOf({ status, processes }: Counting): StatusFigures {
  const { deadlocks, rowLockTimeouts, longestRowLockWaitMs, maxUsedConnections, maxUsedConnectionsAtMs } = status;
  const all = processes.all();
  return {
    ...{ deadlocks, rowLockTimeouts, longestRowLockWaitMs, maxUsedConnections, maxUsedConnectionsAtMs },
    connected: processes.size,
    running: all.filter((process) => process.command() !== 'Sleep').length,
    preparedStatements: all.reduce((sum, process) => sum + process.preparedStatementCount, 0),
    rowLockWaits: all.filter(({ transaction }) => transaction.open?.activity?.waitsFor !== undefined).length,
  };
}

function threadStatusOf(server: Counting): ThreadStatus {
  const { counters } = server.status;
  return { ...figuresOf(server), counts: counters.names().map((name) => [name, counters.get(name)]) };
}

/** Lets the other threads ask for this one's figures. */
export async function shareTotals(server: Clearing): Promise<void> {
  const { threads, summaries, status } = server;
  threads?.answer(STATUS_TOPIC, () => threadStatusOf(server));
  threads?.answer(SUMMARIES_TOPIC, () => summaries.all().map((summary) => summary.toSent(summaries.toEpochMs(0))));
  threads?.answer(CLEAR_TOPIC, (table: string) => clearOwnFigures(server, table));
  if (threads?.isFirst === true) threads.answer(AGES_TOPIC, () => status.agesMs);
  else if (threads !== undefined)
    status.agesMs = ((await threads.askAny(AGES_TOPIC, undefined)) ?? status.agesMs) as ServerStatus['agesMs'];
}

export function statusTotals(server: Counting): ValueOrPromise<StatusTotals> {
  if (server.threads === undefined) return { ...figuresOf(server), counters: server.status.counters };
  return chain(server.threads.askAll<ThreadStatus>(STATUS_TOPIC), (others) => {
    const all = [threadStatusOf(server), ...others];
    const counters = new StatusCounters();
    for (const [name, count] of all.flatMap(({ counts }) => counts)) counters.add(name, count);
    const sums = SUMMED.map((name) => [name, all.reduce((sum, one) => sum + one[name], 0)]);
    return {
      ...all.reduce((most, one) => (one.maxUsedConnections > most.maxUsedConnections ? one : most)),
      ...Object.fromEntries(sums),
      longestRowLockWaitMs: Math.max(...all.map((one) => one.longestRowLockWaitMs)),
      counters,
    };
  });
}

/** Returns the summaries that have at least one execution. */
export function allSummaries({ threads, summaries }: Counting): ValueOrPromise<readonly StatementSummary[]> {
  if (threads === undefined) return summaries.all();
  return chain(threads.askAll<readonly SentSummary[]>(SUMMARIES_TOPIC), (others) => {
    const originMs = summaries.toEpochMs(0);
    const byDigest = new Map<string, StatementSummary>();
    for (const sent of [...summaries.all().map((own) => own.toSent(originMs)), ...others.flat()]) {
      const summary = StatementSummary.fromSent(sent, originMs);
      const key = JSON.stringify([summary.schema, summary.text]);
      const known = byDigest.get(key);
      if (known === undefined) byDigest.set(key, summary);
      else {
        known.addSummary(summary);
        if ((summary.lastFailure?.atMs ?? -Infinity) > (known.lastFailure?.atMs ?? -Infinity))
          known.lastFailure = summary.lastFailure;
      }
    }
    return [...byDigest.values()];
  });
}

function clearOwnFigures({ activities, processes, status, summaries, threads }: Clearing, table: string): void {
  if (table === 'global_status') status.flush(processes.size + (threads?.sessionsElsewhere ?? 0));
  if (table === 'events_statements_summary_by_digest') summaries.clear();
  if (/^events_statements_summary_\w+_by_event_name$/.test(table)) activities.clearStatements();
  if (table === 'events_statements_history') for (const { history } of processes.all()) history.clear();
  if (table === 'events_errors_summary_global_by_error') status.errors.clear();
  if (table.startsWith('table_io_waits_')) status.tables.clear();
}

/** Resets a table of performance_schema on all threads. */
export async function clearFigures(server: Clearing, table: string): Promise<void> {
  clearOwnFigures(server, table);
  await server.threads?.askAll(CLEAR_TOPIC, table);
}
