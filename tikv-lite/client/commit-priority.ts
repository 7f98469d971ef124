/**
 * Commit priority keeps readers from starving a writer. A reader usually pushes the min_commit_ts of a live transaction
 * and reads past its locks. The store then rejects a commit_ts that was chosen before the push, so a commit that is slower
 * than the gap between two readers would never succeed.
 *
 * After its first rejection, a transaction therefore marks its primary lock, and readers wait for its outcome instead of
 * pushing. The mark is in the last digits of the TTL, which is the only field of a prewritten lock that TiKV lets its
 * holder change. It affects only progress: a reader that ignores it, or sees it by accident, still reads correctly.
 */

import type { LockInfo } from '../mvcc/lock.ts';

const MODULUS_MS = 1000;
const MARK_MS = 999;

export function hasCommitPriority({ ttlMs }: Pick<LockInfo, 'ttlMs'>): boolean {
  return ttlMs % MODULUS_MS === MARK_MS;
}

/** Rounds a TTL up to the next one with the mark. */
export function ttlWithPriority(ttlMs: number): number {
  return ttlMs - (ttlMs % MODULUS_MS) + MARK_MS;
}

/** Rounds a TTL up to the next one without the mark. */
export function ttlWithoutPriority(ttlMs: number): number {
  return hasCommitPriority({ ttlMs }) ? ttlMs + 1 : ttlMs;
}
