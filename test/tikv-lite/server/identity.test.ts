/** Tests that a store refuses the calls that are meant for another cluster or another store. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Logger, realEnv } from '../../../base/index.ts';
import {
  cdcpb,
  GrpcChannel,
  IdentityGuard,
  kvrpcpb,
  type MessageStream,
  type RpcIdentity,
  tikvpb,
} from '../../../base/rpc/index.ts';
import { INTERNAL_METHODS } from '../../../tikv-lite/server/index.ts';
import { openNetworkedCluster } from './network.ts';

const { clock, timers } = realEnv;
const CALL = { timeoutMs: 20_000 };
const MISMATCH = { code: 'failed-precondition', message: /mismatch cluster id/ };

/** Resolves if the stream ends normally, and rejects with its error otherwise. */
function outcomeOf(stream: MessageStream<unknown, never>): Promise<void> {
  stream.onMessage(() => undefined);
  stream.end();
  return new Promise((resolve, reject) => stream.onClose((error) => (error === undefined ? resolve() : reject(error))));
}

test('a store rejects RPCs that are addressed to another cluster id or store id', async (context) => {
  const { driver, nodes } = await openNetworkedCluster(context, 1);
  const { address, node } = nodes[0] ?? assert.fail('there is a store');
  const { clusterId } = driver;
  const channelFor = (expects?: RpcIdentity): GrpcChannel => {
    const channel = new GrpcChannel({ address, clock, expects });
    context.after(() => channel.close());
    return channel;
  };
  const raft = (channel: GrpcChannel) => outcomeOf(channel.directCall(tikvpb.TikvDefinition, 'batchRaft', timers));

  const foreign = channelFor({ clusterId: clusterId + 1n, storeId: node.storeId });
  const tikv = foreign.client(tikvpb.TikvDefinition);
  await assert.rejects(raft(foreign), MISMATCH);
  await assert.rejects(outcomeOf(foreign.directCall(tikvpb.TikvDefinition, 'batchCommands', timers)), MISMATCH);
  await assert.rejects(tikv.snapshot(CALL).response, MISMATCH);
  await assert.rejects(tikv.checkLeader(kvrpcpb.CheckLeaderRequest.create(), CALL), MISMATCH);
  await assert.rejects(outcomeOf(foreign.client(cdcpb.ChangeDataDefinition).eventFeed()), MISMATCH);

  await assert.rejects(raft(channelFor({ clusterId, storeId: node.storeId + 1 })), /this is store \d+, not \d+/);
  await raft(channelFor({ clusterId, storeId: node.storeId }));
  const earlierVersion = channelFor();
  await raft(earlierVersion);

  // TiKV's clients name their cluster in the context of each request.
  const get = kvrpcpb.GetRequest.create({ context: { clusterId: clusterId + 1n } });
  const client = earlierVersion.client(tikvpb.TikvDefinition);
  await assert.rejects(client.kvGet(get, CALL), MISMATCH);
  const batch = client.batchCommands();
  batch.send({ requests: [{ cmd: { $case: 'get', value: get } }], requestIds: [1n], clientSendTimeNs: 0n });
  await assert.rejects(outcomeOf(batch), MISMATCH);
});

test('cluster id mismatches are logged at a limited rate, and internal RPCs can require the id', () => {
  const logged: unknown[] = [];
  const logger = { warn: (details: unknown) => logged.push(details) } as unknown as Logger;
  const isRequired = (path: string): boolean => INTERNAL_METHODS.has(path);
  const guard = new IdentityGuard({ own: () => ({ clusterId: 7n }), isRequired, clock, logger });
  assert.equal(guard.checkClusterId(8n, 'old:1')?.code, 'failed-precondition');
  const withoutId = { peer: 'old:2', header: () => undefined };
  assert.equal(guard.checkCall(withoutId, '/tikvpb.Tikv/BatchRaft')?.code, 'failed-precondition');
  assert.equal(guard.checkCall(withoutId, '/tikvpb.Tikv/BatchCommands'), undefined);
  assert.deepEqual(logged, [{ peer: 'old:1', clusterId: '7', peerCluster: '8' }]);
});
