/** The processes of the cluster by role, and the replication into and out of it. */

import type { BinlogReader, Channel, Member, Replication, Role, Status } from '../../reports/api.ts';
import { bytes, count, duration, percent, seconds } from '../format.ts';
import { Await, Badge, Card, Empty, LabeledValueList, Meter, type Tone, ViewHead } from '../parts/layout.tsx';
import { column, numeric, Table, wideColumn } from '../parts/table.tsx';
import { useView } from '../server.ts';

const ROLES: readonly (readonly [role: Role, title: string])[] = [
  ['server', 'Server'],
  ['gateway', 'SQL gateways'],
  ['pd', 'Placement drivers'],
  ['store', 'Stores'],
  ['columnar', 'Columnar nodes'],
  ['binlog', 'Binlog nodes'],
];
const NEARLY_FULL = 0.9;

function toneOf(state: string): Tone {
  return state === 'Up' ? 'good' : state === 'Down' ? 'bad' : 'warning';
}

function Disk({ disk: { freeBytes, capacityBytes } }: { readonly disk: NonNullable<Member['disk']> }) {
  const share = 1 - freeBytes / capacityBytes;
  return (
    <Meter
      share={share}
      tone={share > NEARLY_FULL ? 'bad' : 'info'}
      label={`${bytes(freeBytes)} free of ${bytes(capacityBytes)}`}
    />
  );
}

function Memory({ memory: { budgetBytes, parts } }: { readonly memory: NonNullable<Member['memory']> }) {
  const usedBytes = parts.reduce((sum, part) => sum + part.usedBytes, 0);
  return (
    <details class="memory">
      <summary>
        Memory budget: {bytes(usedBytes)} used of {bytes(budgetBytes)}
      </summary>
      {parts.map((part) => (
        <Meter
          key={part.name}
          share={part.usedBytes / part.limitBytes}
          label={`${part.name.replaceAll('_', ' ')}: ${bytes(part.usedBytes)} of ${bytes(part.limitBytes)}`}
        />
      ))}
    </details>
  );
}

function MemberBox({ member, status }: { readonly member: Member; readonly status: Status }) {
  const { role, address, node, state, store, disk, labels, startedMs } = member;
  const { nowMs, problemDetails } = status;
  const conditions = new Set(problemDetails.flatMap((one) => (one.address === address ? [one.condition] : [])));
  const regions =
    store === null || state === 'Down'
      ? []
      : ([
          ['Regions', count(store.regions)],
          ['Leaders', count(store.leaders)],
        ] as const);
  return (
    <li class={`member ${state === 'Up' && conditions.size > 0 ? 'warning' : toneOf(state)}`}>
      <div class="member-head">
        <strong>{address}</strong>
        {member.isLeader && <Badge tone="info">leader</Badge>}
        <Badge tone={toneOf(state)}>{state}</Badge>
      </div>
      <div class="tags">
        {node !== null && <Badge tone="plain">node {node}</Badge>}
        {role === 'store' && store !== null && <Badge tone="plain">store {store.id}</Badge>}
        {[...conditions].map((condition) => (
          <Badge key={condition} tone="warning">
            {condition}
          </Badge>
        ))}
        {labels.map((label) => (
          <Badge key={label} tone="plain">
            {label}
          </Badge>
        ))}
      </div>
      <LabeledValueList
        facts={[
          ['Version', member.version || '–'],
          ['Uptime', duration(startedMs === 0 ? null : Math.max(0, nowMs - startedMs))],
          [node === null ? 'CPU' : 'Node CPU', percent(member.cpuCores)],
          [node === null ? 'Memory' : 'Node memory', bytes(member.memoryBytes)],
          ...regions,
        ]}
      />
      {disk !== null && role !== 'gateway' && role !== 'pd' && <Disk disk={disk} />}
      {member.memory !== null && <Memory memory={member.memory} />}
    </li>
  );
}

function ReplicationTables({ replication: { readers, channels } }: { readonly replication: Replication }) {
  return (
    <>
      <Card title="Binlog readers">
        <Table<BinlogReader>
          columns={[
            wideColumn('Account', ({ account }) => account),
            column('Gateway', ({ gateway }) => gateway),
            column('Position', ({ file, position }) => `${file}:${position}`),
            numeric('Unread', ({ lagBytes }) => lagBytes, bytes),
            numeric('Lag', ({ lagSeconds }) => lagSeconds, seconds),
          ]}
          rows={readers}
          keyOf={(reader) => readers.indexOf(reader)}
          empty={
            <Empty title="No client is reading the binlog">Replicas and CDC tools connect to the MySQL port.</Empty>
          }
        />
      </Card>
      <Card title="Replication channels">
        <Table<Channel>
          columns={[
            column('Channel', ({ name }) => name || '(default)'),
            column('Source', ({ source }) => source),
            column('Receiver', ({ receiver }) => (
              <Badge tone={receiver === 'ON' ? 'good' : 'warning'}>{receiver}</Badge>
            )),
            column('Applier', ({ applier }) => <Badge tone={applier === 'ON' ? 'good' : 'warning'}>{applier}</Badge>),
            numeric('Lag', ({ lagSeconds }) => lagSeconds, seconds),
            wideColumn('Error', ({ error }) => error),
          ]}
          rows={channels}
          keyOf={({ name }) => name}
          empty={
            <Empty title="Shoal does not replicate from another server">
              CHANGE REPLICATION SOURCE TO sets up a channel.
            </Empty>
          }
        />
      </Card>
    </>
  );
}

function upText(members: readonly Member[]): string {
  const [up, unknown] = ['Up', 'Unknown'].map((wanted) => members.filter(({ state }) => state === wanted).length);
  if (unknown === members.length) return `${unknown} of unknown state`;
  return `${up} of ${members.length} up${unknown === 0 ? '' : `, ${unknown} unknown`}`;
}

export function Topology({ status }: { readonly status: Status }) {
  const { members } = status;
  const replication = useView('replication', 5000);
  return (
    <>
      <ViewHead title="Topology" />
      {ROLES.map(([role, title]) => {
        const some = members.filter((member) => member.role === role);
        const note = role === 'server' ? 'all roles in one process' : upText(some);
        return (
          some.length > 0 && (
            <Card key={role} title={title} note={note}>
              <ul class="members">
                {some.map((member) => (
                  <MemberBox key={`${member.address} ${member.node}`} member={member} status={status} />
                ))}
              </ul>
            </Card>
          )
        );
      })}
      <Await view={replication}>{(data) => <ReplicationTables replication={data} />}</Await>
    </>
  );
}
