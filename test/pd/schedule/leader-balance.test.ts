import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoreId } from '../../../base/index.ts';
import { infoOfHeartbeat } from '../../../pd/cluster/region-info.ts';
import { RegionTree } from '../../../pd/cluster/region-tree.ts';
import type { ClusterView } from '../../../pd/schedule/cluster-view.ts';
import { DEFAULT_SCHEDULE } from '../../../pd/schedule/config.ts';
import { OperatorController } from '../../../pd/schedule/operator-controller.ts';
import { defaultRule } from '../../../pd/schedule/rules/placement-rule.ts';
import { PlacementRuleIndex } from '../../../pd/schedule/rules/rule-book.ts';
import { balanceLeader } from '../../../pd/schedule/schedulers/balance-leader.ts';
import { aHeartbeat, aPeer, aRegion, aStore } from '../support/fixtures.ts';

const STORES = 200;
const LED_BY_EACH = 20;
const NEWCOMER = STORES + 1;

class WatchedTree extends RegionTree {
  searchedStores = 0;

  override leadersInTurn(...args: Parameters<RegionTree['leadersInTurn']>) {
    this.searchedStores++;
    return super.leadersInTurn(...args);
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
  const stores = Array.from({ length: NEWCOMER }, (_, i) => ({
    store: aStore(i + 1),
    heartbeat: undefined,
    silentMs: 0,
  }));
  const view: ClusterView = {
    config: { ...DEFAULT_SCHEDULE, maxReplicas: 3 },
    nowMs: 0,
    regions,
    rules: new PlacementRuleIndex(new Map(), defaultRule(DEFAULT_SCHEDULE)),
    stores: new Map(stores.map((store) => [store.store.storeId, store])),
    takePeerId: () => undefined,
  };
  const operators = new OperatorController();
  const steps = [];
  for (const plan of balanceLeader(view, operators)) {
    assert.ok(operators.add(plan, view));
    steps.push(...plan.steps);
  }
  const transfer = { kind: 'transfer-leader', to: NEWCOMER as StoreId };
  assert.deepEqual(steps, [transfer, transfer, transfer]);
  assert.ok(regions.searchedStores <= 20, `${regions.searchedStores} stores`);
});
