/**
 * Allocates the AUTO_INCREMENT values of one statement. No ids are kept between statements, so a statement that starts
 * after another has ended gets higher ids from the same sequencer.
 *
 * As in InnoDB, a statement that lists its rows reserves all their ids at once, so they are consecutive. Other
 * statements reserve one id at a time, or more and more of them if each reservation is a request. Unused ids are returned
 * unless another statement has moved the counter since, so statements that do not overlap leave no gaps.
 */

import { chain, isPromise, reportIfBug, type ValueOrPromise } from '../../../base/index.ts';
import type { CounterState } from '../../../pd/index.ts';
import type { Counter, CounterService } from './counters.ts';
import { counterValueAfterId, type IdSeries, largerId, nextIdInSeries, spareIdCount } from './id-series.ts';
import type { PeerIdRanges } from './peer-ranges.ts';

const MAX_IDS_PER_RESERVATION = 65_535;
const RESERVATION_GROWTH_FACTOR = 8;
const NOTHING_RESERVED: CounterState = { token: '', floor: 0n, position: 0n };

/** The source of one statement's AUTO_INCREMENT or AUTO_RANDOM values. The methods reject with TransactionError. */
export interface AutoIncrementIdSource {
  /** Returns the next id of a series. Once the column's maximum is reached, that value is returned repeatedly. */
  allocate(series: IdSeries): ValueOrPromise<bigint>;
  /** Makes the statement's later ids larger than `used`, which it supplied explicitly. */
  rebase(used: bigint): ValueOrPromise<void>;
  /** Keeps other statements from generating the explicit ids so far, and `upcoming`. Call it before their rows are locked. */
  publish(upcoming?: readonly bigint[]): ValueOrPromise<void>;
  /** Returns the statement's position, for `returnUnusedId`. */
  mark(): bigint;
  /** Moves the position from `after` back to `mark`, but not past the ids of another statement. */
  returnUnusedId(mark: bigint, after: bigint): void;
  /** Completes the calls of `rebase` and `returnUnusedId`. Call it at the end of the statement. */
  flush(): ValueOrPromise<void>;
}

export class StatementIds implements AutoIncrementIdSource {
  readonly #counters: CounterService;
  readonly #counter: Counter;
  /** Set if other gateways have ranges of the counter. */
  readonly #peers: PeerIdRanges | undefined;
  readonly #rowCount: number;
  #rowsSeen = 0;
  #reserved = NOTHING_RESERVED;
  /** Explicit ids can take it beyond the reserved ids. */
  #nextId = 1n;

  /** `rowCount` is the number of rows that the statement lists, or 0 if it is unknown. */
  constructor(counters: CounterService, counter: Counter, rowCount: number, peers: PeerIdRanges | undefined) {
    this.#counters = counters;
    this.#counter = counter;
    this.#rowCount = rowCount;
    this.#peers = peers;
  }

  allocate(series: IdSeries): ValueOrPromise<bigint> {
    for (;;) {
      const id = nextIdInSeries(series, this.#nextId);
      if (id <= this.#reserved.position) {
        this.#rowsSeen++;
        this.#continueAt(id >= series.max ? id : counterValueAfterId(series, id));
        return id;
      }
      const moved = this.#move(this.#nextId - 1n, this.#reservationSize(), series);
      if (isPromise(moved)) return moved.then(() => this.allocate(series));
    }
  }

  #reservationSize(): number {
    if (this.#rowCount > this.#rowsSeen) return this.#rowCount - this.#rowsSeen;
    if (!this.#counter.isOrdered) return 1;
    const wanted = Math.min(this.#rowsSeen * RESERVATION_GROWTH_FACTOR, MAX_IDS_PER_RESERVATION);
    return 1 + Number(spareIdCount(BigInt(wanted), this.#nextId, this.#counter.max));
  }

  #move(from: bigint, count: number, series?: IdSeries): ValueOrPromise<void> {
    const previousToken = this.#reserved.token;
    // If the request fails, it may still have returned the reserved ids.
    this.#reserved = NOTHING_RESERVED;
    const increment = Number(series?.increment ?? 1);
    const offset = Number(series?.offset ?? 1);
    const moved = this.#counters.move(this.#counter, { previousToken, from, count, increment, offset });
    return isPromise(moved) ? moved.then((late) => this.#accept(late)) : this.#accept(moved);
  }

  #accept(reserved: CounterState): void {
    this.#reserved = reserved;
    this.#continueAt(this.#nextId);
  }

  #continueAt(id: bigint): void {
    this.#nextId = id > this.#reserved.floor ? id : this.#reserved.floor + 1n;
  }

  /** Dumps supply thousands of ids in a statement, so only the first one is sent to another process at once. */
  rebase(used: bigint): ValueOrPromise<void> {
    if (used >= this.#nextId) this.#nextId = used + 1n;
    const isFirst = this.#rowsSeen++ === 0;
    if (this.#peers !== undefined) return this.#publishToPeers(this.#peers, used);
    return isFirst || !this.#counter.isOrdered ? this.#movePast(0n) : undefined;
  }

  publish(upcoming?: readonly bigint[]): ValueOrPromise<void> {
    if (upcoming === undefined) return this.#movePast(0n);
    const peers = this.#peers;
    if (peers === undefined) return this.#movePast(upcoming.reduce(largerId, 0n));
    return upcoming.reduce<ValueOrPromise<void>>(
      (before, id) => (id > 0n ? chain(before, () => this.#publishToPeers(peers, id)) : before),
      undefined,
    );
  }

  #publishToPeers(peers: PeerIdRanges, id: bigint): ValueOrPromise<void> {
    return chain(this.#movePast(id), () => peers.exclude(this.#counter.key, id));
  }

  #movePast(upcoming: bigint): ValueOrPromise<void> {
    const used = upcoming >= this.#nextId ? upcoming : this.#nextId - 1n;
    if (used > this.#reserved.position && !this.#counters.isPast(this.#counter.key, used)) return this.#move(used, 0);
  }

  flush(): ValueOrPromise<void> {
    if (this.#nextId > this.#reserved.position) return this.#movePast(0n);
    // A failure to return ids only leaves a gap.
    const returned = this.#move(this.#nextId - 1n, 0);
    return isPromise(returned) ? returned.catch(reportIfBug) : undefined;
  }

  mark(): bigint {
    return this.#nextId;
  }

  returnUnusedId(mark: bigint, after: bigint): void {
    if (this.#nextId === after) this.#continueAt(mark);
  }
}
