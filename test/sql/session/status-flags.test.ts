import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ResultSetHeader } from 'mysql2';
import { Status } from '../../../sql/protocol/mysql/wire/constants.ts';
import { startSqlServer } from './sql-server.ts';

test('only a full table scan sets the status flag NO_INDEX_USED', async (t) => {
  const server = await startSqlServer();
  t.after(() => server.close());
  const client = await server.connect({ multipleStatements: true });
  await client.query('CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, v INT); INSERT INTO d.t VALUES (1, 1)');
  const isFlagged = async (column: string) => {
    const [{ serverStatus }] = await client.query<ResultSetHeader>(`SELECT v INTO @v FROM d.t WHERE ${column} = 1`);
    return (serverStatus & Status.NO_INDEX_USED) !== 0;
  };
  assert.deepEqual([await isFlagged('v'), await isFlagged('id')], [true, false]);
});
