/**
 * Splits busy regions that the clients of several nodes use between tables that are not written together. That adds no
 * two-phase commits, so it does not wait until a store is saturated. Leader affinity then spreads the parts.
 */

import { sum } from '../../../base/index.ts';
import { leaderOnlyLoad } from '../../cluster/hot-regions.ts';
import { isShared } from '../affinity/shared-groups.ts';
import type { ClusterView } from '../cluster-view.ts';
import type { OperatorPlan } from '../operator.ts';
import { isMovable } from './balance-region.ts';

/** A region with less than this fraction of a store's fair share is small enough to balance the load. */
const MIN_LOAD_FRACTION = 0.1;
/** The leader's own clients are several times as fast as those of other nodes, so they make most requests. */
const MAX_SHARE_OF_ONE_NODE = 0.9;

export function* splitIndependentTables(view: ClusterView): Generator<OperatorPlan> {
  const { hot, config, regions, stores } = view;
  if (config.hotRegionSplitLoad === 0 || hot.totalLoad < config.hotRegionSplitLoad) return;
  const fairShare = sum([...hot.values()].map(leaderOnlyLoad)) / stores.size;
  for (const region of hot.values()) {
    const { regionId, steadyBoundaries } = region;
    if (steadyBoundaries.length === 0 || leaderOnlyLoad(region) < MIN_LOAD_FRACTION * fairShare) continue;
    const info = regions.get(regionId);
    if (info === undefined || !isShared(view, regionId, MAX_SHARE_OF_ONE_NODE) || !isMovable(view, info)) continue;
    const { range, epoch } = info.region;
    const keys = steadyBoundaries.filter((key) => key > range.start && (range.end === undefined || key < range.end));
    const steps = [{ kind: 'split', keys, version: epoch.version } as const];
    if (keys.length > 0) yield { regionId, kind: 'hot', description: 'split-independent-tables', steps };
  }
}
