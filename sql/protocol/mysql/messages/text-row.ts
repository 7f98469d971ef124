/**
 * Encodes rows in MySQL's text protocol. Each value is sent as a length-prefixed string, and NULL as a single marker
 * byte.
 */

import { assert, assertNever } from '../../../../base/index.ts';
import {
  DateTime,
  type Datum,
  type Decimal,
  type FieldType,
  isBitString,
  isTextVector,
  replaceUnmappedCodes,
  timeText,
  valueFormatterOf,
  vectorText,
} from '../../../../engine/index.ts';
import type { PacketBuffer } from '../wire/packet-buffer.ts';
import { isCharacterString } from './column-definition.ts';
import { encoderOf, type ResultCharset, type TextEncoder } from './result-charset.ts';
import { bitBytes, decimalText, realText } from './value-text.ts';

const [ZERO, POINT, DASH, SPACE, COLON] = [0x30, 0x2e, 0x2d, 0x20, 0x3a];
const POWERS_OF_TEN = Array.from({ length: 10 }, (_, i) => 10 ** i);

/** Appends one value that is not NULL. */
export type ValueWriter = (out: PacketBuffer, value: NonNullable<Datum>) => void;

/** The encoder for one column: the results' character set, or the column's own where results are not converted. */
export function textEncoderOf(type: FieldType, results: ResultCharset | undefined): TextEncoder {
  if (type.class === 'json' || isTextVector(type)) return results?.encode;
  if (!isCharacterString(type)) return undefined;
  if (results === undefined || results.name === 'binary') return encoderOf(type.charset);
  if (!type.charset.hasOwnCodes || type.charset.name === results.name) return results.encode;
  const encode = results.encode ?? ((text: string) => Buffer.from(text, 'utf8'));
  return (text) => encode(replaceUnmappedCodes(text, type.charset));
}

export const writeUtf8Text: ValueWriter = (out, value) => out.lenencText(value as string);
export const writeBytes: ValueWriter = (out, value) => out.lenencBytes(value as Uint8Array);

/** The writer of a text column value, also used for strings of the binary protocol. */
export function stringWriter(encoder: TextEncoder): ValueWriter {
  if (encoder === undefined) return writeUtf8Text;
  return (out, value) => out.lenencBytes(encoder(value as string));
}

function formattedStringWriter(encoder: TextEncoder, text: (value: NonNullable<Datum>) => string): ValueWriter {
  const write = stringWriter(encoder);
  return (out, value) => write(out, text(value));
}

/** Writes the digits of an integer without creating a string. */
function writeInteger(out: PacketBuffer, value: NonNullable<Datum>): void {
  if (typeof value !== 'number' || value > 0x7fff_ffff || value < 0) {
    out.lenencAscii(String(value));
    return;
  }
  out.ensureCapacity(12);
  const { buffer, position } = out;
  const digits = digitCount(value);
  buffer[position] = digits;
  out.position = putDigits(buffer, position + 1, value, digits);
}

/** Requires 0 ≤ value < 2^31, like `putDigits`. */
function digitCount(value: number): number {
  let digits = 1;
  for (let bound = 10; digits < 10 && value >= bound; bound *= 10) digits++;
  return digits;
}

/** Writes the last `digits` digits of the value, padded with zeros, and returns their end. */
function putDigits(buffer: Buffer, start: number, value: number, digits: number): number {
  let rest = value | 0;
  for (let at = start + digits - 1; at >= start; at--) {
    const next = (rest / 10) | 0;
    buffer[at] = ZERO + rest - next * 10;
    rest = next;
  }
  return start + digits;
}

/** Writes the text of `decimalText`, without creating a string for the usual values. */
function writeDecimal(out: PacketBuffer, value: Decimal): void {
  const { coefficient, scale } = value;
  if (
    typeof coefficient !== 'number' ||
    coefficient > 0x7fff_ffff ||
    coefficient < 0 ||
    scale >= POWERS_OF_TEN.length
  ) {
    out.lenencAscii(String(value));
    return;
  }
  out.ensureCapacity(24);
  const { buffer, position } = out;
  const whole = (coefficient / POWERS_OF_TEN[scale]!) | 0;
  let at = putDigits(buffer, position + 1, whole, digitCount(whole));
  if (scale > 0) {
    buffer[at] = POINT;
    at = putDigits(buffer, at + 1, coefficient, scale);
  }
  buffer[position] = at - position - 1;
  out.position = at;
}

/** Writes the text of `dateTimeText` without creating a string. `fsp` is undefined for a date. */
function writeDateTime(out: PacketBuffer, value: Datum, fsp: number | undefined): void {
  assert(value instanceof DateTime, 'a date column has another kind of value');
  out.ensureCapacity(27);
  const { buffer, position } = out;
  let at = putDigits(buffer, position + 1, value.year, 4);
  at = putPart(buffer, putPart(buffer, at, DASH, value.month), DASH, value.day);
  if (fsp !== undefined) {
    const seconds = (value.micros / 1e6) | 0;
    at = putPart(buffer, at, SPACE, (seconds / 3600) | 0);
    at = putPart(buffer, putPart(buffer, at, COLON, ((seconds / 60) | 0) % 60), COLON, seconds % 60);
    if (fsp > 0) {
      buffer[at] = POINT;
      putDigits(buffer, at + 1, value.micros - seconds * 1e6, 6);
      at += 1 + fsp;
    }
  }
  buffer[position] = at - position - 1;
  out.position = at;
}

/** Writes a separator and two digits, and returns their end. */
function putPart(buffer: Buffer, at: number, separator: number, value: number): number {
  buffer[at] = separator;
  return putDigits(buffer, at + 1, value, 2);
}

export function textWriter(type: FieldType, encoder: TextEncoder): ValueWriter {
  switch (type.class) {
    case 'int':
      if (isBitString(type)) return (out, value) => out.lenencBytes(bitBytes(value, type.length));
      if (type.name === 'year' && type.zerofill) return (out, value) => out.lenencAscii(String(value).padStart(4, '0'));
      if (type.zerofill) return (out, value) => out.lenencAscii(String(value).padStart(type.length, '0'));
      return writeInteger;
    case 'real':
      return (out, value) => out.lenencAscii(realText(value as number, type));
    case 'decimal':
      if (!type.zerofill && type.computedScale === undefined)
        return (out, value) => writeDecimal(out, value as Decimal);
      return (out, value) => out.lenencAscii(decimalText(value, type));
    case 'string':
      return stringWriter(encoder);
    case 'bytes':
      if (isTextVector(type)) return formattedStringWriter(encoder, (value) => vectorText(value as Uint8Array));
      return writeBytes;
    case 'datetime': {
      const fsp = type.name === 'date' ? undefined : Math.min(6, Math.max(type.scale, 0));
      return (out, value) => writeDateTime(out, value, fsp);
    }
    case 'time':
      return (out, value) => out.lenencAscii(timeText(value as number, Math.max(type.scale, 0)));
    case 'enum':
    case 'set':
    case 'json':
      return formattedStringWriter(encoder, valueFormatterOf(type));
    case 'null':
      return (out) => out.u8(0xfb);
    default:
      return assertNever(type.class);
  }
}

/** One text row from row `row` of parallel value arrays. */
export function writeTextRow(
  out: PacketBuffer,
  writers: readonly ValueWriter[],
  columns: readonly (readonly Datum[])[],
  row: number,
): void {
  out.begin();
  for (let i = 0; i < writers.length; i++) {
    const value = (columns[i] as readonly Datum[])[row];
    if (value === null || value === undefined) out.u8(0xfb);
    else (writers[i] as ValueWriter)(out, value);
  }
  out.end();
}
