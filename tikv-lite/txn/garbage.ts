/**
 * Runs one bounded step of MVCC garbage collection in a region. It scans the column family of old versions (`h`), then
 * that of rollback and lock records (`s`), and removes the garbage of the keys that it finds. Every key with garbage
 * has a record in one of the two, so keys without old versions are never read.
 */

import {
  type Key,
  type KeyRange,
  type KvPair,
  NO_TS,
  nextKey,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import { effectiveLimit } from '../kv/page-size.ts';
import { Changes } from '../mvcc/changes.ts';
import { gcKeys } from '../mvcc/commands/gc.ts';
import {
  type Family,
  familyRange,
  HISTORY_FAMILY,
  haveSameUserKey,
  STATUS_FAMILY,
  tsOfVersionedKey,
  userKeyOfVersionedKey,
} from '../mvcc/keys.ts';
import type { MvccReader } from '../mvcc/reader.ts';
import { commitTsOf, decodeStatus } from '../mvcc/version.ts';
import type { RegionKv } from '../raftstore/region-kv.ts';
import type { GcScanSlice } from './garbage-due.ts';
import type { GcCursor } from './region-service.ts';

/** The number of records examined per slice, which bounds the time between yields. */
const RECORDS_PER_GC_SLICE = 256;
const BYTES_PER_GC_SLICE = 4 << 20;

type RunLatched = (
  keys: readonly Key[],
  command: (reader: MvccReader) => { readonly changes: Changes },
) => ValueOrPromise<unknown>;

export async function collectGarbageSlice(
  kv: RegionKv,
  region: KeyRange,
  safePoint: Ts,
  cursor: GcCursor,
  run: RunLatched,
): Promise<GcScanSlice> {
  const family: Family = cursor.startsWith(STATUS_FAMILY) ? STATUS_FAMILY : HISTORY_FAMILY;
  const whole = familyRange(family, region);
  const start = cursor === '' ? whole.start : cursor;
  const page = await kv.read().scan({ start, end: whole.end }, RECORDS_PER_GC_SLICE, false, BYTES_PER_GC_SLICE);
  const isFull = page.length >= effectiveLimit(page, RECORDS_PER_GC_SLICE, BYTES_PER_GC_SLICE);
  const last = isFull ? page.at(-1) : undefined;
  if (isFull && page.length > 1 && continuesExpiredRecords(cursor, page, safePoint)) return removeAllButLast(page, run);
  const keys = new Set<Key>();
  const awaited: Ts[] = [];
  for (const record of page) {
    const ts = expiryTsOf(record);
    if (ts <= safePoint) keys.add(userKeyOfVersionedKey(record.key));
    else awaited.push(ts);
  }
  let removedRecords = 0;
  let newest: readonly (Uint8Array | undefined)[] = [];
  const distinct = [...keys];
  if (distinct.length > 0) {
    await run(distinct, (reader) => {
      const changes = gcKeys(reader, distinct, safePoint);
      removedRecords = changes.operations.length;
      newest = distinct.map((key) => reader.newest(key));
      return { changes };
    });
  }
  // A retained old version becomes garbage when the safe point passes the next newer one.
  for (const record of newest) {
    const ts = record === undefined ? NO_TS : commitTsOf(record);
    if (ts > safePoint) awaited.push(ts);
  }
  if (last !== undefined) return { next: nextKey(last.key), removedRecords, awaited };
  const next = family === HISTORY_FAMILY ? familyRange(STATUS_FAMILY, region).start : undefined;
  return { next, removedRecords, awaited };
}

/** Returns the timestamp that the safe point must reach before an `h` or `s` record can be garbage. */
function expiryTsOf({ key, value }: KvPair): Ts {
  const commitTs = key.startsWith(STATUS_FAMILY) ? decodeStatus(value).commitTs : NO_TS;
  return commitTs === NO_TS ? tsOfVersionedKey(key) : commitTs;
}

/** Returns whether the page and the record before it belong to one key, and are at or below the safe point. */
function continuesExpiredRecords(cursor: GcCursor, page: readonly KvPair[], safePoint: Ts): boolean {
  const previous = cursor.slice(0, -1) as Key;
  return (
    haveSameUserKey(previous, page.at(-1)!.key) &&
    tsOfVersionedKey(previous) <= safePoint &&
    page.every((record) => expiryTsOf(record) <= safePoint)
  );
}

/**
 * Removes a page from the middle of a hot key's garbage. `gcKeys` begins at the safe point, so for each page it would make
 * the engine pass over all earlier deletions. The last record stays, so that the next slice finds the key again.
 */
async function removeAllButLast(page: readonly KvPair[], run: RunLatched): Promise<GcScanSlice> {
  const garbage = page.slice(0, -1);
  const lastKey = garbage.at(-1)!.key;
  await run([userKeyOfVersionedKey(lastKey)], () => {
    const changes = new Changes();
    for (const { key } of garbage) changes.deleteRecord(key);
    return { changes };
  });
  return { next: nextKey(lastKey), removedRecords: garbage.length, awaited: [] };
}
