/** Tests every online change of a table with global indexes under concurrent writers. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pause, SeededRandom, type Timers } from '../../../base/index.ts';
import { GlobalIndexWorkload, KEY_LAYOUTS } from '../../support/global-index-workload.ts';
import { Stores } from '../../tikv-lite/client/stores.ts';
import { openGateway, run } from './gateway-over-stores.ts';
import { openTwoGateways } from './two-gateways.ts';

type Query = (sql: string) => Promise<readonly unknown[]>;

const ROWS = 1200;

async function verify(workload: GlobalIndexWorkload, query: Query, after: string): Promise<void> {
  for (const sql of workload.checks()) assert.deepEqual(await query(sql), [], after.slice(0, 200));
}

async function changeUnderWrites(
  workload: GlobalIndexWorkload,
  timers: Timers,
  changer: Query,
  writer: Query,
): Promise<void> {
  for (const sql of ['CREATE DATABASE d', ...workload.create()]) await changer(sql);
  let isOver = false;
  const write = async (): Promise<void> => {
    const random = new SeededRandom(1);
    while (!isOver) {
      for (const sql of ['BEGIN', ...workload.rowChange(random), 'COMMIT']) await writer(sql);
      await pause(timers, 1 + random.below(40));
    }
  };
  const change = async (): Promise<void> => {
    try {
      for (const sql of workload.schemaChanges().flat()) {
        await changer(sql);
        await verify(workload, changer, sql);
      }
    } finally {
      isOver = true;
    }
  };
  await Promise.all([write(), change()]);
}

for (const keys of KEY_LAYOUTS) {
  const workload = new GlobalIndexWorkload('d', keys, ROWS);

  test(`partition changes include the writes of another gateway, with ${keys}`, async () => {
    const { world, a, b, close } = await openTwoGateways();
    const [changer, writer] = [a.session(), b.session()];
    await world.settle(
      changeUnderWrites(
        workload,
        world.machine('client').timers,
        (sql) => changer.start(sql),
        (sql) => writer.start(sql),
      ),
    );
    await close();
  });

  test(`partition changes include concurrent writes in the TiKV-only mode, with ${keys}`, async () => {
    const stores = await Stores.open({ seed: 7, stores: 1, segmentBytes: 64 << 20, isTikvOnly: true });
    const { session, other } = await openGateway(stores, stores.client(), []);
    const [changer, writer] = [session, other].map(
      (each): Query =>
        async (sql) =>
          (await run(each, sql)).resultRows,
    ) as [Query, Query];
    await stores.world.settle(
      changeUnderWrites(workload, stores.world.machine('writer').timers, changer, writer),
      3_600_000,
    );
  });
}
