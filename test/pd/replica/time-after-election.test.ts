/** A new PD leader issues no timestamp that is ahead of the clock, and does not wait long for that. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lastTsOfMicros, type Ts } from '../../../base/index.ts';
import { openGroup } from './clocked-group.ts';

const LONGEST_OUTAGES_MS = { crash: 1500, transfer: 100, 'clean stop': 100 };

for (const [change, longestMs] of Object.entries(LONGEST_OUTAGES_MS))
  test(`after a ${change} of the leader, timestamps are back within ${longestMs} ms and not ahead of the clock`, async () => {
    for (let seed = 1; seed <= 5; seed++) {
      const { world, reference, running, kill, leader } = await openGroup(seed);
      const getTs = (name: string): Promise<Ts> =>
        world.settle(Promise.resolve(running.get(name)!.placementDriver!.getTs()));
      const former = await leader();
      await getTs(former);
      await world.run(130 * seed);
      const before = await getTs(former);
      const startedMs = reference.clock.monotonicMs();
      const member = running.get(former)!;
      const ended =
        change === 'crash' ? kill(former) : change === 'transfer' ? member.transferLeadership() : member.close();
      const next = await leader();
      const after = await getTs(next);
      const outageMs = reference.clock.monotonicMs() - startedMs;
      assert.notEqual(next, former);
      assert.ok(after > before);
      assert.ok(
        after <= lastTsOfMicros(reference.clock.nowMicros()),
        `seed ${seed}: a timestamp is ahead of the clock`,
      );
      assert.ok(outageMs < longestMs, `seed ${seed}: there were no timestamps for ${outageMs} ms`);
      await world.settle(Promise.resolve(ended));
    }
  });
