/** Statement digests, slow queries and failed statements. Selecting one shows its details and its plan. */

import { useState } from 'preact/hooks';
import type { Digest, FailedStatement, SlowQuery } from '../../reports/api.ts';
import { count, decimal, digestText, duration, timestampText } from '../format.ts';
import {
  Await,
  Badge,
  Card,
  Choice,
  Dialog,
  Empty,
  type LabeledValue,
  LabeledValueList,
  Meter,
  ViewHead,
} from '../parts/layout.tsx';
import { StatementPlan } from '../parts/plan.tsx';
import { column, numeric, Table, wideColumn } from '../parts/table.tsx';
import { useView } from '../server.ts';
import { openInConsole, route, useObservable } from '../state.ts';

const INTERVAL_MS = 10_000;
const OTHER_DIGESTS = '(statements beyond the limit on digests)';
const ENABLE_SLOW_LOG = 'SET GLOBAL slow_query_log = ON, GLOBAL long_query_time = 0.3;';
const TABS = [
  ['statements', 'Digests'],
  ['statements/slow', 'Slow queries'],
  ['statements/errors', 'Errors'],
] as const;

interface Details {
  readonly database: string | null;
  readonly text: string;
  /** The statement to explain. */
  readonly sample: string | null;
  readonly facts: readonly LabeledValue[];
}

interface ListProps {
  readonly matches: (...texts: readonly (string | null)[]) => boolean;
  readonly show: (details: Details) => void;
}

function StatementButton({ details, show }: { readonly details: Details; readonly show: ListProps['show'] }) {
  return (
    <button type="button" class="statement" onClick={() => show(details)}>
      <code class="clamped">{details.text}</code>
    </button>
  );
}

function Hidden() {
  return (
    <Empty title="This account may not see statements">
      <p>
        It needs <code>SELECT</code> on <code>performance_schema.events_statements_summary_by_digest</code>.
      </p>
    </Empty>
  );
}

function digestDetails(digest: Digest): Details {
  const perExecution = (total: number): string => decimal(total / digest.count);
  return {
    database: digest.database,
    text: digestText(digest.text ?? OTHER_DIGESTS),
    sample: digest.sample,
    facts: [
      ['Database', digest.database ?? '–'],
      ['Executions', count(digest.count)],
      ['Errors', count(digest.errors)],
      ['Full scans', count(digest.fullScans)],
      ['Total time', duration(digest.totalMs)],
      ['Mean', duration(digest.totalMs / digest.count)],
      ['p99', duration(digest.p99Ms)],
      ['Slowest', duration(digest.maxMs)],
      ['Mean rows examined', perExecution(digest.rowsExamined)],
      ['Mean rows sent', perExecution(digest.rowsSent)],
      ['Mean rows changed', perExecution(digest.rowsAffected)],
      ['Last seen', timestampText(digest.lastSeenMs)],
    ],
  };
}

function slowDetails(query: SlowQuery): Details {
  return {
    database: query.database,
    text: query.statement,
    sample: query.statement,
    facts: [
      ['Database', query.database || '–'],
      ['Finished', timestampText(query.atMs)],
      ['Duration', duration(query.tookMs)],
      ['Account', query.account],
      ['Gateway', query.gateway],
      ['Rows examined', count(query.rowsExamined)],
      ['Rows sent', count(query.rowsSent)],
    ],
  };
}

function Digests({ matches, show }: ListProps) {
  return (
    <Card title="Digests" note="by total time since each gateway started">
      <Await view={useView('statements', INTERVAL_MS)}>
        {({ digests, isHidden }) =>
          isHidden ? (
            <Hidden />
          ) : (
            <Table<Digest>
              columns={[
                wideColumn('Statement', (digest) => <StatementButton details={digestDetails(digest)} show={show} />),
                column('Database', ({ database }) => database ?? '–'),
                {
                  title: 'Total time',
                  sortKey: ({ totalMs }) => totalMs,
                  cell: ({ totalMs }) => (
                    <Meter share={totalMs / (digests[0]?.totalMs || 1)} label={duration(totalMs)} />
                  ),
                },
                numeric('Count', (digest) => digest.count, count),
                numeric('Mean', (digest) => digest.totalMs / digest.count, duration),
                numeric('p99', ({ p99Ms }) => p99Ms, duration),
                numeric('Mean rows read', (digest) => digest.rowsExamined / digest.count, count),
              ]}
              rows={digests.filter(({ text, database }) => matches(digestText(text ?? ''), database))}
              keyOf={({ database, text }) => `${database} ${text}`}
              empty={
                <Empty title={digests.length === 0 ? 'No statement has run yet' : 'No statement matches the filter'} />
              }
            />
          )
        }
      </Await>
    </Card>
  );
}

function SlowQueries({ matches, show }: ListProps) {
  const view = useView('slow', INTERVAL_MS);
  const { isLogOn = true, thresholdMs } = view.data ?? {};
  const logOff = (
    <Empty title="The slow query log is off">
      <p>This turns it on for statements of new connections that take more than 0.3 seconds:</p>
      <pre>{ENABLE_SLOW_LOG}</pre>
      <button type="button" onClick={() => openInConsole(ENABLE_SLOW_LOG)}>
        Open in console
      </button>
    </Empty>
  );
  return (
    <Card title="Slow queries" note={isLogOn ? `slower than ${duration(thresholdMs)}, newest first` : 'the log is off'}>
      <Await view={view}>
        {({ queries }) => (
          <Table<SlowQuery>
            columns={[
              wideColumn('Statement', (query) => <StatementButton details={slowDetails(query)} show={show} />),
              column('Account', ({ account }) => account),
              numeric('Duration', ({ tookMs }) => tookMs, duration),
              numeric('Rows read', ({ rowsExamined }) => rowsExamined, count),
              numeric('Finished', ({ atMs }) => atMs, timestampText),
            ]}
            rows={queries.filter(({ statement, account, database }) => matches(statement, account, database))}
            keyOf={({ gateway, atMs }) => `${gateway} ${atMs}`}
            empty={
              queries.length > 0 ? (
                <Empty title="No statement matches the filter" />
              ) : isLogOn ? (
                <Empty title="No statement has been slow" />
              ) : (
                logOff
              )
            }
          />
        )}
      </Await>
    </Card>
  );
}

function Failures({ matches }: ListProps) {
  const cell = ({ statement, digest, errno, message }: FailedStatement) => (
    <>
      <code class="clamped">{statement ?? digest ?? OTHER_DIGESTS}</code>
      <p class="reason">
        <Badge tone="bad">{errno}</Badge> {message}
      </p>
    </>
  );
  return (
    <Card title="Errors" note="the latest failure of each digest">
      <Await view={useView('statements', INTERVAL_MS)}>
        {({ failures, isHidden }) =>
          isHidden ? (
            <Hidden />
          ) : (
            <Table<FailedStatement>
              columns={[
                wideColumn('Statement', cell),
                column('Database', ({ database }) => database ?? '–'),
                numeric('Failures', (failure) => failure.count, count),
                numeric('Latest', ({ atMs }) => atMs, timestampText),
              ]}
              rows={failures.filter(({ statement, digest, message, database }) =>
                matches(statement, digest, message, database),
              )}
              keyOf={({ database, digest }) => `${database} ${digest}`}
              empty={
                <Empty title={failures.length === 0 ? 'No statement has failed' : 'No statement matches the filter'} />
              }
            />
          )
        }
      </Await>
    </Card>
  );
}

function DetailsDialog({ details, onClose }: { readonly details: Details; readonly onClose: () => void }) {
  const { database, text, sample, facts } = details;
  return (
    <Dialog title="Statement" onClose={onClose}>
      <pre>{text}</pre>
      <LabeledValueList facts={facts} />
      {sample !== null && sample !== text && (
        <>
          <h3>Sample</h3>
          <pre>{sample}</pre>
        </>
      )}
      <h3>Plan</h3>
      {sample === null ? (
        <p class="quiet">No sample of this statement is kept, so it cannot be explained.</p>
      ) : (
        <StatementPlan database={database} sql={sample} />
      )}
    </Dialog>
  );
}

export function Statements() {
  const tab = useObservable(route);
  const [filter, setFilter] = useState('');
  const [details, show] = useState<Details>();
  const matches: ListProps['matches'] = (...texts) =>
    texts.join(' ').toLowerCase().includes(filter.trim().toLowerCase());
  const List = tab === 'statements/slow' ? SlowQueries : tab === 'statements/errors' ? Failures : Digests;
  return (
    <>
      <ViewHead title="Statements">
        <input
          type="search"
          aria-label="Filter"
          placeholder="Filter"
          value={filter}
          onInput={(event) => setFilter(event.currentTarget.value)}
        />
        <Choice<string> label="List" options={TABS} value={tab} onChange={(hash) => location.assign(`#${hash}`)} />
      </ViewHead>
      <List matches={matches} show={show} />
      {details !== undefined && <DetailsDialog details={details} onClose={() => show(undefined)} />}
    </>
  );
}
