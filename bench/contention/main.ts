/**
 * `npm run bench -- contention [--json] [--rounds 5] [--only WORD] [--peer mysql://root@host:port]`
 *
 * Measures transactions that compete for locks on Shoal and MySQL, both with durable commits: updates of one row,
 * children of one parent with 20 ms of work in each transaction, and job queues with SKIP LOCKED. After one warm-up
 * round, the servers take turns on the same tables, so a queue's later rounds run behind more finished jobs.
 */

import { parseArgs } from 'node:util';
import type { Connection, QueryError } from 'mysql2/promise';
import { connect, connectToEmpty, costOf, median, withServers } from '../oltp/side-by-side.ts';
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

async function setUp(target: Target, workload: Workload, rounds: number): Promise<void> {
  const connection = await connectToEmpty(target, DATABASE);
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
  let started = 0;
  let deadlocks = 0;
  const runClient = async (connection: Connection): Promise<void> => {
    while (started++ < count) while (await isDeadlocked(transact(connection))) deadlocks++;
    await connection.end();
  };
  const { seconds, cpuMicros } = await costOf(target, () => Promise.all(connections.map(runClient)));
  return { perSecond: count / seconds, deadlocks, cpuMicros: cpuMicros / count };
}

async function compare(shoal: Target, peer: Target, workload: Workload, count: number): Promise<Result> {
  for (const target of [shoal, peer]) await setUp(target, workload, count + 1);
  const rounds: Result['rounds'][number][] = [];
  for (let round = 0; round <= count; round++)
    rounds.push({ shoal: await measure(shoal, workload), peer: await measure(peer, workload) });
  return { name: workload.name, rounds: rounds.slice(1) };
}

function print({ name, rounds }: Result): void {
  const medianRatio = (figure: keyof Round): string =>
    `${median(rounds.map(({ shoal, peer }) => shoal[figure] / peer[figure])).toFixed(2)}×`;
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
  const results: Result[] = [];
  await withServers(flags.peer, async (shoal, peer) => {
    for (const workload of WORKLOADS.filter(({ name }) => name.includes(flags.only))) {
      const result = await compare(shoal, peer, workload, Number(flags.rounds));
      results.push(result);
      if (!flags.json) print(result);
    }
  });
  if (flags.json) console.log(JSON.stringify(results));
  return 0;
}
