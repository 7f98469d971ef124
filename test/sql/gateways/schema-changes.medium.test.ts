import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SqlError } from '../../../engine/index.ts';
import { readSchemaRecords, SCHEMA_LEASE_MS } from '../../../sql/coordination/membership/gateway-records.ts';
import { type GatewaySession, openTwoGateways, type TwoGateways } from './two-gateways.ts';

async function withTable(run: (gateways: TwoGateways) => Promise<void>): Promise<void> {
  const gateways = await openTwoGateways();
  const session = gateways.a.session();
  await session.query('CREATE DATABASE d');
  await session.query('CREATE TABLE d.t (id INT PRIMARY KEY AUTO_INCREMENT, v INT)');
  await run(gateways);
  await gateways.close();
}

const isError = (errno: number) => (error: unknown) => error instanceof SqlError && error.errno === errno;

test('DDL is visible on the other gateway when the statement returns', () =>
  withTable(async ({ a, b }) => {
    const [left, right] = [a.session(), b.session()];
    await right.query('INSERT INTO d.t (v) VALUES (7)');
    await left.query('ALTER TABLE d.t ADD COLUMN w INT DEFAULT 5');
    assert.deepEqual(await right.query('SELECT v, w FROM d.t'), [['7', '5']]);
    await right.query('DROP TABLE d.t');
    await assert.rejects(left.query('SELECT * FROM d.t'), isError(1146));
  }));

test('DDL waits for open writers on the other gateway, and does not block new ones', () =>
  withTable(async ({ world, a, b }) => {
    const [left, right, late] = [a.session(), b.session(), b.session()];
    await right.query('BEGIN');
    await right.query('INSERT INTO d.t VALUES (1, 1)');
    let isChanged = false;
    const change = left.start('ALTER TABLE d.t ADD INDEX by_v (v)').then(() => {
      isChanged = true;
    });
    await world.run(2000);
    assert.equal(isChanged, false);
    let isInserted = false;
    const insert = late.start('INSERT INTO d.t VALUES (2, 2)').then(() => {
      isInserted = true;
    });
    await world.run(2000);
    assert.equal(isInserted, true, 'a writer waits for a moment only');
    assert.equal(isChanged, false);
    await right.query('COMMIT');
    await world.settle(Promise.all([change, insert]));
    for (const session of [left, right]) {
      assert.deepEqual(await session.query('SELECT v FROM d.t FORCE INDEX (by_v) ORDER BY v'), [['1'], ['2']]);
    }
  }));

test('DDL that waits too long fails with error 1205, and releases the table', () =>
  withTable(async ({ a, b }) => {
    const [left, right] = [a.session(), b.session()];
    await right.query('BEGIN');
    await right.query('INSERT INTO d.t VALUES (1, 1)');
    await left.query('SET lock_wait_timeout = 2');
    await assert.rejects(left.query('ALTER TABLE d.t ADD COLUMN w INT'), isError(1205));
    await left.query('INSERT INTO d.t VALUES (2, 2)');
    await right.query('COMMIT');
    assert.deepEqual(await left.query('SELECT id FROM d.t ORDER BY id'), [['1'], ['2']]);
  }));

test('DDL statements on one table from two gateways run one after the other', () =>
  withTable(async ({ world, a, b }) => {
    const changes: Promise<unknown>[] = [];
    for (let i = 0; i < 4; i++) {
      changes.push(a.session().start(`ALTER TABLE d.t ADD COLUMN a${i} INT`));
      changes.push(b.session().start(`ALTER TABLE d.t ADD COLUMN b${i} INT`));
    }
    await world.settle(Promise.all(changes));
    const columns = await a.session().query('SHOW COLUMNS FROM d.t');
    assert.deepEqual(columns.map(([name]) => name).sort(), ['a0', 'a1', 'a2', 'a3', 'b0', 'b1', 'b2', 'b3', 'id', 'v']);
  }));

test('two gateways never generate the same AUTO_INCREMENT value', () =>
  withTable(async ({ a, b }) => {
    const [left, right] = [a.session(), b.session()];
    for (let i = 0; i < 20; i++) await (i % 2 === 0 ? left : right).query(`INSERT INTO d.t (v) VALUES (${i})`);
    assert.deepEqual(await left.query('SELECT COUNT(*), COUNT(DISTINCT id) FROM d.t'), [['20', '20']]);
  }));

test('an unresponsive gateway loses its schema lease, and its open transactions cannot commit', () =>
  withTable(async ({ world, a, b }) => {
    const [left, right] = [a.session(), b.session()];
    await right.query('BEGIN');
    await right.query('INSERT INTO d.t VALUES (1, 1)');
    b.storage.hold();
    const startedMs = world.queue.nowMs;
    await left.query('ALTER TABLE d.t ADD INDEX by_v (v)');
    assert.ok(world.queue.nowMs - startedMs >= 3000, 'the change waits for the lease');
    b.storage.release();
    await assert.rejects(right.query('COMMIT'), isError(8028));
    assert.deepEqual(await left.query('SELECT id FROM d.t'), []);
    await right.query('INSERT INTO d.t VALUES (2, 2)');
    assert.deepEqual(await left.query('SELECT v FROM d.t FORCE INDEX (by_v)'), [['2']]);
  }));

test('a gateway that stalls briefly while no DDL runs can still commit its transaction', () =>
  withTable(async ({ world, b }) => {
    const right = b.session();
    await right.query('BEGIN');
    await right.query('INSERT INTO d.t VALUES (1, 1)');
    b.storage.hold();
    await world.run(4000);
    b.storage.release();
    await right.query('COMMIT');
    assert.deepEqual(await right.query('SELECT id FROM d.t'), [['1']]);
  }));

/** Opens a transaction with one row on gateway b, and stalls b until a has evicted it. */
async function evictedWithTransaction({ world, b }: TwoGateways, ...first: string[]): Promise<GatewaySession> {
  const right = b.session();
  for (const sql of [...first, 'BEGIN', 'INSERT INTO d.t VALUES (1, 1)']) await right.query(sql);
  b.storage.hold();
  await world.run(SCHEMA_LEASE_MS + 2000);
  return right;
}

test('a gateway whose lease expired without a schema change renews it, and its transactions commit', () =>
  withTable(async (gateways) => {
    const { a, b } = gateways;
    const right = await evictedWithTransaction(gateways);
    const { gateways: registered } = await gateways.world.settle(
      readSchemaRecords(a.storage.snapshot(await gateways.world.settle(Promise.resolve(a.storage.currentTs())))),
    );
    assert.equal(registered.size, 1, 'it was evicted');
    b.storage.release();
    await right.query('COMMIT');
    assert.deepEqual(await a.session().query('SELECT id FROM d.t'), [['1']]);
  }));

test('COMMIT fails with 8027 if the schema lease expired and another gateway then locked the written table', () =>
  withTable(async (gateways) => {
    const left = gateways.a.session();
    const right = await evictedWithTransaction(gateways);
    await left.query('LOCK TABLES d.t READ');
    gateways.b.storage.release();
    await assert.rejects(right.query('COMMIT'), { errno: 8027, message: /another gateway has locked tables/ });
    assert.deepEqual(await left.query('SELECT id FROM d.t'), []);
  }));

test('a transaction fails with 8027 if its GET_LOCK lock expired with the lease of its gateway', () =>
  withTable(async (gateways) => {
    const right = await evictedWithTransaction(gateways, "SELECT GET_LOCK('job', 0)");
    const committed = right.start('COMMIT');
    gateways.b.storage.release();
    await assert.rejects(gateways.world.settle(committed), isError(8027));
    assert.deepEqual(await gateways.a.session().query('SELECT id FROM d.t'), []);
  }));

test('a gateway that cannot renew its lease fails statements with 8027', () =>
  withTable(async ({ world, b }) => {
    const right = b.session();
    b.storage.broken = 'transactions';
    await world.run(SCHEMA_LEASE_MS + 2000);
    await assert.rejects(right.query('SELECT * FROM d.t'), { errno: 8027, message: /could not be renewed/ });
    b.storage.broken = 'nothing';
    await right.query('INSERT INTO d.t VALUES (1, 1)');
  }));

test('a snapshot does not see later DDL from another gateway', () =>
  withTable(async ({ a, b }) => {
    const [left, right] = [a.session(), b.session()];
    await left.query('INSERT INTO d.t VALUES (1, 10), (2, 20)');
    await left.query('CREATE TABLE d.u (id INT PRIMARY KEY)');
    await right.query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
    await left.query('ALTER TABLE d.t ADD INDEX by_v (v)');
    assert.deepEqual(await right.query('SELECT id FROM d.t WHERE v = 20'), [['2']]);
    await assert.rejects(right.query('SELECT id FROM d.t FORCE INDEX (by_v) WHERE v = 20'), isError(1412));
    await left.query('ALTER TABLE d.u ADD COLUMN w INT');
    await assert.rejects(right.query('SELECT * FROM d.u'), isError(1412));
    await left.query('TRUNCATE TABLE d.t');
    assert.deepEqual(await right.query('SELECT id FROM d.t ORDER BY id'), [['1'], ['2']], 'it read the table before');
    await right.query('COMMIT');
    assert.deepEqual(await right.query('SELECT id FROM d.t FORCE INDEX (by_v) WHERE v = 20'), []);
  }));

test('a snapshot sees DDL that another gateway committed just before it', () =>
  withTable(async ({ world, a, b }) => {
    const [left, right] = [a.session(), b.session()];
    await left.query('INSERT INTO d.t VALUES (1, 10)');
    const columnsAt = ({ layer }: typeof a): number | undefined =>
      layer.catalog.snapshot().table('d', 't')?.columns.length;
    const change = left.start('ALTER TABLE d.t ADD COLUMN w INT DEFAULT 5');
    await world.run(10_000, () => columnsAt(a) === 3);
    assert.equal(columnsAt(b), 2, 'the second gateway has not heard of it');
    await right.query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
    assert.deepEqual(await right.query('SELECT * FROM d.t'), [['1', '10', '5']]);
    await right.query('COMMIT');
    await world.settle(change);
  }));

test('a read is planned again if the schema changes while it waits for the store', () =>
  withTable(async ({ world, a, b }) => {
    const [left, right] = [a.session(), b.session()];
    await left.query('INSERT INTO d.t VALUES (1, 10), (2, 20)');
    for (const sql of ['SELECT id, v FROM d.t WHERE v < 100', 'SELECT id, v FROM d.t WHERE id = 1']) {
      await right.query(sql);
      b.storage.hold();
      const overtaken = right.start(sql);
      await left.query('TRUNCATE TABLE d.t');
      await left.query('INSERT INTO d.t VALUES (1, 11)');
      b.storage.release();
      assert.deepEqual(await world.settle(overtaken), [['1', '11']], sql);
    }
  }));

test('a gateway without a schema lease delays reads until it has the current schema', () =>
  withTable(async ({ world, a, b }) => {
    const [left, right] = [a.session(), b.session()];
    await left.query('INSERT INTO d.t VALUES (1, 10)');
    for (const sql of ['SELECT v FROM d.t WHERE id = 1', 'SELECT v FROM d.t']) {
      const value = sql.length;
      b.storage.hold();
      await left.query('TRUNCATE TABLE d.t');
      await left.query(`INSERT INTO d.t VALUES (1, ${value})`);
      const late = right.start(sql);
      let isAnswered = false;
      void late.then(() => {
        isAnswered = true;
      });
      await world.run(500);
      assert.equal(isAnswered, false, sql);
      b.storage.release();
      assert.deepEqual(await world.settle(late), [[`${value}`]], sql);
    }
  }));

test('CREATE TRIGGER and DROP TRIGGER wait for the writers of their table', async () => {
  const { a, b, close } = await openTwoGateways();
  const [writer, other] = [a.session(), b.session()];
  for (const sql of ['CREATE DATABASE d', 'CREATE TABLE d.t (id INT)', 'SET lock_wait_timeout = 1'])
    await other.query(sql);
  for (const ddl of ['CREATE TRIGGER d.g BEFORE INSERT ON d.t FOR EACH ROW SET NEW.id = 0', 'DROP TRIGGER d.g']) {
    for (const sql of ['BEGIN', 'INSERT INTO d.t VALUES (1)']) await writer.query(sql);
    await assert.rejects(other.query(ddl), { errno: 1205 });
    await writer.query('COMMIT');
    await other.query(ddl);
  }
  await close();
});
