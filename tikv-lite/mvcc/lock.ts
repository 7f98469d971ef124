/**
 * Percolator locks and their encoding. A lock exists on a key from its prewrite (or pessimistic lock) until its commit.
 *
 *   kind(1) flags(1) start_ts(8) for_update_ts(8) min_commit_ts(8) ttl(4) txn size(4) zero(4) primary
 *   [secondaries] [statement order(6)] value
 *
 * Keys are encoded as length(4) ‖ bytes. Pessimistic locks live in memory (see txn/lock-table.ts) and have a record
 * only if they must survive a leader transfer.
 */

import { assert, defined, type Key, NO_TS, partOf, physicalMsOf, type Ts, writeBinary } from '../../base/index.ts';
import { sharedAllocator } from '../kv/record-allocator.ts';
import { isTsAbove, readTs, readUint32, writeTs, writeUint32 } from './timestamp.ts';
import { readStatementOrder } from './version.ts';

/** 'lock' excludes other writers and leaves a record, but changes no data. */
export type LockKind = 'put' | 'delete' | 'lock' | 'pessimistic';

export type MutationOp = 'put' | 'delete' | 'lock' | 'insert' | 'check-not-exists';

export function lockKindOf(op: MutationOp): LockKind {
  if (op === 'insert') return 'put';
  if (op === 'check-not-exists') return 'lock';
  return op;
}

export interface Lock {
  readonly kind: LockKind;
  /** The key whose state decides the outcome of the transaction. */
  readonly primary: Key;
  readonly startTs: Ts;
  /** Milliseconds after the physical part of startTs until others may roll the transaction back. */
  readonly ttlMs: number;
  /** The value of a put. Absent in the lock table for long values: then it is read from the `l` record. */
  readonly value?: Uint8Array | undefined;
  /** The length of the value, if the value is omitted. */
  readonly valueBytes?: number | undefined;
  /** Not 0 for pessimistic transactions. */
  readonly forUpdateTs: Ts;
  /** The transaction will not commit below this timestamp. 0 means no bound. */
  readonly minCommitTs: Ts;
  readonly txnSize: number;
  /** Present (in secondaries' locks empty) for async commit. */
  readonly secondaries?: readonly Key[] | undefined;
  /** Taken on a version newer than the requested for_update_ts. */
  readonly lockedWithConflict?: boolean | undefined;
  readonly order?: number | undefined;
  /** A pessimistic lock that has a record in the `l` family. */
  readonly isPersisted?: boolean | undefined;
  /** An in-memory lock of a one-phase commit in flight. It has no transaction state of its own. */
  readonly isGuard?: boolean | undefined;
}

export interface LockedKey {
  readonly key: Key;
  readonly lock: Lock;
}

const KINDS: readonly LockKind[] = ['put', 'delete', 'lock', 'pessimistic'];
const ASYNC_COMMIT = 1;
const HAS_STATEMENT_ORDER = 2;
const LOCKED_WITH_CONFLICT = 4;
const LOCK_HEADER_BYTES = 38;

/** The locks of a transaction with more keys than this are not kept in memory. */
export const LARGE_TRANSACTION_LOCKS = 4096;

/** Returns whether this is a prewrite lock of a transaction with more than `manyLocks` keys. */
export function isOfLargeTransaction(lock: Lock, manyLocks = LARGE_TRANSACTION_LOCKS): boolean {
  return lock.txnSize > manyLocks && lock.kind !== 'pessimistic' && lock.isGuard !== true && !usesAsyncCommit(lock);
}

/** Returns whether the record is a two-phase prewrite lock of the transaction whose start_ts has these halves. */
export function isPrewriteRecordOf(record: Uint8Array, high: number, low: number): boolean {
  const isPrewrite = KINDS[record[0]!] !== 'pessimistic' && (record[1]! & ASYNC_COMMIT) === 0;
  return isPrewrite && readUint32(record, 2) === high && readUint32(record, 6) === low;
}

export function isPutLockRecord(record: Uint8Array): boolean {
  return KINDS[record[0]!] === 'put';
}

/** Returns whether a prewrite lock belongs to a large transaction. */
export function isLargeTransactionRecord(record: Uint8Array): boolean {
  return readUint32(record, 30) > LARGE_TRANSACTION_LOCKS;
}

export function isMinCommitTsAbove(record: Uint8Array, high: number, low: number): boolean {
  return isTsAbove(record, 18, high, low);
}

/**
 * A lock with at least this TTL is the primary lock of a prepared transaction, which only an explicit commit or rollback
 * removes. A heartbeat can still raise it, to claim commit priority.
 */
export const NEVER_EXPIRES = 4_294_966_998;

/** Returns whether the lock has outlived its TTL as of `currentTs`. A lock is alive in its last millisecond. */
export function isExpired({ startTs, ttlMs }: Pick<Lock, 'startTs' | 'ttlMs'>, currentTs: Ts): boolean {
  return ttlMs < NEVER_EXPIRES && physicalMsOf(startTs) + ttlMs < physicalMsOf(currentTs);
}

export function usesAsyncCommit(lock: Lock): boolean {
  return lock.secondaries !== undefined;
}

/** Returns whether the lock is stored in the `l` family and not only in memory. */
export function isPersistedLock(lock: Lock): boolean {
  return lock.kind !== 'pessimistic' || lock.isPersisted === true;
}

/** `space` is the allocator for records that are written together. */
export function encodeLock(lock: Lock, space = sharedAllocator): Uint8Array {
  assert(isPersistedLock(lock), 'a pessimistic lock in memory has no record');
  const { value, secondaries, order } = lock;
  const bytes = space.take(encodedSize(lock));
  bytes[0] = KINDS.indexOf(lock.kind);
  bytes[1] = (secondaries === undefined ? 0 : ASYNC_COMMIT) | (order === undefined ? 0 : HAS_STATEMENT_ORDER);
  if (lock.lockedWithConflict === true) bytes[1] |= LOCKED_WITH_CONFLICT;
  writeTs(bytes, 2, lock.startTs);
  writeTs(bytes, 10, lock.forUpdateTs);
  writeTs(bytes, 18, lock.minCommitTs);
  writeUint32(bytes, 26, lock.ttlMs);
  writeUint32(bytes, 30, lock.txnSize);
  writeUint32(bytes, 34, 0);
  let at = writeKey(bytes, LOCK_HEADER_BYTES, lock.primary);
  if (secondaries !== undefined) {
    writeUint32(bytes, at, secondaries.length);
    at += 4;
    for (const key of secondaries) at = writeKey(bytes, at, key);
  }
  if (order !== undefined) {
    bytes.writeUIntBE(order, at, 6);
    at += 6;
  }
  if (value !== undefined) bytes.set(value, at);
  return bytes;
}

/** Changes the kind in a record. */
export function withKind(record: Uint8Array, kind: LockKind): Uint8Array {
  record[0] = KINDS.indexOf(kind);
  return record;
}

/** The value is a view of the record. A buffer for each of millions of locks would stall the memory allocator. */
export function decodeLock(record: Uint8Array): Lock {
  const bytes = Buffer.from(record.buffer, record.byteOffset, record.byteLength);
  const flags = bytes[1]!;
  const kind = KINDS[bytes[0]!];
  assert(kind !== undefined, 'kind of a lock record');
  const primary = readKey(bytes, LOCK_HEADER_BYTES);
  let at = primary.end;
  let secondaries: Key[] | undefined;
  if (flags & ASYNC_COMMIT) {
    const count = readUint32(bytes, at);
    at += 4;
    secondaries = [];
    for (let i = 0; i < count; i++) {
      const secondary = readKey(bytes, at);
      secondaries.push(secondary.key);
      at = secondary.end;
    }
  }
  let order: number | undefined;
  if (flags & HAS_STATEMENT_ORDER) {
    order = readStatementOrder(bytes, at);
    at += 6;
  }
  return {
    kind,
    primary: primary.key,
    startTs: readTs(bytes, 2),
    forUpdateTs: readTs(bytes, 10),
    minCommitTs: readTs(bytes, 18),
    ttlMs: readUint32(bytes, 26),
    txnSize: readUint32(bytes, 30),
    secondaries,
    order,
    lockedWithConflict: (flags & LOCKED_WITH_CONFLICT) !== 0 || undefined,
    isPersisted: kind === 'pessimistic' || undefined,
    value: kind === 'put' ? partOf(record, at, record.length) : undefined,
  };
}

/** The per-key fields of a prewrite lock. The value is a view of the record. */
export interface LockedChange extends Pick<Lock, 'kind' | 'value' | 'order'> {
  readonly key: Key;
  readonly record: Uint8Array;
}

export function decodeLockedChange(key: Key, record: Uint8Array): LockedChange {
  const flags = record[1]!;
  // Async-commit locks are decoded in full.
  assert((flags & ASYNC_COMMIT) === 0, 'the lock has no secondaries');
  const kind = defined(KINDS[record[0]!], 'the kind of a lock record');
  const at = LOCK_HEADER_BYTES + 4 + readUint32(record, LOCK_HEADER_BYTES);
  const order = flags & HAS_STATEMENT_ORDER ? readStatementOrder(record, at) : undefined;
  const value = kind === 'put' ? partOf(record, order === undefined ? at : at + 6, record.length) : undefined;
  return { key, record, kind, value, order };
}

/** A pessimistic lock as `pessimisticLock` takes it. */
export function pessimisticLockOf(
  lock: Pick<Lock, 'primary' | 'startTs' | 'ttlMs' | 'forUpdateTs' | 'lockedWithConflict'> & { minCommitTs?: Ts },
): Lock {
  return {
    kind: 'pessimistic',
    primary: lock.primary,
    startTs: lock.startTs,
    ttlMs: lock.ttlMs,
    value: undefined,
    forUpdateTs: lock.forUpdateTs,
    minCommitTs: lock.minCommitTs ?? NO_TS,
    txnSize: 0,
    secondaries: undefined,
    lockedWithConflict: lock.lockedWithConflict,
    order: undefined,
  };
}

/** How a lock is shown to others: errors, lock views, ScanLock. */
export interface LockInfo
  extends Pick<Lock, 'primary' | 'startTs' | 'ttlMs' | 'kind' | 'forUpdateTs' | 'minCommitTs' | 'txnSize'> {
  readonly key: Key;
  readonly secondaries: readonly Key[] | undefined;
}

export function lockInfo(key: Key, lock: Lock): LockInfo {
  return {
    key,
    primary: lock.primary,
    startTs: lock.startTs,
    ttlMs: lock.ttlMs,
    kind: lock.kind,
    forUpdateTs: lock.forUpdateTs,
    minCommitTs: lock.minCommitTs,
    txnSize: lock.txnSize,
    secondaries: lock.secondaries,
  };
}

function encodedSize(lock: Lock): number {
  let size =
    LOCK_HEADER_BYTES + 4 + lock.primary.length + (lock.value?.length ?? 0) + (lock.order === undefined ? 0 : 6);
  if (lock.secondaries === undefined) return size;
  size += 4;
  for (const key of lock.secondaries) size += 4 + key.length;
  return size;
}

function writeKey(bytes: Buffer, at: number, key: Key): number {
  writeUint32(bytes, at, key.length);
  writeBinary(bytes, at + 4, key);
  return at + 4 + key.length;
}

function readKey(bytes: Buffer, at: number): { readonly key: Key; readonly end: number } {
  const end = at + 4 + readUint32(bytes, at);
  return { key: bytes.toString('latin1', at + 4, end) as Key, end };
}
