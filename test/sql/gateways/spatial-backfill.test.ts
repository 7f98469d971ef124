/** A spatial index gets entries only once every gateway maintains them, and is backfilled while writers continue. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FEATURES, pause, SeededRandom, type Ts } from '../../../base/index.ts';
import { encodeGateway, gatewayKey } from '../../../sql/coordination/membership/gateway-records.ts';
import { changeKeys } from '../../../sql/metadata/metadata-transaction.ts';
import { openTwoGateways } from './two-gateways.ts';

const ROWS = 1100;
const SEARCH = 'WHERE MBRIntersects(p, LINESTRING(POINT(3, 3), POINT(20, 20)))';

/** The registration of an idle gateway of the previous feature version, whose lease never ends. */
const OLD_GATEWAY = encodeGateway({
  gatewayId: 'old',
  serverId: 99,
  address: 'old:4000',
  registeredTs: 1n as Ts,
  leaseUntil: (2n ** 62n) as Ts,
  schemaVersion: 1000,
  acknowledged: [],
  featureVersion: FEATURES['spatial-entries'] - 1,
});

test('spatial index backfill waits until no older gateway runs, and keeps the table definition and rows', async () => {
  const gateways = await openTwoGateways();
  const { a, b, world } = gateways;
  const register = (value: Buffer | undefined): Promise<void> =>
    world.settle(changeKeys(a.storage, [{ key: gatewayKey('old'), value }]));
  await register(OLD_GATEWAY);
  const [session, writer] = [a.session(), b.session()];
  await session.query('CREATE DATABASE d');
  await session.query('CREATE TABLE d.t (id INT PRIMARY KEY, p POINT NOT NULL, SPATIAL KEY (p))');
  const rows = Array.from({ length: ROWS }, (_, i) => `(${i}, POINT(${i % 40}, ${Math.floor(i / 40)}))`);
  await session.query(`INSERT INTO d.t VALUES ${rows.join()}`);
  const usedKey = async (): Promise<unknown> => (await session.query(`EXPLAIN SELECT id FROM d.t ${SEARCH}`))[0]?.[6];
  const table = () => a.layer.catalog.snapshot().table('d', 't');
  const [definition, tableId] = [await session.query('SHOW CREATE TABLE d.t'), table()?.id];
  await world.run(5000);
  assert.equal(await usedKey(), null);
  assert.deepEqual(await session.query(`SELECT COUNT(*) FROM d.t FORCE INDEX (p) ${SEARCH}`), [['324']]);

  await register(undefined);
  await world.run(5000, () => table()?.job !== undefined);
  const random = new SeededRandom(1);
  let writes = 0;
  const write = async (): Promise<void> => {
    for (; table()?.job !== undefined; writes++) {
      await writer.start(`REPLACE INTO d.t VALUES (${random.below(ROWS)}, POINT(${random.below(40)}, 10))`);
      await writer.start(`DELETE FROM d.t WHERE id = ${random.below(ROWS)}`);
      await pause(world.machine('client').timers, 5);
    }
  };
  await world.settle(write());
  assert.ok(writes > 0);
  assert.equal(await usedKey(), 'p');
  assert.deepEqual([await session.query('SHOW CREATE TABLE d.t'), table()?.id], [definition, tableId]);
  assert.deepEqual(
    await session.query(`SELECT id FROM d.t ${SEARCH}`),
    await session.query(`SELECT id FROM d.t IGNORE INDEX (p) ${SEARCH}`),
  );
  assert.equal((await session.query('CHECK TABLE d.t')).at(-1)?.[3], 'OK');
  await gateways.close();
});
