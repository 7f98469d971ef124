/** A time includes every commit that was acknowledged before it and no later one, however the database was opened. */

import { deepEqual } from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { Shoal } from '../../embedded/index.ts';

const TABLE = 'CREATE TABLE t (id INT PRIMARY KEY)';
const ROWS = 50;

async function valuesOf(db: Shoal, sql: string): Promise<unknown[]> {
  return (await db.query(sql, [], { rowMode: 'array' })).rows.flat();
}

async function checkTimes(db: Shoal): Promise<void> {
  const times: unknown[] = [];
  for (let id = 1; id <= ROWS; id++) {
    await db.query(`INSERT INTO t VALUES (${id})`);
    times.push(...(await valuesOf(db, 'SELECT CAST(NOW(6) AS CHAR)')));
  }
  for (const [at, time] of times.entries())
    deepEqual(await valuesOf(db, `SELECT COUNT(*) FROM t AS OF TIMESTAMP '${time}'`), [at + 1]);
  deepEqual(await valuesOf(db, 'SELECT COUNT(*) FROM t AS OF TIMESTAMP NOW(6)'), [ROWS]);
  await db.query(`FLASHBACK TABLE t TO TIMESTAMP '${times[0]}'`);
  deepEqual(await valuesOf(db, 'SELECT id FROM t'), [1]);
  await db.close();
}

async function directoryFor(context: TestContext): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-times-'));
  context.after(() => rm(directory, { recursive: true, force: true }));
  return join(directory, 'data');
}

test('in memory', async () => {
  const db = await Shoal.create();
  await db.query(TABLE);
  await checkTimes(db);
});

test('in a directory that was just closed, and in a snapshot of it', async (context) => {
  const directory = await directoryFor(context);
  const first = await Shoal.create(directory);
  await first.query(TABLE);
  await first.close();
  const second = await Shoal.create(directory);
  const snapshot = await second.snapshot();
  await Promise.all([checkTimes(second), Shoal.create({ from: snapshot }).then(checkTimes)]);
});
