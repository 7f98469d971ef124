/** Constructors for the result types of expressions, and the display lengths of types. */

import type { Collation } from '../charset/collation.ts';
import { binaryCollation, findCollation } from '../charset/collations.ts';
import type { FieldType } from '../types/field-type.ts';
import { charsetOf, fieldTypes, TEXT_BYTES, textType, withNullable } from '../types/field-types.ts';
import type { Expression } from './expression.ts';

export { binaryCollation, withNullable };

/** Returns the `_bin` collation of the same character set. */
export function binaryCollationOf(collation: Collation): Collation {
  return findCollation(`${collation.charset}_bin`) ?? collation;
}

/** The scale of a DOUBLE or FLOAT without declared digits. */
export const NOT_FIXED_DECIMALS = 31;

const BIGINT = fieldTypes.bigint();
const BIGINT_UNSIGNED = fieldTypes.bigint({ unsigned: true });
const BOOLEAN = fieldTypes.bigint({ length: 1 });
const DOUBLE = fieldTypes.double({ length: 23 });
const NULL = fieldTypes.null();
const JSON_TYPE = fieldTypes.json();
const DATE = fieldTypes.date();

export function bigintType(unsigned = false, length = 20): FieldType {
  if (length === 20) return unsigned ? BIGINT_UNSIGNED : BIGINT;
  return fieldTypes.bigint({ length, unsigned });
}

/** The result type of functions that return an integer of unknown size. Its length includes a sign. */
export function widestIntegerType(unsigned = false): FieldType {
  return bigintType(unsigned, 21);
}

/** BIGINT(1), the result type of comparisons. */
export function booleanType(): FieldType {
  return BOOLEAN;
}

export function doubleType(scale = NOT_FIXED_DECIMALS): FieldType {
  return scale === NOT_FIXED_DECIMALS ? DOUBLE : fieldTypes.double({ length: 23, scale });
}

/** Widens FLOAT to DOUBLE, as arithmetic does. */
export function asDouble(type: FieldType): FieldType {
  return type.name === 'float' ? doubleType(type.scale) : type;
}

export function decimalType(precision: number, scale: number, unsigned = false): FieldType {
  return fieldTypes.decimal(precision, scale, { unsigned });
}

export function nullType(): FieldType {
  return NULL;
}

export function jsonType(): FieldType {
  return JSON_TYPE;
}

export function dateType(): FieldType {
  return DATE;
}

export const datetimeType = fieldTypes.datetime;

export const timeType = fieldTypes.time;

export function yearType(): FieldType {
  return { ...fieldTypes.year(), zerofill: false };
}

export const UNKNOWN_LENGTH = 4_294_967_295;

/** Returns the type of a string of up to `length` characters, or of a binary string for the binary collation. */
export function stringType(length: number, collation: Collation): FieldType {
  const bytes = length * charsetOf(collation).maxBytes;
  const largeName = bytes <= TEXT_BYTES.medium ? 'mediumtext' : 'longtext';
  return textType(bytes <= TEXT_BYTES.plain ? 'varchar' : largeName, Math.min(length, UNKNOWN_LENGTH), collation);
}

export function textConstant(value: string, collation: Collation): Expression {
  return { kind: 'constant', value, type: stringType(value.length, collation) };
}

export function bytesType(length: number): FieldType {
  return stringType(length, binaryCollation);
}

/** Returns the maximum length of a value as a string, in bytes. */
export function byteLength(type: FieldType): number {
  if (type.class !== 'string') return textLength(type);
  const { maxBytes } = type.charset;
  // MySQL takes the capacity of TEXT for a number of characters, also in a function that keeps its length.
  const isTextSized = type.length === Math.floor(TEXT_BYTES.plain / maxBytes);
  return (isTextSized ? TEXT_BYTES.plain : textLength(type)) * maxBytes;
}

/** Returns the maximum length of a value as a string, in characters. */
export function textLength(type: FieldType): number {
  switch (type.class) {
    case 'int':
      return type.length > 0 ? type.length : 20;
    case 'decimal':
      return type.length + (type.scale > 0 ? 1 : 0) + (type.unsigned ? 0 : 1);
    case 'real':
      return type.name === 'float' ? 12 : 22;
    case 'datetime':
      return type.name === 'date' ? 10 : type.scale === 0 ? 19 : 20 + type.scale;
    case 'time':
      return type.scale === 0 ? 10 : 11 + type.scale;
    case 'enum':
      return type.elements.reduce((longest, element) => Math.max(longest, element.length), 0);
    case 'set':
      return type.elements.reduce((sum, element) => sum + element.length + 1, -1);
    case 'json':
      return UNKNOWN_LENGTH;
    case 'null':
      return 0;
    default:
      return type.length < 0 ? UNKNOWN_LENGTH : type.length;
  }
}
