/**
 * The record formats of the MVCC column families. The data (`d`) and history (`h`) families hold versions. The status
 * family (`s`) holds records of rollbacks and lock-only commits. Sizes are in bytes, and fields are read in place:
 *   version:  flags(1) commit_ts(8) start_ts(8) [newest status ts(8)] [statement order(6)] value
 *   status:   kind(1) commit_ts(8)
 *
 * A data record also carries the timestamp and kind of its key's newest status record. One lookup therefore shows
 * whether anything was committed or rolled back on the key after a given timestamp. A key that has a status record but
 * no version gets a data record of kind 'none'.
 */

import { assert, type Key, NO_TS, partOf, type Ts } from '../../base/index.ts';
import { sharedAllocator } from '../kv/record-allocator.ts';
import { HISTORY_FAMILY } from './keys.ts';
import { descendingTsAt, isTsAbove, readTs, readUint32, writeTs, writeUint32 } from './timestamp.ts';

export type VersionKind = 'none' | 'put' | 'delete';
export type StatusKind = 'rollback' | 'protected-rollback' | 'lock' | 'delete';

const KIND_MASK = 0x03;
const HAS_TXN_STATUS = 0x04;
const HAS_STATEMENT_ORDER = 0x08;
const STATUS_SHIFT = 4;
const STATUS_MASK = 0x30;
const KIND_PUT = 1;
/** The offset of the commit_ts. */
export const COMMIT_TS_OFFSET = 1;
const START_TS_OFFSET = 9;
const VERSION_HEADER_BYTES = 17;
/** The offset of the commit_ts in a status record. */
const STATUS_COMMIT_TS_OFFSET = 1;
const STATUS_BYTES = 8;
const STATEMENT_ORDER_BYTES = 6;
const VERSION_KINDS: readonly VersionKind[] = ['none', 'put', 'delete'];
const STATUS_KINDS: readonly StatusKind[] = ['rollback', 'protected-rollback', 'lock', 'delete'];
const MAX_STATEMENT_ORDER = 2 ** 48 - 1;
const NO_VALUE = new Uint8Array(0);

/**
 * The newest status of a key, as stored in its `d` record. `ts` is the start_ts of a rollback or the commit_ts of a
 * lock.
 */
export interface NewestTxnStatus {
  readonly kind: StatusKind;
  readonly ts: Ts;
}

export interface Version {
  readonly kind: VersionKind;
  readonly commitTs: Ts;
  readonly startTs: Ts;
  readonly status?: NewestTxnStatus | undefined;
  /** Statement order inside the transaction, a whole number below 2^48. */
  readonly order?: number | undefined;
  readonly value?: Uint8Array | undefined;
}

/** `space` is the allocator for records that are written together. */
export function encodeVersion(version: Version, space = sharedAllocator): Uint8Array {
  const { status, order, value = NO_VALUE } = version;
  let flags = version.kind === 'put' ? KIND_PUT : VERSION_KINDS.indexOf(version.kind);
  let at = VERSION_HEADER_BYTES;
  if (status !== undefined) flags |= HAS_TXN_STATUS | (STATUS_KINDS.indexOf(status.kind) << STATUS_SHIFT);
  if (order !== undefined) flags |= HAS_STATEMENT_ORDER;
  const length = valueOffset(flags) + value.length;
  const bytes = space.take(length);
  bytes[0] = flags;
  writeTs(bytes, COMMIT_TS_OFFSET, version.commitTs);
  writeTs(bytes, START_TS_OFFSET, version.startTs);
  if (status !== undefined) {
    writeTs(bytes, at, status.ts);
    at += STATUS_BYTES;
  }
  if (order !== undefined) {
    writeStatementOrder(bytes, at, order);
    at += STATEMENT_ORDER_BYTES;
  }
  bytes.set(value, at);
  return bytes;
}

export function versionKind(record: Uint8Array): VersionKind {
  return VERSION_KINDS[record[0]! & KIND_MASK]!;
}

export function isPut(record: Uint8Array): boolean {
  return isPutFlags(record[0]!);
}

/** Like `isPut`, given the first byte of the record. */
export function isPutFlags(flags: number): boolean {
  return (flags & KIND_MASK) === KIND_PUT;
}

/** Whether the record is a version at all, not only the carrier of a status. */
export function isVersion(record: Uint8Array): boolean {
  return (record[0]! & KIND_MASK) !== 0;
}

/** 0 in a record of kind 'none'. */
export function commitTsOf(record: Uint8Array): Ts {
  return readTs(record, COMMIT_TS_OFFSET);
}

/** The upper 32 bits of the commit_ts. */
export function commitTsHighBits(record: Uint8Array): number {
  return readUint32(record, COMMIT_TS_OFFSET);
}

/** The lower 32 bits of the commit_ts. */
export function commitTsLowBits(record: Uint8Array): number {
  return readUint32(record, COMMIT_TS_OFFSET + 4);
}

export function startTsOf(record: Uint8Array): Ts {
  return readTs(record, START_TS_OFFSET);
}

/** Whether the version was committed after the timestamp whose halves are given. */
export function isCommittedAfter(record: Uint8Array, high: number, low: number): boolean {
  return isTsAbove(record, COMMIT_TS_OFFSET, high, low);
}

/** Returns the value as a view of the record, which the caller must not modify. */
export function valueBytesOf(record: Uint8Array): Buffer {
  return partOf(record, valueOffset(record[0]!), record.length);
}

/** Whether two versions are of the same transaction. */
export function hasSameTimestamps(record: Uint8Array, other: Uint8Array): boolean {
  for (let at = VERSION_HEADER_BYTES - 1; at >= COMMIT_TS_OFFSET; at--) if (record[at] !== other[at]) return false;
  return true;
}

/** `at`: where the record begins. */
export function statementOrderOf(bytes: Uint8Array, at = 0): number | undefined {
  const flags = bytes[at]!;
  if ((flags & HAS_STATEMENT_ORDER) === 0) return undefined;
  return readStatementOrder(
    bytes,
    at + (flags & HAS_TXN_STATUS ? VERSION_HEADER_BYTES + STATUS_BYTES : VERSION_HEADER_BYTES),
  );
}

export function newestStatusOf(record: Uint8Array): NewestTxnStatus | undefined {
  const flags = record[0]!;
  if ((flags & HAS_TXN_STATUS) === 0) return undefined;
  return { kind: STATUS_KINDS[(flags & STATUS_MASK) >> STATUS_SHIFT]!, ts: readTs(record, VERSION_HEADER_BYTES) };
}

/** The greatest timestamp of anything known about the key: version, rollback or lock-only commit. */
export function newestTsOf(record: Uint8Array): Ts {
  const commitTs = commitTsOf(record);
  if ((record[0]! & HAS_TXN_STATUS) === 0) return commitTs;
  const statusTs = readTs(record, VERSION_HEADER_BYTES);
  return statusTs > commitTs ? statusTs : commitTs;
}

/** Returns the `h` key of a version, given the escaped user key. */
export function historyKeyOf(escapedKey: string, record: Uint8Array): Key {
  return (HISTORY_FAMILY + escapedKey + descendingTsAt(record, COMMIT_TS_OFFSET)) as Key;
}

/** The record as `h` keeps it: without the newest status of its key. */
export function withoutTxnStatus(record: Uint8Array): Uint8Array {
  if ((record[0]! & HAS_TXN_STATUS) === 0) return record;
  return withTxnStatus(record, undefined);
}

/** The record with another newest status. */
export function withTxnStatus(record: Uint8Array, status: NewestTxnStatus | undefined): Uint8Array {
  return encodeVersion({
    kind: versionKind(record),
    commitTs: commitTsOf(record),
    startTs: startTsOf(record),
    status,
    order: statementOrderOf(record),
    value: valueBytesOf(record),
  });
}

/** A `d` record for a key that has nothing but a status. */
export function statusOnlyRecord(status: NewestTxnStatus): Uint8Array {
  return encodeVersion({ kind: 'none', commitTs: NO_TS, startTs: NO_TS, status });
}

/** The status record of one transaction on one key in the `s` family. */
export interface TransactionStatus {
  /** 'delete' marks a deletion of a key that had no older version, so that garbage collection finds it. */
  readonly kind: StatusKind;
  /** 0 for rollbacks. */
  readonly commitTs: Ts;
}

export function encodeStatus(status: TransactionStatus): Uint8Array {
  const bytes = sharedAllocator.take(9);
  bytes[0] = STATUS_KINDS.indexOf(status.kind);
  writeTs(bytes, STATUS_COMMIT_TS_OFFSET, status.commitTs);
  return bytes;
}

export function decodeStatus(bytes: Uint8Array): TransactionStatus {
  assert(bytes.length === 9, 'length of a status record');
  return { kind: STATUS_KINDS[bytes[0]!]!, commitTs: readTs(bytes, STATUS_COMMIT_TS_OFFSET) };
}

/** Returns the offset of the value in a record that begins with `flags`. */
export function valueOffset(flags: number): number {
  return (
    VERSION_HEADER_BYTES +
    (flags & HAS_TXN_STATUS ? STATUS_BYTES : 0) +
    (flags & HAS_STATEMENT_ORDER ? STATEMENT_ORDER_BYTES : 0)
  );
}

/** Sets the statement order of a version or lock header without a value. It is the last field of both. */
export function withStatementOrder(head: Uint8Array, order: number): Uint8Array {
  writeStatementOrder(head, head.length - STATEMENT_ORDER_BYTES, order);
  return head;
}

function writeStatementOrder(bytes: Uint8Array, at: number, order: number): void {
  assert(Number.isInteger(order) && order >= 0 && order <= MAX_STATEMENT_ORDER, 'statement order');
  const high = Math.floor(order / 0x1_0000_0000);
  bytes[at] = high >>> 8;
  bytes[at + 1] = high;
  writeUint32(bytes, at + 2, order >>> 0);
}

export function readStatementOrder(bytes: Uint8Array, at: number): number {
  return ((bytes[at]! << 8) | bytes[at + 1]!) * 0x1_0000_0000 + readUint32(bytes, at + 2);
}

/** Returns undefined unless the record is a put. */
export function valueOfRecord(record: Uint8Array | undefined): Uint8Array | undefined {
  return record !== undefined && isPut(record) ? valueBytesOf(record) : undefined;
}
