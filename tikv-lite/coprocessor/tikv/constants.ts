/**
 * Checks the constants of a request to TiKV, and converts local times to the UTC in which TiKV sees a TIMESTAMP. The
 * gateway represents some operands by values that no column could hold, and those cannot be sent.
 */

import {
  type DateTime,
  type Datum,
  type Decimal,
  type FieldType,
  isInDstGap,
  laterAmbiguousTime,
  MAX_TIME_MICROS,
  MICROS_PER_DAY,
  type TimeZone,
  timestampFromUtc,
  timestampToUtc,
} from '../../../engine/index.ts';
import { throwUnsupported } from './types.ts';

export const MAX_DECIMAL_DIGITS = 65;
export const MAX_DECIMAL_SCALE = 30;
/** Every TIMESTAMP other than zero lies between these years, in any time zone. */
const TIMESTAMP_YEARS = { before: 1960, after: 2110 };
const LONE_SURROGATE = /\p{Surrogate}/u;

/** Returns whether TiKV reads the value as the gateway means it. */
export function isRepresentable(value: Exclude<Datum, null>, type: FieldType): boolean {
  switch (type.class) {
    case 'int':
    case 'enum':
    case 'set': {
      if (typeof value !== 'bigint' && !Number.isSafeInteger(value)) return false;
      const whole = BigInt(value as number | bigint);
      return whole === (type.class === 'int' && !type.unsigned ? BigInt.asIntN(64, whole) : BigInt.asUintN(64, whole));
    }
    case 'real':
      return Number.isFinite(value);
    case 'decimal': {
      const { integerDigits, scale } = value as Decimal;
      return scale <= MAX_DECIMAL_SCALE && Math.max(1, integerDigits) + scale <= MAX_DECIMAL_DIGITS;
    }
    case 'string':
      return !LONE_SURROGATE.test(value as string);
    case 'bytes':
      return true;
    case 'datetime': {
      const { date, year, month, day, micros } = value as DateTime;
      const isDate = Number.isInteger(date) && date >= 0 && year <= 9999 && month <= 12 && day <= 31;
      return isDate && Number.isInteger(micros) && micros >= 0 && micros < MICROS_PER_DAY;
    }
    case 'time':
      return Number.isInteger(value) && Math.abs(value as number) <= MAX_TIME_MICROS;
    default:
      return false;
  }
}

/** Returns the UTC time that compares with every stored TIMESTAMP as the instant `local` does. */
export function utcOfInstant(local: DateTime, zone: TimeZone): DateTime {
  if (local.year < TIMESTAMP_YEARS.before || local.year > TIMESTAMP_YEARS.after) return local;
  const utc = timestampToUtc(local, zone);
  if (local.hasZeroPart || !timestampFromUtc(utc, zone).equals(local)) throwUnsupported('a time that does not exist');
  return utc;
}

/** Like `utcOfInstant` for a comparison of local times, which no instant can replace if the time occurs twice or never. */
export function utcOfLocalTime(local: DateTime, zone: TimeZone): DateTime {
  const utc = utcOfInstant(local, zone);
  if (utc !== local && (isInDstGap(local, zone) || laterAmbiguousTime(local, zone) !== undefined))
    throwUnsupported('a time at which the clocks change');
  return utc;
}
