/** Tests PD leader failover: how quickly another member takes over, and that there are never two leaders. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Timers } from '../../../base/index.ts';
import type { MemberHealthReport } from '../../../pd/replica/member-health.ts';
import { openMember } from '../../../pd/replica/open-member.ts';
import { Replica } from '../../../pd/replica/replica.ts';
import type { FailureDetector, Message } from '../../../raft/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

const MEMBERS = [1, 2, 3].map((memberId) => ({ memberId, name: `pd${memberId}`, address: `pd${memberId}:2379` }));

/** Three members. */
async function start(seed: number, failureDetector?: FailureDetector<number>) {
  const world = new SimulatedWorld(seed);
  const machines = MEMBERS.map(({ name }) => world.machine(name));
  const replicas: Replica[] = [];
  const lost = new Set<number>();
  const network = { latencyMs: 2 };
  const counts = { messages: 0, timers: 0 };
  for (const { memberId, name } of MEMBERS) {
    const env = machines[memberId - 1]!;
    await world.settle(env.disk.makeDirectory('/pd'));
    const opened = await world.settle(openMember(env, '/pd', name, { kind: 'group', members: MEMBERS }));
    const send = (messages: readonly Message[], health: MemberHealthReport): void => {
      counts.messages += messages.length;
      for (const message of messages) {
        if (lost.has(memberId) || lost.has(message.to)) continue;
        const { events } = machines[message.to - 1]!;
        (events.isFrozen ? events : world.queue).schedule(network.latencyMs, () =>
          replicas[message.to - 1]?.receive([message], health),
        );
      }
    };
    const after: Timers['after'] = (delayMs, callback) =>
      env.timers.after(delayMs, () => {
        counts.timers++;
        callback();
      });
    const timers = { ...env.timers, after };
    replicas.push(
      await world.settle(Replica.start({ ...env, ...opened, timers, memberId, transport: { send, failureDetector } })),
    );
  }
  const leading = (): Replica | undefined => replicas.find((one) => one.isServingLeader);
  assert.ok(await world.run(10_000, () => leading() !== undefined));
  await world.run(2000);
  /** Isolates the leader and returns how long there was no leader. */
  const failOver = async (): Promise<number> => {
    const former = leading() ?? assert.fail('somebody leads');
    lost.add(former.memberId);
    const beganMs = world.queue.nowMs;
    assert.ok(await world.run(10_000, () => replicas.some((one) => one !== former && one.isServingLeader)));
    assert.ok(!former.isServingLeader, 'two lead');
    return world.queue.nowMs - beganMs;
  };
  return { world, machines, network, replicas, counts, leading, failOver };
}

test('PD leader failover takes at most 1.3 s in the median and 1.6 s at worst', async () => {
  const times: number[] = [];
  for (let seed = 1; seed <= 15; seed++) times.push(await (await start(seed)).failOver());
  times.sort((a, b) => a - b);
  const [median = 0, longest = 0] = [times[7], times[14]];
  assert.ok(median <= 1300 && longest <= 1600, `median ${median} ms, longest ${longest} ms`);
});

test('the election timeout and the grace for a stalled leader delay a failover by their length', async () => {
  for (const [electionTimeoutMs, graceMs] of [
    [3000, 0],
    [1000, 4000],
  ] as const) {
    const { failOver } = await start(1, { electionTimeoutMs, stallGraceMs: () => graceMs });
    assert.equal(Math.round((await failOver()) / 1000), (electionTimeoutMs + graceMs) / 1000);
  }
});

test('an idle PD group keeps its leader lease with about ten messages a second and few timer wake-ups', async () => {
  const { world, counts, leading } = await start(1);
  const leader = leading();
  Object.assign(counts, { messages: 0, timers: 0 });
  assert.ok(!(await world.run(20_000, () => leading() !== leader)), 'the lease has lapsed');
  assert.ok(counts.messages <= 204 && counts.timers <= 51, JSON.stringify(counts));
});

test('a PD member that lacks entries which it has acknowledged names the remedy', async () => {
  const { replicas } = await start(1);
  const heartbeat = { type: 'MsgHeartbeat', from: 2, to: 1, term: 100, commit: 1000 } as Message;
  replicas[0]?.receive([heartbeat]);
  assert.match(replicas[0]?.failure?.message ?? '', /is an old copy.*--join and an empty directory/);
});

test("the PD leader's lease follows the election timeout", async () => {
  const { world, network, leading, failOver } = await start(1, { electionTimeoutMs: 5000, stallGraceMs: () => 0 });
  const leader = leading()!;
  await world.run(1000);
  network.latencyMs = 1000;
  assert.equal(await world.run(20_000, () => !leader.isServingLeader), false);
  network.latencyMs = 2;
  await world.run(5000);
  await failOver();
});

test('a PD leader that runs only briefly every four seconds hands over', async () => {
  const { world, machines, replicas, leading } = await start(1, { electionTimeoutMs: 1000, stallGraceMs: () => 4000 });
  for (const [at, { timers }] of machines.entries()) {
    const check = (): void => {
      replicas[at]!.checkHealth(1 << 30);
      timers.after(1000, check);
    };
    check();
  }
  await world.run(2000);
  const starved = leading()!;
  const { events } = machines[starved.memberId - 1]!;
  for (let round = 0; round < 4; round++) {
    events.freeze();
    await world.run(3800);
    events.thaw();
    await world.run(200);
  }
  assert.ok(![undefined, starved].includes(leading()));
});
