/**
 * The cluster state and the timestamp oracle that a PD member uses while it is the leader. Both persist their changes
 * through Raft, and are valid only for one Raft term.
 */

import { type Clock, reportIfBug, type Ts, type ValueOrPromise } from '../../base/index.ts';
import { BoundedOracle } from '../server/bounded-oracle.ts';
import type { DurableState, StateKeeper } from '../state/durable-state.ts';
import { notLeading, type Replica } from './replica.ts';
import { changeBetween, type SharedMap } from './shared-map.ts';
import { boundInMap, mapOfState, newBound } from './shared-state.ts';

/**
 * The cluster state as changed by this leader. It is the only writer in its term, so each change is computed from the
 * result of the previous one.
 */
export class SharedState implements StateKeeper {
  readonly #replica: Replica;
  readonly #term: number;
  #state: DurableState;
  /** The entries that this version derives from the state. Entries that other versions added are left untouched. */
  #map: SharedMap;
  #tail: Promise<unknown> = Promise.resolve();

  /** `state` must match the current map of `replica`. */
  constructor(replica: Replica, state: DurableState) {
    this.#replica = replica;
    this.#term = replica.term;
    this.#state = state;
    this.#map = mapOfState(state);
  }

  get state(): DurableState {
    return this.#state;
  }

  change(change: (state: DurableState) => DurableState): Promise<DurableState> {
    const turn = this.#tail.then(async () => {
      if (this.#replica.term !== this.#term) throw notLeading();
      const next = change(this.#state);
      if (next === this.#state) return next;
      const map = mapOfState(next);
      const difference = changeBetween(this.#map, map);
      if (difference !== undefined) await this.#replica.write(difference);
      this.#map = map;
      this.#state = next;
      return next;
    });
    this.#tail = turn.catch(reportIfBug);
    return turn;
  }
}

/** A timestamp oracle that issues timestamps only while the leader lease is held. */
export class LeaderOracle extends BoundedOracle {
  readonly #replica: Replica;
  readonly #term: number;

  constructor(replica: Replica, clock: Clock) {
    super(clock, boundInMap(replica.map), {
      save: (boundMs) => replica.write(newBound(boundMs)),
      close: () => Promise.resolve(),
    });
    this.#replica = replica;
    this.#term = replica.term;
  }

  /** Rejects with PdError 'unavailable' when this is no longer the leader of its term. */
  override getTsBatch(count: number): ValueOrPromise<Ts> {
    this.#replica.noteRequest();
    if (this.#replica.term !== this.#term || !this.#replica.leads) return Promise.reject(notLeading());
    return super.getTsBatch(count);
  }
}
