/**
 * `npm run bench -- columnar [--json] [--scale 0.1] [--seconds 20]`
 *
 * Measures the cost and freshness of columnar replicas: rows ingested per second, the delay until a columnar query sees
 * a commit under write load, and the latency of small requests during columnar TPC-H queries. The baseline for that
 * latency is another program that keeps one core busy.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { parseArgs } from 'node:util';
import type { Connection } from 'mysql2/promise';
import { type Latencies, Probe, summarize } from '../../test/neighbours/probe.ts';
import { startServer } from '../../test/support/server-process.ts';
import { cpuMicros } from '../oltp/cpu-time.ts';
import type { Target } from '../oltp/sysbench.ts';
import { connect, copyAsColumns, DATABASE, load } from '../tpch/load.ts';
import { QUERIES, queryAt } from '../tpch/queries.ts';

const WRITERS = 4;
const SMALL_TABLES = `
CREATE DATABASE neighbour; CREATE TABLE neighbour.point (id INT PRIMARY KEY, v INT);
CREATE TABLE neighbour.changed (id INT PRIMARY KEY, v INT); INSERT INTO neighbour.point VALUES (7, 1);
INSERT INTO neighbour.changed VALUES (7, 1)`;

async function runAll(connection: Connection, sql: string): Promise<void> {
  for (const statement of sql.split(';')) await connection.query(statement);
}

/** Returns the rows ingested per CPU second of the server and the process that holds the columnar replicas. */
async function ingest(connection: Connection, { pid }: Target): Promise<number> {
  const [tables] = await connection.query(
    `SELECT SUM(TABLE_ROWS) AS n FROM information_schema.tables WHERE TABLE_SCHEMA = '${DATABASE}'`,
  );
  const before = cpuMicros(pid) ?? Number.NaN;
  await copyAsColumns(connection);
  const seconds = ((cpuMicros(pid) ?? Number.NaN) - before) / 1e6;
  return Number((tables as { n: string }[])[0]?.n) / seconds;
}

/**
 * Measures the time from a commit's response to the response of a columnar query. Fails if the query does not see the
 * commit.
 */
async function freshness(target: Target, seconds: number): Promise<Latencies> {
  const own = await connect(target, 'neighbour');
  await own.query('CREATE TABLE fresh (id INT AUTO_INCREMENT PRIMARY KEY, v INT)');
  await own.query('ALTER TABLE fresh SET TIFLASH REPLICA 1');
  const available = "SELECT 1 FROM information_schema.tiflash_replica WHERE TABLE_NAME = 'fresh' AND AVAILABLE = 1";
  while (((await own.query(available))[0] as unknown[]).length === 0);
  const reader = await connect(target, 'neighbour');
  await reader.query("SET SESSION tidb_isolation_read_engines = 'tiflash'");
  const endsAt = performance.now() + seconds * 1000;
  const writers = Array.from({ length: WRITERS }, async () => {
    const writer = await connect(target, 'neighbour');
    while (performance.now() < endsAt) await writer.query('INSERT INTO fresh (v) VALUES (1), (2), (3)');
    await writer.end();
  });
  const found: number[] = [];
  while (performance.now() < endsAt) {
    const [{ insertId }] = (await own.query('INSERT INTO fresh (v) VALUES (0)')) as unknown as [{ insertId: number }];
    const startedAt = performance.now();
    const [rows] = await reader.query('SELECT COUNT(*) AS n FROM fresh WHERE id = ?', [insertId]);
    found.push(performance.now() - startedAt);
    if ((rows as { n: number }[])[0]?.n !== 1) throw new Error(`row ${insertId} is missing in the columns`);
  }
  await Promise.all([...writers, own.end(), reader.end()]);
  return summarize(found);
}

interface Neighbour {
  readonly read: Latencies;
  readonly commit: Latencies;
}

/** Measures the latency of small requests while `work` runs. */
async function beside(target: Target, work: () => Promise<void>): Promise<Neighbour> {
  const probe = await Probe.start(target);
  await work();
  const { latencies } = await probe.stop();
  return { read: summarize(latencies[1]), commit: summarize(latencies[2]) };
}

async function analytics(target: Target, scale: number, seconds: number): Promise<void> {
  const connection = await connect(target, DATABASE);
  await connection.query("SET SESSION tidb_isolation_read_engines = 'tiflash'");
  const endsAt = performance.now() + seconds * 1000;
  for (let i = 0; performance.now() < endsAt; i++) await connection.query(queryAt((i % QUERIES) + 1, scale));
  await connection.end();
}

async function busyLoop(seconds: number): Promise<void> {
  const program = `const end = Date.now() + ${seconds * 1000}; while (Date.now() < end);`;
  await once(spawn(process.execPath, ['-e', program], { stdio: 'ignore' }), 'exit');
}

function describe(name: string, { p50, p99, max }: Latencies): string {
  return `${name.padEnd(36)} p50 ${p50.toFixed(1)} ms, p99 ${p99.toFixed(1)}, longest ${max.toFixed(1)}`;
}

export async function runColumnar(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      scale: { type: 'string', default: '0.1' },
      seconds: { type: 'string', default: '20' },
    },
  });
  const [scale, seconds] = [Number(flags.scale), Number(flags.seconds)];
  const server = await startServer();
  try {
    const target: Target = { name: 'Shoal', host: server.host, port: server.sqlPort, pid: server.child.pid };
    await load(target, scale);
    const connection = await connect(target, DATABASE);
    await runAll(connection, SMALL_TABLES);
    const rowsPerSecond = await ingest(connection, target);
    await connection.end();
    const fresh = await freshness(target, seconds);
    // Warm-up: the first run of each query compiles its loops.
    await analytics(target, scale, seconds / 2);
    const withQueries = await beside(target, () => analytics(target, scale, seconds));
    const withLoop = await beside(target, () => busyLoop(seconds));
    if (flags.json) console.log(JSON.stringify({ rowsPerSecond, fresh, withQueries, withLoop }));
    else {
      console.log(`copied ${Math.round(rowsPerSecond)} rows a second of CPU`);
      console.log(describe('from a commit to columns that have it', fresh));
      console.log(describe('a point read beside TPC-H', withQueries.read));
      console.log(describe('… beside a busy loop', withLoop.read));
      console.log(describe('a commit beside TPC-H', withQueries.commit));
      console.log(describe('… beside a busy loop', withLoop.commit));
    }
    return 0;
  } finally {
    await server.stop();
  }
}
