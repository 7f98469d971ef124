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
import { PAIRS_PER_BATCH, type SortedBatch } from '../kv/sorted-batch.ts';
import { dataKey, escapeKey, lockKey, movedToHistoryMarkerKey, STATUS_FAMILY } from './keys.ts';
import { encodeLock, isPersistedLock, type Lock } from './lock.ts';
import { ingestedVersionBatch, type KeyedValue, type LockGroup, lockBatch, versionBatch } from './sorted-batches.ts';
import { descendingTs } from './timestamp.ts';
import {
  commitTsOf,
  encodeStatus,
  encodeVersion,
  historyKeyOf,
  isPut,
  isVersion,
  type NewestTxnStatus,
  newestStatusOf,
  type StatusKind,
  statusOnlyRecord,
  type Version,
  withoutTxnStatus,
  withTxnStatus,
} from './version.ts';

export interface LockChange {
  readonly key: Key;
  /** The lock from now on; undefined unlocks. */
  readonly lock: Lock | undefined;
  /** The transaction's previous lock, which is restored if the change fails. */
  readonly replaced?: Lock | undefined;
}

/** One pessimistic lock in memory on many keys that had none. */
export interface LockBatch {
  readonly keys: readonly Key[];
  readonly lock: Lock;
}

export interface CommittedVersion extends Omit<Version, 'status'> {
  readonly kind: 'put' | 'delete';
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
const SHARED_BUFFER_MIN_KEYS = 32;

export class Changes {
  readonly operations: WriteOperation[] = [];
  readonly locks: LockChange[] = [];
  /** The prewrite locks of a large transaction, in addition to `locks`. They replace at most its pessimistic locks. */
  storedLocks: readonly LockGroup[] | undefined;
  /** In addition to `locks`. */
  lockBatch: LockBatch | undefined;
  readonly growths: RecordCountDelta[] = [];
  /** Bytes the operations will take in the log, roughly. */
  sizeBytes = 0;
  /** The newest timestamp among the versions and statuses. */
  newestTs = NO_TS;
  readonly #allocator: RecordAllocator | undefined;
  /** Operations that only copy what `d` holds into the history. */
  #historyCopyWrites: WriteOperation[] | undefined;
  /** The last version without an order. */
  #lastEncodedVersion: { readonly version: CommittedVersion; readonly record: Uint8Array } | undefined;

  /** `keys` is the expected number of keys. */
  constructor(keys = 1) {
    this.#allocator = keys >= SHARED_BUFFER_MIN_KEYS ? new RecordAllocator() : undefined;
  }

  putLock(key: Key, lock: Lock, replaced?: Lock): void {
    this.locks.push({ key, lock, replaced });
    if (isPersistedLock(lock)) this.#put(lockKey(key), encodeLock(lock, this.#allocator));
  }

  /** May be called only once, with ascending keys. */
  putStoredLocks(groups: readonly LockGroup[]): void {
    this.storedLocks = groups;
    this.#putSortedBatch(lockBatch(groups));
  }

  removeLock(key: Key, lock: Lock): void {
    this.locks.push({ key, lock: undefined });
    if (isPersistedLock(lock)) this.deleteRecord(lockKey(key));
  }

  /** Makes a version the newest one, or places it where its commit_ts belongs. `newest` is the key's `d` record. */
  putVersion(key: Key, newest: Uint8Array | undefined, version: CommittedVersion): void {
    if (version.commitTs > this.newestTs) this.newestTs = version.commitTs;
    const wasThere = newest !== undefined && isPut(newest);
    if (version.kind === 'delete' && !wasThere) this.#markDeletion(key, version);
    if (wasThere !== (version.kind === 'put')) this.#addCountDelta(key, version.commitTs, wasThere ? -1 : 1);
    if (newest === undefined) {
      this.#put(dataKey(key), this.#encodeVersionCached(version));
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
      return;
    }
    this.#historyCopyWrites ??= [];
    this.#historyCopyWrites.push(this.#put(historyKeyOf(escaped, newest), withoutTxnStatus(newest)));
    const status = newestStatusOf(newest);
    const record =
      status === undefined
        ? this.#encodeVersionCached(version)
        : encodeVersion({ ...version, status }, this.#allocator);
    this.#put(dataKey(key), record);
  }

  /**
   * Writes the first versions of ascending keys that have no `d` record. Observers treat all versions of a sorted batch
   * as one commit.
   */
  putFirstVersions(puts: readonly KeyedValue[], startTs: Ts, commitTs: Ts): void {
    if (commitTs > this.newestTs) this.newestTs = commitTs;
    for (let from = 0; from < puts.length; from += PAIRS_PER_BATCH)
      this.#putSortedBatch(versionBatch(puts.slice(from, from + PAIRS_PER_BATCH), startTs, commitTs));
    // The keys ascend, so if the first and last share a prefix, all do.
    const first = puts[0]?.key;
    if (first !== undefined && puts.at(-1)!.key.startsWith(first.slice(0, HANDLE_START)) && first.length > HANDLE_START)
      this.#addCountDelta(first, commitTs, puts.length);
    else for (const { key } of puts) this.#addCountDelta(key, commitTs, 1);
  }

  /** Writes index entries that are older than all transactions and have no `d` record. */
  putIngestedEntries(entries: FixedWidthPairs): void {
    assert(
      entries.count <= PAIRS_PER_BATCH && !isRecordKey(entries.first),
      'the entries are index entries that fit into one batch',
    );
    this.#putSortedBatch(ingestedVersionBatch(entries));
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
  #encodeVersionCached(version: CommittedVersion): Uint8Array {
    if (version.order !== undefined) return encodeVersion(version, this.#allocator);
    if (this.#lastEncodedVersion === undefined || !isSameVersion(this.#lastEncodedVersion.version, version))
      this.#lastEncodedVersion = { version, record: encodeVersion(version, this.#allocator) };
    return this.#lastEncodedVersion.record;
  }

  /** Records that a transaction committed a lock on the key without changing it. */
  putLockCommit(key: Key, newest: Uint8Array | undefined, startTs: Ts, commitTs: Ts): void {
    const escaped = escapeKey(key);
    this.#putTxnStatus(escaped, startTs, 'lock', commitTs);
    this.#updateNewestTxnStatus(key, newest, { kind: 'lock', ts: commitTs });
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
      this.deleteRecord((STATUS_FAMILY + escaped + descendingTs(previous.ts)) as Key);
    this.#putTxnStatus(escaped, startTs, kind, NO_TS);
    this.#updateNewestTxnStatus(key, newest, { kind, ts: startTs });
  }

  /**
   * Extracts the operations that only copy a `d` record into the history. Writing them first is invisible, whether or
   * not the others follow, because `h` is only read for versions older than `d`. A marker replaces each, so that the
   * remaining operations still show that an older version exists.
   */
  takeHistoryCopies(): readonly WriteOperation[] {
    const taken = new Set(this.#historyCopyWrites);
    const others = this.operations.map(
      (operation): WriteOperation =>
        taken.has(operation) ? { kind: 'delete', key: movedToHistoryMarkerKey(operation.key) } : operation,
    );
    this.operations.splice(0, this.operations.length, ...others);
    this.#historyCopyWrites = undefined;
    return [...taken];
  }

  #updateNewestTxnStatus(key: Key, newest: Uint8Array | undefined, status: NewestTxnStatus): void {
    if (status.ts > this.newestTs) this.newestTs = status.ts;
    if (newest === undefined) {
      this.#put(dataKey(key), statusOnlyRecord(status));
      return;
    }
    const known = newestStatusOf(newest);
    if (known === undefined || known.ts < status.ts) this.#put(dataKey(key), withTxnStatus(newest, status));
  }

  /** Garbage collection scans only `h` and `s`, so it would miss a deletion that has no older version. */
  #markDeletion(key: Key, version: CommittedVersion): void {
    this.#putTxnStatus(escapeKey(key), version.startTs, 'delete', version.commitTs);
  }

  #putTxnStatus(escapedKey: string, startTs: Ts, kind: StatusKind, commitTs: Ts): void {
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

  /** `key` is an engine key. Garbage collection calls this directly. */
  deleteRecord(key: Key): void {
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
