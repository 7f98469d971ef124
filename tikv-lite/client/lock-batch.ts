/**
 * Batches pessimistic lock requests: consecutive keys of a statement that belong to one region share a request. The
 * lock order is the same as with single requests, because a batch stops at the first key that another transaction
 * holds.
 */

import type { Key, KeyRange } from '../../base/index.ts';
import { rangeContains } from '../kv/key-tree.ts';

/** The maximum number of keys in one request. */
const MAX_RUN_KEYS = 256;

/**
 * Returns the batch that begins at `keys[from]` in the region over `range`. It ends before any key for which `isSingle`
 * is true.
 */
export function lockBatchAt(
  range: KeyRange,
  keys: readonly Key[],
  from: number,
  isSingle: (key: Key) => boolean,
): readonly Key[] {
  const run = new Set<Key>();
  for (let i = from; i < keys.length && run.size < MAX_RUN_KEYS; i++) {
    const key = keys[i]!;
    if (isSingle(key) || run.has(key) || !rangeContains(range, key)) break;
    run.add(key);
  }
  return [...run];
}
