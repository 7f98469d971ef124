/**
 * MVCC garbage collection for a list of keys: removes the versions that no read at or above the safe point can see.
 *
 * All versions above the safe point are kept. Of the others, the newest is kept if it is a put. Records of rollbacks
 * and lock-only commits below the safe point are removed. The deletions for one key are written in one batch.
 */

import { type Key, type KeyRange, type KvPair, NO_TS, type Ts } from '../../../base/index.ts';
import { Changes } from '../changes.ts';
import { dataKey, historyRange, statusRange, tsOfVersionedKey } from '../keys.ts';
import type { MvccReader } from '../reader.ts';
import { commitTsOf, decodeStatus, isPut, isVersion, newestTsOf } from '../version.ts';

/** The number of records examined per key and call. The rest is left to a later call. */
const GC_PAGE_SIZE = 1024;

/** The number of records of adjacent keys that are read together. */
const BATCH_READ_RECORDS = 1024;

type RecordLookup = (key: Key) => readonly KvPair[];

/** Cleans distinct keys, ascending and close to each other. */
export function gcKeys(reader: MvccReader, keys: readonly Key[], safePoint: Ts): Changes {
  const changes = new Changes();
  const history = readRecordsInBatch(reader, keys, (key) => historyRange(key, safePoint));
  const statuses = readRecordsInBatch(reader, keys, (key) => statusRange(key, safePoint));
  reader.forEachWithBatchedFetch(keys, (key) =>
    collectKeyGarbage(changes, reader, key, safePoint, history(key), statuses(key)),
  );
  return changes;
}

/**
 * Reads one page for all keys, which must be requested in order. A key beyond that page needs its own read, which
 * suspends and reruns the command if it goes to disk.
 */
function readRecordsInBatch(reader: MvccReader, keys: readonly Key[], rangeOf: (key: Key) => KeyRange): RecordLookup {
  const whole = { start: rangeOf(keys[0]!).start, end: rangeOf(keys[keys.length - 1]!).end };
  const page = reader.page(whole, BATCH_READ_RECORDS);
  let at = 0;
  return (key) => {
    const range = rangeOf(key);
    while (at < page.length && page[at]!.key < range.start) at++;
    const from = at;
    while (at < page.length && page[at]!.key < range.end!) at++;
    return at === BATCH_READ_RECORDS ? reader.page(range, GC_PAGE_SIZE) : page.slice(from, at);
  };
}

function collectKeyGarbage(
  changes: Changes,
  reader: MvccReader,
  key: Key,
  safePoint: Ts,
  history: readonly KvPair[],
  statuses: readonly KvPair[],
): void {
  const newest = reader.newest(key);
  const newestIsBelow = newest !== undefined && isVersion(newest) && commitTsOf(newest) <= safePoint;
  const dropsAll = newest === undefined || newestIsBelow || (history[0] !== undefined && !isPut(history[0].value));
  const seesAllVersions = history.length < GC_PAGE_SIZE;
  // Delete the oldest versions first and a tombstone last, so that an interruption cannot resurrect a value.
  for (let i = history.length - 1; i >= (dropsAll ? 0 : 1); i--) {
    const isGuard = i === 0 && !seesAllVersions;
    if (!isGuard) changes.deleteRecord(history[i]!.key);
  }
  // A full page keeps its last record, so that a later call finds the key again and can remove its `d` record.
  for (const pair of statuses.slice(0, GC_PAGE_SIZE - 1)) {
    const status = decodeStatus(pair.value);
    const statusTs = status.commitTs === NO_TS ? tsOfVersionedKey(pair.key) : status.commitTs;
    if (statusTs <= safePoint) changes.deleteRecord(pair.key);
  }
  const seesAll = seesAllVersions && statuses.length < GC_PAGE_SIZE;
  if (newest !== undefined && seesAll && isObsoleteRecord(newest, safePoint)) changes.deleteRecord(dataKey(key));
}

/** Returns whether the `d` record is obsolete: a deletion or a bare status at or below the safe point. */
function isObsoleteRecord(newest: Uint8Array, safePoint: Ts): boolean {
  return !isPut(newest) && newestTsOf(newest) <= safePoint;
}
