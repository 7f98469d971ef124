/** Encodes rows in TiDB's row format v2. There is one encoder for each set of columns, shared by all sessions. */

import { AssertionError, bufferOver, maxUtf8Bytes, writeBinary, writeUtf8 } from '../../base/index.ts';
import type { ColumnInfo } from '../schema/schema.ts';
import type { DateTime } from '../types/date-time.ts';
import type { Datum } from '../types/datum.ts';
import type { Decimal } from '../types/decimal.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Json } from '../types/json.ts';
import type { TimeZone } from '../types/time-zone.ts';
import { DECIMAL_GROUP_BYTES, encodeDecimalBinary } from './decimal-binary.ts';
import { encodeJson } from './json-binary.ts';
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
import { timestampToUtc } from './time-zone-shift.ts';

/** Shorter ASCII text is cheaper to copy in a loop than through a native call. */
const LOOP_COPY_LENGTH_LIMIT = 24;
const MAX_SMALL_FORMAT_BYTES = 0xffff;
const INITIAL_SCRATCH_BYTES = 4096;
const MAX_KEPT_SCRATCH_BYTES = 4 << 20;
const POWERS_OF_TEN = Array.from({ length: 10 }, (_, i) => 10 ** i);
const DECIMAL_GROUP_BASE = 1_000_000_000;
/** The maximum encoded size of a value other than a string, a binary value or JSON. */
const MAX_SCALAR_BYTES = 64;

/** The buffer for the row being built. The process needs only one, because encoding is synchronous. */
let scratch = Buffer.allocUnsafeSlow(INITIAL_SCRATCH_BYTES);
let memory = scratch.buffer;
let view = new DataView(memory);

function ensureScratchCapacity(needed: number): void {
  if (needed <= scratch.length) return;
  const before = scratch;
  // The extra sixteenth keeps the columns after a long value from causing another copy of it.
  reallocateScratch(Math.max(needed + (needed >>> 4), scratch.length * 2));
  scratch.set(before);
}

function reallocateScratch(bytes: number): void {
  scratch = Buffer.allocUnsafeSlow(bytes);
  memory = scratch.buffer;
  view = new DataView(memory);
}

export class RowEncoder {
  /** The positions of the columns in the input, ordered by column id. */
  readonly #columnPositions: readonly number[];
  readonly #columnIds: readonly number[];
  readonly #layouts: readonly ValueLayout[];
  readonly #types: readonly FieldType[];
  readonly #hasLargeColumnIds: boolean;
  /** The end offsets of the values in the row being built. */
  readonly #valueEndOffsets: number[] = [];

  /** Returns an encoder that takes whole table rows and writes only `columns`. */
  static ofTableRows(columns: readonly ColumnInfo[]): RowEncoder {
    return new RowEncoder(
      columns,
      columns.map(({ offset }) => offset),
    );
  }

  /** `columns[i]` describes the input value at `offsets[i]`, or at i if there are no offsets. */
  constructor(columns: readonly Pick<ColumnInfo, 'id' | 'type'>[], offsets?: readonly number[]) {
    const positions = columns.map((_, i) => i).sort((a, b) => (columns[a]?.id ?? 0) - (columns[b]?.id ?? 0));
    const sorted = positions.map((position) => columns[position] as Pick<ColumnInfo, 'id' | 'type'>);
    this.#columnPositions = positions.map((position) => offsets?.[position] ?? position);
    this.#columnIds = sorted.map((column) => column.id);
    this.#types = sorted.map((column) => column.type);
    this.#layouts = this.#types.map(layoutOf);
    this.#hasLargeColumnIds = this.#columnIds.some((id) => id > 255);
  }

  /** `zone` is the session time zone, from which TIMESTAMP values are converted to UTC. The caller owns the result. */
  encode(values: readonly Datum[], zone: TimeZone): Buffer {
    const count = this.#columnIds.length;
    // The header format is known only after the last value, so reserve space for the large one.
    const dataAt = HEADER_BYTES + 8 * count;
    ensureScratchCapacity(dataAt + MAX_SCALAR_BYTES);
    let end = dataAt;
    let notNulls = 0;
    for (let i = 0; i < count; i++) {
      const value = values[this.#columnPositions[i] as number] ?? null;
      if (value === null) continue;
      end = writeValue(value, this.#layouts[i] as ValueLayout, this.#types[i] as FieldType, zone, end);
      ensureScratchCapacity(end + MAX_SCALAR_BYTES);
      this.#valueEndOffsets[notNulls++] = end - dataAt;
    }
    const start = this.#writeHeader(
      values,
      notNulls,
      dataAt,
      this.#hasLargeColumnIds || end - dataAt > MAX_SMALL_FORMAT_BYTES,
    );
    const row = Buffer.allocUnsafe(end - start);
    row.set(bufferOver(memory, start, end - start));
    if (scratch.length > MAX_KEPT_SCRATCH_BYTES) reallocateScratch(INITIAL_SCRATCH_BYTES);
    return row;
  }

  /** Writes the header so that it ends at `dataAt`, and returns its start offset. */
  #writeHeader(values: readonly Datum[], notNulls: number, dataAt: number, large: boolean): number {
    const count = this.#columnIds.length;
    const idSize = large ? 4 : 1;
    const offsetsAt = dataAt - notNulls * (large ? 4 : 2);
    const idsAt = offsetsAt - count * idSize;
    const start = idsAt - HEADER_BYTES;
    scratch[start] = ROW_VERSION;
    scratch[start + 1] = large ? LARGE_FLAG : 0;
    view.setUint16(start + 2, notNulls, true);
    view.setUint16(start + 4, count - notNulls, true);
    for (let i = 0, valueSlot = 0, nullSlot = notNulls; i < count; i++) {
      const isNull = (values[this.#columnPositions[i] as number] ?? null) === null;
      const idAt = idsAt + (isNull ? nullSlot++ : valueSlot++) * idSize;
      if (large) view.setUint32(idAt, this.#columnIds[i] as number, true);
      else scratch[idAt] = this.#columnIds[i] as number;
    }
    for (let slot = 0; slot < notNulls; slot++) {
      if (large) view.setUint32(offsetsAt + slot * 4, this.#valueEndOffsets[slot] as number, true);
      else view.setUint16(offsetsAt + slot * 2, this.#valueEndOffsets[slot] as number, true);
    }
    return start;
  }
}

/** Writes one value at `at` in the scratch buffer, which must have room for a scalar, and returns its end offset. */
function writeValue(value: Datum, layout: ValueLayout, type: FieldType, zone: TimeZone, at: number): number {
  switch (layout) {
    case LAYOUT_INT:
      return writeInt(value as number | bigint, at);
    case LAYOUT_UINT:
      return writeUint(value as number | bigint, at);
    case LAYOUT_TEXT:
      return writeText(value as string, at);
    case LAYOUT_BYTES:
      return writeBytes(value as Uint8Array, at);
    case LAYOUT_DATETIME:
      return writePackedDateTime(value as DateTime, at);
    case LAYOUT_TIMESTAMP:
      return writePackedDateTime(timestampToUtc(value as DateTime, zone), at);
    case LAYOUT_TIME:
      return writeInt((value as number) * NANOS_PER_MICRO, at);
    case LAYOUT_REAL:
      return writeReal(value as number, at);
    case LAYOUT_DECIMAL:
      return writeDecimal(value as Decimal, type, at);
    case LAYOUT_JSON:
      return writeBytes(encodeJson(value as Json), at);
    default:
      throw new AssertionError(`unknown value layout ${layout}`);
  }
}

function writeInt(value: number | bigint, at: number): number {
  if (typeof value === 'bigint') {
    view.setBigInt64(at, value, true);
    return at + 8;
  }
  if (value >= -128 && value < 128) {
    scratch[at] = value;
    return at + 1;
  }
  if (value >= -32768 && value < 32768) {
    view.setInt16(at, value, true);
    return at + 2;
  }
  if (value >= -SIGN_BIT && value < SIGN_BIT) {
    view.setInt32(at, value, true);
    return at + 4;
  }
  view.setUint32(at, value >>> 0, true);
  view.setInt32(at + 4, Math.floor(value / TWO_32), true);
  return at + 8;
}

function writeUint(value: number | bigint, at: number): number {
  if (typeof value === 'bigint') {
    view.setBigUint64(at, value, true);
    return at + 8;
  }
  if (value < 256) {
    scratch[at] = value;
    return at + 1;
  }
  if (value < 65536) {
    view.setUint16(at, value, true);
    return at + 2;
  }
  view.setUint32(at, value >>> 0, true);
  if (value < TWO_32) return at + 4;
  view.setUint32(at + 4, Math.floor(value / TWO_32), true);
  return at + 8;
}

function writePackedDateTime(value: DateTime, at: number): number {
  const high = value.packedHigh;
  if (high === 0) return writeUint(value.packedLow, at);
  view.setUint32(at, value.packedLow, true);
  view.setUint32(at + 4, high, true);
  return at + 8;
}

function writeText(text: string, at: number): number {
  const length = text.length;
  if (length <= LOOP_COPY_LENGTH_LIMIT) {
    let i = 0;
    for (; i < length; i++) {
      const code = text.charCodeAt(i);
      if (code > 127) break;
      scratch[at + i] = code;
    }
    if (i === length) return at + length;
  }
  ensureScratchCapacity(at + maxUtf8Bytes(text));
  return at + writeUtf8(scratch, at, text);
}

function writeBytes(bytes: Uint8Array, at: number): number {
  ensureScratchCapacity(at + bytes.length);
  scratch.set(bytes, at);
  return at + bytes.length;
}

/** Writes a double in memcomparable form. */
function writeReal(value: number, at: number): number {
  view.setFloat64(at, value + 0);
  const high = view.getUint32(at);
  if (high < SIGN_BIT) {
    view.setUint32(at, (high | SIGN_BIT) >>> 0);
    return at + 8;
  }
  view.setUint32(at, ~high >>> 0);
  view.setUint32(at + 4, ~view.getUint32(at + 4) >>> 0);
  return at + 8;
}

function writeDecimal(value: Decimal, type: FieldType, at: number): number {
  const precision = type.length > 0 ? type.length : 65;
  const scale = Math.max(0, type.scale);
  scratch[at] = precision;
  scratch[at + 1] = scale;
  const rounded = value.scale === scale ? value : value.round(scale);
  if (typeof rounded.coefficient === 'number' && scale <= 9 && precision - scale <= 18) {
    return writeSmallDecimal(rounded.coefficient, precision - scale, scale, at + 2);
  }
  const binary = encodeDecimalBinary(rounded, precision, scale);
  return at + 2 + writeBinary(scratch, at + 2, binary);
}

/** A faster `encodeDecimalBinary` for at most two groups of integer digits and one group of fraction digits. */
function writeSmallDecimal(coefficient: number, integerDigits: number, scale: number, at: number): number {
  const mask = coefficient < 0 ? 0xff : 0;
  const magnitude = Math.abs(coefficient);
  const unit = POWERS_OF_TEN[scale] as number;
  const integer = Math.floor(magnitude / unit);
  let end = at;
  if (integerDigits > 9) {
    end = writeDecimalDigitGroup(Math.floor(integer / DECIMAL_GROUP_BASE), integerDigits - 9, mask, end);
    end = writeDecimalDigitGroup(integer % DECIMAL_GROUP_BASE, 9, mask, end);
  } else end = writeDecimalDigitGroup(integer, integerDigits, mask, end);
  end = writeDecimalDigitGroup(magnitude - integer * unit, scale, mask, end);
  scratch[at] = (scratch[at] as number) ^ 0x80;
  return end;
}

function writeDecimalDigitGroup(value: number, digits: number, mask: number, at: number): number {
  const size = DECIMAL_GROUP_BYTES[digits] as number;
  for (let i = 0, shift = (size - 1) * 8; i < size; i++, shift -= 8) scratch[at + i] = ((value >>> shift) & 255) ^ mask;
  return at + size;
}
