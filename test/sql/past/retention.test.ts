/**
 * Tests MVCC retention: history is kept for tidb_gc_life_time, and for running readers up to tidb_gc_max_wait_time.
 * Dropped tables are removed with it.
 */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { recordRange } from '../../../engine/index.ts';
import { openClockedServer } from './clocked-server.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

async function open(t: TestContext) {
  const server = await openClockedServer(t);
  for (const text of ['CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY)', 'INSERT INTO d.t VALUES (1)'])
    await server.sql.query(text);
  await server.pass(1000);
  return server;
}

const PAST = "SELECT id FROM d.t AS OF TIMESTAMP '2026-01-01 00:00:00.500'";

test('the GC life time is validated, survives a restart, and limits how far back a query can read', async (t) => {
  const { sql, pass, start } = await open(t);
  await assert.rejects(sql.query("SET GLOBAL tidb_gc_life_time = 'soon'"), { errno: 1231 });
  await sql.query("SET GLOBAL tidb_gc_life_time = '1s'");
  assert.equal((await sql.query('SHOW WARNINGS')).rows[0]?.[1], '1292');
  assert.deepEqual((await sql.query('SELECT @@tidb_gc_life_time')).rows, [['10m0s']]);
  await sql.query("SET GLOBAL tidb_gc_life_time = '2h'");
  await sql.query('DROP TABLE d.t');
  await pass(HOUR_MS);
  const next = await start();
  assert.deepEqual((await next.sql.query('SELECT @@tidb_gc_life_time')).rows, [['2h0m0s']]);
  assert.deepEqual((await next.sql.query(PAST)).rows, [['1']]);
  await next.pass(2 * HOUR_MS);
  await assert.rejects(next.sql.query(PAST), { errno: 9006 });
});

test('a longer GC life time does not make garbage collected versions readable', async (t) => {
  const { sql, pass, start } = await open(t);
  await sql.query('DELETE FROM d.t');
  await pass(HOUR_MS);
  await sql.query("SET GLOBAL tidb_gc_life_time = '24h'");
  await assert.rejects((await start()).sql.query(PAST), { errno: 9006 });
});

test('an open transaction delays GC of a dropped table for at most tidb_gc_max_wait_time', async (t) => {
  const { sql, reader, storage, layer, pass } = await open(t);
  const table = layer.catalog.snapshot().table('d', 't') ?? assert.fail();
  const storedRows = async (): Promise<number> =>
    (
      await storage
        .snapshot(await storage.currentTs())
        .scan(recordRange(table.id), {})
        .next(10)
    ).length;
  await sql.query('SET GLOBAL tidb_gc_max_wait_time = 3 * 3600');
  await reader.query('BEGIN');
  await reader.query('SELECT id FROM d.t');
  await sql.query('DROP TABLE d.t');
  await pass(2 * HOUR_MS);
  assert.deepEqual((await reader.query('SELECT id FROM d.t')).rows, [['1']]);
  await pass(2 * HOUR_MS);
  await assert.rejects(reader.query('SELECT id FROM d.t'), { errno: 9006 });
  assert.equal(await storedRows(), 0);
});
