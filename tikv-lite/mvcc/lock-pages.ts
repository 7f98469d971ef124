/** Reads the prewrite locks of one large transaction from the lock column family (`l`), a page at a time. */

import type { Key, KeyRange, Ts } from '../../base/index.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { familyRange, LOCK_FAMILY, plainUserKey } from './keys.ts';
import { decodeLockedChange, isPrewriteRecordOf, type LockedChange } from './lock.ts';
import { remainingRange } from './read.ts';
import { tsHigh, tsLow } from './timestamp.ts';

const MAX_PAGE_LOCKS = 512;
/** A scan is limited by count, so the first page is small and later ones are sized to have about `PAGE_BYTES`. */
const FIRST_PAGE_LOCKS = 16;
const PAGE_BYTES = 128 << 10;

export class LockPages {
  /** The keys that are still to be read, or undefined at the end. */
  rest: KeyRange | undefined;
  readonly #startTs: Ts;
  #limit = FIRST_PAGE_LOCKS;

  constructor(startTs: Ts, range: KeyRange) {
    this.#startTs = startTs;
    this.rest = range;
  }

  /** Returns the next locks in key order. A page may be empty before the end. */
  async next(kv: KvReader): Promise<readonly LockedChange[]> {
    const { rest } = this;
    if (rest === undefined) return [];
    const records = await kv.scan(familyRange(LOCK_FAMILY, rest), this.#limit, false);
    this.rest = remainingRange(records, rest, this.#limit, false);
    const [high, low] = [tsHigh(this.#startTs), tsLow(this.#startTs)];
    const locks: LockedChange[] = [];
    let bytes = 1;
    for (const { key, value } of records) {
      bytes += key.length + value.length;
      if (isPrewriteRecordOf(value, high, low)) locks.push(decodeLockedChange(plainUserKey(key), value));
    }
    this.#limit = Math.min(MAX_PAGE_LOCKS, 4 * this.#limit, 1 + Math.floor((records.length * PAGE_BYTES) / bytes));
    return locks;
  }

  skipTo(start: Key): void {
    const { rest } = this;
    if (rest === undefined || start <= rest.start) return;
    this.rest = rest.end !== undefined && start >= rest.end ? undefined : { start, end: rest.end };
  }
}
