/**
 * `npm run test:ecosystem -- tpch [SCALE]`: checks that the 22 TPC-H queries give the same results on columnar
 * replicas, on the row store and in DuckDB, also with a tenth of the replicas' size as their memory
 * quota, on two threads, and on two columnar nodes. The first run needs the
 * network to download DuckDB.
 */

import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { megabytesIn } from '../../../bench/analytics/measure.ts';
import { comparable, isSame } from '../../../bench/tpch/answers.ts';
import { sizesOf } from '../../../bench/tpch/generate.ts';
import { connect, copyAsColumns, DATABASE, load, readFrom } from '../../../bench/tpch/load.ts';
import { QUERIES, queryAt } from '../../../bench/tpch/queries.ts';
import { openDuckDb, type Side, serverSide } from '../../../bench/tpch/sides.ts';
import { startServer } from '../../support/server-process.ts';
import { compareSeveralNodes } from './several-nodes.ts';

/** Runs the queries on a new server process, and returns the number of wrong answers. */
async function compare(
  { dataDirectory, scale, duckDb }: Run,
  variant: string,
  environment: Record<string, string>,
  engines: readonly ('columns' | 'rows')[] = ['columns'],
): Promise<number> {
  const isNew = readdirSync(dataDirectory).length === 0;
  const server = await startServer({ dataDirectory, environment });
  let failed = 0;
  try {
    const target = { name: 'Shoal', host: server.host, port: server.sqlPort, pid: server.child.pid };
    if (isNew) await load(target, scale);
    const connection = await connect(target, DATABASE);
    await copyAsColumns(connection);
    const shoal = serverSide(connection, target);
    for (let query = 1; query <= QUERIES; query++) {
      const sql = queryAt(query, scale);
      const expected = await duckDb.ask(sql);
      if (expected.failure !== undefined) throw new Error(`DuckDB does not answer Q${query}: ${expected.failure}`);
      for (const engine of engines) {
        await readFrom(connection, engine);
        const answer = await comparable(query, sql, shoal, await shoal.ask(sql));
        if (isSame(query, answer, expected)) continue;
        failed++;
        console.log(`Q${query} from ${engine} ${variant}: ${answer.failure ?? 'another answer than DuckDB'}`);
      }
    }
    await shoal.close();
  } finally {
    await server.stop();
  }
  return failed;
}

interface Run {
  readonly dataDirectory: string;
  readonly scale: number;
  readonly duckDb: Side;
}

/** Prints `N passed, N failed` and returns the exit code. */
export async function runTpch([scaleText = '0.1']: readonly string[]): Promise<number> {
  const scale = Number(scaleText);
  const duckDb = await openDuckDb(sizesOf(scale));
  const run = { dataDirectory: mkdtempSync(join(tmpdir(), 'shoal-tpch-')), scale, duckDb };
  let failed = 0;
  try {
    failed += await compare(run, 'by default', {}, ['columns', 'rows']);
    const quota = Math.ceil(megabytesIn(join(run.dataDirectory, 'columnar')) / 10);
    failed += await compare(run, `with a quota of ${quota} MB`, { SHOAL_COLUMNAR_MEMORY_MB: String(quota) });
    failed += await compare(run, 'on two threads', { SHOAL_COLUMNAR_THREADS: '2' });
  } finally {
    await duckDb.close();
    rmSync(run.dataDirectory, { recursive: true, force: true });
  }
  const several = await compareSeveralNodes();
  failed += several.failed;
  console.log(`${4 * QUERIES + several.answers - failed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}
