/** Gateways activate a feature version when all processes support it and none holds the upgrade. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  BASELINE_FEATURE_VERSION as BASELINE,
  type Key,
  MAX_TS,
  NEWEST_FEATURE_VERSION as NEWEST,
  NO_TS,
} from '../../../base/index.ts';
import {
  featureRecordKey,
  readStoredVersion,
  serverIdCounterKey,
} from '../../../sql/coordination/membership/feature-record.ts';
import { gatewayKey } from '../../../sql/coordination/membership/gateway-records.ts';
import { adoptBaselineVersion, inTransaction } from '../../../sql/index.ts';
import { parseCounter } from '../../../sql/metadata/json-records.ts';
import { type Gateway, openTwoGateways, type TwoGateways } from './two-gateways.ts';

function write({ world, a }: TwoGateways, key: Key, value: object | undefined): Promise<void> {
  return world.settle(
    inTransaction(a.storage, async (transaction) => {
      if (value === undefined) transaction.delete(key);
      else transaction.put(key, Buffer.from(JSON.stringify(value)));
    }),
  );
}

async function counter({ world, a }: TwoGateways): Promise<Uint8Array | undefined> {
  return world.settle(Promise.resolve(a.storage.getLatest(serverIdCounterKey)));
}

function versionOf({ layer }: Gateway): number {
  return layer.catalog.features.version;
}

test('a new cluster has the newest feature version, and gateways up to release 0.8.0 cannot register', async () => {
  const gateways = await openTwoGateways();
  assert.deepEqual([versionOf(gateways.a), versionOf(gateways.b)], [NEWEST, NEWEST]);
  const value = await counter(gateways);
  assert.throws(() => parseCounter(value), /needs Shoal 0\.9\.0 or later/);
  assert.notEqual(gateways.a.layer.sessions.newConnectionId?.(), gateways.b.layer.sessions.newConnectionId?.());
  await gateways.close();
});

test('new features stay off while an older binlog node or gateway runs, and the status lists both', async () => {
  let binlogVersion = BASELINE;
  const binlogVersions = async () => [{ process: 'binlog node n:1', version: binlogVersion }];
  const gateways = await openTwoGateways({ binlogVersions });
  const { world, a, b } = gateways;
  const lease = { registeredTs: `${NO_TS}`, leaseUntil: `${MAX_TS}`, schemaVersion: 0, acknowledged: [] };
  await write(gateways, gatewayKey('old'), {
    gatewayId: 'old',
    serverId: 9,
    address: 'old:1',
    ways: BASELINE,
    ...lease,
  });
  await world.run(5000);
  assert.deepEqual(a.layer.upgrade?.upgradeBlockers, ['gateway old:1', 'binlog node n:1']);
  binlogVersion = NEWEST;
  await world.run(5000);
  assert.equal(versionOf(a), BASELINE);
  await write(gateways, gatewayKey('old'), undefined);
  await world.run(5000);
  assert.deepEqual([versionOf(a), versionOf(b), a.layer.upgrade?.upgradeBlockers], [NEWEST, NEWEST, []]);
  await gateways.close();
});

test('new features stay disabled in the cluster until the last SQL server with --hold-upgrade has stopped', async () => {
  const options = { holdsUpgrade: true };
  const gateways = await openTwoGateways(options);
  options.holdsUpgrade = false;
  const { world, a, b } = gateways;
  const c = await gateways.open('gateway-c');
  await world.settle(a.layer.close());
  await world.run(5000);
  assert.equal(await world.settle(c.layer.catalog.features.isActive('backup-jobs')), false);
  assert.deepEqual(c.layer.upgrade?.upgradeBlockers, ['--hold-upgrade on gateway gateway-b:4000']);
  await world.settle(b.layer.close());
  await world.run(5000);
  assert.equal(await world.settle(c.layer.catalog.features.isActive('backup-jobs')), true);
  await world.settle(c.layer.close());
});

test('a gateway refuses a cluster that is newer than itself', async () => {
  const gateways = await openTwoGateways();
  await write(gateways, featureRecordKey, { version: NEWEST + 1, lastServerId: 2 });
  await assert.rejects(gateways.open('gateway-c'), { name: 'ConfigError', message: /start a newer release/ });
  await gateways.close();
});

/** Registers a gateway of an earlier release with a lease of 10 seconds. */
async function renewOldGateway(gateways: TwoGateways, ways: number): Promise<void> {
  const ts = await gateways.world.settle(Promise.resolve(gateways.a.storage.currentTs()));
  const lease = {
    registeredTs: `${NO_TS}`,
    leaseUntil: `${ts + (10_000n << 18n)}`,
    schemaVersion: 0,
    acknowledged: [],
  };
  await write(gateways, gatewayKey('old'), { gatewayId: 'old', serverId: 9, address: 'old:1', ways, ...lease });
}

for (const [release, version] of [
  ['0.18.0', BASELINE - 1],
  ['0.19.0 that holds its upgrade', BASELINE],
] as const)
  test(`a process refuses a cluster with a gateway of ${release}, and raises its version once that was killed`, async () => {
    const gateways = await openTwoGateways();
    const { world, a, b } = gateways;
    for (const { layer } of [a, b]) await world.settle(layer.close());
    await write(gateways, featureRecordKey, { version: BASELINE - 1, lastServerId: 2 });
    const adopt = () => adoptBaselineVersion({ storage: a.storage, timers: world.machine('new').timers });
    const stored = async () =>
      world.settle(readStoredVersion(a.storage.snapshot(await world.settle(Promise.resolve(a.storage.currentTs())))));
    await renewOldGateway(gateways, version);
    const refused = assert.rejects(adopt(), {
      name: 'ConfigError',
      message: /0\.19\.0.*: gateway old:1\. Either stop/,
    });
    await world.run(3000);
    await renewOldGateway(gateways, version);
    await world.settle(refused);
    assert.equal(await stored(), BASELINE - 1);

    const startedMs = world.queue.nowMs;
    await world.settle(adopt());
    assert.ok(world.queue.nowMs - startedMs > 9000, 'the process waits for the end of the lease');
    assert.equal(await stored(), BASELINE);
  });
