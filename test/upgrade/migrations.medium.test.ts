/** Tests the migration of the fixtures in `migrations/`, which `record-migrations.ts` wrote with the scripts there. */

import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { realEnv } from '../../base/index.ts';
import { Shoal } from '../../embedded/index.ts';
import { type BackedServer, openBackedServer } from '../backup/backed-server.ts';
import { unpackDirectory } from '../support/packed-directory.ts';
import { FIXTURES } from './stored-contents.ts';

interface Database {
  query(sql: string): Promise<{ readonly rows: readonly object[] }>;
}

async function unpack(t: TestContext, name: string): Promise<string> {
  const directory = await unpackDirectory(join(FIXTURES, 'migrations', name));
  t.after(() => rm(directory, { recursive: true }));
  return directory;
}

function openServer(): Promise<BackedServer> {
  return openBackedServer(realEnv.disk, '22222222-2222-2222-2222-222222222222');
}

async function valuesOf(db: Database, sql: string): Promise<string> {
  return (await db.query(sql)).rows.flatMap(Object.values).join();
}

/** The database `mixed` has tables of 0.18.0 that 0.19.0 went on changing. */
async function checkMixedTables(db: Database): Promise<void> {
  await db.query('USE mixed');
  for (const table of ['items', 'repaired', 'unindexed', 'current'])
    assert.equal(await valuesOf(db, `CHECK TABLE ${table}`), `mixed.${table},check,status,OK`);
  assert.equal(await valuesOf(db, "SELECT id FROM items FORCE INDEX (by_note) WHERE note = 'x' ORDER BY id"), '1,2');
  await assert.rejects(db.query("INSERT INTO items (name) VALUES ('a')"), { errno: 1062 });
  await db.query("INSERT INTO items (name) VALUES ('d')");
  assert.equal(await valuesOf(db, "SELECT id > 50 FROM items WHERE name = 'd'"), '1');
  assert.equal(await valuesOf(db, 'SELECT n FROM repaired ORDER BY name'), '11,13');
  assert.match(await valuesOf(db, 'SHOW CREATE TABLE repaired'), /PRIMARY KEY/);
  for (const table of ['kana', 'unindexed', 'keyed_later'])
    assert.equal(await valuesOf(db, `SELECT id FROM ${table} WHERE name = 'はし' ORDER BY id`), '1,2', table);
  for (const table of ['kana', 'keyed_later'])
    assert.match(await valuesOf(db, `CHECK TABLE ${table}`), /'k' was a unique key.*'はし'.*'ハシ'/);
  for (const [table, names] of Object.entries({ descending_bounds: '安,鑫,赵', beyond_bounds: '安,赵' })) {
    assert.match(await valuesOf(db, `CHECK TABLE ${table}`), /removed the partitions/);
    assert.equal(await valuesOf(db, `SELECT name FROM ${table} WHERE name >= '安' ORDER BY name`), names);
    await db.query(`ALTER TABLE ${table} PARTITION BY KEY (name) PARTITIONS 2`);
    assert.equal(await valuesOf(db, `CHECK TABLE ${table}`), `mixed.${table},check,status,OK`);
  }
}

test('a directory of 0.19.0 has its tables of 0.18.0 migrated, also a read-only and a dropped one', async (t) => {
  await using db = await Shoal.create({ dataDir: await unpack(t, 'data-0.19.0') });
  await checkMixedTables(db);
  await db.query('FLASHBACK TABLE dropped');
  await assert.rejects(db.query("INSERT INTO dropped (name) VALUES ('a')"), { errno: 1062 });
  await db.query('ADMIN CHECK TABLE dropped, frozen.items');
  const copied = `SELECT DISTINCT table_name FROM information_schema.ddl_jobs
    WHERE job_type = 'migrate table' AND db_name = 'mixed' ORDER BY 1`;
  assert.equal(await valuesOf(db, copied), 'beyond_bounds,descending_bounds,dropped,items,kana,keyed_later');
});

test('a backup of 0.19.0 is migrated, with and without a binlog that adds and removes duplicates', async (t) => {
  for (const [name, point] of [
    ['backup-0.19.0', "RESTORED_TS = 'end'"],
    ['backup-format-7', ''],
  ] as const) {
    await using server = await openServer();
    await server.sql.query(`RESTORE DATABASE mixed FROM 'local://${await unpack(t, name)}' ${point}`);
    await checkMixedTables(server.sql);
  }
});

test('backups of formats 3 and 5 are migrated', async (t) => {
  await using server = await openServer();
  await server.sql.query(`RESTORE DATABASE * FROM 'local://${await unpack(t, 'backup-format-5')}'`);
  await server.sql.query(`RESTORE TABLE padded.plain AS alone FROM 'local://${await unpack(t, 'backup-format-3')}'`);
  for (const table of ['plain', 'ranged', 'alone']) {
    await server.sql.query(`ADMIN CHECK TABLE padded.${table}`);
    assert.equal(await valuesOf(server.sql, `SELECT id FROM padded.${table} ORDER BY s`), '1,2,3');
    assert.equal(await valuesOf(server.sql, `SELECT id FROM padded.${table} WHERE s = 'm'`), '3');
  }
});

test('a FULLTEXT index of 0.1.0 gets its entries', async (t) => {
  await using db = await Shoal.create({ dataDir: await unpack(t, 'data-0.1.0') });
  await db.query('ADMIN CHECK TABLE early.texts');
  assert.equal(await valuesOf(db, "SELECT COUNT(*) FROM early.texts WHERE MATCH (body) AGAINST ('word7')"), '10');
  const { rows } = await db.query('ADMIN CHECKSUM TABLE early.texts');
  assert.ok(Number(rows[0]?.['Total_kvs']) >= 3000, 'each of the 1,000 rows has entries for its two words');
});
