/** Statement digests, slow queries and failed statements. Selecting one shows its details and its plan. */

import { useRef } from 'preact/hooks';
import type { Digest, FailedStatement, SlowQuery, StatementText } from '../../reports/api.ts';
import { count, decimal, digestText, duration, timestampText } from '../format.ts';
import { FAILURE_COLUMNS, OTHER_DIGESTS } from '../parts/failures.tsx';
import {
  Await,
  Card,
  Choice,
  Dialog,
  Empty,
  FilterInput,
  type LabeledValue,
  LabeledValueList,
  Meter,
  Unreported,
  ViewHead,
} from '../parts/layout.tsx';
import { StatementPlan } from '../parts/plan.tsx';
import { column, numeric, Table, wideColumn } from '../parts/table.tsx';
import { useView } from '../server.ts';
import { linkTo, openInConsole, useRoute, useSetting } from '../state.ts';

const INTERVAL_MS = 10_000;
const ENABLE_SLOW_LOG = 'SET GLOBAL slow_query_log = ON, GLOBAL long_query_time = 0.3;';
const TABS = [
  ['statements', 'Digests'],
  ['statements/slow', 'Slow queries'],
  ['statements/errors', 'Errors'],
] as const;

interface Details {
  /** Names the statement in the address. */
  readonly id: string;
  readonly database: string | null;
  readonly text: string;
  /** The statement to explain. */
  readonly sample: StatementText | null;
  readonly facts: readonly LabeledValue[];
}

interface ListProps {
  readonly filter: string;
}

function StatementButton({ details }: { readonly details: Details }) {
  const [, show] = useSetting('show');
  return (
    <button type="button" class="statement" onClick={() => show(details.id)}>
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
    id: digest.id,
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
    id: `${query.gateway}-${query.atMs}`,
    database: query.database,
    text: query.statement.text,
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

function NoMatch({ filter, title }: ListProps & { readonly title: string }) {
  return <Empty title={filter === '' ? title : 'No statement matches the filter'} />;
}

function Digests({ filter }: ListProps) {
  return (
    <Card title="Digests" note="by total time since each gateway started">
      <Await view={useView('statements', INTERVAL_MS, { filter })}>
        {({ digests, matchingDigests, unreported, isHidden }) =>
          isHidden ? (
            <Hidden />
          ) : (
            <>
              <Unreported addresses={unreported} />
              <Table<Digest>
                columns={[
                  wideColumn('Statement', (digest) => <StatementButton details={digestDetails(digest)} />),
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
                rows={digests}
                total={matchingDigests}
                keyOf={({ id }) => id}
                empty={<NoMatch filter={filter} title="No statement has run yet" />}
              />
              <ShownDetails rows={digests} detailsOf={digestDetails} />
            </>
          )
        }
      </Await>
    </Card>
  );
}

function SlowQueries({ filter }: ListProps) {
  const view = useView('slow', INTERVAL_MS, { filter });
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
        {({ queries, matching, unreported }) => (
          <>
            <Unreported addresses={unreported} />
            <Table<SlowQuery>
              columns={[
                wideColumn('Statement', (query) => <StatementButton details={slowDetails(query)} />),
                column('Account', ({ account }) => account),
                numeric('Duration', ({ tookMs }) => tookMs, duration),
                numeric('Rows read', ({ rowsExamined }) => rowsExamined, count),
                numeric('Finished', ({ atMs }) => atMs, timestampText),
              ]}
              rows={queries}
              total={matching}
              keyOf={({ gateway, atMs }) => `${gateway} ${atMs}`}
              empty={isLogOn || filter !== '' ? <NoMatch filter={filter} title="No statement has been slow" /> : logOff}
            />
            <ShownDetails rows={queries} detailsOf={slowDetails} />
          </>
        )}
      </Await>
    </Card>
  );
}

function Failures({ filter }: ListProps) {
  return (
    <Card title="Errors" note="the latest failure of each digest">
      <Await view={useView('statements', INTERVAL_MS, { filter })}>
        {({ failures, matchingFailures, unreported, isHidden }) =>
          isHidden ? (
            <Hidden />
          ) : (
            <>
              <Unreported addresses={unreported} />
              <Table<FailedStatement>
                columns={FAILURE_COLUMNS}
                rows={failures}
                total={matchingFailures}
                keyOf={({ id }) => id}
                empty={<NoMatch filter={filter} title="No statement has failed" />}
              />
            </>
          )
        }
      </Await>
    </Card>
  );
}

/** Shows the row that the address names. The dialog stays if a refresh takes the row out of the list. */
function ShownDetails<Row>({
  rows,
  detailsOf,
}: {
  readonly rows: readonly Row[];
  readonly detailsOf: (row: Row) => Details;
}) {
  const [id, show] = useSetting('show');
  const shown = useRef<Details | undefined>(undefined);
  if (id === '') return null;
  shown.current = [...rows.map(detailsOf), shown.current].find((details) => details?.id === id);
  if (shown.current === undefined) return null;
  const { database, text, sample, facts } = shown.current;
  return (
    <Dialog title="Statement" onClose={() => show('')}>
      <pre>{text}</pre>
      <LabeledValueList facts={facts} />
      {sample !== null && sample.text !== text && (
        <>
          <h3>Sample</h3>
          <pre>{sample.text}</pre>
        </>
      )}
      <h3>Plan</h3>
      {sample === null ? (
        <p class="quiet">No sample of this statement is kept, so it cannot be explained.</p>
      ) : sample.isCut ? (
        <p class="quiet">The statement was cut, so its plan is not known. Run EXPLAIN on the whole statement.</p>
      ) : (
        <StatementPlan database={database} sample={sample} />
      )}
    </Dialog>
  );
}

export function Statements() {
  const tab = useRoute();
  const [filter] = useSetting('filter');
  const List = tab === 'statements/slow' ? SlowQueries : tab === 'statements/errors' ? Failures : Digests;
  return (
    <>
      <ViewHead title="Statements">
        <FilterInput />
        <Choice<string>
          label="List"
          options={TABS}
          value={tab}
          onChange={(route) => location.assign(linkTo(route, 'filter', 'minutes'))}
        />
      </ViewHead>
      <List filter={filter} />
    </>
  );
}
