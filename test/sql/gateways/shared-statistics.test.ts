/** Tests that the row counts of several gateways add up, and that all gateways plan with the same statistics. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openTwoGateways } from './two-gateways.ts';

const rowsOf = (count: number, from: number): string =>
  `INSERT INTO d.t VALUES ${Array.from({ length: count }, (_, i) => `(${from + i}, ${i % 5})`).join()}`;

test('rows written through two gateways are added up in the table statistics', async () => {
  const { world, a, b, close } = await openTwoGateways();
  const [left, right] = [a.session(), b.session()];
  for (const sql of ['CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY, k INT, KEY (k))'])
    await left.query(sql);
  await left.query(rowsOf(100, 0));
  await right.query(rowsOf(50, 1000));
  await world.run(25_000);
  const shown = "SELECT TABLE_ROWS FROM information_schema.tables WHERE TABLE_SCHEMA = 'd'";
  const cardinality =
    "SELECT CARDINALITY FROM information_schema.statistics WHERE TABLE_SCHEMA = 'd' AND INDEX_NAME = 'k'";
  for (const session of [left, right]) {
    assert.deepEqual(await session.query(shown), [['150']]);
    assert.deepEqual(await session.query(cardinality), [['5']]);
  }
  await right.query('DELETE FROM d.t WHERE id < 5');
  await left.query('DELETE FROM d.t WHERE id >= 1040');
  await world.run(25_000);
  for (const session of [left, right]) assert.deepEqual(await session.query(shown), [['135']]);
  await right.query('ANALYZE TABLE d.t');
  await world.run(25_000);
  const updated = 'SELECT n_rows, last_update FROM mysql.innodb_table_stats';
  assert.deepEqual(await left.query(updated), await right.query(updated));
  await close();
});
