/** The timestamps of a PD group in which one member's wall clock is wrong. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { physicalMsOf } from '../../../base/index.ts';
import { TSO_SAVE_WINDOW_MS } from '../../../pd/cluster/tso.ts';
import { parseInitialCluster, ReplicatedPd } from '../../../pd/rpc/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

const HOUR_MS = 3_600_000;
const MEMBERS = parseInitialCluster('a=a:1,b=b:1,c=c:1');
const NAMES = MEMBERS.map(({ name }) => name);

async function openGroup(seed: number) {
  const world = new SimulatedWorld(seed);
  const machines = new Map(NAMES.map((name) => [name, world.machine(name)]));
  const reference = world.machine('reference');
  const running = new Map<string, ReplicatedPd>();
  const start = async (name: string): Promise<void> => {
    const opening = ReplicatedPd.open({
      env: machines.get(name)!,
      directory: '/pd',
      name,
      beginning: { kind: 'group', members: MEMBERS },
      connect: () => ({
        send: (messages, health) => {
          for (const message of messages) {
            const to = MEMBERS.find(({ memberId }) => memberId === message.to)!.name;
            world.queue.schedule(2, () => running.get(to)?.receive([message], `${name}:1`, health));
          }
        },
      }),
    });
    running.set(name, await world.settle(opening));
  };
  const kill = (name: string): void => {
    running.delete(name);
    machines.get(name)!.crash();
  };
  const leader = async (): Promise<string> => {
    const find = (): string | undefined => NAMES.find((name) => running.get(name)?.placementDriver !== undefined);
    assert.ok(await world.run(10_000, () => find() !== undefined));
    return find()!;
  };
  /** Checks at once, and again when a step of the time would have happened. */
  const checkTime = async (): Promise<void> => {
    for (const waitMs of [0, 5000]) {
      await world.run(waitMs);
      const driver = running.get(await leader())!.placementDriver!;
      const aheadMs = physicalMsOf(await world.settle(Promise.resolve(driver.getTs()))) - reference.clock.nowMs();
      assert.ok(aheadMs > -100 && aheadMs <= TSO_SAVE_WINDOW_MS, `timestamps are ${aheadMs} ms ahead`);
      assert.ok(Math.abs(driver.majorityTimeMs()! - reference.clock.nowMs()) < 100);
    }
  };
  for (const name of NAMES) await start(name);
  await leader();
  await world.run(1000);
  const jump = (name: string, byMs: number): void => machines.get(name)!.jumpClock(byMs);
  return { world, reference, start, kill, leader, jump, checkTime };
}

for (const byMs of [HOUR_MS, -HOUR_MS, 4000, -4000]) {
  test(`a jump of the leader's clock by ${byMs} ms moves no timestamp, also with a member down`, async () => {
    const { kill, leader, jump, checkTime } = await openGroup(1);
    const wrong = await leader();
    jump(wrong, byMs);
    await checkTime();
    kill(NAMES.find((name) => name !== wrong)!);
    await checkTime();
  });

  test(`a follower that restarts ${byMs} ms off just before an election moves no timestamp`, async () => {
    for (const index of [0, 1]) {
      const { start, kill, leader, jump, checkTime } = await openGroup(2);
      const former = await leader();
      const wrong = NAMES.filter((name) => name !== former)[index]!;
      kill(former);
      kill(wrong);
      jump(wrong, byMs);
      await start(wrong);
      await checkTime();
    }
  });
}

test('after a power cut, two members find the time although one clock is an hour off', async () => {
  for (const byMs of [HOUR_MS, -HOUR_MS]) {
    for (const wrong of ['a', 'b']) {
      const { world, start, kill, jump, checkTime } = await openGroup(3);
      for (const name of NAMES) kill(name);
      await world.run(60_000);
      jump(wrong, byMs);
      for (const name of ['a', 'b']) await start(name);
      await checkTime();
    }
  }
});

test('timestamps follow a majority of the clocks against the leader', async () => {
  const { world, reference, leader, jump, checkTime } = await openGroup(4);
  const slow = await leader();
  for (const name of NAMES) if (name !== slow) jump(name, HOUR_MS);
  reference.jumpClock(HOUR_MS);
  await world.run(4000);
  await checkTime();
});
