/** Tests creating and dropping indexes under concurrent writes. Each index must end up consistent with its table. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { SeededRandom } from '../../../base/index.ts';
import { rowsOf, type SqlServer } from '../session/sql-server.ts';
import { startStoreServer } from '../support/store-server.ts';

const ROWS = 1200;
let server: SqlServer;
let changer: Connection;

before(async () => {
  server = await startStoreServer();
  changer = await server.connect();
  await changer.query('CREATE DATABASE d');
  await changer.query('USE d');
});

after(() => server.close());

async function makeTable(name: string): Promise<void> {
  await changer.query(`CREATE TABLE ${name} (id INT PRIMARY KEY, v INT, w VARCHAR(20))`);
  const rows = Array.from({ length: ROWS }, (_, i) => `(${i}, ${i * 7}, 'row ${i}')`);
  await changer.query(`INSERT INTO ${name} VALUES ${rows.join(', ')}`);
}

async function assertIndexAgrees(table: string, index: string): Promise<void> {
  await changer.query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
  const sums = 'COUNT(*) AS n, SUM(CRC32(CONCAT_WS("-", id, v))) AS checksum';
  const [fromIndex] = await rowsOf(
    changer,
    `SELECT ${sums} FROM ${table} FORCE INDEX (${index}) WHERE v IS NULL OR v > -1`,
  );
  const [fromRows] = await rowsOf(
    changer,
    `SELECT ${sums} FROM ${table} IGNORE INDEX (${index}) WHERE v IS NULL OR v > -1`,
  );
  await changer.query('COMMIT');
  assert.deepEqual(fromIndex, fromRows);
}

/** Changes rows in multi-statement transactions until `isOver`. */
async function write(table: string, seed: number, isOver: (transactions: number) => boolean): Promise<void> {
  const random = new SeededRandom(seed);
  const writer = await server.connect({ database: 'd' });
  let transactions = 0;
  for (; !isOver(transactions); transactions++) {
    await writer.query('BEGIN');
    for (let i = random.below(4); i >= 0; i--) {
      const id = random.below(ROWS * 2);
      // Odd multiples of a large prime: no two rows ever have the same value.
      const value = id * 7 + 100_000 * (1 + random.below(1000));
      const statement = [
        `REPLACE INTO ${table} VALUES (${id}, ${value}, 'new')`,
        `UPDATE ${table} SET v = ${value} WHERE id = ${id}`,
        `DELETE FROM ${table} WHERE id = ${id}`,
        `UPDATE ${table} SET w = 'same' WHERE id = ${id}`,
      ][random.below(4)];
      await writer.query(statement as string);
    }
    await writer.query(random.below(5) === 0 ? 'ROLLBACK' : 'COMMIT');
  }
  await writer.end();
}

test('an index that is added during concurrent writes has one entry per row', async () => {
  await makeTable('a');
  let isOver = false;
  const written = new Map<number, number>();
  const writers = [1, 2, 3].map((seed) =>
    write('a', seed, (transactions) => {
      written.set(seed, transactions);
      return isOver;
    }),
  );
  try {
    for (let i = 0; i < 2 || [...written.values()].some((transactions) => transactions <= 10); i++) {
      await changer.query('ALTER TABLE a ADD INDEX by_v (v)');
      await assertIndexAgrees('a', 'by_v');
      await changer.query('ALTER TABLE a DROP INDEX by_v');
    }
    await changer.query('CREATE INDEX by_v ON a (v)');
  } finally {
    isOver = true;
  }
  await Promise.all(writers);
  await assertIndexAgrees('a', 'by_v');
  const jobs = await rowsOf(changer, "ADMIN SHOW DDL JOBS 3 WHERE table_name = 'a' AND job_type = 'add index'");
  assert.deepEqual(
    jobs.map(({ STATE, SCHEMA_STATE }) => [STATE, SCHEMA_STATE]),
    Array.from({ length: 3 }, () => ['synced', 'public']),
  );
  assert(jobs.every(({ ROW_COUNT }) => Number(ROW_COUNT) >= ROWS / 2));
});

test('a backfilled index returns the original string of a case-insensitive primary key', async () => {
  await changer.query('CREATE TABLE named (id VARCHAR(20) PRIMARY KEY, v INT, w INT)');
  const rows = Array.from({ length: ROWS }, (_, i) => `('Row ${i}', ${ROWS - i}, ${i % 7})`);
  await changer.query(`INSERT INTO named VALUES ${rows.join(', ')}`);
  await changer.query('ALTER TABLE named ADD INDEX by_v (v), ADD UNIQUE by_both (w, v)');
  const found = await rowsOf(changer, 'SELECT id, v FROM named FORCE INDEX (by_v) WHERE v < 3 ORDER BY v');
  assert.deepEqual(found, [
    { id: `Row ${ROWS - 1}`, v: 1 },
    { id: `Row ${ROWS - 2}`, v: 2 },
  ]);
  const [count] = await rowsOf(changer, 'SELECT COUNT(id) AS n FROM named FORCE INDEX (by_both) WHERE w >= 0');
  assert.equal(Number(count?.['n']), ROWS);
});

test('the backfill indexes NULL and integers of every size and sign', async () => {
  await changer.query('CREATE TABLE numbers (id BIGINT PRIMARY KEY, s BIGINT, u BIGINT UNSIGNED, t TINYINT, y YEAR)');
  const rows = Array.from({ length: 4 * ROWS }, (_, i) => {
    const signed = i === 0 ? 'NULL' : i === 1 ? '9223372036854775807' : ((i * 7) % 999) * 2 ** 27 - 2 ** 36 - (i % 2);
    return `(${(i - ROWS) * 2 ** 22 + 1}, ${signed}, ${(i % 50) * 2 ** 31}, ${(i % 256) - 128}, ${1901 + (i % 200)})`;
  });
  await changer.query(`INSERT INTO numbers VALUES ${rows.join(', ')}`);
  for (const columns of ['s', 'u', 'y', 't, u']) {
    await changer.query(`ALTER TABLE numbers ADD INDEX fresh (${columns})`);
    const read = (hint: string) =>
      rowsOf(
        changer,
        `SELECT CONCAT_WS(' ', ${columns}, id) FROM numbers ${hint} INDEX (fresh) ORDER BY ${columns}, id`,
      );
    assert.deepEqual(await read('FORCE'), await read('IGNORE'));
    const [checked] = await rowsOf(changer, 'CHECK TABLE numbers');
    assert.equal(checked?.['Msg_text'], 'OK');
    await changer.query('ALTER TABLE numbers DROP INDEX fresh');
  }
});

test('ADD UNIQUE INDEX that fails on duplicates leaves no partial index', async () => {
  await makeTable('b');
  await changer.query('UPDATE b SET v = 14 WHERE id = 1199');
  await assert.rejects(changer.query('ALTER TABLE b ADD UNIQUE by_v (v)'), /Duplicate entry '14' for key 'b.by_v'/);
  const [{ 'Create Table': shown } = {}] = await rowsOf(changer, 'SHOW CREATE TABLE b');
  assert.doesNotMatch(String(shown), /by_v/);
  await changer.query('UPDATE b SET v = 1 WHERE id = 1199');
  await changer.query('ALTER TABLE b ADD UNIQUE by_v (v)');
  await assertIndexAgrees('b', 'by_v');
  const states = await rowsOf(changer, "ADMIN SHOW DDL JOBS 2 WHERE table_name = 'b' AND job_type = 'add index'");
  assert.deepEqual(
    states.map(({ STATE }) => STATE),
    ['synced', 'rollback done'],
  );
});

test('a conflict in an unfinished unique index fails with 1062 instead of replacing or updating the row', async () => {
  await changer.query('CREATE TABLE halfway (id INT PRIMARY KEY, v INT, UNIQUE by_v (v))');
  await changer.query('INSERT INTO halfway VALUES (1, 10), (2, 20)');
  await server.sql.catalog.changeSchema((schema) => {
    const { info, tables } = schema.databases().get('d') ?? {};
    const table = tables?.get('halfway');
    assert(info !== undefined && table !== undefined);
    const indexes = table.indexes.map((index) => (index.primary ? index : { ...index, state: 'write-only' as const }));
    schema.putTable(info, { ...table, indexes });
  });
  for (const statement of [
    'REPLACE INTO halfway VALUES (3, 10)',
    'INSERT INTO halfway VALUES (3, 10) ON DUPLICATE KEY UPDATE v = 30',
  ]) {
    await assert.rejects(changer.query(statement), { errno: 1062 }, statement);
  }
  await changer.query('REPLACE INTO halfway VALUES (1, 10), (2, 21)');
  const rows = await rowsOf(changer, 'SELECT id, v FROM halfway ORDER BY id');
  assert.deepEqual(rows, [
    { id: 1, v: 10 },
    { id: 2, v: 21 },
  ]);
});

test("ADD INDEX that waits for an open transaction blocks no writers, and indexes that transaction's rows", async () => {
  await makeTable('c');
  const [open, writer] = [await server.connect({ database: 'd' }), await server.connect({ database: 'd' })];
  await open.query('BEGIN');
  await open.query('UPDATE c SET v = -5 WHERE id = 1');
  let isAdded = false;
  const adding = changer.query('ALTER TABLE c ADD INDEX by_v (v)').then(() => {
    isAdded = true;
  });
  await writer.query('UPDATE c SET v = -6 WHERE id = 2');
  await open.query('UPDATE c SET v = -7 WHERE id = 3');
  assert.equal(isAdded, false);
  await open.query('COMMIT');
  await adding;
  const found = await rowsOf(changer, 'SELECT id FROM c FORCE INDEX (by_v) WHERE v < 0 ORDER BY v');
  assert.deepEqual(found, [{ id: 3 }, { id: 2 }, { id: 1 }]);
  await Promise.all([open.end(), writer.end()]);
});

/** A change that waits for an open transaction, which gives time to end it. */
async function whileAdding(
  table: string,
  end: (other: Connection, adding: { readonly connectionId: number; readonly jobId: number }) => Promise<void>,
): Promise<void> {
  await makeTable(table);
  const [open, other] = [await server.connect({ database: 'd' }), await server.connect({ database: 'd' })];
  await open.query('BEGIN');
  await open.query(`UPDATE ${table} SET v = -5 WHERE id = 1`);
  const [{ id: connectionId } = {}] = await rowsOf(changer, 'SELECT CONNECTION_ID() AS id');
  const adding = changer.query(`ALTER TABLE ${table} ADD INDEX by_v (v)`).then(
    () => undefined,
    (error: unknown) => error,
  );
  let jobs: Record<string, unknown>[] = [];
  while (jobs.length === 0) jobs = await rowsOf(other, "ADMIN SHOW DDL JOBS 1 WHERE state = 'running'");
  const [state] = await rowsOf(other, `SELECT STATE FROM information_schema.PROCESSLIST WHERE ID = ${connectionId}`);
  assert.match(String(state?.['STATE']), /^altering table/);
  await end(other, { connectionId: Number(connectionId), jobId: Number(jobs[0]?.['JOB_ID']) });
  const failure = await adding;
  await open.query('COMMIT');
  const [{ 'Create Table': shown } = {}] = await rowsOf(other, `SHOW CREATE TABLE ${table}`);
  assert.doesNotMatch(String(shown), /by_v/);
  const [job] = await rowsOf(other, 'ADMIN SHOW DDL JOBS 1');
  assert.equal(job?.['STATE'], 'rollback done');
  await changer.query(`ALTER TABLE ${table} ADD INDEX by_v (v)`);
  await assertIndexAgrees(table, 'by_v');
  await Promise.all([open.end(), other.end()]);
  throw failure;
}

test('KILL rolls back an unfinished ADD INDEX', async () => {
  const killed = whileAdding('e', async (other, { connectionId }) => {
    await other.query(`KILL QUERY ${connectionId}`);
  });
  await assert.rejects(killed, { errno: 1317 });
});

test('ADMIN CANCEL DDL JOBS rolls back an unfinished ADD INDEX', async () => {
  const cancelled = whileAdding('f', async (other, { jobId }) => {
    assert.deepEqual(await rowsOf(other, `ADMIN CANCEL DDL JOBS ${jobId}`), [
      { JOB_ID: String(jobId), RESULT: 'successful' },
    ]);
  });
  await assert.rejects(cancelled, { errno: 8214 });
});
