/**
 * Reads the changes of a committed transaction from its locks, so that a reader need not wait until they are resolved.
 * Locks are read before versions. A lock that is resolved in between is then seen twice, with the same change.
 */

import { type Key, type KeyRange, type KvPair, maxOfTs, nextKey } from '../../base/index.ts';
import { rangeContains } from '../kv/key-tree.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { effectiveLimit, PAGE_BYTES } from '../kv/page-size.ts';
import { familyRange, LOCK_FAMILY, plainUserKey } from './keys.ts';
import { decodeLock, type Lock, type LockedKey } from './lock.ts';
import { type BypassedLocks, blocksRead, type ReadTs, readPage, remainingRange, type ScanPage } from './read.ts';

/**
 * A prewrite that is delivered again after its commit can leave a lock with an outdated change. Such a lock has a raised
 * min_commit_ts, so only a lock with the initial one is read. The others have to be resolved.
 */
export function isReadableOnceCommitted(lock: Pick<Lock, 'startTs' | 'forUpdateTs' | 'minCommitTs'>): boolean {
  return lock.minCommitTs <= maxOfTs(lock.startTs, lock.forUpdateTs) + 1n;
}

/** Returns whether the change in a blocking lock is what the read has to return. */
export function readsThrough(lock: Lock, bypass: BypassedLocks): boolean {
  return bypass?.committed?.has(lock.startTs) === true && lock.isGuard !== true && isReadableOnceCommitted(lock);
}

export interface ScanThroughLocks {
  readonly range: KeyRange;
  readonly at: ReadTs;
  readonly limit: number;
  readonly reverse: boolean;
  readonly bypass: BypassedLocks;
  /** The page ends before this key, whose blocking lock may not be stored yet. */
  readonly blockedKey?: Key | undefined;
}

/** Merges a page of locks with a page of versions. The result ends before the first lock that cannot be read through. */
export async function readPageThroughLocks(read: () => KvReader, scan: ScanThroughLocks): Promise<ScanPage> {
  const { range, at, limit, reverse, bypass, blockedKey } = scan;
  const restFrom = (key: Key): KeyRange =>
    reverse ? { start: range.start, end: nextKey(key) } : { start: key, end: range.end };
  const partBefore = (rest: KeyRange | undefined): KeyRange => {
    if (rest === undefined) return range;
    return reverse ? { start: rest.end!, end: range.end } : { start: range.start, end: rest.start };
  };
  let rest = blockedKey === undefined ? undefined : restFrom(blockedKey);
  const scanned = await read().scan(familyRange(LOCK_FAMILY, partBefore(rest)), limit, reverse, PAGE_BYTES);
  const maxLocks = effectiveLimit(scanned, limit);
  const records = scanned.slice(0, maxLocks);
  rest = remainingRange(records, range, maxLocks, reverse) ?? rest;
  const changes: LockedKey[] = [];
  for (const record of records) {
    const [key, lock] = [plainUserKey(record.key), decodeLock(record.value)];
    if (!blocksRead(lock, key, at.ts, bypass)) continue;
    if (!readsThrough(lock, bypass)) {
      rest = restFrom(key);
      break;
    }
    changes.push({ key, lock });
  }
  const { pairs: versions, rest: unread } = await readPage(read(), partBefore(rest), at, limit, reverse);
  if (unread !== undefined)
    rest = reverse ? { start: range.start, end: unread.end } : { start: unread.start, end: range.end };
  const covered = unread === undefined ? changes : changes.filter(({ key }) => !rangeContains(unread, key));
  const pairs = withChanges(versions, covered, reverse);
  const beyond = pairs[limit];
  return beyond === undefined ? { pairs, rest } : { pairs: pairs.slice(0, limit), rest: restFrom(beyond.key) };
}

/** Both lists are in scan order. */
function withChanges(versions: readonly KvPair[], changes: readonly LockedKey[], reverse: boolean): KvPair[] {
  const pairs: KvPair[] = [];
  let at = 0;
  for (const { key, lock } of changes) {
    for (; at < versions.length && (reverse ? versions[at]!.key >= key : versions[at]!.key <= key); at++)
      if (versions[at]!.key !== key) pairs.push(versions[at]!);
    if (lock.value !== undefined) pairs.push({ key, value: lock.value });
  }
  return pairs.concat(versions.slice(at));
}
