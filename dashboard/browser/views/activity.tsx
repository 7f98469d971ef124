/** Lock waits, running statements and idle transactions, with buttons that kill them. */

import { useState } from 'preact/hooks';
import type { Activity as Data, LockWait, OpenTransaction, RunningStatement, Status } from '../../reports/api.ts';
import { count, duration, plural, seconds } from '../format.ts';
import { Await, Badge, Card, Dialog, Empty, Failure, OnceButton, ViewHead } from '../parts/layout.tsx';
import { LoginForm } from '../parts/login-form.tsx';
import { CutNote, column, numeric, Table, wideColumn } from '../parts/table.tsx';
import { kill, LoginRequired, useView } from '../server.ts';

interface KillTarget {
  readonly target: 'query' | 'connection';
  readonly id: number;
  readonly account: string;
  readonly statement: string | null;
}

type SelectKillTarget = (victim: KillTarget) => void;

function KillButton({ victim, choose }: { readonly victim: KillTarget; readonly choose: SelectKillTarget }) {
  const label = victim.target === 'query' ? 'Kill statement' : 'Kill connection';
  return (
    <button type="button" class="danger" aria-label={`${label} ${victim.id}`} onClick={() => choose(victim)}>
      {label}
    </button>
  );
}

function KillDialog({ victim, onClose }: { readonly victim: KillTarget; readonly onClose: () => void }) {
  const { target, id, account, statement } = victim;
  const [error, setError] = useState<Error>();
  const confirm = (): void => void kill(target, id).then(onClose, (thrown: unknown) => setError(thrown as Error));
  return (
    <Dialog
      title={target === 'query' ? `Kill the statement of connection ${id}?` : `Kill connection ${id}?`}
      onClose={onClose}
    >
      {statement !== null && <pre>{statement}</pre>}
      <p>
        {target === 'query'
          ? `This interrupts whichever statement ${account} is running on the connection now. Its transaction keeps its locks.`
          : `This disconnects ${account}, rolls back the transaction and releases its locks.`}
      </p>
      {error instanceof LoginRequired ? (
        <LoginForm
          purpose="Log in with an account that may kill this connection."
          onLogin={() => setError(undefined)}
        />
      ) : (
        <>
          {error !== undefined && <Failure>{error.message}</Failure>}
          <OnceButton class="danger primary" act={confirm}>
            Kill
          </OnceButton>
        </>
      )}
    </Dialog>
  );
}

function killTargetOf({ connectionId, account, statement }: OpenTransaction, target: KillTarget['target']): KillTarget {
  return { target, id: connectionId, account, statement };
}

function TransactionSummary({ transaction, nowMs }: { readonly transaction: OpenTransaction; readonly nowMs: number }) {
  const { connectionId, account, startedMs, statement, locks } = transaction;
  return (
    <>
      <code class="clamped">{statement ?? '(the statement is unknown or hidden)'}</code>
      <p class="quiet">
        Connection {connectionId} of {account}, open for {duration(Math.max(0, nowMs - startedMs))}, with{' '}
        {plural(locks, 'lock')}.
      </p>
    </>
  );
}

function LockWaitItem({
  wait,
  nowMs,
  choose,
}: {
  readonly wait: LockWait;
  readonly nowMs: number;
  readonly choose: SelectKillTarget;
}) {
  const { waiter, holder, waitedMs, object } = wait;
  return (
    <li class="wait">
      <div>
        <h3>
          Waiting {duration(waitedMs)} {object !== null && `for ${object}`}
        </h3>
        <TransactionSummary transaction={waiter} nowMs={nowMs} />
        <KillButton victim={killTargetOf(waiter, 'query')} choose={choose} />
      </div>
      <div>
        <h3>Blocked by {holder?.isIdle === true && <Badge tone="warning">idle transaction</Badge>}</h3>
        {holder === null ? (
          <p class="quiet">
            A transaction without a connection. It may be a prepared XA transaction, which XA RECOVER lists, or one
            whose gateway has died.
          </p>
        ) : (
          <>
            <TransactionSummary transaction={holder} nowMs={nowMs} />
            <KillButton victim={killTargetOf(holder, 'connection')} choose={choose} />
          </>
        )}
      </div>
    </li>
  );
}

function ActivityLists({
  data,
  nowMs,
  choose,
}: {
  readonly data: Data;
  readonly nowMs: number;
  readonly choose: SelectKillTarget;
}) {
  const { waits, running, idle, counts } = data;
  return (
    <>
      <Card title="Lock waits">
        {waits.length === 0 ? (
          <Empty title="No statement is waiting for a row lock" />
        ) : (
          <ul>
            {waits.map((wait) => (
              <LockWaitItem key={wait.waiter.connectionId} wait={wait} nowMs={nowMs} choose={choose} />
            ))}
          </ul>
        )}
        <CutNote shown={waits.length} total={counts.waits} />
      </Card>
      <Card title="Running statements" note="longest first">
        <Table<RunningStatement>
          columns={[
            wideColumn('Statement', ({ statement }) => <code class="clamped">{statement}</code>),
            numeric('Time', (row) => row.seconds, seconds),
            column('State', ({ state }) => state),
            column('Connection', ({ id }) => id),
            column('Account', ({ account }) => account),
            column('Gateway', ({ gateway }) => gateway),
            column('Action', (row) => <KillButton victim={{ ...row, target: 'query' }} choose={choose} />, 'action'),
          ]}
          rows={running}
          total={counts.running}
          keyOf={({ id }) => id}
          empty={<Empty title="No statement is running" />}
        />
      </Card>
      <Card title="Idle transactions" note="oldest first">
        <Table<OpenTransaction>
          columns={[
            wideColumn('Latest write, or latest statement', ({ statement }) => (
              <code class="clamped">{statement}</code>
            )),
            numeric('Open for', ({ startedMs }) => Math.max(0, nowMs - startedMs), duration),
            numeric('Locks', ({ locks }) => locks, count),
            numeric('Writes', ({ writes }) => writes, count),
            column('Connection', ({ connectionId }) => connectionId),
            column('Account', ({ account }) => account),
            column(
              'Action',
              (row) => <KillButton victim={killTargetOf(row, 'connection')} choose={choose} />,
              'action',
            ),
          ]}
          rows={idle}
          total={counts.idle}
          keyOf={({ connectionId }) => connectionId}
          empty={<Empty title="No connection is idle inside a transaction" />}
        />
      </Card>
    </>
  );
}

export function Activity({ status }: { readonly status: Status }) {
  const [victim, choose] = useState<KillTarget>();
  return (
    <>
      <ViewHead title="Activity" />
      <Await view={useView('activity', 3000)}>
        {(data) => <ActivityLists data={data} nowMs={status.nowMs} choose={choose} />}
      </Await>
      {victim !== undefined && <KillDialog victim={victim} onClose={() => choose(undefined)} />}
    </>
  );
}
