/**
 * `npm run bench -- ch [--json] [--warehouses 1] [--threads 4] [--warm-up 20] [--rounds 3] [--seconds 12]`
 *
 * CH-benCHmark by go-tpc: TPC-C, and 22 analytical queries on the same tables. The replica process is held to the last
 * core. Rounds of TPC-C with one stream of queries alternate with rounds beside a busy loop on that core, and the result
 * is the median ratio of their throughputs. Meanwhile, a check verifies that columnar queries see all earlier commits.
 * It needs Linux and taskset.
 */

import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import type { Connection } from 'mysql2/promise';
import { pause, realEnv } from '../../base/index.ts';
import { type ServerProcess, startServer } from '../../test/support/server-process.ts';
import { connect, connectToEmpty, median } from '../oltp/side-by-side.ts';
import { capture, type Target } from '../oltp/sysbench.ts';
import { copyAsColumns, readFrom } from '../tpch/load.ts';
import { type ChResult, DATABASE, GoTpc } from './go-tpc.ts';

const TABLES = 'customer district history item nation new_order order_line orders region stock supplier warehouse';
const QUERIES = 22;
const CHECK_MS = 250;

interface Round {
  /** New orders per minute beside the busy loop, and beside the queries. */
  readonly besideLoop: number;
  readonly besideQueries: number;
  readonly queries: number;
  /** The queries that read the row store, because a replica lagged. */
  readonly fromRows: number;
  readonly checks: number;
}

async function pinReplicaProcess({ child: { pid } }: ServerProcess, core: string): Promise<void> {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ');
  const replica = children.find((child) => readFileSync(`/proc/${child}/cmdline`, 'utf8').includes('/columnar-'));
  if (replica === undefined) throw new Error('the server has no replica process');
  await capture('taskset', ['--all-tasks', '--cpu-list', '--pid', core, replica]);
}

async function besideBusyLoop<T>(core: string, work: () => Promise<T>): Promise<T> {
  const loop = spawn('taskset', ['--cpu-list', core, process.execPath, '--eval', 'for (;;);'], { stdio: 'ignore' });
  try {
    return await work();
  } finally {
    loop.kill();
  }
}

async function columnarQueries({ host, statusPort }: ServerProcess): Promise<number> {
  const metrics = await (await fetch(`http://${host}:${statusPort}/metrics`)).text();
  return Number(/^shoal_columnar_queries\S* (\d+)/m.exec(metrics)?.[1]);
}

/**
 * Each new order adds a row to `orders` and advances its district's counter. A columnar query must find both in
 * agreement, and at least as many orders as the row store had before. Returns the number of checks.
 */
async function checkFreshness(target: Target, isOver: () => boolean): Promise<number> {
  const [rows, columns] = [await connect(target, DATABASE), await connect(target, DATABASE)];
  const numbers = async (connection: Connection, sql: string): Promise<number[]> =>
    ((await connection.query({ sql, rowsAsArray: true }))[0] as unknown[][])[0]!.map(Number);
  const counted = 'SELECT SUM(d_next_o_id - 1) FROM district';
  try {
    await readFrom(rows, 'rows');
    await readFrom(columns, 'columns');
    let checks = 0;
    for (; !isOver(); checks++) {
      const [before = 0] = await numbers(rows, counted);
      const [orders = 0, counters] = await numbers(columns, `SELECT COUNT(*), (${counted}) FROM orders`);
      if (orders < before || orders !== counters) {
        throw new Error(`after ${before} orders, a columnar query saw ${orders} orders and counters for ${counters}`);
      }
      await pause(realEnv.timers, CHECK_MS);
    }
    return checks;
  } finally {
    await Promise.all([rows.end(), columns.end()]);
  }
}

/** Loads the tables, and runs each query once while the row store is forbidden. */
async function load(tpc: GoTpc, target: Target): Promise<ChResult> {
  const connection = await connectToEmpty(target, DATABASE);
  await tpc.load(target);
  await tpc.loadCh(target);
  await connection.query(`ANALYZE TABLE ${TABLES.replaceAll(' ', ', ')}`);
  await copyAsColumns(connection, TABLES.split(' '));
  await connection.query("SET GLOBAL tidb_isolation_read_engines = 'tiflash'");
  const alone = await tpc.runCh(target, '--threads', '0', '--count', `${QUERIES}`);
  await connection.query('SET GLOBAL tidb_isolation_read_engines = DEFAULT');
  await connection.end();
  if (alone.queryMs.size !== QUERIES) throw new Error(`only ${alone.queryMs.size} of ${QUERIES} queries ran`);
  return alone;
}

export async function runCh(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      warehouses: { type: 'string', default: '1' },
      threads: { type: 'string', default: '4' },
      'warm-up': { type: 'string', default: '20' },
      rounds: { type: 'string', default: '3' },
      seconds: { type: 'string', default: '12' },
    },
  });
  const print = (line: string): void => (flags.json ? undefined : console.log(line));
  const tpc = await GoTpc.install(Number(flags.warehouses), Number(flags.threads));
  const core = `${availableParallelism() - 1}`;
  const server = await startServer();
  const target: Target = { name: 'Shoal', host: server.host, port: server.sqlPort, pid: server.child.pid };
  const run = (streams: number, seconds: string): Promise<ChResult> =>
    tpc.runCh(target, '--acThreads', `${streams}`, '--time', `${seconds}s`);
  const measure = async (): Promise<Round> => {
    const { newOrdersPerMinute: besideLoop } = await besideBusyLoop(core, () => run(0, flags.seconds));
    const before = await columnarQueries(server);
    let isOver = false;
    const mixed = run(1, flags.seconds).finally(() => {
      isOver = true;
    });
    const [{ newOrdersPerMinute, queries }, checks] = await Promise.all([mixed, checkFreshness(target, () => isOver)]);
    const fromRows = Math.max(0, queries + checks - ((await columnarQueries(server)) - before));
    return { besideLoop, besideQueries: newOrdersPerMinute, queries, fromRows, checks };
  };
  const rounds: Round[] = [];
  try {
    const { queryMs } = await load(tpc, target);
    print(`First runs from columns, ms: ${[...queryMs].map(([query, ms]) => `Q${query} ${ms.toFixed(0)}`).join(', ')}`);
    await pinReplicaProcess(server, core);
    await run(1, flags['warm-up']);
    while (rounds.length < Number(flags.rounds)) {
      const round = await measure();
      rounds.push(round);
      print(
        `${round.besideLoop.toFixed(0)} tpmC beside a busy loop, ${round.besideQueries.toFixed(0)} beside ` +
          `${round.queries} queries, of which ${round.fromRows} read rows; ${round.checks} checks saw all commits`,
      );
    }
  } finally {
    await server.stop();
  }
  const ratio = median(rounds.map(({ besideLoop, besideQueries }) => besideQueries / besideLoop));
  console.log(flags.json ? JSON.stringify({ ratio, rounds }) : `TPC-C keeps ${ratio.toFixed(2)} of its throughput`);
  return 0;
}
