/**
 * `npm run test:ecosystem -- tpch [SCALE]`: checks that the 22 TPC-H queries give the same results on columnar
 * replicas, on the row store and in DuckDB, and also on a cluster with two columnar nodes. The first run needs the
 * network to download DuckDB.
 */

import { comparable, isSame } from '../../../bench/tpch/answers.ts';
import { sizesOf } from '../../../bench/tpch/generate.ts';
import { connect, copyAsColumns, DATABASE, load, readFrom } from '../../../bench/tpch/load.ts';
import { QUERIES, queryAt } from '../../../bench/tpch/queries.ts';
import { openDuckDb, serverSide } from '../../../bench/tpch/sides.ts';
import { startServer } from '../../support/server-process.ts';
import { compareSeveralNodes } from './several-nodes.ts';

/** Prints `N passed, N failed` and returns the exit code. */
export async function runTpch([scaleText = '0.1']: readonly string[]): Promise<number> {
  const scale = Number(scaleText);
  const server = await startServer();
  let failed = 0;
  try {
    const target = { name: 'Shoal', host: server.host, port: server.sqlPort, pid: server.child.pid };
    await load(target, scale);
    const connection = await connect(target, DATABASE);
    await copyAsColumns(connection);
    const shoal = serverSide(connection, target);
    const duckDb = await openDuckDb(sizesOf(scale));
    for (let query = 1; query <= QUERIES; query++) {
      const sql = queryAt(query, scale);
      const expected = await duckDb.ask(sql);
      if (expected.failure !== undefined) throw new Error(`DuckDB does not answer Q${query}: ${expected.failure}`);
      for (const copy of ['columns', 'rows'] as const) {
        await readFrom(connection, copy);
        const answer = await comparable(query, sql, shoal, await shoal.ask(sql));
        if (isSame(query, answer, expected)) continue;
        failed++;
        console.log(`Q${query} from ${copy}: ${answer.failure ?? 'another answer than DuckDB'}`);
      }
    }
    await shoal.close();
    await duckDb.close();
  } finally {
    await server.stop();
  }
  const several = await compareSeveralNodes();
  failed += several.failed;
  console.log(`${2 * QUERIES + several.answers - failed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}
