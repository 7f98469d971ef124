/** Schema changes, backups and columnar replicas, with their progress. */

import type { BackupJob, BinlogBackup, ColumnarJob, Jobs as Data, DdlJob, Status } from '../../reports/api.ts';
import { bytes, count, duration, plural, timestampText } from '../format.ts';
import { FAILURE_COLUMNS } from '../parts/failures.tsx';
import { Await, Badge, Card, Empty, Meter, type Tone, ViewHead } from '../parts/layout.tsx';
import { type Column, column, numeric, Table, wideColumn } from '../parts/table.tsx';
import { useView } from '../server.ts';

const DDL_STATES: Readonly<Record<string, readonly [Tone, string]>> = {
  queueing: ['plain', 'Queued'],
  running: ['info', 'Running'],
  cancelling: ['warning', 'Cancelling'],
  rollingback: ['warning', 'Rolling back'],
  synced: ['good', 'Completed'],
  cancelled: ['bad', 'Cancelled'],
  'rollback done': ['bad', 'Rolled back'],
};
const BACKUP_TONES = { Running: 'info', Completed: 'good', Failed: 'bad' } as const;
const BINLOG_BACKUP_STATES = {
  shipping: ['good', 'Running'],
  failing: ['bad', 'Failing'],
  broken: ['bad', 'Needs a new backup'],
} as const;

function scheduleText({ intervalMs, retentionMs }: BinlogBackup): string {
  if (intervalMs === null) return 'none';
  return `every ${duration(intervalMs)}${retentionMs === null ? '' : `, kept for ${duration(retentionMs)}`}`;
}

function BinlogBackupCard({ backup }: { readonly backup: BinlogBackup | null }) {
  return (
    <Card title="Binlog backup and schedule">
      <Table<BinlogBackup>
        columns={[
          wideColumn('Target', ({ target, message }) => (
            <>
              <code>{target}</code>
              {message !== '' && <p class="reason quiet">{message}</p>}
            </>
          )),
          column('State', ({ state }) => (
            <Badge tone={BINLOG_BACKUP_STATES[state][0]}>{BINLOG_BACKUP_STATES[state][1]}</Badge>
          )),
          column('Schedule', scheduleText),
          numeric('Lag', ({ lagSeconds }) => lagSeconds * 1000, duration),
          numeric('Restorable until', ({ restorableMs }) => restorableMs, timestampText),
          numeric('Last backup', ({ lastBackupMs }) => lastBackupMs, timestampText),
          numeric('Next backup', ({ nextBackupMs }) => nextBackupMs, timestampText),
        ]}
        rows={backup === null ? [] : [backup]}
        keyOf={({ target }) => target}
        empty={
          <Empty title="The binlog is not backed up">
            Keep every moment restorable with <code>shoal backup TARGET --keep 14d</code>.
          </Empty>
        }
      />
    </Card>
  );
}

function DdlState({ job }: { readonly job: DdlJob }) {
  const [tone, text] = DDL_STATES[job.state] ?? ['plain', job.state];
  return <Badge tone={tone}>{text}</Badge>;
}

function ddlCell({ type, name, statement, errno, message }: DdlJob) {
  return (
    <>
      {type} <code>{name}</code>
      {statement !== null && <code class="clamped reason quiet">{statement}</code>}
      {errno !== null && (
        <p class="reason">
          Error {errno}: {message ?? 'the message is hidden, because it may quote a row.'}
        </p>
      )}
    </>
  );
}

function ddlProgress({ state, schemaState, rowsDone, rows }: DdlJob) {
  if (rowsDone === 0) return state === 'running' ? schemaState : '–';
  if (state !== 'running' || rows === null || rows < rowsDone) return plural(rowsDone, 'row');
  return <Meter share={rowsDone / rows} label={`${count(rowsDone)} of about ${plural(rows, 'row')}`} />;
}

function timeColumns<Job extends Pick<DdlJob, 'startedMs' | 'finishedMs'>>(nowMs: number): Column<Job>[] {
  const took = ({ startedMs, finishedMs }: Job): number | null =>
    startedMs === null ? null : Math.max(0, (finishedMs ?? nowMs) - startedMs);
  return [
    numeric('Started', ({ startedMs }) => startedMs, timestampText),
    numeric('Duration', took, (ms) => (typeof ms === 'number' && ms < 1000 ? '< 1 s' : duration(ms))),
  ];
}

/** A change that fails before it begins to run online leaves no job, so these come from the errors of statements. */
function FailedChanges() {
  const { failures = [] } = useView('statements', 10_000, { filter: '' }).data ?? {};
  const changes = failures.filter(({ digest }) => /^(ALTER|CREATE|DROP|RENAME|TRUNCATE) /.test(digest ?? ''));
  if (changes.length === 0) return null;
  return (
    <Card title="Failed DDL statements" note="among the latest errors of the running gateways">
      <Table columns={FAILURE_COLUMNS} rows={changes} keyOf={({ id }) => id} empty={null} />
    </Card>
  );
}

function JobLists({
  data: { ddl, backups, binlogBackup, columnar },
  nowMs,
}: {
  readonly data: Data;
  readonly nowMs: number;
}) {
  const backupCell = ({ kind, target, message }: BackupJob) => (
    <>
      {kind} <code>{target}</code>
      {message !== '' && <p class="reason quiet">{message}</p>}
    </>
  );
  return (
    <>
      <FailedChanges />
      <Card title="Schema changes" note="the latest 30, running ones first">
        <Table<DdlJob>
          columns={[
            wideColumn('Job', ddlCell),
            column('State', (job) => <DdlState job={job} />),
            column('Progress', ddlProgress),
            ...timeColumns<DdlJob>(nowMs),
          ]}
          rows={ddl}
          keyOf={({ id }) => id}
          empty={<Empty title="The schema has not been changed yet" />}
        />
      </Card>
      <BinlogBackupCard backup={binlogBackup} />
      <Card title="Backups and restores" note="running and recent">
        <Table<BackupJob>
          columns={[
            wideColumn('Job', backupCell),
            column('State', ({ state }) => <Badge tone={BACKUP_TONES[state]}>{state}</Badge>),
            column('Progress', ({ progress, state }) => <Meter share={progress} tone={BACKUP_TONES[state]} />),
            numeric('Size', (job) => job.bytes, bytes),
            ...timeColumns<BackupJob>(nowMs),
          ]}
          rows={backups}
          keyOf={({ gateway, startedMs }) => `${gateway} ${startedMs}`}
          empty={
            <Empty title="No backup or restore has run">
              Take a backup with <code>shoal backup</code>.
            </Empty>
          }
        />
      </Card>
      <Card title="Columnar replicas" note="as each gateway sees them">
        <Table<ColumnarJob>
          columns={[
            wideColumn('Table', ({ name }) => <code>{name}</code>),
            column('Gateway', ({ gateway }) => gateway),
            column('Origin', ({ origin }) => (origin === 'AUTOMATIC' ? 'automatic' : origin)),
            column('State', ({ available }) =>
              available === 1 ? <Badge tone="good">Ready</Badge> : <Badge tone="info">Not ready</Badge>,
            ),
            column('Progress', ({ progress, available }) => (
              <Meter share={progress} tone={available === 1 ? 'good' : 'info'} />
            )),
            numeric('Size', (job) => job.bytes, bytes),
          ]}
          rows={columnar}
          keyOf={({ name, gateway }) => `${name} ${gateway}`}
          empty={
            <Empty title="No table has a columnar replica">
              Add one with <code>ALTER TABLE … SET TIFLASH REPLICA 1</code>.
            </Empty>
          }
        />
      </Card>
    </>
  );
}

export function Jobs({ status }: { readonly status: Status }) {
  return (
    <>
      <ViewHead title="Jobs" />
      <Await view={useView('jobs', 3000)}>{(data) => <JobLists data={data} nowMs={status.nowMs} />}</Await>
    </>
  );
}
