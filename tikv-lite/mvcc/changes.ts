/**
 * The result of an MVCC command: the storage engine operations to propose to the Raft log, and the lock table changes
 * that take effect with them.
 *
 * Invariants:
 * - Every version of a key except the newest is in the history column family (`h`).
 * - If a key has a status record (a rollback or a lock-only commit), it also has a record in the data column family
 *   (`d`), which carries the newest such status.
 * - A pessimistic lock exists only in memory, unless it was explicitly persisted.
 */

import { assert, type Key, NO_TS, type Ts } from '../../base/index.ts';
import { type FixedWidthPairs, HANDLE_START, isRecordKey } from '../../engine/index.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import { RecordAllocator } from '../kv/record-allocator.ts';
import { BATCH_PAIRS, type SortedBatch } from '../kv/sorted-batch.ts';
import { dataKey, escapeKey, lockKey, movedCopyKey, STATUS_FAMILY } from './keys.ts';
import { encodeLock, hasRecord, type Lock } from './lock.ts';
import { entryBatch, type KeyedValue, type LockGroup, lockBatch, versionBatch } from './sorted-batches.ts';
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
  /** The transaction's previous lock, which is restored if the change fails. */
  readonly replaced?: Lock | undefined;
}

export interface CommittedVersion {
  readonly kind: 'put' | 'delete';
  readonly startTs: Ts;
  readonly commitTs: Ts;
  readonly value?: Uint8Array | undefined;
  readonly order?: number | undefined;
}

/** The change that one commit makes to a table's row count. */
export interface RecordCountDelta {
  readonly prefix: Key;
  readonly commitTs: Ts;
  /** Undefined if a version is inserted between older ones. */
  records: number | undefined;
}

/** The approximate overhead of an operation in addition to its key and value. */
const OPERATION_OVERHEAD = 8;
/** With this many keys, records are allocated from shared buffers. */
const MANY_KEYS = 32;

export class Changes {
  readonly operations: WriteOperation[] = [];
  readonly locks: LockChange[] = [];
  /** The prewrite locks of a large transaction, in addition to `locks`. They replace at most its pessimistic locks. */
  storedLocks: readonly LockGroup[] | undefined;
  readonly growths: RecordCountDelta[] = [];
  /** Bytes the operations will take in the log, roughly. */
  sizeBytes = 0;
  /** The newest timestamp among the versions and statuses. */
  newestTs = NO_TS;
  /** Every version and status is the newest of its key, so a greater timestamp would lead to the same operations. */
  isNewest = true;
  readonly #allocator: RecordAllocator | undefined;
  /** Operations that only copy what `d` holds into the history. */
  #copies: WriteOperation[] | undefined;
  /** The last version without an order. */
  #last: { readonly version: CommittedVersion; readonly record: Uint8Array } | undefined;

  /** `keys` is the expected number of keys. */
  constructor(keys = 1) {
    this.#allocator = keys >= MANY_KEYS ? new RecordAllocator() : undefined;
  }

  putLock(key: Key, lock: Lock, replaced?: Lock): void {
    this.locks.push({ key, lock, replaced });
    if (hasRecord(lock)) this.#put(lockKey(key), encodeLock(lock, this.#allocator));
  }

  /** May be called only once, with ascending keys. */
  putStoredLocks(groups: readonly LockGroup[]): void {
    this.storedLocks = groups;
    this.#putSortedBatch(lockBatch(groups));
  }

  removeLock(key: Key, lock: Lock): void {
    this.locks.push({ key, lock: undefined });
    if (hasRecord(lock)) this.#delete(lockKey(key));
  }

  /** Removes a prewrite lock that is known to exist. */
  removeWrittenLock(key: Key): void {
    this.locks.push({ key, lock: undefined });
    this.#delete(lockKey(key));
  }

  /** Makes a version the newest one, or places it where its commit_ts belongs. `newest` is the key's `d` record. */
  putVersion(key: Key, newest: Uint8Array | undefined, version: CommittedVersion): void {
    if (version.commitTs > this.newestTs) this.newestTs = version.commitTs;
    const wasThere = newest !== undefined && isPut(newest);
    if (version.kind === 'delete' && !wasThere) this.#markDeletion(key, version);
    if (wasThere !== (version.kind === 'put')) this.#addCountDelta(key, version.commitTs, wasThere ? -1 : 1);
    if (newest === undefined) {
      this.#put(dataKey(key), this.#recordOf(version));
      return;
    }
    if (!isVersion(newest)) {
      this.#put(dataKey(key), encodeVersion({ ...version, status: newestStatusOf(newest) }, this.#allocator));
      return;
    }
    const escaped = escapeKey(key);
    if (commitTsOf(newest) > version.commitTs) {
      const record = encodeVersion(version);
      this.#put(historyKeyOf(escaped, record), record);
      this.#addCountDelta(key, version.commitTs, undefined);
      this.isNewest = false;
      return;
    }
    this.#copies ??= [];
    this.#copies.push(this.#put(historyKeyOf(escaped, newest), withoutStatus(newest)));
    const status = newestStatusOf(newest);
    const record =
      status === undefined ? this.#recordOf(version) : encodeVersion({ ...version, status }, this.#allocator);
    this.#put(dataKey(key), record);
  }

  /**
   * Writes the first versions of ascending keys that have no `d` record. Observers treat all versions of a sorted batch
   * as one commit.
   */
  putFirstVersions(puts: readonly KeyedValue[], startTs: Ts, commitTs: Ts): void {
    if (commitTs > this.newestTs) this.newestTs = commitTs;
    for (let from = 0; from < puts.length; from += BATCH_PAIRS)
      this.#putSortedBatch(versionBatch(puts.slice(from, from + BATCH_PAIRS), startTs, commitTs));
    // The keys ascend, so if the first and last share a prefix, all do.
    const first = puts[0]?.key;
    if (first !== undefined && puts.at(-1)!.key.startsWith(first.slice(0, HANDLE_START)) && first.length > HANDLE_START)
      this.#addCountDelta(first, commitTs, puts.length);
    else for (const { key } of puts) this.#addCountDelta(key, commitTs, 1);
  }

  /** Writes index entries that are older than all transactions and have no `d` record. */
  putOldEntries(entries: FixedWidthPairs): void {
    assert(
      entries.count <= BATCH_PAIRS && !isRecordKey(entries.first),
      'the entries are index entries that fit into one batch',
    );
    this.#putSortedBatch(entryBatch(entries));
  }

  #addCountDelta(key: Key, commitTs: Ts, records: number | undefined): void {
    if (!isRecordKey(key)) return;
    const prefix = key.slice(0, HANDLE_START) as Key;
    const last = this.growths.at(-1);
    if (last?.prefix !== prefix || last.commitTs !== commitTs || last.records === undefined || records === undefined)
      this.growths.push({ prefix, commitTs, records });
    else last.records += records;
  }

  /** Consecutive index entries usually have the same value, so they share one encoded record. */
  #recordOf(version: CommittedVersion): Uint8Array {
    if (version.order !== undefined) return encodeVersion(version, this.#allocator);
    if (this.#last === undefined || !isSameVersion(this.#last.version, version))
      this.#last = { version, record: encodeVersion(version, this.#allocator) };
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
   * Extracts the operations that only copy a `d` record into the history. Writing them first is invisible, whether or
   * not the others follow, because `h` is only read for versions older than `d`. A marker replaces each, so that the
   * remaining operations still show that an older version exists.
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
    else this.isNewest = false;
  }

  /** Garbage collection scans only `h` and `s`, so it would miss a deletion that has no older version. */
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

  #putSortedBatch(run: SortedBatch): void {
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
