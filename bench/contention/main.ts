/**
 * `npm run bench -- contention [--json] [--rounds 5] [--only WORD] [--peer mysql://root@host:port]`
 *
 * Measures transactions that compete for locks on Shoal and MySQL, both with durable commits: updates of one row,
 * children of one parent with 20 ms of work in each transaction, and job queues with SKIP LOCKED. After one warm-up
 * round, the servers take turns on the same tables, so a queue's later rounds run behind more finished jobs.
 */

import { parseArgs } from 'node:util';
import { type Connection, createConnection, type QueryError } from 'mysql2/promise';
import { startServer } from '../../test/support/server-process.ts';
import { cpuMicros } from '../oltp/cpu-time.ts';
import { openPeer } from '../oltp/peer.ts';
import { untilAtRest } from '../oltp/rest.ts';
import type { Target } from '../oltp/sysbench.ts';
import { WORKLOADS, type Workload } from './workloads.ts';

const DEADLOCK = 1213;
const DATABASE = 'contention';

interface Round {
  readonly perSecond: number;
  /** Their victims are retried. */
  readonly deadlocks: number;
  /** The server's CPU microseconds per transaction, including background work. */
  readonly cpuMicros: number;
}

interface Result {
  readonly name: string;
  readonly rounds: readonly { readonly shoal: Round; readonly peer: Round }[];
}

function connect({ host, port }: Target, database?: string): Promise<Connection> {
  return createConnection({ host, port, user: 'root', ...(database === undefined ? {} : { database }) });
}

async function setUp(target: Target, workload: Workload, rounds: number): Promise<void> {
  const connection = await connect(target);
  for (const verb of ['DROP DATABASE IF EXISTS', 'CREATE DATABASE', 'USE'])
    await connection.query(`${verb} ${DATABASE}`);
  await workload.setUp(connection, rounds * workload.count);
  await connection.end();
}

async function isDeadlocked(transaction: Promise<void>): Promise<boolean> {
  try {
    await transaction;
    return false;
  } catch (error) {
    if ((error as QueryError).errno === DEADLOCK) return true;
    throw error;
  }
}

async function measure(target: Target, { clients, count, transact }: Workload): Promise<Round> {
  const connections = await Promise.all(Array.from({ length: clients }, () => connect(target, DATABASE)));
  const [cpuBefore, startedAt] = [cpuMicros(target.pid) ?? Number.NaN, performance.now()];
  let started = 0;
  let deadlocks = 0;
  await Promise.all(
    connections.map(async (connection) => {
      while (started++ < count) while (await isDeadlocked(transact(connection))) deadlocks++;
      await connection.end();
    }),
  );
  const perSecond = (count * 1000) / (performance.now() - startedAt);
  await untilAtRest(target.pid);
  return { perSecond, deadlocks, cpuMicros: ((cpuMicros(target.pid) ?? Number.NaN) - cpuBefore) / count };
}

async function compare(shoal: Target, peer: Target, workload: Workload, count: number): Promise<Result> {
  for (const target of [shoal, peer]) await setUp(target, workload, count + 1);
  const rounds: Result['rounds'][number][] = [];
  for (let round = 0; round <= count; round++)
    rounds.push({ shoal: await measure(shoal, workload), peer: await measure(peer, workload) });
  return { name: workload.name, rounds: rounds.slice(1) };
}

function print({ name, rounds }: Result): void {
  const medianRatio = (figure: keyof Round): string => {
    const ratios = rounds.map(({ shoal, peer }) => shoal[figure] / peer[figure]).sort((a, b) => a - b);
    return `${ratios[ratios.length >> 1]?.toFixed(2)}×`;
  };
  const costs = (side: 'shoal' | 'peer'): string => {
    const deadlocks = rounds.reduce((sum, round) => sum + round[side].deadlocks, 0);
    return `${rounds.map((round) => round[side].cpuMicros.toFixed(0)).join(' ')} (${deadlocks} deadlocks)`;
  };
  const ratios = `throughput ${medianRatio('perSecond')}, CPU ${medianRatio('cpuMicros')}`;
  console.log(`${name.padEnd(24)} ${ratios}; µs by round: Shoal ${costs('shoal')}, MySQL ${costs('peer')}`);
}

export async function runContention(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      rounds: { type: 'string', default: '5' },
      only: { type: 'string', default: '' },
      peer: { type: 'string' },
    },
  });
  const peer = await openPeer(flags.peer);
  const server = await startServer();
  const shoal: Target = { name: 'Shoal', host: server.host, port: server.sqlPort, pid: server.child.pid };
  const results: Result[] = [];
  try {
    for (const workload of WORKLOADS.filter(({ name }) => name.includes(flags.only))) {
      const result = await compare(shoal, peer, workload, Number(flags.rounds));
      results.push(result);
      if (!flags.json) print(result);
    }
  } finally {
    await server.stop();
    await peer.close();
  }
  if (flags.json) console.log(JSON.stringify(results));
  return 0;
}
