/** A spatial index that release 0.3.0 or an earlier one created has no entries, and is backfilled while writers continue. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defined, pause, SeededRandom } from '../../../base/index.ts';
import { openTwoGateways } from './two-gateways.ts';

const ROWS = 1100;
const SEARCH = 'WHERE MBRIntersects(p, LINESTRING(POINT(3, 3), POINT(20, 20)))';

test('a spatial index without entries is backfilled, and the table keeps its definition and rows', async () => {
  const gateways = await openTwoGateways();
  const { a, b, world } = gateways;
  const [session, writer] = [a.session(), b.session()];
  await session.query('CREATE DATABASE d');
  await session.query('CREATE TABLE d.t (id INT PRIMARY KEY, p POINT NOT NULL)');
  const rows = Array.from({ length: ROWS }, (_, i) => `(${i}, POINT(${i % 40}, ${Math.floor(i / 40)}))`);
  await session.query(`INSERT INTO d.t VALUES ${rows.join()}`);
  const usedKey = async (): Promise<unknown> => (await session.query(`EXPLAIN SELECT id FROM d.t ${SEARCH}`))[0]?.[6];
  const table = () => a.layer.catalog.snapshot().table('d', 't');
  await session.query('CREATE TABLE d.indexed (id INT PRIMARY KEY, p POINT NOT NULL, SPATIAL KEY (p))');
  await world.settle(
    a.layer.catalog.changeSchema((schema) => {
      const { info } = defined(schema.snapshot.database('d'), 'the database');
      const { id, name } = defined(schema.table('d', 't'), 'the table');
      const indexed = defined(schema.table('d', 'indexed'), 'the table with the index');
      const indexes = indexed.indexes.map(({ spatialFormat: _, ...index }) => index);
      schema.putTable(info, { ...indexed, id, name, indexes });
    }),
  );
  const [definition, tableId] = [await session.query('SHOW CREATE TABLE d.t'), table()?.id];
  assert.equal(await usedKey(), null);
  assert.deepEqual(await session.query(`SELECT COUNT(*) FROM d.t FORCE INDEX (p) ${SEARCH}`), [['324']]);

  await world.run(5000, () => table()?.job !== undefined);
  const random = new SeededRandom(1);
  let writes = 0;
  const write = async (): Promise<void> => {
    for (; table()?.job !== undefined; writes++) {
      await writer.start(`REPLACE INTO d.t VALUES (${random.below(ROWS)}, POINT(${random.below(40)}, 10))`);
      await writer.start(`DELETE FROM d.t WHERE id = ${random.below(ROWS)}`);
      await pause(world.machine('client').timers, 5);
    }
  };
  await world.settle(write());
  assert.ok(writes > 0);
  assert.equal(await usedKey(), 'p');
  assert.deepEqual([await session.query('SHOW CREATE TABLE d.t'), table()?.id], [definition, tableId]);
  assert.deepEqual(
    await session.query(`SELECT id FROM d.t ${SEARCH}`),
    await session.query(`SELECT id FROM d.t IGNORE INDEX (p) ${SEARCH}`),
  );
  assert.equal((await session.query('CHECK TABLE d.t')).at(-1)?.[3], 'OK');
  await gateways.close();
});
