/**
 * What a command wants changed: engine operations for the log, and lock table changes that take effect with them.
 *
 * Invariants kept here: every version of a key but the newest lies in `h`; every key with a status record has a `d`
 * record that carries the newest status; a pessimistic lock leaves no trace in the engine unless it was persisted.
 */

import { assert, type Key, NO_TS, type Ts } from '../../base/index.ts';
import { type FixedWidthPairs, HANDLE_START, isRecordKey } from '../../engine/index.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import { RecordAllocator } from '../kv/record-allocator.ts';
import type { SortedBatch } from '../kv/sorted-batch.ts';
import { dataKey, escapeKey, lockKey, movedCopyKey, STATUS_FAMILY } from './keys.ts';
import { encodeLock, hasRecord, type Lock } from './lock.ts';
import { type AlikeLocks, entryBatch, type KeyedValue, lockBatch, versionBatch } from './sorted-batches.ts';
import { descendingTs } from './timestamp.ts';
import {
  commitTsOf,
  encodeStatus,
  encodeVersion,
  historyKeyOf,
  isPut,
  isVersion,
  type NewestStatus,
  newestStatusOf,
  type StatusKind,
  statusOnly,
  withoutStatus,
  withStatus,
} from './version.ts';

export interface LockChange {
  readonly key: Key;
  /** The lock from now on; undefined unlocks. */
  readonly lock: Lock | undefined;
  /** The transaction's own lock whose place it takes, should the change come to nothing. */
  readonly replaced?: Lock | undefined;
}

export interface CommittedVersion {
  readonly kind: 'put' | 'delete';
  readonly startTs: Ts;
  readonly commitTs: Ts;
  readonly value?: Uint8Array | undefined;
  readonly order?: number | undefined;
}

/** What one commit does to the number of a table's records. */
export interface Growth {
  readonly prefix: Key;
  readonly commitTs: Ts;
  /** Undefined where a version goes between older ones. */
  records: number | undefined;
}

/** A run goes to LevelDB in one turn of the event loop. */
const RUN_PAIRS = 1024;
/** Bytes of an operation beside its key and value, roughly. */
const OPERATION_OVERHEAD = 8;
/** From here on their records share buffers. */
const MANY_KEYS = 32;

export class Changes {
  readonly operations: WriteOperation[] = [];
  readonly locks: LockChange[] = [];
  /** Prewrite locks of a large transaction beside those, in the place of its pessimistic ones at most. */
  storedLocks: readonly AlikeLocks[] | undefined;
  readonly growths: Growth[] = [];
  /** Bytes the operations will take in the log, roughly. */
  sizeBytes = 0;
  /** Of the versions and statuses among them. */
  newestTs = NO_TS;
  readonly #space: RecordAllocator | undefined;
  /** Operations that only copy what `d` holds into the history. */
  #copies: WriteOperation[] | undefined;
  /** The last version without an order. */
  #last: { readonly version: CommittedVersion; readonly record: Uint8Array } | undefined;

  /** `keys`: how many it is about, as far as is known. */
  constructor(keys = 1) {
    this.#space = keys >= MANY_KEYS ? new RecordAllocator() : undefined;
  }

  putLock(key: Key, lock: Lock, replaced?: Lock): void {
    this.locks.push({ key, lock, replaced });
    if (hasRecord(lock)) this.#put(lockKey(key), encodeLock(lock, this.#space));
  }

  /** Once, of rising keys. */
  putStoredLocks(groups: readonly AlikeLocks[]): void {
    this.storedLocks = groups;
    this.#putRun(lockBatch(groups));
  }

  removeLock(key: Key, lock: Lock): void {
    this.locks.push({ key, lock: undefined });
    if (hasRecord(lock)) this.#delete(lockKey(key));
  }

  /** Removes a prewrite lock that is known to stand. */
  removeWrittenLock(key: Key): void {
    this.locks.push({ key, lock: undefined });
    this.#delete(lockKey(key));
  }

  /** Makes a version the newest one, or places it where its commit_ts belongs. `newest` is the key's `d` record. */
  putVersion(key: Key, newest: Uint8Array | undefined, version: CommittedVersion): void {
    if (version.commitTs > this.newestTs) this.newestTs = version.commitTs;
    const wasThere = newest !== undefined && isPut(newest);
    if (version.kind === 'delete' && !wasThere) this.#markDeletion(key, version);
    if (wasThere !== (version.kind === 'put')) this.#grow(key, version.commitTs, wasThere ? -1 : 1);
    if (newest === undefined) {
      this.#put(dataKey(key), this.#recordOf(version));
      return;
    }
    if (!isVersion(newest)) {
      this.#put(dataKey(key), encodeVersion({ ...version, status: newestStatusOf(newest) }, this.#space));
      return;
    }
    const escaped = escapeKey(key);
    if (commitTsOf(newest) > version.commitTs) {
      const record = encodeVersion(version);
      this.#put(historyKeyOf(escaped, record), record);
      this.#grow(key, version.commitTs, undefined);
      return;
    }
    this.#copies ??= [];
    this.#copies.push(this.#put(historyKeyOf(escaped, newest), withoutStatus(newest)));
    const status = newestStatusOf(newest);
    const record = status === undefined ? this.#recordOf(version) : encodeVersion({ ...version, status }, this.#space);
    this.#put(dataKey(key), record);
  }

  /** Of rising keys that have no `d` record. Whoever follows the store takes all versions of a run for those of one commit. */
  putFirstVersions(puts: readonly KeyedValue[], startTs: Ts, commitTs: Ts): void {
    if (commitTs > this.newestTs) this.newestTs = commitTs;
    for (let from = 0; from < puts.length; from += RUN_PAIRS)
      this.#putRun(versionBatch(puts.slice(from, from + RUN_PAIRS), startTs, commitTs));
    // Keys rise: where the first and the last begin alike, all do.
    const first = puts[0]?.key;
    if (first !== undefined && puts.at(-1)!.key.startsWith(first.slice(0, HANDLE_START)) && first.length > HANDLE_START)
      this.#grow(first, commitTs, puts.length);
    else for (const { key } of puts) this.#grow(key, commitTs, 1);
  }

  /** Entries of an index that are older than all transactions, and have no `d` record. */
  putOldEntries(entries: FixedWidthPairs): void {
    assert(entries.count <= RUN_PAIRS && !isRecordKey(entries.first), 'they are one run, and no rows');
    this.#putRun(entryBatch(entries));
  }

  #grow(key: Key, commitTs: Ts, records: number | undefined): void {
    if (!isRecordKey(key)) return;
    const prefix = key.slice(0, HANDLE_START) as Key;
    const last = this.growths.at(-1);
    if (last?.prefix !== prefix || last.commitTs !== commitTs || last.records === undefined || records === undefined)
      this.growths.push({ prefix, commitTs, records });
    else last.records += records;
  }

  /** Entries of an index mostly say nothing beyond their keys: those that follow each other are one record. */
  #recordOf(version: CommittedVersion): Uint8Array {
    if (version.order !== undefined) return encodeVersion(version, this.#space);
    if (this.#last === undefined || !isSameVersion(this.#last.version, version))
      this.#last = { version, record: encodeVersion(version, this.#space) };
    return this.#last.record;
  }

  /** Records that a transaction committed a lock on the key without changing it. */
  putLockCommit(key: Key, newest: Uint8Array | undefined, startTs: Ts, commitTs: Ts): void {
    const escaped = escapeKey(key);
    this.#putStatus(escaped, startTs, 'lock', commitTs);
    this.#raiseStatus(key, newest, { kind: 'lock', ts: commitTs });
  }

  /** Records a rollback; with `collapse` it takes the place of an older unprotected one. */
  putRollback(
    key: Key,
    newest: Uint8Array | undefined,
    startTs: Ts,
    options: { readonly isProtected: boolean; readonly collapse: boolean },
  ): void {
    const escaped = escapeKey(key);
    const kind = options.isProtected ? 'protected-rollback' : 'rollback';
    const previous = newest === undefined ? undefined : newestStatusOf(newest);
    if (options.collapse && previous?.kind === 'rollback' && previous.ts < startTs)
      this.#delete((STATUS_FAMILY + escaped + descendingTs(previous.ts)) as Key);
    this.#putStatus(escaped, startTs, kind, NO_TS);
    this.#raiseStatus(key, newest, { kind, ts: startTs });
  }

  /** An operation that none of the above covers (garbage collection). */
  deleteRecord(engineKey: Key): void {
    this.#delete(engineKey);
  }

  /**
   * Takes those operations out that only copy what `d` holds into the history. Written ahead of the others they change
   * nothing for anybody, whether the others follow or not: `h` is asked for what is older than `d` only. Their places are
   * marked, so that the others tell where there is an older version.
   */
  takeCopies(): readonly WriteOperation[] {
    const taken = new Set(this.#copies);
    const others = this.operations.map(
      (operation): WriteOperation =>
        taken.has(operation) ? { kind: 'delete', key: movedCopyKey(operation.key) } : operation,
    );
    this.operations.splice(0, this.operations.length, ...others);
    this.#copies = undefined;
    return [...taken];
  }

  #raiseStatus(key: Key, newest: Uint8Array | undefined, status: NewestStatus): void {
    if (status.ts > this.newestTs) this.newestTs = status.ts;
    if (newest === undefined) {
      this.#put(dataKey(key), statusOnly(status));
      return;
    }
    const known = newestStatusOf(newest);
    if (known === undefined || known.ts < status.ts) this.#put(dataKey(key), withStatus(newest, status));
  }

  /** Garbage collection walks `h` and `s`; a deletion with no data below it would be seen by neither. */
  #markDeletion(key: Key, version: CommittedVersion): void {
    this.#putStatus(escapeKey(key), version.startTs, 'delete', version.commitTs);
  }

  #putStatus(escapedKey: string, startTs: Ts, kind: StatusKind, commitTs: Ts): void {
    this.#put((STATUS_FAMILY + escapedKey + descendingTs(startTs)) as Key, encodeStatus({ kind, commitTs }));
  }

  #put(key: Key, value: Uint8Array): WriteOperation {
    const operation: WriteOperation = { kind: 'put', key, value };
    this.operations.push(operation);
    this.sizeBytes += key.length + value.length + OPERATION_OVERHEAD;
    return operation;
  }

  #putRun(run: SortedBatch): void {
    this.operations.push(run);
    this.sizeBytes += run.sizeBytes + run.count * OPERATION_OVERHEAD;
  }

  #delete(key: Key): void {
    this.operations.push({ kind: 'delete', key });
    this.sizeBytes += key.length + OPERATION_OVERHEAD;
  }
}

function isSameVersion(one: CommittedVersion, other: CommittedVersion): boolean {
  return (
    one.value === other.value &&
    one.kind === other.kind &&
    one.commitTs === other.commitTs &&
    one.startTs === other.startTs
  );
}
