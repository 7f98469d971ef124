/** Assembles the results of point reads into a size-limited BatchGet response. */

import type { Key, KvPair } from '../../base/index.ts';
import type { LockInfo } from '../mvcc/lock.ts';
import { type BatchRead, LockedRead, type PointRead } from '../mvcc/read.ts';

/** Bytes of values after which the remaining keys are left unread. */
export const MAX_BATCH_BYTES = 1 << 20;
/** The assumed size of a value that is still being read from disk. */
export const ASSUMED_PENDING_VALUE_BYTES = MAX_BATCH_BYTES / 16;

/**
 * `values[i]` is the result for `keys[i]`. Keys without a result, and those beyond the size limit, are returned as
 * unread.
 */
export function toBatchReadResult(keys: readonly Key[], values: readonly PointRead[]): BatchRead {
  const pairs: KvPair[] = [];
  const locks: LockInfo[] = [];
  let count = 0;
  for (let bytes = 0; count < values.length && bytes < MAX_BATCH_BYTES; count++) {
    const value = values[count];
    if (value instanceof LockedRead) locks.push(value.lock);
    else if (value !== undefined) {
      pairs.push({ key: keys[count]!, value });
      bytes += value.length;
    }
  }
  return count === keys.length ? { pairs, locks } : { pairs, locks, unread: keys.slice(count) };
}
