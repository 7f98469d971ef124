/**
 * Measures point select latency on three stores while the table splits into as many regions as 100 GB would need at 256
 * MiB each. A few rows are enough, because a split moves no data.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { startCluster } from '../../test/support/cluster-process.ts';
import { clusterStatus, untilReplicated } from '../../test/support/cluster-view.ts';

export interface SplitOptions {
  readonly regions: number;
  readonly clients: number;
  readonly rows: number;
  readonly seconds: number;
}

interface Times {
  readonly reads: number;
  readonly medianMs: number;
  readonly p99Ms: number;
}

export interface SplitReport {
  readonly before: Times;
  readonly during: Times;
  /** From the end of the splits until the new regions' leaders are balanced across the stores. */
  readonly balancing: Times;
  readonly after: Times;
  /** How long the splitting took. */
  readonly splitMs: number;
  /** The number of regions that PD knows at the end. */
  readonly regions: number;
}

/**
 * The largest share of leaders on one store that counts as balanced. With few regions, a store may have one more than
 * the others.
 */
const BALANCED_SHARE = 0.37;
const ROWS_PER_INSERT = 500;
/** The distance between keys. Regions that span fewer than a thousand keys are not created. */
const STRIDE = 1000;

async function fill(connection: Connection, rows: number): Promise<void> {
  await connection.query('CREATE DATABASE splits');
  await connection.query('CREATE TABLE splits.t (id INT PRIMARY KEY, v VARCHAR(100))');
  for (let at = 0; at < rows; at += ROWS_PER_INSERT) {
    const values = Array.from(
      { length: Math.min(ROWS_PER_INSERT, rows - at) },
      (_, i) => `(${(at + i) * STRIDE}, 'row ${at + i}')`,
    );
    await connection.query(`INSERT INTO splits.t VALUES ${values.join(', ')}`);
  }
}

function timesOf(measured: readonly number[]): Times {
  const sorted = [...measured].sort((a, b) => a - b);
  const at = (share: number): number => sorted[Math.floor(sorted.length * share)] ?? Number.NaN;
  return { reads: sorted.length, medianMs: at(0.5), p99Ms: at(0.99) };
}

/** Reads on all connections as long as `work` takes. */
async function readDuring(
  connections: readonly Connection[],
  rows: number,
  work: () => Promise<unknown>,
): Promise<Times> {
  const measured: number[] = [];
  let isOver = false;
  const reading = connections.map(async (connection) => {
    while (!isOver) {
      const beganMs = performance.now();
      const id = Math.floor(Math.random() * rows) * STRIDE;
      const [found] = await connection.execute('SELECT v FROM splits.t WHERE id = ?', [id]);
      if ((found as unknown[]).length !== 1) throw new Error(`row ${id} is missing`);
      measured.push(performance.now() - beganMs);
    }
  });
  try {
    await work();
  } finally {
    isOver = true;
    await Promise.all(reading);
  }
  return timesOf(measured);
}

async function untilLeadersAreSpread(connection: Connection): Promise<void> {
  const excess = `SELECT MAX(LEADER_COUNT) - GREATEST(${BALANCED_SHARE} * SUM(LEADER_COUNT), MIN(LEADER_COUNT) + 1) AS excess
    FROM information_schema.tikv_store_status`;
  do await delay(1000);
  while (Number((await connection.query<RowDataPacket[]>(excess))[0][0]?.['excess']) > 0);
}

export async function benchSplits({ regions, clients, rows, seconds }: SplitOptions): Promise<SplitReport> {
  const cluster = await startCluster({ stores: 3, gateways: 1 });
  const connections: Connection[] = [];
  try {
    await untilReplicated(cluster, 3);
    const url = cluster.gateways[0]?.url ?? '';
    for (let i = 0; i <= clients; i++) connections.push(await createConnection(url));
    const [definer, ...readers] = connections;
    if (definer === undefined) throw new Error('no connection');
    await fill(definer, rows);
    await readDuring(readers, rows, () => delay(seconds * 500));
    const before = await readDuring(readers, rows, () => delay(seconds * 1000));
    const beganMs = performance.now();
    const during = await readDuring(readers, rows, () =>
      definer.query(`SPLIT TABLE splits.t BETWEEN (0) AND (${rows * STRIDE}) REGIONS ${regions}`),
    );
    const splitMs = performance.now() - beganMs;
    const balancing = await readDuring(readers, rows, () => untilLeadersAreSpread(definer));
    const after = await readDuring(readers, rows, () => delay(seconds * 1000));
    const status = await clusterStatus(cluster);
    return { before, during, balancing, after, splitMs, regions: status.regions.length };
  } finally {
    for (const connection of connections) connection.destroy();
    await cluster.stop();
  }
}

export function printSplits({ before, during, balancing, after, splitMs, regions }: SplitReport): void {
  const atRest = before.p99Ms < after.p99Ms ? before : after;
  const line = ({ reads, medianMs, p99Ms }: Times): string =>
    `${reads} point selects, median ${medianMs.toFixed(2)} ms, p99 ${p99Ms.toFixed(2)} ms`;
  console.log(`at rest ${line(atRest)}`);
  console.log(`while it splits ${line(during)}`);
  console.log(`while leaders move ${line(balancing)}`);
  const ratio = ({ p99Ms }: Times): string => `${(p99Ms / atRest.p99Ms).toFixed(2)}×`;
  console.log(
    `${regions} regions after ${splitMs.toFixed(0)} ms; p99 while splitting ${ratio(during)} of that at rest, while leaders move ${ratio(balancing)}`,
  );
}
