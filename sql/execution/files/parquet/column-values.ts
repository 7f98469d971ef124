/**
 * Adapts the fields of a Parquet column to the table column that receives them. LOAD DATA passes fields as strings, and for some column
 * types a number's digits mean something else than the number: '5' in a BIT column is 53, and '130' in a TIME column is 00:01:30.
 */

import type { SchemaElement } from 'hyparquet';
import { sqlErrors } from '../../../../engine/index.ts';
import type { ArrowType } from './arrow-types.ts';
import { durationConverter, intervalConverter } from './durations.ts';
import { periodConverter } from './periods.ts';
import { type ConversionContext, type FieldConverter, fieldConverter } from './read-values.ts';

const UUID_BYTES = 16;

export function parquetValueKind({
  type,
  converted_type: converted,
  logical_type: logical,
}: SchemaElement): 'number' | 'uuid' | 'other' {
  const meaning = logical?.type ?? converted ?? '';
  if (meaning === 'UUID') return 'uuid';
  if (meaning === 'DECIMAL' || meaning === 'FLOAT16') return 'number';
  const isNumeric = /^(BOOLEAN|INT32|INT64|FLOAT|DOUBLE)$/.test(type ?? '');
  return isNumeric && !/^(DATE|TIME)/.test(meaning) ? 'number' : 'other';
}

export function columnConverter(
  element: SchemaElement,
  conversion: ConversionContext,
  arrowType: ArrowType | undefined,
): FieldConverter {
  if (arrowType?.kind === 'duration') return durationConverter(arrowType.unit, conversion);
  if (arrowType?.kind === 'period') return periodConverter(arrowType.frequency, conversion);
  if (element.converted_type === 'INTERVAL') return intervalConverter(conversion);
  const { target } = conversion;
  const kind = parquetValueKind(element);
  const plain = fieldConverter(element, conversion);
  if (kind === 'uuid' && target?.class === 'bytes' && target.charset.name === 'binary' && target.length === UUID_BYTES)
    return (value) => value as Uint8Array;
  if (kind !== 'number') return plain;
  if (target?.name !== 'bit' && target?.name !== 'year') return plain;
  return (value) => {
    const digits = plain(value);
    if (typeof digits !== 'string') return digits;
    if (target.name === 'bit') return parseBitString(digits, element.name);
    return Number(digits) === 0 ? '0000' : digits;
  };
}

/** Returns big-endian bytes, with a negative number in 64-bit two's complement. Throws 1235 for a non-integer. */
function parseBitString(digits: string, name: string): Uint8Array {
  const whole = /^(-?\d+)(\.0*)?$/.exec(digits)?.[1];
  if (whole === undefined)
    throw sqlErrors.notSupportedYet(`the value ${digits} of column ${name} of the Parquet file in a BIT column`);
  const number = BigInt(whole);
  const hex = (number < 0n ? BigInt.asUintN(64, number) : number).toString(16);
  return Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex');
}
