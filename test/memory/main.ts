/**
 * `npm run test:memory [-- --minutes 1] [--nodes] [--only NAME,…] [--clients N] [--checkout FOLDER]`
 *
 * Runs mixed heavy clients against servers with the smallest memory budget. The resident memory of each server, with its
 * child processes, must stay below one and a half times the budget. A statement must give its whole result or be refused,
 * and small statements must always work. Afterwards every acknowledged commit must be there, and the memory must return.
 *
 * `--only` selects kinds of clients, and `--clients` sets the number of each kind. The memory is read from /proc.
 */

import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { messageOf } from '../../base/index.ts';
import { privateMb } from '../../bench/oltp/cpu-time.ts';
import {
  connect,
  DATABASE,
  deploy,
  firstValue,
  largestMb,
  loadTables,
  partsOf,
  type Server,
  TABLES,
} from './deployment.ts';
import { isRefusal, overBinlog, overCursor, overFlight, overHttp, overMysql, type Reader } from './readers.ts';
import { intactIds, ROWS_PER_WRITE, WRITERS } from './writers.ts';

const { values: flags } = parseArgs({
  options: {
    minutes: { type: 'string', default: '1' },
    nodes: { type: 'boolean', default: false },
    only: { type: 'string' },
    clients: { type: 'string' },
    checkout: { type: 'string' },
  },
});

const MAX_BUDGET_RATIO = 1.5;
const SAMPLE_MS = 50;
const MAX_STALL_MS = 15_000;
/** Writers pause for up to this long, which keeps the data of ten minutes at a few gigabytes. */
const MAX_WRITER_PAUSE_MS = 20_000;
const RETURN_LIMIT_MS = 60_000;

const { small, medium, large, huge, parts } = TABLES;
const largeBytes = large.rows * large.rowBytes;

const READERS: Readonly<Record<string, Reader>> = {
  'scan-2kb': overMysql('SELECT * FROM small', small.rows),
  'scan-100kb': overMysql('SELECT * FROM medium', medium.rows),
  'scan-1mb': overMysql('SELECT * FROM large', large.rows),
  'scan-5mb': overMysql('SELECT * FROM huge ORDER BY id DESC', huge.rows),
  filter: overMysql('SELECT * FROM large WHERE k + id >= 0', large.rows),
  index: overMysql('SELECT * FROM large FORCE INDEX (k) WHERE k >= 0 ORDER BY k', large.rows),
  keys: overMysql(`SELECT * FROM medium WHERE id IN (${[...Array(medium.rows).keys()]})`, medium.rows),
  partitions: overMysql('SELECT * FROM parts ORDER BY id', parts.rows),
  computed: overMysql('SELECT CONCAT(REPEAT(k, 300000), id) FROM small WHERE id < 30', 30),
  sort: overMysql('SELECT * FROM large ORDER BY k + id', large.rows),
  'hash-join': overMysql('SELECT a.body, b.body FROM large a JOIN large b ON a.k + 0 = b.id + 0', large.rows),
  'index-join': overMysql('SELECT a.body, b.body FROM medium a STRAIGHT_JOIN medium b ON b.id = a.k', medium.rows),
  columnar: overMysql('SELECT /*+ READ_FROM_STORAGE(TIFLASH[small]) */ * FROM small', small.rows),
  procedure: overMysql('CALL read_large()', large.rows),
  'procedure-cursor': overMysql('CALL walk_large()', large.rows),
  prepared: overMysql('SELECT * FROM large', large.rows, { isPrepared: true }),
  compressed: overMysql('SELECT * FROM medium', medium.rows, { compress: true }),
  tls: overMysql('SELECT * FROM large', large.rows, { ssl: { rejectUnauthorized: false } }),
  cursor: overCursor('SELECT * FROM large', large.rows),
  http: overHttp('SELECT * FROM large', largeBytes),
  flight: overFlight(`SELECT * FROM ${DATABASE}.large`, largeBytes),
  binlog: overBinlog,
};

let failures = 0;
let checks = 0;

function report(name: string, isGood: boolean, details: string): void {
  console.log(`${isGood ? 'ok  ' : 'FAIL'} ${name.padEnd(20)} ${details}`);
  checks++;
  if (!isGood) failures++;
}

const deployment = await deploy(flags.nodes, flags.checkout);
const { budgetMb, servers } = deployment;
const stop = new AbortController();
const acknowledged: number[] = [];
let nextId = 0;

/** Resolves to false if the run ends first. */
function pause(maxMs: number): Promise<boolean> {
  return delay(maxMs * Math.random(), true, { signal: stop.signal }).catch(() => false);
}

/** Every other time, a reader stops for a while. It then reads on or disconnects. */
async function stall(): Promise<boolean> {
  if (Math.random() < 0.5) return true;
  return (await pause(2 * MAX_STALL_MS)) && Math.random() < 0.5;
}

const rounds = new Map<string, (server: Server) => Promise<void>>();
for (const [name, read] of Object.entries(READERS)) rounds.set(name, (server) => read(server, stall));
for (const [name, write] of Object.entries(WRITERS)) {
  rounds.set(name, async (server) => {
    const ids = Array.from({ length: ROWS_PER_WRITE }, () => nextId++);
    await write(server, ids);
    acknowledged.push(...ids);
    await pause(2 * MAX_WRITER_PAUSE_MS);
  });
}

async function runClients(name: string, count: number): Promise<void> {
  const round = rounds.get(name);
  assert.ok(round !== undefined, `${name} is not one of ${[...rounds.keys()].join(', ')}`);
  let [completed, refused] = [0, 0];
  const errors = new Set<string>();
  const client = async (_: unknown, at: number): Promise<void> => {
    while (!stop.signal.aborted) {
      try {
        await round(servers[at % servers.length] as Server);
        completed++;
      } catch (error) {
        if (isRefusal(error)) refused++;
        else errors.add(messageOf(error).slice(0, 200));
        await pause(2000);
      }
    }
  };
  await Promise.all(Array.from({ length: count }, client));
  report(
    name,
    errors.size === 0 && completed > 0,
    `${completed} completed, ${refused} refused ${[...errors].join('; ')}`,
  );
}

async function runSmallStatements(server: Server): Promise<void> {
  const connection = await connect(server);
  let [count, slowestMs] = [0, 0];
  const mostBytes = new Map<string, number>();
  for (; await pause(400); count++) {
    const startMs = performance.now();
    assert.equal(await firstValue(connection, 'SELECT k FROM small WHERE id = 0'), 0);
    slowestMs = Math.max(slowestMs, performance.now() - startMs);
    for (const [part, bytes] of await partsOf(connection))
      mostBytes.set(part, Math.max(bytes, mostBytes.get(part) ?? 0));
  }
  console.log(
    `     the most in each part, in MiB: ${[...mostBytes].map(([part, bytes]) => `${part} ${bytes >> 20}`).join(', ')}`,
  );
  await connection.end();
  report('small statements', count > 0, `${count} completed, the slowest in ${slowestMs.toFixed(0)} ms`);
}

async function watchMemory(isDone: () => boolean): Promise<void> {
  let peakMb = 0;
  for (; !isDone(); await delay(SAMPLE_MS)) peakMb = Math.max(peakMb, largestMb(deployment));
  const ratio = peakMb / budgetMb;
  report('peak memory', ratio <= MAX_BUDGET_RATIO, `${peakMb.toFixed(0)} MiB, ${ratio.toFixed(2)} times the budget`);
}

async function chargedBytes(server: Server): Promise<number> {
  const connection = await connect(server);
  const parts = await partsOf(connection);
  await connection.end();
  return (parts.get('statements') ?? 0) + (parts.get('transfers') ?? 0);
}

/** The caches are full by now. Program files are left out, because each process would count the same pages. */
async function checkMemoryReturns(beforeMb: number): Promise<void> {
  const deadlineMs = performance.now() + RETURN_LIMIT_MS;
  for (; ; await delay(1000)) {
    const charged = Math.max(...(await Promise.all(servers.map(chargedBytes))));
    const afterMb = largestMb(deployment, privateMb);
    const isGood = charged === 0 && afterMb <= budgetMb;
    if (!isGood && performance.now() < deadlineMs) continue;
    const details = `${afterMb.toFixed(0)} MiB without program files, from ${beforeMb.toFixed(0)} MiB before; ${charged} bytes are still charged`;
    return report('memory returns', isGood, details);
  }
}

async function checkCommits(server: Server): Promise<void> {
  const connection = await connect(server);
  const intact = await intactIds(connection);
  await connection.end();
  const lost = acknowledged.filter((id) => !intact.has(id));
  report('commits', lost.length === 0, `${acknowledged.length} rows acknowledged, ${lost.length} lost or wrong`);
}

try {
  const [first] = servers as [Server];
  await loadTables(deployment);
  const beforeMb = largestMb(deployment, privateMb);
  const names = flags.only?.split(',') ?? [...rounds.keys()];
  const timer = setTimeout(() => stop.abort(), Number(flags.minutes) * 60_000);
  let isDone = false;
  const clients = names.map((name) => runClients(name, Number(flags.clients ?? 2)));
  const load = Promise.all([...clients, runSmallStatements(first)]).finally(() => (isDone = true));
  await Promise.all([load, watchMemory(() => isDone)]).finally(() => clearTimeout(timer));
  await checkCommits(first);
  await checkMemoryReturns(beforeMb);
} catch (error) {
  report('run', false, messageOf(error));
} finally {
  await deployment.stop();
}
console.log(`${checks - failures} passed, ${failures} failed`);
process.exit(failures === 0 ? 0 : 1);
