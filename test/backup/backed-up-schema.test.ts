/** A table that was backed up during an online schema change is restored as it was before the change. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BackedUpSchema, rangesOfObjects, showCreateTable } from '../../sql/index.ts';
import { scanAll } from '../../sql/metadata/range-scans.ts';
import { openTwoGateways } from '../sql/gateways/two-gateways.ts';

test('a backed-up table has its old definition if an ALTER TABLE was still running', async (t) => {
  const { world, a, close } = await openTwoGateways();
  t.after(close);
  const session = a.session();
  await session.query('CREATE DATABASE d');
  await session.query('CREATE TABLE d.t (id INT PRIMARY KEY, v INT)');
  await session.query(`INSERT INTO d.t VALUES ${Array.from({ length: 1100 }, (_, i) => `(${i}, ${i})`).join()}`);
  const [[, definition] = []] = await session.query('SHOW CREATE TABLE d.t');
  const altered = session.start('ALTER TABLE d.t ADD INDEX (v)');
  await world.run(5000, () => a.layer.catalog.snapshot().table('d', 't')?.job !== undefined);
  const snapshot = a.storage.snapshot(await world.settle(Promise.resolve(a.storage.currentTs())));
  await world.settle(altered);

  const ranges = (await world.settle(rangesOfObjects(snapshot, [{ database: 'd', table: 't' }]))) ?? [];
  const pairs = await world.settle(Promise.all(ranges.map((range) => scanAll(snapshot, range))));
  const table = new BackedUpSchema(pairs.flat()).databases.get('d')?.tables.get('t');
  assert.ok(table !== undefined);
  assert.deepEqual([showCreateTable('d', table, 1n), table.job, table.indexes.length], [definition, undefined, 1]);
});
