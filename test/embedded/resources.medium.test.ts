/** Large statements, and the release of databases that the application has abandoned. */

import { deepEqual, equal, ok, rejects } from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { createConnection } from 'mysql2/promise';
import { Shoal } from '../../embedded/index.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

test('only the wire protocol limits a statement to 65,535 parameters', async () => {
  await using db = await Shoal.create();
  await db.run('CREATE TABLE t (a INT, b INT, c INT, d INT, e INT, f INT, g INT)');
  const rows = Array.from({ length: 20_000 }, (_, i) => new Array(7).fill(i));
  equal((await db.query('INSERT INTO t VALUES ?', [rows])).affectedRows, rows.length);
  await rejects(db.query(`PREPARE s FROM 'DO 1 IN (?${',?'.repeat(65_535)})'`), { errno: 1390 });
});

test('an abandoned database is freed, unless a session, client or listener still uses it', async () => {
  const session = await (await Shoal.create()).session();
  const client = await createConnection((await Shoal.create()).mysql2);
  const { url } = await (await Shoal.create()).listen();
  const abandon = async (): Promise<WeakRef<object>> => {
    const db = await Shoal.create();
    await db.reset();
    await db.transaction((tx) => tx.run('CREATE TABLE t (id INT); INSERT INTO t VALUES (1)'));
    await db.session();
    // The running instance refers to this object.
    return new WeakRef(db.faults);
  };
  const faults = await abandon();
  await session.query('DO 1');
  for (let round = 0; faults.deref() !== undefined; round++) {
    ok(round < 50, 'the database is still in memory');
    await setImmediate();
    collectGarbage();
  }
  deepEqual((await session.query('SELECT 1 AS a')).rows, [{ a: 1 }]);
  for (const connection of [client, await createConnection(url)]) {
    await connection.query('CREATE TABLE t (id INT)');
    await connection.end();
  }
});
