/**
 * The numeric encodings of column values: integers, doubles, decimals by their coefficient, dates and times. Each
 * encoding is lossless and preserves order.
 */

import { DateTime, type Datum, Decimal, type FieldType } from '../../engine/index.ts';

export type NumberForm =
  | { readonly kind: 'int' }
  | { readonly kind: 'real' }
  /** The coefficient at this scale. */
  | { readonly kind: 'decimal'; readonly scale: number }
  /** As in `DateTime.date`. */
  | { readonly kind: 'date' }
  /** `DateTime.date` × units of a day + units since midnight; a unit is 10^-digits seconds. */
  | { readonly kind: 'datetime'; readonly digits: number };

/** A day has 86400 × 10^digits units. With more digits, the number would not be a safe integer. */
const MAX_DIGITS = 4;
const SECONDS_PER_DAY = 86_400;
const MICROS_PER_SECOND = 1_000_000;

const INT: NumberForm = { kind: 'int' };
const REAL: NumberForm = { kind: 'real' };
const DATE: NumberForm = { kind: 'date' };

/** Returns undefined for types that have no numeric encoding. */
export function numberFormOf(type: FieldType): NumberForm | undefined {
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
      return type.scale > MAX_DIGITS ? undefined : { kind: 'datetime', digits: type.scale };
    default:
      return undefined;
  }
}

export function unitsPerDay(digits: number): number {
  return SECONDS_PER_DAY * 10 ** digits;
}

/** Returns undefined if the encoding cannot hold the value exactly. The value must not be NULL. */
export function toNumber(form: NumberForm, value: Datum): number | undefined {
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
      const { date, micros } = value as DateTime;
      const units = micros / (MICROS_PER_SECOND / 10 ** form.digits);
      return Number.isInteger(units) ? date * unitsPerDay(form.digits) + units : undefined;
    }
  }
}

/** Returns the decoder of an encoding. */
export function fromNumber(form: NumberForm): (number: number) => Datum {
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
      return (number) => {
        const date = Math.floor(number / day);
        return new DateTime(date, (number - date * day) * unit);
      };
    }
  }
}
