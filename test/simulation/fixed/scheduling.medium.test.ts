/**
 * Tests that the production schedulers rebalance a small cluster after each change, with close to the minimum number of
 * moves.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runPhases } from '../scheduling/phases.ts';

test('PD rebalances within five minutes after stores join, leave, fail or become hot', async () => {
  const schedule = { storeLimitPerMinute: 600, maxStoreDownMs: 60_000 };
  const reports = await runPhases({ seed: 5, stores: 12, regions: 600, heartbeatSeconds: 60, schedule });
  assert.equal(reports.length, 5);
  for (const { name, evenAfterSeconds, moves, leastMoves } of reports) {
    assert.ok(evenAfterSeconds !== undefined && evenAfterSeconds < 300, `${name}: even after ${evenAfterSeconds} s`);
    if (name !== 'hot spots')
      assert.ok(moves <= leastMoves * 1.1 + 5, `${name}: ${moves} moves instead of ${leastMoves}`);
  }
});
