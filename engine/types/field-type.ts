/** The type of a column or expression, which MySQL's protocol calls a field. */

import type { Charset, Collation } from '../charset/collation.ts';

/** MySQL's column types by their canonical SQL names. `null` is the type of the bare literal NULL. */
export type TypeName =
  | 'tinyint'
  | 'smallint'
  | 'mediumint'
  | 'int'
  | 'bigint'
  | 'decimal'
  | 'float'
  | 'double'
  | 'bit'
  | 'year'
  | 'date'
  | 'datetime'
  | 'timestamp'
  | 'time'
  | 'char'
  | 'varchar'
  | 'tinytext'
  | 'text'
  | 'mediumtext'
  | 'longtext'
  | 'binary'
  | 'varbinary'
  | 'tinyblob'
  | 'blob'
  | 'mediumblob'
  | 'longblob'
  | 'enum'
  | 'set'
  | 'json'
  | 'null';

/**
 * The family that decides a value's representation in memory (see `datum.ts`) and which comparison, arithmetic and
 * aggregation rules apply.
 */
export type TypeClass =
  'int' | 'real' | 'decimal' | 'string' | 'bytes' | 'datetime' | 'time' | 'enum' | 'set' | 'json' | 'null';

export interface FieldType {
  readonly name: TypeName;
  readonly class: TypeClass;
  /** Integers, decimals and reals: true for UNSIGNED. BIT and YEAR are unsigned. */
  readonly unsigned: boolean;
  /** ZEROFILL, shown padded to `length`. */
  readonly zerofill: boolean;
  readonly nullable: boolean;
  /** Characters for strings, bytes for binary, display width or precision for numbers (MySQL's Flen); -1 unspecified. */
  readonly length: number;
  /** Fraction digits of decimals (0–30), reals (31 = unspecified) and temporal values (0–6, microseconds). */
  readonly scale: number;
  /**
   * The maximum number of fraction digits of a DECIMAL expression whose values may have more than `scale`, such as a
   * quotient. If it equals `scale`, the values may have fewer. Table columns never have it.
   */
  readonly computedScale?: number | undefined;
  /** The character set and collation of character strings; binary for everything else. */
  readonly charset: Charset;
  readonly collation: Collation;
  /** The members of an ENUM or SET in declaration order, and otherwise empty. */
  readonly elements: readonly string[];
  /** For a spatial type, the geometry type and the required SRID, if any. */
  readonly geometry?: { readonly kind: string; readonly srid?: number | undefined } | undefined;
  /** Marks a VECTOR, which is a LONGBLOB of packed floats. Without a dimension, it has any number of them. */
  readonly vector?: VectorInfo | undefined;
  /** Marks a BIT value that is displayed as a number, as IFNULL and similar functions return it. */
  readonly inDigits?: true | undefined;
}

/** Returns whether values of this type are BIT values that convert to strings as raw bytes. */
export function isBitString(type: FieldType): boolean {
  return type.name === 'bit' && type.inDigits !== true;
}

export type VectorFormat = 'text' | 'binary';

export interface VectorInfo {
  readonly dimension?: number | undefined;
  /** How the MySQL protocol returns values, which is as text unless it is 'binary'. The first write decides it for a column. */
  readonly format?: VectorFormat | 'undecided' | undefined;
}

/** Returns whether the type is a vector that the MySQL protocol returns as text. */
export function isTextVector({ vector }: FieldType): boolean {
  return vector !== undefined && vector.format !== 'binary';
}

/** Returns a type that is not a vector unchanged. */
export function withVectorFormat(type: FieldType, format: VectorInfo['format']): FieldType {
  return type.vector === undefined ? type : { ...type, vector: { ...type.vector, format } };
}

/** Returns the name of the type in SQL, which differs from `name` for the types that are stored as a LONGBLOB. */
export function declaredName(type: FieldType): string {
  return type.geometry?.kind ?? (type.vector === undefined ? type.name : 'vector');
}

/** Returns the most fraction digits that a value of the type has. */
export function computedScaleOf(type: FieldType): number {
  return type.computedScale ?? type.scale;
}

/** Returns the scale to which the values of a DECIMAL type are padded. */
export function paddedScaleOf({ scale, computedScale }: FieldType): number {
  return scale === computedScale ? 0 : scale;
}

/** Returns the type without its computed scale. */
export function withoutComputedScale(type: FieldType): FieldType {
  if (type.computedScale === undefined) return type;
  const { computedScale: _, ...declared } = type;
  return declared;
}

export function isStringOrBytes({ class: typeClass }: FieldType): boolean {
  return typeClass === 'string' || typeClass === 'bytes';
}
