/**
 * Tests that concurrent schema changes on two gateways both take effect, and that a failure after the commit is not
 * reported to the client.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pause } from '../../../base/index.ts';
import { openTwoGateways, type TwoGateways } from './two-gateways.ts';

async function withTable(run: (gateways: TwoGateways) => Promise<void>): Promise<void> {
  const gateways = await openTwoGateways();
  const session = gateways.a.session();
  await session.query('CREATE DATABASE d');
  await session.query('CREATE TABLE d.t (id INT PRIMARY KEY, v INT)');
  await run(gateways);
  await gateways.close();
}

const INDEXES = "SELECT index_name FROM information_schema.statistics WHERE table_schema = 'd' AND table_name = 't'";

test('ADD COLUMN on one gateway does not restore an index that another gateway drops concurrently', () =>
  withTable(async ({ world, a, b }) => {
    const [dropper, adder] = [a.session(), b.session()];
    const { timers } = world.machine('test');
    let timestamps = 0;
    // The other gateway drops it before each of the timestamps that the change takes.
    for (let turn = 1; turn === 1 || timestamps >= turn - 1; turn++) {
      await dropper.query('ALTER TABLE d.t ADD INDEX by_v (v)');
      timestamps = 0;
      let dropped: Promise<unknown> | undefined;
      b.storage.beforeTimestamp = () => {
        if (++timestamps !== turn) return undefined;
        dropped = dropper.start('ALTER TABLE d.t DROP INDEX by_v');
        return Promise.race([dropped, pause(timers, 50)]);
      };
      await adder.query(`ALTER TABLE d.t ADD COLUMN c${turn} INT`);
      b.storage.beforeTimestamp = undefined;
      await world.settle(dropped ?? dropper.start('ALTER TABLE d.t DROP INDEX by_v'));
      for (const session of [dropper, adder]) {
        assert.deepEqual(await session.query(INDEXES), [['PRIMARY']], `before timestamp ${turn}`);
        await session.query(`SELECT c${turn} FROM d.t`);
      }
    }
    assert.ok(timestamps > 5, `the change took ${timestamps} timestamps`);
  }));

test('DDL keeps waiting for another gateway to load the new schema while reads fail on its own gateway', () =>
  withTable(async ({ world, a, b }) => {
    b.storage.hold();
    const added = a.session().start('ALTER TABLE d.t ADD COLUMN c INT');
    await world.run(400);
    a.storage.broken = 'reads';
    await world.run(1000);
    a.storage.broken = 'nothing';
    b.storage.release();
    await world.settle(added);
    await b.session().query('SELECT c FROM d.t');
  }));

test('DROP INDEX succeeds even if its cleanup transaction fails', () =>
  withTable(async ({ world, a, b }) => {
    const session = a.session();
    await session.query('ALTER TABLE d.t ADD INDEX by_v (v)');
    b.storage.hold();
    const dropped = session.start('ALTER TABLE d.t DROP INDEX by_v');
    await world.run(400);
    a.storage.broken = 'transactions';
    b.storage.release();
    await world.settle(dropped);
    a.storage.broken = 'nothing';
    await session.query('ALTER TABLE d.t ADD INDEX by_v (v)');
    assert.deepEqual(await b.session().query(INDEXES), [['PRIMARY'], ['by_v']]);
  }));
