/**
 * Table keys in TiDB's layout: `t` table-id `_r` handle for rows, and `t` table-id `_i` index-id values for index
 * entries. A handle is either an 8-byte integer (the primary key or the hidden row id) or the encoded primary key of a
 * clustered table.
 */

import {
  assert,
  decodeInt64,
  encodeInt64,
  type IndexId,
  type Key,
  type KeyRange,
  prefixRange,
  type TableId,
} from '../../base/index.ts';

/** The encoded handle of a row, as a binary string. */
export type Handle = string;

const RECORD_INFIX = '_r';
const INDEX_INFIX = '_i';
const TABLE_ID_END = 9;
const INFIX_END = 11;
/** The offset of the handle in a record key. */
export const HANDLE_START = INFIX_END;
const INDEX_ID_END = 19;
/** Type flag of an integer handle at the end of an index key. */
const INT_HANDLE_FLAG = '\x03';

export function tablePrefix(tableId: TableId): Key {
  return `t${encodeInt64(tableId)}` as Key;
}

/** Returns the range of all rows and index entries of a table. */
export function tableRange(tableId: TableId): KeyRange {
  return prefixRange(tablePrefix(tableId));
}

export function recordPrefix(tableId: TableId): Key {
  return (tablePrefix(tableId) + RECORD_INFIX) as Key;
}

export function recordRange(tableId: TableId): KeyRange {
  return prefixRange(recordPrefix(tableId));
}

export function recordKey(tableId: TableId, handle: Handle): Key {
  return (recordPrefix(tableId) + handle) as Key;
}

export function indexPrefix(tableId: TableId, indexId: IndexId): Key {
  return (tablePrefix(tableId) + INDEX_INFIX + encodeInt64(indexId)) as Key;
}

export function indexRange(tableId: TableId, indexId: IndexId): KeyRange {
  return prefixRange(indexPrefix(tableId, indexId));
}

/**
 * An unsigned 64-bit handle is stored as the signed integer with the same bits, so values from 2^63 up sort before 0.
 */
export function encodeIntHandle(value: number | bigint): Handle {
  return encodeInt64(typeof value === 'bigint' ? BigInt.asIntN(64, value) : value);
}

export function decodeIntHandle(handle: Handle, unsigned = false, at = 0): number | bigint {
  const value = decodeInt64(handle, at);
  return unsigned && value < 0 ? BigInt.asUintN(64, BigInt(value)) : value;
}

/** Encodes a handle as the last part of an index key. A common handle is appended unchanged. */
export function handleInIndexKey(handle: Handle, isCommonHandle: boolean): string {
  return isCommonHandle ? handle : INT_HANDLE_FLAG + handle;
}

/** Returns the table id of a key with the prefix `t`, or undefined for other keys. */
export function tableIdOfKey(key: Key): TableId | undefined {
  if (key.length < TABLE_ID_END || key.charCodeAt(0) !== 0x74) return undefined;
  return Number(decodeInt64(key, 1)) as TableId;
}

export function isRecordKey(key: Key): boolean {
  return key.length > INFIX_END && key[TABLE_ID_END + 1] === RECORD_INFIX[1] && key[TABLE_ID_END] === RECORD_INFIX[0];
}

export function isIndexKey(key: Key): boolean {
  return key.length >= INDEX_ID_END && key.slice(TABLE_ID_END, INFIX_END) === INDEX_INFIX;
}

/** Returns the range of the index, or of the table's records, that contains `range`. */
export function enclosingIndexRange({ start, end }: KeyRange): KeyRange | undefined {
  if (tableIdOfKey(start) === undefined) return undefined;
  const isRecords = start.startsWith(RECORD_INFIX, TABLE_ID_END);
  if (!isRecords && !isIndexKey(start)) return undefined;
  const whole = prefixRange(start.slice(0, isRecords ? INFIX_END : INDEX_ID_END) as Key);
  return end !== undefined && whole.end !== undefined && end <= whole.end ? whole : undefined;
}

export function handleOfRecordKey(key: Key): Handle {
  assert(key.length > INFIX_END, 'a record key has a handle');
  return key.slice(INFIX_END);
}

export function indexIdOfKey(key: Key): IndexId {
  return Number(decodeInt64(key, INFIX_END)) as IndexId;
}

/** The offset of the first value in an index key. */
export const INDEX_VALUES_START = INDEX_ID_END;
