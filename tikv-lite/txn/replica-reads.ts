/**
 * Snapshot reads on a follower. A follower has no in-memory lock table, so these reads check the lock column family
 * (`l`) directly.
 *
 * A lock that the leader had only in memory cannot be missed. Either its write is applied on the follower, because the
 * leader waits for it before it returns the read index, or its transaction commits above the read timestamp.
 */

import type { Key, KeyRange, Ts, ValueOrPromise } from '../../base/index.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { familyRange, LOCK_FAMILY, lockKey, plainUserKey } from '../mvcc/keys.ts';
import { decodeLock, type LockInfo, lockInfo } from '../mvcc/lock.ts';
import { blocksRead, LockedRead, type ReadTs, readPage, readValue, type ScanPage } from '../mvcc/read.ts';
import { readBeforeLock } from './scan-before-lock.ts';

const LOCK_SCAN_PAGE_SIZE = 256;

export function replicaGet(
  reader: KvReader,
  key: Key,
  at: ReadTs,
  bypass: ReadonlySet<Ts> | undefined,
): ValueOrPromise<Uint8Array | undefined | LockedRead> {
  const record = reader.get(lockKey(key));
  if (record !== undefined) {
    const lock = decodeLock(record);
    if (blocksRead(lock, key, at.ts, bypass)) return new LockedRead(lockInfo(key, lock));
  }
  return readValue(reader, key, at);
}

/** Scans up to the first blocking lock, as the leader does. Returns the lock if no pair precedes it. */
export async function replicaScan(
  reader: KvReader,
  range: KeyRange,
  at: ReadTs,
  limit: number,
  reverse: boolean,
  bypass: ReadonlySet<Ts> | undefined,
): Promise<ScanPage | LockedRead> {
  const blocking = await firstBlockingLock(reader, range, at.ts, reverse, bypass);
  if (blocking === undefined) return readPage(reader, range, at, limit, reverse);
  const page = await readBeforeLock(blocking.key, reader, range, at, limit, reverse);
  return page ?? new LockedRead(blocking);
}

async function firstBlockingLock(
  reader: KvReader,
  range: KeyRange,
  ts: Ts,
  reverse: boolean,
  bypass: ReadonlySet<Ts> | undefined,
): Promise<LockInfo | undefined> {
  let { start, end } = familyRange(LOCK_FAMILY, range);
  for (;;) {
    const page = await reader.scan({ start, end }, LOCK_SCAN_PAGE_SIZE, reverse);
    for (const { key: engineKey, value } of page) {
      const key = plainUserKey(engineKey);
      const lock = decodeLock(value);
      if (blocksRead(lock, key, ts, bypass)) return lockInfo(key, lock);
    }
    const last = page[LOCK_SCAN_PAGE_SIZE - 1];
    if (last === undefined) return undefined;
    if (reverse) end = last.key;
    else start = `${last.key}\0` as Key;
  }
}
