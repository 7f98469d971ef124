/** Encodes result columns as Protocol::ColumnDefinition41. `encoded-columns.ts` caches the result per column array. */

import { type FieldType, fieldTypes, isTextVector, type TypeName } from '../../../../engine/index.ts';
import type { ResultColumn } from '../../../statement/result.ts';
import { BINARY_COLLATION_ID, ColumnFlag, WireType } from '../wire/constants.ts';
import type { PacketBuffer } from '../wire/packet-buffer.ts';
import type { ResultCharset } from './result-charset.ts';

const WIRE_TYPES: Readonly<Record<TypeName, number>> = {
  tinyint: WireType.TINY,
  smallint: WireType.SHORT,
  mediumint: WireType.INT24,
  int: WireType.LONG,
  bigint: WireType.LONGLONG,
  decimal: WireType.NEWDECIMAL,
  float: WireType.FLOAT,
  double: WireType.DOUBLE,
  bit: WireType.BIT,
  year: WireType.YEAR,
  date: WireType.DATE,
  datetime: WireType.DATETIME,
  timestamp: WireType.TIMESTAMP,
  time: WireType.TIME,
  char: WireType.STRING,
  varchar: WireType.VAR_STRING,
  tinytext: WireType.BLOB,
  text: WireType.BLOB,
  mediumtext: WireType.BLOB,
  longtext: WireType.BLOB,
  binary: WireType.STRING,
  varbinary: WireType.VAR_STRING,
  tinyblob: WireType.BLOB,
  blob: WireType.BLOB,
  mediumblob: WireType.BLOB,
  longblob: WireType.BLOB,
  enum: WireType.STRING,
  set: WireType.STRING,
  json: WireType.JSON,
  null: WireType.NULL,
};

/** Display widths of the integer types, signed and unsigned, that MySQL reports where none was declared. */
const INTEGER_WIDTHS: Partial<Record<TypeName, readonly [signed: number, unsigned: number]>> = {
  tinyint: [4, 3],
  smallint: [6, 5],
  mediumint: [9, 8],
  int: [11, 10],
  bigint: [20, 20],
  year: [4, 4],
};

export const BLOB_BYTES: Partial<Record<TypeName, number>> = {
  tinytext: 255,
  tinyblob: 255,
  text: 65535,
  blob: 65535,
  mediumtext: 16777215,
  mediumblob: 16777215,
  longtext: 4294967295,
  longblob: 4294967295,
  json: 4294967295,
};

const DECIMALS_UNSPECIFIED = 31;
const MAX_COLUMN_LENGTH = 0xffff_ffff;
/** Computed JSON is described as utf8mb4_bin, with as many 4-byte characters as fit in MAX_COLUMN_LENGTH. */
const JSON_COLLATION_ID = 46;
const JSON_MAX_CHARACTERS = 0x3fff_ffff;

function wireTypeOf(type: FieldType): number {
  return type.geometry === undefined ? WIRE_TYPES[type.name] : WireType.GEOMETRY;
}

/** Character strings are converted to character_set_results; everything else is binary to the protocol. */
export function isCharacterString(type: FieldType): boolean {
  return (type.class === 'string' || type.class === 'enum' || type.class === 'set') && type.charset.name !== 'binary';
}

function temporalLength(base: number, scale: number): number {
  return scale > 0 ? base + 1 + scale : base;
}

/**
 * Returns MySQL's column_length: bytes in the result character set for strings, and the display width otherwise. A TEXT
 * column's limit is in bytes. With conversion, each byte may become one character, and without it the length is
 * unchanged.
 */
export function columnLength(type: FieldType, results: ResultCharset | undefined): number {
  const maxBytes = results?.maxBytes ?? type.charset.maxBytes;
  const blob = BLOB_BYTES[type.name];
  if (blob !== undefined)
    return isCharacterString(type) ? Math.min(blob * (results?.maxBytes ?? 1), MAX_COLUMN_LENGTH) : blob;
  const widths = INTEGER_WIDTHS[type.name];
  if (widths !== undefined) return type.length > 0 ? type.length : widths[type.unsigned ? 1 : 0];
  switch (type.name) {
    case 'float':
      return type.length > 0 ? type.length : 12;
    case 'double':
      return type.length > 0 ? type.length : 22;
    case 'decimal':
      return (type.length > 0 ? type.length : 10) + (type.scale > 0 ? 1 : 0) + (type.unsigned ? 0 : 1);
    case 'date':
      return 10;
    case 'time':
      return temporalLength(10, type.scale);
    case 'datetime':
    case 'timestamp':
      return temporalLength(19, type.scale);
    case 'enum':
      return type.elements.reduce((longest, element) => Math.max(longest, element.length), 0) * maxBytes;
    case 'set':
      return type.elements.join(',').length * maxBytes;
    case 'null':
      return 0;
    default:
      return Math.min(Math.max(type.length, 0) * (isCharacterString(type) ? maxBytes : 1), MAX_COLUMN_LENGTH);
  }
}

function columnDecimals(type: FieldType, isStored: boolean): number {
  switch (type.class) {
    case 'int':
    case 'null':
      return 0;
    case 'decimal':
    case 'datetime':
    case 'time':
      return Math.max(type.scale, 0);
    case 'real':
      return type.scale >= 0 ? Math.min(type.scale, DECIMALS_UNSPECIFIED) : DECIMALS_UNSPECIFIED;
    default:
      return isStored ? 0 : DECIMALS_UNSPECIFIED;
  }
}

/** Flags of a column of a table, view or derived table, beyond those of its keys and defaults. */
function tableColumnFlags(type: FieldType): number {
  let flags = 0;
  if (type.zerofill) flags |= ColumnFlag.ZEROFILL;
  if (type.name === 'enum') flags |= ColumnFlag.ENUM;
  if (type.name === 'set') flags |= ColumnFlag.SET;
  if (WIRE_TYPES[type.name] === WireType.BLOB || type.name === 'json') flags |= ColumnFlag.BLOB;
  if (isCharacterString(type) ? hasBinaryCollation(type) : !isNumber(type)) flags |= ColumnFlag.BINARY;
  return flags;
}

/** Returns the flags of a computed column, which depend only on its collation. Numbers have the binary collation. */
function expressionColumnFlags(type: FieldType): number {
  if (type.name === 'bit') return 0;
  return !isCharacterString(type) || hasBinaryCollation(type) ? ColumnFlag.BINARY : 0;
}

function hasBinaryCollation(type: FieldType): boolean {
  return type.collation.name.endsWith('_bin');
}

function isNumber(type: FieldType): boolean {
  return type.class === 'int' || type.class === 'real' || type.class === 'decimal';
}

function writeName(out: PacketBuffer, name: string, results: ResultCharset | undefined): void {
  if (results?.encode === undefined) out.lenencText(name);
  else out.lenencBytes(results.encode(name));
}

/**
 * A literal with invalid bytes, such as an emoji on a utf8mb3 connection, is held as a binary string. Where its bytes need
 * no conversion, it is described as text, as in MySQL, so that drivers decode it.
 */
function reportedColumnType({ type, meantAs }: ResultColumn, results: ResultCharset | undefined): FieldType {
  if (isTextVector(type)) return { ...fieldTypes.longtext(), nullable: type.nullable };
  return meantAs !== undefined && (results === undefined || results.name === meantAs.charset.name) ? meantAs : type;
}

/** The numeric fields of a column definition, and the type that they describe. */
export interface ColumnDescription {
  readonly type: FieldType;
  readonly collationId: number;
  readonly length: number;
  readonly wireType: number;
  readonly flags: number;
  readonly decimals: number;
}

export function describeColumn(column: ResultColumn, results: ResultCharset | undefined): ColumnDescription {
  const type = reportedColumnType(column, results);
  const isStored = column.table !== '';
  let collationId = isCharacterString(type) ? (results?.collationId ?? type.collation.id) : BINARY_COLLATION_ID;
  let length = columnLength(type, results);
  if (type.class === 'json' && !isStored) {
    collationId = results?.collationId ?? JSON_COLLATION_ID;
    length = results === undefined ? MAX_COLUMN_LENGTH : JSON_MAX_CHARACTERS * results.maxBytes;
  }
  const typeFlags = (type.nullable ? 0 : ColumnFlag.NOT_NULL) | (type.unsigned ? ColumnFlag.UNSIGNED : 0);
  const flags = column.flags | typeFlags | (isStored ? tableColumnFlags(type) : expressionColumnFlags(type));
  return { type, collationId, length, wireType: wireTypeOf(type), flags, decimals: columnDecimals(type, isStored) };
}

/** Writes the payload of one definition. The caller begins and ends the packet. */
export function writeColumnDefinition(
  out: PacketBuffer,
  column: ResultColumn,
  results: ResultCharset | undefined,
): void {
  const { collationId, length, wireType, flags, decimals } = describeColumn(column, results);
  writeName(out, 'def', results);
  writeName(out, column.database, results);
  writeName(out, column.table, results);
  writeName(out, column.originalTable, results);
  writeName(out, column.name, results);
  writeName(out, column.originalName, results);
  out.u8(0x0c);
  out.u16(collationId);
  out.u32(length);
  out.u8(wireType);
  out.u16(flags);
  out.u8(decimals);
  out.u16(0);
}
