/**
 * `npm run bench -- cores [--cores 2,8] [--warm-up 20] [--seconds 5] [--rounds 3] [--only oltp_read_write,…] [--peer URL]`
 *
 * Runs sysbench with 32 clients on 100,000 cached rows: against Shoal with one core and with each `--cores`, and against
 * MySQL, in turns. A machine with few cores cannot show the throughput of many. So the capacity is an estimate: the CPU
 * time per transaction of the busiest thread with one core, divided by that with more. It cannot see contention.
 *
 * Each thread compiles its own code, so the warm-up grows with the square root of the number of cores.
 */

import { parseArgs } from 'node:util';
import { type ServerProcess, startServer } from '../../test/support/server-process.ts';
import { cpuMicros, residentMb, threadMicros } from './cpu-time.ts';
import { openPeer } from './peer.ts';
import { untilAtRest } from './rest.ts';
import { median } from './side-by-side.ts';
import { analyze, type Load, prepare, run, type Target } from './sysbench.ts';

const LOAD = { threads: 32, tableSize: 100_000, preparedStatements: true, isUniform: true };

/** CPU microseconds per transaction. */
interface Cost {
  readonly total: number;
  readonly busiest: number;
}

async function costOf(script: string, target: Target, load: Load): Promise<Cost> {
  await untilAtRest(target.pid);
  const [before, totalBefore = 0] = [threadMicros(target.pid), cpuMicros(target.pid)];
  const { transactions } = await run(script, target, load);
  const used = [...threadMicros(target.pid)].map(([id, micros]) => (micros - (before.get(id) ?? 0)) / transactions);
  // MySQL's threads end with their connections, so the total is that of the process.
  return { total: ((cpuMicros(target.pid) ?? 0) - totalBefore) / transactions, busiest: Math.max(...used) };
}

/** The first target has one core, and the last is the peer. */
async function compare(script: string, targets: readonly Target[], load: Load, rounds: number): Promise<void> {
  const costs = targets.map((): Cost[] => []);
  for (const target of targets) await run(script, target, load);
  for (let round = 0; round < rounds; round++)
    for (const [at, target] of targets.entries()) costs[at]!.push(await costOf(script, target, load));
  const ratio = (one: number, other: number, kind: keyof Cost): string =>
    median(costs.at(one)!.map((cost, round) => cost[kind] / costs.at(other)![round]![kind])).toFixed(2);
  for (const [at, { name }] of targets.slice(0, -1).entries())
    console.log(
      `${script}, ${name}: CPU ${ratio(at, 0, 'total')}× one core's and ${ratio(at, -1, 'total')}× MySQL's,`,
      `estimated capacity ${ratio(0, at, 'busiest')}×`,
    );
}

export async function runCores(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      cores: { type: 'string', default: '2,8' },
      'warm-up': { type: 'string', default: '20' },
      seconds: { type: 'string', default: '5' },
      rounds: { type: 'string', default: '3' },
      only: { type: 'string', default: 'oltp_point_select,oltp_read_only,oltp_read_write' },
      peer: { type: 'string' },
    },
  });
  const load: Load = { ...LOAD, seconds: Number(flags.seconds) };
  const fill = async (target: Target, cores: number): Promise<Target> => {
    await prepare(target, load);
    await analyze(target);
    await run('oltp_read_write', target, { ...load, seconds: Math.ceil(Number(flags['warm-up']) * Math.sqrt(cores)) });
    return target;
  };
  const peer = await openPeer(flags.peer);
  const servers: ServerProcess[] = [];
  try {
    const targets: Target[] = [];
    for (const cores of ['1', ...flags.cores.split(',')]) {
      const server = await startServer({ extraArguments: ['--cores', cores] });
      const target = { name: `--cores ${cores}`, host: server.host, port: server.sqlPort, pid: server.child.pid };
      servers.push(server);
      console.log(`${target.name}: ${residentMb(target.pid ?? 0)?.toFixed(0)} MB resident when idle`);
      targets.push(await fill(target, Number(cores)));
    }
    targets.push(await fill(peer, 1));
    for (const script of flags.only.split(',')) await compare(script, targets, load, Number(flags.rounds));
    return 0;
  } finally {
    await Promise.all([...servers.map((server) => server.stop()), peer.close()]);
  }
}
