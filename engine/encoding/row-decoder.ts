/**
 * Decodes selected columns from rows in TiDB's row format v2. There is one decoder for each table and column set,
 * shared by all sessions.
 *
 * A column that is not in the row comes from the handle (a clustered primary key), or has its origin default because it
 * was added after the row was written.
 */

import { AssertionError, assert, type Key, readBinary, readUtf8 } from '../../base/index.ts';
import type { ColumnInfo, TableInfo } from '../schema/schema.ts';
import { DateTime } from '../types/date-time.ts';
import { canonicalInt, type Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { TimeZone } from '../types/time-zone.ts';
import { readDecimal } from './decimal-binary.ts';
import { decodeJson } from './json-binary.ts';
import { decodeKeyDatum, INT_PART_BYTES, needsRestoredData } from './key-datum.ts';
import {
  HEADER_BYTES,
  LARGE_FLAG,
  LAYOUT_BYTES,
  LAYOUT_DATETIME,
  LAYOUT_DECIMAL,
  LAYOUT_INT,
  LAYOUT_JSON,
  LAYOUT_REAL,
  LAYOUT_TEXT,
  LAYOUT_TIME,
  LAYOUT_TIMESTAMP,
  LAYOUT_UINT,
  layoutOf,
  NANOS_PER_MICRO,
  ROW_VERSION,
  SIGN_BIT,
  TWO_32,
  type ValueLayout,
} from './row-format.ts';
import { decodeIntHandle, HANDLE_START, type Handle, handleOfRecordKey } from './table-keys.ts';
import { timestampFromUtc } from './time-zone-shift.ts';

const SHORT_STRING_BYTES = 12;

/** Describes which primary key columns a table's handles contain. */
export interface HandleLayout {
  /** Column offsets in the order of the encoded primary key; one for an integer handle, none for hidden row ids. */
  readonly columnOffsets: readonly number[];
  readonly isInt: boolean;
}

export function handleLayoutOf(table: TableInfo): HandleLayout {
  const primary = table.indexes.find((index) => index.primary);
  if (table.isCommonHandle) {
    assert(primary !== undefined, 'a clustered table has a primary key');
    return { columnOffsets: primary.columns.map((column) => column.columnOffset), isInt: false };
  }
  const offset = table.pkIsHandle ? primary?.columns[0]?.columnOffset : undefined;
  return { columnOffsets: offset === undefined ? [] : [offset], isInt: true };
}

/** Returns whether `column` can be recovered from the handle, so that the row's value does not repeat it. */
export function isStoredInHandle(table: TableInfo, column: ColumnInfo): boolean {
  const layout = handleLayoutOf(table);
  const part = layout.columnOffsets.indexOf(column.offset);
  if (part < 0) return false;
  if (layout.isInt) return true;
  const primary = table.indexes.find((index) => index.primary);
  return primary?.columns[part]?.prefixLength === -1 && !needsRestoredData(column.type);
}

/** Keys and values of many rows in one buffer. */
export interface PackedRows {
  readonly bytes: Buffer;
  /** Four offsets for each row: the start and end of its key, then those of its value. */
  readonly places: Int32Array;
  readonly count: number;
  /** The reader calls this when it is done, so that the buffer can be reused. */
  release?(): void;
}

/** Keys and values that lie in several buffers of the storage. They are valid until the next access to the storage. */
export interface BorrowedRows {
  /** Two for each row: the buffer of its key, and that of its value. */
  readonly buffers: Buffer[];
  /** As in `PackedRows`. */
  readonly places: number[];
  readonly count: number;
}

export type UndecodedRows = PackedRows | BorrowedRows;

export function keyBufferOf(rows: UndecodedRows, row: number): Buffer {
  return 'buffers' in rows ? rows.buffers[2 * row]! : rows.bytes;
}

export function valueBufferOf(rows: UndecodedRows, row: number): Buffer {
  return 'buffers' in rows ? rows.buffers[2 * row + 1]! : rows.bytes;
}

export function keyOfRow(rows: UndecodedRows, row: number): Key {
  return readBinary(keyBufferOf(rows, row), rows.places[4 * row]!, rows.places[4 * row + 1]!) as Key;
}

/** The position of a value in the buffer of its row. */
export interface ByteSpan {
  start: number;
  end: number;
}

/** Returns the total size of the keys and values, which may be in any order in the buffer. */
export function packedRowsBytes(
  { count, places }: Pick<UndecodedRows, 'count' | 'places'>,
  from = 0,
  to = count,
): number {
  let bytes = 0;
  for (let at = 4 * from; at < 4 * to; at += 2) bytes += places[at + 1]! - places[at]!;
  return bytes;
}

export class RowDecoder {
  readonly #columnIds: readonly number[];
  readonly #types: readonly FieldType[];
  readonly #layouts: readonly ValueLayout[];
  readonly #defaults: readonly Datum[];
  /** For each column, the part of the handle that holds it, or −1. */
  readonly #handlePartByColumn: readonly number[];
  readonly #handleTypes: readonly FieldType[];
  readonly #isIntHandle: boolean;
  readonly #hasColumnsInHandle: boolean;
  /** The number of leading signed integer parts in a common handle. These have a fixed offset in every key. */
  readonly #leadingIntHandleParts: number;
  /** The slot of each column in the previous row, which is usually its slot in the next one too. */
  readonly #lastSlotByColumn: number[];
  #openHandle: readonly Datum[] | undefined;

  /** Decodes `columns` of `table`, in that order. */
  constructor(table: TableInfo, columns: readonly ColumnInfo[]) {
    const layout = handleLayoutOf(table);
    this.#columnIds = columns.map((column) => column.id);
    this.#types = columns.map((column) => column.type);
    this.#layouts = this.#types.map(layoutOf);
    this.#defaults = columns.map((column) => column.originDefault ?? null);
    this.#handlePartByColumn = columns.map((column) =>
      isStoredInHandle(table, column) ? layout.columnOffsets.indexOf(column.offset) : -1,
    );
    this.#hasColumnsInHandle = this.#handlePartByColumn.some((part) => part >= 0);
    this.#handleTypes = layout.columnOffsets.map((offset) => (table.columns[offset] as ColumnInfo).type);
    this.#isIntHandle = layout.isInt;
    const other = this.#handleTypes.findIndex((type) => type.class !== 'int' || type.unsigned);
    this.#leadingIntHandleParts = other < 0 ? this.#handleTypes.length : other;
    this.#lastSlotByColumn = columns.map(() => 0);
  }

  /** Returns the wanted columns of one row. `zone` is the session time zone, for TIMESTAMP values. */
  decode(handle: Handle, row: Uint8Array, zone: TimeZone): Datum[] {
    const values: Datum[] = new Array(this.#columnIds.length);
    const reader = viewEncodedRow(row);
    const handleValues = this.#hasColumnsInHandle ? this.#readHandle(handle, zone) : undefined;
    for (let i = 0; i < values.length; i++) values[i] = this.#decodeColumn(reader, i, handleValues, zone);
    return values;
  }

  /** Appends the wanted columns of one row to `vectors`, one array per column. */
  appendTo(vectors: readonly Datum[][], handle: Handle, row: Uint8Array, zone: TimeZone): void {
    const reader = viewEncodedRow(row);
    const handleValues = this.#hasColumnsInHandle ? this.#readHandle(handle, zone) : undefined;
    for (let i = 0; i < vectors.length; i++) {
      (vectors[i] as Datum[]).push(this.#decodeColumn(reader, i, handleValues, zone));
    }
  }

  /** Like `appendTo`, but takes the record key instead of the handle. */
  appendRecord(vectors: readonly Datum[][], key: Key, row: Uint8Array, zone: TimeZone): void {
    if (!this.#isIntHandle) {
      this.appendTo(vectors, this.#hasColumnsInHandle ? handleOfRecordKey(key) : '', row, zone);
      return;
    }
    const reader = viewEncodedRow(row);
    for (let i = 0; i < vectors.length; i++) {
      const value =
        (this.#handlePartByColumn[i] as number) < 0
          ? this.#decodeColumn(reader, i, undefined, zone)
          : decodeIntHandle(key, this.#handleTypes[0]?.unsigned, HANDLE_START);
      (vectors[i] as Datum[]).push(value);
    }
  }

  /** Appends the wanted columns of many rows to `vectors`, one column after the other. */
  appendAll(vectors: readonly Datum[][], rows: UndecodedRows, zone: TimeZone): void {
    if ('buffers' in rows) {
      this.#appendScattered(vectors, rows, zone);
      return;
    }
    let handles: readonly (readonly Datum[])[] | undefined;
    for (let i = 0; i < vectors.length; i++) {
      const vector = vectors[i] as Datum[];
      const part = this.#handlePartByColumn[i] as number;
      if (part < 0) this.#appendColumn(vector, i, rows, zone);
      else if (this.#isIntHandle) appendIntHandles(vector, rows, this.#handleTypes[0]?.unsigned === true);
      else if (part < this.#leadingIntHandleParts)
        appendIntHandles(vector, rows, false, HANDLE_START + part * INT_PART_BYTES + 1);
      else {
        handles ??= this.#readHandles(rows, zone);
        for (const values of handles) vector.push(values[part] as Datum);
      }
    }
  }

  /** Rows that are far apart in memory are decoded one after the other, so that each is fetched only once. */
  #appendScattered(vectors: readonly Datum[][], { buffers, places, count }: BorrowedRows, zone: TimeZone): void {
    for (let row = 0; row < count; row++) {
      sharedRowView.open(buffers[2 * row + 1]!, places[4 * row + 2]!);
      const handle = this.#readHandleAt(buffers[2 * row]!, places[4 * row]!, places[4 * row + 1]!, zone);
      for (let i = 0; i < vectors.length; i++) vectors[i]!.push(this.#decodeColumn(sharedRowView, i, handle, zone));
    }
  }

  /** The result is valid until the next call. */
  #readHandleAt(bytes: Buffer, keyStart: number, keyEnd: number, zone: TimeZone): readonly Datum[] | undefined {
    if (!this.#hasColumnsInHandle) return undefined;
    if (!this.#isIntHandle) return this.#readHandle(readBinary(bytes, keyStart + HANDLE_START, keyEnd), zone);
    sharedIntHandle[0] = readIntHandle(bytes, keyStart + HANDLE_START, this.#handleTypes[0]!.unsigned);
    return sharedIntHandle;
  }

  /** Selects the row that `columnValue` and `locateString` read. No other row may be decoded in between. */
  openRow({ bytes, places }: PackedRows, row: number, zone: TimeZone): void {
    sharedRowView.open(bytes, places[4 * row + 2]!);
    this.#openHandle = this.#readHandleAt(bytes, places[4 * row]!, places[4 * row + 1]!, zone);
  }

  /** Returns a column of the open row. */
  columnValue(i: number, zone: TimeZone): Datum {
    return this.#decodeColumn(sharedRowView, i, this.#openHandle, zone);
  }

  /** Finds the bytes of a string in the open row, which are UTF-8 for text. Returns false if it has no such bytes. */
  locateString(i: number, span: ByteSpan): boolean {
    const layout = this.#layouts[i]!;
    if ((layout !== LAYOUT_TEXT && layout !== LAYOUT_BYTES) || this.#handlePartByColumn[i]! >= 0) return false;
    const slot = this.#slotOf(sharedRowView, i);
    if (slot < 0) return false;
    span.start = sharedRowView.startOf(slot);
    span.end = sharedRowView.endOf(slot);
    return true;
  }

  /** Returns −1 if the column is NULL or not in the row. */
  #slotOf(row: EncodedRowView, i: number): number {
    const id = this.#columnIds[i]!;
    const last = this.#lastSlotByColumn[i]!;
    if (last < row.notNulls && row.idAt(last) === id) return last;
    const slot = row.find(id, 0, row.notNulls);
    if (slot >= 0) this.#lastSlotByColumn[i] = slot;
    return slot;
  }

  #appendColumn(vector: Datum[], i: number, { bytes, places, count }: PackedRows, zone: TimeZone): void {
    const layout = this.#layouts[i] as ValueLayout;
    for (let row = 0; row < count;) {
      const found = locateColumnValues(
        bytes,
        places,
        row,
        Math.min(count, row + ROWS_PER_DECODE_PASS),
        this.#columnIds[i]!,
        this.#lastSlotByColumn[i]!,
      );
      if (found === 0) {
        sharedRowView.open(bytes, places[4 * row++ + 2] as number);
        vector.push(this.#decodeColumn(sharedRowView, i, undefined, zone));
      } else if (layout === LAYOUT_INT) appendInts(vector, bytes, found);
      else if (layout === LAYOUT_TEXT) appendTexts(vector, bytes, found);
      else appendGenericValues(vector, bytes, found, layout, zone);
      row += found;
    }
  }

  #readHandles({ bytes, places, count }: PackedRows, zone: TimeZone): Datum[][] {
    const handles: Datum[][] = [];
    for (let at = 0; at < 4 * count; at += 4) {
      const handle = bytes.toString('latin1', (places[at] as number) + HANDLE_START, places[at + 1] as number);
      handles.push(this.#readHandle(handle, zone));
    }
    return handles;
  }

  #decodeColumn(row: EncodedRowView, i: number, handleValues: readonly Datum[] | undefined, zone: TimeZone): Datum {
    const part = this.#handlePartByColumn[i] as number;
    if (part >= 0) return (handleValues as readonly Datum[])[part] as Datum;
    const slot = this.#slotOf(row, i);
    if (slot < 0)
      return row.find(this.#columnIds[i]!, row.notNulls, row.count) >= 0 ? null : this.#defaultValue(i, zone);
    return readValue(row.bytes, row.startOf(slot), row.endOf(slot), this.#layouts[i] as ValueLayout, zone);
  }

  #defaultValue(i: number, zone: TimeZone): Datum {
    const value = this.#defaults[i] as Datum;
    return value !== null && this.#layouts[i] === LAYOUT_TIMESTAMP ? timestampFromUtc(value as DateTime, zone) : value;
  }

  #readHandle(handle: Handle, zone: TimeZone): Datum[] {
    return decodeHandle(handle, this.#handleTypes, this.#isIntHandle, zone);
  }
}

/** Returns the primary key values in a handle. Strings that need restored data are not recovered exactly. */
export function decodeHandle(handle: Handle, types: readonly FieldType[], isInt: boolean, zone: TimeZone): Datum[] {
  const [first] = types;
  if (isInt) return first === undefined ? [] : [decodeIntHandle(handle, first.unsigned)];
  const values: Datum[] = [];
  let at = 0;
  for (const type of types) {
    const { value, end } = decodeKeyDatum(handle, at, type);
    values.push(type.name === 'timestamp' && value !== null ? timestampFromUtc(value as DateTime, zone) : value);
    at = end;
  }
  return values;
}

/** The parsed header of the row being read. One instance is reused, which is safe because decoding is synchronous. */
class EncodedRowView {
  bytes: Buffer = Buffer.alloc(0);
  notNulls = 0;
  count = 0;
  #isLargeFormat = false;
  #columnIdsStart = 0;
  #offsetTableStart = 0;
  #dataStart = 0;

  /** The row begins at `start` of `bytes`. */
  open(bytes: Buffer, start: number): void {
    if (bytes[start] !== ROW_VERSION) throw new AssertionError(`row format ${bytes[start]} is not known`);
    this.bytes = bytes;
    this.#isLargeFormat = ((bytes[start + 1] as number) & LARGE_FLAG) !== 0;
    this.notNulls = u16(bytes, start + 2);
    this.count = this.notNulls + u16(bytes, start + 4);
    this.#columnIdsStart = start + HEADER_BYTES;
    this.#offsetTableStart = this.#columnIdsStart + this.count * (this.#isLargeFormat ? 4 : 1);
    this.#dataStart = this.#offsetTableStart + this.notNulls * (this.#isLargeFormat ? 4 : 2);
  }

  idAt(slot: number): number {
    return this.#isLargeFormat
      ? u32(this.bytes, this.#columnIdsStart + slot * 4)
      : (this.bytes[this.#columnIdsStart + slot] as number);
  }

  /** Finds a column id in the slots `from` to `to` − 1 by binary search. Returns −1 if it is absent. */
  find(id: number, from: number, to: number): number {
    // `partitionPoint` is not used, because its callback would slow down every column of every row.
    let low = from;
    let high = to - 1;
    while (low <= high) {
      const middle = (low + high) >> 1;
      const found = this.idAt(middle);
      if (found === id) return middle;
      if (found < id) low = middle + 1;
      else high = middle - 1;
    }
    return -1;
  }

  startOf(slot: number): number {
    return slot === 0 ? this.#dataStart : this.endOf(slot - 1);
  }

  endOf(slot: number): number {
    const at = this.#offsetTableStart;
    return this.#dataStart + (this.#isLargeFormat ? u32(this.bytes, at + slot * 4) : u16(this.bytes, at + slot * 2));
  }
}

const sharedRowView = new EncodedRowView();
const sharedIntHandle: Datum[] = [null];

function viewEncodedRow(row: Uint8Array): EncodedRowView {
  sharedRowView.open(Buffer.isBuffer(row) ? row : Buffer.from(row.buffer, row.byteOffset, row.byteLength), 0);
  return sharedRowView;
}

/** Returns the ids of the columns for which the row has a value or a NULL. They may include dropped columns. */
export function storedColumnIds(row: Uint8Array): number[] {
  const view = viewEncodedRow(row);
  const ids: number[] = [];
  for (let slot = 0; slot < view.count; slot++) ids.push(view.idAt(slot));
  return ids;
}

const ROWS_PER_DECODE_PASS = 256;
/** The start and end offset of each value that `locate` has found. */
const valueOffsetPairs = new Int32Array(2 * ROWS_PER_DECODE_PASS);

/**
 * Locates a column in the rows `from` to `to` − 1, and returns how many rows it handled. It stops at the first row that
 * is not in the small format or does not have column `id` at `slot`.
 *
 * Locating and decoding are separate short loops, because V8 optimizes those early in a scan.
 */
function locateColumnValues(
  bytes: Buffer,
  places: Int32Array,
  from: number,
  to: number,
  id: number,
  slot: number,
): number {
  let row = from;
  for (; row < to; row++) {
    const start = places[4 * row + 2]!;
    const notNulls = bytes[start + 2]!;
    const ids = start + HEADER_BYTES;
    if (bytes[start] !== ROW_VERSION || bytes[start + 1] !== 0 || slot >= notNulls || bytes[ids + slot] !== id) break;
    const ends = ids + notNulls + bytes[start + 4]!;
    const at = ends + 2 * slot;
    const data = ends + 2 * notNulls;
    const before = bytes[at - 2]! | (bytes[at - 1]! << 8);
    valueOffsetPairs[2 * (row - from)] = data + (slot === 0 ? 0 : before);
    valueOffsetPairs[2 * (row - from) + 1] = data + (bytes[at]! | (bytes[at + 1]! << 8));
  }
  return row - from;
}

function appendInts(vector: Datum[], bytes: Buffer, count: number): void {
  for (let at = 0; at < 2 * count; at += 2)
    vector.push(readInt(bytes, valueOffsetPairs[at]!, valueOffsetPairs[at + 1]!));
}

function appendTexts(vector: Datum[], bytes: Buffer, count: number): void {
  for (let at = 0; at < 2 * count; at += 2)
    vector.push(readText(bytes, valueOffsetPairs[at]!, valueOffsetPairs[at + 1]!));
}

function appendGenericValues(vector: Datum[], bytes: Buffer, count: number, layout: ValueLayout, zone: TimeZone): void {
  for (let at = 0; at < 2 * count; at += 2)
    vector.push(readValue(bytes, valueOffsetPairs[at]!, valueOffsetPairs[at + 1]!, layout, zone));
}

/** Appends the integer handles of record keys, or the integers at another fixed `offset` in the keys. */
export function appendIntHandles(vector: Datum[], rows: UndecodedRows, unsigned = false, offset = HANDLE_START): void {
  const { places, count } = rows;
  for (let row = 0; row < count; row++)
    vector.push(readIntHandle(keyBufferOf(rows, row), places[4 * row]! + offset, unsigned));
}

/** Like `decodeIntHandle`, for bytes. */
export function readIntHandle(bytes: Buffer, start: number, unsigned: boolean): number | bigint {
  const high = readKeyWord(bytes, start) ^ SIGN_BIT;
  const low = readKeyWord(bytes, start + 4);
  if (high === 0 && low >= 0) return low;
  if (high >= -0x1fffff && high < 0x200000 && !(unsigned && high < 0)) return high * TWO_32 + (low >>> 0);
  return decodeIntHandle(readBinary(bytes, start, start + 8), unsigned);
}

/** Reads four bytes of a key as a signed integer. */
export function readKeyWord(bytes: Buffer, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}

function readValue(bytes: Buffer, start: number, end: number, layout: ValueLayout, zone: TimeZone): Datum {
  switch (layout) {
    case LAYOUT_INT:
      return readInt(bytes, start, end);
    case LAYOUT_UINT:
      return readUint(bytes, start, end);
    case LAYOUT_TEXT:
      return readText(bytes, start, end);
    case LAYOUT_BYTES:
      return Uint8Array.prototype.slice.call(bytes, start, end);
    case LAYOUT_DATETIME:
      return readPackedDateTime(bytes, start, end);
    case LAYOUT_TIMESTAMP:
      return timestampFromUtc(readPackedDateTime(bytes, start, end), zone);
    case LAYOUT_TIME:
      return Number(readInt(bytes, start, end)) / NANOS_PER_MICRO;
    case LAYOUT_REAL:
      return readReal(bytes, start);
    case LAYOUT_DECIMAL:
      return readDecimal(bytes, start + 2, bytes[start] as number, bytes[start + 1] as number);
    case LAYOUT_JSON:
      return decodeJson(bytes.subarray(start, end));
    default:
      throw new AssertionError(`unknown value layout ${layout}`);
  }
}

function u16(bytes: Buffer, at: number): number {
  return (bytes[at] as number) | ((bytes[at + 1] as number) << 8);
}

function u32(bytes: Buffer, at: number): number {
  return (u16(bytes, at) | (u16(bytes, at + 2) << 16)) >>> 0;
}

function readInt(bytes: Buffer, start: number, end: number): number | bigint {
  switch (end - start) {
    case 1:
      return ((bytes[start] as number) << 24) >> 24;
    case 2:
      return (u16(bytes, start) << 16) >> 16;
    case 4:
      return u32(bytes, start) | 0;
    default: {
      const high = u32(bytes, start + 4) | 0;
      const low = u32(bytes, start);
      if (high >= -0x200000 && high < 0x200000) {
        const value = high * TWO_32 + low;
        if (value >= -Number.MAX_SAFE_INTEGER) return value;
      }
      return canonicalInt((BigInt(high) << 32n) | BigInt(low));
    }
  }
}

function readUint(bytes: Buffer, start: number, end: number): number | bigint {
  switch (end - start) {
    case 1:
      return bytes[start] as number;
    case 2:
      return u16(bytes, start);
    case 4:
      return u32(bytes, start);
    default: {
      const high = u32(bytes, start + 4);
      const low = u32(bytes, start);
      return high < 0x200000 ? high * TWO_32 + low : (BigInt(high) << 32n) | BigInt(low);
    }
  }
}

function readPackedDateTime(bytes: Buffer, start: number, end: number): DateTime {
  if (end - start === 8) return DateTime.fromPacked(u32(bytes, start + 4), u32(bytes, start));
  return DateTime.fromPacked(0, readUint(bytes, start, end) as number);
}

function readText(bytes: Buffer, start: number, end: number): string {
  if (end - start <= SHORT_STRING_BYTES) {
    let text = '';
    let i = start;
    for (; i < end; i++) {
      const code = bytes[i] as number;
      if (code > 127) break;
      text += String.fromCharCode(code);
    }
    if (i === end) return text;
  }
  return readUtf8(bytes, start, end);
}

function readReal(bytes: Buffer, start: number): number {
  const high = bytes.readUInt32BE(start);
  const low = bytes.readUInt32BE(start + 4);
  const positive = high >= SIGN_BIT;
  doubleScratchView.setUint32(0, positive ? high ^ SIGN_BIT : ~high);
  doubleScratchView.setUint32(4, positive ? low : ~low);
  return doubleScratchView.getFloat64(0);
}

const doubleScratchView = new DataView(new ArrayBuffer(8));
