/**
 * Maps MySQL types to Parquet types. A TIME may be negative or exceed a day, so it is written as a string.
 */

import type { SchemaElement } from 'hyparquet-writer';
import {
  type DateTime,
  type Datum,
  type Decimal,
  type FieldType,
  instantOf,
  isBitString,
  type TimeZone,
  unpackVector,
  valueFormatterOf,
} from '../../../../engine/index.ts';
import type { ResultColumn } from '../../../statement/result.ts';

export interface ParquetColumn {
  readonly element: SchemaElement;
  /** The elements below a nested column, in depth-first order. */
  readonly descendants?: readonly SchemaElement[];
  /** Returns undefined for a date that Parquet cannot hold, such as 0000-00-00 or 2024-02-00. */
  toParquet(value: NonNullable<Datum>): unknown;
}

const MICROS_PER_DAY = 86_400_000_000n;
/** The decimal precision that fits in 32 and in 64 bits. */
const INT32_DIGITS = 9;
const INT64_DIGITS = 18;

type ParquetTypeSpec = Omit<SchemaElement, 'name' | 'repetition_type'>;
type TypeMapping = readonly [ParquetTypeSpec, ParquetColumn['toParquet']];

export function parquetColumn({ name, type }: Pick<ResultColumn, 'name' | 'type'>, zone: TimeZone): ParquetColumn {
  if (type.vector !== undefined) return floatListColumn(name);
  const [form, toParquet] = typeMappingOf(type, zone);
  return { element: { name, repetition_type: 'OPTIONAL', ...form }, toParquet };
}

function floatListColumn(name: string): ParquetColumn {
  return {
    element: { name, repetition_type: 'OPTIONAL', converted_type: 'LIST', num_children: 1 },
    descendants: [
      { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
      { name: 'element', repetition_type: 'REQUIRED', type: 'FLOAT' },
    ],
    toParquet: (value) => Array.from(unpackVector(value as Uint8Array)),
  };
}

function typeMappingOf(type: FieldType, zone: TimeZone): TypeMapping {
  // BIT values are written as bytes, as in the other file formats.
  if (isBitString(type)) return [{ type: 'BYTE_ARRAY' }, bitConverter(type)];
  switch (type.class) {
    case 'int':
      return integerMapping(type);
    case 'real':
      return [{ type: type.name === 'float' ? 'FLOAT' : 'DOUBLE' }, (value) => value];
    case 'decimal':
      return decimalMapping(type);
    case 'bytes':
      return [{ type: 'BYTE_ARRAY' }, (value) => value];
    case 'datetime':
      return type.name === 'date' ? dateMapping() : timestampMapping(type.name === 'timestamp' ? zone : undefined);
    default:
      return [{ type: 'BYTE_ARRAY', converted_type: 'UTF8', logical_type: { type: 'STRING' } }, valueFormatterOf(type)];
  }
}

function bitConverter(type: FieldType): ParquetColumn['toParquet'] {
  const text = valueFormatterOf(type);
  return (value) => Buffer.from(text(value), 'latin1');
}

function integerMapping(type: FieldType): TypeMapping {
  const { name, unsigned } = type;
  const isLong = name === 'bigint' || (name === 'int' && unsigned);
  if (!isLong) return [{ type: 'INT32' }, (value) => value];
  const toLong = (value: Datum): bigint => BigInt(value as number | bigint);
  if (!unsigned || name === 'int') return [{ type: 'INT64' }, toLong];
  // No logical type INTEGER: hyparquet-writer encodes its bit width as i32 instead of i8, which other readers reject.
  return [{ type: 'INT64', converted_type: 'UINT_64' }, toLong];
}

function decimalMapping({ length: precision, scale }: FieldType): TypeMapping {
  const meaning = { converted_type: 'DECIMAL', precision, scale } as const;
  const logical = { logical_type: { type: 'DECIMAL', precision, scale } } as const;
  // The writer treats a bigint as the unscaled value.
  const toParquet = (value: Datum): bigint => BigInt((value as Decimal).round(scale).coefficient);
  if (precision <= INT32_DIGITS) return [{ type: 'INT32', ...meaning, ...logical }, toParquet];
  if (precision <= INT64_DIGITS) return [{ type: 'INT64', ...meaning, ...logical }, toParquet];
  const bits = (10n ** BigInt(precision)).toString(2).length + 1;
  return [{ type: 'FIXED_LEN_BYTE_ARRAY', type_length: Math.ceil(bits / 8), ...meaning, ...logical }, toParquet];
}

function dateMapping(): TypeMapping {
  const form: ParquetTypeSpec = { type: 'INT32', converted_type: 'DATE', logical_type: { type: 'DATE' } };
  return [form, (value) => (value as DateTime).epochDay];
}

/** With `zone`, values are converted to UTC. Without it, they are written as local times. */
function timestampMapping(zone: TimeZone | undefined): TypeMapping {
  const logical = { type: 'TIMESTAMP', isAdjustedToUTC: zone !== undefined, unit: 'MICROS' } as const;
  const toParquet = (value: Datum): bigint | undefined => {
    const { epochDay, micros } = value as DateTime;
    if (epochDay === undefined) return undefined;
    const local = BigInt(epochDay) * MICROS_PER_DAY + BigInt(micros);
    return zone === undefined ? local : BigInt(instantOf(value as DateTime, zone));
  };
  return [{ type: 'INT64', logical_type: logical }, toParquet];
}
