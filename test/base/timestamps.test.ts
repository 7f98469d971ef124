import assert from 'node:assert/strict';
import { test } from 'node:test';
import { composeTs, earlierTs, LOGICALS_PER_MS, logicalOf, NO_TS, physicalMsOf } from '../../base/index.ts';
import { fc } from '../support/fast-check.ts';

const physical = fc.nat(2 ** 45);
const logical = fc.nat(LOGICALS_PER_MS - 1);

test('a timestamp round-trips its physical and logical parts, and is ordered by the physical part first', () => {
  fc.assert(
    fc.property(physical, logical, logical, (ms, first, second) => {
      const ts = composeTs(ms, first);
      assert.equal(physicalMsOf(ts), ms);
      assert.equal(logicalOf(ts), first);
      assert.ok(ts < composeTs(ms + 1, second));
    }),
  );
});

test('subtracting time from a timestamp keeps its logical counter, and returns NO_TS instead of a negative value', () => {
  assert.equal(earlierTs(composeTs(5000, 7), 1200), composeTs(3800, 7));
  assert.equal(earlierTs(composeTs(5000, 0), 5000), NO_TS);
  assert.equal(earlierTs(composeTs(5000, 0), 6000), NO_TS);
});
