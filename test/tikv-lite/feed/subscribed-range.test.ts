import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RegionSubscription, SubscribedRange } from '../../../tikv-lite/feed/subscribed-range.ts';

const change = (key) => ({ key, startTs: 10n, commitTs: 20n });

function register(parts) {
  for (const part of parts) part.onRegistered(1, false);
  const registered = new RegionSubscription(1, { storeId: 1, regionRange: { start: 'a', end: 'z' } }, parts, undefined);
  registered.initialized();
  return registered;
}

for (const [name, bounds] of Object.entries({ 'a leader change': ['az'], 'a merge': ['am', 'mz'] })) {
  test(`after ${name}, changes that were read from locks are skipped when they follow the initial scan`, () => {
    const parts = bounds.map(([start, end]) => new SubscribedRange({ start, end }, 1, 5n));
    assert.equal(register(parts).takes(change('b')), true);
    const again = register(parts);
    assert.equal(again.takes(change('b')), false);
    again.resolve(19n);
    assert.equal(again.takes(change('b')), false);
    assert.equal(again.takes(change('c')), true);
    assert.equal(again.takes({ key: 'b', startTs: 21n, commitTs: 22n }), true);
    again.resolve(20n);
    assert.equal(again.parts[0].delivered.index, undefined, 'the index is released');
  });
}
