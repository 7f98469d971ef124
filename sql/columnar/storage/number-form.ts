/**
 * The numeric encodings of column values: integers, doubles, decimals by their coefficient, dates and times. Each
 * encoding is lossless and preserves order.
 */

import {
  canonicalInt,
  DateTime,
  type Datum,
  Decimal,
  type FieldType,
  MICROS_PER_SECOND,
} from '../../../engine/index.ts';

export type NumberEncoding =
  | { readonly kind: 'int' }
  | { readonly kind: 'real' }
  /** The coefficient at this scale. */
  | { readonly kind: 'decimal'; readonly scale: number }
  /** As in `DateTime.date`. */
  | { readonly kind: 'date' }
  /** (`DateTime.date` − `dateOrigin`) × units of a day + units since midnight; a unit is 10^-digits seconds. */
  | { readonly kind: 'datetime'; readonly digits: number };

/** A day has 86400 × 10^digits units. With more digits than this, the numbers of some dates are not safe integers. */
const MAX_SAFE_FRACTION_DIGITS = 4;
/** The year 2000 as a `DateTime.date`. Times with microseconds are safe integers within 250 years of it. */
const PACKED_YEAR_2000 = 2000 * 13 * 32;
const SECONDS_PER_DAY = 86_400;

const INT: NumberEncoding = { kind: 'int' };
const REAL: NumberEncoding = { kind: 'real' };
const DATE: NumberEncoding = { kind: 'date' };

/** Returns undefined for types that have no numeric encoding. */
export function numberEncodingOf(type: FieldType): NumberEncoding | undefined {
  switch (type.class) {
    case 'int':
    case 'enum':
    case 'set':
    case 'time':
      return INT;
    case 'real':
      return REAL;
    case 'decimal':
      return { kind: 'decimal', scale: type.scale };
    case 'datetime':
      if (type.name === 'date') return DATE;
      return { kind: 'datetime', digits: type.scale };
    default:
      return undefined;
  }
}

export function unitsPerDay(digits: number): number {
  return SECONDS_PER_DAY * 10 ** digits;
}

/** Returns the date whose midnight is encoded as 0. */
export function dateOrigin(digits: number): number {
  return digits > MAX_SAFE_FRACTION_DIGITS ? PACKED_YEAR_2000 : 0;
}

/** Returns undefined if the encoding cannot hold the value exactly. The value must not be NULL. */
export function toNumber(form: NumberEncoding, value: Datum): number | undefined {
  switch (form.kind) {
    case 'int':
    case 'real':
      return typeof value === 'number' ? value : undefined;
    case 'decimal': {
      const { coefficient, scale } = value as Decimal;
      return typeof coefficient === 'number' && scale === form.scale ? coefficient : undefined;
    }
    case 'date': {
      const { date, micros } = value as DateTime;
      return micros === 0 ? date : undefined;
    }
    case 'datetime': {
      const { date, micros, repeatSeconds } = value as DateTime;
      if (repeatSeconds > 0) return undefined;
      const units = micros / (MICROS_PER_SECOND / 10 ** form.digits);
      const midnight = (date - dateOrigin(form.digits)) * unitsPerDay(form.digits);
      const isExact =
        Number.isInteger(units) && Number.isSafeInteger(midnight) && Number.isSafeInteger(midnight + units);
      return isExact ? midnight + units : undefined;
    }
  }
}

/** Returns the decoder of an encoding. */
export function fromNumber(form: NumberEncoding): (number: number) => Datum {
  switch (form.kind) {
    case 'int':
    case 'real':
      return (number) => number;
    case 'decimal': {
      const { scale } = form;
      return (number) => new Decimal(number, scale);
    }
    case 'date':
      return (number) => new DateTime(number, 0);
    case 'datetime': {
      const day = unitsPerDay(form.digits);
      const unit = MICROS_PER_SECOND / 10 ** form.digits;
      const origin = dateOrigin(form.digits);
      return (number) => {
        const units = ((number % day) + day) % day;
        return new DateTime(Math.round((number - units) / day) + origin, units * unit);
      };
    }
  }
}

/** Like `toNumber` without a limit on the size. DOUBLE has no such encoding. */
export function toInteger(form: NumberEncoding, value: Datum): number | bigint | undefined {
  switch (form.kind) {
    case 'real':
      return undefined;
    case 'int':
      return typeof value === 'number' || typeof value === 'bigint' ? value : undefined;
    case 'decimal':
      return (value as Decimal).scale === form.scale ? (value as Decimal).coefficient : undefined;
    case 'date':
      return toNumber(form, value);
    case 'datetime': {
      const { date, micros, repeatSeconds } = value as DateTime;
      if (repeatSeconds > 0) return undefined;
      const units = micros / (MICROS_PER_SECOND / 10 ** form.digits);
      if (!Number.isInteger(units)) return undefined;
      return canonicalInt(BigInt(date - dateOrigin(form.digits)) * BigInt(unitsPerDay(form.digits)) + BigInt(units));
    }
  }
}

/** Reverses `toInteger`. The argument of the returned function is a number if it is a safe integer. */
export function fromInteger(form: NumberEncoding): (integer: number | bigint) => Datum {
  if (form.kind === 'decimal') return (integer) => new Decimal(integer, form.scale);
  if (form.kind === 'int' || form.kind === 'real') return (integer) => integer;
  const toValue = fromNumber(form);
  if (form.kind === 'date') return (integer) => toValue(Number(integer));
  const day = BigInt(unitsPerDay(form.digits));
  const origin = BigInt(dateOrigin(form.digits)) * day;
  const unit = MICROS_PER_SECOND / 10 ** form.digits;
  return (integer) => {
    if (typeof integer === 'number') return toValue(integer);
    return new DateTime(Number((integer + origin) / day), Number((integer + origin) % day) * unit);
  };
}

/** Returns whether the most significant limb of the type's wide values has no sign. */
export function hasUnsignedLimbs(type: FieldType): boolean {
  return numberEncodingOf(type)?.kind === 'int' && (type.unsigned || type.class === 'set');
}
