/** Statements that check or checksum whole tables read them with the definition that matches their snapshot. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { openTwoGateways } from './two-gateways.ts';

const SETUP = [
  'CREATE DATABASE d',
  `CREATE TABLE d.t (id INT, day INT, PRIMARY KEY (id, day), UNIQUE by_id (id) GLOBAL)
    PARTITION BY RANGE (day) (PARTITION low VALUES LESS THAN (10), PARTITION high VALUES LESS THAN MAXVALUE)`,
  'INSERT INTO d.t VALUES (1, 2), (2, 7), (3, 12)',
];
const REORGANIZE = `ALTER TABLE d.t REORGANIZE PARTITION low
  INTO (PARTITION old VALUES LESS THAN (5), PARTITION low VALUES LESS THAN (10))`;

async function open(t: TestContext) {
  const gateways = await openTwoGateways();
  t.after(gateways.close);
  const [first, second] = [gateways.a.session(), gateways.b.session()];
  for (const sql of SETUP) await first.query(sql);
  return { ...gateways, first, second };
}

for (const sql of [
  'ADMIN CHECK TABLE d.t',
  'CHECK TABLE d.t',
  'CHECKSUM TABLE d.t',
  'ADMIN CHECKSUM TABLE d.t',
  'SELECT * FROM d.t FORCE INDEX (by_id) WHERE day < 10 ORDER BY id',
]) {
  for (const isLoaded of [true, false]) {
    test(`${sql} is correct if a schema change that its gateway has ${isLoaded ? '' : 'not '}loaded precedes its snapshot`, async (t) => {
      const { world, a, b, first, second } = await open(t);
      const partitionCount = () => a.layer.catalog.snapshot().table('d', 't')?.partitioning?.partitions.length;
      const committed = new Promise<void>((resolve) => {
        a.layer.catalog.listeners.add(() => {
          if (partitionCount() !== 3) return;
          if (!isLoaded) b.storage.hold();
          resolve();
        });
      });
      let changed: Promise<unknown> | undefined;
      const currentTs = b.storage.currentTs.bind(b.storage);
      b.storage.currentTs = () => {
        b.storage.currentTs = currentTs;
        changed = first.start(REORGANIZE);
        return (isLoaded ? changed : committed).then(() => a.storage.currentTs());
      };
      const during = await second.query(sql);
      assert.equal(b.layer.catalog.snapshot().version === a.layer.catalog.snapshot().version, isLoaded);
      b.storage.release();
      await world.settle(Promise.resolve(changed));
      assert.equal(partitionCount(), 3);
      assert.deepEqual(during, await second.query(sql));
    });
  }
}

test('CHECKSUM TABLE reads the snapshot of a transaction as its queries do after the table was rebuilt', async (t) => {
  const { a, first, second } = await open(t);
  const before = await second.query('CHECKSUM TABLE d.t');
  const idle = a.session();
  await idle.query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
  await second.query('BEGIN');
  await second.query('SELECT * FROM d.t');
  await first.query('ALTER TABLE d.t MODIFY id VARCHAR(10)');
  assert.deepEqual(await second.query('CHECKSUM TABLE d.t'), before);
  assert.deepEqual(await idle.query('CHECKSUM TABLE d.t'), [['d.t', null]]);
  assert.equal((await idle.query('SHOW WARNINGS'))[0]?.[1], '1412');
});
