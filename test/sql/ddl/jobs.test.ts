import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defined, realEnv } from '../../../base/index.ts';
import { schemaDiffs } from '../../../sql/metadata/meta-keys.ts';
import { Catalog } from '../../../sql/schema/catalog/catalog.ts';
import { listJobs } from '../../../sql/schema/catalog/job-list.ts';
import { JobOwnershipLostError, JobRecorder } from '../../../sql/schema/catalog/job-recorder.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { openTestStorage } from '../support/test-storage.ts';

test('every schema change records a DDL job with its statement and session settings', async (t) => {
  const storage = await openTestStorage();
  const sql = await SqlHarness.open(storage);
  t.after(() => sql.close());
  await sql.query('CREATE DATABASE d');
  await sql.query('USE d');
  await sql.query("SET sql_mode = 'ANSI_QUOTES', time_zone = '+02:00'");
  await sql.query('create /* mine */ TABLE t (id INT PRIMARY KEY)');
  await sql.query('INSERT INTO t VALUES (1)');
  await sql.query('ALTER TABLE t ADD COLUMN v INT');
  await sql.query('DROP TABLE t');
  const shown = await sql.query('ADMIN SHOW DDL JOBS');
  assert.deepEqual(
    shown.rows.map((row) => [row[1], row[2], row[3], row[4], row[11]]),
    [
      ['d', 't', 'drop table', 'public', 'synced'],
      ['d', 't', 'add column', 'public', 'synced'],
      ['d', 't', 'create table', 'public', 'synced'],
      ['d', '', 'create schema', 'public', 'synced'],
    ],
  );
  const [, , created] = await listJobs(storage);
  assert.equal(created?.query, 'create /* mine */ TABLE t (id INT PRIMARY KEY)');
  assert.equal(created?.session['sql_mode'], 'ANSI_QUOTES');
  assert.equal(created?.session['time_zone'], '+02:00');
  assert.equal(created?.session['database'], 'd');
  assert.equal(created?.versionAfter, (created?.versionBefore ?? 0) + 1);
  const filtered = await sql.query("ADMIN SHOW DDL JOBS 1 WHERE job_type = 'add column'");
  assert.equal(filtered.rows.length, 1);
  const cancelled = await sql.query(`ADMIN CANCEL DDL JOBS ${created?.id}, 999`);
  assert.deepEqual(cancelled.rows, [
    [String(created?.id), `error: [ddl:8225]This job:${created?.id} is finished, so can't be cancelled`],
    ['999', 'error: [ddl:8224]DDL Job:999 not found'],
  ]);
});

test('the schema at a past timestamp can be read after later DDL', async (t) => {
  const storage = await openTestStorage();
  const sql = await SqlHarness.open(storage);
  t.after(() => sql.close());
  const seen: { readonly ts: bigint; readonly columns: readonly string[] | undefined }[] = [];
  const statements = [
    'CREATE DATABASE d',
    'CREATE TABLE d.t (id INT PRIMARY KEY)',
    'ALTER TABLE d.t ADD COLUMN v INT',
    'ALTER TABLE d.t MODIFY v VARCHAR(10), ADD COLUMN w INT',
    'RENAME TABLE d.t TO d.u',
    'RENAME TABLE d.u TO d.t',
    'TRUNCATE TABLE d.t',
    'ALTER TABLE d.t DROP COLUMN v',
    'DROP DATABASE d',
  ];
  const columns = [undefined, ['id'], ['id', 'v'], ['id', 'v', 'w'], undefined, ['id', 'v', 'w'], ['id', 'v', 'w']];
  for (const [i, statement] of statements.entries()) {
    await sql.query(statement);
    seen.push({ ts: await storage.currentTs(), columns: i === 7 ? ['id', 'w'] : columns[i] });
  }
  const catalog = await Catalog.open(storage, realEnv);
  t.after(() => catalog.close());
  for (const [i, { ts, columns }] of seen.entries()) {
    const databases = await catalog.history.databasesAt(ts as never, catalog.snapshot());
    const table = databases?.get('d')?.tables.get('t');
    assert.deepEqual(
      table?.columns.map(({ name }) => name),
      columns,
      statements[i],
    );
  }
});

test('the table definitions of a large dropped database are saved in records of bounded size', async (t) => {
  const storage = await openTestStorage();
  const sql = await SqlHarness.open(storage);
  t.after(() => sql.close());
  const comment = 'ü'.repeat(1000);
  const columns = Array.from({ length: 500 }, (_, i) => `c${i} INT COMMENT '${comment}'`).join(', ');
  await sql.query('CREATE DATABASE d');
  await sql.query(`CREATE TABLE d.a (${columns})`);
  for (const name of 'bcdefg') await sql.query(`CREATE TABLE d.${name} LIKE d.a`);
  const before = await storage.currentTs();
  await sql.query('DROP DATABASE d');
  const records = await storage
    .snapshot(await storage.currentTs())
    .scan(schemaDiffs, {})
    .next(100);
  assert.equal(Math.max(...records.map(({ value }) => value.length)), 1 << 20);
  const catalog = await Catalog.open(storage, realEnv);
  t.after(() => catalog.close());
  const tables = (await catalog.history.databasesAt(before, catalog.snapshot()))?.get('d')?.tables;
  assert.deepEqual([...(tables?.keys() ?? [])].sort(), [...'abcdefg']);
  for (const table of tables?.values() ?? []) assert.ok(table.columns.every((column) => column.comment === comment));
});

test('a job that another server has finished fails before its edit sees the schema', async (t) => {
  const storage = await openTestStorage();
  const sql = await SqlHarness.open(storage);
  t.after(() => sql.close());
  await sql.query('CREATE DATABASE d');
  const catalog = await Catalog.open(storage, realEnv);
  t.after(() => catalog.close());
  const finished = defined((await listJobs(storage))[0], 'the job');
  const stalled = new JobRecorder(finished);
  stalled.adoptOrphanedJob({ ...finished, state: 'running' });
  await assert.rejects(
    catalog.changeSchema(() => assert.fail('the edit ran'), stalled),
    JobOwnershipLostError,
  );
});
