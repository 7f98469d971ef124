/**
 * Tests that planning a long statement yields between steps, and that changes made by other sessions meanwhile take
 * effect, as do KILL and time limits.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { type Env, realEnv } from '../../../base/index.ts';
import { list } from '../../scaling/shape.ts';
import { rowsOf, type SqlServer, startSqlServer } from './sql-server.ts';

const LONG = `/* ${'.'.repeat(70_000)} */`;
let server: SqlServer;
let client: Connection;
let other: Connection;
/** While this is set, planning appears slow, and its first pause lasts until this function has finished. */
let inRest: (() => Promise<unknown>) | undefined;
let skippedMs = 0;

const env: Env = {
  ...realEnv,
  clock: { ...realEnv.clock, monotonicMs: () => realEnv.clock.monotonicMs() + (skippedMs += inRest ? 50 : 0) },
  timers: {
    ...realEnv.timers,
    after(delayMs, callback) {
      const work = inRest;
      if (work === undefined || !new Error().stack?.includes('runSteps'))
        return realEnv.timers.after(delayMs, callback);
      inRest = undefined;
      void work().then(callback);
      return { cancel: () => undefined };
    },
  },
};

before(async () => {
  server = await startSqlServer(undefined, { env });
  client = await server.connect();
  await client.query('CREATE DATABASE d');
  await client.query('USE d');
  other = await server.connect({ database: 'd' });
});

after(() => server.close());

async function beside<T>(sql: string, statement: () => Promise<T>): Promise<T> {
  inRest = () => other.query(sql);
  const answer = await statement();
  assert.equal(inRest, undefined, 'the other one was served in a rest');
  return answer;
}

test('a query sees rows that another session committed while the query was being planned', async () => {
  await client.query('CREATE TABLE a (id INT PRIMARY KEY)');
  const rows = await beside('INSERT INTO a VALUES (1)', () => rowsOf(client, `SELECT * ${LONG} FROM a`));
  assert.deepEqual(rows, [{ id: 1 }]);
});

test('a query is planned again if the schema changes while it is being planned', async () => {
  await client.query('CREATE TABLE b (id INT PRIMARY KEY)');
  await client.query('INSERT INTO b VALUES (1)');
  const query = `SELECT * ${LONG} FROM b WHERE id < ?`;
  const rows = await beside('ALTER TABLE b ADD v INT DEFAULT 7', () => rowsOf(client, query.replace('?', '2')));
  assert.deepEqual(rows, [{ id: 1, v: 7 }]);
  const prepared = await beside('SELECT 1', () => client.prepare(query));
  const [none] = await beside('TRUNCATE b', () => prepared.execute([2]));
  assert.deepEqual(none, []);
});

test('a write updates an index that was added while the write was being planned', async () => {
  await client.query('CREATE TABLE c (id INT PRIMARY KEY, v INT)');
  for (const [i, write] of [
    `INSERT INTO c ${LONG} VALUES (1 + 0, 1), (2, 2)`,
    `UPDATE c ${LONG} SET v = v + 10`,
    `DELETE FROM c ${LONG} WHERE v = 11`,
  ].entries()) {
    await beside(`CREATE INDEX i${i} ON c (v)`, () => client.query(write));
    const indexed = await rowsOf(client, `SELECT id, v FROM c FORCE INDEX (i${i}) WHERE v > 0`);
    assert.deepEqual(indexed, await rowsOf(client, 'SELECT id, v FROM c USE INDEX ()'));
  }
  assert.deepEqual(await rowsOf(client, 'SELECT * FROM c'), [{ id: 2, v: 12 }]);
});

test('a short statement also pauses while it is planned, and KILL QUERY ends it there', async () => {
  await client.query('CREATE TABLE k (id INT PRIMARY KEY)');
  // Planning would fail if it went on to the unknown column.
  const query = `SELECT unknown FROM ${list(10, 'k k#')}`;
  const kill = `KILL QUERY ${client.threadId}`;
  await assert.rejects(
    beside(kill, () => client.query(query)),
    { errno: 1317 },
  );
  await assert.rejects(
    beside(kill, () => client.prepare(query)),
    { errno: 1317 },
  );
  await assert.rejects(client.query(query), { errno: 1054 });
});

test('the time limit of a query ends its planning', async () => {
  await client.query('CREATE TABLE l (id INT PRIMARY KEY)');
  const tables = list(10, 'l l#');
  const hinted = `SELECT /*+ MAX_EXECUTION_TIME(20) */ unknown FROM ${tables}`;
  await assert.rejects(
    beside('DO 1', () => client.query(hinted)),
    { errno: 3024 },
  );
  await client.query('SET max_execution_time = 20');
  await assert.rejects(
    beside('DO 1', () => client.query(`SELECT unknown FROM ${tables}`)),
    { errno: 3024 },
  );
  await assert.rejects(
    beside('DO 1', () => client.query(`UPDATE ${tables} SET unknown = 1`)),
    { errno: 1054 },
  );
  await client.query('SET max_execution_time = 0');
});
