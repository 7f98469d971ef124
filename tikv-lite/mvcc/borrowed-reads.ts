/**
 * Snapshot reads from the range cache that copy nothing. Each returns undefined or false if a key is not cached, or if
 * its newest version is above the read timestamp and the older one is not cached. Locks are the caller's business.
 */

import { type Key, type KeyRange, nextKey, partOf } from '../../base/index.ts';
import type { BorrowedPage, BorrowedPairs, BorrowedRanges } from '../kv/borrowed-pairs.ts';
import { ENTRY_OFFSETS } from '../kv/entries.ts';
import type { KeySet } from '../kv/key-set.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { cachedRecord } from './cached-versions.ts';
import { DATA_FAMILY } from './keys.ts';
import type { ReadTs } from './read.ts';
import { isTsAbove } from './timestamp.ts';
import { COMMIT_TS_OFFSET, isPut, isPutFlags, valueOffset } from './version.ts';

/** Reads as many of the leading ranges as have at most `limit` keys together. */
export function borrowRanges(
  kv: KvReader,
  ranges: readonly KeyRange[],
  at: ReadTs,
  limit: number,
): BorrowedRanges | undefined {
  const found = kv.cache?.borrowRanges(DATA_FAMILY, ranges, limit);
  return found !== undefined && keepVisibleVersions(kv, found.pairs, at) ? found : undefined;
}

/** Examines up to `limit` keys. A page of only deleted keys is left to `readPage`, which skips those that follow. */
export function borrowPage(
  kv: KvReader,
  range: KeyRange,
  at: ReadTs,
  limit: number,
  reverse: boolean,
): BorrowedPage | undefined {
  const pairs = kv.cache?.borrowPage(DATA_FAMILY, range, limit, reverse);
  if (pairs === undefined) return undefined;
  const last = pairs.count < limit ? undefined : (pairs.key(limit - 1).slice(DATA_FAMILY.length) as Key);
  if (!keepVisibleVersions(kv, pairs, at)) return undefined;
  if (last === undefined) return { pairs, rest: undefined };
  const rest = reverse ? { start: range.start, end: last } : { start: nextKey(last), end: range.end };
  return pairs.count === 0 ? undefined : { pairs, rest };
}

/** Sets the pairs of `into` at the positions of the keys that exist. */
export function borrowKeys(kv: KvReader, keys: KeySet, at: ReadTs, into: BorrowedPairs): boolean {
  if (kv.cache?.borrowKeys(DATA_FAMILY, keys, into) !== true) return false;
  for (const pair of keys.positions) if (!into.isAbsent(pair) && !useVisibleVersion(kv, into, pair, at)) return false;
  return true;
}

function keepVisibleVersions(kv: KvReader, pairs: BorrowedPairs, at: ReadTs): boolean {
  for (let pair = 0; pair < pairs.count; pair++) if (!useVisibleVersion(kv, pairs, pair, at)) return false;
  pairs.dropAbsent();
  return true;
}

/** Turns an engine key and its newest record into the user key and its value at the timestamp. */
function useVisibleVersion(kv: KvReader, pairs: BorrowedPairs, pair: number, { high, low }: ReadTs): boolean {
  const { places } = pairs;
  const bytes = pairs.buffers[2 * pair + 1]!;
  const record = places[ENTRY_OFFSETS * pair + 2]!;
  places[ENTRY_OFFSETS * pair]! += DATA_FAMILY.length;
  if (isTsAbove(bytes, record + COMMIT_TS_OFFSET, high, low)) {
    const older = cachedRecord(kv, pairs.key(pair), high, low);
    if (older === undefined) return false;
    if (older === null || !isPut(older)) pairs.setAbsent(pair);
    else pairs.setValue(pair, partOf(older, 0, older.length), valueOffset(older[0]!), older.length);
  } else if (isPutFlags(bytes[record]!)) places[ENTRY_OFFSETS * pair + 2] = record + valueOffset(bytes[record]!);
  else pairs.setAbsent(pair);
  return true;
}
