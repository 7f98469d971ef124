/**
 * Versions that were the newest a moment ago, as the cache remembers them: a read meets them wherever somebody writes while its
 * transaction runs, and need not enter the engine for them.
 */

import type { Key } from '../../base/index.ts';
import type { KvReader, WriteOperation } from '../kv/kv-engine.ts';
import { dataKey, HISTORY_FAMILY, LOCK_FAMILY, versionedUserKey } from './keys.ts';
import { commitHighOf, commitLowOf, isCommittedAfter } from './version.ts';

const HISTORY = HISTORY_FAMILY.charCodeAt(0);
const LOCK = LOCK_FAMILY.charCodeAt(0);

/** Versions that a read goes back in memory; of a key that changes all the time the engine finds the right one faster. */
const MAX_STEPS = 64;

/** The record that was the newest one of a user's key at that time: null where it had none, undefined where the cache does not remember. */
export function cachedRecord(kv: KvReader, key: Key, high: number, low: number): Uint8Array | null | undefined {
  let newer: Uint8Array | undefined;
  let steps = 0;
  for (const record of kv.cache?.versions(dataKey(key)) ?? []) {
    if (record === null) return null;
    // A log that is replayed writes earlier records over later ones.
    if (newer !== undefined && !isCommittedAfter(newer, commitHighOf(record), commitLowOf(record))) return undefined;
    if (!isCommittedAfter(record, high, low)) return record;
    if (++steps > MAX_STEPS) return undefined;
    newer = record;
  }
  return undefined;
}

/**
 * Whether the operation puts a version behind the newest one of its key, where its commit_ts belongs. What takes the place of
 * another is followed by that, or comes alone; this one is followed by the end of its lock.
 */
export function isBehindNewest(operation: WriteOperation, next: WriteOperation | undefined): boolean {
  if (operation.kind !== 'put' || operation.key.charCodeAt(0) !== HISTORY) return false;
  return next?.kind === 'delete' && next.key.charCodeAt(0) === LOCK;
}

/** The `d` key whose remembered records are not all of its versions any more. */
export function rewrittenBy(operation: WriteOperation, next: WriteOperation | undefined): Key | undefined {
  return isBehindNewest(operation, next) ? dataKey(versionedUserKey(operation.key)) : undefined;
}
