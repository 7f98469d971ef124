/** The workloads of the capacity benchmark: sysbench's scripts and go-tpc's TPC-C, each in one database. */

import { connect, connectToEmpty } from '../oltp/side-by-side.ts';
import { prepare, run, type Target } from '../oltp/sysbench.ts';
import { GoTpc } from '../tpcc/go-tpc.ts';

/** Runs for about this long with clients on these ports, and returns the number of transactions, or of TPC-C's new orders. */
export type Workload = (ports: readonly number[], seconds: number) => Promise<number>;

export interface DatabaseShape {
  readonly threads: number;
  readonly rows: number;
  /** The number of regions into which sysbench's table is split. 0 leaves that to PD. */
  readonly regions: number;
}

/** Creates and fills the table, and returns a function that gives the workload of a script. */
export async function loadSysbench(
  target: Target,
  database: string,
  { threads, rows, regions }: DatabaseShape,
): Promise<(script: string) => Workload> {
  const load = { database, threads, tableSize: rows, preparedStatements: true, isUniform: true };
  await prepare(target, { ...load, seconds: 0 });
  if (regions > 0) {
    const connection = await connect(target, database);
    await connection.query(`SPLIT TABLE sbtest1 BETWEEN (0) AND (${rows}) REGIONS ${regions}`);
    await connection.end();
  }
  return (script) => async (ports, seconds) =>
    (await run(script, { ...target, ports }, { ...load, seconds })).transactions;
}

/**
 * Loads one warehouse. go-tpc takes one port, so each thread is a process. Its time limit interrupts transactions, so it
 * runs counts that are derived from its latest throughput.
 */
export async function loadTpcc(target: Target, database: string, { threads }: DatabaseShape): Promise<Workload> {
  const tpc = await GoTpc.install(1, 1, database);
  await (await connectToEmpty(target, database)).end();
  await tpc.load(target);
  let perSecond = 0;
  return async (ports, seconds) => {
    const beganMs = performance.now();
    const count = Math.max(20, Math.round(perSecond * seconds));
    const runs = Array.from({ length: threads }, (_, at) =>
      tpc.run({ ...target, port: ports[at % ports.length]! }, count),
    );
    const newOrders = (await Promise.all(runs)).reduce((sum, orders) => sum + orders, 0);
    perSecond = (1000 * count) / (performance.now() - beganMs);
    return newOrders;
  };
}
