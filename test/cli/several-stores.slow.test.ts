/** Tests growing a server from one store to several, with real processes. */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { createConnection } from 'mysql2/promise';
import { type RoleProcess, startRole } from '../support/role-process.ts';

/** Several stores take a hundred ports, and keep them. */
const BASE = 20_000 + (process.pid % 120) * 100;
const directory = await mkdtemp(join(tmpdir(), 'shoal-several-'));

after(() => rm(directory, { recursive: true, force: true }));

function start(...words: readonly string[]): Promise<RoleProcess> {
  const ports = ['--sql-port', String(BASE), '--status-port', String(BASE + 100)];
  return startRole('start', ['--data-dir', directory, ...ports, ...words]);
}

async function rowsOf(port: number, ...statements: readonly string[]): Promise<unknown> {
  const sql = await createConnection({ uri: `mysql://root@127.0.0.1:${port}`, rowsAsArray: true });
  try {
    let rows: unknown;
    for (const statement of statements) [rows] = await sql.query(statement);
    return rows;
  } finally {
    sql.destroy();
  }
}

async function executed(port: number): Promise<string> {
  const [[, , , , gtids]] = (await rowsOf(port, 'SHOW MASTER STATUS')) as [string[]];
  return gtids ?? '';
}

test('a server restarted with --stores 3 keeps its data, and still runs three stores on later starts without the flag', async () => {
  const one = await start();
  await rowsOf(BASE, 'CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY)', 'INSERT INTO d.t VALUES (1), (2)');
  assert.match(await executed(BASE), /:1-3$/);
  await one.end('SIGTERM');

  const three = await start('--stores', '3', '--gateways', '2');
  await rowsOf(BASE, 'INSERT INTO d.t VALUES (3)');
  assert.deepEqual(await rowsOf(BASE + 1, 'SELECT id FROM d.t'), [[1], [2], [3]]);
  assert.match(await executed(BASE + 1), /:1-4$/, 'the binary log goes on');
  await three.end('SIGTERM');
  await assert.rejects(start('--stores', '2'), 'each of the three holds data');

  const again = await start();
  assert.deepEqual(await rowsOf(BASE, 'SELECT COUNT(*) FROM information_schema.tikv_store_status'), [[3]]);
  assert.deepEqual(await rowsOf(BASE, 'SELECT id FROM d.t'), [[1], [2], [3]]);
  await again.end('SIGTERM');
});
