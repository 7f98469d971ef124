/**
 * Keeps, for each table, an upper bound on the timestamps of the writes in a region. If a table has not changed since a
 * transaction began, its pessimistic lock requests need not read their keys to check for conflicts. That saves a second
 * read of every row in a statement that changes many rows.
 *
 * The initial bound is the timestamp that this leader fetched when it was elected or when its range grew, which covers
 * the writes of earlier leaders. Every later write raises the bound before it is proposed.
 */

import { type Key, type KeyRange, MAX_TS, NO_TS, type Ts } from '../../base/index.ts';

/**
 * Byte 8 is the low byte of the table id. It only selects a bucket, so any other byte would be correct, but less
 * selective.
 */
const BUCKET_BYTE = 8;

function tableBucketOf(key: Key): number {
  return key.length <= BUCKET_BYTE ? 0 : ((key.charCodeAt(0) & 3) << 8) | key.charCodeAt(BUCKET_BYTE);
}

export class TableWriteTimes {
  readonly #lastWriteTsByBucket = new Map<number, Ts>();
  #inheritedMaxWriteTs = MAX_TS;

  /** Sets the bound for the writes of earlier leaders, or MAX_TS while it is unknown. */
  inherit(ts: Ts): void {
    this.#inheritedMaxWriteTs = ts;
  }

  /** Records that the keys are about to be written with timestamps up to `ts`. */
  note(keys: readonly Key[], ts: Ts): void {
    if (ts === NO_TS) return;
    let last = -1;
    for (const key of keys) {
      const group = tableBucketOf(key);
      if (group !== last && ts > (this.#lastWriteTsByBucket.get(group) ?? NO_TS))
        this.#lastWriteTsByBucket.set(group, ts);
      last = group;
    }
  }

  /** Returns an upper bound on the timestamps written for the key. */
  maxWriteTsOf(key: Key): Ts {
    const own = this.#lastWriteTsByBucket.get(tableBucketOf(key)) ?? NO_TS;
    return own > this.#inheritedMaxWriteTs ? own : this.#inheritedMaxWriteTs;
  }

  /** Returns whether the range lies in one table that certainly has no write after `ts`. */
  isUnchangedSince({ start, end }: KeyRange, ts: Ts): boolean {
    if (start.length <= BUCKET_BYTE || this.maxWriteTsOf(start) > ts) return false;
    return end?.startsWith(start.slice(0, BUCKET_BYTE + 1)) === true;
  }

  /** Returns whether all writes of the keys are certainly older than `ts`. */
  areWritesOlderThan(keys: readonly Key[], ts: Ts): boolean {
    return keys.every((key) => this.maxWriteTsOf(key) < ts);
  }
}
