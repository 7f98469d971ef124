/** Tests a client that connected while PD had one member. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { GrpcServer, pdpb, RpcError } from '../../../base/rpc/index.ts';
import { LeaderFinder } from '../../../pd/rpc/leader-finder.ts';
import { eventually } from '../../upgrade/followers.ts';

/** Returns a client of the first member. The second member has joined since it connected. */
async function grownGroup(context: TestContext) {
  const state = { size: 1, leader: 0, skippedMs: 0 };
  const members: pdpb.Member[] = [];
  const servers = [new GrpcServer(), new GrpcServer()] as const;
  for (const [at, server] of servers.entries()) {
    const memberId = BigInt(at + 1);
    server.add(pdpb.PDDefinition, {
      getMembers: () =>
        pdpb.GetMembersResponse.create({
          header: { clusterId: 7n },
          members: members.slice(0, state.size),
          leader: members[state.leader],
          memberId,
        }),
      allocID: () => {
        if (state.leader !== at) throw new RpcError('unavailable', 'not leader');
        return pdpb.AllocIDResponse.create({ id: memberId });
      },
    });
    const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
    members.push(pdpb.Member.create({ memberId, clientUrls: [`127.0.0.1:${port}`] }));
    context.after(() => server.close());
  }
  const clock = { ...realEnv.clock, monotonicMs: () => realEnv.clock.monotonicMs() + state.skippedMs };
  const finder = await LeaderFinder.connect({ ...realEnv, clock, endpoints: members[0]?.clientUrls ?? [] });
  context.after(() => finder.close());
  state.size = 2;
  const servedBy = async (): Promise<bigint> =>
    (await finder.call((pd, options) => pd.allocID(pdpb.AllocIDRequest.create(), options), 10_000)).id;
  return { state, servers, finder, servedBy };
}

test('a client request reaches a new PD leader that joined after the client connected', async (context) => {
  const { state, servedBy } = await grownGroup(context);
  state.leader = 1;
  assert.equal(await servedBy(), 2n);
});

test('an active client discovers new PD members and keeps working when the first one stops', async (context) => {
  const { state, servers, finder, servedBy } = await grownGroup(context);
  state.skippedMs = 5000;
  await servedBy();
  await eventually(async () => assert.ok(finder.hasMultipleMembers));
  await servers[0].close();
  state.leader = 1;
  assert.equal(await servedBy(), 2n);
});
