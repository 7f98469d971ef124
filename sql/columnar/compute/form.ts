/**
 * Inside a generated loop every value is a number. Its form says what the number stands for: the value itself, a coefficient,
 * a date, or the place of a value in a list. NULL is NaN, and as a place NO_PLACE.
 */

import type { DateTime, Datum, Decimal, FieldType, PiecesPattern } from '../../../engine/index.ts';
import { fromNumber, type NumberForm, numberFormOf, toNumber } from '../../../tikv-lite/index.ts';

/** Values that are known by their places. */
export interface Places {
  at(place: number): Datum;
  /** Places are below it; Infinity where there are too many to keep something for each. */
  readonly size: number;
  /** 1 for texts that hold the pieces, 2 for others, 3 for NULL; 0 where the text has to be looked at. */
  search?(pattern: PiecesPattern): (place: number) => number;
}

export type Form = NumberForm | { readonly kind: 'place'; readonly values: Places };

export const NO_PLACE = -1;

/** The generated loop cannot hold a value or a result: the query goes on with operators that can. */
export class Unfit extends Error {
  override readonly name = 'Unfit';
}

/** With more fraction digits than this, the coefficient of an ordinary quotient is not a safe integer. */
const MAX_COMPUTED_SCALE = 12;

/** The form of computed values of a type; those without numbers are places in a list of their own. */
export function formOf(type: FieldType, list: () => ValueList): Form {
  if (type.computedScale !== undefined) {
    return type.computedScale <= MAX_COMPUTED_SCALE
      ? { kind: 'decimal', scale: type.computedScale }
      : { kind: 'place', values: list() };
  }
  return numberFormOf(type) ?? { kind: 'place', values: list() };
}

/** The value of a number, NULL included. */
export function boxOf(form: Form): (number: number) => Datum {
  if (form.kind === 'place') {
    const { values } = form;
    return (place) => (place < 0 ? null : values.at(place));
  }
  const toValue = fromNumber(form);
  return (number) => (Number.isNaN(number) ? null : toValue(number));
}

/** The number of a value. Throws Unfit where it has none. */
export function unboxTo(form: Form): (value: Datum) => number {
  if (form.kind === 'place') {
    const { values } = form;
    if (!(values instanceof ValueList)) throw new Unfit('values of a list that is closed');
    return (value) => (value === null ? NO_PLACE : values.add(value));
  }
  return (value) => {
    if (value === null) return Number.NaN;
    const number = toNumber(form, form.kind === 'decimal' ? atScale(value as Decimal, form.scale) : value);
    if (number === undefined) throw new Unfit(`a value beyond the numbers`);
    return number;
  };
}

function atScale(value: Decimal, scale: number): Decimal {
  return value.scale < scale ? value.round(scale) : value;
}

/** Most values that a loop keeps beside its numbers. */
const MAX_VALUES = 4_000_000;

/** Values as they come, each a place of its own; equal texts share one, unless all of them are only passing. */
export class ValueList implements Places {
  readonly size = Number.POSITIVE_INFINITY;
  /** Its places are given to other values once those that have come so far are handed on. */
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

  /** Those that passed are not asked for any more. */
  clear(): void {
    this.#values = [];
  }
}

/** A fixed value as it is compared with numbers of `form`: where none stands for it, one between its neighbours. */
export function besideNumbers(form: NumberForm, value: Datum): number {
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
      const units = 86_400 * 10 ** form.digits;
      const unit = 1_000_000 / 10 ** form.digits;
      const whole = Math.floor(micros / unit);
      return date * units + whole + (whole * unit === micros ? 0 : 0.5);
    }
  }
}

/** Half a unit cannot be told beyond 2^52; no column has numbers there that it would meet. */
function wholeOr(whole: bigint, rest: number): number {
  const number = Number(whole);
  if (Math.abs(number) < 2 ** 52) return number + rest;
  if (Number.isSafeInteger(number) && rest === 0) return number;
  return number > 0 ? Number.POSITIVE_INFINITY : Number.NEGATIVE_INFINITY;
}
