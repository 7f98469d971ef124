/** Tests that row counts and statistics are refreshed automatically and survive a restart. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { type Env, realEnv, reportBugsTo } from '../../../base/index.ts';
import { openSql } from '../../../sql/index.ts';
import { tableRowCountsRange } from '../../../sql/metadata/meta-keys.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { openTestStorage } from '../support/test-storage.ts';

/** Waits are a hundredth as long. */
const hurried: Env = {
  ...realEnv,
  timers: {
    ...realEnv.timers,
    after: (delayMs, callback) => realEnv.timers.after(delayMs / 100, callback),
  },
};

const rowsOf = (sql: SqlHarness): Promise<readonly string[]> =>
  sql
    .query(
      "SELECT CONCAT(TABLE_NAME, ' ', TABLE_ROWS) FROM information_schema.tables WHERE TABLE_SCHEMA = 'db' ORDER BY 1",
    )
    .then(({ rows }) => rows.map(([text]) => text ?? ''));

async function until(condition: () => Promise<boolean>): Promise<void> {
  while (!(await condition())) await setImmediate();
}

async function isCollected(sql: SqlHarness, table: string, rows: number): Promise<boolean> {
  const query = `SELECT n_rows FROM mysql.innodb_table_stats WHERE table_name = '${table}'`;
  return (await sql.query(query)).rows[0]?.[0] === String(rows);
}

const NUMBERS = 'WITH RECURSIVE n AS (SELECT 1 i UNION ALL SELECT i + 1 FROM n WHERE i < 200) SELECT i, i % 10 FROM n';

async function filled(storage: Storage): Promise<SqlHarness> {
  const sql = await SqlHarness.open(storage, hurried);
  for (const statement of [
    'CREATE DATABASE db',
    'USE db',
    'CREATE TABLE t (id INT PRIMARY KEY, k INT, KEY (k))',
    `INSERT INTO t ${NUMBERS}`,
  ])
    await sql.query(statement);
  return sql;
}

test('statistics are collected automatically, and the row count follows DML and DDL', async () => {
  const sql = await filled(await openTestStorage());
  await until(() => isCollected(sql, 't', 200));
  await sql.query('DELETE FROM t WHERE id > 150');
  assert.deepEqual(await rowsOf(sql), ['t 150']);
  await sql.query('ALTER TABLE t MODIFY k BIGINT');
  assert.deepEqual(await rowsOf(sql), ['t 150']);
  await sql.query('RENAME TABLE t TO u');
  assert.deepEqual(await rowsOf(sql), ['u 150']);
  await sql.query('TRUNCATE TABLE u');
  assert.deepEqual(await rowsOf(sql), ['u 0']);
  await sql.close();
});

test('collecting statistics keeps the rows of an open transaction in the row count', async () => {
  const layer = await openSql({
    env: hurried,
    storage: await openTestStorage(),
    version: '0.1.0',
    systemTimeZone: 'UTC',
    variables: {},
  });
  const [loader, other] = [SqlHarness.over(layer, 1), SqlHarness.over(layer, 2)];
  await loader.query('CREATE DATABASE db');
  for (const table of ['t', 'u']) await loader.query(`CREATE TABLE db.${table} (id INT PRIMARY KEY, k INT)`);
  await loader.query('USE db');
  await loader.query('BEGIN');
  await loader.query(`INSERT INTO t ${NUMBERS}`);
  // Tables are collected in the order of their changes, so `t` has had its turn once `u` is collected.
  await other.query('USE db');
  await other.query(`INSERT INTO u ${NUMBERS}`);
  await until(() => isCollected(other, 'u', 200));
  await loader.query('COMMIT');
  assert.deepEqual(await rowsOf(loader), ['t 200', 'u 200']);
  await until(() => isCollected(other, 't', 200));
  await other.session.close();
  await loader.close();
});

test('row counts survive a restart', async () => {
  const storage = await openTestStorage();
  await (await filled(storage)).close();
  const sql = await SqlHarness.open(storage, hurried);
  assert.deepEqual(await rowsOf(sql), ['t 200']);
  await sql.close();
});

test('tables without stored row counts are counted after startup', async () => {
  const storage = await openTestStorage();
  await (await filled(storage)).close();
  await storage.destroyRange(tableRowCountsRange);
  const sql = await SqlHarness.open(storage, hurried);
  await until(() => isCollected(sql, 't', 200));
  assert.deepEqual(await rowsOf(sql), ['t 200']);
  await sql.close();
});

test('background statistics work does not run before a slow startup has finished', async () => {
  const storage = await openTestStorage();
  await (await filled(storage)).close();
  await storage.destroyRange(tableRowCountsRange);
  const bugs: Error[] = [];
  reportBugsTo((error) => bugs.push(error));
  const currentTs = storage.currentTs.bind(storage);
  storage.currentTs = () => setImmediate().then(currentTs);
  // The first round, which is due after three seconds, runs at once.
  const impatient: Env = {
    ...realEnv,
    timers: {
      ...realEnv.timers,
      after: (delayMs, callback) => {
        if (delayMs !== 3000) return hurried.timers.after(delayMs, callback);
        queueMicrotask(callback);
        return { cancel: () => undefined };
      },
    },
  };
  await (await SqlHarness.open(storage, impatient)).close();
  assert.deepEqual(bugs, []);
});

test('automatic statistics collection waits until a table stops growing', async () => {
  const { after } = hurried.timers;
  let looks = 0;
  let fill: (() => Promise<unknown>) | undefined;
  const watched: Env = {
    ...hurried,
    timers: {
      ...hurried.timers,
      after: (delayMs, callback) => {
        if (delayMs !== 50 || fill === undefined) return after(delayMs, callback);
        looks++;
        return after(delayMs, () => void (fill === undefined ? callback() : fill().then(callback)));
      },
    },
  };
  const sql = await SqlHarness.open(undefined, watched);
  for (const statement of ['CREATE DATABASE db', 'USE db', 'CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY)'])
    await sql.query(statement);
  const rows = `VALUES ${Array(20).fill('()').join()}`;
  // A session runs one statement at a time, and the timers fire whenever they are due.
  let last: Promise<unknown> = Promise.resolve();
  const queryInTurn = (text: string) => {
    const result = last.then(() => sql.query(text));
    last = result;
    return result;
  };
  fill = () => queryInTurn(`INSERT INTO t ${rows}`);
  await fill();
  await until(async () => looks > 25);
  assert.deepEqual((await queryInTurn('SELECT * FROM mysql.innodb_table_stats')).rows, []);
  fill = undefined;
  const [[count]] = (await queryInTurn('SELECT COUNT(*) FROM t')).rows as [[string]];
  await until(() => isCollected(sql, 't', Number(count)));
  await sql.close();
});

test('a table that changes during statistics collection gets no second concurrent collection', async () => {
  let reading = 0;
  let most = 0;
  const storage = await openTestStorage();
  const { snapshot } = storage;
  storage.snapshot = (ts) => {
    const made = snapshot.call(storage, ts);
    const holdMade = made.hold.bind(made);
    const hold = (): (() => void) => {
      most = Math.max(most, ++reading);
      const release = holdMade();
      return () => {
        reading--;
        release();
      };
    };
    return Object.assign(made, { hold });
  };
  let passedMs = 0;
  let changes = 0;
  const slow: Env = {
    ...hurried,
    // Each clock read counts as a time slice of work, and each pause lasts beyond the next round.
    clock: { ...realEnv.clock, monotonicMs: () => (passedMs += 50) },
    timers: {
      ...hurried.timers,
      after: (delayMs, callback) => {
        if (reading === 0 || delayMs !== 100) return hurried.timers.after(delayMs, callback);
        const change = async (): Promise<void> => {
          await sql.query('UPDATE t SET k = k + 1 WHERE id = 1');
          hurried.timers.after(5000, callback);
        };
        if (changes++ < 5) void change();
        else callback();
        return { cancel: () => undefined };
      },
    },
  };
  const sql = await SqlHarness.open(storage, slow);
  for (const statement of ['CREATE DATABASE db', 'USE db', 'CREATE TABLE t (id INT PRIMARY KEY, k INT, KEY (k))'])
    await sql.query(statement);
  await sql.query(`INSERT INTO t ${NUMBERS}`);
  await until(() => isCollected(sql, 't', 200));
  await sql.close();
  assert.ok(changes >= 5);
  assert.equal(most, 1);
});

test('an overloaded machine stalls neither statistics collection nor shutdown', { timeout: 60_000 }, async () => {
  let passedMs = 0;
  const busy: Env = {
    ...hurried,
    clock: { ...realEnv.clock, monotonicMs: () => (passedMs += 60_000) },
    timers: {
      ...hurried.timers,
      after: (delayMs, callback) =>
        delayMs > 200_000 ? { cancel: () => undefined } : hurried.timers.after(delayMs, callback),
    },
  };
  const sql = await SqlHarness.open(undefined, busy);
  for (const statement of ['CREATE DATABASE db', 'USE db', 'CREATE TABLE t (id INT PRIMARY KEY, k INT, KEY (k))'])
    await sql.query(statement);
  await sql.query(`INSERT INTO t ${NUMBERS}`);
  await until(() => isCollected(sql, 't', 200));
  await sql.close();
});
