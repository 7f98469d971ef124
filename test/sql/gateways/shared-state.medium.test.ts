/** Settings, accounts, explicit GTIDs and the queue for table locks are the same on all gateways. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, prefixRange } from '../../../base/index.ts';
import { changeKeys } from '../../../sql/metadata/metadata-transaction.ts';
import { scanLatest } from '../../../sql/metadata/range-scans.ts';
import type { SqlOptions } from '../../../sql/open-sql.ts';
import { GTID_CLAIMS_PER_FOLD } from '../../../sql/session/replication/limits.ts';
import { persistingWriter } from '../../../sql/session/variables/persisted-variables.ts';
import { type GatewaySession, openTwoGateways } from './two-gateways.ts';

const TIMEOUTS = 'SELECT @@GLOBAL.wait_timeout, @@GLOBAL.net_read_timeout';

async function open(options: Partial<SqlOptions> = {}) {
  const gateways = await openTwoGateways(options);
  const [left, right] = [gateways.a.session(), gateways.b.session()];
  await left.query('CREATE DATABASE d');
  await left.query('CREATE TABLE d.t (id INT AUTO_INCREMENT PRIMARY KEY, n INT)');
  await left.query('CREATE USER app@localhost');
  return { ...gateways, left, right };
}

async function runAll(session: GatewaySession, ...statements: readonly string[]): Promise<void> {
  for (const sql of statements) await session.start(sql);
}

function underGtid(session: GatewaySession, number: number, ...statements: readonly string[]): Promise<void> {
  return runAll(
    session,
    `SET gtid_next = 'aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa:${number}'`,
    ...statements,
    'SET gtid_next = AUTOMATIC',
  );
}

for (const [change, statement, errno] of [
  ['SET PERSIST super_read_only = ON', 'INSERT INTO d.t () VALUES ()', 1290],
  ['SET GLOBAL read_only = ON', 'DROP TABLE d.t', 1290],
  ['REVOKE SELECT ON d.t FROM app@localhost', 'SELECT * FROM d.t', 1142],
] as const) {
  test(`a gateway that was cut off during ${change} refuses ${statement}`, async () => {
    const { b, left, world, close } = await open();
    await left.query('GRANT ALL ON d.t TO app@localhost');
    const app = await b.login('app');
    b.storage.hold();
    await left.query(change);
    const refused = assert.rejects(app.start(statement), { errno });
    assert.deepEqual(await b.session().query('SELECT 1'), [['1']]);
    b.storage.release();
    await world.settle(refused);
    await close();
  });
}

test('concurrent changes of a variable end in one value, and those of an account add up', async () => {
  const { left, right, world, close } = await open();
  await world.settle(
    Promise.all([left.start('SET GLOBAL wait_timeout = 11'), right.start('SET GLOBAL wait_timeout = 22')]),
  );
  assert.deepEqual(await left.query(TIMEOUTS), await right.query(TIMEOUTS));
  await world.settle(
    Promise.all([
      left.start('GRANT SELECT ON d.* TO app@localhost'),
      right.start('GRANT INSERT ON d.* TO app@localhost'),
    ]),
  );
  for (const session of [left, right])
    assert.match(String(await session.query('SHOW GRANTS FOR app@localhost')), /SELECT, INSERT/);
  await close();
});

test('only persisted values outlast all gateways, unless one of them was merely paused', async () => {
  const { a, b, left, world, close, open: openGateway } = await open();
  await left.query('SET GLOBAL wait_timeout = 11, PERSIST net_read_timeout = 12');
  for (const { storage } of [a, b]) storage.hold();
  const c = await openGateway('gateway-c');
  assert.deepEqual(await c.session().query(TIMEOUTS), [['28800', '12']]);
  await c.session().query('SET GLOBAL net_read_timeout = 13');
  for (const { storage } of [a, b]) storage.release();
  await world.run(2000);
  for (const gateway of [a, b, c]) assert.deepEqual(await gateway.session().query(TIMEOUTS), [['11', '13']]);
  await world.settle(c.layer.close());
  await close();
});

test('restored variables apply to every gateway', async () => {
  const { a, right, world, close } = await open();
  await right.query('SET GLOBAL wait_timeout = 11');
  await world.settle(changeKeys(a.storage, [], persistingWriter('wait_timeout', 22)));
  await world.settle(a.layer.reload());
  assert.deepEqual(await right.query(TIMEOUTS), [['22', '30']]);
  await close();
});

test('a GTID that two gateways receive at once is applied once', async () => {
  const { left, right, world, close } = await open();
  const transactions = [
    ['INSERT INTO d.t VALUES (1, 0)'],
    ['BEGIN', 'UPDATE d.t SET n = n + 1', 'COMMIT'],
    ['ALTER TABLE d.t ADD m INT'],
  ];
  for (const [i, statements] of transactions.entries())
    await world.settle(Promise.all([left, right].map((session) => underGtid(session, i + 1, ...statements))));
  assert.deepEqual(await left.query('SELECT * FROM d.t'), [['1', '1', null]]);
  await close();
});

for (const ending of ['COMMIT', 'ROLLBACK']) {
  test(`a second session waits for the owner of its GTID until its ${ending}`, async () => {
    const { left, right, world, close } = await open();
    await left.query(`SET gtid_next = 'aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa:1'`);
    await world.settle(runAll(left, 'BEGIN', 'INSERT INTO d.t (n) VALUES (1)'));
    const second = underGtid(right, 1, 'INSERT INTO d.t (n) VALUES (2)');
    await world.run(1000);
    await world.settle(Promise.all([left.start(ending), second]));
    assert.deepEqual(await right.query('SELECT n FROM d.t'), [[ending === 'COMMIT' ? '1' : '2']]);
    await close();
  });
}

test('claimed GTIDs are folded into one record, which RESET MASTER clears', async () => {
  const { a, left, right, world, close } = await open();
  for (let number = 1; number <= GTID_CLAIMS_PER_FOLD + 1; number++)
    await world.settle(underGtid(left, number, 'BEGIN', 'COMMIT'));
  assert.equal((await world.settle(scanLatest(a.storage, prefixRange(keyOf('mshoal:gtid:'))))).length, 1);
  await world.settle(underGtid(right, 7, 'INSERT INTO d.t (n) VALUES (1)'));
  await right.query('RESET MASTER');
  await world.settle(underGtid(left, 7, 'INSERT INTO d.t (n) VALUES (2)'));
  assert.deepEqual(await left.query('SELECT n FROM d.t'), [['2']]);
  await close();
});

test('LOCK TABLES and DDL run in the order in which they began to wait, and before a waiting writer', async () => {
  const { a, b, left, world, close } = await open();
  const locked = (n: number): string[] => [
    'LOCK TABLES d.t WRITE',
    `INSERT INTO d.t (n) VALUES (${n})`,
    'UNLOCK TABLES',
  ];
  const scripts = [
    locked(1),
    ['RENAME TABLE d.t TO d.u, d.u TO d.t'],
    ['TRUNCATE d.t'],
    locked(2),
    locked(3),
    ['INSERT INTO d.t (n) VALUES (4)'],
  ];
  await left.query('LOCK TABLES d.t WRITE');
  const running: Promise<void>[] = [];
  for (const [i, script] of scripts.entries()) {
    running.push(runAll((i % 2 === 0 ? b : a).session(), ...script));
    await world.run(700);
  }
  await world.settle(Promise.all([...running, left.start('UNLOCK TABLES')]));
  assert.deepEqual(await left.query('SELECT GROUP_CONCAT(n ORDER BY id) FROM d.t'), [['2,3,4']]);
  await close();
});

test('simultaneous LOCK TABLES statements on two gateways are granted one after the other', async () => {
  const { left, right, world, close } = await open();
  const script = [
    'SET lock_wait_timeout = 3',
    'LOCK TABLES d.t WRITE',
    'SELECT COUNT(*) INTO @n FROM d.t',
    'INSERT INTO d.t (n) VALUES (@n)',
    'UNLOCK TABLES',
  ];
  await world.settle(Promise.all([runAll(left, ...script), runAll(right, ...script)]));
  assert.deepEqual(await left.query('SELECT n FROM d.t'), [['0'], ['1']]);
  await close();
});

test('a session that has locked two tables keeps both after it truncates one', async () => {
  const { left, right, close } = await open();
  for (const sql of ['CREATE TABLE d.u (n INT)', 'LOCK TABLES d.t WRITE, d.u WRITE', 'TRUNCATE d.t'])
    await left.query(sql);
  await right.query('SET lock_wait_timeout = 1');
  for (const table of ['t', 'u'])
    await assert.rejects(right.query(`INSERT INTO d.${table} () VALUES ()`), { errno: 1205 });
  await left.query('UNLOCK TABLES');
  await close();
});

test('a gateway does not run an event that another one has run and dropped meanwhile', async () => {
  const { b, left, world, close } = await open();
  await left.query('CREATE EVENT d.e ON SCHEDULE AT NOW() + INTERVAL 2 SECOND DO INSERT INTO d.t () VALUES ()');
  b.storage.hold();
  await world.run(4000);
  b.storage.release();
  await world.run(2000);
  assert.deepEqual(await left.query('SELECT COUNT(*) FROM d.t'), [['1']]);
  await close();
});
