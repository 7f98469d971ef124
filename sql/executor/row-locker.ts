/** Takes pessimistic locks on the rows that a locking read returns, in batches. */

import { chain, type Key, type ValueOrPromise } from '../../base/index.ts';
import type { RowLock } from '../plan/logical-plan.ts';
import { KEYS_PER_LOCK, type LockContext } from '../table/write-session.ts';

/**
 * Locks the first `wanted` rows, where `keys[i]` is the record key of row i. With SKIP LOCKED, later rows replace those
 * that other transactions hold. Returns the indexes of the locked rows in ascending order.
 */
export function lockRows(
  locks: LockContext,
  lock: RowLock,
  keys: readonly Key[],
  wanted: number,
): ValueOrPromise<readonly number[]> {
  return lockFrom(0, []);

  function lockFrom(start: number, before: readonly number[]): ValueOrPromise<readonly number[]> {
    const end = Math.min(keys.length, start + wanted - before.length, start + KEYS_PER_LOCK);
    if (end <= start) return before;
    const asked = start === 0 && end === keys.length ? keys : keys.slice(start, end);
    const taken = locks.transaction.lockKeys(asked, {
      forUpdateTs: locks.forUpdateTs,
      waitTimeoutMs: lock.wait === 'wait' ? locks.waitTimeoutMs : 0,
      skipLocked: lock.wait === 'skip-locked',
    });
    return chain(taken, ({ locked }) => {
      const held = locked.length === asked.length ? undefined : new Set(locked);
      const rows = before.slice();
      for (let i = start; i < end; i++) if (held?.has(keys[i] as Key) !== false) rows.push(i);
      const pause = end < keys.length ? locks.evaluation.yieldIfDue?.() : undefined;
      return pause === undefined ? lockFrom(end, rows) : pause.then(() => lockFrom(end, rows));
    });
  }
}
