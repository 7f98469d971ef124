/**
 * `npm run test:ecosystem -- tpcds [SCALE]`: checks that columnar replicas answer the 99 TPC-DS queries and the queries
 * on web events as DuckDB does: by default, with a tenth of their size as the memory quota, on two threads, and on two
 * columnar nodes. The first run needs the network to download DuckDB.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { events } from '../../../bench/analytics/events.ts';
import { measure, type Settings } from '../../../bench/analytics/measure.ts';
import { tpcds } from '../../../bench/analytics/tpcds.ts';
import type { Workload } from '../../../bench/analytics/workload.ts';
import { PlaygroundProcess } from '../../support/playground-process.ts';

/** A cluster loads rows more slowly than one server, so it gets this share of the scale. */
const CLUSTER_SHARE = 0.2;

/** Returns for each answer whether it is right. */
async function check(workload: Workload, scale: number, directory: string): Promise<readonly boolean[]> {
  const outcomes: boolean[] = [];
  const run = async (variant: string, settings: Partial<Settings>): Promise<number> => {
    const all = { scale, rounds: 1, limitSeconds: 120, threads: 1, memoryMb: 0, directory, ...settings };
    const { lines, shoalMb } = await measure(workload, all);
    for (const { query, verdict, failure } of lines) {
      outcomes.push(verdict !== 'different');
      if (verdict === 'different')
        console.log(`${workload.database} Q${query} ${variant}: ${failure ?? 'another answer'}`);
    }
    return shoalMb;
  };
  const megabytes = await run('by default', {});
  await run('with a small quota', { memoryMb: Math.ceil(megabytes / 10) });
  await run('on two threads', { threads: 2 });

  const counts = ['--pd', '1', '--store', '1', '--gateways', '1', '--binlog', '0', '--columnar', '2'];
  const playground = await PlaygroundProcess.start(['--data-dir', join(directory, 'cluster'), ...counts]);
  try {
    const { host, port } = playground.part('sql-1');
    const server = `mysql://root@${host}:${port}`;
    await run('on two nodes', { server, scale: scale * CLUSTER_SHARE, directory: join(directory, 'nodes') });
  } finally {
    await playground.end('SIGTERM');
  }
  return outcomes;
}

/** Prints `N passed, N failed` and returns the exit code. */
export async function runTpcds([scale = '0.1']: readonly string[]): Promise<number> {
  const outcomes: boolean[] = [];
  for (const workload of [tpcds, events]) {
    const directory = mkdtempSync(join(tmpdir(), 'shoal-tpcds-'));
    try {
      outcomes.push(...(await check(workload, Number(scale), directory)));
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  }
  const failed = outcomes.filter((isRight) => !isRight).length;
  console.log(`${outcomes.length - failed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}
