/** Tests bulk writes in a cluster, which are ingested through Raft. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type IndexId, type Key, type KvPair, keyOf, NO_TS, type StoreId, type TableId } from '../../../base/index.ts';
import { indexRange } from '../../../engine/index.ts';
import type { ReadOptions, Storage } from '../../../tikv-lite/index.ts';
import { StoreKvService } from '../../../tikv-lite/txn/store-kv-service.ts';
import { bytes, text } from './cluster.ts';
import { Stores } from './stores.ts';

const PAIRS: readonly KvPair[] = Array.from({ length: 400 }, (_, i) => ({
  key: keyOf(`k${String(i).padStart(3, '0')}`),
  value: bytes(`${i}`),
}));

async function ingest(storage: Storage, pairs: readonly KvPair[], areUnique = true): Promise<readonly Key[]> {
  const bulk = storage.beginBulkWrite(await storage.currentTs());
  const rejected: Key[] = [];
  for (let at = 0; at < pairs.length; at += 40)
    rejected.push(...(await bulk.write(pairs.slice(at, at + 40), areUnique)));
  await bulk.commit();
  return rejected;
}

async function readAll(stores: Stores, storage: Storage, reads?: ReadOptions): Promise<readonly unknown[]> {
  const snapshot = storage.snapshot(await stores.now(storage), reads);
  if (reads?.isStale === true) await stores.world.run(3000);
  const found = await stores.world.settle(Promise.resolve(snapshot.batchGet(PAIRS.map(({ key }) => key))));
  return PAIRS.map(({ key }) => text(found.get(key)));
}

test('bulk ingestion succeeds despite lost and repeated requests, a split, a leader transfer and a crash', async () => {
  const stores = await Stores.open({ seed: 5, stores: 3 });
  const { storage, wire } = stores.client();
  await stores.now(storage);
  Object.assign(wire.trouble, { requestLoss: 0.1, replyLoss: 0.2, duplication: 0.5 });
  const faults = [
    () => void stores.splitOnce(stores.regionAt('k100')!, 'k100'),
    () => void stores.transferOnce('k399', 2),
    () => void stores.splitOnce(stores.regionAt('k290')!, 'k290'),
    () => stores.crash(stores.cluster.leaderOf(stores.regionAt('k399')!)?.peer.storeId ?? (2 as StoreId)),
  ];
  wire.beforeCall = (method) => {
    if (method === 'ingest' && wire.calls.get('ingest')! % 2 === 0) faults.shift()?.();
  };
  assert.deepEqual(await stores.world.settle(ingest(storage, PAIRS), 300_000), []);
  assert.deepEqual([faults.length, wire.calls.get('prewrite')], [0, undefined]);
  Object.assign(wire.trouble, { requestLoss: 0, replyLoss: 0, duplication: 0 });
  for (const { storeId, isUp } of stores.cluster.nodes) if (!isUp) await stores.start(storeId);
  stores.followTimestamps();
  const expected = PAIRS.map(({ value }) => text(value));
  for (const reads of [undefined, { replicaRead: 'follower' }, { isStale: true }] as const)
    assert.deepEqual(await readAll(stores, storage, reads), expected);
  const history = { start: 'h' as Key, end: 'i' as Key };
  for (const node of stores.cluster.nodes) assert.deepEqual(node.contents(history), [], 'no key has a second version');
});

test('ingestion falls back to a transaction on TiKV', async () => {
  const stores = await Stores.open({ seed: 5, stores: 1 });
  const { storage, wire } = stores.client(stores.pd, { isTikv: true });
  await stores.world.settle(ingest(storage, PAIRS.slice(0, 3), false));
  assert.deepEqual([wire.calls.get('ingest'), wire.calls.get('prewrite')], [undefined, 1]);
});

test('a transaction that lost its lock on an unused unique key does not overwrite a bulk-loaded entry', async () => {
  const stores = await Stores.open({ seed: 5, stores: 3 });
  const { storage } = stores.client();
  const key = `${indexRange(7 as TableId, 1 as IndexId).start}u` as Key;
  const writer = await stores.begin(storage);
  await stores.world.settle(
    Promise.resolve(writer.lockKeys([key], { forUpdateTs: writer.startTs, waitTimeoutMs: 0, shouldNotExist: true })),
  );
  writer.put(key, bytes('new row'));
  const pairs = [{ key, value: bytes('old row') }];
  assert.deepEqual(await stores.world.settle(ingest(storage, pairs)), [key]);
  stores.crash((await stores.leaderAt('a')).peer.storeId);
  assert.deepEqual(await stores.world.settle(ingest(storage, pairs)), []);
  await assert.rejects(stores.world.settle(Promise.resolve(writer.commit())), { kind: 'aborted' });
});

test('a store rejects bulk ingestion at a timestamp below its GC safe point', async () => {
  const stores = await Stores.open({ seed: 5, stores: 1 });
  const safePoint = await stores.now(stores.client().storage);
  const { regionId, epoch, peer } = await stores.leaderAt('a');
  const { store } = stores.cluster.node(1);
  const service = new StoreKvService(store, stores.host(peer.storeId), undefined, undefined, () => safePoint);
  const request = { pairs: PAIRS.slice(0, 1), asOf: NO_TS, areDistinct: false };
  assert.deepEqual(await stores.world.settle(service.handle({ regionId, epoch, peer }, 'ingest', [request])), ['k000']);
});
