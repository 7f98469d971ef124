/**
 * `npm run bench -- dashboard [--json] [--seconds 60] [--tables 32] [--clients 8]`
 *
 * Measures what the dashboard's recording costs while no browser looks. The difference in throughput is far below the noise
 * between runs, so the CPU time is taken from a profile instead. The server and its clients share this process. They run
 * short transactions over many tables, which fills the key samples of the heat map.
 */

import type { Profiler } from 'node:inspector';
import { Session } from 'node:inspector/promises';
import { parseArgs } from 'node:util';
import { type Connection, createConnection } from 'mysql2/promise';
import { createLogger, defined, loadConfig, realEnv } from '../../base/index.ts';
import { assemble } from '../../cli/assembly/assemble.ts';
import { describeProcess } from '../../cli/assembly/presets.ts';
import { configSchema } from '../../cli/config.ts';
import { memorySettings } from '../../cli/memory-settings.ts';

const ROWS = 1000;
const SAMPLING_MICROS = 250;
/** The limit, as a percentage of one core. */
const GOAL_PERCENT = 1;

type Frame = Profiler.ProfileNode['callFrame'];

const PARTS: Readonly<Record<string, (frame: Frame) => boolean>> = {
  metrics: ({ url }) => url.endsWith('metric-history.js'),
  'heat map': ({ url }) => url.endsWith('heat-history.js'),
  'last statements': ({ functionName }) => functionName === '#saveLastSqlText',
};

/** Returns the percentage of the profile's samples that have a matching frame on their stack. */
function percentOf({ nodes }: Profiler.Profile, matches: (frame: Frame) => boolean): number {
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const hits = (id: number, isInside: boolean): number => {
    const { callFrame, children = [], hitCount = 0 } = defined(byId.get(id), 'a profile has all its nodes');
    const isCounted = isInside || matches(callFrame);
    return children.reduce((sum, child) => sum + hits(child, isCounted), isCounted ? hitCount : 0);
  };
  const { id: root } = defined(nodes[0], 'a profile has a root');
  return (100 * hits(root, false)) / hits(root, true);
}

async function createTables(client: Connection, tables: number): Promise<void> {
  const rows = Array.from({ length: ROWS }, (_, id) => `(${id}, ${id})`).join();
  await client.query('CREATE DATABASE bench');
  for (let table = 0; table < tables; table++) {
    await client.query(`CREATE TABLE bench.t${table} (id INT PRIMARY KEY, k INT, KEY (k))`);
    await client.query(`INSERT INTO bench.t${table} VALUES ${rows}`);
  }
}

/** Returns the number of transactions. */
async function runClient(client: Connection, tables: number, endMs: number): Promise<number> {
  const random = (limit: number): number => Math.floor(Math.random() * limit);
  let transactions = 0;
  for (; performance.now() < endMs; transactions++) {
    await client.query('BEGIN');
    for (let read = 0; read < 8; read++)
      await client.query(`SELECT k FROM bench.t${random(tables)} WHERE id = ${random(ROWS)}`);
    await client.query(`UPDATE bench.t${random(tables)} SET k = k + 1 WHERE id = ${random(ROWS)}`);
    await client.query('COMMIT');
  }
  return transactions;
}

export async function runDashboard(argv: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      seconds: { type: 'string', default: '60' },
      tables: { type: 'string', default: '32' },
      clients: { type: 'string', default: '8' },
    },
  });
  const [seconds, tables] = [Number(values.seconds), Number(values.tables)];
  const config = loadConfig(configSchema, {
    environment: {},
    flags: { server: { memory: true, 'sql-port': 0, 'status-port': 0 } },
  });
  const log = createLogger({ level: 'warn' });
  const description = describeProcess('start', config);
  const { config: sized, memory } = memorySettings(description, realEnv.host, log);
  const server = await assemble(description, { env: { ...realEnv, host: memory.host }, config: sized, log, memory });
  const { address } = defined(server.listeners[0], 'the server listens');
  const connect = (): Promise<Connection> => createConnection({ ...address, user: 'root' });
  const clients = await Promise.all(Array.from({ length: Number(values.clients) }, connect));
  try {
    await createTables(defined(clients[0], 'there is a client'), tables);
    const inspector = new Session();
    inspector.connect();
    await inspector.post('Profiler.enable');
    await inspector.post('Profiler.setSamplingInterval', { interval: SAMPLING_MICROS });
    await inspector.post('Profiler.start');
    const endMs = performance.now() + seconds * 1000;
    const counts = await Promise.all(clients.map((client) => runClient(client, tables, endMs)));
    const { profile } = await inspector.post('Profiler.stop');
    inspector.disconnect();
    const percents = Object.entries(PARTS).map(([name, matches]) => [name, percentOf(profile, matches)] as const);
    const total = percents.reduce((sum, [, percent]) => sum + percent, 0);
    const perSecond = Math.round(counts.reduce((sum, count) => sum + count, 0) / seconds);
    if (values.json)
      console.log(JSON.stringify({ perSecond, percentOfCore: { ...Object.fromEntries(percents), total } }));
    else {
      console.log(`${perSecond} transactions per second; the goal is less than ${GOAL_PERCENT} % of a core`);
      for (const [name, percent] of [...percents, ['total', total] as const])
        console.log(`${name.padEnd(16)}${percent.toFixed(3)} %`);
    }
    return total < GOAL_PERCENT ? 0 : 1;
  } finally {
    await Promise.all(clients.map((client) => client.end()));
    await server.close();
  }
}
