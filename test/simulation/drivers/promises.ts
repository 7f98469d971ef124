/**
 * Checks PD's guarantees across all members and restarts: no timestamp or id is issued twice, and no acknowledged state
 * is lost.
 */

import { NO_TS, type Ts } from '../../../base/index.ts';
import { check } from '../support/outcome.ts';

export class Promises {
  #greatestTs: Ts = NO_TS;
  readonly #timestamps = new Set<Ts>();
  readonly #ids = new Set<number>();
  #safePoint: Ts = NO_TS;
  readonly #stores = new Set<number>();

  /** Records a timestamp request. Pass the response to the returned function, which may throw CheckFailed. */
  asksTimestamps(): (last: Ts, count: number) => void {
    const before = this.#greatestTs;
    return (last, count) => {
      const first = (last - BigInt(count - 1)) as Ts;
      check(first > before, () => `timestamps from ${first} on were answered after ${before}`);
      for (let ts = first; ts <= last; ts++) {
        check(!this.#timestamps.has(ts), () => `timestamp ${ts} was handed out twice`);
        this.#timestamps.add(ts);
      }
      if (last > this.#greatestTs) this.#greatestTs = last;
    };
  }

  gotIds(first: number, count: number): void {
    for (let id = first; id < first + count; id++) {
      check(!this.#ids.has(id), () => `id ${id} was handed out twice`);
      this.#ids.add(id);
    }
  }

  get latestTs(): Ts {
    return this.#greatestTs;
  }

  asksSafePoint(): (reached: Ts) => void {
    const before = this.#safePoint;
    return (reached) => {
      check(reached >= before, () => `the safe point went back from ${before} to ${reached}`);
      if (reached > this.#safePoint) this.#safePoint = reached;
    };
  }

  putStore(storeId: number): void {
    this.#stores.add(storeId);
  }

  /** Throws CheckFailed unless all stores that were registered before the question are there. */
  asksStores(): (storeIds: readonly number[]) => void {
    const expected = [...this.#stores];
    return (storeIds) => {
      const missing = expected.find((storeId) => !storeIds.includes(storeId));
      check(missing === undefined, () => `store ${missing} was registered and is not known any more`);
    };
  }
}
