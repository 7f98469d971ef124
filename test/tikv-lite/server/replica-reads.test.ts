/** Tests the RPCs through which TiKV clients learn up to which point a replica may be read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, keyToBytes, type Ts } from '../../../base/index.ts';
import { kvrpcpb, tikvpb } from '../../../base/rpc/index.ts';
import { contextToProto } from '../../../tikv-lite/server/convert/basics.ts';
import { openNetworkedCluster } from './network.ts';

const TIMEOUT = { timeoutMs: 5000 };
const EVERYTHING = { startKey: new Uint8Array(0), endKey: new Uint8Array(0) };

test('a store serves read index, leader check, safe ts and stale read requests over gRPC', {
  timeout: 30_000,
}, async (context) => {
  const { storage, stores, nodes } = await openNetworkedCluster(context, 1);
  const [first] = nodes;
  assert.ok(first !== undefined);
  const txn = storage.begin(await storage.currentTs(), { mode: 'optimistic', maxMemoryBytes: 1 << 20 });
  txn.put(keyOf('a'), Buffer.from('1'));
  await txn.commit();
  const [region] = first.node.store.regions;
  assert.ok(region !== undefined);
  const { regionId, epoch, peer, term, appliedIndex } = region;
  const client = first.channel.client(tikvpb.TikvDefinition);
  const ts = (await storage.currentTs()) as Ts;

  const about = contextToProto({ regionId, epoch, peer });
  const { readIndex } = await client.readIndex({ context: about, startTs: ts, ranges: [] }, TIMEOUT);
  assert.ok(readIndex >= BigInt(appliedIndex));

  const info = {
    regionId: BigInt(regionId),
    peerId: BigInt(peer.peerId),
    term: BigInt(term),
    regionEpoch: about.regionEpoch,
  };
  const wrong: kvrpcpb.LeaderInfo[] = [
    { ...info, term: info.term + 1n },
    { ...info, peerId: info.peerId + 1n },
    { ...info, regionId: 999n },
  ];
  assert.deepEqual(
    await client.checkLeader(kvrpcpb.CheckLeaderRequest.create({ regions: [info, ...wrong], ts }), TIMEOUT),
    {
      hasStaleReads: true,
      listId: '',
      refused: [],
      regions: [info.regionId],
      ts,
    },
  );

  let safeTs = 0n;
  while (safeTs < ts) ({ safeTs } = await client.getStoreSafeTS({ keyRange: EVERYTHING }, TIMEOUT));
  const free = await stores.call(peer.storeId, { regionId, epoch, peer }, 'lockFreeRanges', [ts]);
  assert.deepEqual(
    free.map(({ start, end }) => [start, end]),
    [['', undefined]],
  );
  const stale = contextToProto({ regionId, epoch, peer, staleRead: true });
  const read = await client.kvGet(
    { context: stale, key: keyToBytes(keyOf('a')), version: ts, needCommitTs: false },
    TIMEOUT,
  );
  assert.equal(Buffer.from(read.value).toString(), '1');
  const early = await client.kvGet(
    { context: stale, key: keyToBytes(keyOf('a')), version: ts + (1n << 40n), needCommitTs: false },
    TIMEOUT,
  );
  assert.ok((early.regionError?.dataIsNotReady?.safeTs ?? 0n) >= ts);
});
