/**
 * Tracks operator influence: the changes in leaders, peers and bytes that running operators will still make on each
 * store. It is updated incrementally, because schedulers read it a thousand times a second in a large cluster.
 */

import type { StoreId } from '../../base/index.ts';
import {
  type Operator,
  remainingStoreChanges,
  type StoreChange,
  type StoreLoadDelta,
  ZERO_LOAD_DELTA,
} from './operator.ts';

interface RecordedOperatorInfluence {
  readonly at: number;
  readonly leader: StoreId | undefined;
  readonly changes: readonly StoreChange[];
}

export class PendingOperatorInfluences {
  readonly #byStore = new Map<StoreId, StoreLoadDelta>();
  readonly #influenceByOperator = new Map<Operator, RecordedOperatorInfluence>();

  influenceOn(storeId: StoreId): StoreLoadDelta {
    return this.#byStore.get(storeId) ?? ZERO_LOAD_DELTA;
  }

  /** Updates an operator's influence after it started, advanced a step, or its region changed leader. */
  updateInfluence(operator: Operator, leader: StoreId | undefined): void {
    const counted = this.#influenceByOperator.get(operator);
    if (counted?.at === operator.at && counted.leader === leader) return;
    if (counted !== undefined) this.#applyStoreChanges(counted.changes, -1);
    const changes = remainingStoreChanges(operator, leader);
    this.#applyStoreChanges(changes, 1);
    this.#influenceByOperator.set(operator, { at: operator.at, leader, changes });
  }

  removeOperator(operator: Operator): void {
    const counted = this.#influenceByOperator.get(operator);
    if (counted !== undefined) this.#applyStoreChanges(counted.changes, -1);
    this.#influenceByOperator.delete(operator);
  }

  #applyStoreChanges(changes: readonly StoreChange[], sign: 1 | -1): void {
    for (const { storeId, leaders, peers, bytes } of changes) {
      const old = this.influenceOn(storeId);
      this.#byStore.set(storeId, {
        leaders: old.leaders + sign * leaders,
        peers: old.peers + sign * peers,
        bytes: old.bytes + sign * bytes,
      });
    }
  }
}
