/**
 * PessimisticLock with several mutations: locks all keys or none. It never waits, and does not lock a key that has
 * changed since `forUpdateTs`.
 */

import type { Key } from '../../../base/index.ts';
import { Changes } from '../changes.ts';
import { type Lock, lockInfo } from '../lock.ts';
import type { MaxTs } from '../max-ts.ts';
import type { MvccReader } from '../reader.ts';
import { tsHigh, tsLow } from '../timestamp.ts';
import { isCommittedAfter, isPut, newestStatusOf } from '../version.ts';
import type { CommandResult } from './commit.ts';
import { type PessimisticLockRequest, pessimisticLock } from './pessimistic-lock.ts';

export interface PessimisticLockAllRequest
  extends Pick<
    PessimisticLockRequest,
    'primary' | 'startTs' | 'forUpdateTs' | 'lockTtlMs' | 'minCommitTs' | 'shouldNotExist'
  > {
  readonly keys: readonly Key[];
}

export interface LockAllOptions {
  /** The locks outlive the leader that takes them. */
  readonly isPersisted: boolean;
  /** Nothing was committed or rolled back on the keys since the transaction began. */
  readonly areUntouched: boolean;
}

/** Fails with the error of the first key that could not be locked. */
export function pessimisticLockAll(
  reader: MvccReader,
  maxTs: MaxTs,
  { keys, ...request }: PessimisticLockAllRequest,
  { isPersisted, areUntouched }: LockAllOptions,
): CommandResult {
  const changes = new Changes();
  const one = { key: keys[0]!, ...request };
  /** Identical new locks share one object, because there may be millions. */
  let shared: Lock | undefined;
  const [high, low] = [tsHigh(request.forUpdateTs), tsLow(request.forUpdateTs)];
  const mustBeFree = request.shouldNotExist === true;
  const needsNoLook = areUntouched && !mustBeFree;
  for (const key of keys) {
    const isNew = reader.lock(key) === undefined;
    if (isNew && shared !== undefined && (needsNoLook || isUnchangedSince(reader.newest(key), high, low, mustBeFree))) {
      changes.putLock(key, shared);
      continue;
    }
    one.key = key;
    const result = pessimisticLock(reader, maxTs, one);
    if (result.kind === 'failed') return result;
    if (result.kind === 'blocked')
      return { kind: 'failed', error: { kind: 'key-is-locked', lock: lockInfo(key, result.lock) } };
    const { lock } = result;
    if (lock === undefined || result.changes.locks.length === 0) continue;
    const kept = isPersisted ? { ...lock, isPersisted } : lock;
    if (isNew) shared ??= kept;
    changes.putLock(key, isNew && shared !== undefined ? shared : kept);
  }
  return { kind: 'ok', changes };
}

/** Returns whether the key is unchanged since the timestamp and needs no further checks. */
function isUnchangedSince(newest: Uint8Array | undefined, high: number, low: number, mustBeFree: boolean): boolean {
  if (newest === undefined) return true;
  if (newestStatusOf(newest) !== undefined || isCommittedAfter(newest, high, low)) return false;
  return !mustBeFree || !isPut(newest);
}
