/**
 * Converts a value to the type of the index column that it is compared with, so that it can serve as a range bound.
 * `floor` is the largest value of the column's type that is not greater than the given value, and `exact` says whether
 * the two are equal. A value outside the type's range is reported as 'below' or 'above'.
 */

import {
  canonicalInt,
  DateTime,
  type Datum,
  Decimal,
  daysInMonth,
  type FieldType,
  findMember,
  INT64_MAX,
  INT64_MIN,
  MICROS_PER_DAY,
  UINT64_MAX,
} from '../../../engine/index.ts';

export type KeyBound =
  | { readonly kind: 'value'; readonly floor: Datum; readonly exact: boolean }
  | { readonly kind: 'below' }
  | { readonly kind: 'above' };

function exactBound(floor: Datum): KeyBound {
  return { kind: 'value', floor, exact: true };
}

/** `value` is not null. */
export function keyBound(value: Datum, from: FieldType, column: FieldType): KeyBound {
  if (column.class === 'int') return integerBound(value, from, column);
  if (column.class === 'decimal') return decimalBound(value, from, column);
  if (column.class === 'datetime' && (value as DateTime).date < 0) return { kind: 'below' };
  if (column.name === 'timestamp') return timestampBound(value as DateTime);
  if (column.class === 'real')
    return exactBound(from.class === 'decimal' ? (value as Decimal).toNumber() : Number(value));
  // The next two cases are used only for equality. A string that is not a member maps to 0, the index of ENUM's empty
  // error value.
  if (column.class === 'enum' && typeof value === 'string')
    return exactBound(findMember(column.elements, value, from.collation));
  if (column.class === 'string' && value instanceof Uint8Array) {
    const text = column.charset.decodeExactly(value);
    return text === undefined ? { kind: 'below' } : exactBound(text);
  }
  return exactBound(value);
}

/** Keys hold instants, and a day that is not in the calendar has none. It lies just after the last day before it. */
function timestampBound(value: DateTime): KeyBound {
  const { year, month, day } = value;
  if (year === 0 || (!value.hasZeroPart && day <= daysInMonth(year, month))) return exactBound(value);
  const before = month === 0 || day === 0 ? month - 1 : month;
  const [lastYear, lastMonth] = before < 1 ? [year - 1, 12] : [year, before];
  const lastDay = DateTime.of(lastYear, lastMonth, daysInMonth(lastYear, lastMonth));
  return { kind: 'value', floor: lastDay.withMicros(MICROS_PER_DAY - 1), exact: false };
}

function integerBound(value: Datum, from: FieldType, column: FieldType): KeyBound {
  const low = column.unsigned ? 0n : INT64_MIN;
  // The keys of a YEAR are signed.
  const high = column.unsigned && column.name !== 'year' ? UINT64_MAX : INT64_MAX;
  if (from.class === 'int') {
    if (typeof value === 'number' && value >= 0) return exactBound(value);
    const int = BigInt(value as number | bigint);
    if (int < low) return { kind: 'below' };
    return int > high ? { kind: 'above' } : exactBound(value);
  }
  if (from.class === 'real') {
    const real = value as number;
    const floor = Math.floor(real);
    if (floor < Number(low)) return { kind: 'below' };
    if (floor >= Number(high)) return { kind: 'above' };
    const int = Number.isSafeInteger(floor) ? floor : BigInt(floor);
    return { kind: 'value', floor: int, exact: floor === real };
  }
  const decimal = value as Decimal;
  const floor = decimal.floor();
  const int = floor.toBigInt();
  if (int < low) return { kind: 'below' };
  if (int > high) return { kind: 'above' };
  return { kind: 'value', floor: canonicalInt(int), exact: floor.compare(decimal) === 0 };
}

/** Digits beyond the column's scale are cut off, so `exact` is false and the bound stays on the low side. */
function decimalBound(value: Datum, from: FieldType, column: FieldType): KeyBound {
  const decimal =
    from.class === 'decimal'
      ? (value as Decimal)
      : from.class === 'int'
        ? Decimal.fromInt(value as number | bigint)
        : Decimal.fromDouble(value as number);
  const scaled = floorTo(decimal, column.scale);
  const digits = column.length - column.scale;
  if (scaled.integerDigits > digits) return { kind: decimal.sign < 0 ? 'below' : 'above' };
  return { kind: 'value', floor: scaled, exact: scaled.compare(decimal) === 0 };
}

function floorTo(value: Decimal, scale: number): Decimal {
  const cut = value.truncate(scale);
  if (value.sign >= 0 || cut.compare(value) === 0) return cut;
  return cut.sub(new Decimal(1, scale));
}
