/**
 * Reads the changes of a committed large transaction from its locks, so that a subscriber need not wait for their cleanup.
 *
 * Once the leader knows the commit_ts, a registration takes a snapshot of the engine. The keys that were committed before
 * it are sent like all others. The remaining keys are still locked in the snapshot: they are read from there as fast as the
 * subscriber takes them, and their later commits are not sent.
 */

import { type Key, type KeyRange, nextKey, type Ts } from '../../base/index.ts';
import { clipRange, rangeContains } from '../kv/key-tree.ts';
import type { KvReader, WriteOperation } from '../kv/kv-engine.ts';
import { lastKeyOf } from '../kv/sorted-batch.ts';
import { endOfIndexKeys, isIndexKey } from '../mvcc/index-keys.ts';
import { dataKey, plainUserKey } from '../mvcc/keys.ts';
import { isMinCommitTsAbove, type LockedChange } from '../mvcc/lock.ts';
import { LockPages } from '../mvcc/lock-pages.ts';
import { fillOldValues, type OldValueRequest } from '../mvcc/older-versions.ts';
import { tsHigh, tsLow } from '../mvcc/timestamp.ts';
import { hasSameTimestamps, isCommittedAfter, startTsOf, valueOfRecord } from '../mvcc/version.ts';
import type { DecidedLocks } from '../txn/stored-locks.ts';
import type { CommittedChange } from './change-feed.ts';
import { newVersionRecordOf } from './committed-versions.ts';
import type { FeedRegistration } from './region-feed.ts';

/** Yields the changes of the locks that the registration wants. An empty batch only shows progress. */
export async function* lockedChanges(
  view: KvReader,
  locked: DecidedLocks,
  { range, withoutIndexes }: Pick<FeedRegistration, 'range' | 'withoutIndexes'>,
): AsyncGenerator<readonly CommittedChange[], void> {
  const pages = new LockPages(locked.startTs, clipRange(locked.range, range));
  while (pages.rest !== undefined) {
    const { start }: KeyRange = pages.rest;
    if (withoutIndexes && isIndexKey(start)) pages.skipTo(endOfIndexKeys(start));
    const page = await pages.next(view);
    const wanted = page.filter(({ key, kind }) => kind !== 'lock' && !(withoutIndexes && isIndexKey(key)));
    yield wanted.length === 0 ? [] : await changesOf(view, wanted, locked);
  }
}

async function changesOf(
  view: KvReader,
  locks: readonly LockedChange[],
  { startTs, commitTs }: DecidedLocks,
): Promise<readonly CommittedChange[]> {
  const before = (commitTs - 1n) as Ts;
  const [high, low] = [tsHigh(commitTs), tsLow(commitTs)];
  const [beforeHigh, beforeLow] = [tsHigh(before), tsLow(before)];
  const records = await newestRecordsOf(view, locks);
  const changes: CommittedChange[] = [];
  const overtaken: OldValueRequest[] = [];
  for (let i = 0; i < locks.length; i++) {
    const { key, value, order, record } = locks[i]!;
    const newest = records[i];
    const isOvertaken = newest !== undefined && isCommittedAfter(newest, beforeHigh, beforeLow);
    // A duplicate prewrite can lock a key again that the transaction has committed.
    if (isMinCommitTsAbove(record, high, low) || (isOvertaken && startTsOf(newest) === startTs)) continue;
    const change = { key, startTs, commitTs, value, oldValue: valueOfRecord(newest), order };
    changes.push(change);
    if (isOvertaken) overtaken.push({ change, ts: before });
  }
  await fillOldValues(view, overtaken);
  return changes;
}

/** Reads the `d` records of ascending keys: with one scan as far as they are adjacent, and individually after that. */
async function newestRecordsOf(
  view: KvReader,
  locks: readonly LockedChange[],
): Promise<readonly (Uint8Array | undefined)[]> {
  const range = { start: dataKey(locks[0]!.key), end: nextKey(dataKey(locks.at(-1)!.key)) };
  const page = await view.scan(range, locks.length, false);
  let at = 0;
  return locks.map(({ key }) => {
    for (; at < page.length; at++) {
      const found = plainUserKey(page[at]!.key);
      if (found === key) return page[at++]!.value;
      if (found > key) return undefined;
    }
    return page.length < locks.length ? undefined : view.get(dataKey(key));
  });
}

/** Returns whether a transaction's change of the key is among those that are read from locks. */
export function isReadFromLocks(transactions: readonly DecidedLocks[], startTs: Ts, key: Key): boolean {
  return transactions.some((locked) => locked.startTs === startTs && rangeContains(locked.range, key));
}

/** Returns true if an applied entry commits only such changes, as the entries of a lock cleanup do. */
export function areReadFromLocks(
  transactions: readonly DecidedLocks[],
  operations: readonly WriteOperation[],
): boolean {
  let model: Uint8Array | undefined;
  let [first, last] = ['' as Key, '' as Key];
  for (const operation of operations) {
    const record = newVersionRecordOf(operation);
    if (record === undefined) continue;
    if (model === undefined) [model, first] = [record, operation.key];
    if (operation.key <= last || !hasSameTimestamps(record, model)) return false;
    last = lastKeyOf(operation);
  }
  const startTs = model && startTsOf(model);
  return (
    startTs !== undefined && [first, last].every((key) => isReadFromLocks(transactions, startTs, plainUserKey(key)))
  );
}
