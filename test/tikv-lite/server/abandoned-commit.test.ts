/** An async commit is acknowledged once its locks exist, so it must survive the death of its client. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf } from '../../../base/index.ts';
import { kvrpcpb, tikvpb } from '../../../base/rpc/index.ts';
import { contextToProto } from '../../../tikv-lite/server/convert/basics.ts';
import { txnStatusFromProto } from '../../../tikv-lite/server/convert/txn-status.ts';
import { openNetworkedCluster } from './network.ts';

const LIMITS = { timeoutMs: 10_000 };

test('a remote reader completes the async commit of a dead client instead of rolling it back', async (context) => {
  const { nodes, storage } = await openNetworkedCluster(context, 1);
  const { channel, node } = nodes[0]!;
  const service = channel.client(tikvpb.TikvDefinition);
  const { regionId, epoch, peer } = node.store.regionOf(keyOf('a'))!;
  const target = contextToProto({ regionId, epoch, peer });
  const [primary, secondary] = [Buffer.from('a'), Buffer.from('b')];
  const lockTs = await storage.currentTs();
  const prewrite = kvrpcpb.PrewriteRequest.create({
    context: target,
    mutations: [primary, secondary].map((key) => kvrpcpb.Mutation.create({ op: kvrpcpb.Op.Put, key, value: key })),
    primaryLock: primary,
    startVersion: lockTs,
    lockTtl: 3_600_000n,
    useAsyncCommit: true,
    secondaries: [secondary],
  });
  assert.ok((await service.kvPrewrite(prewrite, LIMITS)).minCommitTs > lockTs);
  node.host.watchClients((startTs) => startTs === lockTs);
  const check = kvrpcpb.CheckTxnStatusRequest.create({ context: target, primaryKey: primary, lockTs });
  const status = await service.kvCheckTxnStatus(check, LIMITS);

  const snapshot = storage.snapshot(await storage.currentTs());
  for (const key of ['b', 'a']) assert.equal(String(Buffer.from((await snapshot.get(keyOf(key))) ?? [])), key);
  assert.ok(status.lockTtl > 0n, 'older gateways take a TTL of 0 for a rollback');
  const fromOlderStore = { ...status, lockTtl: 0n };
  assert.equal(txnStatusFromProto(fromOlderStore, keyOf('a'), lockTs).kind, 'alive');
});
