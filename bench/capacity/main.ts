/**
 * `npm run bench -- capacity [--nodes 3,6] [--workloads oltp_point_select,oltp_read_only,oltp_read_write,tpcc]
 * [--clients pinned,spread] [--databases 6] [--threads 6] [--rows 10000] [--regions N] [--scatter] [--checkout DIR]
 * [--seconds 10] [--min-seconds 60] [--max-seconds 180] [--json]`
 *
 * Estimates what clusters of nodes can serve, relative to one server. A small machine cannot show their throughput. With a
 * machine for each node, the busiest main thread would be the limit, so capacity is the inverse of its CPU time per
 * transaction.
 *
 * Each database has `--threads` clients, which are pinned to one node or spread over all. PD places the regions, unless
 * `--regions` splits each table and `--scatter` keeps the leaders evenly on all nodes. `--checkout` measures another
 * built version of Shoal.
 */

import { parseArgs } from 'node:util';
import { ResourceStack, sum } from '../../base/index.ts';
import { type Deployment, openNodes, openSingle, targetOf } from '../cluster/deployments.ts';
import { type SteadyCost, steadyCostOf } from './steady-cost.ts';
import { loadSysbench, loadTpcc, type Workload } from './workloads.ts';

const OPTIONS = {
  nodes: { type: 'string', default: '3,6' },
  workloads: { type: 'string', default: 'oltp_point_select,oltp_read_only,oltp_read_write,tpcc' },
  clients: { type: 'string', default: 'pinned,spread' },
  databases: { type: 'string', default: '6' },
  threads: { type: 'string', default: '6' },
  rows: { type: 'string', default: '10000' },
  regions: { type: 'string', default: '0' },
  scatter: { type: 'boolean', default: false },
  checkout: { type: 'string' },
  seconds: { type: 'string', default: '10' },
  'min-seconds': { type: 'string', default: '60' },
  'max-seconds': { type: 'string', default: '180' },
  json: { type: 'boolean', default: false },
} as const;

type Flags = ReturnType<typeof parseArgs<{ options: typeof OPTIONS }>>['values'];

interface Result extends SteadyCost {
  readonly workload: string;
  readonly clients: string;
}

/** Returns, for each workload, its instance in each database. */
async function load(deployment: Deployment, flags: Flags): Promise<ReadonlyMap<string, readonly Workload[]>> {
  const workloads = new Map(flags.workloads.split(',').map((name): [string, Workload[]] => [name, []]));
  const regions = deployment.ports.length > 1 ? Number(flags.regions) : 0;
  const shape = { threads: Number(flags.threads), rows: Number(flags.rows), regions };
  const target = targetOf(deployment);
  for (let at = 0; at < Number(flags.databases); at++) {
    const sysbench = await loadSysbench(target, `sbtest${at}`, shape);
    for (const [name, instances] of workloads)
      instances.push(name === 'tpcc' ? await loadTpcc(target, `tpcc${at}`, shape) : sysbench(name));
  }
  if (flags.scatter) await deployment.scatterLeaders?.();
  return workloads;
}

async function* measure(deployment: Deployment, flags: Flags): AsyncGenerator<Result> {
  const { ports } = deployment;
  const isCluster = ports.length > 1;
  // PD needs several reports before it moves anything.
  const limits = { minSeconds: isCluster ? Number(flags['min-seconds']) : 0, maxSeconds: Number(flags['max-seconds']) };
  for (const [workload, instances] of await load(deployment, flags)) {
    for (const clients of isCluster ? flags.clients.split(',') : ['pinned']) {
      const portsOf = (at: number): readonly number[] => (clients === 'pinned' ? [ports[at % ports.length]!] : ports);
      const work = async (): Promise<number> =>
        sum(await Promise.all(instances.map((run, at) => run(portsOf(at), Number(flags.seconds)))));
      yield { workload, clients, ...(await steadyCostOf(deployment, work, limits)) };
    }
  }
}

function print(name: string, result: Result, single: Result, isJson: boolean): void {
  const { workload, clients, micros, mainThreadMicros, remoteRequests, writeCalls, raftEntries, logSyncs } = result;
  const cpuRatio = micros / single.micros;
  const capacity = Math.max(...single.mainThreadMicros) / Math.max(...mainThreadMicros);
  const others = micros - sum(mainThreadMicros);
  const lines = [
    `${workload}, ${name}, ${clients}: CPU ${cpuRatio.toFixed(2)}×, estimated capacity ${capacity.toFixed(2)}×`,
    `${result.perSecond.toFixed(0)}/s, ${result.isSteady ? 'steady' : 'NOT steady'} after ${result.afterSeconds.toFixed(0)} s; leaders/replicas ${result.leaders}`,
    `µs in main threads ${mainThreadMicros.map((cost) => cost.toFixed(0)).join(' ')}, in other threads ${others.toFixed(0)}`,
    `${remoteRequests.toFixed(1)} remote requests, ${writeCalls.toFixed(1)} write calls, ${raftEntries.toFixed(1)} Raft entries, ${logSyncs.toFixed(1)} syncs`,
  ];
  console.log(isJson ? JSON.stringify({ name, cpuRatio, capacity, ...result }) : lines.join('\n  '));
}

export async function runCapacity(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({ args: [...argv], options: OPTIONS });
  const sizes = flags.nodes.split(',').map(Number);
  if (!sizes.every((size) => Number.isInteger(size) && size >= 3)) throw new Error('--nodes takes numbers from 3 on');
  if (!/^((pinned|spread),?)+$/.test(flags.clients)) throw new Error('--clients takes pinned and spread');
  const singles = new Map<string, Result>();
  for (const size of [1, ...sizes]) {
    const opened = new ResourceStack();
    try {
      const deployment = await (size === 1
        ? openSingle(opened, flags.checkout)
        : openNodes(opened, flags.checkout, size));
      for await (const result of measure(deployment, flags)) {
        if (size === 1) singles.set(result.workload, result);
        print(deployment.name, result, singles.get(result.workload)!, flags.json);
      }
    } finally {
      await opened.close();
    }
  }
  return 0;
}
