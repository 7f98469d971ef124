/**
 * A key change that `TransactionMerge` buffers until its transaction is complete. This file defines how such changes
 * are sorted and how they are encoded in spill files.
 */

import {
  type Key,
  partOf,
  readBinary,
  SortedRuns,
  type TemporaryFiles,
  type Ts,
  writeBinary,
} from '../../base/index.ts';
import { metadataPositionOfKey } from '../../sql/index.ts';
import {
  type CommittedChange,
  decodeOrderRecord,
  isOrderRecord,
  noteOfTableKey,
  orderRecordContents,
} from '../../tikv-lite/index.ts';

export interface BufferedChange extends TransactionTimestamps {
  readonly order: number;
  readonly isNote: boolean;
  /** `value` is an order record, and `key` is the first key that it covers. See `recorded-order.ts`. */
  readonly isOrderRecord: boolean;
  readonly key: Key;
  readonly value: Uint8Array | undefined;
  readonly oldValue: Uint8Array | undefined;
}

/** Returns undefined for the cleanup of an order record. */
export function toBufferedChange(change: CommittedChange): BufferedChange | undefined {
  const { commitTs, startTs, order, oldValue } = change;
  const { key, value } = noteOfTableKey(change.key) ?? change;
  if (isOrderRecord(key)) {
    const contents = orderRecordContents(key, value);
    const [first] = contents === undefined ? [] : decodeOrderRecord(contents);
    if (first === undefined) return undefined;
    return {
      commitTs,
      startTs,
      order: 0,
      isNote: false,
      isOrderRecord: true,
      key: first[0],
      value: contents,
      oldValue,
    };
  }
  const place = metadataPositionOfKey(key);
  const isNote = place !== undefined;
  return { commitTs, startTs, order: place?.order ?? order ?? 0, isNote, isOrderRecord: false, key, value, oldValue };
}

/** Compares two transactions by commit timestamp and then by start timestamp. */
export function compareTransactions(left: TransactionTimestamps, right: TransactionTimestamps): number {
  if (left.commitTs !== right.commitTs) return left.commitTs < right.commitTs ? -1 : 1;
  if (left.startTs === right.startTs) return 0;
  return left.startTs < right.startTs ? -1 : 1;
}

export interface TransactionTimestamps {
  readonly commitTs: Ts;
  readonly startTs: Ts;
}

/** Compares two changes of one transaction. A note or an order record sorts before the changes that it describes. */
export function compareInTransaction(left: BufferedChange, right: BufferedChange): number {
  if (left.order !== right.order) return left.order - right.order;
  if (left.isNote !== right.isNote) return left.isNote ? -1 : 1;
  if (left.key === right.key) return Number(right.isOrderRecord) - Number(left.isOrderRecord);
  return left.key < right.key ? -1 : 1;
}

export function compareChanges(left: BufferedChange, right: BufferedChange): number {
  return compareTransactions(left, right) || compareInTransaction(left, right);
}

const HEADER_BYTES = 33;
const HAS_VALUE = 1;
const HAS_OLD_VALUE = 2;
const IS_METADATA_RECORD = 4;
const IS_WRITE_ORDER_RECORD = 8;

function encodedSize({ key, value, oldValue }: BufferedChange): number {
  return HEADER_BYTES + key.length + (value?.length ?? 0) + (oldValue?.length ?? 0);
}

/** commit_ts(8) start_ts(8) order(8) flags(1) key length(4) value length(4) key value old value */
function encodeBufferedChange(change: BufferedChange, bytes: Buffer, view: DataView, at: number): void {
  const { key, value, oldValue } = change;
  view.setBigUint64(at, change.commitTs);
  view.setBigUint64(at + 8, change.startTs);
  view.setFloat64(at + 16, change.order);
  bytes[at + 24] =
    (value === undefined ? 0 : HAS_VALUE) |
    (oldValue === undefined ? 0 : HAS_OLD_VALUE) |
    (change.isNote ? IS_METADATA_RECORD : 0) |
    (change.isOrderRecord ? IS_WRITE_ORDER_RECORD : 0);
  view.setUint32(at + 25, key.length);
  view.setUint32(at + 29, value?.length ?? 0);
  const keyEnd = at + HEADER_BYTES + writeBinary(bytes, at + HEADER_BYTES, key);
  if (value !== undefined) bytes.set(value, keyEnd);
  if (oldValue !== undefined) bytes.set(oldValue, keyEnd + (value?.length ?? 0));
}

function decodeBufferedChange(bytes: Uint8Array, view: DataView, at: number, end: number): BufferedChange {
  const flags = bytes[at + 24]!;
  const keyEnd = at + HEADER_BYTES + view.getUint32(at + 25);
  const valueEnd = keyEnd + view.getUint32(at + 29);
  return {
    commitTs: view.getBigUint64(at) as Ts,
    startTs: view.getBigUint64(at + 8) as Ts,
    order: view.getFloat64(at + 16),
    isNote: (flags & IS_METADATA_RECORD) !== 0,
    isOrderRecord: (flags & IS_WRITE_ORDER_RECORD) !== 0,
    key: readBinary(bytes, at + HEADER_BYTES, keyEnd) as Key,
    value: flags & HAS_VALUE ? partOf(bytes, keyEnd, valueEnd) : undefined,
    oldValue: flags & HAS_OLD_VALUE ? partOf(bytes, valueEnd, end) : undefined,
  };
}

/** Returns an empty set of spill files whose changes are sorted by `compare`. */
export function createSortedChangeRuns(
  files: TemporaryFiles,
  compare: typeof compareChanges,
): SortedRuns<BufferedChange> {
  return new SortedRuns(files, { compare, encodedSize, encode: encodeBufferedChange, decode: decodeBufferedChange });
}
