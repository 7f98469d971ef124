/**
 * Tracks operator influence: the changes in leaders, peers and bytes that running operators will still make on each
 * store. It is updated incrementally, because schedulers read it a thousand times a second in a large cluster.
 */

import type { StoreId } from '../../base/index.ts';
import { changesAhead, type Influence, NO_INFLUENCE, type Operator, type StoreChange } from './operator.ts';

interface Counted {
  readonly at: number;
  readonly leader: StoreId | undefined;
  readonly changes: readonly StoreChange[];
}

export class Influences {
  readonly #byStore = new Map<StoreId, Influence>();
  readonly #counted = new Map<Operator, Counted>();

  on(storeId: StoreId): Influence {
    return this.#byStore.get(storeId) ?? NO_INFLUENCE;
  }

  /** Updates an operator's influence after it started, advanced a step, or its region changed leader. */
  count(operator: Operator, leader: StoreId | undefined): void {
    const counted = this.#counted.get(operator);
    if (counted?.at === operator.at && counted.leader === leader) return;
    if (counted !== undefined) this.#add(counted.changes, -1);
    const changes = changesAhead(operator, leader);
    this.#add(changes, 1);
    this.#counted.set(operator, { at: operator.at, leader, changes });
  }

  forget(operator: Operator): void {
    const counted = this.#counted.get(operator);
    if (counted !== undefined) this.#add(counted.changes, -1);
    this.#counted.delete(operator);
  }

  #add(changes: readonly StoreChange[], sign: 1 | -1): void {
    for (const { storeId, leaders, peers, bytes } of changes) {
      const old = this.on(storeId);
      this.#byStore.set(storeId, {
        leaders: old.leaders + sign * leaders,
        peers: old.peers + sign * peers,
        bytes: old.bytes + sign * bytes,
      });
    }
  }
}
