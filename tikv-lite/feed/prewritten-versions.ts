/**
 * What large transactions have prewritten, read off the operations of an applied entry. Their keys are committed one after the
 * other, which takes seconds; a follower that has them already needs only the commit_ts.
 */

import { chain, isPromise, type Key, type Ts, type ValueOrPromise } from '../../base/index.ts';
import type { KvReader, WriteOperation } from '../kv/kv-engine.ts';
import { historyRange, LOCK_FAMILY, plainUserKey } from '../mvcc/keys.ts';
import { decodeLock, decodeLockedChange, hasManyKeys, type Lock } from '../mvcc/lock.ts';
import { fetchNewest } from '../mvcc/read.ts';
import { commitTsOf, isPut, isVersion, valueBytesOf } from '../mvcc/version.ts';
import type { CommittedChange } from './change-feed.ts';

/** A change whose transaction may still come to nothing. */
export type PrewrittenChange = Omit<CommittedChange, 'commitTs'>;

const LOCK = LOCK_FAMILY.charCodeAt(0);

/** The first lock in the entry, if it is one of a large transaction: then all in it are of the same. */
export function largeLockIn(operations: readonly WriteOperation[]): Uint8Array | undefined {
  for (const operation of operations)
    if (operation.kind === 'put' && operation.key.charCodeAt(0) === LOCK)
      return hasManyKeys(operation.value) ? operation.value : undefined;
  return undefined;
}

/** Locks of one large transaction, written by one entry. */
export class PrewrittenKeys {
  readonly startTs: Ts;
  readonly primary: Key;
  readonly #operations: readonly WriteOperation[];

  constructor(operations: readonly WriteOperation[], first: Uint8Array) {
    const { startTs, primary } = decodeLock(first);
    this.startTs = startTs;
    this.primary = primary;
    this.#operations = operations;
  }

  get count(): number {
    return this.#operations.length;
  }

  /** What is to become of the keys that are wanted, with what is there now. */
  async changes(reader: KvReader, wants: (key: Key) => boolean): Promise<readonly PrewrittenChange[]> {
    const keys: Key[] = [];
    const locks: ReturnType<typeof decodeLockedChange>[] = [];
    for (const operation of this.#operations) {
      if (operation.kind !== 'put' || operation.key.charCodeAt(0) !== LOCK) continue;
      const key = plainUserKey(operation.key);
      if (!wants(key)) continue;
      const lock = decodeLockedChange(operation.value);
      if (lock.kind === 'lock') continue;
      keys.push(key);
      locks.push(lock);
    }
    const newest = await fetchNewest(reader, keys);
    const changes: PrewrittenChange[] = [];
    for (const [i, lock] of locks.entries()) {
      const key = keys[i]!;
      const { startTs, value, order } = lock;
      const before = recordBefore(reader, key, newest[i], lock);
      const record = isPromise(before) ? await before : before;
      const oldValue = record !== undefined && isPut(record) ? valueBytesOf(record) : undefined;
      changes.push({ key, startTs, value, order, oldValue });
    }
    return changes;
  }
}

/** Found also when the transaction, and others after it, are committed by now; a promise only then. */
function recordBefore(
  reader: KvReader,
  key: Key,
  newest: Uint8Array | undefined,
  { startTs, forUpdateTs }: Pick<Lock, 'startTs' | 'forUpdateTs'>,
): ValueOrPromise<Uint8Array | undefined> {
  /** Whatever the key was before was committed at or below it, and the transaction commits above. */
  const baseTs = forUpdateTs > startTs ? forUpdateTs : startTs;
  if (newest === undefined || !isVersion(newest) || commitTsOf(newest) <= baseTs) return newest;
  return chain(reader.scan(historyRange(key, baseTs), 1, false), (page) => page[0]?.value);
}
