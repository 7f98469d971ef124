/**
 * Runs the 22 TPC-H queries on two columnar nodes, each holding part of every table. The results must match the row
 * store, also after one node is killed and restarted.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Connection } from 'mysql2/promise';
import { pause, realEnv } from '../../../base/index.ts';
import { isSame } from '../../../bench/tpch/answers.ts';
import { connect, copyAsColumns, DATABASE, load, readFrom } from '../../../bench/tpch/load.ts';
import { QUERIES, queryAt } from '../../../bench/tpch/queries.ts';
import { type Side, serverSide } from '../../../bench/tpch/sides.ts';
import { type PlaygroundPart, PlaygroundProcess } from '../../support/playground-process.ts';
import { waitUntil } from '../migrate/servers.ts';

const SCALE = 0.01;
const KILLED = 'columnar-2';

interface Cluster {
  readonly connection: Connection;
  readonly shoal: Side;
}

/** Returns the number of queries whose columnar result differs from the row store's. */
async function compare(cluster: Cluster, when: string): Promise<number> {
  let failed = 0;
  for (let query = 1; query <= QUERIES; query++) {
    const sql = queryAt(query, SCALE);
    await readFrom(cluster.connection, 'rows');
    const expected = await cluster.shoal.ask(sql);
    await readFrom(cluster.connection, 'columns');
    const answer = await cluster.shoal.ask(sql);
    if (isSame(query, answer, expected)) continue;
    failed++;
    console.log(
      `Q${query} over two nodes ${when}: ${answer.failure ?? expected.failure ?? 'another answer than from the rows'}`,
    );
  }
  return failed;
}

interface NodeFigures {
  readonly columnar: { readonly tables: readonly { readonly diskBytes: number }[] };
}

async function savedBytesOfTables({ host, statusPort }: PlaygroundPart): Promise<number[]> {
  const response = await fetch(`http://${host}:${statusPort}/status`);
  const { columnar } = (await response.json()) as NodeFigures;
  return columnar.tables.map(({ diskBytes }) => diskBytes);
}

/**
 * Checks that no node holds much more than half of the data. It compares the sizes on disk, because the memory of a new
 * replica shrinks by more than half when it is saved, and each node does that at its own time.
 */
async function checkShares(playground: PlaygroundProcess): Promise<void> {
  const nodes = playground.parts.filter(({ role }) => role === 'columnar');
  const savedBytes = (): Promise<number[][]> => Promise.all(nodes.map(savedBytesOfTables));
  await waitUntil('every columnar replica is saved', async () => !(await savedBytes()).flat().includes(0));
  const sizes = (await savedBytes()).map((tables) => tables.reduce((sum, bytes) => sum + bytes));
  const all = sizes.reduce((sum, size) => sum + size, 0);
  if (sizes.some((size) => size > all * 0.6)) throw new Error(`the nodes hold ${sizes.join(' and ')} bytes`);
}

/** Waits until the gateway has noticed that a node is gone. */
async function untilMissed(connection: Connection): Promise<void> {
  const there = 'SELECT TABLE_NAME FROM information_schema.tiflash_replica WHERE AVAILABLE = 1';
  while (((await connection.query(there))[0] as unknown[]).length > 0) await pause(realEnv.timers, 100);
}

/** Restarts the node with the command that the playground prints. */
async function startAgain(playground: PlaygroundProcess): Promise<ChildProcess> {
  const [, words = ''] = await playground.says(new RegExp(`${KILLED} has exited.*: shoal (.*)`));
  const script = playground.child.spawnargs[1]!;
  return spawn(process.execPath, [script, ...words.split(' ')], { stdio: 'ignore' });
}

export async function compareSeveralNodes(): Promise<{ readonly answers: number; readonly failed: number }> {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-tpch-'));
  const counts = ['--pd', '1', '--store', '1', '--gateways', '1', '--binlog', '0', '--columnar', '2'];
  const playground = await PlaygroundProcess.start(['--data-dir', join(directory, 'cluster'), ...counts]);
  let again: ChildProcess | undefined;
  try {
    const { host, port, pid }: PlaygroundPart = playground.part('sql-1');
    const target = { name: 'Shoal', host, port, pid };
    await load(target, SCALE);
    const connection = await connect(target, DATABASE);
    await copyAsColumns(connection);
    const cluster = { connection, shoal: serverSide(connection, target) };
    await checkShares(playground);
    let failed = await compare(cluster, 'at first');
    process.kill(playground.part(KILLED).pid, 'SIGKILL');
    await untilMissed(connection);
    again = await startAgain(playground);
    await copyAsColumns(connection);
    failed += await compare(cluster, `after ${KILLED} was killed`);
    await cluster.shoal.close();
    return { answers: 2 * QUERIES, failed };
  } finally {
    if (again !== undefined && again.exitCode === null) {
      const ended = once(again, 'exit');
      again.kill('SIGTERM');
      await ended;
    }
    await playground.end('SIGTERM');
    await rm(directory, { recursive: true, force: true });
  }
}
