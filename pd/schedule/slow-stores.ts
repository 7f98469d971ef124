/**
 * Detects a slow store from the slow scores in store heartbeats, so that its leaders can be moved to other stores. At
 * most one store is treated as slow, because moving leaders does not help when several are. The store receives leaders
 * again only when its score is back at the minimum.
 */

import type { StoreId } from '../../base/index.ts';
import type { ClusterView, StoreView } from './cluster-view.ts';

const RECOVERED_SCORE = 1;

/** Returns the store whose leaders should be evicted now. The view has the one that was chosen before. */
export function nextSlowStore({ stores, config, slowStore }: ClusterView): StoreId | undefined {
  const known = slowStore === undefined ? undefined : stores.get(slowStore);
  if (known !== undefined && slowScoreOf(known) > RECOVERED_SCORE) return slowStore;
  const slow = [...stores.values()].filter((store) => slowScoreOf(store) >= config.slowStoreScore);
  return slow.length === 1 ? slow[0]?.store.storeId : undefined;
}

function slowScoreOf({ heartbeat }: StoreView): number {
  return heartbeat?.slowScore ?? RECOVERED_SCORE;
}
