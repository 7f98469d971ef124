/** Formats values as strings according to their type, as CONCAT, CAST(… AS CHAR) and the text protocol need them. */

import { vectorText } from '../../embedding/vector-value.ts';
import { binaryStringOf } from '../../encoding/text-bytes.ts';
import type { DateTime } from '../../types/date-time.ts';
import type { NonNullDatum } from '../../types/datum.ts';
import type { Decimal } from '../../types/decimal.ts';
import { type FieldType, isBitString } from '../../types/field-type.ts';
import { doubleCastText, fixedPointText, floatCastText } from '../../types/number-text.ts';
import { timeText } from '../../types/time-value.ts';
import { NOT_FIXED_DECIMALS } from '../result-types.ts';

export type ValueFormatter = (value: NonNullDatum) => string;

/** Returns the function that formats non-null values of `type`. */
export function valueFormatterOf(type: FieldType): ValueFormatter {
  const text = plainFormatter(type);
  if (!type.zerofill || (type.class !== 'real' && type.class !== 'decimal')) return text;
  const width = type.class === 'real' ? type.length : type.length + (type.scale > 0 ? 1 : 0);
  return (value) => text(value).padStart(width, '0');
}

function plainFormatter(type: FieldType): ValueFormatter {
  switch (type.class) {
    case 'int':
      return integerFormatter(type);
    case 'real':
      if (type.scale < NOT_FIXED_DECIMALS) return (value) => fixedPointText(value as number, type.scale);
      return type.name === 'float'
        ? (value) => floatCastText(value as number)
        : (value) => doubleCastText(value as number);
    case 'decimal':
      return type.computedScale === undefined ? String : (value) => String((value as Decimal).round(type.scale));
    case 'datetime':
      return type.name === 'date'
        ? (value) => (value as DateTime).toDateString()
        : (value) => (value as DateTime).toString(type.scale);
    case 'time':
      return (value) => timeText(value as number, type.scale);
    case 'enum':
      return (value) => (value === 0 ? '' : (type.elements[(value as number) - 1] ?? ''));
    case 'set':
      return (value) => formatSetValue(value as number | bigint, type.elements);
    case 'bytes': {
      if (type.vector !== undefined) return (value) => vectorText(value as Uint8Array);
      const { charset } = type;
      return (value) =>
        charset.name === 'binary' ? binaryStringOf(value as Uint8Array) : (charset.decode(value as Uint8Array) ?? '');
    }
    default:
      return String;
  }
}

function integerFormatter(type: FieldType): ValueFormatter {
  if (type.name === 'year' && type.zerofill) return (value) => String(value).padStart(4, '0');
  if (isBitString(type)) {
    const bytes = Math.max(1, Math.ceil(type.length / 8));
    return (value) =>
      Buffer.from(
        BigInt(value as number)
          .toString(16)
          .padStart(bytes * 2, '0'),
        'hex',
      ).toString('latin1');
  }
  if (type.zerofill) return (value) => String(value).padStart(type.length, '0');
  return String;
}

/** Returns the members of a SET value in declaration order, joined by commas. */
export function formatSetValue(mask: number | bigint, elements: readonly string[]): string {
  const bits = BigInt(mask);
  return elements.filter((_, i) => (bits >> BigInt(i)) & 1n).join(',');
}
