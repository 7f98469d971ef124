/** Tests that the delta encodings of region lists are lossless, and that idle regions add no bytes. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type PeerId, type RegionId, SeededRandom, type Ts } from '../../../base/index.ts';
import { cdcpb, kvrpcpb } from '../../../base/rpc/index.ts';
import type { FeedEvent } from '../../../tikv-lite/feed/region-feed.ts';
import { feedEventsToProto } from '../../../tikv-lite/server/convert/feed-events.ts';
import { LeaderCheckReceiver, LeaderCheckSender } from '../../../tikv-lite/server/leader-check-deltas.ts';
import { ResolvedTsDeltas } from '../../../tikv-lite/server/resolved-ts-deltas.ts';
import type { LeaderClaim } from '../../../tikv-lite/txn/leader-check.ts';

const ids = (count: number): number[] => Array.from({ length: count }, (_, i) => 10 + i);

function claimOf(id: number, round: number, vary = (): number => 0): LeaderClaim {
  return {
    regionId: id as RegionId,
    leader: (1 + vary()) as PeerId,
    term: 6 + vary(),
    epoch: { version: 1 + vary(), confVer: 1 + vary() },
    readState: vary() > 0 ? undefined : { appliedIndex: 9 + vary(), safeTs: BigInt(round + vary()) as Ts },
  };
}

test('a feed batch is one message, whose size is the same with 20 and 2,000 idle regions', () => {
  const nameOf = (id: number) => ({ wireId: 1n, regionId: id as RegionId, withOldValues: true });
  const [few, many] = [20, 2000].map((count) => {
    const events: FeedEvent[] = [
      { kind: 'initialized', requestId: 1 },
      { kind: 'resolved', requestIds: [1], ts: 7n as Ts },
      { kind: 'resolved', requestIds: ids(count), ts: 5n as Ts },
    ];
    assert.equal([...feedEventsToProto(events, nameOf)].length, 3, "other subscribers get TiKV's messages");
    const deltas = new ResolvedTsDeltas();
    assert.equal([...feedEventsToProto(events, nameOf, deltas)].length, 1);
    return [...feedEventsToProto(events, nameOf, deltas)].map(
      (one) => cdcpb.ChangeDataEvent.encode(one).finish().length,
    );
  });
  assert.deepEqual(few, many);
});

test('a subscriber restores random lists of resolved regions', () => {
  const random = new SeededRandom(1);
  const [store, subscriber] = [new ResolvedTsDeltas(), new ResolvedTsDeltas()];
  for (let round = 0; round < 300; round++) {
    const offset = 20 * random.below(7);
    const regions = ids(12 + random.below(20)).flatMap((id) => (random.below(10) === 0 ? [] : [BigInt(offset + id)]));
    const restored = subscriber.decode(store.encode({ regions, ts: 1n, requestId: 1n, baseList: 0 }));
    assert.deepEqual(new Set(restored.regions), new Set(regions));
  }
});

test('a repeated CheckLeader call has the same size with 20 and 2,000 idle regions', async () => {
  const sizes: number[] = [];
  for (const count of [20, 2000]) {
    const sender = new LeaderCheckSender();
    const receiver = new LeaderCheckReceiver((all) => ({
      agreed: all.map((one) => one.regionId),
      hasStaleReads: false,
    }));
    for (const round of [1, 2]) {
      const claims = ids(count).map((id) => claimOf(id, round));
      const { agreed } = await sender.check(claims, async (request) => {
        const response = receiver.respond(request);
        const requestBytes = kvrpcpb.CheckLeaderRequest.encode(request).finish().length;
        sizes.push(requestBytes + kvrpcpb.CheckLeaderResponse.encode(response).finish().length);
        return response;
      });
      assert.equal(agreed.length, count);
    }
  }
  assert.deepEqual([sizes.length, sizes[3]], [4, sizes[1]]);
});

test('CheckLeader restores random claims across restarts, lost responses and older receivers', async () => {
  const random = new SeededRandom(2);
  const vary = (): number => (random.below(60) === 0 ? 1 : 0);
  let received: readonly LeaderClaim[] = [];
  let agreed: RegionId[] = [];
  const start = () =>
    new LeaderCheckReceiver((claims) => {
      received = [...claims].sort((a, b) => a.regionId - b.regionId);
      agreed = received.map(({ regionId }) => regionId).filter(() => vary() === 0);
      return { agreed, hasStaleReads: false };
    });
  const sender = new LeaderCheckSender();
  let receiver = start();
  for (let round = 1; round < 150; round++) {
    const fault = ['restart', 'loss', 'older'][random.below(15)];
    if (fault === 'restart') receiver = start();
    const claims = ids(14 + random.below(16)).map((id) => claimOf(id, round, vary));
    const reply = sender.check(claims, async (request) => {
      const response = receiver.respond(fault === 'older' ? { ...request, keepsList: false } : request);
      if (fault === 'loss') throw new Error('the response is lost');
      return response;
    });
    if (fault === 'loss') await assert.rejects(reply, /lost/);
    else assert.deepEqual([(await reply).agreed, received], [agreed, claims]);
  }
});
