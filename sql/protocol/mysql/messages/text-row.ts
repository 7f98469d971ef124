/**
 * Encodes rows in MySQL's text protocol. Each value is sent as a length-prefixed string, and NULL as a single marker
 * byte.
 */

import { assertNever } from '../../../../base/index.ts';
import {
  type Datum,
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
import { bitBytes, dateTimeText, decimalText, realText } from './value-text.ts';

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

/** The writer of a text column value, also used for strings of the binary protocol. */
export function stringWriter(encoder: TextEncoder): ValueWriter {
  if (encoder === undefined) return (out, value) => out.lenencText(value as string);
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
  let digits = 1;
  for (let bound = 10; digits < 10 && value >= bound; bound *= 10) digits++;
  let rest = value;
  for (let at = position + digits; at > position; at--) {
    const next = (rest / 10) | 0;
    buffer[at] = 48 + rest - next * 10;
    rest = next;
  }
  buffer[position] = digits;
  out.position = position + digits + 1;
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
      return (out, value) => out.lenencAscii(decimalText(value, type));
    case 'string':
      return stringWriter(encoder);
    case 'bytes':
      if (isTextVector(type)) return formattedStringWriter(encoder, (value) => vectorText(value as Uint8Array));
      return (out, value) => out.lenencBytes(value as Uint8Array);
    case 'datetime':
      return (out, value) => out.lenencAscii(dateTimeText(value, type));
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
