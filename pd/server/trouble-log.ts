/** Logs when a trouble of a store begins and ends, and remembers since when PD has known of it. */

import type { Logger, StoreId } from '../../base/index.ts';
import type { StoreFaultResponse } from '../client/pd-admin.ts';
import { findStoreFault, type StoreFaultKind } from '../protocol/store-trouble.ts';
import type { ClusterView, StoreView } from '../schedule/cluster-view.ts';
import { storeFaultsOf } from '../schedule/store-troubles.ts';

export class StoreFaultLog {
  readonly #logger: Logger | undefined;
  #faultStartMs: ReadonlyMap<StoreId, ReadonlyMap<StoreFaultKind, number>> = new Map();

  constructor(logger: Logger | undefined) {
    this.#logger = logger;
  }

  /** Returns the current troubles of a store with their durations. */
  of(view: ClusterView, store: StoreView): readonly StoreFaultResponse[] {
    const sinceMs = this.#faultStartMs.get(store.store.storeId);
    return storeFaultsOf(view, store).map((trouble) => ({
      ...trouble,
      forMs: Math.round(view.nowMs - (sinceMs?.get(trouble.kind) ?? view.nowMs)),
    }));
  }

  update(view: ClusterView): void {
    const next = new Map<StoreId, ReadonlyMap<StoreFaultKind, number>>();
    for (const [storeId, store] of view.stores) {
      const troubles = storeFaultsOf(view, store);
      const former = this.#faultStartMs.get(storeId);
      const details = { storeId, address: store.store.address };
      // An unreachable store is logged as a change of its state.
      for (const { kind, reason } of troubles) {
        if (former?.has(kind) !== true && kind !== 'unreachable')
          this.#logger?.warn({ ...details, trouble: kind, reason }, 'a store reports a problem');
      }
      for (const kind of former?.keys() ?? []) {
        if (findStoreFault(troubles, kind) === undefined && kind !== 'unreachable')
          this.#logger?.info({ ...details, trouble: kind }, 'a store no longer reports a problem');
      }
      if (troubles.length > 0)
        next.set(storeId, new Map(troubles.map(({ kind }) => [kind, former?.get(kind) ?? view.nowMs])));
    }
    this.#faultStartMs = next;
  }
}
