import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemberHealth } from '../../../pd/replica/member-health.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

test('a starved PD member still shows that its disk is full', async () => {
  const world = new SimulatedWorld(1);
  const health = new MemberHealth(world.machine('pd').clock, undefined);
  for (let updates = 0; updates < 10; updates++) {
    health.update(0);
    await world.run(4000);
  }
  assert.equal(health.report.trouble, 'starved');
  assert.deepEqual(health.diskFaults, { isFull: true, isSlow: false });
});
