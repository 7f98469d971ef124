/**
 * Encodes and decodes the entries of a secondary index in TiDB's layout.
 *
 * The key is `t` table-id `_i` index-id, followed by one part for each column. In a non-unique index, or if a value is
 * NULL, the row's handle is appended. The value holds the handle of a unique entry, and the original strings of columns
 * that cannot be recovered from their sort keys ("restored data", stored as a row in format v2).
 *
 * The value of an entry in a global index also holds the id of the row's partition. Hidden row ids can repeat across
 * partitions, so where one is part of the key, the partition id precedes it there too.
 */

import {
  AssertionError,
  assert,
  decodeInt64,
  defined,
  encodeInt64,
  type Key,
  type KvPair,
  partOf,
  type TableId,
} from '../../base/index.ts';
import type { ColumnInfo, IndexColumn, IndexInfo, TableInfo } from '../schema/schema.ts';
import type { DateTime } from '../types/date-time.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { TimeZone } from '../types/time-zone.ts';
import type { Batch } from '../vector/batch.ts';
import { FixedWidthPairs } from './fixed-width-pairs.ts';
import { IntegerKeyEncoder } from './integer-keys.ts';
import { decodeKeyPart, encodeKeyPart, needsRestoredData, skipKeyPart } from './key-datum.ts';
import { handleLayoutOf, RowDecoder } from './row-decoder.ts';
import { RowEncoder } from './row-encoder.ts';
import { ROW_VERSION } from './row-format.ts';
import { type Handle, handleInIndexKey, INDEX_VALUES_START, indexPrefix } from './table-keys.ts';
import { timestampFromUtc, timestampToUtc } from './time-zone-shift.ts';

const VERSION_FLAG = 125;
const PARTITION_FLAG = 126;
const COMMON_HANDLE_FLAG = 127;
const CLUSTERED_VALUE_VERSION = 1;
/** Values with options are padded to this length, so that they cannot be mistaken for a bare handle. */
const MIN_VALUE_BYTES = 10;
const HANDLE_BYTES = 8;
const PARTITION_BYTES = 8;
/** The value of an entry whose key holds all its information. */
const EMPTY_INDEX_VALUE = Buffer.of(0x30);

export interface IndexEntry {
  readonly key: Key;
  readonly value: Buffer;
  /** Whether the key must be unique, so that another row's entry under the same key is a duplicate. */
  readonly distinct: boolean;
}

/** All that is needed to find the handle in an entry. A store, which has no schema, gets it with a request. */
export interface EntryLayout {
  readonly isCommonHandle: boolean;
  readonly isUnique: boolean;
  /** The direction of each index column. */
  readonly descending: readonly boolean[];
}

type EntryDecoder = (key: Key, value: Uint8Array, zone: TimeZone) => Datum[];

export class IndexCodec {
  readonly index: IndexInfo;
  /** The start of all keys of this index. */
  readonly prefix: Key;
  readonly layout: EntryLayout;
  /** Recognizes the value of an entry whose partition was removed. Undefined if the index has no such entries. */
  readonly isLeftover: ((value: Uint8Array) => boolean) | undefined;
  readonly #table: TableInfo;
  /** The handles of a global index end with the partition id. */
  readonly #isGlobal: boolean;
  readonly #columns: readonly ColumnInfo[];
  /** The columns that are stored as restored data in the value, and their encoder. Empty if no column needs it. */
  readonly #restoredDataColumns: readonly ColumnInfo[];
  readonly #restoredDataEncoder: RowEncoder | undefined;
  readonly #integerKeyEncoder: IntegerKeyEncoder | undefined;
  #allColumnsDecoder: EntryDecoder | undefined;

  constructor(table: TableInfo, index: IndexInfo) {
    this.index = index;
    this.prefix = indexPrefix(table.id, index.id);
    const descending = index.columns.map((part) => part.descending);
    this.layout = { isCommonHandle: table.isCommonHandle, isUnique: index.unique, descending };
    this.#table = table;
    this.#columns = index.columns.map(({ columnOffset }) => {
      const column = table.columns[columnOffset];
      assert(column !== undefined, `index ${index.name} has column ${columnOffset}`);
      return column;
    });
    this.#isGlobal = index.global === true;
    const leftovers = this.#isGlobal ? table.partitioning?.leftovers : undefined;
    const removed = leftovers && new Set<TableId | undefined>(leftovers.ids);
    this.isLeftover = removed && ((value) => removed.has(partitionOfEntry(value)));
    this.#integerKeyEncoder = this.#isGlobal ? undefined : IntegerKeyEncoder.of(table, index, this.#columns);
    this.#restoredDataColumns = restoredColumns(table, index, this.#columns);
    this.#restoredDataEncoder =
      this.#restoredDataColumns.length > 0 ? RowEncoder.ofTableRows(this.#restoredDataColumns) : undefined;
  }

  /** The table columns that an entry depends on, apart from the handle. */
  get columnOffsets(): readonly number[] {
    return [...new Set([...this.#columns, ...this.#restoredDataColumns].map(({ offset }) => offset))];
  }

  /** Returns the index entry of a row. `row[i]` is the value of table column i. */
  encode(row: readonly Datum[], handle: Handle, zone: TimeZone): IndexEntry {
    const key = this.#integerKeyEncoder?.keyOf(row, handle);
    if (key === undefined) return this.#encodeEntryByColumn(row, handle, zone);
    const distinct = this.index.unique;
    return { key, value: distinct ? this.#encodeIndexValue(row, handle, true, zone) : EMPTY_INDEX_VALUE, distinct };
  }

  /**
   * Encodes a batch that is in index order and holds the index columns followed by the integer handle. Returns
   * undefined if the index is unique or a value is not a number.
   */
  encodeFixedWidth({ columns, length }: Batch): FixedWidthPairs | undefined {
    if (this.index.unique) return undefined;
    const tails = this.#integerKeyEncoder?.encodeKeySuffixes(
      columns.map(({ values }) => values),
      length,
    );
    return tails && new FixedWidthPairs(this.prefix, tails, tails.length / length, EMPTY_INDEX_VALUE);
  }

  #encodeEntryByColumn(row: readonly Datum[], handle: Handle, zone: TimeZone): IndexEntry {
    const parts = this.#encodeKeyColumns(row, zone);
    const distinct = this.index.unique && !parts.hasNull;
    const key = distinct ? parts.key : parts.key + this.#keySuffix(handle);
    return { key: key as Key, value: this.#encodeIndexValue(row, handle, distinct, zone), distinct };
  }

  /** Returns only the key of the entry, for deletes. */
  encodeKey(row: readonly Datum[], handle: Handle, zone: TimeZone): Key {
    const key = this.#integerKeyEncoder?.keyOf(row, handle);
    if (key !== undefined) return key;
    const parts = this.#encodeKeyColumns(row, zone);
    if (this.index.unique && !parts.hasNull) return parts.key as Key;
    return (parts.key + this.#keySuffix(handle)) as Key;
  }

  #keySuffix(handle: Handle): string {
    const { isCommonHandle, pkIsHandle } = this.#table;
    if (!this.#isGlobal) return handleInIndexKey(handle, isCommonHandle);
    const suffix = handleInIndexKey(handle.slice(0, -PARTITION_BYTES), isCommonHandle);
    return isCommonHandle || pkIsHandle ? suffix : encodePartitionIdField(handle) + suffix;
  }

  /** Returns the key prefix of the entries with the given values in their leading columns. */
  encodePrefix(values: readonly Datum[], zone: TimeZone): Key {
    let key: string = this.prefix;
    for (let i = 0; i < values.length; i++) key += this.encodeColumn(i, values[i] ?? null, zone);
    return key as Key;
  }

  /** Returns the entries that belong to rows of the table. */
  liveEntries(entries: readonly KvPair[]): readonly KvPair[] {
    const { isLeftover } = this;
    return isLeftover === undefined ? entries : entries.filter(({ value }) => !isLeftover(value));
  }

  decodeHandle(key: Key, value: Uint8Array): Handle {
    const handle = handleOfEntry(this.layout, key, value);
    if (!this.#isGlobal) return handle;
    return handle + encodeInt64(defined(partitionOfEntry(value), 'an entry of a global index names its partition'));
  }

  /** Returns the values of all index columns. */
  decode(key: Key, value: Uint8Array, zone: TimeZone): Datum[] {
    this.#allColumnsDecoder ??= this.decoderOf(this.#columns.map((_, position) => position));
    return this.#allColumnsDecoder(key, value, zone);
  }

  /**
   * Returns a decoder for the index columns at `positions`, which must ascend. It skips the other columns. A prefix
   * column yields only its prefix. Every string written by `encode` can be recovered from either the key or the value.
   */
  decoderOf(positions: readonly number[]): EntryDecoder {
    const parts = this.index.columns;
    const columns = positions.map((position) => this.#columns[position] as ColumnInfo);
    const inValue = this.#restoredDataColumns.filter(
      (column) => columns.includes(column) && needsRestoredData(column.type),
    );
    const restoredAt = columns.map((column) => inValue.indexOf(column));
    // Restored data may repeat columns of the handle, so it is decoded as a row of a table without a clustered key.
    const plainTable = { ...this.#table, isCommonHandle: false, pkIsHandle: false };
    const rowDecoder = inValue.length === 0 ? undefined : new RowDecoder(plainTable, inValue);
    return (key, value, zone) => {
      const row = rowDecoder && restoredDataOf(value);
      const restored = row && rowDecoder?.decode('', row, zone);
      const values: Datum[] = [];
      let at = INDEX_VALUES_START;
      let passed = 0;
      for (let i = 0; i < positions.length; i++) {
        const position = positions[i] as number;
        const { descending, prefixLength } = parts[position] as IndexColumn;
        const { type } = columns[i] as ColumnInfo;
        const restoredValue = restoredAt[i] === -1 ? undefined : restored?.[restoredAt[i] as number];
        if (restoredValue !== undefined) {
          values.push(truncateToPrefix(restoredValue, type, prefixLength));
          continue;
        }
        for (; passed < position; passed++) at = skipKeyPart(key, at, (parts[passed] as IndexColumn).descending);
        const decoded = decodeKeyPart(key, at, type, descending);
        values.push(keyDatumToColumnValue(decoded.value, type, zone));
        at = decoded.end;
        passed++;
      }
      return values;
    };
  }

  #encodeKeyColumns(row: readonly Datum[], zone: TimeZone): { key: string; hasNull: boolean } {
    let key: string = this.prefix;
    let hasNull = false;
    for (let i = 0; i < this.#columns.length; i++) {
      const value = row[(this.#columns[i] as ColumnInfo).offset] ?? null;
      if (value === null) hasNull = true;
      key += this.encodeColumn(i, value, zone);
    }
    return { key, hasNull };
  }

  /** Encodes one value of the index column `position`. */
  encodeColumn(position: number, value: Datum, zone: TimeZone): string {
    const part = this.index.columns[position];
    const { type } = this.#columns[position] as ColumnInfo;
    assert(part !== undefined, 'the position must be that of an index column');
    const datum = columnValueToKeyDatum(value, type, part.prefixLength, zone);
    return encodeKeyPart(datum, type, part.descending);
  }

  #encodeIndexValue(row: readonly Datum[], handle: Handle, distinct: boolean, zone: TimeZone): Buffer {
    const restored = this.#restoredDataEncoder?.encode(row, zone);
    if (!this.#isGlobal) return this.#assembleIndexValue(handle, distinct, restored);
    const partition = Buffer.from(encodePartitionIdField(handle), 'latin1');
    const options = restored === undefined ? partition : Buffer.concat([partition, restored]);
    return this.#assembleIndexValue(handle.slice(0, -PARTITION_BYTES), distinct, options);
  }

  /** `options` are the partition id and the restored data, as far as the entry has them. */
  #assembleIndexValue(handle: Handle, distinct: boolean, options: Buffer | undefined): Buffer {
    if (this.#table.isCommonHandle) return encodeClusteredTableValue(distinct ? handle : undefined, options);
    if (options === undefined) return distinct ? Buffer.from(flipHandleSignBit(handle), 'latin1') : EMPTY_INDEX_VALUE;
    const tail = distinct ? Buffer.from(flipHandleSignBit(handle), 'latin1') : padding(1 + options.length);
    return Buffer.concat([Buffer.of(tail.length), options, tail]);
  }
}

function encodePartitionIdField(handle: Handle): string {
  return String.fromCharCode(PARTITION_FLAG) + handle.slice(-PARTITION_BYTES);
}

/** Returns the offset in a value at which the partition id and the restored data may follow. */
function optionalFieldsOffset(bytes: Buffer): number {
  const at = bytes[1] === VERSION_FLAG ? 3 : 1;
  return bytes[at] === COMMON_HANDLE_FLAG ? at + 3 + bytes.readUInt16BE(at + 1) : at;
}

/** Returns the partition of an entry's row, or undefined if the value is not from a global index. */
export function partitionOfEntry(value: Uint8Array): TableId | undefined {
  if (value.length <= HANDLE_BYTES) return undefined;
  const bytes = asBuffer(value);
  const at = optionalFieldsOffset(bytes);
  if (bytes[at] !== PARTITION_FLAG) return undefined;
  return Number(decodeInt64(bytes.toString('latin1', at + 1, at + 1 + PARTITION_BYTES), 0)) as TableId;
}

/** Returns an entry of a global index of `table` as it would be if the row's partition had the id `partition`. */
export function withEntryPartition(
  table: TableInfo,
  { key, value }: { readonly key: Key; readonly value: Uint8Array },
  partition: TableId,
): { readonly key: Key; readonly value: Uint8Array } {
  const id = encodeInt64(partition);
  const bytes = Buffer.from(value);
  bytes.write(id, optionalFieldsOffset(bytes) + 1, 'latin1');
  const hasRowIdInKey = !table.pkIsHandle && !table.isCommonHandle && bytes[0] !== HANDLE_BYTES;
  if (!hasRowIdInKey) return { key, value: bytes };
  const end = key.length - HANDLE_BYTES - 1;
  return { key: (key.slice(0, end - PARTITION_BYTES) + id + key.slice(end)) as Key, value: bytes };
}

/** Returns the handle of an entry, from its value or from the end of its key. */
export function handleOfEntry(layout: EntryLayout, key: Key, value: Uint8Array): Handle {
  return handleInValue(layout, value) ?? handleInKey(layout, key);
}

function handleInValue({ isCommonHandle, isUnique }: EntryLayout, value: Uint8Array): Handle | undefined {
  if (value.length < HANDLE_BYTES) return undefined;
  const bytes = asBuffer(value);
  if (!isCommonHandle) {
    const tail = value.length === HANDLE_BYTES ? HANDLE_BYTES : (bytes[0] as number);
    if (tail < HANDLE_BYTES) return undefined;
    if (value.length > HANDLE_BYTES && !isUnique) return undefined;
    return flipHandleSignBit(bytes.toString('latin1', bytes.length - HANDLE_BYTES));
  }
  const at = bytes[1] === VERSION_FLAG ? 3 : 1;
  if (bytes[at] !== COMMON_HANDLE_FLAG) return undefined;
  return bytes.toString('latin1', at + 3, at + 3 + bytes.readUInt16BE(at + 1));
}

function handleInKey({ isCommonHandle, descending }: EntryLayout, key: Key): Handle {
  if (!isCommonHandle) return key.slice(-HANDLE_BYTES);
  let at = INDEX_VALUES_START;
  for (const isDescending of descending) at = skipKeyPart(key, at, isDescending);
  assert(at < key.length, 'an entry holds its handle');
  return key.slice(at);
}

/** Returns the restored data in an entry's value, if it has any. */
function restoredDataOf(value: Uint8Array): Buffer | undefined {
  if (value.length <= HANDLE_BYTES) return undefined;
  const bytes = asBuffer(value);
  let at = optionalFieldsOffset(bytes);
  if (bytes[at] === PARTITION_FLAG) at += 1 + PARTITION_BYTES;
  const end = bytes.length - (bytes[0] as number);
  return at < end && bytes[at] === ROW_VERSION ? partOf(bytes, at, end) : undefined;
}

/**
 * Returns the columns to store as restored data. A clustered table stores only those that need it, including handle
 * columns. Other tables store all index columns if any needs it.
 */
function restoredColumns(table: TableInfo, index: IndexInfo, columns: readonly ColumnInfo[]): readonly ColumnInfo[] {
  const own = columns.filter((column) => needsRestoredData(column.type));
  if (!table.isCommonHandle) return own.length > 0 ? [...new Set(columns)] : [];
  const ofHandle = handleLayoutOf(table)
    .columnOffsets.flatMap((offset) => table.columns[offset] ?? [])
    .filter((column) => needsRestoredData(column.type));
  return index.primary ? own : [...new Set([...own, ...ofHandle])];
}

function encodeClusteredTableValue(handle: Handle | undefined, options: Buffer | undefined): Buffer {
  const parts: Buffer[] = [Buffer.of(0, VERSION_FLAG, CLUSTERED_VALUE_VERSION)];
  if (handle !== undefined) {
    if (handle.length > 0xffff) throw new AssertionError('common handle is longer than its length field');
    parts.push(Buffer.of(COMMON_HANDLE_FLAG, handle.length >> 8, handle.length & 255), Buffer.from(handle, 'latin1'));
  }
  if (options !== undefined) parts.push(options);
  return Buffer.concat(parts);
}

function padding(length: number): Buffer {
  return Buffer.alloc(Math.max(0, MIN_VALUE_BYTES - length));
}

/** In values an integer handle is plain big-endian two's complement, in keys its sign bit is inverted. */
function flipHandleSignBit(handle: Handle): string {
  return String.fromCharCode(handle.charCodeAt(0) ^ 0x80) + handle.slice(1);
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

function columnValueToKeyDatum(value: Datum, type: FieldType, prefixLength: number, zone: TimeZone): Datum {
  if (value !== null && type.name === 'timestamp') return timestampToUtc(value as DateTime, zone);
  return truncateToPrefix(value, type, prefixLength);
}

function keyDatumToColumnValue(value: Datum, type: FieldType, zone: TimeZone): Datum {
  return value !== null && type.name === 'timestamp' ? timestampFromUtc(value as DateTime, zone) : value;
}

/**
 * Truncates a value to the length of a prefix index: characters for a string, bytes for a binary value. A length of −1
 * keeps it whole.
 */
export function truncateToPrefix(value: Datum, type: FieldType, prefixLength: number): Datum {
  if (prefixLength < 0 || value === null) return value;
  if (type.class === 'bytes') return (value as Uint8Array).slice(0, prefixLength);
  if (type.class !== 'string') return value;
  const text = value as string;
  if (text.length <= prefixLength) return text;
  let at = 0;
  for (let count = 0; count < prefixLength && at < text.length; count++) {
    at += (text.codePointAt(at) ?? 0) > 0xffff ? 2 : 1;
  }
  return text.slice(0, at);
}

/** Returns the handle of a row in a clustered table, which is its encoded primary key. `row[i]` is table column i. */
export function encodeCommonHandle(table: TableInfo, row: readonly Datum[], zone: TimeZone): Handle {
  let handle = '';
  for (const part of primaryPartsOf(table))
    handle += encodeHandlePart(table, part, row[part.columnOffset] ?? null, zone);
  return handle;
}

/**
 * Encodes the leading primary key values as a common handle or a prefix of one. Handles are always in ascending order.
 */
export function encodeHandleValues(table: TableInfo, values: readonly Datum[], zone: TimeZone): Handle {
  const parts = primaryPartsOf(table);
  assert(values.length <= parts.length, 'a handle value has a primary key column');
  let handle = '';
  for (let i = 0; i < values.length; i++) handle += encodeHandlePart(table, parts[i]!, values[i] ?? null, zone);
  return handle;
}

function primaryPartsOf({ indexes }: TableInfo): IndexInfo['columns'] {
  const primary = indexes.find((index) => index.primary);
  assert(primary !== undefined, 'a clustered table has a primary key');
  return primary.columns;
}

function encodeHandlePart(table: TableInfo, part: IndexInfo['columns'][number], value: Datum, zone: TimeZone): string {
  const { type } = table.columns[part.columnOffset]!;
  return encodeKeyPart(columnValueToKeyDatum(value, type, part.prefixLength, zone), type, false);
}
