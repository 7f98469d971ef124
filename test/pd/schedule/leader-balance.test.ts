import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoreId } from '../../../base/index.ts';
import { infoOfHeartbeat } from '../../../pd/cluster/region-info.ts';
import { RegionTree } from '../../../pd/cluster/region-tree.ts';
import { balanceLeader } from '../../../pd/schedule/schedulers/balance-leader.ts';
import { aHeartbeat, aPeer, aRegion } from '../support/fixtures.ts';
import { aView } from '../support/view.ts';

const STORES = 200;
const LED_BY_EACH = 20;
const NEWCOMER = STORES + 1;

class WatchedTree extends RegionTree {
  searchedStores = 0;

  override nextLeadersOn(...args: Parameters<RegionTree['nextLeadersOn']>) {
    this.searchedStores++;
    return super.nextLeadersOn(...args);
  }
}

test('to find leaders to move to a new store in a large cluster, PD scans the regions of only a few stores', () => {
  const regions = new WatchedTree();
  const count = STORES * LED_BY_EACH;
  const keyOf = (at: number): string => String(at).padStart(5, '0');
  for (let id = 0; id < count; id++) {
    const third = id >= count - 3 ? NEWCOMER : ((id + 2) % STORES) + 1;
    const peers = [(id % STORES) + 1, ((id + 1) % STORES) + 1, third].map((store, i) => aPeer(id * 10 + i + 1, store));
    const region = aRegion({ id: id + 1, start: keyOf(id), end: keyOf(id + 1), peers });
    regions.put(infoOfHeartbeat(aHeartbeat(region)));
  }
  const storeIds = Array.from({ length: NEWCOMER }, (_, i) => i + 1);
  const view = aView(regions, storeIds);
  const steps = [];
  for (const plan of balanceLeader(view)) {
    assert.ok(view.operators.add(plan, view));
    steps.push(...plan.steps);
  }
  const transfer = { kind: 'transfer-leader', to: NEWCOMER as StoreId };
  assert.deepEqual(steps, [transfer, transfer, transfer]);
  assert.ok(regions.searchedStores <= 20, `${regions.searchedStores} stores`);
});
