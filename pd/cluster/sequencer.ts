/**
 * An allocator that hands out the values of counters in order, from memory. It stores nothing: its clients
 * reserve ranges durably and grant them to it (`sql/coordination/ids/counters.ts`). It may therefore forget a
 * counter at any time, which only leaves a gap. Requests may be repeated and delayed, with the same consequence.
 */

import { LruCache } from '../../base/index.ts';

/** Beyond this number, the least recently used counter is forgotten. */
const MAX_COUNTERS = 65_536;
export const MAX_COUNTER_VALUE = 2n ** 64n - 1n;

/** Moves a counter to `from`, as far as its floor allows, and then past `count` values of a series. */
export interface CounterMove {
  /** Unique in the cluster. */
  readonly token: string;
  /** If this is the token of the counter's latest move, the values of that move may be taken back. */
  readonly previousToken: string;
  readonly from: bigint;
  readonly count: number;
  readonly increment: number;
  readonly offset: number;
}

/** The values above `floor` and up to `position` belong to the client that made the move `token`. */
export interface CounterState {
  readonly token: string;
  readonly floor: bigint;
  readonly position: bigint;
}

/** The values above `base` and up to `last` are reserved for the counter of this epoch. */
export interface CounterGrant {
  readonly epoch: bigint;
  readonly base: bigint;
  readonly last: bigint;
}

export interface SequenceRequest {
  readonly name: string;
  /** They are applied all or not at all. Without any, the request only reads the counter. */
  readonly moves: CounterMove[];
  readonly grant?: CounterGrant | undefined;
  /** Makes the sequencer forget the counter. */
  readonly releases: boolean;
}

export interface SequenceResponse {
  /** Changes whenever the counter was forgotten. It is 0 for an unknown counter. */
  readonly epoch: bigint;
  readonly position: bigint;
  /** The last granted value, or 0. */
  readonly last: bigint;
  /** The state after each move. It is empty if the moves need a further grant. */
  readonly states: CounterState[];
}

/** Returns the state after each move. */
export function applyMoves(start: CounterState, moves: readonly CounterMove[]): CounterState[] {
  let state = start;
  return moves.map((move) => {
    state = applyMove(state, move);
    return state;
  });
}

function applyMove(state: CounterState, move: CounterMove): CounterState {
  const floor = move.previousToken !== '' && move.previousToken === state.token ? state.floor : state.position;
  const end = positionAfter(move.from > floor ? move.from : floor, move);
  return { token: move.token, floor, position: end < MAX_COUNTER_VALUE ? end : MAX_COUNTER_VALUE };
}

/** As in MySQL, a value uses up everything before the next value of its series. */
function positionAfter(from: bigint, move: CounterMove): bigint {
  const count = BigInt(move.count);
  if (move.count === 0 || move.increment <= 1) return from + count;
  const [increment, offset] = [BigInt(move.increment), BigInt(move.offset)];
  const first = from < offset ? offset : ((from - offset) / increment + 1n) * increment + offset;
  return first + count * increment - 1n;
}

export function counterStateAt(position: bigint): CounterState {
  return { token: '', floor: position, position };
}

/** One epoch of a counter: its position, and the values that were granted to it. */
export class SequencedCounter {
  readonly #epoch: bigint;
  #state = counterStateAt(0n);
  #last = 0n;

  constructor(epoch: bigint) {
    this.#epoch = epoch;
  }

  get position(): bigint {
    return this.#state.position;
  }

  /** The last granted value, or 0. */
  get last(): bigint {
    return this.#last;
  }

  /** Returns undefined, and changes nothing, if the move needs a further grant. */
  tryMove(move: CounterMove): CounterState | undefined {
    const state = applyMove(this.#state, move);
    if (state.position > this.#last || this.#last === 0n) return undefined;
    this.#state = state;
    return state;
  }

  handle(moves: readonly CounterMove[], grant: CounterGrant | undefined): SequenceResponse {
    if (grant?.epoch === this.#epoch && grant.last > this.#last) {
      if (grant.base > this.#state.floor && grant.base >= this.#last) this.#state = counterStateAt(grant.base);
      this.#last = grant.last;
    }
    const last = this.#last;
    const moved = applyMoves(this.#state, moves);
    const states = last > 0n && moved.every(({ position }) => position <= last) ? moved : [];
    this.#state = states.at(-1) ?? this.#state;
    return { epoch: this.#epoch, position: this.#state.position, last, states };
  }
}

export class Sequencer {
  readonly #counters = new LruCache<string, SequencedCounter>(MAX_COUNTERS);

  /** `newEpoch` must be positive, and differ from that of every earlier request. */
  handle({ name, moves, grant, releases }: SequenceRequest, newEpoch: bigint): SequenceResponse {
    let counter = this.#counters.get(name);
    if (counter === undefined) {
      if (moves.length === 0) return { epoch: 0n, position: 0n, last: 0n, states: [] };
      counter = new SequencedCounter(newEpoch);
      this.#counters.set(name, counter);
    }
    if (releases) this.#counters.delete(name);
    return counter.handle(moves, grant);
  }

  names(): string[] {
    return [...this.#counters.entries.keys()];
  }

  clear(): void {
    this.#counters.clear();
  }
}
