/**
 * Tests values that each fill a message. Shoal's client reads them one at a time, while TiKV clients get everything
 * they requested at once.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, keyOf } from '../../../base/index.ts';
import { kvrpcpb, tikvpb } from '../../../base/rpc/index.ts';
import { epochToProto, peerToProto } from '../../../pd/rpc/index.ts';
import { openNetworkedCluster } from './network.ts';

const MIB = 1 << 20;
const KEYS = [...'abc'].map(keyOf);
const SOON = { timeoutMs: 10_000 };

test('a read of large values returns a partial page if it asks for one page, and otherwise everything at once', async (context) => {
  const { storage, nodes } = await openNetworkedCluster(context, 1);
  const { node, channel } = nodes[0]!;
  for (const [at, key] of KEYS.entries()) {
    const txn = storage.begin(await storage.currentTs(), { mode: 'optimistic', maxMemoryBytes: 8 * MIB });
    txn.put(key, Buffer.alloc(5 * MIB, at));
    await txn.commit();
  }
  const snapshot = storage.snapshot(await storage.currentTs());
  const found = await snapshot.batchGet([...KEYS, keyOf('x')]);
  assert.deepEqual([...found.keys()].sort(), KEYS);
  for (const [at, key] of KEYS.entries()) assert.equal(found.get(key)?.[5 * MIB - 1], at);
  for (const reverse of [false, true]) {
    const scanner = snapshot.scan({ start: '' as Key }, { reverse });
    const scanned: Key[] = [];
    for (let page = await scanner.next(100); page.length > 0; page = await scanner.next(100))
      scanned.push(...page.map(({ key }) => key));
    assert.deepEqual(scanned, reverse ? KEYS.toReversed() : KEYS);
  }

  const region = node.store.regionOf(keyOf('a'))!;
  const to = kvrpcpb.Context.create({
    regionId: BigInt(region.regionId),
    regionEpoch: epochToProto(region.epoch),
    peer: peerToProto(region.peer),
  });
  const rpc = channel.client(tikvpb.TikvDefinition);
  const keys = KEYS.map((key) => Buffer.from(key));
  const batch = kvrpcpb.BatchGetRequest.create({ context: to, keys, version: snapshot.ts });
  const scan = kvrpcpb.ScanRequest.create({ context: to, limit: 10, version: snapshot.ts });
  const lengths = ({ pairs }: { readonly pairs: readonly kvrpcpb.KvPair[] }): number[] =>
    pairs.map(({ value }) => value.length);
  const cut = await rpc.kvBatchGet({ ...batch, singlePage: true }, SOON);
  assert.deepEqual([lengths(cut), cut.unread], [[5 * MIB], 2]);
  assert.deepEqual(lengths(await rpc.kvScan({ ...scan, singlePage: true }, SOON)), [5 * MIB]);
  for (const reply of [await rpc.kvBatchGet(batch, SOON), await rpc.kvScan(scan, SOON)])
    assert.deepEqual(lengths(reply), [5 * MIB, 5 * MIB, 5 * MIB]);
});
