import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key, RegionId, StoreId, Ts } from '../../../base/index.ts';
import type { CommittedChange } from '../../../tikv-lite/feed/change-feed.ts';
import type { FeedStream } from '../../../tikv-lite/feed/region-feed.ts';
import { RegionSubscription, SubscribedRange } from '../../../tikv-lite/feed/subscribed-range.ts';

const REGION = 1 as RegionId;
const range = (start: string, end: string) => ({ start: start as Key, end: end as Key });
const change = (key: string, commitTs = 20n) => ({ key, startTs: commitTs - 1n, commitTs }) as CommittedChange;

function register(parts: readonly SubscribedRange[]) {
  for (const part of parts) part.onRegistered(REGION, false);
  const link = { storeId: 1 as StoreId, stream: {} as FeedStream, regionRange: range('a', 'z') };
  const registered = new RegionSubscription(1, link, parts, undefined);
  registered.initialized();
  return registered;
}

const CASES = { 'a leader change': [range('a', 'z')], 'a merge': [range('a', 'm'), range('m', 'z')] };

for (const [name, ranges] of Object.entries(CASES)) {
  test(`after ${name}, changes that were read from locks are skipped when they follow the initial scan`, () => {
    const parts = ranges.map((keys) => new SubscribedRange(keys, REGION, 5n as Ts));
    assert.equal(register(parts).takes(change('b')), true);
    const again = register(parts);
    assert.equal(again.takes(change('b')), false);
    again.resolve(19n as Ts);
    assert.equal(again.takes(change('b')), false);
    assert.equal(again.takes(change('c')), true);
    assert.equal(again.takes(change('b', 22n)), true);
    again.resolve(20n as Ts);
    assert.equal(again.parts[0]!.delivered.index, undefined, 'the index is released');
  });
}
