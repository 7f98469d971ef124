/**
 * The key layout of the MVCC column families. One LevelDB holds them all, distinguished by the first byte:
 *
 *   l key                      the lock, at most one per key
 *   d key                      the newest committed version, inline
 *   h escape(key) ~commit_ts   older versions, newest first
 *   s escape(key) ~start_ts    the status of a transaction that left no version here (rollback, lock-only commit)
 *   g escape(key) ~n ~start_ts range locks that begin at the key, only while a leader hands them to its successor
 *
 * `l` and `d` hold the plain key, so a read is one lookup or one ordered scan. `h` and `s` have a suffix, so their
 * keys are escaped (groups of 8 bytes with a marker, as in TiKV) and no escaped key is a prefix of another.
 */

import { decodeBytes, encodeBytes, type Key, type KeyRange, type Ts } from '../../base/index.ts';
import { descendingTs, tsOfSuffix } from './timestamp.ts';

export const LOCK_FAMILY = 'l';
export const DATA_FAMILY = 'd';
export const HISTORY_FAMILY = 'h';
export const STATUS_FAMILY = 's';
export const RANGE_LOCK_FAMILY = 'g';
export const FAMILIES = [LOCK_FAMILY, DATA_FAMILY, HISTORY_FAMILY, STATUS_FAMILY, RANGE_LOCK_FAMILY] as const;
export type Family = (typeof FAMILIES)[number];

const TS_SUFFIX_BYTES = 8;

/** The memcomparable form of a key: order is kept and no result is a prefix of another. */
export function escapeKey(key: Key): string {
  return encodeBytes(key);
}

/** The inverse of `escapeKey`. */
function unescapeKey(escaped: string): Key {
  return decodeBytes(escaped).value as Key;
}

export function lockKey(key: Key): Key {
  return (LOCK_FAMILY + key) as Key;
}

/**
 * Caches the last key, because a write follows a read of the same key and V8 would copy and hash a new concatenation.
 */
const lastDataKeyCache = { key: '' as Key, dataKey: DATA_FAMILY as Key };

export function dataKey(key: Key): Key {
  if (key !== lastDataKeyCache.key) {
    lastDataKeyCache.key = key;
    lastDataKeyCache.dataKey = (DATA_FAMILY + key) as Key;
  }
  return lastDataKeyCache.dataKey;
}

export function statusKey(key: Key, startTs: Ts): Key {
  return (STATUS_FAMILY + escapeKey(key) + descendingTs(startTs)) as Key;
}

export function rangeLockKey(key: Key, number: number, startTs: Ts): Key {
  return (RANGE_LOCK_FAMILY + escapeKey(key) + descendingTs(BigInt(number) as Ts) + descendingTs(startTs)) as Key;
}

/** The user key of a `l` or `d` key. */
export function plainUserKey(engineKey: Key): Key {
  return engineKey.slice(1) as Key;
}

/** The user key of a `h` or `s` key. */
export function userKeyOfVersionedKey(engineKey: Key): Key {
  return unescapeKey(engineKey.slice(1, -TS_SUFFIX_BYTES));
}

/** Returns whether two `h` or `s` keys differ only in their timestamps. */
export function haveSameUserKey(one: Key, other: Key): boolean {
  return one.slice(0, -TS_SUFFIX_BYTES) === other.slice(0, -TS_SUFFIX_BYTES);
}

/** The timestamp of a `h` (commit) or `s` (start) key. */
export function tsOfVersionedKey(engineKey: Key): Ts {
  return tsOfSuffix(engineKey);
}

const ZERO_TS_SUFFIX = '\0'.repeat(TS_SUFFIX_BYTES);

/**
 * An `h` key that is never stored. Its deletion before a `d` record marks that the previous version is already in `h`.
 */
export function movedToHistoryMarkerKey(historyKey: Key): Key {
  return (historyKey.slice(0, -TS_SUFFIX_BYTES) + ZERO_TS_SUFFIX) as Key;
}

export function isMovedToHistoryMarker(engineKey: Key): boolean {
  return engineKey.startsWith(HISTORY_FAMILY) && engineKey.endsWith(ZERO_TS_SUFFIX);
}

/** All engine keys of one family that belong to a range of user keys. */
export function familyRange(family: Family, range: KeyRange): KeyRange {
  const versioned = family !== LOCK_FAMILY && family !== DATA_FAMILY;
  const place = (key: Key): Key => (family + (versioned ? escapeKey(key) : key)) as Key;
  const familyEnd = String.fromCharCode(family.charCodeAt(0) + 1) as Key;
  return {
    start: range.start === '' ? (family as Key) : place(range.start),
    end: range.end === undefined ? familyEnd : place(range.end),
  };
}

/** The `h` keys of one user key with `newest ≥ commit_ts > oldest`; without `oldest` down to the first version. */
export function historyRange(key: Key, newest: Ts, oldest?: Ts): KeyRange {
  return versionedRange(HISTORY_FAMILY, key, newest, oldest);
}

/** The `s` keys of one user key with `newest ≥ start_ts > oldest`; without `oldest` all of the older ones. */
export function statusRange(key: Key, newest: Ts, oldest?: Ts): KeyRange {
  return versionedRange(STATUS_FAMILY, key, newest, oldest);
}

function versionedRange(family: Family, key: Key, newest: Ts, oldest: Ts | undefined): KeyRange {
  const prefix = family + escapeKey(key);
  const end = oldest === undefined ? `${prefix}\xff\xff\xff\xff\xff\xff\xff\xff\xff` : prefix + descendingTs(oldest);
  return { start: (prefix + descendingTs(newest)) as Key, end: end as Key };
}
