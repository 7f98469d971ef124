/**
 * PessimisticLock with several mutations: locks all keys or none. It never waits, and does not lock a key that has
 * changed since `forUpdateTs`.
 */

import type { Key } from '../../../base/index.ts';
import { isAscending } from '../../kv/sorted-keys.ts';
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
  /** Turns off the range probes that prove many keys unlocked or absent. */
  readonly readsEveryKey: boolean;
}

/** From this many keys on, probes of their whole range pay off. */
const MIN_PROBED_KEYS = 16;

/** Fails with the error of the first key that could not be locked. */
export function pessimisticLockAll(
  reader: MvccReader,
  maxTs: MaxTs,
  { keys, ...request }: PessimisticLockAllRequest,
  { isPersisted, areUntouched, readsEveryKey }: LockAllOptions,
): CommandResult {
  const changes = new Changes();
  const one = { key: keys[0]!, ...request };
  /** Identical new locks share one object, because there may be millions. */
  let shared: Lock | undefined;
  const [high, low] = [tsHigh(request.forUpdateTs), tsLow(request.forUpdateTs)];
  const mustBeFree = request.shouldNotExist === true;
  const [first, last] = [keys[0]!, keys.at(-1)!];
  const isSorted = !readsEveryKey && keys.length >= MIN_PROBED_KEYS && isAscending(keys);
  const areUnlocked = isSorted && reader.isUnlockedBetween(first, last);
  const needsNoLook =
    (areUntouched && !mustBeFree) || (areUnlocked && mustBeFree && reader.isEmptyBetween(first, last));
  for (const key of keys) {
    const isNew = areUnlocked || reader.lock(key) === undefined;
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
    if (areUnlocked && needsNoLook && !isPersisted) {
      changes.lockBatch = { keys, lock };
      break;
    }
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
