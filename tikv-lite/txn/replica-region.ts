/**
 * Serves one follower read or stale read. The replica must already have applied everything that is committed at or
 * below the read timestamp.
 *
 * Locks are checked directly in the lock column family (`l`). A lock that the leader had only in memory has either been
 * applied on this replica, because the leader waits for that before it returns the read index, or its transaction
 * commits above the read timestamp.
 *
 * An asynchronous read is validated again when it ends. It fails if the region's epoch has changed or a Raft snapshot
 * has replaced the data meanwhile.
 */

import { isPromise, type Key, type KeyRange, MAX_TS, type Ts, type ValueOrPromise } from '../../base/index.ts';
import { type CoprocessorRegion, runCoprocessor } from '../coprocessor/endpoint.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { readPageThroughLocks, readsThrough } from '../mvcc/committed-locks.ts';
import { lockKey } from '../mvcc/keys.ts';
import { decodeLock, type Lock, lockInfo } from '../mvcc/lock.ts';
import {
  type BatchRead,
  type BypassedLocks,
  blocksRead,
  LockedRead,
  type PointRead,
  type ReadTs,
  readPage,
  readTsOf,
  readValue,
  type ScanPage,
} from '../mvcc/read.ts';
import type { RegionReplica } from '../raftstore/region-kv.ts';
import { MAX_BATCH_BYTES, toBatchReadResult } from './batch-read.ts';
import type { RegionArguments, RegionMethod } from './kv-service.ts';
import { checkKey, checkKeys, checkRange, epochNotMatch, newRegionError } from './region-checks.ts';
import { readBeforeLock } from './scan-before-lock.ts';
import { scanRanges } from './scan-ranges.ts';
import { findLockRecord } from './stored-locks.ts';

/** The replica to read, and its connection to the store. */
export interface ReplicaSource {
  readonly kv: RegionReplica;
  /** Whether the replica is still on this store. */
  isHere(): boolean;
  /** Yields to other work of the store. */
  pause(): Promise<void>;
  /** False for stale reads: nothing can commit at or below the timestamp any more, so locks are ignored. */
  readonly heedsLocks: boolean;
}

const LOCK_PAGE_SIZE = 256;
const LATEST_READ_TS = readTsOf(MAX_TS);

/** Returns the read timestamp of a call, or undefined if only the leader can serve it. */
export function readTsOfCall<M extends RegionMethod>(method: M, args: RegionArguments<M>): Ts | undefined {
  switch (method) {
    case 'get':
    case 'batchGet':
    case 'scan':
      return (args[1] as ReadTs).ts;
    case 'getLatest':
      return MAX_TS;
    case 'scanRanges':
    case 'coprocessor':
      return (args as RegionArguments<'scanRanges' | 'coprocessor'>)[0].at.ts;
    default:
      return undefined;
  }
}

export class ReplicaRegion implements CoprocessorRegion {
  readonly #source: ReplicaSource;
  readonly #reader: KvReader;
  readonly #epochVersion: number;
  readonly #snapshotInstallCount: number;

  /** Throws RegionError when the replica cannot be read. */
  constructor(source: ReplicaSource) {
    this.#source = source;
    this.#reader = source.kv.readApplied();
    this.#epochVersion = source.kv.epoch.version;
    this.#snapshotInstallCount = source.kv.installation.count;
  }

  /** Carries out a call that has a read timestamp. */
  call<M extends RegionMethod>(method: M, args: RegionArguments<M>): ValueOrPromise<unknown> {
    switch (method) {
      case 'get':
        return this.get(...(args as RegionArguments<'get'>));
      case 'getLatest':
        return this.get((args as RegionArguments<'getLatest'>)[0], LATEST_READ_TS, undefined);
      case 'batchGet':
        return this.batchGet(...(args as RegionArguments<'batchGet'>));
      case 'scan':
        return this.scan(...(args as RegionArguments<'scan'>));
      case 'scanRanges':
        return scanRanges(this, (args as RegionArguments<'scanRanges'>)[0]);
      case 'coprocessor':
        return runCoprocessor(this, (args as RegionArguments<'coprocessor'>)[0]);
      default:
        throw newRegionError('not-leader', this.#source.kv, `${method} needs the leader`, {
          leader: this.#source.kv.leader,
        });
    }
  }

  get(key: Key, at: ReadTs, bypass: BypassedLocks): ValueOrPromise<PointRead> {
    checkKey(this.#source.kv, key);
    return this.#recheckReplicaAfter(this.#read(key, at, bypass));
  }

  async batchGet(keys: readonly Key[], at: ReadTs, bypass: BypassedLocks): Promise<BatchRead> {
    checkKeys(this.#source.kv, keys);
    const values: PointRead[] = [];
    for (let i = 0, bytes = 0; i < keys.length && bytes < MAX_BATCH_BYTES; i++) {
      const value = await this.#read(keys[i]!, at, bypass);
      if (value instanceof Uint8Array) bytes += value.length;
      values.push(value);
    }
    return this.#requireReplicaUnchanged(toBatchReadResult(keys, values));
  }

  scan(
    range: KeyRange,
    at: ReadTs,
    limit: number,
    reverse: boolean,
    bypass: BypassedLocks,
  ): ValueOrPromise<ScanPage | LockedRead> {
    checkRange(this.#source.kv, range);
    this.#requireReplicaUnchanged(undefined);
    const reader = this.#reader;
    if (!this.#source.heedsLocks) return this.#recheckReplicaAfter(readPage(reader, range, at, limit, reverse));
    // Like the leader, it returns the first blocking lock only if no pair precedes it.
    const scanUpToLock = async (): Promise<ScanPage | LockedRead> => {
      const blocks = (key: Key, lock: Lock): boolean => blocksRead(lock, key, at.ts, bypass);
      const blocking = await findLockRecord(() => reader, range, reverse, blocks, LOCK_PAGE_SIZE);
      if (blocking === undefined) return readPage(reader, range, at, limit, reverse);
      if (readsThrough(blocking.lock, bypass))
        return readPageThroughLocks(() => reader, { range, at, limit, reverse, bypass });
      const page = await readBeforeLock(blocking.key, reader, range, at, limit, reverse);
      return page ?? new LockedRead(lockInfo(blocking.key, blocking.lock));
    };
    return this.#recheckReplicaAfter(scanUpToLock());
  }

  pause(): Promise<void> {
    return this.#source.pause();
  }

  #read(key: Key, at: ReadTs, bypass: BypassedLocks): ValueOrPromise<PointRead> {
    const record = this.#source.heedsLocks ? this.#reader.get(lockKey(key)) : undefined;
    const lock = record && decodeLock(record);
    if (lock !== undefined && blocksRead(lock, key, at.ts, bypass))
      return readsThrough(lock, bypass) ? lock.value : new LockedRead(lockInfo(key, lock));
    return readValue(this.#reader, key, at);
  }

  #recheckReplicaAfter<T>(value: ValueOrPromise<T>): ValueOrPromise<T> {
    return isPromise(value)
      ? value.then((late) => this.#requireReplicaUnchanged(late))
      : this.#requireReplicaUnchanged(value);
  }

  #requireReplicaUnchanged<T>(value: T): T {
    const { kv } = this.#source;
    if (!this.#source.isHere()) throw newRegionError('region-not-found', kv, 'the replica was removed');
    if (kv.epoch.version !== this.#epochVersion) throw epochNotMatch(kv);
    if (kv.installation.count !== this.#snapshotInstallCount)
      throw newRegionError('read-index-not-ready', kv, 'a snapshot arrived while the region was read');
    return value;
  }
}
