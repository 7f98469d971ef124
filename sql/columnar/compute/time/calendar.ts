/**
 * Calendar arithmetic on encoded dates, which generated loops call. A *packed* number is the encoding of
 * `storage/number-form.ts`, which has gaps between months. An *epoch* number counts the same units since 1970-01-01.
 * `day` is the number of units in a day, and `origin` the packed date that is encoded as 0.
 *
 * Every function returns NaN for NaN, for a date with a zero part, and for a result outside the years 0 to 9999.
 */

import { DateTime, daysInMonth, EPOCH_DAY_NUMBER } from '../../../../engine/index.ts';

/** A packed date is (year × MONTHS + month) × DAYS + day. */
export const MONTHS = 13;
export const DAYS = 32;
export const MAX_DATE = 10_000 * MONTHS * DAYS;
export const DAY_SECONDS = 86_400;

/** TO_DAYS of the first day of each packed month, or 0 until it is needed. */
const monthStarts = new Int32Array(MAX_DATE / DAYS);
const CACHED_DAYS = 1 << 15;
/** A direct-mapped cache with pairs of a TO_DAYS number and its packed date. */
const recentDates = new Int32Array(2 * CACHED_DAYS);

function epochDayOf(date: number): number {
  const day = date & (DAYS - 1);
  if (day === 0) return Number.NaN;
  return (monthStarts[date >> 5] || startOfMonth(date >> 5)) + day - 1 - EPOCH_DAY_NUMBER;
}

function startOfMonth(month: number): number {
  if (month % MONTHS === 0) return Number.NaN;
  monthStarts[month] = new DateTime(month * DAYS + 1, 0).dayNumber;
  return monthStarts[month];
}

export function dateOfEpochDay(epochDay: number): number {
  const dayNumber = epochDay + EPOCH_DAY_NUMBER;
  if (!(dayNumber > 0)) return Number.NaN;
  const at = (dayNumber & (CACHED_DAYS - 1)) << 1;
  return recentDates[at] === dayNumber ? recentDates[at + 1]! : computeAndCacheDate(dayNumber, at);
}

function computeAndCacheDate(dayNumber: number, at: number): number {
  const date = DateTime.fromDayNumber(dayNumber)?.date;
  if (date === undefined) return Number.NaN;
  recentDates[at] = dayNumber;
  recentDates[at + 1] = date;
  return date;
}

const LOOKUP_TABLE_DAYS = 1 << 17;

/** A conversion of days, with a table of what it adds to each day of three centuries. Loops read the table directly. */
export class DayConversion {
  readonly convert: (day: number) => number;
  readonly #firstTableDay: number;
  /** It is indexed by the lowest bits of a day. */
  readonly #offsetsByDay = new Float64Array(LOOKUP_TABLE_DAYS);
  #filledDayRange: { from: number; to: number } | undefined;

  constructor(convert: (day: number) => number, first: number) {
    this.convert = convert;
    this.#firstTableDay = first;
  }

  /** Returns the table with the entries for these days, or undefined if it does not cover them. */
  tableFor(least: number, greatest: number): Float64Array | undefined {
    if (!(least >= this.#firstTableDay && least <= greatest && greatest < this.#firstTableDay + LOOKUP_TABLE_DAYS))
      return undefined;
    this.#filledDayRange ??= { from: least, to: least };
    while (this.#filledDayRange.from > least) this.#fillTableEntry(--this.#filledDayRange.from);
    while (this.#filledDayRange.to <= greatest) this.#fillTableEntry(this.#filledDayRange.to++);
    return this.#offsetsByDay;
  }

  #fillTableEntry(day: number): void {
    this.#offsetsByDay[day & (LOOKUP_TABLE_DAYS - 1)] = this.convert(day) - day;
  }
}

const LOOKUP_TABLE_START_DATE = DateTime.of(1850, 1, 1).date;
export const TO_EPOCH = new DayConversion(epochDayOf, LOOKUP_TABLE_START_DATE);
export const TO_PACKED = new DayConversion(dateOfEpochDay, epochDayOf(LOOKUP_TABLE_START_DATE));

/** Returns the months since the start of the year 0. */
function monthNumberOf(date: number): number {
  const month = date >> 5;
  return (date & (DAYS - 1)) === 0 || month % MONTHS === 0 ? Number.NaN : month - ((month / MONTHS) | 0) - 1;
}

/** Adds months. The day is clamped to the length of the resulting month. */
export function plusMonths(packed: number, months: number, day: number, origin: number): number {
  const date = Math.floor(packed / day) + origin;
  // The row engine adds an empty interval as days, which turns a date such as February 31 into a valid one.
  if (months === 0) return packed + (dateOfEpochDay(epochDayOf(date)) - date) * day;
  const total = monthNumberOf(date) + months;
  if (!(total >= 0 && total < 10_000 * 12)) return Number.NaN;
  const year = (total / 12) | 0;
  const month = (total | 0) - year * 12 + 1;
  return packed + ((year * MONTHS + month) * DAYS + Math.min(date & (DAYS - 1), daysInMonth(year, month)) - date) * day;
}

/** Returns the whole months between two packed numbers, rounded towards zero. */
export function monthsBetween(from: number, to: number, day: number, origin: number): number {
  const first = Math.floor(from / day) + origin;
  const last = Math.floor(to / day) + origin;
  const months = monthNumberOf(last) - monthNumberOf(first);
  const withinMonth = to - from - ((last >> 5) - (first >> 5)) * DAYS * day;
  if (months > 0 && withinMonth < 0) return months - 1;
  return months < 0 && withinMonth > 0 ? months + 1 : months;
}
