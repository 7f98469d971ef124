/** The workloads of the scale-out benchmark: go-tpc's TPC-C and sysbench's scripts, each run for a given time. */

import { connectToEmpty } from '../oltp/side-by-side.ts';
import { prepare, run, type Target } from '../oltp/sysbench.ts';
import { DATABASE, GoTpc } from '../tpcc/go-tpc.ts';

/** Runs for about this long, and returns the number of transactions. For TPC-C, those are the new orders. */
export type Workload = (seconds: number) => Promise<number>;

export interface Shape {
  readonly threads: number;
  readonly warehouses: number;
  readonly rows: number;
}

/** Creates and fills the workload's tables. */
export async function loadWorkload(name: string, target: Target, shape: Shape): Promise<Workload> {
  if (name === 'tpcc') return await loadTpcc(target, shape);
  const load = { threads: shape.threads, tableSize: shape.rows, preparedStatements: true };
  await prepare(target, { ...load, seconds: 0 });
  return async (seconds) => (await run(name, target, { ...load, seconds })).transactionsPerSecond * seconds;
}

/** go-tpc's time limit interrupts transactions, so it runs counts that are derived from its latest throughput. */
async function loadTpcc(target: Target, { warehouses, threads }: Shape): Promise<Workload> {
  const tpc = await GoTpc.install(warehouses, threads);
  await (await connectToEmpty(target, DATABASE)).end();
  await tpc.load(target);
  let perMs = 0;
  return async (seconds) => {
    const endMs = performance.now() + seconds * 1000;
    let newOrders = 0;
    do {
      const beganMs = performance.now();
      const count = Math.max(20 * threads, Math.round(perMs * Math.min(endMs - beganMs, 20_000)));
      newOrders += await tpc.run(target, count);
      perMs = count / (performance.now() - beganMs);
    } while (performance.now() < endMs - 1000);
    return newOrders;
  };
}
