/** Finds out whether other transactions have committed a change in a key range after a timestamp. */

import { chain, type KeyRange, type KvPair, nextKey, type Ts, type ValueOrPromise } from '../../base/index.ts';
import { isSingleKey } from '../kv/key-tree.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { scanAroundTombstones, skipCachedTombstones } from './deleted-keys.ts';
import { DATA_FAMILY, familyRange, plainUserKey } from './keys.ts';
import type { RangeRead } from './range-lock.ts';
import { fetchNewest, type ReadTs, readTsOf } from './read.ts';
import { isCommittedAfter, isVersion, startTsOf } from './version.ts';

/** The number of records that one step examines. It exceeds the largest page that a locking scan reads. */
const RECORDS_PER_SCAN_STEP = 2048;

/** The result of one step: a change was found, none exists, or this part of the range is still to be examined. */
export type ChangeSearch = 'changed' | 'unchanged' | KeyRange;

export function searchChanges(kv: KvReader, { range, sinceTs }: RangeRead, ownTs: Ts): ValueOrPromise<ChangeSearch> {
  const since = readTsOf(sinceTs);
  if (isSingleKey(range)) {
    return chain(fetchNewest(kv, [range.start]), ([record]) =>
      record !== undefined && isChange(record, since, ownTs) ? 'changed' : 'unchanged',
    );
  }
  const unknown = skipCachedTombstones(kv, familyRange(DATA_FAMILY, range), since, true);
  const scanned = scanAroundTombstones(kv, unknown, since, RECORDS_PER_SCAN_STEP, false);
  return chain(scanned, (records: readonly KvPair[]): ChangeSearch => {
    if (records.some(({ value }) => isChange(value, since, ownTs))) return 'changed';
    const last = records[RECORDS_PER_SCAN_STEP - 1];
    return last === undefined ? 'unchanged' : { start: nextKey(plainUserKey(last.key)), end: range.end };
  });
}

function isChange(record: Uint8Array, since: ReadTs, ownTs: Ts): boolean {
  return isVersion(record) && isCommittedAfter(record, since.high, since.low) && startTsOf(record) !== ownTs;
}
