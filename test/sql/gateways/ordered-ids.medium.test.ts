/** AUTO_INCREMENT ids are in insert order on all gateways, with PD's sequencer and, as on TiKV, without it. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defined } from '../../../base/index.ts';
import { type SequenceRequest, Sequencer } from '../../../pd/index.ts';
import { counterKeys } from '../../../sql/coordination/ids/stored-counter.ts';
import { parseCounter } from '../../../sql/metadata/json-records.ts';
import type { SchemaEdit } from '../../../sql/schema/catalog/catalog.ts';
import { type Gateway, type GatewaySession, openTwoGateways } from './two-gateways.ts';

async function open(hasSequencer: boolean, type = 'INT') {
  const pd = {
    sequencer: new Sequencer(),
    requests: 0,
    sequence: async (request: SequenceRequest) => pd.sequencer.handle(request, BigInt(++pd.requests)),
  };
  const gateways = await openTwoGateways({}, hasSequencer ? pd : undefined);
  const [left, right] = [gateways.a.session(), gateways.b.session()];
  await left.query('CREATE DATABASE d');
  await left.query(`CREATE TABLE d.t (id ${type} AUTO_INCREMENT PRIMARY KEY, u INT UNIQUE)`);
  return { ...gateways, pd, left, right };
}

async function generate(session: GatewaySession): Promise<number> {
  await session.query('INSERT INTO d.t () VALUES ()');
  return Number(await session.query('SELECT LAST_INSERT_ID()'));
}

async function storedCounter({ layer: { catalog } }: Gateway): Promise<bigint> {
  const table = defined(catalog.snapshot().table('d', 't'), 'the table exists');
  return parseCounter(await catalog.storage.getLatest(counterKeys(table).autoIncrement));
}

for (const hasSequencer of [true, false]) {
  const mode = hasSequencer ? "with PD's sequencer" : 'as on TiKV';

  test(`${mode}, alternating gateways generate the ids of a single server`, async () => {
    const { left, right, close } = await open(hasSequencer);
    assert.deepEqual([await generate(left), await generate(right), await generate(left)], [1, 2, 3]);
    await right.query('INSERT INTO d.t VALUES (10, 1)');
    await assert.rejects(left.query('INSERT INTO d.t (u) VALUES (1)'), { errno: 1062 });
    await right.query('INSERT INTO d.t (u) SELECT NULL FROM d.t');
    assert.equal(await generate(left), 15);
    await right.query('DELETE FROM d.t WHERE id > 3');
    await right.query('ALTER TABLE d.t AUTO_INCREMENT = 1');
    await left.query('INSERT INTO d.t VALUES (4, 4)');
    assert.equal(await generate(right), 5);
    await close();
  });

  test(`${mode}, further inserts do not write the counter`, async () => {
    const { a, left, right, pd, world, close } = await open(hasSequencer);
    await generate(left);
    const [bound, requests] = [await world.settle(storedCounter(a)), pd.requests];
    for (let i = 0; i < 20; i++) await generate(i % 2 === 0 ? right : left);
    await left.query('REPLACE INTO d.t VALUES (3, 3)');
    assert.equal(await world.settle(storedCounter(a)), bound);
    assert.equal(pd.requests - requests, hasSequencer ? 20 : 0);
    await close();
  });

  test(`${mode}, a gateway that missed the move of a table still allocates from its counter`, async () => {
    const { a, left, right, world, close } = await open(hasSequencer);
    const before = defined(a.layer.catalog.snapshot().table('d', 't'), 'the table exists');
    const allocateAsBefore = async (): Promise<bigint> =>
      await a.layer.catalog.ids.sourceFor(before, 1).allocate({ increment: 1n, offset: 1n, max: 1000n });
    assert.deepEqual([await generate(left), await generate(right)], [1, 2]);
    await right.query('CREATE DATABASE e');
    await right.query('ALTER TABLE d.t ADD v INT, RENAME TO e.t');
    assert.equal(await world.settle(allocateAsBefore()), 3n);
    // The counter is stored under the first database, and must outlive it.
    await right.query('DROP DATABASE d');
    await right.query('CREATE DATABASE d');
    await right.query('RENAME TABLE e.t TO d.t');
    assert.deepEqual([await generate(left), await generate(right)], [4, 5]);
    await right.query('DROP DATABASE d');
    assert.equal(
      await world.settle(Promise.resolve(a.storage.getLatest(counterKeys(before).autoIncrement))),
      undefined,
    );
    await close();
  });

  test(`${mode}, SHOW CREATE TABLE has the next id on every gateway`, async () => {
    const { left, right, close } = await open(hasSequencer);
    await generate(left);
    assert.match(String(await right.query('SHOW CREATE TABLE d.t')), /AUTO_INCREMENT=2 /);
    await close();
  });

  test(`${mode}, DDL may set a counter only without writers, and takes it from its owner`, async () => {
    const { a, left, right, world, close } = await open(hasSequencer);
    const { catalog } = a.layer;
    const table = defined(catalog.snapshot().table('d', 't'), 'the table exists');
    const set = () => catalog.changeSchema((schema) => catalog.ids.set(schema, table, { autoIncrement: 5000n }));
    await generate(right);
    const refused = (schema: SchemaEdit) => assert.rejects(catalog.ids.set(schema, table, { rowId: 1n }), /no writers/);
    await world.settle(catalog.changeSchema(refused));
    // A request that was delayed beyond the end of its statement gives the counter an owner again.
    const setAfterLateRequest = async (): Promise<void> => {
      await catalog.ids.advancePast(table, 10n);
      await set();
    };
    await world.settle(catalog.withExclusiveTableLocks([table.id], { timeoutMs: 10_000 }, setAfterLateRequest));
    assert.deepEqual([await generate(right), await generate(left)], [5001, 5002]);
    await close();
  });

  for (const [verb, count] of [
    ['INSERT', 3],
    ['REPLACE', 3],
    ['REPLACE', 40],
  ] as const) {
    test(`${mode}, the ${count} explicit ids of a waiting ${verb} are not generated`, async () => {
      const { a, b, left, right, world, close } = await open(hasSequencer);
      const blocker = b.session();
      await blocker.query('BEGIN');
      await blocker.query('INSERT INTO d.t (id) VALUES (5)');
      const rows = Array.from({ length: count }, (_, i) => `(${10 + 100 * i})`);
      const importing = left.start(`${verb} INTO d.t (id) VALUES ${rows.join(', ')}, (5)`);
      const waits = 'SELECT COUNT(*) FROM performance_schema.data_lock_waits';
      for (const observer = a.session(); Number(await observer.query(waits)) === 0;);
      assert.equal(await generate(right), 11 + 100 * (count - 1));
      await blocker.query('ROLLBACK');
      await world.settle(importing);
      await close();
    });
  }

  test(`${mode}, the loss of the counter's owner leaves a small gap, and keeps the order`, async () => {
    const { a, left, right, pd, close } = await open(hasSequencer, 'SMALLINT');
    await generate(left);
    pd.sequencer.clear();
    a.storage.hold();
    assert.equal(await generate(right), 129);
    a.storage.release();
    assert.equal(await generate(left), 130);
    await close();
  });
}

test('concurrent statements of a gateway share their requests to PD', async () => {
  const { a, left, pd, world, close } = await open(true);
  await generate(left);
  const { requests } = pd;
  await world.settle(Promise.all(Array.from({ length: 16 }, () => a.session().start('INSERT INTO d.t () VALUES ()'))));
  assert.equal(pd.requests - requests, 2);
  assert.equal(await generate(left), 18);
  await close();
});

test('as on TiKV, a gateway that cannot reach the owner moves the counter in the store until it can again', async () => {
  const { a, b, left, right, world, close } = await open(false);
  await generate(left);
  b.link.isCut = true;
  assert.deepEqual([await generate(right), await generate(left), await generate(right)], [2, 3, 4]);
  assert.equal(await world.settle(storedCounter(a)), 4n);
  b.link.isCut = false;
  for (let id = 5; id < 9; id += 2) {
    await world.run(25_000);
    assert.deepEqual([await generate(left), await generate(right)], [id, id + 1]);
  }
  assert.ok((await world.settle(storedCounter(a))) > 1000n);
  await close();
});

test('as on TiKV, a gateway that stops hands its counters over without a gap', async () => {
  const { left, right, open: openGateway, world, close } = await open(false);
  const third = await openGateway('gateway-c');
  assert.deepEqual([await generate(third.session()), await generate(left)], [1, 2]);
  await world.settle(third.layer.close());
  assert.deepEqual([await generate(left), await generate(right)], [3, 4]);
  await close();
});

test('as on TiKV, a gateway does not wait for an owner again until that responds to a probe', async () => {
  const { b, left, right, close } = await open(false);
  await generate(left);
  const call = b.link.call.bind(b.link);
  const timeouts: ((response: undefined) => void)[] = [];
  // The first call fails, and the probe after it stays unanswered.
  b.link.call = (to, request) =>
    request.name === '' ? new Promise((resolve) => timeouts.push(resolve)) : call(to, request);
  b.link.isCut = true;
  for (let i = 0; i < 3; i++) await right.query('SHOW CREATE TABLE d.t');
  assert.deepEqual([b.link.calls, timeouts.length], [1, 1]);
  await close();
});
