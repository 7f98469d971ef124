/** Builds the input of a scheduler without a PlacementDriver. */

import { HotRegions } from '../../../pd/cluster/hot-regions.ts';
import type { RegionTree } from '../../../pd/cluster/region-tree.ts';
import type { ClusterView } from '../../../pd/schedule/cluster-view.ts';
import { DEFAULT_SCHEDULE } from '../../../pd/schedule/config.ts';
import { Coordinator } from '../../../pd/schedule/coordinator.ts';
import { defaultRule } from '../../../pd/schedule/rules/placement-rule.ts';
import { PlacementRuleIndex } from '../../../pd/schedule/rules/rule-book.ts';
import { aStore } from './fixtures.ts';

/** Leader affinity is paused, because it holds the leaders on stores that have sent no heartbeat. */
export function aView(regions: RegionTree, storeIds: readonly number[], hot = new HotRegions()): ClusterView {
  const stores = storeIds.map((id) => ({ store: aStore(id), heartbeat: undefined, silentMs: 0 }));
  return new Coordinator().withSchedulingState({
    config: { ...DEFAULT_SCHEDULE, pausedSchedulers: ['leader-affinity'] },
    nowMs: 0,
    regions,
    rules: new PlacementRuleIndex(new Map(), defaultRule(DEFAULT_SCHEDULE)),
    hot,
    stores: new Map(stores.map((store) => [store.store.storeId, store])),
    takePeerId: () => undefined,
  });
}
