/**
 * Reads recently replaced versions from the version cache. A transaction needs them whenever a key is written while it
 * runs, and the cache saves a history lookup in the engine.
 */

import type { Key } from '../../base/index.ts';
import type { KvReader, WriteOperation } from '../kv/kv-engine.ts';
import { dataKey, HISTORY_FAMILY, LOCK_FAMILY, userKeyOfVersionedKey } from './keys.ts';
import { commitTsHighBits, commitTsLowBits, isCommittedAfter } from './version.ts';

const HISTORY_FAMILY_BYTE = HISTORY_FAMILY.charCodeAt(0);
const LOCK_FAMILY_BYTE = LOCK_FAMILY.charCodeAt(0);

/** The maximum number of cached versions to walk. For a very hot key, the engine finds the version faster. */
const MAX_VERSIONS_WALKED = 64;

/**
 * Returns the record of a user key that was current at the timestamp: null if there was none, undefined on a cache
 * miss.
 */
export function cachedRecord(kv: KvReader, key: Key, high: number, low: number): Uint8Array | null | undefined {
  let newer: Uint8Array | undefined;
  let steps = 0;
  for (const record of kv.cache?.versions(dataKey(key)) ?? []) {
    if (record === null) return null;
    // Log replay writes older records over newer ones.
    if (newer !== undefined && !isCommittedAfter(newer, commitTsHighBits(record), commitTsLowBits(record)))
      return undefined;
    if (!isCommittedAfter(record, high, low)) return record;
    if (++steps > MAX_VERSIONS_WALKED) return undefined;
    newer = record;
  }
  return undefined;
}

/**
 * Returns whether the operation inserts a version that is older than the newest one of its key. Such a history write is
 * followed directly by the removal of its lock, while a replaced version is followed by its replacement or stands
 * alone.
 */
export function isOutOfOrderVersion(operation: WriteOperation, next: WriteOperation | undefined): boolean {
  if (operation.kind !== 'put' || operation.key.charCodeAt(0) !== HISTORY_FAMILY_BYTE) return false;
  return next?.kind === 'delete' && next.key.charCodeAt(0) === LOCK_FAMILY_BYTE;
}

/** Returns the `d` key whose cached version chain the operation makes incomplete. */
export function cacheKeyInvalidatedBy(operation: WriteOperation, next: WriteOperation | undefined): Key | undefined {
  return isOutOfOrderVersion(operation, next) ? dataKey(userKeyOfVersionedKey(operation.key)) : undefined;
}
