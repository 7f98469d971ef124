/** Tables with two columnar replicas, and the queries that must keep running on them while a node is down. */

import assert from 'node:assert/strict';
import type { Connection } from 'mysql2/promise';
import { rowsOf } from '../session/sql-server.ts';
import { COLUMNS, INDEX, SearchedTable } from '../vectors/searched-table.ts';
import { answerOf, untilAllReplicas } from './columnar-server.ts';
import { fillShared } from './shared-tables.ts';

const VECTORS = 600;

export async function fillWithTwoReplicas(client: Connection): Promise<SearchedTable> {
  const vectors = new SearchedTable(client);
  await vectors.run('create database d', 'use d', `create table t (${COLUMNS}, ${INDEX})`);
  await vectors.write(0, VECTORS);
  await vectors.run('alter table t set tiflash replica 2', 'set shoal_vector_search_effort = 10000');
  await fillShared(client, 60, 2);
  await untilAllReplicas(client, 'AVAILABLE_REPLICAS = 2');
  return vectors;
}

/** Checks that a search is served by the vector index, and that the index counts each row once. */
export async function checkSearch(vectors: SearchedTable): Promise<void> {
  await vectors.check(`select id from t order by ${vectors.distance()} limit 5`, VECTORS / 2);
  const counted = `select ROWS_STABLE_INDEXED + ROWS_STABLE_NOT_INDEXED + ROWS_DELTA_NOT_INDEXED as n
    from information_schema.tiflash_indexes`;
  assert.deepEqual(await rowsOf(vectors.client, counted), [{ n: VECTORS }]);
}

/** Changes rows of every shard, and compares the queries on both engines. */
export async function checkAfterWrite(client: Connection, queries: readonly string[]): Promise<void> {
  await client.query('update item set price = price + 1');
  for (const sql of queries) await answerOf(client, sql);
}
