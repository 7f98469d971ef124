/**
 * `npm run bench -- scale-out [--json] [--stores 3,6,9] [--workload tpcc] [--threads 4] [--warehouses 1] [--rows 10000]
 * [--spread-seconds 70] [--seconds 20] [--split-load N]`
 *
 * Measures how a cluster spreads its load by itself. One cluster (a PD, a gateway and the stores) is loaded once and then
 * grows under the workload, which is go-tpc's TPC-C or a sysbench script. At each size, the workload runs while PD splits
 * and moves regions, and the CPU time of every process is measured afterwards. `--split-load` sets PD's
 * `hot-region-split-load`, and has PD spread the load regardless of CPU time, for a machine with too few cores.
 */

import { parseArgs } from 'node:util';
import { createConnection } from 'mysql2/promise';
import { type ClusterProcesses, startCluster } from '../../test/support/cluster-process.ts';
import { clusterStatus, untilReplicated } from '../../test/support/cluster-view.ts';
import { type Costs, costsOf, total } from '../cluster/process-costs.ts';
import type { Target } from '../oltp/sysbench.ts';
import { loadWorkload, type Workload } from './workloads.ts';

const REPLICAS = 3;

interface Report {
  readonly stores: number;
  readonly regions: number;
  /** The regions that got another leader during the measurement. */
  readonly changedLeaders: number;
  readonly microsPerTransaction: number;
  readonly busiestProcess: string;
  /** The busiest process's fraction of the CPU time of all processes. */
  readonly busiestShare: number;
  /** The CPU time of the busiest store, divided by the average of the stores. */
  readonly busiestStoreToFairShare: number;
  readonly byProcess: Costs;
}

async function measure(cluster: ClusterProcesses, workload: Workload, seconds: number): Promise<Report> {
  const pids = new Map(cluster.members.map(({ name, pid }) => [name, pid]));
  const before = new Map((await clusterStatus(cluster)).regions.map((one) => [one.regionId, one.leaderStoreId]));
  const byProcess = await costsOf(pids, () => workload(seconds));
  const { regions } = await clusterStatus(cluster);
  const ofStores = cluster.stores.map(({ name }) => byProcess[name] ?? Number.NaN);
  const fairShare = ofStores.reduce((sum, micros) => sum + micros, 0) / ofStores.length;
  const [busiestProcess, busiestMicros] = Object.entries(byProcess).reduce((a, b) => (b[1] > a[1] ? b : a));
  return {
    stores: ofStores.length,
    regions: regions.length,
    changedLeaders: regions.filter(({ regionId, leaderStoreId }) => before.get(regionId) !== leaderStoreId).length,
    microsPerTransaction: total(byProcess),
    busiestProcess,
    busiestShare: busiestMicros / total(byProcess),
    busiestStoreToFairShare: Math.max(...ofStores) / fairShare,
    byProcess,
  };
}

function print(report: Report, first: Report): void {
  const { stores, regions, changedLeaders, microsPerTransaction: micros, busiestProcess, busiestShare } = report;
  const ratio = (micros / first.microsPerTransaction).toFixed(2);
  const each = Object.entries(report.byProcess).map(([name, cost]) => `${name} ${cost.toFixed(0)}`);
  console.log(
    `${stores} stores: ${micros.toFixed(0)} µs of CPU per transaction (${ratio}× that of ${first.stores} stores), ` +
      `${(busiestShare * 100).toFixed(0)} % of it in ${busiestProcess}; ` +
      `the busiest store has ${report.busiestStoreToFairShare.toFixed(2)}× its fair share`,
  );
  console.log(`  ${regions} regions, ${changedLeaders} with a new leader during the measurement; ${each.join(', ')}`);
}

async function setSplitLoad({ host, port }: Target, load: number): Promise<void> {
  const connection = await createConnection({ host, port, user: 'root' });
  try {
    await connection.query(`SET CONFIG pd hot-region-split-load = ${load}`);
    await connection.query('SET CONFIG pd hot-region-store-cpu = 0');
  } finally {
    await connection.end();
  }
}

export async function runScaleOut(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      stores: { type: 'string', default: '3,6,9' },
      workload: { type: 'string', default: 'tpcc' },
      threads: { type: 'string', default: '4' },
      warehouses: { type: 'string', default: '1' },
      rows: { type: 'string', default: '10000' },
      'spread-seconds': { type: 'string', default: '70' },
      seconds: { type: 'string', default: '20' },
      'split-load': { type: 'string' },
    },
  });
  const sizes = flags.stores.split(',').map(Number);
  if (!sizes.every((size, at) => Number.isInteger(size) && size > (sizes[at - 1] ?? 0)))
    throw new Error('--stores takes ascending numbers of stores, such as 3,6,9');
  const cluster = await startCluster({ stores: sizes[0] ?? REPLICAS, gateways: 1 });
  try {
    await untilReplicated(cluster, Math.min(REPLICAS, cluster.stores.length));
    const { host = '', port = 0 } = cluster.gateways[0] ?? {};
    const target: Target = { name: 'the cluster', host, port, pid: undefined };
    const shape = { threads: Number(flags.threads), warehouses: Number(flags.warehouses), rows: Number(flags.rows) };
    if (flags['split-load'] !== undefined) await setSplitLoad(target, Number(flags['split-load']));
    const workload = await loadWorkload(flags.workload, target, shape);
    let first: Report | undefined;
    for (const size of sizes) {
      await cluster.addStores(size - cluster.stores.length);
      await workload(Number(flags['spread-seconds']));
      const report = await measure(cluster, workload, Number(flags.seconds));
      first ??= report;
      if (flags.json) console.log(JSON.stringify(report));
      else print(report, first);
    }
  } finally {
    await cluster.stop();
  }
  return 0;
}
