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
import { ResourceStack, sum, withResource } from '../../base/index.ts';
import { type Deployment, openNodes, openSingle, targetOf } from '../cluster/deployments.ts';
import { type SteadyCost, type Subject, steadyCostOf } from './steady-cost.ts';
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

function subjectOf(deployment: Deployment, instances: readonly Workload[], clients: string): Subject {
  const { ports } = deployment;
  const portsOf = (at: number): readonly number[] => (clients === 'pinned' ? [ports[at % ports.length]!] : ports);
  return {
    deployment,
    work: async (seconds) => sum(await Promise.all(instances.map((run, at) => run(portsOf(at), seconds)))),
  };
}

async function loadServer(deployment: Deployment, flags: Flags): Promise<ReadonlyMap<string, Subject>> {
  const workloads = [...(await load(deployment, flags))];
  return new Map(workloads.map(([name, instances]) => [name, subjectOf(deployment, instances, 'pinned')]));
}

async function measure(deployment: Deployment, server: ReadonlyMap<string, Subject>, flags: Flags): Promise<void> {
  const times = {
    seconds: Number(flags.seconds),
    minSeconds: Number(flags['min-seconds']),
    maxSeconds: Number(flags['max-seconds']),
  };
  for (const [workload, instances] of await load(deployment, flags)) {
    for (const clients of flags.clients.split(',')) {
      const cost = await steadyCostOf(subjectOf(deployment, instances, clients), server.get(workload)!, times);
      print(deployment.name, { workload, clients, ...cost }, flags.json);
    }
  }
}

function print(name: string, result: Result, isJson: boolean): void {
  const { workload, clients, micros, mainThreadMicros, remoteRequests, writeCalls, raftEntries, logSyncs } = result;
  const { single, cpuRatio } = result;
  const capacity = sum(single.mainThreadMicros) / Math.max(...mainThreadMicros);
  const others = micros - sum(mainThreadMicros);
  const lines = [
    `${workload}, ${name}, ${clients}: CPU ${cpuRatio.toFixed(2)}×, estimated capacity ${capacity.toFixed(2)}×`,
    `${result.perSecond.toFixed(0)}/s, ${result.isSteady ? 'steady' : 'NOT steady'} after ${result.afterSeconds.toFixed(0)} s; leaders/replicas ${result.leaders}`,
    `µs in main threads ${mainThreadMicros.map((cost) => cost.toFixed(0)).join(' ')}, in other threads ${others.toFixed(0)}`,
    `${remoteRequests.toFixed(1)} remote requests, ${writeCalls.toFixed(1)} write calls, ${raftEntries.toFixed(1)} Raft entries, ${logSyncs.toFixed(1)} syncs`,
    `one server: ${single.perSecond.toFixed(0)}/s, ${single.micros.toFixed(0)} µs, of which ${sum(single.mainThreadMicros).toFixed(0)} in the main thread`,
  ];
  console.log(isJson ? JSON.stringify({ name, capacity, ...result }) : lines.join('\n  '));
}

export async function runCapacity(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({ args: [...argv], options: OPTIONS });
  const sizes = flags.nodes.split(',').map(Number);
  if (!sizes.every((size) => Number.isInteger(size) && size >= 3)) throw new Error('--nodes takes numbers from 3 on');
  if (!/^((pinned|spread),?)+$/.test(flags.clients)) throw new Error('--clients takes pinned and spread');
  await withResource(new ResourceStack(), async (ofServer) => {
    const server = await loadServer(await openSingle(ofServer, flags.checkout), flags);
    for (const size of sizes)
      await withResource(new ResourceStack(), async (opened) =>
        measure(await openNodes(opened, flags.checkout, size), server, flags),
      );
  });
  return 0;
}
