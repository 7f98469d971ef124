/**
 * The evict-leader scheduler: transfers all leaders off offline stores, the slow store, and the stores listed in
 * `evict-leader-stores`.
 */

import type { ClusterView } from '../cluster-view.ts';
import type { OperatorPlan } from '../operator.ts';
import { bestFollower } from './balance-leader.ts';

const MAX_CANDIDATE_REGIONS = 64;

export function* evictLeader(view: ClusterView): Generator<OperatorPlan> {
  for (const { store } of view.stores.values()) {
    const isWanted = view.config.evictLeaderStores.includes(store.storeId);
    if (!isWanted && store.state !== 'offline' && store.storeId !== view.slowStore) continue;
    for (const info of view.regions.nextLeadersOn(store.storeId, MAX_CANDIDATE_REGIONS)) {
      if (!info.isHeard || view.operators.has(info.region.regionId)) continue;
      const to = bestFollower(view, info);
      if (to === undefined) continue;
      const steps = [{ kind: 'transfer-leader', to } as const];
      yield { regionId: info.region.regionId, kind: 'leader', description: 'evict-leader', steps };
    }
  }
}
