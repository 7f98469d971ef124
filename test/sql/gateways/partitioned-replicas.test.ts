/** Columnar replicas of partitioned tables in a cluster with a gateway of an earlier version. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FEATURES, type Ts } from '../../../base/index.ts';
import { encodeGateway, gatewayKey } from '../../../sql/coordination/membership/gateway-records.ts';
import { changeKeys } from '../../../sql/metadata/metadata-transaction.ts';
import { openTwoGateways } from './two-gateways.ts';

test('a partitioned table gets no columnar replica until all gateways support that', async () => {
  const gateways = await openTwoGateways();
  const { a, world } = gateways;
  const lease = { registeredTs: 1n as Ts, leaseUntil: (2n ** 62n) as Ts, schemaVersion: 1000, acknowledged: [] };
  const featureVersion = FEATURES['partitioned-columnar-replicas'] - 1;
  const old = encodeGateway({ gatewayId: 'old', serverId: 99, address: 'old:4000', ...lease, featureVersion });
  const session = a.session();
  await session.query('CREATE DATABASE d');
  await session.query('CREATE TABLE d.plain (id INT)');
  await session.query('CREATE TABLE d.parts (id INT) PARTITION BY HASH (id) PARTITIONS 2');
  await session.query('ALTER TABLE d.plain SET TIFLASH REPLICA 1');
  await world.settle(changeKeys(a.storage, [{ key: gatewayKey('old'), value: old }]));
  for (const sql of [
    'ALTER TABLE d.parts SET TIFLASH REPLICA 1',
    'ALTER TABLE d.plain PARTITION BY HASH (id) PARTITIONS 2',
    'ALTER DATABASE d SET TIFLASH REPLICA 2',
  ]) {
    await assert.rejects(session.query(sql), { errno: 1235 });
  }
  const counts = 'SELECT SUM(replica_count) FROM information_schema.tiflash_replica';
  assert.equal(String(await session.query(counts)), '1');
  await world.settle(changeKeys(a.storage, [{ key: gatewayKey('old'), value: undefined }]));
  await session.query('ALTER DATABASE d SET TIFLASH REPLICA 2');
  assert.equal(String(await session.query(counts)), '4');
  await gateways.close();
});
