/**
 * Tests that the number of store requests of a statement does not grow with its rows, and that batching leaves the same
 * rows, errors, warnings and locks as a single process.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type Key, realEnv } from '../../../base/index.ts';
import { SqlError } from '../../../engine/index.ts';
import { type ClientSession, openSql } from '../../../sql/index.ts';
import type { PessimisticLockAllRequest } from '../../../tikv-lite/mvcc/commands/pessimistic-lock-all.ts';
import { StoreUnreachableError } from '../../../tikv-lite/txn/kv-service.ts';
import type { ScanRangesRequest } from '../../../tikv-lite/txn/scan-ranges.ts';
import { type Client, Stores } from '../../tikv-lite/client/stores.ts';
import { openMemoryStore } from '../support/memory-store.ts';
import { CONTROL, openGateway, run } from './gateway-over-stores.ts';

const rows = (count: number, row: (i: number) => string): string =>
  Array.from({ length: count }, (_, i) => `(${row(i + 1)})`).join(',');

const SETUP = [
  'CREATE DATABASE d',
  'USE d',
  'CREATE TABLE parent (id INT PRIMARY KEY, n INT)',
  `CREATE TABLE child (id INT PRIMARY KEY, parent INT, v INT, code INT, UNIQUE (code),
     FOREIGN KEY (parent) REFERENCES parent (id) ON DELETE CASCADE)`,
  'CREATE TABLE kv (id INT PRIMARY KEY, u INT, v TINYINT, UNIQUE (u))',
  'CREATE TABLE serial (id INT AUTO_INCREMENT PRIMARY KEY, u INT, v INT, UNIQUE (u))',
  'CREATE TABLE guard (id INT PRIMARY KEY, parent INT, FOREIGN KEY (parent) REFERENCES parent (id))',
  `INSERT INTO parent VALUES ${rows(300, (i) => `${i}, 0`)}`,
  `INSERT INTO child VALUES ${rows(600, (i) => `${i}, ${(i % 300) + 1}, ${i}, ${i}`)}`,
  `INSERT INTO kv VALUES ${rows(100, (i) => `${i}, ${i}, 0`)}`,
  `INSERT INTO serial (u, v) VALUES ${rows(100, (i) => `${2 * i}, 0`)}`,
  'INSERT INTO guard VALUES (1, 210)',
  'ANALYZE TABLE parent, child',
];
const CHECKSUM = 'CHECKSUM TABLE parent, child, kv';
const LOCKS = `SELECT object_name, index_name, lock_mode, lock_data FROM performance_schema.data_locks
  WHERE lock_type = 'RECORD' ORDER BY 1, 2, 3, 4`;

type Query = (sql: string) => Promise<unknown>;

let stores: Stores;
let client: Client;
let cluster: Query;
let other: Query;
let single: Query;
/** The requests of the last compared statement, by method. */
let lastCalls: ReadonlyMap<string, number> = new Map();
let close: () => Promise<void>;

async function outcome(session: ClientSession, sql: string): Promise<unknown> {
  try {
    return (await run(session, sql)).resultRows.map((row) => row.map(String));
  } catch (error) {
    if (error instanceof SqlError) return `${error.errno} ${error.message}`;
    throw error;
  }
}

before(async () => {
  stores = await Stores.open({ seed: 52, stores: 3 });
  client = stores.client();
  const sessions = await openGateway(stores, client, SETUP);
  cluster = (sql) => stores.world.settle(outcome(sessions.session, sql));
  other = (sql) => outcome(sessions.other, sql);
  const store = await openMemoryStore();
  const layer = await openSql({
    env: realEnv,
    storage: store.storage,
    version: '0.1.0',
    systemTimeZone: 'UTC',
    variables: { bind_address: 'single', port: 4000 },
  });
  const session = layer.sessions.openInternal(1, CONTROL);
  for (const sql of SETUP) await run(session, sql);
  single = (sql) => outcome(session, sql);
  close = async () => {
    await layer.close();
    await store.close();
  };
});

after(() => close());

/** Runs the statement in a transaction on both sides, compares the effects, and returns the number of requests. */
async function compare(sql: string, mayFail = false): Promise<number> {
  const effects = async (query: Query): Promise<unknown[]> => {
    await query('BEGIN');
    client.wire.calls.clear();
    const result = await query(sql);
    assert.ok(mayFail || Array.isArray(result), String(result));
    if (query === cluster) lastCalls = new Map(client.wire.calls);
    const seen = [result, await query('SHOW WARNINGS'), await query(LOCKS), await query(CHECKSUM)];
    await query('ROLLBACK');
    return seen;
  };
  assert.deepEqual(await effects(cluster), await effects(single));
  return [...lastCalls.values()].reduce((sum, count) => sum + count, 0);
}

const JOIN = 'parent p STRAIGHT_JOIN child c FORCE INDEX (parent) ON c.parent = p.id';
const BATCHED: Readonly<Record<string, (n: number) => string>> = {
  'an index join': (n) => `SELECT SUM(c.v) FROM ${JOIN} WHERE p.id <= ${n}`,
  'a correlated subquery': (n) =>
    `SELECT (SELECT v FROM child WHERE parent = p.id ORDER BY id DESC LIMIT 1) FROM parent p WHERE id <= ${n}`,
  'an INSERT with a foreign key': (n) =>
    `INSERT INTO child VALUES ${rows(n, (i) => `${i + 900}, ${i}, 0, ${i + 900}`)}`,
  'INSERT IGNORE': (n) => `INSERT IGNORE INTO kv VALUES ${rows(n, (i) => `${i % 2 ? i + 200 : i}, ${i + 200}, 300`)}`,
  'INSERT IGNORE that begins with duplicates': (n) =>
    `INSERT IGNORE INTO kv VALUES ${rows(n, (i) => `${i + 100 - n / 2}, ${i + 200}, 0`)}`,
  'an upsert': (n) => `INSERT INTO kv VALUES ${rows(n, (i) => `${i}, ${i}, 1`)} ON DUPLICATE KEY UPDATE v = v + 1`,
  'an upsert by a secondary key': (n) =>
    `INSERT INTO kv VALUES ${rows(n, (i) => `${i + 200}, ${i}, 1`)} ON DUPLICATE KEY UPDATE v = v + 1`,
  'an upsert with generated ids': (n) =>
    `INSERT INTO serial (u, v) VALUES ${rows(n, (i) => `${i}, 1`)} ON DUPLICATE KEY UPDATE v = v + 1`,
  REPLACE: (n) => `REPLACE INTO kv VALUES ${rows(n, (i) => `${i}, ${i + 200}, 2`)}`,
  'an UPDATE of a unique column': (n) => `UPDATE kv SET u = u + 1000 WHERE id <= ${n}`,
  'a joined UPDATE': (n) => `UPDATE ${JOIN} SET c.v = p.n + 1 WHERE p.id <= ${n}`,
  'a joined UPDATE in any order': (n) =>
    `UPDATE parent p JOIN child c ON c.parent = p.id SET c.v = p.n + 1 WHERE p.id BETWEEN 1 AND ${n}`,
  'an UPDATE with a nested loop': (n) =>
    `UPDATE kv STRAIGHT_JOIN child c ON c.parent = kv.id SET c.v = kv.v + 1 WHERE kv.id BETWEEN 1 AND ${n}`,
  'an UPDATE that joins by a unique key': (n) =>
    `UPDATE kv STRAIGHT_JOIN child c ON c.code = kv.u SET c.v = kv.v + 1 WHERE kv.id BETWEEN 1 AND ${n}`,
  'a correlated lookup by a primary key': (n) =>
    `SELECT (SELECT v FROM child WHERE id = p.id + 7 LIMIT 1) FROM parent p WHERE id <= ${n}`,
  'a cascading DELETE': (n) => `DELETE FROM parent WHERE id <= ${n}`,
};

for (const [name, statement] of Object.entries(BATCHED)) {
  test(`${name} needs about as many requests for 100 rows as for 10`, async () => {
    const [few, many] = [await compare(statement(10)), await compare(statement(100))];
    assert.ok(many <= few + 4 && many < 30, `${few} requests for 10 rows, ${many} for 100`);
  });
}

const IRREGULAR: Readonly<Record<string, string>> = {
  'a missing parent': `INSERT INTO child VALUES ${rows(20, (i) => `${i + 900}, ${i === 9 ? 999 : i}, 0, ${i + 900}`)}`,
  'a duplicate child': `INSERT INTO child VALUES ${rows(20, (i) => `${i + 900}, ${i}, 0, ${i === 9 ? 1 : i + 900}`)}`,
  'repeated keys': `INSERT IGNORE INTO kv VALUES ${rows(20, (i) => `${200 + (i % 7)}, ${i % 3 ? i + 200 : i}, 0`)}`,
  'rows that replace each other': `REPLACE INTO kv VALUES ${rows(20, (i) => `${i % 7}, ${i % 5}, ${i}`)}`,
  'a value out of range': `REPLACE INTO kv VALUES ${rows(20, (i) => `${i}, ${i}, ${i === 9 ? 999 : 1}`)}`,
  'a user variable': `REPLACE INTO kv VALUES ${rows(20, (i) => `${i}, @n := IFNULL(@n, 500) + 1, 1`)}`,
  'a duplicate in an UPDATE': `UPDATE kv SET u = IF(id = 9, 50, u + 1000) WHERE id IN (${rows(20, String)})`,
  'a parent that is still referenced': 'DELETE FROM parent WHERE id BETWEEN 201 AND 220',
};

for (const [name, sql] of Object.entries(IRREGULAR))
  test(`${name} has the same effects as without batching`, async () => void (await compare(sql, true)));

test('keys that a batched upsert locked in advance but did not write are unlocked after the statement', async () => {
  await cluster('BEGIN');
  await cluster(`INSERT INTO kv VALUES ${rows(20, (i) => `${i}, ${i + 200}, 1`)} ON DUPLICATE KEY UPDATE v = 1`);
  await stores.world.settle(other('SET innodb_lock_wait_timeout = 1'));
  assert.deepEqual(await stores.world.settle(other('INSERT INTO d.kv VALUES (500, 210, 0)')), []);
  await cluster('ROLLBACK');
  await cluster('DELETE FROM kv WHERE id = 500');
});

test('a multi-row statement that waits for a row lock holds no locks on its later rows', async () => {
  const { world } = stores;
  await cluster('BEGIN');
  await cluster('SELECT * FROM kv WHERE id = 5 FOR UPDATE');
  await world.settle(other('SET innodb_lock_wait_timeout = 50'));
  await world.settle(other('BEGIN'));
  // The first step locks the free keys. The second cannot lock the rows, because one of them is locked.
  const waiting = other(
    `INSERT INTO d.kv VALUES ${rows(20, (i) => `${i + 200}, ${i}, 1`)} ON DUPLICATE KEY UPDATE v = 1`,
  );
  await cluster('DO SLEEP(1)');
  assert.deepEqual(await cluster('INSERT INTO kv VALUES (210, 700, 0)'), []);
  await cluster('ROLLBACK');
  assert.deepEqual(await world.settle(waiting), []);
  await world.settle(other('ROLLBACK'));
});

test('an index lookup whose rows are in the same store is one request', async () => {
  const setup = [
    'CREATE TABLE named (name VARCHAR(9) PRIMARY KEY, a INT, b VARCHAR(9), c INT, KEY (a DESC, b), UNIQUE (b))',
    `INSERT INTO named VALUES ${rows(9, (i) => `'N${i}', ${i % 3}, 'B${i}', ${i}`)}`,
  ];
  for (const sql of setup) for (const query of [cluster, single]) await query(sql);
  for (const sql of [
    'SELECT * FROM child WHERE parent = 7',
    'SELECT * FROM child WHERE parent = 7 ORDER BY id DESC LIMIT 1',
    'SELECT * FROM child WHERE code = 7',
    'SELECT * FROM child WHERE code = 7000',
    'SELECT * FROM named FORCE INDEX (a) WHERE a = 1',
    "SELECT * FROM named WHERE b = 'b4'",
  ]) {
    await compare(sql);
    assert.deepEqual(Object.fromEntries(lastCalls), { scanRanges: 1 }, sql);
  }
});

test('an index lookup sees the writes of its own transaction', async () => {
  const results = async (query: Query): Promise<unknown[]> => {
    const read = () => query('SELECT * FROM child WHERE parent = 8 UNION ALL SELECT * FROM child WHERE code = 7');
    const seen = [await query('BEGIN'), await read()];
    for (const change of ['UPDATE child SET v = 0 WHERE id = 7', 'DELETE FROM child WHERE id = 7', 'ROLLBACK'])
      seen.push(await query(change), await read());
    return seen;
  };
  assert.deepEqual(await results(cluster), await results(single));
});

test('lost responses to batched requests do not change the results', async () => {
  let batches = 0;
  client.wire.beforeReply = (method, storeId) => {
    if ((method === 'pessimisticLockAll' || method === 'scanRanges') && ++batches % 2 === 1)
      throw new StoreUnreachableError(storeId, 'the response is lost', true);
  };
  for (const statement of Object.values(BATCHED)) await compare(statement(10));
  client.wire.beforeReply = undefined;
  assert.ok(batches > 10, `${batches} batches`);
});

test('region splits that the gateway has not seen do not change the results', async () => {
  const keys = new Set<Key>();
  client.wire.beforeCall = (method, _storeId, [request]) => {
    if (method === 'scanRanges') keys.add((request as ScanRangesRequest).ranges.at(-1)?.start as Key);
    if (method === 'pessimisticLockAll') keys.add((request as PessimisticLockAllRequest).keys.at(-1) as Key);
  };
  for (const statement of Object.values(BATCHED)) await compare(statement(6));
  client.wire.beforeCall = undefined;
  assert.ok(keys.size > 4, `${keys.size} split keys`);
  for (const key of keys) await stores.split(key);
  for (const statement of Object.values(BATCHED)) await compare(statement(12));
});
