/**
 * Detects a slow store from the slow scores in store heartbeats, so that its leaders can be moved to other stores. At
 * most one store is treated as slow, because moving leaders does not help when several are. The store receives leaders
 * again only when its score is back at the minimum.
 */

import type { StoreId } from '../../base/index.ts';
import type { ClusterView, StoreView } from './cluster-view.ts';

const RECOVERED_SCORE = 1;

export class SlowStores {
  #evicted: StoreId | undefined;

  /** Returns the store whose leaders should currently be evicted. */
  update({ stores, config }: ClusterView): StoreId | undefined {
    const known = this.#evicted === undefined ? undefined : stores.get(this.#evicted);
    if (known !== undefined && slowScoreOf(known) > RECOVERED_SCORE) return this.#evicted;
    const slow = [...stores.values()].filter((store) => slowScoreOf(store) >= config.slowStoreScore);
    this.#evicted = slow.length === 1 ? slow[0]?.store.storeId : undefined;
    return this.#evicted;
  }
}

function slowScoreOf({ heartbeat }: StoreView): number {
  return heartbeat?.slowScore ?? RECOVERED_SCORE;
}
