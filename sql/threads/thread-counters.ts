/** The id counters of a server with several threads. The first thread has them as a single server does, and the others call it. */

import {
  type Key,
  memoized,
  type Remote,
  reportIfBug,
  type ThreadLink,
  type ValueOrPromise,
} from '../../base/index.ts';
import type { CounterMove, CounterState } from '../../pd/index.ts';
import type { Transaction } from '../../tikv-lite/index.ts';
import {
  type Counter,
  type CounterService,
  type Counters,
  ONE_ID,
  overwriteCounter,
} from '../coordination/ids/counters.ts';

import { readCounter } from '../coordination/ids/stored-counter.ts';

const COUNTER_SERVICE = 'counters';
const ROW_ID_GROWTH_FACTOR = 8;
const MAX_ROW_IDS_PER_MOVE = 32_768;

type ServedCounters = Pick<Counters, 'move' | 'position' | 'giveBack'> & {
  /** Returns the id below which further deletes need not be recorded. */
  recordDeletedId(key: Key, id: bigint): Promise<bigint>;
};

export function serveCounters(link: ThreadLink, counters: Counters): void {
  link.serve<ServedCounters>(COUNTER_SERVICE, {
    move: (counter, wanted) => counters.move({ ...counter, isOrdered: false }, wanted),
    position: (key) => counters.position(key),
    giveBack: (key) => counters.giveBack(key),
    recordDeletedId: async (key, id) => {
      await counters.recordDeletedId(key, id);
      return counters.firstRecordedId(key);
    },
  });
}

interface RowIds {
  next: bigint;
  readonly last: bigint;
  readonly count: number;
}

/** What this thread has learned of a counter. It holds until DDL changes the table. */
class KnownCounter {
  floor = 0n;
  firstRecordedId = 1n;
  readonly rowIds = new WeakMap<object, RowIds>();
}

export class ThreadCounters implements CounterService {
  readonly #first: Remote<ServedCounters>;
  readonly #known = new Map<Key, KnownCounter>();

  constructor(link: ThreadLink) {
    this.#first = link.remote<ServedCounters>(COUNTER_SERVICE);
  }

  #knownOf(key: Key): KnownCounter {
    return memoized(this.#known, key, () => new KnownCounter());
  }

  isPast(key: Key, id: bigint): boolean {
    return id <= (this.#known.get(key)?.floor ?? 0n);
  }

  async move(counter: Counter, wanted: Omit<CounterMove, 'token'>): Promise<CounterState> {
    const known = this.#knownOf(counter.key);
    const state = await this.#first.move(counter, wanted);
    known.floor = state.floor;
    return state;
  }

  /** Each writer reserves ids for itself, so that a table without a key has its rows in the order of their transactions. */
  nextRowId(counter: Counter, writer: object = this): ValueOrPromise<bigint> {
    const { rowIds } = this.#knownOf(counter.key);
    const reserved = rowIds.get(writer);
    if (reserved !== undefined && reserved.next <= reserved.last) return reserved.next++;
    const count = reserved === undefined ? 1 : Math.min(ROW_ID_GROWTH_FACTOR * reserved.count, MAX_ROW_IDS_PER_MOVE);
    return this.move(counter, { ...ONE_ID, count }).then(({ floor, position }) => {
      rowIds.set(writer, { next: floor + 2n, last: position, count });
      return floor + 1n;
    });
  }

  position(key: Key): Promise<bigint> {
    return this.#first.position(key);
  }

  release(key: Key): Promise<void> {
    this.#known.delete(key);
    return this.#first.giveBack(key);
  }

  async overwrite(transaction: Transaction, key: Key, value: bigint): Promise<void> {
    await this.release(key);
    await overwriteCounter(transaction, key, await readCounter(transaction, key), value);
  }

  recordDeletedId(key: Key, id: bigint): ValueOrPromise<void> {
    const known = this.#knownOf(key);
    if (id < known.firstRecordedId) return;
    return this.#first.recordDeletedId(key, id).then((first) => {
      known.firstRecordedId = first;
    });
  }

  forget(key: Key): void {
    this.release(key).catch(reportIfBug);
  }

  /** Is called after the DDL of another thread. */
  forgetAll(): void {
    this.#known.clear();
  }

  /** Only the first thread recovers counters, and returns them at the end. */
  expectLeftoverMarks(): void {}

  async close(): Promise<void> {}
}
