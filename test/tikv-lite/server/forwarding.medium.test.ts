/** Tests that a client reaches a store through another one while that store refuses the client's own connections. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, pause, realEnv } from '../../../base/index.ts';
import { RpcError, tikvpb } from '../../../base/rpc/index.ts';
import { localPdClient } from '../../../pd/index.ts';
import { openClusterStorage } from '../../../tikv-lite/index.ts';
import { GrpcStoreClient } from '../../../tikv-lite/server/index.ts';
import { openNetworkedCluster } from './network.ts';

const { clock, timers, random } = realEnv;

test('calls to an unreachable store go through another store until the direct connection works again', {
  timeout: 60_000,
}, async (context) => {
  const { driver, nodes } = await openNetworkedCluster(context, 2);
  const [leader, follower] = nodes;
  assert.ok(leader?.server.guard !== undefined && follower !== undefined);
  while (follower.node.store.regions[0]?.peer.role !== 'voter') await pause(timers, 20);
  // This client names no cluster, unlike the stores, so the leader can cut off the client alone.
  const cut = context.mock.method(leader.server.guard, 'checkCall', (call: { header(name: string): unknown }) =>
    call.header('shoal-cluster-id') === undefined ? new RpcError('unavailable', 'cut off') : undefined,
  );
  const pd = localPdClient(driver);
  const stores = new GrpcStoreClient({ pd: { getStore: (storeId) => pd.getStore(storeId) }, clock, timers });
  const storage = openClusterStorage({ pd, stores, clock, timers, random });
  const read = async (): Promise<string> => Buffer.from((await storage.getLatest(keyOf('k'))) ?? []).toString();
  const isCutOff = (): boolean => stores.links().get(leader.node.storeId)?.isRefusing === true;
  try {
    const transaction = storage.begin(await storage.currentTs(), { mode: 'optimistic', maxMemoryBytes: 1 << 20 });
    transaction.put(keyOf('k'), Buffer.from('v'));
    await transaction.commit();
    assert.equal(await read(), 'v');
    assert.ok(isCutOff() && leader.node.store.regions[0]?.isLeader);

    cut.mock.restore();
    while (isCutOff()) assert.equal(await read(), 'v');
    assert.equal(await read(), 'v');
  } finally {
    await storage.close();
    await stores.close();
  }

  const stream = follower.channel.client(tikvpb.TikvDefinition).batchCommands({ 'tikv-forwarded-host': 'no-store' });
  stream.onMessage(() => undefined);
  const error = await new Promise<RpcError | undefined>((resolve) => stream.onClose(resolve));
  assert.match(error?.message ?? '', /the cluster has no store there/);
});
