/**
 * Allocates the AUTO_INCREMENT values of one statement for a table with AUTO_ID_CACHE=1 in a cluster. No ids are kept
 * between statements, so a statement that starts after another has ended gets higher ids, on whichever gateway it runs.
 *
 * As in InnoDB, a statement that lists its rows reserves all their ids at once, so they are consecutive. Other
 * statements reserve 1, 2, 4, … ids at a time. Reserved ids that no row uses are lost.
 */

import { chain, type Key, type ValueOrPromise } from '../../../base/index.ts';
import { type IdAllocator, type IdSeries, nextOf, type StatementIds } from './id-allocator.ts';

const MAX_BATCH = 65_535;

export class OrderedIds implements StatementIds {
  readonly #allocator: IdAllocator;
  /** The number of rows that the statement lists, or 0 if it is unknown. */
  readonly #rowCount: number;
  #rows = 0;
  /** The reserved ids. Those from `#next` on are unused. */
  #first = 1n;
  #next = 1n;
  #last = 0n;
  /** The largest explicit id that the stored counter may not cover yet, or 0. */
  #uncounted = 0n;

  constructor(allocator: IdAllocator, rowCount: number) {
    this.#allocator = allocator;
    this.#rowCount = rowCount;
  }

  allocate(key: Key, series: IdSeries): ValueOrPromise<bigint> {
    const id = nextOf(series, this.#next);
    if (id > this.#last) return this.#reserve(key, series).then(() => this.allocate(key, series));
    this.#rows++;
    this.#next = id + 1n;
    return id;
  }

  async #reserve(key: Key, series: IdSeries): Promise<void> {
    const left = this.#rowCount - this.#rows;
    const count = BigInt(left > 0 ? left : Math.min(this.#rows + 1, MAX_BATCH));
    const given = this.#uncounted;
    const { first, last } = await this.#allocator.advance(key, (stored) => {
      const start = nextOf(series, (stored > given ? stored : given) + 1n);
      return start + (count - 1n) * series.increment;
    });
    this.#uncounted = 0n;
    this.#first = first > given ? first : given + 1n;
    this.#next = this.#first;
    this.#last = last;
  }

  /** Dumps supply thousands of ids in a statement, so only the first and the largest one are stored. */
  rebase(key: Key, used: bigint): ValueOrPromise<void> {
    const isFirst = this.#rows++ === 0;
    if (used >= this.#next) this.#next = used + 1n;
    if (used > this.#last && used > this.#uncounted) this.#uncounted = used;
    return isFirst ? this.flush(key) : undefined;
  }

  flush(key: Key): ValueOrPromise<void> {
    if (this.#uncounted === 0n) return;
    return chain(this.#allocator.raise(key, this.#uncounted), () => {
      this.#uncounted = 0n;
    });
  }

  mark(): bigint {
    return this.#next;
  }

  giveBack(_key: Key, mark: bigint, after: bigint): void {
    if (this.#next === after && mark >= this.#first) this.#next = mark;
  }
}
