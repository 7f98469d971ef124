/**
 * Snapshot reads on a follower. A follower has no in-memory lock table, so these reads check the lock column family
 * (`l`) directly.
 *
 * A lock that the leader had only in memory cannot be missed. Either its write is applied on the follower, because the
 * leader waits for it before it returns the read index, or its transaction commits above the read timestamp.
 */

import type { Key, KeyRange, Ts, ValueOrPromise } from '../../base/index.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { lockKey } from '../mvcc/keys.ts';
import { decodeLock, type Lock, lockInfo } from '../mvcc/lock.ts';
import { blocksRead, LockedRead, type ReadTs, readPage, readValue, type ScanPage } from '../mvcc/read.ts';
import { readBeforeLock } from './scan-before-lock.ts';
import { findLockRecord } from './stored-locks.ts';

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
  const blocks = (key: Key, lock: Lock): boolean => blocksRead(lock, key, at.ts, bypass);
  const blocking = await findLockRecord(() => reader, range, reverse, blocks);
  if (blocking === undefined) return readPage(reader, range, at, limit, reverse);
  const page = await readBeforeLock(blocking.key, reader, range, at, limit, reverse);
  return page ?? new LockedRead(lockInfo(blocking.key, blocking.lock));
}
