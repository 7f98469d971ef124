/** Tests the embedded API's change feed, which delivers committed changes. */

import { deepEqual, equal, rejects } from 'node:assert/strict';
import { test } from 'node:test';
import { type Change, Shoal } from '../../embedded/index.ts';

async function take(changes: AsyncIterable<Change>, count: number): Promise<readonly Change[]> {
  const taken: Change[] = [];
  for await (const change of changes) {
    taken.push(change);
    if (taken.length === count) break;
  }
  return taken;
}

const plain = ({ kind, table, before, after }: Change) => [kind, table, before ?? null, after ?? null];

test('changes() yields committed changes in order, with the columns that the table had at the time', async () => {
  await using db = await Shoal.create();
  await db.run('CREATE TABLE item (id INT PRIMARY KEY, price DECIMAL(5,2)); INSERT INTO item VALUES (1, 3.2)');
  const changes = db.changes();
  await db.transaction(async (session) => {
    await session.query('INSERT INTO item VALUES (2, 4)');
    await session.query('UPDATE item SET price = 5 WHERE id = 1');
  });
  await db.run('BEGIN; DELETE FROM item; ROLLBACK');
  await db.run('ALTER TABLE item ADD COLUMN name VARCHAR(9) DEFAULT "tea"; DELETE FROM item WHERE id = 2');
  const taken = await take(changes, 3);
  deepEqual(taken.map(plain), [
    ['insert', 'item', null, { id: 2, price: '4.00' }],
    ['update', 'item', { id: 1, price: '3.20' }, { id: 1, price: '5.00' }],
    ['delete', 'item', { id: 2, price: '4.00', name: 'tea' }, null],
  ]);
  equal(taken[0]?.transaction, taken[1]?.transaction);
});

test('changes() with a resume token continues at the next change, also in the middle of a transaction', async () => {
  await using db = await Shoal.create();
  await db.run('CREATE TABLE item (id INT PRIMARY KEY)');
  const changes = db.changes();
  await db.query('INSERT INTO item VALUES (1), (2), (3)');
  const [, second] = await take(changes, 2);
  await db.query('INSERT INTO item VALUES (4)');
  const rest = await take(db.changes({ from: second?.token ?? '' }), 2);
  deepEqual(
    rest.map(({ after }) => after?.['id']),
    [3, 4],
  );
  await rejects(take(db.changes({ from: 'yesterday' }), 1), /not a valid change token/);
});

test('changes() reports rows of a partition under the table name, and reports no rows for repartitioning', async () => {
  await using db = await Shoal.create();
  await db.run('CREATE TABLE item (id INT, v INT) PARTITION BY HASH (id) PARTITIONS 3; INSERT INTO item VALUES (1, 1)');
  const changes = db.changes();
  await db.run(
    'INSERT INTO item VALUES (2, 2); UPDATE item SET v = 3 WHERE id = 2; ALTER TABLE item COALESCE PARTITION 1',
  );
  await db.run('DELETE FROM item WHERE id = 1');
  deepEqual((await take(changes, 3)).map(plain), [
    ['insert', 'item', null, { id: 2, v: 2 }],
    ['update', 'item', { id: 2, v: 2 }, { id: 2, v: 3 }],
    ['delete', 'item', { id: 1, v: 1 }, null],
  ]);
});

test('closing the database ends the iteration over changes()', async () => {
  const db = await Shoal.create();
  const taken = take(db.changes(), 1);
  await db.query('SELECT 1');
  await db.close();
  deepEqual(await taken, []);
});

test('CONVERT TO CHARACTER SET binary gives the same padded bytes in queries and in changes()', async () => {
  await using db = await Shoal.create();
  await db.run(
    "CREATE TABLE t (id INT PRIMARY KEY, c CHAR(3) DEFAULT 'a', t TEXT); INSERT INTO t VALUES (1, 'b', 'é')",
  );
  const changes = db.changes();
  await db.run('ALTER TABLE t CONVERT TO CHARACTER SET binary; INSERT INTO t (id) VALUES (2)');
  const rows = [
    { id: 1, c: Buffer.from('b\0\0'), t: Buffer.from('é') },
    { id: 2, c: Buffer.from('a\0\0'), t: null },
  ];
  deepEqual((await db.query('TABLE t')).rows, rows);
  deepEqual(
    (await take(changes, 2)).map(({ kind, after }) => [kind, after]),
    [
      ['update', rows[0]],
      ['insert', rows[1]],
    ],
  );
});

test('a stream that starts before EXCHANGE PARTITION reads rows with the definition of their time', async () => {
  await using db = await Shoal.create();
  await db.run('CREATE TABLE p (id INT, a INT) PARTITION BY HASH (id); CREATE TABLE t (id INT, b INT)');
  const changes = db.changes();
  await db.run(
    'INSERT INTO p VALUES (1, 2); ALTER TABLE p RENAME COLUMN a TO b; ALTER TABLE p EXCHANGE PARTITION p0 WITH TABLE t',
  );
  deepEqual((await take(changes, 3)).map(plain), [
    ['insert', 'p', null, { id: 1, a: 2 }],
    ['delete', 'p', { id: 1, b: 2 }, null],
    ['insert', 't', null, { id: 1, b: 2 }],
  ]);
});
