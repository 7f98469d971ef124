/** Lock waits, running statements and idle transactions, with buttons that kill them. */

import { useState } from 'preact/hooks';
import type {
  Activity as Data,
  Killable,
  LockHolder,
  LockWait,
  OpenTransaction,
  RunningStatement,
  Status,
} from '../../reports/api.ts';
import { count, duration, plural, seconds } from '../format.ts';
import { Await, Badge, Card, Dialog, Empty, Failure, OnceButton, ViewHead } from '../parts/layout.tsx';
import { LoginForm } from '../parts/login-form.tsx';
import { CutNote, column, numeric, Table, wideColumn } from '../parts/table.tsx';
import { kill, LoginRequired, useView } from '../server.ts';

interface KillTarget extends Killable {
  readonly target: 'query' | 'connection';
  /** What makes the connection block others, unless that is its transaction. */
  readonly cause?: string | undefined;
}

type SelectKillTarget = (victim: KillTarget) => void;

function KillButton({ victim, choose }: { readonly victim: KillTarget; readonly choose: SelectKillTarget }) {
  if (victim.tag === null) return null;
  const label = victim.target === 'query' ? 'Kill statement' : 'Kill connection';
  return (
    <button type="button" class="danger" aria-label={`${label} ${victim.id}`} onClick={() => choose(victim)}>
      {label}
    </button>
  );
}

function KillDialog({ victim, onClose }: { readonly victim: KillTarget; readonly onClose: () => void }) {
  const { target, id, account, statement, tag, cause = 'transaction' } = victim;
  const [error, setError] = useState<Error>();
  const confirm = (): void =>
    void kill(target, id, tag ?? '').then(onClose, (thrown: unknown) => setError(thrown as Error));
  return (
    <Dialog
      title={target === 'query' ? `Kill the statement of connection ${id}?` : `Kill connection ${id}?`}
      onClose={onClose}
    >
      {statement !== null && <pre>{statement}</pre>}
      <p>
        {target === 'query'
          ? `This interrupts the statement of ${account}, if it is still running. Its transaction keeps its locks.`
          : `This disconnects ${account}, rolls back its transaction and releases all its locks, unless this ${cause} has ended.`}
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

function connectionText({ id, account, gateway }: LockHolder | RunningStatement): string {
  if (id === 0) return 'A session of the server itself';
  return `Connection ${id}${account && ` of ${account}`}${gateway && ` on ${gateway}`}`;
}

function Holder({
  holder,
  nowMs,
  choose,
}: {
  readonly holder: LockHolder;
  readonly nowMs: number;
  readonly choose: SelectKillTarget;
}) {
  const { cause, isIdle, statement, transaction } = holder;
  const age =
    transaction &&
    `, open for ${duration(Math.max(0, nowMs - transaction.startedMs))}, with ${plural(transaction.locks, 'lock')}`;
  return (
    <div>
      <h3>
        Blocked by <Badge tone={isIdle ? 'warning' : 'plain'}>{cause}</Badge>
      </h3>
      <code class="clamped">
        {statement ?? (isIdle && transaction === null ? '(idle)' : '(the statement is unknown or hidden)')}
      </code>
      <p class="quiet">
        {connectionText(holder)}
        {age}.
      </p>
      <KillButton
        victim={{ ...holder, target: 'connection', cause: transaction === null ? cause : undefined }}
        choose={choose}
      />
    </div>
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
  const { waiter, holders, waitedMs, kind, object } = wait;
  return (
    <li class="wait">
      <div>
        <h3>
          Waiting {duration(waitedMs)} for {object === null ? kind : `${object} (${kind})`}
        </h3>
        <code class="clamped">{waiter.statement}</code>
        <p class="quiet">{connectionText(waiter)}.</p>
        <KillButton victim={{ ...waiter, target: 'query' }} choose={choose} />
      </div>
      <div class="holders">
        {holders.map((holder) => (
          <Holder key={holder.id} holder={holder} nowMs={nowMs} choose={choose} />
        ))}
        {holders.length === 0 && (
          <p class="quiet">
            No connection is known to hold this lock. It may be a prepared XA transaction, which XA RECOVER lists, or
            its gateway may not be responding.
          </p>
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
          <Empty title="No statement is waiting for a lock" />
        ) : (
          <ul>
            {waits.map((wait) => (
              <LockWaitItem key={`${wait.waiter.id} ${wait.object}`} wait={wait} nowMs={nowMs} choose={choose} />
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
            column('Connection', ({ id }) => id),
            column('Account', ({ account }) => account),
            column(
              'Action',
              (row) => <KillButton victim={{ ...row, target: 'connection' }} choose={choose} />,
              'action',
            ),
          ]}
          rows={idle}
          total={counts.idle}
          keyOf={({ id }) => id}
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
