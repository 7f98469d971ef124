/** The workloads of the `cores` benchmark. Each has enough connections for all threads. */

import { defined } from '../../base/index.ts';
import { DATABASE, loadHelpdesk, sizesOf } from '../orm/helpdesk.ts';
import { everydayRequests } from '../orm/requests.ts';
import { GoTpc } from '../tpcc/go-tpc.ts';
import { loadTpcc } from '../tpcc/main.ts';
import { connect, connectToEmpty } from './side-by-side.ts';
import { analyze, prepare, run, type Target } from './sysbench.ts';

const CLIENTS = 32;
/** More clients would only wait for the row of the one warehouse. */
const TPCC_CLIENTS = 8;
const TPCC_TRANSACTIONS_PER_SECOND = 400;

export interface Workload {
  /** The last one is also the warm-up. */
  readonly scripts: readonly string[];
  load(target: Target): Promise<void>;
  /** Runs for about so long, and returns the number of transactions. */
  run(script: string, target: Target, seconds: number): Promise<number>;
}

function sysbench(tableSize: number): Workload {
  const load = { threads: CLIENTS, tableSize, preparedStatements: true, isUniform: true, seconds: 0 };
  return {
    scripts: ['oltp_point_select', 'oltp_read_only', 'oltp_read_write'],
    load: async (target) => {
      await prepare(target, load);
      await analyze(target);
    },
    run: async (script, target, seconds) => (await run(script, target, { ...load, seconds })).transactions,
  };
}

async function tpcc(): Promise<Workload> {
  const tpc = await GoTpc.install(1, TPCC_CLIENTS);
  return {
    scripts: ['TPC-C'],
    load: (target) => loadTpcc(tpc, target),
    run: (_, target, seconds) => tpc.run(target, TPCC_TRANSACTIONS_PER_SECOND * seconds),
  };
}

/** Each client sends all kinds of requests in turn. */
function helpdesk(): Workload {
  const sizes = sizesOf(1);
  const requests = everydayRequests(sizes);
  let turns = 0;
  return {
    scripts: ['helpdesk'],
    load: async (target) => {
      const loader = await connectToEmpty(target, DATABASE);
      await loadHelpdesk(loader, sizes);
      await loader.end();
    },
    run: async (_, target, seconds) => {
      const [endMs, turnsBefore] = [performance.now() + 1000 * seconds, turns];
      const client = async (): Promise<void> => {
        const connection = await connect(target, DATABASE);
        while (performance.now() < endMs)
          for (const request of requests) await request.send(connection, ++turns, target);
        await connection.end();
      };
      await Promise.all(Array.from({ length: CLIENTS / 2 }, client));
      return turns - turnsBefore;
    },
  };
}

export async function openWorkload(name: string, rows: number): Promise<Workload> {
  const workloads: Readonly<Record<string, () => Workload | Promise<Workload>>> = {
    sysbench: () => sysbench(rows),
    tpcc,
    helpdesk,
  };
  return defined(workloads[name], `the workload is one of ${Object.keys(workloads).join(', ')}`)();
}
