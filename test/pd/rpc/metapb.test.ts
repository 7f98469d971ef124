/** Tests that regions and stores are unchanged by a protobuf round trip. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, type PeerId, type RegionId, type StoreId } from '../../../base/index.ts';
import { metapb, pdpb } from '../../../base/rpc/index.ts';
import type { Region, StoreDescriptor, StoreHeartbeat } from '../../../pd/index.ts';
import { storeHeartbeatFromProto, storeHeartbeatToProto } from '../../../pd/rpc/convert-heartbeat.ts';
import { regionFromProto, regionToProto, storeFromProto, storeToProto } from '../../../pd/rpc/index.ts';

const region: Region = {
  regionId: 7 as RegionId,
  range: { start: keyOf('a'), end: undefined },
  epoch: { confVer: 2, version: 5 },
  peers: [
    { peerId: 8 as PeerId, storeId: 1 as StoreId, role: 'voter' },
    { peerId: 9 as PeerId, storeId: 2 as StoreId, role: 'demoting-voter' },
  ],
};

test('a region without an end key round-trips through protobuf', () => {
  const bytes = metapb.Region.encode(regionToProto(region)).finish();
  assert.deepEqual(regionFromProto(metapb.Region.decode(bytes)), region);
});

test('a store with labels round-trips through protobuf', () => {
  const store: StoreDescriptor = {
    storeId: 3 as StoreId,
    address: 'host:20160',
    statusAddress: 'host:20180',
    state: 'offline',
    version: '8.5.0',
    labels: [{ key: 'zone', value: 'a' }],
    startedAtMs: 1_700_000_000_000,
    lastHeartbeatMs: 1_700_000_123_456,
  };
  const bytes = metapb.Store.encode(storeToProto(store)).finish();
  assert.deepEqual(storeFromProto(metapb.Store.decode(bytes)), store);
});

test('a store heartbeat round-trips through protobuf, with and without traffic statistics', () => {
  const total = {
    bytesRead: 5000,
    keysRead: 70,
    readRequests: 60,
    bytesWritten: 900,
    keysWritten: 30,
    writeRequests: 20,
  };
  const heartbeat: StoreHeartbeat = {
    storeId: 3 as StoreId,
    capacityBytes: 2 ** 40,
    availableBytes: 2 ** 39,
    usedBytes: 1000,
    regionCount: 12,
    leaderCount: 0,
    sendingSnapshots: 1,
    receivingSnapshots: 2,
    isBusy: true,
    slowScore: 7,
    troubles: [
      { kind: 'disk-full', reason: 'only 10 bytes are free' },
      { kind: 'diverged', reason: 'the hashes differ', replicas: [{ regionId: 7 as RegionId, peerId: 8 as PeerId }] },
    ],
    syncMs: 1.5,
    storesWithoutPd: [4 as StoreId],
    flow: { intervalMs: 10_000, total, regions: [{ regionId: 7 as RegionId, ...total }] },
  };
  const decoded = (one: StoreHeartbeat): StoreHeartbeat =>
    storeHeartbeatFromProto(pdpb.StoreStats.decode(pdpb.StoreStats.encode(storeHeartbeatToProto(one)).finish()));
  assert.deepEqual(decoded(heartbeat), heartbeat);
  assert.equal(decoded({ ...heartbeat, flow: undefined }).flow, undefined, 'an earlier version');
});
