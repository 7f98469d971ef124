/**
 * What a transaction costs in a cluster beside `shoal start`: the CPU time and the write calls of all processes, and the
 * Raft entries and log syncs of all stores. The deployments take turns after a warm-up, in which V8 compiles the code and
 * PD moves the leaders. The single server and MySQL always keep the table in one piece and all clients on one server.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { ResourceStack } from '../../base/index.ts';
import { connect, connectToEmpty, median } from '../oltp/side-by-side.ts';
import { prepare, run } from '../oltp/sysbench.ts';
import { DATABASE, GoTpc } from '../tpcc/go-tpc.ts';
import { CLUSTERS, type Deployment, openNodes, openSingle, REPLICAS, targetOf } from './deployments.ts';
import { type Costs, type Counts, costsOf, countsOf, countsPer, total } from './process-costs.ts';

/** go-tpc runs for a number of transactions, and gets this many for each second of a round. */
const TPCC_TRANSACTIONS_PER_SECOND = 100;
const REGIONS = 30;

export interface CostOptions {
  /** Names from `CLUSTERS`. */
  readonly clusters: readonly string[];
  /** A built checkout whose three nodes take the place of the single server. */
  readonly baseline?: string | undefined;
  /** Three nodes without TLS take the place of the single server. */
  readonly isAgainstInsecure?: boolean | undefined;
  /** Loads the deployments at the same time, so that changes in the machine's speed affect all alike. */
  readonly isTogether?: boolean | undefined;
  readonly threads: readonly number[];
  readonly warmUpSeconds: number;
  readonly seconds: number;
  readonly rounds: number;
  readonly rows: number;
  /** Only the workloads whose names match run. */
  readonly only: RegExp;
}

interface Workload {
  readonly name: string;
  setUp?(deployment: Deployment): Promise<void>;
  /** Returns the number of transactions, or of seconds when idle. */
  run(deployment: Deployment, seconds: number): Promise<number>;
}

/** Everything but `perSecond` is for one transaction. */
interface Round extends Counts {
  readonly perSecond: number;
  readonly byProcess: Costs;
}

export interface CostReport {
  readonly name: string;
  /** For each deployment, the round with the median CPU time relative to the first deployment. */
  readonly deployments: readonly (Round & { readonly name: string; readonly ratio: number })[];
}

async function splitTable(deployment: Deployment, rows: number): Promise<void> {
  if (deployment.storePorts.length < 2) return;
  const connection = await connect(targetOf(deployment));
  await connection.query(`SPLIT TABLE sbtest.sbtest1 BETWEEN (0) AND (${rows}) REGIONS ${REGIONS}`);
  await connection.end();
}

/** The order matters, because a table that was split stays so. */
function workloadsOf({ threads: threadCounts, rows: tableSize }: CostOptions): readonly Workload[] {
  const sysbench = (script: string, clients: 'one' | 'all', isSplit = false): readonly Workload[] =>
    threadCounts.map((threads) => ({
      name: `${script}, ${threads} threads on ${clients}${isSplit ? `, ${REGIONS} regions` : ''}`,
      ...(isSplit && { setUp: (deployment: Deployment) => splitTable(deployment, tableSize) }),
      async run(deployment, seconds) {
        const target = { ...targetOf(deployment), ...(clients === 'all' && { ports: deployment.ports }) };
        const load = { threads, seconds, tableSize, preparedStatements: true, isUniform: true };
        return (await run(script, target, load)).transactions;
      },
    }));
  const tpc = (): Promise<GoTpc> => GoTpc.install(1, 4);
  return [
    { name: 'idle', run: (_, seconds) => delay(seconds * 1000, seconds) },
    ...['oltp_point_select', 'oltp_read_only', 'oltp_read_write'].flatMap((script) => sysbench(script, 'one')),
    {
      name: 'tpcc, 4 threads on one',
      async setUp(deployment) {
        await (await connectToEmpty(targetOf(deployment), DATABASE)).end();
        await (await tpc()).load(targetOf(deployment));
      },
      run: async (deployment, seconds) =>
        (await tpc()).run(targetOf(deployment), TPCC_TRANSACTIONS_PER_SECOND * seconds),
    },
    ...sysbench('oltp_read_write', 'all'),
    ...sysbench('oltp_insert', 'one'),
    ...sysbench('oltp_insert', 'all'),
    ...sysbench('oltp_read_write', 'one', true),
    ...sysbench('oltp_read_write', 'all', true),
  ];
}

async function measure(deployment: Deployment, workload: Workload, seconds: number): Promise<Round> {
  const before = await countsOf(deployment);
  let [count, perSecond] = [0, 0];
  const byProcess = await costsOf(deployment.pids, async () => {
    const startedAt = performance.now();
    count = await workload.run(deployment, seconds);
    perSecond = (1000 * count) / (performance.now() - startedAt);
    await deployment.catchUp?.();
    return count;
  });
  return { perSecond, byProcess, ...countsPer(count, before, await countsOf(deployment)) };
}

/** The first deployment is the baseline. */
async function compare(all: readonly Deployment[], workload: Workload, options: CostOptions): Promise<CostReport> {
  const measureAll = async (secondsOf: (deployment: Deployment) => number): Promise<readonly Round[]> => {
    const runs = all.map((deployment) => () => measure(deployment, workload, secondsOf(deployment)));
    if (options.isTogether === true) return await Promise.all(runs.map((run) => run()));
    const results: Round[] = [];
    for (const run of runs) results.push(await run());
    return results;
  };
  for (const deployment of all) await workload.setUp?.(deployment);
  // MySQL compiles nothing and moves nothing.
  await measureAll(({ storePorts }) => (storePorts.length > 0 ? options.warmUpSeconds : options.seconds));
  const rounds = all.map((): Round[] => []);
  for (let round = 0; round < options.rounds; round++)
    for (const [at, result] of (await measureAll(() => options.seconds)).entries()) rounds[at]!.push(result);
  const deployments = all.map(({ name }, at) => {
    const ratios = rounds[at]!.map(({ byProcess }, round) => {
      const [own, first] = [total(byProcess), total(rounds[0]![round]!.byProcess)];
      // An idle deployment may use no measurable CPU time.
      return own === first ? 1 : own / first;
    });
    const ratio = median(ratios);
    return { name, ratio, ...rounds[at]![ratios.lastIndexOf(ratio)]! };
  });
  return { name: workload.name, deployments };
}

export async function benchCosts(options: CostOptions, report: (result: CostReport) => void): Promise<void> {
  const opened = new ResourceStack();
  try {
    const deployments = [
      await (options.baseline === undefined && options.isAgainstInsecure !== true
        ? openSingle(opened)
        : openNodes(opened, options.baseline, REPLICAS, options.isAgainstInsecure !== true)),
    ];
    for (const name of options.clusters) {
      const open = CLUSTERS[name];
      if (open === undefined) throw new Error(`--clusters: ${name} is not one of ${Object.keys(CLUSTERS).join(', ')}`);
      deployments.push(await open(opened));
    }
    const load = { threads: 1, seconds: 0, tableSize: options.rows, preparedStatements: true };
    for (const deployment of deployments) await prepare(targetOf(deployment), load);
    for (const workload of workloadsOf(options).filter(({ name }) => options.only.test(name)))
      report(await compare(deployments, workload, options));
  } finally {
    await opened.close();
  }
}

export function printCosts({ name: workload, deployments }: CostReport): void {
  console.log(workload);
  for (const { name, ratio, perSecond, byProcess, writeCalls, raftEntries, logSyncs } of deployments) {
    const cost = `${ratio.toFixed(2)}×, ${total(byProcess).toFixed(0)} µs, ${perSecond.toFixed(0)}/s`;
    const counts = `${writeCalls.toFixed(1)} write calls, ${raftEntries.toFixed(1)} entries, ${logSyncs.toFixed(1)} syncs`;
    const each = Object.entries(byProcess).map(([process, micros]) => `${process} ${micros.toFixed(0)}`);
    console.log(`  ${name.padEnd(20)} ${cost}; ${counts} (${each.join(', ')})`);
  }
}
