/**
 * Numeric encodings of SQL values. The JavaScript loops that columnar queries are compiled to represent every value as
 * a number. A `Form` says what the number means: the value itself, a decimal's coefficient, a date, or an index
 * ("place") into a list of values. NULL is NaN, or NO_PLACE for an index.
 */

import type { DateTime, Datum, Decimal, FieldType } from '../../../engine/index.ts';
import {
  dateOrigin,
  fromNumber,
  type NumberForm,
  numberFormOf,
  toNumber,
  unitsPerDay,
} from '../../../tikv-lite/index.ts';

/** A list of values that loops refer to by position. */
export interface Places {
  at(place: number): Datum;
  /** The exclusive upper bound of positions, or Infinity if there are too many for a lookup table. */
  readonly size: number;
  /** Set if the values are read from so many blocks of a replica that they should be read in the order of their places. */
  readonly hasManyBlocks?: boolean;
}

export type Form = NumberForm | { readonly kind: 'place'; readonly values: Places };

export const NO_PLACE = -1;

/** Thrown when a generated loop cannot represent a value or result. The query then falls back to ordinary operators. */
export class Unfit extends Error {
  override readonly name = 'Unfit';
}

/** With more fraction digits than this, the coefficient of an ordinary quotient is not a safe integer. */
const MAX_COMPUTED_SCALE = 12;

/** Returns the form for computed values of a type. Values without a numeric encoding are positions in a new list. */
export function formOf(type: FieldType, list: () => ValueList): Form {
  if (type.computedScale !== undefined) {
    return type.computedScale <= MAX_COMPUTED_SCALE
      ? { kind: 'decimal', scale: type.computedScale }
      : { kind: 'place', values: list() };
  }
  return numberFormOf(type) ?? { kind: 'place', values: list() };
}

/** Returns a function that decodes a number to its SQL value, including NULL. */
export function boxOf(form: Form): (number: number) => Datum {
  if (form.kind === 'place') {
    const { values } = form;
    return (place) => (place < 0 ? null : values.at(place));
  }
  const toValue = fromNumber(form);
  return (number) => (Number.isNaN(number) ? null : toValue(number));
}

/** Returns a function that encodes a SQL value as a number. That function throws Unfit if there is no encoding. */
export function unboxTo(form: Form): (value: Datum) => number {
  if (form.kind === 'place') {
    const { values } = form;
    if (!(values instanceof ValueList)) throw new Unfit('cannot add a value to a read-only list');
    return (value) => (value === null ? NO_PLACE : values.add(value));
  }
  return (value) => {
    if (value === null) return Number.NaN;
    const number = toNumber(form, form.kind === 'decimal' ? atScale(value as Decimal, form.scale) : value);
    if (number === undefined) throw new Unfit('the value has no exact numeric encoding');
    return number;
  };
}

function atScale(value: Decimal, scale: number): Decimal {
  return value.scale < scale ? value.round(scale) : value;
}

/** The maximum number of values in a `ValueList`. */
const MAX_VALUES = 4_000_000;

/** A growing list of values. Equal strings share a position, unless the list is transient (`isPassing`). */
export class ValueList implements Places {
  readonly size = Number.POSITIVE_INFINITY;
  /** The list is transient: its positions are reused once the current rows have been output. */
  readonly isPassing: boolean;
  #values: Datum[] = [];
  readonly #texts = new Map<string, number>();

  constructor(isPassing = false) {
    this.isPassing = isPassing;
  }

  at(place: number): Datum {
    return this.#values[place]!;
  }

  add(value: Datum): number {
    const isShared = typeof value === 'string' && !this.isPassing;
    const known = isShared ? this.#texts.get(value) : undefined;
    if (known !== undefined) return known;
    const place = this.#values.length;
    if (place >= MAX_VALUES) throw new Unfit('too many values');
    this.#values.push(value);
    if (isShared) this.#texts.set(value, place);
    return place;
  }

  /** Discards the values of rows that have been output. */
  clear(): void {
    this.#values = [];
  }
}

/**
 * Encodes a constant for comparison with numbers of `form`. If it has no exact encoding, returns a number between its
 * two neighbours.
 */
export function comparableNumber(form: NumberForm, value: Datum): number {
  if (value === null) return Number.NaN;
  switch (form.kind) {
    case 'int':
    case 'real':
      return Number(value);
    case 'decimal': {
      const { coefficient, scale } = value as Decimal;
      if (scale <= form.scale) return wholeOr(BigInt(coefficient) * 10n ** BigInt(form.scale - scale), 0);
      const divisor = 10n ** BigInt(scale - form.scale);
      const dividend = BigInt(coefficient);
      const rest = dividend % divisor;
      return wholeOr(dividend / divisor, rest === 0n ? 0 : rest < 0n ? -0.5 : 0.5);
    }
    case 'date': {
      const { date, micros } = value as DateTime;
      return micros === 0 ? date : date + 0.5;
    }
    case 'datetime': {
      const { date, micros } = value as DateTime;
      const unit = 1_000_000 / 10 ** form.digits;
      const whole = Math.floor(micros / unit);
      const midnight = BigInt(date - dateOrigin(form.digits)) * BigInt(unitsPerDay(form.digits));
      return wholeOr(midnight + BigInt(whole), whole * unit === micros ? 0 : 0.5);
    }
  }
}

/**
 * A double cannot represent halves above 2^52. Infinity is used there, because no column has such numbers to compare
 * with.
 */
function wholeOr(whole: bigint, rest: number): number {
  const number = Number(whole);
  if (Math.abs(number) < 2 ** 52) return number + rest;
  if (Number.isSafeInteger(number) && rest === 0) return number;
  return number > 0 ? Number.POSITIVE_INFINITY : Number.NEGATIVE_INFINITY;
}
