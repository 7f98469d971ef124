/**
 * The cluster state and the timestamp oracle that a PD member uses while it is the leader. Both persist their changes
 * through Raft, and are valid only for one Raft term.
 */

import type { Clock, Ts, ValueOrPromise } from '../../base/index.ts';
import { DurableTimestampOracle } from '../server/bounded-oracle.ts';
import { type DurableState, DurableStateStore } from '../state/durable-state.ts';
import { notLeaderError, type Replica } from './replica.ts';
import { changeBetween } from './shared-map.ts';
import { encodePdState, tsoBoundChange, tsoBoundInMap } from './shared-state.ts';

/**
 * The cluster state as changed by this leader. It is the only writer in its term, so each change is computed from the
 * result of the previous one. `state` must match the current map of `replica`.
 */
export function replicatedState(replica: Replica, state: DurableState): DurableStateStore {
  const { term } = replica;
  // These are the entries that this version derives from the state. Entries that other versions added are left untouched.
  let saved = encodePdState(state);
  return new DurableStateStore(state, {
    checkWritable() {
      if (replica.term !== term) throw notLeaderError();
    },
    async save(next) {
      const map = encodePdState(next);
      const difference = changeBetween(saved, map);
      if (difference !== undefined) await replica.write(difference);
      saved = map;
    },
  });
}

/** A timestamp oracle that issues timestamps only while the leader lease is held. */
export class LeaderTimestampOracle extends DurableTimestampOracle {
  readonly #replica: Replica;
  readonly #term: number;

  constructor(replica: Replica, clock: Clock) {
    const { term } = replica;
    // In a later term, the bound may be that of a successor.
    const write = (boundMs: number): Promise<void> =>
      replica.term === term ? replica.write(tsoBoundChange(boundMs)) : Promise.reject(notLeaderError());
    super(clock, tsoBoundInMap(replica.replicatedState), {
      save: write,
      lower: write,
      close: () => Promise.resolve(),
    });
    this.#replica = replica;
    this.#term = term;
  }

  /** Rejects with PdError 'unavailable' when this is no longer the leader of its term. */
  override getTsBatch(count: number): ValueOrPromise<Ts> {
    this.#replica.noteRequest();
    if (this.#replica.term !== this.#term || !this.#replica.isServingLeader) return Promise.reject(notLeaderError());
    return super.getTsBatch(count);
  }
}
