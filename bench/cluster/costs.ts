/**
 * The CPU time per transaction of a playground (three PD members, three stores, two gateways and a binlog node) beside
 * that of `shoal start`, summed over all processes, and the CPU time that each uses when it is idle.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { PlaygroundProcess } from '../../test/support/playground-process.ts';
import { startServer } from '../../test/support/server-process.ts';
import { connectToEmpty, median } from '../oltp/side-by-side.ts';
import { type Load, prepare, run, type Target } from '../oltp/sysbench.ts';
import { DATABASE, GoTpc } from '../tpcc/go-tpc.ts';
import { type Costs, costsOf, total } from './process-costs.ts';

const SCRIPTS = ['oltp_point_select', 'oltp_read_only', 'oltp_read_write', 'oltp_insert'];
const TPCC_TRANSACTIONS = 2000;
const IDLE_SECONDS = 20;

export interface CostOptions {
  readonly threads: number;
  readonly seconds: number;
  readonly rounds: number;
  readonly rows: number;
  /** Only the workloads whose names contain this text run. */
  readonly only: string;
}

interface Deployment {
  readonly target: Target;
  readonly pids: ReadonlyMap<string, number | undefined>;
}

interface Workload {
  readonly name: string;
  setUp?(target: Target): Promise<void>;
  /** Returns the number of transactions, or of seconds when idle. */
  run(target: Target): Promise<number>;
}

export interface CostReport {
  readonly name: string;
  readonly singleMicros: number;
  readonly clusterMicros: number;
  readonly byProcess: Costs;
}

function workloadsOf(load: Load): readonly Workload[] {
  let tpc: GoTpc | undefined;
  const installed = async (): Promise<GoTpc> => (tpc ??= await GoTpc.install(1, 4));
  return [
    { name: 'idle', run: () => delay(IDLE_SECONDS * 1000, IDLE_SECONDS) },
    ...SCRIPTS.map((name) => ({
      name,
      run: async (target: Target) => (await run(name, target, load)).transactionsPerSecond * load.seconds,
    })),
    {
      name: 'tpcc',
      async setUp(target) {
        await (await connectToEmpty(target, DATABASE)).end();
        await (await installed()).load(target);
      },
      run: async (target) => (await installed()).run(target, TPCC_TRANSACTIONS),
    },
  ];
}

function measure({ target, pids }: Deployment, workload: Workload): Promise<Costs> {
  return costsOf(pids, () => workload.run(target));
}

/** The first round warms both up, and is not counted. */
async function compare(single: Deployment, cluster: Deployment, work: Workload, count: number): Promise<CostReport> {
  for (const { target } of [single, cluster]) await work.setUp?.(target);
  const rounds: (readonly [Costs, Costs])[] = [];
  while (rounds.length <= count) rounds.push([await measure(single, work), await measure(cluster, work)]);
  rounds.shift();
  const clusterMicros = median(rounds.map(([, costs]) => total(costs)));
  const byProcess = rounds.find(([, costs]) => total(costs) === clusterMicros)?.[1] ?? {};
  return { name: work.name, singleMicros: median(rounds.map(([costs]) => total(costs))), clusterMicros, byProcess };
}

export async function benchCosts(options: CostOptions, report: (result: CostReport) => void): Promise<void> {
  const { threads, seconds, rounds, rows: tableSize, only } = options;
  const load: Load = { threads, seconds, tableSize, preparedStatements: true };
  const directory = await mkdtemp(join(tmpdir(), 'shoal-costs-'));
  const playground = await PlaygroundProcess.start(['--data-dir', directory]);
  const server = await startServer();
  try {
    const { host, port } = playground.part('sql-1');
    const cluster: Deployment = {
      target: { name: 'the cluster', host, port, pid: undefined },
      pids: new Map(playground.parts.map(({ name, pid }) => [name, pid])),
    };
    const single: Deployment = {
      target: { name: 'one process', host: server.host, port: server.sqlPort, pid: undefined },
      pids: new Map([['shoal', server.child.pid]]),
    };
    for (const { target } of [single, cluster]) await prepare(target, load);
    for (const workload of workloadsOf(load).filter(({ name }) => name.includes(only)))
      report(await compare(single, cluster, workload, workload.name === 'idle' ? 1 : rounds));
  } finally {
    await server.stop();
    await playground.end('SIGTERM');
    await rm(directory, { recursive: true, force: true });
  }
}

export function printCosts({ name, singleMicros, clusterMicros, byProcess }: CostReport): void {
  const unit = name === 'idle' ? 'µs per second' : 'µs';
  const totals = `one process ${singleMicros.toFixed(0)} ${unit}, cluster ${clusterMicros.toFixed(0)}`;
  const each = Object.entries(byProcess).map(([process, micros]) => `${process} ${micros.toFixed(0)}`);
  console.log(`${name.padEnd(18)} ${(clusterMicros / singleMicros).toFixed(1)}×: ${totals} (${each.join(', ')})`);
}
