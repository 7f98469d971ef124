/** Background jobs while the clock of one gateway is ahead of PD's. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openTwoGateways } from './two-gateways.ts';

const SKEW_MS = 2 * 3_600_000;

test('a gateway whose clock is ahead expires no live row', async () => {
  const { world, a, b } = await openTwoGateways();
  const session = a.session();
  await session.query('CREATE DATABASE d');
  await session.query(
    "CREATE TABLE d.t (id INT PRIMARY KEY, at DATETIME) TTL = at + INTERVAL 1 HOUR TTL_ENABLE = 'OFF'",
  );
  await session.query('INSERT INTO d.t VALUES (1, NOW()), (2, NOW() - INTERVAL 61 MINUTE)');
  await world.settle(b.layer.close());
  a.jumpClock(SKEW_MS);
  await session.query("ALTER TABLE d.t TTL_ENABLE = 'ON'");
  await world.run(3000);
  assert.deepEqual(await session.query('SELECT id FROM d.t'), [['1']]);
  await world.settle(a.layer.close());
});

test('a gateway whose clock is ahead neither runs events early nor stops them', async () => {
  const { world, a, b, close } = await openTwoGateways();
  const session = a.session();
  await session.query('CREATE DATABASE d');
  await session.query('CREATE TABLE d.run (name TEXT, at DATETIME DEFAULT NOW())');
  await session.query("CREATE EVENT d.often ON SCHEDULE EVERY 2 SECOND DO INSERT INTO d.run (name) VALUES ('often')");
  await session.query(
    "CREATE EVENT d.later ON SCHEDULE AT NOW() + INTERVAL 1 HOUR DO INSERT INTO d.run (name) VALUES ('later')",
  );
  for (const byMs of [SKEW_MS, -SKEW_MS]) {
    b.jumpClock(byMs);
    await session.query('DELETE FROM d.run');
    await world.run(6000);
    const runs = await session.query('SELECT name, COUNT(*) >= 3, MAX(at) <= NOW() FROM d.run GROUP BY name');
    assert.deepEqual(runs, [['often', '1', '1']]);
  }
  await close();
});

test('a gateway whose clock is ahead keeps to the schedule window of row expiry', async () => {
  const { world, a, b, close } = await openTwoGateways();
  const session = a.session();
  for (const [bound, hours] of [
    ['start', 1],
    ['end', 3],
  ]) {
    const time = `DATE_FORMAT(NOW() + INTERVAL ${hours} HOUR, '%H:%i +0000')`;
    await session.query(`SET GLOBAL tidb_ttl_job_schedule_window_${bound}_time = ${time}`);
  }
  await session.query('CREATE DATABASE d');
  await session.query('CREATE TABLE d.t (id INT PRIMARY KEY, at DATETIME) TTL = at + INTERVAL 1 HOUR');
  await session.query('INSERT INTO d.t VALUES (1, NOW() - INTERVAL 1 DAY)');
  b.jumpClock(SKEW_MS);
  await world.run(3000);
  assert.deepEqual(await session.query('SELECT id FROM d.t'), [['1']]);
  await close();
});
