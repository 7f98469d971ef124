/** The PD leadership moves to the node whose clients make most requests. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoreId } from '../../../base/index.ts';
import { ReplicatedPd } from '../../../pd/replica/replicated-pd.ts';
import type { Message } from '../../../raft/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { anActivity, aPeer, aRegion, aStore } from '../support/fixtures.ts';

const FIGURES = {
  capacityBytes: 0,
  availableBytes: 0,
  usedBytes: 0,
  regionCount: 1,
  leaderCount: 0,
  sendingSnapshots: 0,
  receivingSnapshots: 0,
  isBusy: false,
};

test('PD leadership moves to the node that clients use, at most once in 30 s, and stays when they go idle', async () => {
  const world = new SimulatedWorld(1);
  const members = [1, 2, 3].map((id) => ({ memberId: id, name: `pd${id}`, address: aStore(id).address }));
  const group: ReplicatedPd[] = [];
  for (const { name, address } of members) {
    const send = (messages: readonly Message[]): void => {
      for (const one of messages) world.queue.schedule(1, () => group[one.to - 1]?.receive([one], address));
    };
    const options = { env: world.machine(name), directory: '/pd', name, connect: () => ({ send }) };
    group.push(await world.settle(ReplicatedPd.open({ ...options, beginning: { kind: 'group', members } })));
  }
  const leader = (): number => group.findIndex(({ placementDriver: driver }) => driver !== undefined) + 1;
  const driver = () => group[leader() - 1]?.placementDriver ?? assert.fail('a member leads');
  await world.run(5000);
  const region = aRegion({ id: 10, peers: [aPeer(11, 1)] });
  await world.settle(driver().bootstrap(aStore(1), region));
  for (const id of [2, 3]) await world.settle(driver().putStore(aStore(id)));
  const busy = { activeSeconds: 10, gatewayRequests: 1000, demand: new Map([[region.regionId, 1000]]) };
  const leaderAfter = async (reports: number, clientsOn: number): Promise<number> => {
    for (let n = 0; n < reports; n++) {
      for (const id of [1, 2, 3])
        driver().storeHeartbeat({
          ...FIGURES,
          storeId: id as StoreId,
          activity: anActivity(id === clientsOn ? busy : {}),
        });
      await world.run(10_000);
    }
    return leader();
  };
  const first = await leaderAfter(3, 0);
  const second = (first % 3) + 1;
  assert.equal(await leaderAfter(2, second), second);
  assert.equal(await leaderAfter(2, first), second);
  assert.equal(await leaderAfter(1, first), first);
  assert.equal(await leaderAfter(4, 0), first);
  assert.equal(await leaderAfter(2, second), second);
});
