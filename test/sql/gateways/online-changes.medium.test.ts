/** Tests online DDL on large tables on one gateway while the other writes to them. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pause, SeededRandom, type Timers } from '../../../base/index.ts';
import { type GatewaySession, openTwoGateways, type TwoGateways } from './two-gateways.ts';

const ROWS = 1100;

async function withTable(run: (gateways: TwoGateways) => Promise<void>): Promise<void> {
  const gateways = await openTwoGateways();
  const session = gateways.a.session();
  await session.query('CREATE DATABASE d');
  await session.query('CREATE TABLE d.t (id INT PRIMARY KEY, v INT)');
  const rows = Array.from({ length: ROWS }, (_, i) => `(${i}, ${i})`);
  await session.query(`INSERT INTO d.t VALUES ${rows.join(', ')}`);
  await run(gateways);
  await gateways.close();
}

/** Virtual time passes between its statements only. */
async function write(session: GatewaySession, timers: Timers, seed: number, isOver: () => boolean): Promise<void> {
  const random = new SeededRandom(seed);
  while (!isOver()) {
    await session.start('BEGIN');
    for (let i = 0; i <= random.below(3); i++) {
      const id = random.below(ROWS);
      const change = [
        `REPLACE INTO d.t VALUES (${id}, ${random.below(9999)})`,
        `UPDATE d.t SET v = ${random.below(9999)} WHERE id = ${id}`,
        `DELETE FROM d.t WHERE id = ${id}`,
      ][random.below(3)] as string;
      await session.start(change);
      await pause(timers, 1 + random.below(4));
    }
    await session.start(random.below(6) === 0 ? 'ROLLBACK' : 'COMMIT');
  }
}

async function assertIndexAgrees(session: GatewaySession): Promise<void> {
  const sums = 'SELECT COUNT(*), SUM(CRC32(CONCAT_WS("-", id, v))) FROM d.t';
  const fromIndex = await session.query(`${sums} FORCE INDEX (by_v) WHERE v > -1`);
  assert.deepEqual(fromIndex, await session.query(`${sums} IGNORE INDEX (by_v) WHERE v > -1`));
}

for (const seed of [1, 2, 3]) {
  test(`ADD INDEX and a copying ALTER TABLE include concurrent writes of both gateways, seed ${seed}`, () =>
    withTable(async ({ world, a, b }) => {
      let isOver = false;
      const writers = [a, b, b].map((gateway, i) =>
        write(gateway.session(), world.machine(`writer-${i}`).timers, seed * 10 + i, () => isOver),
      );
      const changes = async (): Promise<void> => {
        const changer = (seed % 2 === 0 ? a : b).session();
        await changer.start('ALTER TABLE d.t ADD INDEX by_v (v)');
        await changer.start('ALTER TABLE d.t DROP INDEX by_v');
        await changer.start('ALTER TABLE d.t MODIFY v BIGINT UNSIGNED, ADD INDEX by_v (v)');
        isOver = true;
      };
      await world.settle(Promise.all([...writers, changes()]));
      for (const gateway of [a, b]) await assertIndexAgrees(gateway.session());
      const jobs = await a.session().query('ADMIN SHOW DDL JOBS 3');
      assert(jobs.every((job) => job[11] === 'synced' && (job[3] === 'drop index' || Number(job[7]) > 0)));
    }));
}

test('another gateway finishes the DDL job of an unresponsive gateway', () =>
  withTable(async ({ world, a, b }) => {
    const [changer, holder] = [a.session(), b.session()];
    await holder.query('BEGIN');
    await holder.query('UPDATE d.t SET v = 5000 WHERE id = 1');
    const lost = changer.start('ALTER TABLE d.t ADD INDEX by_v (v)').catch((error: unknown) => error);
    await world.run(1000);
    a.storage.hold();
    await world.run(12_000);
    await holder.query('COMMIT');
    await world.run(10_000);
    const [job] = await b.session().query('ADMIN SHOW DDL JOBS 1');
    assert.deepEqual([job?.[3], job?.[11]], ['add index', 'synced']);
    await assertIndexAgrees(b.session());
    a.storage.release();
    assert(await world.settle(lost));
  }));
