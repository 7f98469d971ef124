/** DDL whose table another gateway creates after the statement has taken its locks. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openTwoGateways } from './two-gateways.ts';

for (const sql of ['TRUNCATE TABLE d.t', 'DROP TABLE IF EXISTS d.t', 'RENAME TABLE d.t TO d.u', 'DROP DATABASE d']) {
  test(`${sql} waits for the writers of a table that was created after it took its locks`, async (t) => {
    const { world, a, b, close } = await openTwoGateways();
    const [left, right] = [a.session(), b.session()];
    await left.query('CREATE DATABASE d');
    await left.query('SET lock_wait_timeout = 5');
    const { catalog } = a.layer;
    const changeSchema = catalog.changeSchema.bind(catalog);
    const createFirst: typeof changeSchema = async (edit, note) => {
      for (const step of ['CREATE TABLE d.t (id INT PRIMARY KEY)', 'BEGIN', 'INSERT INTO d.t VALUES (1)'])
        await right.start(step);
      return changeSchema(edit, note);
    };
    t.mock.method(catalog, 'changeSchema', createFirst, { times: 1 });
    await assert.rejects(world.settle(left.start(sql)), { errno: 1205 });
    await right.query('COMMIT');
    assert.deepEqual(await left.query('SELECT id FROM d.t'), [['1']]);
    await left.query(sql);
    await close();
  });
}
