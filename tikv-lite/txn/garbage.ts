/**
 * Runs one bounded step of MVCC garbage collection in a region. It scans the column family of old versions (`h`), then
 * that of rollback and lock records (`s`), and removes the garbage of the keys that it finds. Every key with garbage
 * has a record in one of the two, so keys without old versions are never read.
 */

import { type Key, type KeyRange, MAX_TS, NO_TS, type Ts, type ValueOrPromise } from '../../base/index.ts';
import type { Changes } from '../mvcc/changes.ts';
import { gcKeys } from '../mvcc/commands/gc.ts';
import {
  type Family,
  familyRange,
  HISTORY_FAMILY,
  STATUS_FAMILY,
  tsOfVersionedKey,
  userKeyOfVersionedKey,
} from '../mvcc/keys.ts';
import type { MvccReader } from '../mvcc/reader.ts';
import { commitTsOf, decodeStatus } from '../mvcc/version.ts';
import type { RegionKv } from '../raftstore/region-kv.ts';
import type { GcScanSlice } from './garbage-due.ts';
import type { GcCursor, GcSlice } from './region-service.ts';

/** The number of records examined per slice, which bounds the time between yields. */
const RECORDS_PER_GC_SLICE = 256;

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
): Promise<GcSlice & GcScanSlice> {
  const family: Family = cursor.startsWith(STATUS_FAMILY) ? STATUS_FAMILY : HISTORY_FAMILY;
  const whole = familyRange(family, region);
  const start = cursor === '' ? whole.start : cursor;
  const page = await kv.read().scan({ start, end: whole.end }, RECORDS_PER_GC_SLICE, false);
  const keys = new Set<Key>();
  let dueTs = MAX_TS;
  const awaits = (ts: Ts): void => {
    if (ts > safePoint && ts < dueTs) dueTs = ts;
  };
  for (const { key, value } of page) {
    const commitTs = family === HISTORY_FAMILY ? tsOfVersionedKey(key) : decodeStatus(value).commitTs;
    const ts = commitTs === NO_TS ? tsOfVersionedKey(key) : commitTs;
    if (ts <= safePoint) keys.add(userKeyOfVersionedKey(key));
    else awaits(ts);
  }
  let removedRecords = 0;
  const distinct = [...keys];
  if (distinct.length > 0) {
    await run(distinct, (reader) => {
      const changes = gcKeys(reader, distinct, safePoint);
      removedRecords = changes.operations.length;
      if (removedRecords > 0) return { changes };
      // A retained old version becomes garbage when the safe point passes the next newer one.
      for (const key of distinct) {
        const newest = reader.newest(key);
        if (newest !== undefined) awaits(commitTsOf(newest));
      }
      return { changes };
    });
  }
  // A key with very many versions may have some left.
  if (removedRecords > 0) dueTs = NO_TS;
  const last = page[RECORDS_PER_GC_SLICE - 1];
  if (last !== undefined) return { next: `${last.key}\0` as Key, removedRecords, dueTs };
  const next = family === HISTORY_FAMILY ? familyRange(STATUS_FAMILY, region).start : undefined;
  return { next, removedRecords, dueTs };
}
