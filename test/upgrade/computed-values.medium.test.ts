/**
 * Tests definitions that Shoal 0.19.0 wrote on Node 20, where POW(10, -4) was 0.00009999999999999999. The snapshot has:
 * - `scaled (id, x)` with the index `by_power` on POW(10, x), and the rows (1, -5), (2, -4) and (3, 2).
 * - `placed (id, v, s, place)`, whose indexed column `place` is FIND_IN_SET(v, s), and is 1 instead of 3.
 * - `czech (id, s, l)`, with `s` in latin2_czech_cs, and a check that compares the latin1 column `l` with '表'.
 */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { FEATURES, realEnv } from '../../base/index.ts';
import { Shoal, Snapshot } from '../../embedded/index.ts';
import { openSql } from '../../sql/index.ts';
import { SqlHarness } from '../sql/support/sql-harness.ts';
import { openTestStorage } from '../sql/support/test-storage.ts';

const SNAPSHOT = join(import.meta.dirname, '..', '..', '..', 'test', 'upgrade', 'computed-values-0.19.0.snapshot');
const LOOKUP = 'SELECT id FROM scaled FORCE INDEX (by_power) WHERE POW(10, x) = 0.0001';

async function valuesOf(db: Shoal, sql: string): Promise<string> {
  return (await db.query(sql)).rows.flatMap((row) => Object.values(row)).join();
}

test('an index on POW of Shoal 0.19.0 changes no result, is reported, and serves again once it is rebuilt', async () => {
  await using db = await Shoal.create({ from: await Snapshot.load(SNAPSHOT) });
  assert.equal(await valuesOf(db, LOOKUP), '2');
  await assert.rejects(db.query('ADMIN CHECK TABLE scaled'), { errno: 8223, message: /by_power/ });
  assert.match(await valuesOf(db, 'CHECK TABLE scaled FOR UPGRADE'), /Index 'by_power' may have values/);
  await db.query('ALTER TABLE scaled ADD other INT');
  assert.equal(await valuesOf(db, LOOKUP), '2');

  await db.query('ALTER TABLE scaled DROP INDEX by_power, ADD INDEX by_power ((POW(10, x)))');
  await using reopened = await Shoal.create({ from: await db.snapshot() });
  await reopened.query('ADMIN CHECK TABLE scaled');
  assert.equal(await valuesOf(reopened, LOOKUP), '2');
  assert.equal((await reopened.query(`EXPLAIN ${LOOKUP}`)).rows[0]?.['type'], 'ref');
  assert.match(await valuesOf(reopened, 'CHECK TABLE scaled FOR UPGRADE'), /^[^,]*,check,status,OK$/);
});

test('a generated column of Shoal 0.19.0 does not stand in for its expression, even after it is redefined', async () => {
  await using db = await Shoal.create({ from: await Snapshot.load(SNAPSHOT) });
  await assert.rejects(db.query('ADMIN CHECK TABLE placed'), { errno: 8223 });
  await db.query("ALTER TABLE placed MODIFY place BIGINT AS (FIND_IN_SET(v, s)) COMMENT 'kept'");
  assert.equal(await valuesOf(db, 'SELECT id FROM placed WHERE FIND_IN_SET(v, s) = 3'), '1');
  await db.query('ALTER TABLE placed ADD COLUMN recompute INT AS (0) STORED');
  await db.query('ADMIN CHECK TABLE placed');
  assert.equal(await valuesOf(db, 'SELECT place FROM placed'), '3');
});

test('an index on POW is not relied on if an earlier version may have written to it', async () => {
  for (const isActive of [false, true]) {
    const storage = await openTestStorage();
    const featureVersion = FEATURES['revised-functions'] - (isActive ? 0 : 1);
    const harness = SqlHarness.over(
      await openSql({ env: realEnv, storage, version: '0.1.0', systemTimeZone: 'UTC', variables: {}, featureVersion }),
    );
    await harness.query('CREATE DATABASE d');
    await harness.query('USE d');
    await harness.query('CREATE TABLE scaled (id INT PRIMARY KEY, x INT, INDEX by_power ((POW(10, x))))');
    const { rows } = await harness.query(`EXPLAIN ${LOOKUP}`);
    await harness.close();
    assert.equal(JSON.stringify(rows).includes('"ref"'), isActive);
  }
});

test('collations with a wrong order are refused, except in existing columns and in replayed statements', async () => {
  await using db = await Shoal.create({ from: await Snapshot.load(SNAPSHOT) });
  await db.query("INSERT INTO czech VALUES (2, 'b', 'b')");
  await db.query('ALTER TABLE czech MODIFY s VARCHAR(20) COLLATE latin2_czech_cs, ADD INDEX (s)');
  assert.equal(await valuesOf(db, "SELECT id FROM czech WHERE s = 'č'"), '1');
  for (const sql of [
    'CREATE TABLE t (s TEXT COLLATE latin2_czech_cs)',
    'CREATE TABLE t (s TEXT) COLLATE utf8mb4_da_0900_as_cs',
    'CREATE TABLE t AS SELECT s FROM czech',
    'ALTER TABLE czech ADD c CHAR(1) COLLATE cp1250_czech_cs',
    'ALTER TABLE placed CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_da_0900_as_cs',
    'SELECT v FROM placed ORDER BY v COLLATE utf8mb4_da_0900_as_cs',
  ])
    await assert.rejects(db.query(sql), { errno: 1235, message: /COLLATE \w+_cs/ }, sql);
  await db.query('SET pseudo_replica_mode = ON');
  await db.query("CREATE TABLE t (s TEXT COLLATE latin2_czech_cs, CHECK (s <> '表'))");
});
