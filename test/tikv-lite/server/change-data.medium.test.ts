/** Tests the CDC service over sockets, with Shoal's subscriber and with a raw cdcpb client. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { keyOf, NO_TS, type PeerId, prefixRange, type RegionId, realEnv, TemporaryFiles } from '../../../base/index.ts';
import { cdcpb, kvrpcpb } from '../../../base/rpc/index.ts';
import { localPdClient } from '../../../pd/index.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import { openGrpcFeed } from '../../../tikv-lite/server/index.ts';
import { Folding } from '../feed/folding.ts';
import { type NetworkedCluster, openNetworkedCluster } from './network.ts';

const NO_BYTES = new Uint8Array(0);
const { COMMITTED, INITIALIZED } = cdcpb.Event_LogType;

async function write(
  { storage }: NetworkedCluster,
  values: Readonly<Record<string, string | undefined>>,
): Promise<void> {
  const txn = storage.begin(await storage.currentTs(), { mode: 'optimistic', maxMemoryBytes: 1 << 24 });
  for (const [key, value] of Object.entries(values)) {
    if (value === undefined) txn.delete(keyOf(key), txn.nextWriteSequence());
    else txn.put(keyOf(key), Buffer.from(value), txn.nextWriteSequence());
  }
  await txn.commit();
}

test('a change feed over gRPC delivers the commits of a cluster and resumes after leader changes', {
  timeout: 60_000,
}, async (context) => {
  const cluster = await openNetworkedCluster(context, 3);
  const { storage, driver, nodes } = cluster;
  const { clock, timers } = realEnv;
  await write(cluster, { row1: 'a', row2: '' });
  const feed = openGrpcFeed({ pd: localPdClient(driver), clock, timers, storage });
  const folding = new Folding(feed);
  context.after(() => folding.subscription.close());
  await folding.subscription.waitForResolvedTs(await storage.currentTs());
  await write(cluster, { row1: 'b', row2: undefined, row3: 'c'.repeat(3 << 20) });
  await folding.subscription.waitForResolvedTs(await storage.currentTs());
  assert.equal(folding.failure, undefined);
  const last = folding.told.slice(2).sort((a, b) => (a.key < b.key ? -1 : 1));
  assert.deepEqual(
    last.map(({ value, oldValue, order }) => [value?.length, oldValue?.length, order]),
    [
      [1, 1, 1],
      [undefined, 0, 2],
      [3 << 20, undefined, 3],
    ],
  );

  // The subscriber's connections end, and it must resume.
  const led = nodes.filter(({ node }) => node.store.regions.some(({ isLeader }) => isLeader));
  for (const { node } of led) for (const { regionId } of node.store.regions) node.feeds.lostLeadership(regionId);
  await write(cluster, { row4: 'd' });
  await folding.subscription.waitForResolvedTs(await storage.currentTs());
  assert.equal(folding.told.length, 6);
});

test('a change feed over gRPC delivers a large transaction with values, old values and statement order', {
  timeout: 60_000,
}, async (context) => {
  const cluster = await openNetworkedCluster(context, 1);
  const { storage, driver } = cluster;
  const { clock, timers, disk } = realEnv;
  const directory = await mkdtemp(join(tmpdir(), 'shoal-feed-'));
  context.after(() => rm(directory, { recursive: true, force: true }));
  const files = new TemporaryFiles(disk, { directory, quotaBytes: 1 << 30 });
  const feed = openGrpcFeed({ pd: localPdClient(driver), clock, timers, storage });
  const folding = new Folding(feed, NO_TS, 'row', files);
  context.after(() => folding.subscription.close());
  await write(cluster, { row17: '', row18: 'old' });
  await folding.subscription.waitForResolvedTs(await storage.currentTs());
  const names = Array.from({ length: 5000 }, (_, i) => `row${i}`);
  await write(cluster, { ...Object.fromEntries(names.map((name) => [name, name])), row18: undefined });
  await folding.subscription.waitForResolvedTs(await storage.currentTs());
  assert.equal(files.createdCount, 0, 'the changes are read from the locks, so nothing is spilled');
  const told = new Map(folding.told.slice(2).map((change) => [change.key, change]));
  assert.equal(told.size, 5000);
  const parts = (name: string) => {
    const change = told.get(keyOf(name));
    return [change?.value && `${Buffer.from(change.value)}`, change?.oldValue?.length, change?.order];
  };
  assert.deepEqual(parts('row17'), ['row17', 0, 18]);
  assert.deepEqual(parts('row18'), [undefined, 3, 19]);
  assert.deepEqual(parts('row4999'), ['row4999', undefined, 5000]);
});

test('EventFeed serves a plain cdcpb client, and reports a wrong cluster, epoch or region', {
  timeout: 60_000,
}, async (context) => {
  const cluster = await openNetworkedCluster(context, 1);
  await write(cluster, { row1: 'a' });
  await write(cluster, { row1: 'b' });
  const { node, channel } = cluster.nodes[0]!;
  const [{ regionId, epoch }] = node.store.regions as [(typeof node.store.regions)[0]];
  const stream = channel.client(cdcpb.ChangeDataDefinition).eventFeed();
  const messages: cdcpb.ChangeDataEvent[] = [];
  let arrived = (): void => {};
  stream.onMessage((message) => {
    messages.push(message);
    arrived();
  });
  stream.onClose(() => undefined);
  const until = async (has: () => boolean): Promise<void> => {
    while (!has())
      await new Promise<void>((resolve) => {
        arrived = resolve;
      });
  };
  const request = cdcpb.ChangeDataRequest.create({
    header: { clusterId: cluster.driver.clusterId, ticdcVersion: '8.5.0' },
    regionId: BigInt(regionId),
    regionEpoch: { confVer: BigInt(epoch.confVer), version: BigInt(epoch.version) },
    checkpointTs: NO_TS,
    startKey: NO_BYTES,
    endKey: NO_BYTES,
    requestId: 7n,
    extraOp: kvrpcpb.ExtraOp.Noop,
    request: { $case: 'register', value: {} },
  });
  const errors = (): cdcpb.Error[] =>
    messages.flatMap(({ events }) => events.flatMap(({ event }) => (event?.$case === 'error' ? [event.value] : [])));
  const rows = (): cdcpb.Event_Row[] =>
    messages.flatMap(({ events }) =>
      events.flatMap(({ event }) => (event?.$case === 'entries' ? event.value.entries : [])),
    );

  stream.send(request);
  await until(() => rows().some(({ type }) => type === INITIALIZED));
  const committed = rows().filter(({ type, key }) => type === COMMITTED && Buffer.from(key).toString() === 'row1');
  assert.deepEqual(committed.map(({ value, oldValue }) => `${Buffer.from(value)}${oldValue.length}`).sort(), [
    'a0',
    'b0',
  ]);
  await until(() => messages.some(({ resolvedTs }) => resolvedTs?.requestId === 7n && resolvedTs.regions.length === 1));

  stream.send(request);
  await until(() => errors().length === 1);
  assert.equal(errors()[0]?.duplicateRequest?.regionId, BigInt(regionId));
  stream.send({ ...request, header: { clusterId: 5n, ticdcVersion: '' }, requestId: 8n });
  await until(() => errors().length === 2);
  assert.equal(errors()[1]?.clusterIdMismatch?.request, 5n);
  stream.send({ ...request, requestId: 9n, regionEpoch: { confVer: 1n, version: 999n } });
  await until(() => errors().length === 3);
  assert.equal(errors()[2]?.epochNotMatch?.currentRegions.length, 1);
  stream.send({ ...request, regionId: 12345n, requestId: 10n });
  await until(() => errors().length === 4);
  assert.equal(errors()[3]?.regionNotFound?.regionId, 12345n);
  stream.cancel();
});

test('a change feed over gRPC follows many scattered regions', { timeout: 60_000 }, async (context) => {
  const cluster = await openNetworkedCluster(context, 1);
  const { storage, driver, nodes } = cluster;
  await write(cluster, { other: 'a' });
  const keys = Array.from({ length: 40 }, (_, i) => `row${10 + i}`);
  await nodes[0]!.node.store.regions[0]!.admin.split(
    keys.map((key, i) => ({
      splitKey: regionKeyOf(keyOf(key)),
      newRegionId: (5000 + i) as RegionId,
      newPeerIds: [(6000 + i) as PeerId],
    })),
  );
  const feed = openGrpcFeed({ ...realEnv, pd: localPdClient(driver), storage });
  const followed = keys.filter((_, i) => i % 2 === 0);
  const ranges = followed.map((key) => prefixRange(keyOf(key)));
  const folding = new Folding({ subscribe: (request) => feed.subscribe({ ...request, ranges }) });
  context.after(() => folding.subscription.close());
  for (const value of ['a', 'b', 'c']) {
    await write(cluster, Object.fromEntries(keys.map((key) => [key, value])));
    await folding.subscription.waitForResolvedTs(await storage.currentTs());
    assert.deepEqual(folding.contents(), Object.fromEntries(followed.map((key) => [key, value])));
  }
});
