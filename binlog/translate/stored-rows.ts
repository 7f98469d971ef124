/**
 * Converts stored rows (row format v2, `engine/encoding/row-format.ts`) to the row images of binlog events. Most values
 * have nearly the same bytes in both formats and are copied without being decoded. The others are decoded and
 * re-encoded one column at a time.
 */

import { type Key, partOf } from '../../base/index.ts';
import {
  type ColumnInfo,
  type Datum,
  findTimeZone,
  HANDLE_START,
  handleLayoutOf,
  handleOfRecordKey,
  isStoredInHandle,
  LARGE_ROW,
  ROW_HEADER_BYTES,
  RowDecoder,
  type TableInfo,
  type TimeZone,
} from '../../engine/index.ts';

import type { EventBuffer } from '../format/event-buffer.ts';
import { isReplicated, type TableFormat } from '../format/table-format.ts';

/** The methods for converting a column's stored bytes to those of an event. */
const ENCODING = {
  /** The slow path, which decodes the value: JSON, strings in other character sets, and the other parts of primary keys. */
  long: 0,
  /** Integers, which are little-endian in both formats. */
  signed: 1,
  unsigned: 2,
  /** An integer at a fixed offset of the key, with its sign bit inverted or as it is. */
  signedInKey: 3,
  unsignedInKey: 14,
  year: 4,
  bit: 5,
  text: 6,
  /** BINARY, without its trailing zeros. */
  stripped: 7,
  decimal: 8,
  float: 9,
  double: 10,
  date: 11,
  datetime: 12,
  timestamp: 13,
} as const;

/** The maximum size in an event, including any length prefix, of a value that is not a string or a decimal. */
const MAX_FIXED_VALUE_BYTES = 12;
const KEY_INTEGER_BYTES = 8;
const utc = findTimeZone('UTC') as TimeZone;
const scratch = new DataView(new ArrayBuffer(8));

interface ColumnEncoding {
  readonly way: number;
  /**
   * The size of the number or of a string's length prefix. For a temporal type, it is the number of fractional digits.
   */
  readonly size: number;
  readonly offsetInKey?: number;
}

export class StoredRowTranscoder {
  readonly #table: TableInfo;
  readonly #format: TableFormat;
  readonly #columns: readonly ColumnInfo[];
  readonly #encodings: readonly number[];
  readonly #columnSizes: readonly number[];
  readonly #columnIds: readonly number[];
  /** The slot of each column in the previous row, which is usually the same in the next. */
  readonly #previousColumnSlots: number[];
  readonly #offsetsInKey: readonly number[];
  readonly #decoders: (RowDecoder | undefined)[] = [];
  #fullRowDecoder: RowDecoder | undefined;

  constructor(table: TableInfo, format: TableFormat) {
    this.#table = table;
    this.#format = format;
    this.#columns = table.columns.filter(isReplicated);
    const ways = this.#columns.map((column, i) => encodingOf(table, column, format.columns[i]?.format.metadata ?? []));
    this.#encodings = ways.map(({ way }) => way);
    this.#columnSizes = ways.map(({ size }) => size);
    this.#columnIds = this.#columns.map(({ id }) => id);
    this.#previousColumnSlots = this.#columns.map((_, i) => i);
    this.#offsetsInKey = ways.map(({ offsetInKey = -1 }) => offsetInKey);
  }

  /** Decodes the values of the event's columns, with TIMESTAMP in UTC. */
  read(key: Key, row: Uint8Array): Datum[] {
    this.#fullRowDecoder ??= new RowDecoder(this.#table, this.#columns);
    return this.#fullRowDecoder.decode(handleOfRecordKey(key), row, utc);
  }

  /** Writes an image with all columns. */
  write(out: EventBuffer, key: Key, row: Uint8Array): void {
    const ways = this.#encodings;
    const hints = this.#previousColumnSlots;
    const count = ways.length;
    const nulls = out.length;
    const room = row.length + count * MAX_FIXED_VALUE_BYTES;
    let bytes = out.reserveBuffer(room);
    let at = nulls + ((count + 7) >> 3);
    for (let i = nulls; i < at; i++) bytes[i] = 0;
    const isLarge = (row[1]! & LARGE_ROW) !== 0;
    const idBytes = isLarge ? 4 : 1;
    const notNulls = row[2]! | (row[3]! << 8);
    const all = notNulls + (row[4]! | (row[5]! << 8));
    const offsets = ROW_HEADER_BYTES + all * idBytes;
    const data = offsets + notNulls * (isLarge ? 4 : 2);
    for (let i = 0; i < count; i++) {
      const way = ways[i]!;
      const size = this.#columnSizes[i]!;
      if (way === ENCODING.signedInKey || way === ENCODING.unsignedInKey) {
        const last = this.#offsetsInKey[i]! + KEY_INTEGER_BYTES - 1;
        for (let byte = 0; byte < size; byte++) bytes[at++] = key.charCodeAt(last - byte);
        if (size === KEY_INTEGER_BYTES && way === ENCODING.signedInKey) bytes[at - 1]! ^= 0x80;
        continue;
      }
      const id = this.#columnIds[i]!;
      let slot = hints[i]!;
      if (slot >= notNulls || (isLarge ? u32(row, ROW_HEADER_BYTES + slot * 4) : row[ROW_HEADER_BYTES + slot]) !== id) {
        slot = findColumnSlot(row, id, isLarge, notNulls, all);
        if (slot >= notNulls) {
          bytes[nulls + (i >> 3)]! |= 1 << (i & 7);
          continue;
        }
        if (slot >= 0) hints[i] = slot;
      }
      if (way !== ENCODING.long && slot >= 0) {
        const start = slot === 0 ? data : data + columnEndOffset(row, offsets, slot - 1, isLarge);
        const next = writeCell(bytes, at, row, start, data + columnEndOffset(row, offsets, slot, isLarge), way, size);
        if (next >= 0) {
          at = next;
          continue;
        }
      }
      // Slow path: the value is in the handle, the row is older than the column, or the value must be converted.
      out.moveTo(at);
      if (!this.#writeValue(out, i, key, row)) out.setBit(nulls, i);
      at = out.length;
      bytes = out.reserveBuffer(room);
    }
    out.moveTo(at);
  }

  /** Decodes and writes one value. Returns false if it is NULL. */
  #writeValue(out: EventBuffer, i: number, key: Key, row: Uint8Array): boolean {
    this.#decoders[i] ??= new RowDecoder(this.#table, [this.#columns[i] as ColumnInfo]);
    const [value = null] = this.#decoders[i].decode(handleOfRecordKey(key), row, utc);
    if (value === null) return false;
    this.#format.columns[i]?.format.write(out, value);
    return true;
  }
}

function encodingOf(table: TableInfo, column: ColumnInfo, metadata: readonly number[]): ColumnEncoding {
  const { type, declaredType } = column;
  const way = plainEncodingOf(column, metadata);
  if (!isStoredInHandle(table, column)) return way;
  const isWhole = way.way === ENCODING.signed || way.way === ENCODING.unsigned;
  const { columnOffsets, isInt } = handleLayoutOf(table);
  const earlier = columnOffsets.slice(0, columnOffsets.indexOf(column.offset));
  const hasFixedOffset = earlier.every((offset) => table.columns[offset]!.type.class === 'int');
  if (declaredType !== undefined || type.class !== 'int' || !isWhole || !hasFixedOffset)
    return { way: ENCODING.long, size: 0 };
  if (isInt) return { way: ENCODING.signedInKey, size: way.size, offsetInKey: HANDLE_START };
  // Each part of a common handle begins with a type flag.
  const offsetInKey = HANDLE_START + earlier.length * (1 + KEY_INTEGER_BYTES) + 1;
  return { way: type.unsigned ? ENCODING.unsignedInKey : ENCODING.signedInKey, size: way.size, offsetInKey };
}

const INTEGER_BYTES: Readonly<Record<string, number>> = { tinyint: 1, smallint: 2, mediumint: 3, int: 4, bigint: 8 };

function plainEncodingOf({ type, declaredType }: ColumnInfo, metadata: readonly number[]): ColumnEncoding {
  const [first = 0, second = 0] = metadata;
  if (declaredType !== undefined) return { way: ENCODING.text, size: 4 };
  switch (type.name) {
    case 'tinyint':
    case 'smallint':
    case 'mediumint':
    case 'int':
    case 'bigint':
      return { way: type.unsigned ? ENCODING.unsigned : ENCODING.signed, size: INTEGER_BYTES[type.name] ?? 8 };
    case 'year':
      return { way: ENCODING.year, size: 1 };
    case 'bit':
      return { way: ENCODING.bit, size: (type.length + 7) >> 3 };
    case 'enum':
    case 'set':
      return { way: ENCODING.unsigned, size: second };
    case 'float':
      return { way: ENCODING.float, size: 4 };
    case 'double':
      return { way: ENCODING.double, size: 8 };
    case 'decimal':
      return { way: ENCODING.decimal, size: (type.length << 8) | type.scale };
    case 'date':
      return { way: ENCODING.date, size: 0 };
    case 'datetime':
      return { way: ENCODING.datetime, size: type.scale };
    case 'timestamp':
      return { way: ENCODING.timestamp, size: type.scale };
    case 'time':
    case 'json':
    case 'null':
      return { way: ENCODING.long, size: 0 };
    default: {
      const isCopied = type.class === 'bytes' || type.charset.name === 'utf8mb4' || type.charset.name === 'utf8mb3';
      if (!isCopied) return { way: ENCODING.long, size: 0 };
      const isBlob = type.name.endsWith('text') || type.name.endsWith('blob');
      const size = isBlob ? first : type.length * type.charset.maxBytes > 255 ? 2 : 1;
      return { way: type.name === 'binary' ? ENCODING.stripped : ENCODING.text, size };
    }
  }
}

// ---- locating values in a row ---------------------------------------------------------------------------------------

function u32(row: Uint8Array, at: number): number {
  return (row[at]! | (row[at + 1]! << 8) | (row[at + 2]! << 16) | (row[at + 3]! << 24)) >>> 0;
}

function columnEndOffset(row: Uint8Array, offsets: number, slot: number, isLarge: boolean): number {
  if (isLarge) return u32(row, offsets + slot * 4);
  const at = offsets + slot * 2;
  return row[at]! | (row[at + 1]! << 8);
}

/** Returns the slot of a column, or −1 if the row does not have it. Slots from `notNulls` on are NULL. */
function findColumnSlot(row: Uint8Array, id: number, isLarge: boolean, notNulls: number, all: number): number {
  for (let slot = 0; slot < all; slot++) {
    const found = isLarge ? u32(row, ROW_HEADER_BYTES + slot * 4) : row[ROW_HEADER_BYTES + slot]!;
    if (found === id) return slot;
    // The ids are sorted among the non-NULL columns, and separately among the NULL columns.
    if (found > id && slot < notNulls) slot = notNulls - 1;
    else if (found > id) return -1;
  }
  return -1;
}

// ---- values ---------------------------------------------------------------------------------------------------------------

/** Writes one value and returns its end offset in `out`, or −1 if it needs the slow path. */
function writeCell(
  out: Buffer,
  at: number,
  row: Uint8Array,
  start: number,
  end: number,
  way: number,
  size: number,
): number {
  switch (way) {
    case ENCODING.signed:
      return writeInteger(out, at, row, start, end, size, row[end - 1]! > 127 ? 255 : 0);
    case ENCODING.unsigned:
      return writeInteger(out, at, row, start, end, size, 0);
    case ENCODING.text:
      return writeText(out, at, row, start, end, size);
    case ENCODING.stripped: {
      let last = end;
      while (last > start && row[last - 1] === 0) last--;
      return writeText(out, at, row, start, last, size);
    }
    case ENCODING.decimal: {
      if (row[start]! !== size >> 8 || row[start + 1]! !== (size & 255)) return -1;
      for (let i = start + 2; i < end; i++) out[at++] = row[i]!;
      return at;
    }
    case ENCODING.double:
    case ENCODING.float:
      return writeReal(out, at, row, start, size);
    case ENCODING.date:
    case ENCODING.datetime:
    case ENCODING.timestamp:
      return end - start === 8 ? writeTime(out, at, row, start, way, size) : -1;
    case ENCODING.year: {
      const year = row[start]! | (end - start > 1 ? row[start + 1]! << 8 : 0);
      out[at] = year < 1900 ? 0 : year - 1900;
      return at + 1;
    }
    default: {
      // BIT: big-endian.
      const length = end - start;
      for (let i = 0; i < size; i++) out[at + size - 1 - i] = i < length ? row[start + i]! : 0;
      return at + size;
    }
  }
}

function writeInteger(
  out: Buffer,
  at: number,
  row: Uint8Array,
  start: number,
  end: number,
  size: number,
  fill: number,
): number {
  const copied = end - start < size ? end - start : size;
  for (let i = 0; i < copied; i++) out[at + i] = row[start + i]!;
  for (let i = copied; i < size; i++) out[at + i] = fill;
  return at + size;
}

/** Strings up to this length are cheaper to copy in a loop than with a native call. */
const SHORT_STRING_BYTES = 48;

function writeText(out: Buffer, at: number, row: Uint8Array, start: number, end: number, lengthBytes: number): number {
  const length = end - start;
  for (let i = 0, rest = length; i < lengthBytes; i++, rest >>>= 8) out[at + i] = rest;
  const to = at + lengthBytes;
  if (length <= SHORT_STRING_BYTES) for (let i = 0; i < length; i++) out[to + i] = row[start + i]!;
  else out.set(partOf(row, start, end), to);
  return to + length;
}

/**
 * Writes a FLOAT or DOUBLE. It is stored big-endian, with the sign bit inverted if it is positive and all bits inverted
 * otherwise.
 */
function writeReal(out: Buffer, at: number, row: Uint8Array, start: number, size: number): number {
  const mask = row[start]! > 127 ? 0 : 255;
  const first = row[start]! ^ (mask | 0x80);
  if (size === 8) {
    for (let i = 1; i < 8; i++) out[at + 7 - i] = row[start + i]! ^ mask;
    out[at + 7] = first;
    return at + 8;
  }
  scratch.setUint8(0, first);
  for (let i = 1; i < 8; i++) scratch.setUint8(i, row[start + i]! ^ mask);
  scratch.setFloat32(0, scratch.getFloat64(0), true);
  for (let i = 0; i < 4; i++) out[at + i] = scratch.getUint8(i);
  return at + 4;
}

// ---- dates and times --------------------------------------------------------------------------------------------------------

/**
 * Writes a temporal value. It is stored in 64 bits: year × 13 + month, day (5), hour (5), minute (6), second (6),
 * microseconds (24).
 */
function writeTime(out: Buffer, at: number, row: Uint8Array, start: number, way: number, scale: number): number {
  if (way === ENCODING.datetime) {
    out[at] = row[start + 7]! ^ 0x80;
    for (let i = 1; i < 5; i++) out[at + i] = row[start + 7 - i]!;
    return writeFraction(out, at + 5, row, start, scale);
  }
  const high = u32(row, start + 4);
  const date = high >>> 9;
  if (way === ENCODING.date) {
    const months = date >>> 5;
    const year = Math.floor(months / 13);
    const packed = (date & 31) | ((months - year * 13) << 5) | (year << 9);
    out[at] = packed;
    out[at + 1] = packed >>> 8;
    out[at + 2] = packed >>> 16;
    return at + 3;
  }
  const clock = ((high & 511) << 8) | row[start + 3]!;
  const seconds = secondsOfDate(date) + (clock >>> 12) * 3600 + ((clock >>> 6) & 63) * 60 + (clock & 63);
  out[at] = seconds >>> 24;
  out[at + 1] = seconds >>> 16;
  out[at + 2] = seconds >>> 8;
  out[at + 3] = seconds;
  return writeFraction(out, at + 4, row, start, scale);
}

/** Writes fractional seconds big-endian, two decimal digits per byte. */
function writeFraction(out: Buffer, at: number, row: Uint8Array, start: number, scale: number): number {
  if (scale === 0) return at;
  const micros = row[start]! | (row[start + 1]! << 8) | (row[start + 2]! << 16);
  if (scale <= 2) {
    out[at] = micros / 10_000;
    return at + 1;
  }
  if (scale <= 4) {
    const units = Math.floor(micros / 100);
    out[at] = units >>> 8;
    out[at + 1] = units;
    return at + 2;
  }
  out[at] = micros >>> 16;
  out[at + 1] = micros >>> 8;
  out[at + 2] = micros;
  return at + 3;
}

/** Caches the last date, because consecutive rows often share it. */
let lastDate = -1;
let lastSeconds = 0;

/** Returns the seconds since the epoch at midnight UTC of a packed date. */
function secondsOfDate(date: number): number {
  if (date === lastDate) return lastSeconds;
  const months = date >>> 5;
  const year = Math.floor(months / 13);
  lastDate = date;
  lastSeconds = Date.UTC(year, months - year * 13 - 1, date & 31) / 1000;
  return lastSeconds;
}
