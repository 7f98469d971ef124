/** Resolves declared data types to field types, applying default lengths, character sets and MySQL's limits. */

import {
  type Charset,
  type Collation,
  type FieldType,
  fieldTypes,
  findCharset,
  findCollation,
  type SqlError,
  sqlErrors,
  trimEndSpaces,
  vectorType,
} from '../../../engine/index.ts';
import { type DataType, SPATIAL_TYPES } from '../../../parser/index.ts';

/** The defaults for a column that declares no character set. */
export interface CharsetDefaults {
  readonly collation: Collation;
}

type ProblemHandler = (error: SqlError) => void;

const MAX_CHAR_LENGTH = 255;
const MAX_LENGTH = 2 ** 32 - 1;
const MAX_ENUM_MEMBERS = 65_535;
const MAX_SET_MEMBERS = 64;
/** The maximum number of characters in an ENUM or SET member. */
const MAX_ENUM_MEMBER_LENGTH = 255;
const MAX_VARCHAR_BYTES = 65_535;

/**
 * Returns a nullable type, because NOT NULL is a column option. `tolerate` receives the problems that are warnings
 * outside strict mode, such as duplicate ENUM or SET members. Without it they are thrown.
 */
export function columnType(
  column: string,
  type: DataType,
  defaults: CharsetDefaults,
  tolerate?: ProblemHandler,
): FieldType {
  const isLong = type.name === 'blob' || type.name === 'text';
  if (isLong && (type.length ?? 0) > MAX_LENGTH) throw sqlErrors.tooBigDisplayWidth(column, MAX_LENGTH);
  const numbers = {
    unsigned: type.unsigned,
    zerofill: type.zerofill,
    ...(type.length === undefined ? {} : { length: type.length }),
  };
  switch (type.name) {
    case 'tinyint':
    case 'smallint':
    case 'mediumint':
    case 'int':
    case 'bigint':
      if ((type.length ?? 0) > 255) throw sqlErrors.tooBigDisplayWidth(column, 255);
      return fieldTypes[type.name](numbers);
    case 'decimal':
      return decimalType(column, type);
    case 'float':
    case 'double':
      return realType(column, type);
    case 'bit':
      if (type.length === 0) throw sqlErrors.wrongColumnSize(column);
      if ((type.length ?? 1) > 64) throw sqlErrors.tooBigDisplayWidth(column, 64);
      return fieldTypes.bit(type.length ?? 1);
    case 'year':
      if (type.length !== undefined && type.length !== 4) throw sqlErrors.invalidYearLength();
      return fieldTypes.year();
    case 'datetime':
    case 'timestamp':
    case 'time':
      return fieldTypes[type.name](fractionalSecondsPrecision(column, type.length));
    case 'char':
    case 'varchar':
    case 'tinytext':
    case 'text':
    case 'mediumtext':
    case 'longtext':
    case 'enum':
    case 'set':
      return textType(column, type, resolveCollation(type, defaults), tolerate);
    case 'binary':
      if ((type.length ?? 1) > MAX_CHAR_LENGTH) throw sqlErrors.tooBigFieldLength(column, MAX_CHAR_LENGTH);
      return fieldTypes.binary(type.length ?? 1);
    case 'varbinary':
      if ((type.length ?? 0) <= MAX_VARCHAR_BYTES) return fieldTypes.varbinary(type.length ?? 1);
      if (tolerate === undefined) throw sqlErrors.tooBigFieldLength(column, MAX_VARCHAR_BYTES);
      tolerate(sqlErrors.autoConvert(column, 'VARBINARY', 'BLOB'));
      return blobTypeForLength(type.length ?? 1);
    case 'date':
    case 'json':
    case 'tinyblob':
    case 'mediumblob':
    case 'longblob':
      return fieldTypes[type.name]();
    case 'blob':
      return type.length === undefined ? fieldTypes.blob() : blobTypeForLength(type.length);
    case 'vector':
      return vectorType(type.length);
    default:
      return { ...fieldTypes.longblob(), geometry: { kind: geometryTypeName(type.name) } };
  }
}

/** GEOMETRYCOLLECTION is displayed under its shorter synonym. */
function geometryTypeName(name: string): string {
  return name === 'geometrycollection' ? 'geomcollection' : name;
}

export function isStoredAsBytes({ name }: DataType): boolean {
  return name === 'vector' || SPATIAL_TYPES.some((keyword) => keyword.toLowerCase() === name);
}

/** Returns the smallest BLOB type that holds `bytes` bytes, for BLOB(n). */
function blobTypeForLength(bytes: number): FieldType {
  if (bytes <= 255) return fieldTypes.tinyblob();
  if (bytes <= 65_535) return fieldTypes.blob();
  return bytes <= 16_777_215 ? fieldTypes.mediumblob() : fieldTypes.longblob();
}

function textTypeForLength(characters: number, collation: Collation): FieldType {
  const bytes = characters * (findCharset(collation.charset)?.maxBytes ?? 1);
  if (bytes <= 255) return fieldTypes.tinytext(collation);
  if (bytes <= 65_535) return fieldTypes.text(collation);
  return bytes <= 16_777_215 ? fieldTypes.mediumtext(collation) : fieldTypes.longtext(collation);
}

function decimalType(column: string, type: DataType): FieldType {
  const scale = type.scale ?? 0;
  const precision = type.length === 0 && scale === 0 ? 10 : (type.length ?? 10);
  return checkedDecimalType(column, precision, scale, { unsigned: type.unsigned, zerofill: type.zerofill });
}

export function checkedDecimalType(column: string, precision: number, scale: number, options = {}): FieldType {
  if (scale > 30) throw sqlErrors.tooBigScale(scale, column, 30);
  if (precision > 65) throw sqlErrors.tooBigPrecision(precision, column, 65);
  if (scale > precision) throw sqlErrors.mBiggerThanD(column);
  return fieldTypes.decimal(precision, scale, options);
}

export function fractionalSecondsPrecision(column: string, digits = 0): number {
  if (digits > 6) throw sqlErrors.tooBigPrecision(digits, column, 6);
  return digits;
}

function realType(column: string, type: DataType): FieldType {
  const numbers = { unsigned: type.unsigned, zerofill: type.zerofill };
  if (type.scale !== undefined && type.length !== undefined) {
    if (type.scale > 30) throw sqlErrors.tooBigScale(type.scale, column, 30);
    if (type.scale > type.length) throw sqlErrors.mBiggerThanD(column);
    if (type.length > 255) throw sqlErrors.tooBigDisplayWidth(column, 255);
    const sized = { ...numbers, length: type.length, scale: type.scale };
    return type.name === 'float' ? fieldTypes.float(sized) : fieldTypes.double(sized);
  }
  if (type.name === 'float' && (type.length ?? 0) > 53) throw sqlErrors.wrongFieldSpec(column);
  // FLOAT(p): 25 and more bits of precision are a DOUBLE.
  const isDouble = type.name === 'double' || (type.length ?? 0) > 24;
  return isDouble ? fieldTypes.double(numbers) : fieldTypes.float(numbers);
}

function textType(column: string, type: DataType, collation: Collation, tolerate?: ProblemHandler): FieldType {
  switch (type.name) {
    case 'char':
      if ((type.length ?? 1) > MAX_CHAR_LENGTH) throw sqlErrors.tooBigFieldLength(column, MAX_CHAR_LENGTH);
      return fieldTypes.char(type.length ?? 1, collation);
    case 'varchar': {
      const max = Math.floor(MAX_VARCHAR_BYTES / (findCharset(collation.charset)?.maxBytes ?? 1));
      const length = type.length ?? 1;
      if (length <= max) return fieldTypes.varchar(length, collation);
      if (tolerate === undefined) throw sqlErrors.tooBigFieldLength(column, max);
      tolerate(sqlErrors.autoConvert(column, 'VARCHAR', 'TEXT'));
      return textTypeForLength(length, collation);
    }
    case 'tinytext':
    case 'mediumtext':
    case 'longtext':
      return fieldTypes[type.name](collation);
    case 'text':
      return type.length === undefined ? fieldTypes.text(collation) : textTypeForLength(type.length, collation);
    default:
      return enumOrSetType(column, type, collation, tolerate);
  }
}

function enumOrSetType(column: string, type: DataType, collation: Collation, tolerate?: ProblemHandler): FieldType {
  if (type.elements.length > MAX_ENUM_MEMBERS)
    throw (type.name === 'enum' ? sqlErrors.tooBigEnum : sqlErrors.tooBigSet)(column);
  const elements = type.elements.map(trimEndSpaces);
  if (
    elements.some((element) => element.length > MAX_ENUM_MEMBER_LENGTH && [...element].length > MAX_ENUM_MEMBER_LENGTH)
  ) {
    throw sqlErrors.tooLongFieldValue(column);
  }
  let twins = 0;
  const keys = new Set<string>();
  elements.forEach((element, i) => {
    if (keys.add(collation.groupKey(element)).size > i - twins) return;
    const error = sqlErrors.duplicatedValueInType(column, element, type.name.toUpperCase());
    if (tolerate === undefined) throw error;
    tolerate(error);
    twins++;
  });
  if (type.name === 'enum') return fieldTypes.enum(elements, collation);
  const withComma = elements.find((element) => element.includes(','));
  if (withComma !== undefined) throw sqlErrors.illegalValueForType('set', withComma);
  if (elements.length - twins > MAX_SET_MEMBERS) throw sqlErrors.tooBigSet(column);
  return fieldTypes.set(elements, collation);
}

function resolveCollation(type: DataType, defaults: CharsetDefaults): Collation {
  const charset = type.charset ?? (type.binaryCollation ? defaults.collation.charset : undefined);
  if (type.collation === undefined && charset !== undefined) return collationForCharset(charset, type.binaryCollation);
  return type.collation === undefined ? defaults.collation : checkedCollation(type.collation, type.charset);
}

/** Returns the named collation, which must belong to `charset` if one is given. */
export function checkedCollation(name: string, charset: string | undefined): Collation {
  const collation = findCollation(name);
  if (collation === undefined) throw sqlErrors.unknownCollation(name);
  if (charset !== undefined && collation.charset !== (findCharset(charset)?.name ?? charset)) {
    throw sqlErrors.collationCharsetMismatch(name, charset);
  }
  return collation;
}

export function collationForCharset(name: string, binary = false): Collation {
  const charset = requireCharset(name);
  const collation = findCollation(binary ? `${charset.name}_bin` : charset.defaultCollation);
  if (collation === undefined) throw sqlErrors.unknownCharacterSet(name);
  return collation;
}

export function requireCharset(name: string): Charset {
  const charset = findCharset(name);
  if (charset === undefined) throw sqlErrors.unknownCharacterSet(name);
  return charset;
}
