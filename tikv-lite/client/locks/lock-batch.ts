/**
 * Batches pessimistic lock requests: consecutive keys of a statement that belong to one region share a request. The
 * lock order is the same as with single requests, because a batch stops at the first key that another transaction
 * holds.
 */

import type { Key, KeyRange } from '../../../base/index.ts';
import { rangeContains } from '../../kv/key-tree.ts';

/** The maximum number of keys in one request. */
const MAX_BATCH_KEYS = 256;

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
  const run: Key[] = [];
  /** While the keys ascend, none can be a duplicate. */
  let seen: Set<Key> | undefined;
  for (let i = from; i < keys.length && run.length < MAX_BATCH_KEYS; i++) {
    const key = keys[i]!;
    if (seen === undefined && i > from && key <= keys[i - 1]!) seen = new Set(run);
    if (isSingle(key) || seen?.has(key) === true || !rangeContains(range, key)) break;
    run.push(key);
    seen?.add(key);
  }
  return run;
}
