/**
 * The record of when data was changed without the binlog, as under sql_log_bin = 0. A point-in-time restore cannot replay
 * the binlog across such a commit.
 *
 * The binlog records a commit here before it logs a later one. A restore needs only the first such commit after each
 * backup, so all those between two backups form one period.
 */

import { type Key, keyOf, type Ts } from '../../../base/index.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { decodeRecord, encodeRecord, readRecord } from '../../metadata/json-records.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';

const KEY: Key = keyOf('mshoal:binlog:unlogged');
/** Beyond this many periods, the two oldest are merged. */
const MAX_PERIODS = 512;

/** The commit timestamps, in decimal, of the first and the last unlogged transaction of a period. */
export interface UnloggedPeriod {
  readonly first: string;
  readonly last: string;
}

interface UnloggedRecord {
  readonly periods: readonly UnloggedPeriod[];
  /** A backup has begun since the last period, so the next commit starts another. */
  readonly isEnded: boolean;
}

/** Returns the periods, oldest first. */
export async function readUnloggedPeriods(storage: Storage): Promise<readonly UnloggedPeriod[]> {
  const value = await storage.getLatest(KEY);
  return value === undefined ? [] : decodeRecord<UnloggedRecord>(value).periods;
}

/** Commits that are already recorded are ignored, because every binlog node reports them, and again after a restart. */
export function recordUnloggedCommits(storage: Storage, first: Ts, last: Ts): Promise<void> {
  return inTransaction(storage, async (transaction) => {
    const stored = await readRecord<UnloggedRecord>(transaction, KEY);
    const periods = [...(stored?.periods ?? [])];
    const recordedTs = BigInt(periods.at(-1)?.last ?? 0);
    if (last <= recordedTs) return;
    const continued = stored?.isEnded === false ? periods.pop() : undefined;
    periods.push({
      first: continued?.first ?? String(first > recordedTs ? first : recordedTs + 1n),
      last: String(last),
    });
    const [oldest, second] = periods;
    if (periods.length > MAX_PERIODS && oldest !== undefined && second !== undefined)
      periods.splice(0, 2, { first: oldest.first, last: second.last });
    transaction.put(KEY, encodeRecord<UnloggedRecord>({ periods, isEnded: false }));
  });
}

/** A backup calls this once the binlog has reached its snapshot. */
export function endUnloggedPeriod(storage: Storage): Promise<void> {
  return inTransaction(storage, async (transaction) => {
    const stored = await readRecord<UnloggedRecord>(transaction, KEY);
    if (stored?.isEnded === false) transaction.put(KEY, encodeRecord<UnloggedRecord>({ ...stored, isEnded: true }));
  });
}
