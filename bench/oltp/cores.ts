/**
 * `npm run bench -- cores [--workload sysbench|tpcc|helpdesk] [--cores 2,8] [--node] [--rows 100000] [--cache-mb N]
 *   [--warm-up 20] [--seconds 5] [--rounds 3] [--only oltp_read_write,…] [--checkout DIRECTORY] [--peer URL]`
 *
 * Runs a workload against Shoal with one core and with each `--cores`, and against MySQL, in turns. A machine with few cores
 * cannot show the throughput of many. So the capacity is an estimate: the CPU time per transaction of the busiest thread with
 * one core, divided by that with more. It cannot see contention, so the causes of contention are counted.
 *
 * Each thread compiles its own code. So a server gets as many compiler threads as on a machine with its number of cores, and
 * the warm-up of each script grows with the square root of that number. `--node` runs each server as a cluster of one node.
 * `--checkout` adds another built version of Shoal, with the last number of cores.
 */

import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { freePorts } from '../../test/support/free-ports.ts';
import { type ServerProcess, startServer } from '../../test/support/server-process.ts';
import { equalCaches } from './cache-size.ts';
import type { ContentionCounts } from './contention-probe.ts';
import { openWorkload } from './core-workloads.ts';
import { cpuMicros, residentMb, threadMicros } from './cpu-time.ts';
import { openPeer } from './peer.ts';
import { untilAtRest } from './rest.ts';
import { median } from './side-by-side.ts';
import type { Target } from './sysbench.ts';

/** Up to 0.19, `--cores` needs so many ports. */
const PORTS_PER_SERVER = 100;

/** CPU microseconds and events per transaction. */
interface Cost {
  readonly total: number;
  readonly busiest: number;
  readonly events: string;
}

interface MeasuredTarget extends Target {
  /** The file of its contention probe. */
  readonly countsFile?: string;
  readonly warmUpSeconds: number;
}

async function countsOf({ pid, countsFile }: MeasuredTarget): Promise<Partial<ContentionCounts>> {
  await untilAtRest(pid);
  return countsFile === undefined ? {} : (JSON.parse(await readFile(countsFile, 'utf8')) as ContentionCounts);
}

/** Returns the number of transactions. */
type Run = (target: Target) => Promise<number>;

async function costOf(target: MeasuredTarget, run: Run): Promise<Cost> {
  const countsBefore = Object.values(await countsOf(target));
  const [before, totalBefore = 0] = [threadMicros(target.pid), cpuMicros(target.pid)];
  const transactions = await run(target);
  const used = [...threadMicros(target.pid)].map(([id, micros]) => (micros - (before.get(id) ?? 0)) / transactions);
  // MySQL's threads end with their connections, so the total is that of the process.
  const total = ((cpuMicros(target.pid) ?? 0) - totalBefore) / transactions;
  const events = Object.entries(await countsOf(target)).map(
    ([event, count], at) => `${((count - countsBefore[at]!) / transactions).toFixed(3)} ${event}`,
  );
  return { total, busiest: Math.max(...used), events: events.join(', ') };
}

/** The first target has one core, and the last is the peer. */
async function compare(script: string, targets: readonly MeasuredTarget[], run: Run, rounds: number): Promise<void> {
  const costs = targets.map((): Cost[] => []);
  for (let round = 0; round < rounds; round++)
    for (const [at, target] of targets.entries()) costs[at]!.push(await costOf(target, run));
  const ratio = (one: number, other: number, kind: 'total' | 'busiest'): string =>
    median(costs.at(one)!.map((cost, round) => cost[kind] / costs.at(other)![round]![kind])).toFixed(2);
  for (const [at, { name }] of targets.slice(0, -1).entries())
    console.log(
      `${script}, ${name}: CPU ${ratio(at, 0, 'total')}× one core's and ${ratio(at, -1, 'total')}× MySQL's,`,
      `estimated capacity ${ratio(0, at, 'busiest')}×; for each transaction ${costs[at]!.at(-1)!.events}`,
    );
}

const OPTIONS = {
  workload: { type: 'string', default: 'sysbench' },
  cores: { type: 'string', default: '2,8' },
  node: { type: 'boolean', default: false },
  rows: { type: 'string', default: '100000' },
  'cache-mb': { type: 'string' },
  'warm-up': { type: 'string', default: '20' },
  seconds: { type: 'string', default: '5' },
  rounds: { type: 'string', default: '3' },
  only: { type: 'string' },
  checkout: { type: 'string' },
  peer: { type: 'string' },
} as const;

export async function runCores(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({ args: [...argv], options: OPTIONS });
  const workload = await openWorkload(flags.workload, Number(flags.rows));
  const scripts = flags.only?.split(',') ?? workload.scripts;
  const fill = async (target: Omit<MeasuredTarget, 'warmUpSeconds'>, warmUp: number): Promise<MeasuredTarget> => {
    await workload.load(target);
    return { ...target, warmUpSeconds: Math.ceil(Number(flags['warm-up']) * warmUp) };
  };
  const { environment, peerOptions } = equalCaches(
    flags['cache-mb'] === undefined ? undefined : Number(flags['cache-mb']),
  );
  const servers: ServerProcess[] = [];
  const directory = await mkdtemp(join(tmpdir(), 'shoal-cores-'));
  const start = async (cores: string, checkout?: string): Promise<MeasuredTarget> => {
    const [sqlPort = 0] = checkout === undefined ? [] : await freePorts(PORTS_PER_SERVER);
    const node = flags.node ? ['--addr', `127.0.0.1:${(await freePorts(1))[0]}`] : [];
    const countsFile = join(directory, String(servers.length));
    const probe = new URL(`./contention-probe.js?${new URLSearchParams({ file: countsFile })}`, import.meta.url);
    const server = await startServer({
      sqlPort,
      extraArguments: ['--cores', cores, ...node],
      nodeArguments: [`--v8-pool-size=${Math.max(1, Number(cores) - 1)}`],
      // Unlike arguments, this variable reaches the threads.
      environment: { ...environment, NODE_OPTIONS: `--import=${probe.href}` },
      checkout,
    });
    servers.push(server);
    const name = `${checkout ?? ''} --cores ${cores}`.trim();
    console.log(`${name}: ${residentMb(server.child.pid ?? 0)?.toFixed(0)} MB resident when idle`);
    const target = { name, host: server.host, port: server.sqlPort, pid: server.child.pid, countsFile };
    return fill(target, Math.sqrt(Number(cores)));
  };
  const peer = await openPeer(flags.peer, peerOptions);
  try {
    const counts = ['1', ...flags.cores.split(',').filter(Boolean)];
    const targets: MeasuredTarget[] = [];
    for (const cores of counts) targets.push(await start(cores));
    if (flags.checkout !== undefined) targets.push(await start(counts.at(-1)!, flags.checkout));
    targets.push(await fill(peer, 1 / 4));
    for (const script of scripts) {
      for (const target of targets) await workload.run(script, target, target.warmUpSeconds);
      const run: Run = (target) => workload.run(script, target, Number(flags.seconds));
      await compare(script, targets, run, Number(flags.rounds));
    }
    return 0;
  } finally {
    await Promise.all([...servers.map((server) => server.stop()), peer.close()]);
    await rm(directory, { recursive: true });
  }
}
