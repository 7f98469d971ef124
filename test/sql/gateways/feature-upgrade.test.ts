/** Gateways activate a feature version when all processes support it and none holds the upgrade. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  BASELINE_FEATURE_VERSION as BASELINE,
  type Key,
  type Logger,
  MAX_TS,
  NEWEST_FEATURE_VERSION as NEWEST,
  NO_TS,
} from '../../../base/index.ts';
import {
  featureRecordKey,
  refuseRetiredGateways,
  serverIdCounterKey,
} from '../../../sql/coordination/membership/feature-record.ts';
import { gatewayKey } from '../../../sql/coordination/membership/gateway-records.ts';
import { inTransaction } from '../../../sql/index.ts';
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
  await write(gateways, gatewayKey('old'), { gatewayId: 'old', serverId: 9, address: 'old:1', ways: 17, ...lease });
  await world.run(5000);
  assert.deepEqual(a.layer.upgrade?.upgradeBlockers, ['gateway old:1', 'binlog node n:1']);
  binlogVersion = NEWEST;
  await world.run(5000);
  assert.equal(versionOf(a), BASELINE);
  assert.equal(parseCounter(await counter(gateways)), 2n);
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
  assert.equal(await world.settle(c.layer.catalog.features.isActive('tagged-gtids')), false);
  assert.deepEqual(c.layer.upgrade?.upgradeBlockers, ['--hold-upgrade on gateway gateway-b:4000']);
  await world.settle(b.layer.close());
  await world.run(5000);
  assert.equal(await world.settle(c.layer.catalog.features.isActive('tagged-gtids')), true);
  await world.settle(c.layer.close());
});

test('a gateway refuses a cluster that is newer than itself', async () => {
  const gateways = await openTwoGateways();
  await write(gateways, featureRecordKey, { version: NEWEST + 1, lastServerId: 2 });
  await assert.rejects(gateways.open('gateway-c'), { name: 'ConfigError', message: /start a newer release/ });
  await gateways.close();
});

/** Registers a gateway of release 0.7.0 with a lease of 10 seconds. */
async function renewRetiredGateway(gateways: TwoGateways): Promise<void> {
  const ts = await gateways.world.settle(Promise.resolve(gateways.a.storage.currentTs()));
  const lease = {
    registeredTs: `${NO_TS}`,
    leaseUntil: `${ts + (10_000n << 18n)}`,
    schemaVersion: 0,
    acknowledged: [],
  };
  await write(gateways, gatewayKey('old'), { gatewayId: 'old', serverId: 9, address: 'old:1', ways: 16, ...lease });
}

test('a gateway refuses to start beside one from before 0.8.0, but starts once that one was killed', async () => {
  const errors: unknown[] = [];
  const logger = { error: (line: unknown) => errors.push(line), warn() {}, info() {} } as unknown as Logger;
  const gateways = await openTwoGateways({ holdsUpgrade: true, logger });
  const { world, a } = gateways;
  const message = /before Shoal 0\.8\.0 .*\(gateway old:1\); either stop every process .* 0\.8\.0 to 0\.18\.0 first/;
  await renewRetiredGateway(gateways);
  const refused = assert.rejects(refuseRetiredGateways(world.machine('gateway-c'), a.storage), { message });
  await world.run(3000);
  await renewRetiredGateway(gateways);
  await world.settle(refused);
  assert.equal(errors.length, 2, 'each running gateway reports it once');
  assert.match(String(errors[0]), message);

  const startedMs = world.queue.nowMs;
  const c = await gateways.open('gateway-c');
  assert.ok(world.queue.nowMs - startedMs > 9000, 'the gateway waits for the end of the lease');
  assert.equal(versionOf(c), BASELINE);
  await world.settle(c.layer.close());
  await gateways.close();
});
