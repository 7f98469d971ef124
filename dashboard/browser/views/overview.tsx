/** The present load, the graphs, the ways to connect and the largest tables. */

import { type GraphName, type History, LARGEST_TABLES, type Status, type TableSize } from '../../reports/api.ts';
import { bytes, compactNumber, count, decimal, duration, type Format, percent, plural, seconds } from '../format.ts';
import { Graph } from '../parts/graph.tsx';
import {
  Await,
  Card,
  CopyButton,
  Empty,
  LabeledValueList,
  TimeSpanSelector,
  Unreported,
  ViewHead,
} from '../parts/layout.tsx';
import { numeric, Table, wideColumn } from '../parts/table.tsx';
import { useView } from '../server.ts';
import { useSpanMinutes } from '../state.ts';

const GRAPHS: readonly (readonly [name: GraphName, title: string, unit: string, format: Format])[] = [
  ['queries', 'Queries', 'per second', compactNumber],
  ['latency', 'Latency', 'percentiles, logarithmic', duration],
  ['errors', 'Errors', 'per second', compactNumber],
  ['connections', 'Connections', 'open', compactNumber],
  ['cpu', 'CPU', 'share of one core', percent],
  ['memory', 'Memory', 'resident', bytes],
  ['disk', 'Disk', 'free space', bytes],
  ['lag', 'Binlog and replica lag', 'slowest of each kind', seconds],
  ['replicas', 'Replica health', 'regions with a fault', compactNumber],
  ['elections', 'Elections', 'won in ten seconds', compactNumber],
  ['sync', 'Sync latency', 'median of the Raft log', seconds],
  ['levels', 'Data files', 'size of each level', bytes],
  ['debt', 'Compaction debt', 'writes nearly stop at 100%', percent],
  ['stalls', 'Write stalls', 'time throttled or stalled', percent],
  ['reads', 'Read latency', 'mean of the data files', seconds],
  ['hits', 'Cache hits', 'share of lookups', percent],
];
const CLUSTER_GRAPHS: readonly GraphName[] = ['replicas', 'elections'];
/** The graphs of what only Shoal's stores and PD members report. */
const STORE_GRAPHS: readonly GraphName[] = [...CLUSTER_GRAPHS, 'sync', 'levels', 'debt', 'stalls', 'reads', 'hits'];

function Tiles({ status: { load, members, nodes } }: { readonly status: Status }) {
  const up = members.filter((member) => member.state === 'Up').length;
  const isKnown = up > 0;
  const tiles = [
    ['Queries per second', decimal(load?.queriesPerSecond)],
    ['p50 latency', duration(load?.p50Ms)],
    ['p99 latency', duration(load?.p99Ms)],
    ['Errors per second', decimal(load?.errorsPerSecond)],
    ['Connections', count(load?.connections)],
    nodes.length > 0
      ? ['Nodes up', `${nodes.filter(({ isDown }) => !isDown).length} of ${nodes.length}`]
      : ['Processes up', `${up} of ${members.length}`],
  ] as const;
  return <LabeledValueList kind="tiles" facts={tiles.map(([name, value]) => [name, isKnown ? value : '–'])} />;
}

/** Statements that hang make no process unhealthy, and complete no query that a graph could show. */
function LockWaitNotice() {
  const waits = useView('activity', 10_000).data?.counts.waits ?? 0;
  if (waits === 0) return null;
  return (
    <p class="notice">
      Waiting for a lock: <a href="#activity">{plural(waits, 'statement')}</a>
    </p>
  );
}

function Graphs({ history: { timesMs, graphs }, status }: { readonly history: History; readonly status: Status }) {
  const hidden = status.isTikv ? STORE_GRAPHS : status.members[0]?.role === 'server' ? CLUSTER_GRAPHS : [];
  // The host tells the members apart only if they are on several.
  const hosts = new Set(graphs.cpu.map(({ name }) => / (.*):/.exec(name)?.[1]));
  const short = (name: string): string => (hosts.size === 1 ? name.replace(/ \S*:(\d+)$/, ' :$1') : name);
  const members = graphs.cpu.map(({ name }) => short(name));
  return (
    <div class="grid">
      {GRAPHS.filter(([name]) => !hidden.includes(name)).map(([name, title, unit, format]) => (
        <Card key={name} title={title} note={unit}>
          {graphs[name].length > 0 ? (
            <Graph
              title={title}
              timesMs={timesMs}
              series={graphs[name].map((series) => ({ ...series, name: short(series.name) }))}
              format={format}
              isBytes={format === bytes}
              isLogarithmic={name === 'latency'}
              colorOf={(series, at) => (name === 'queries' || !members.includes(series) ? at : members.indexOf(series))}
            />
          ) : members.length === 0 ? (
            <Empty title="No samples yet">One is taken every ten seconds.</Empty>
          ) : (
            <Empty title="Nothing to show in this time span" />
          )}
        </Card>
      ))}
    </div>
  );
}

function ConnectionInstructions({ status, database }: { readonly status: Status; readonly database: string }) {
  const { port } = status;
  const host = ['0.0.0.0', '::'].includes(status.host) ? location.hostname.replace(/^\[|\]$/g, '') : status.host;
  const address = `${host.includes(':') ? `[${host}]` : host}:${port}/${encodeURIComponent(database)}`;
  const ways = [
    ['Shell', `shoal shell --host ${host} --port ${port} --user root`],
    ['MySQL client', `mysql --host ${host} --port ${port} --user root`],
    ['DATABASE_URL', `mysql://root@${address}`],
    ['JDBC', `jdbc:mysql://${address}?user=root`],
  ] as const;
  return (
    <dl class="ways">
      {ways.map(([name, line]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>
            <code>{line}</code>
            <CopyButton text={line} />
          </dd>
        </div>
      ))}
    </dl>
  );
}

export function Overview({ status }: { readonly status: Status }) {
  const history = useView('history', 5000, { minutes: useSpanMinutes() });
  const tables = useView('tables', 30_000);
  // A server without tables has nothing in its graphs yet, and its user wants to connect.
  const isNew = tables.data?.length === 0;
  const connectAndTables = (
    <div class="grid">
      <Card title="Connect">
        <ConnectionInstructions status={status} database={tables.data?.[0]?.database ?? ''} />
      </Card>
      <Card title="Largest tables" note={`the top ${LARGEST_TABLES}, estimated`}>
        <Await view={tables}>
          {(rows) => (
            <Table<TableSize>
              columns={[
                wideColumn('Table', ({ database, name }) => `${database}.${name}`),
                numeric('Rows', (table) => table.rows, count),
                numeric('Size', (table) => table.bytes, bytes),
              ]}
              rows={rows}
              limit={LARGEST_TABLES}
              total={0}
              keyOf={({ database, name }) => `${database}.${name}`}
              empty={
                <Empty title="There are no tables yet">
                  Create one in the <a href="#console">console</a>.
                </Empty>
              }
            />
          )}
        </Await>
      </Card>
    </div>
  );
  return (
    <>
      <ViewHead title="Overview">
        <TimeSpanSelector />
      </ViewHead>
      <Tiles status={status} />
      <LockWaitNotice />
      <Unreported
        addresses={status.members.flatMap(({ role, state, address }) =>
          role === 'gateway' && state === 'Down' ? address : [],
        )}
      />
      {isNew && connectAndTables}
      <Await view={history}>{(data) => <Graphs history={data} status={status} />}</Await>
      {!isNew && connectAndTables}
    </>
  );
}
