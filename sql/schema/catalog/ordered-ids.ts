/**
 * Allocates the AUTO_INCREMENT values of one statement for a table with AUTO_ID_CACHE=1 in a cluster. No ids are kept
 * between statements, so a statement that starts after another has ended gets higher ids, on whichever gateway it runs.
 *
 * As in InnoDB, a statement that lists its rows reserves all their ids at once, so they are consecutive. Other
 * statements reserve 1, 2, 4, … ids at a time. Reserved ids that no row uses are lost.
 */

import { chain, type Key, type ValueOrPromise } from '../../../base/index.ts';
import { type AutoIncrementIdSource, type IdAllocator, type IdSeries, nextIdInSeries } from './id-allocator.ts';

const MAX_IDS_PER_RESERVATION = 65_535;

export class OrderedIds implements AutoIncrementIdSource {
  readonly #allocator: IdAllocator;
  /** The number of rows that the statement lists, or 0 if it is unknown. */
  readonly #rowCount: number;
  #rowsSeen = 0;
  /** The reserved ids. Those from `#nextId` on are unused. */
  #firstReservedId = 1n;
  #nextId = 1n;
  #lastReservedId = 0n;
  /** The largest explicit id that the stored counter may not cover yet, or 0. */
  #maxUnpersistedExplicitId = 0n;

  constructor(allocator: IdAllocator, rowCount: number) {
    this.#allocator = allocator;
    this.#rowCount = rowCount;
  }

  allocate(key: Key, series: IdSeries): ValueOrPromise<bigint> {
    const id = nextIdInSeries(series, this.#nextId);
    if (id > this.#lastReservedId) return this.#reserve(key, series).then(() => this.allocate(key, series));
    this.#rowsSeen++;
    this.#nextId = id + 1n;
    return id;
  }

  async #reserve(key: Key, series: IdSeries): Promise<void> {
    const left = this.#rowCount - this.#rowsSeen;
    const count = BigInt(left > 0 ? left : Math.min(this.#rowsSeen + 1, MAX_IDS_PER_RESERVATION));
    const given = this.#maxUnpersistedExplicitId;
    const { first, last } = await this.#allocator.advanceCounter(key, (stored) => {
      const start = nextIdInSeries(series, (stored > given ? stored : given) + 1n);
      return start + (count - 1n) * series.increment;
    });
    this.#maxUnpersistedExplicitId = 0n;
    this.#firstReservedId = first > given ? first : given + 1n;
    this.#nextId = this.#firstReservedId;
    this.#lastReservedId = last;
  }

  /** Dumps supply thousands of ids in a statement, so only the first and the largest one are stored. */
  rebase(key: Key, used: bigint): ValueOrPromise<void> {
    const isFirst = this.#rowsSeen++ === 0;
    if (used >= this.#nextId) this.#nextId = used + 1n;
    if (used > this.#lastReservedId && used > this.#maxUnpersistedExplicitId) this.#maxUnpersistedExplicitId = used;
    return isFirst ? this.flush(key) : undefined;
  }

  flush(key: Key): ValueOrPromise<void> {
    if (this.#maxUnpersistedExplicitId === 0n) return;
    return chain(this.#allocator.raiseCounter(key, this.#maxUnpersistedExplicitId), () => {
      this.#maxUnpersistedExplicitId = 0n;
    });
  }

  mark(): bigint {
    return this.#nextId;
  }

  returnUnusedId(_key: Key, mark: bigint, after: bigint): void {
    if (this.#nextId === after && mark >= this.#firstReservedId) this.#nextId = mark;
  }
}
