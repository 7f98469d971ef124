import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rowsOf, startSqlServer } from '../session/sql-server.ts';

test('ALTER DATABASE … READ ONLY waits for open writers, and then refuses the next write of any transaction', {
  timeout: 30_000,
}, async (t) => {
  const server = await startSqlServer();
  t.after(() => server.close());
  const [admin, writer, reader] = [await server.connect(), await server.connect(), await server.connect()];
  await admin.query('CREATE DATABASE d');
  await admin.query('CREATE TABLE d.t (id INT PRIMARY KEY)');
  await admin.query('CREATE DATABASE other');
  await admin.query('CREATE TABLE other.t (id INT PRIMARY KEY)');
  for (const sql of ['BEGIN', 'INSERT INTO d.t VALUES (1)']) await writer.query(sql);
  const altered = admin.query('ALTER DATABASE d READ ONLY = 1');
  const waiting = "SELECT id FROM information_schema.processlist WHERE state = 'Waiting for table metadata lock'";
  while ((await rowsOf(reader, waiting)).length === 0);
  for (const sql of ['BEGIN', 'SELECT * FROM other.t']) await reader.query(sql);
  await writer.query('COMMIT');
  await altered;
  await assert.rejects(writer.query('INSERT INTO d.t VALUES (2)'), { errno: 3989 });
  await assert.rejects(reader.query('INSERT INTO d.t VALUES (3)'), { errno: 3989 });
  assert.deepEqual(await rowsOf(writer, 'SELECT id FROM d.t'), [{ id: 1 }]);
});
