/** Kills a server during DDL on a large table, once for each kind of schema change. */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Connection, createConnection } from 'mysql2/promise';
import { rowsOf } from '../sql/session/sql-server.ts';
import { startServer } from '../support/server-process.ts';

const ROWS = 1500;
const CHANGES = ['ADD INDEX by_v (v)', 'MODIFY v VARCHAR(10)', 'DROP PRIMARY KEY, ADD PRIMARY KEY (v, id)'];

async function untilJob(connection: Connection, isWanted: (job: Record<string, unknown>) => boolean): Promise<void> {
  for (;;) {
    const [job] = await rowsOf(connection, 'ADMIN SHOW DDL JOBS 1');
    if (job !== undefined && isWanted(job)) return;
  }
}

test('schema changes of large tables go on after kill -9', async (t) => {
  const dataDirectory = await mkdtemp(join(tmpdir(), 'shoal-killed-'));
  let server = await startServer({ dataDirectory });
  t.after(async () => {
    await server.stop();
    await rm(dataDirectory, { recursive: true });
  });
  let connection = await createConnection(server.url);
  await connection.query('CREATE DATABASE d');
  await connection.query('CREATE TABLE d.t (id INT PRIMARY KEY, v INT)');
  const rows = Array.from({ length: ROWS }, (_, i) => `(${i}, ${i % 7})`);
  await connection.query(`INSERT INTO d.t VALUES ${rows.join(', ')}`);
  for (const change of CHANGES) {
    // The DDL waits for this transaction, so it is still running when the server dies.
    const open = await createConnection(server.url);
    open.on('error', () => undefined);
    await open.query('BEGIN');
    await open.query('UPDATE d.t SET v = 3 WHERE id = 3');
    const altering = connection.query(`ALTER TABLE d.t ${change}`).catch(() => undefined);
    const other = await createConnection(server.url);
    other.on('error', () => undefined);
    await untilJob(other, ({ STATE }) => STATE === 'running');
    await server.kill();
    await altering;
    for (const lost of [other, open, connection]) lost.destroy();
    server = await startServer({ dataDirectory });
    connection = await createConnection(server.url);
    await untilJob(connection, ({ STATE }) => STATE !== 'running');
    const [job] = await rowsOf(connection, 'ADMIN SHOW DDL JOBS 1');
    assert.deepEqual([job?.['STATE'], Number(job?.['ROW_COUNT'])], ['synced', ROWS], change);
    const sums = await rowsOf(
      connection,
      'SELECT COUNT(*) AS n, SUM(id) AS ids FROM d.t FORCE INDEX (by_v) WHERE v >= 0',
    );
    assert.deepEqual(sums, [{ n: ROWS, ids: String((ROWS * (ROWS - 1)) / 2) }], change);
  }
  connection.destroy();
});
