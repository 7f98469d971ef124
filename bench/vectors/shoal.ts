/** Shoal's side of the vector benchmark: a single server with default settings. */

import { createConnection } from 'mysql2/promise';
import { startServer } from '../../test/support/server-process.ts';
import { packedLiteral, untilIndexed } from '../../test/support/vectors.ts';
import { BUCKETS, NEIGHBORS } from './data.ts';
import type { Side } from './side.ts';

const INSERT_ROWS = 500;
const POLL_MS = 200;
const BUILD_LIMIT_MS = 600_000;

export async function startShoal(dataDirectory: string): Promise<Side> {
  const server = await startServer({ dataDirectory });
  const connection = await createConnection({ uri: server.url, rowsAsArray: true });
  const run = async (sql: string): Promise<unknown[]> => {
    const [rows] = await connection.query(sql);
    return Array.isArray(rows) ? (rows as unknown[][]).map(([first]) => first) : [];
  };
  await run('CREATE DATABASE IF NOT EXISTS bench');
  await run('USE bench');
  await untilIndexed(run, POLL_MS, BUILD_LIMIT_MS);
  return {
    processId: server.child.pid,
    settingName: 'shoal_vector_search_effort',
    run,
    load: async ({ rows, dimension, vectorAt }) => {
      await run(`CREATE TABLE item (id INT PRIMARY KEY, bucket INT, embedding VECTOR(${dimension}))`);
      for (let from = 0; from < rows; from += INSERT_ROWS) {
        const ids = Array.from({ length: Math.min(INSERT_ROWS, rows - from) }, (_, i) => from + i);
        await run(
          `INSERT INTO item VALUES ${ids.map((id) => `(${id},${id % BUCKETS},${packedLiteral(vectorAt(id))})`).join()}`,
        );
      }
      await run('ANALYZE TABLE item');
    },
    buildIndex: async () => {
      await run('CREATE VECTOR INDEX nearest ON item ((VEC_COSINE_DISTANCE(embedding)))');
      await untilIndexed(run, POLL_MS, BUILD_LIMIT_MS);
    },
    searchText: ({ where, vector }) =>
      `SELECT id FROM item ${where} ORDER BY VEC_COSINE_DISTANCE(embedding, ${vector}) LIMIT ${NEIGHBORS}`,
    stop: async () => {
      connection.destroy();
      await server.stop();
    },
  };
}
