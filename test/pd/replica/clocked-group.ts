/** A PD group of three members in a simulated world, each with a clock of its own. */

import assert from 'node:assert/strict';
import { physicalMsOf } from '../../../base/index.ts';
import { parseInitialCluster, ReplicatedPd } from '../../../pd/rpc/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

const MEMBERS = parseInitialCluster('a=a:1,b=b:1,c=c:1');
export const NAMES = MEMBERS.map(({ name }) => name);

export async function openGroup(seed: number) {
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
      assert.ok(aheadMs > -100 && aheadMs <= 1, `timestamps are ${aheadMs} ms ahead`);
      assert.ok(Math.abs(driver.majorityTimeMs()! - reference.clock.nowMs()) < 100);
    }
  };
  for (const name of NAMES) await start(name);
  await leader();
  await world.run(1000);
  const jump = (name: string, byMs: number): void => machines.get(name)!.jumpClock(byMs);
  return { world, reference, running, start, kill, leader, jump, checkTime };
}
