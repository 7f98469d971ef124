/**
 * Parses DATE and DATETIME values from strings and numbers, following MySQL's str_to_datetime and number_to_datetime.
 * Any punctuation may separate the parts, or none at all (YYYYMMDDhhmmss and its shorter forms). Two-digit years pivot
 * at 70.
 */

import { DateTime, daysInMonth } from './date-time.ts';

/** Which invalid dates are accepted. */
export interface DateRules {
  /** 0000-00-00. */
  readonly zeroDate: boolean;
  /** A zero month or day in an otherwise non-zero date, such as 2020-00-01. */
  readonly zeroInDate: boolean;
  /** Any day up to 31 in any month: 2020-02-31. */
  readonly invalidDates: boolean;
  /** Whether digits beyond microseconds are truncated instead of rounded. */
  readonly cutsFraction?: boolean;
}

/** The rules for function arguments and comparisons. */
export const LENIENT_DATES: DateRules = { zeroDate: true, zeroInDate: true, invalidDates: false };
export const ANY_DATES: DateRules = { ...LENIENT_DATES, invalidDates: true };

/** Returns the lenient rules, which under ALLOW_INVALID_DATES also accept a day such as June 31. */
export function lenientDatesIn(sqlMode: { readonly allowInvalidDates?: boolean }): DateRules {
  return sqlMode.allowInvalidDates ? ANY_DATES : LENIENT_DATES;
}

export interface ParsedDateTime {
  readonly value: DateTime;
  /** False when only a date was given. */
  readonly hasTime: boolean;
  /** Whether characters followed the value, which gives warning 1292. */
  readonly truncated: boolean;
  /** The time zone offset after the value, in seconds east of UTC. */
  readonly offsetSeconds: number | undefined;
  /** The number of fraction digits given, at most 6. */
  readonly fsp: number;
}

const DAY_FIELD = 2;
const SECOND_FIELD = 5;
const MAX_FIELD_VALUE = 999_999;

function isDigit(code: number): boolean {
  return code >= 48 && code <= 57;
}

function isSpace(code: number): boolean {
  return code === 32 || (code >= 9 && code <= 13);
}

function isPunctuation(code: number): boolean {
  return (
    (code >= 33 && code <= 47) ||
    (code >= 58 && code <= 64) ||
    (code >= 91 && code <= 96) ||
    (code >= 123 && code <= 126)
  );
}

/** Returns undefined if the string is not a date or violates the rules. */
export function parseDateTime(text: string, rules: DateRules): ParsedDateTime | undefined {
  return parseCanonical(text) ?? new DateTimeScanner(text).parse(rules);
}

/** A fast path for the common forms `YYYY-MM-DD` and `YYYY-MM-DD hh:mm:ss`. */
function parseCanonical(text: string): ParsedDateTime | undefined {
  const { length } = text;
  if ((length !== 10 && length !== 19) || text.charCodeAt(4) !== 45 || text.charCodeAt(7) !== 45) return undefined;
  const year = twoDigits(text, 0) * 100 + twoDigits(text, 2);
  const month = twoDigits(text, 5);
  const day = twoDigits(text, 8);
  if (!(year > 0 && month > 0 && month <= 12 && day > 0 && day <= 28)) return undefined;
  if (length === 10) return canonicalResult(DateTime.of(year, month, day), false);
  const separator = text.charCodeAt(10);
  if ((separator !== 32 && separator !== 84) || text.charCodeAt(13) !== 58 || text.charCodeAt(16) !== 58)
    return undefined;
  const hour = twoDigits(text, 11);
  const minute = twoDigits(text, 14);
  const second = twoDigits(text, 17);
  if (!(hour < 24 && minute < 60 && second < 60)) return undefined;
  return canonicalResult(DateTime.of(year, month, day, hour, minute, second), true);
}

function canonicalResult(value: DateTime, hasTime: boolean): ParsedDateTime {
  return { value, hasTime, truncated: false, offsetSeconds: undefined, fsp: 0 };
}

/** Returns NaN if the characters are not digits. */
function twoDigits(text: string, at: number): number {
  const tens = text.charCodeAt(at) - 48;
  const ones = text.charCodeAt(at + 1) - 48;
  return tens >= 0 && tens <= 9 && ones >= 0 && ones <= 9 ? tens * 10 + ones : Number.NaN;
}

class DateTimeScanner {
  readonly #text: string;
  #textOffset = 0;
  readonly #fieldValues = [0, 0, 0, 0, 0, 0];
  #fieldCount = 0;
  #yearDigits = 4;
  #microsecond = 0;
  #roundUp = false;
  #fsp = 0;

  constructor(text: string) {
    this.#text = text;
  }

  parse(rules: DateRules): ParsedDateTime | undefined {
    this.#skipSpaces();
    if (!isDigit(this.#currentCharCode())) return undefined;
    if (!this.#readFields()) return undefined;
    const offsetSeconds = this.#readZoneOffset();
    if (offsetSeconds === 'invalid') return undefined;
    const value = this.#buildDateTime(rules);
    if (value === undefined) return undefined;
    this.#skipSpaces();
    const truncated = this.#textOffset < this.#text.length;
    return { value, hasTime: this.#fieldCount > 3, truncated, offsetSeconds, fsp: this.#fsp };
  }

  #currentCharCode(): number {
    return this.#textOffset < this.#text.length ? this.#text.charCodeAt(this.#textOffset) : -1;
  }

  #skipSpaces(): void {
    while (isSpace(this.#currentCharCode())) this.#textOffset++;
  }

  /**
   * Returns whether the value has no separators. The length of its leading digits then determines the width of the
   * year.
   */
  #isUndelimitedFormat(): boolean {
    let end = this.#textOffset;
    while (isDigit(this.#text.charCodeAt(end)) || this.#text[end] === 'T') end++;
    const digits = end - this.#textOffset;
    const compact = end >= this.#text.length || this.#text[end] === '.';
    if (compact) this.#yearDigits = digits === 4 || digits === 8 || digits >= 14 ? 4 : 2;
    return compact;
  }

  #readFields(): boolean {
    const compact = this.#isUndelimitedFormat();
    for (let field = 0; field <= SECOND_FIELD && isDigit(this.#currentCharCode()); field++) {
      const start = this.#textOffset;
      const limit = compact ? (field === 0 ? this.#yearDigits : 2) : Number.POSITIVE_INFINITY;
      let value = 0;
      while (isDigit(this.#currentCharCode()) && this.#textOffset - start < limit && value <= MAX_FIELD_VALUE) {
        value = value * 10 + this.#currentCharCode() - 48;
        this.#textOffset++;
      }
      if (value > MAX_FIELD_VALUE) return false;
      if (field === 0 && !compact) this.#yearDigits = this.#textOffset - start;
      this.#fieldValues[field] = value;
      this.#fieldCount = field + 1;
      if (!this.#advanceToNextField(field, compact)) break;
    }
    return true;
  }

  /** Skips the separator after a field. Returns false if the value ends here. */
  #advanceToNextField(field: number, compact: boolean): boolean {
    if (this.#textOffset >= this.#text.length) return false;
    if (
      field === DAY_FIELD &&
      this.#text[this.#textOffset] === 'T' &&
      isDigit(this.#text.charCodeAt(this.#textOffset + 1))
    ) {
      this.#textOffset++;
      return true;
    }
    if (field === SECOND_FIELD) {
      this.#readFraction();
      return false;
    }
    if (compact && isDigit(this.#currentCharCode())) return true;
    return this.#skipSeparator(field);
  }

  #skipSeparator(field: number): boolean {
    const start = this.#textOffset;
    while (isPunctuation(this.#currentCharCode()) || isSpace(this.#currentCharCode())) {
      if (isSpace(this.#currentCharCode()) && field !== DAY_FIELD) break;
      this.#textOffset++;
    }
    return this.#textOffset > start && isDigit(this.#currentCharCode());
  }

  #readFraction(): void {
    if (this.#currentCharCode() !== 46) return;
    this.#textOffset++;
    let digits = 0;
    for (; isDigit(this.#currentCharCode()); this.#textOffset++, digits++) {
      if (digits < 6) this.#microsecond = this.#microsecond * 10 + this.#currentCharCode() - 48;
      else if (digits === 6) this.#roundUp = this.#currentCharCode() >= 53;
    }
    this.#fsp = Math.min(digits, 6);
    this.#microsecond *= 10 ** (6 - this.#fsp);
  }

  /**
   * Reads an offset such as `+hh:mm` directly after the seconds or the fraction. Any other text after a sign, such as
   * `+0200`, makes the value invalid, because ignoring it would give another instant.
   */
  #readZoneOffset(): number | undefined | 'invalid' {
    if (this.#fieldCount < 6) return undefined;
    const rest = this.#text.slice(this.#textOffset).trimEnd();
    if (rest[0] !== '+' && rest[0] !== '-') return undefined;
    const match = /^([+-])(\d\d):(\d\d)$/.exec(rest);
    if (match === null) return 'invalid';
    const [hours, minutes] = [Number(match[2]), Number(match[3])];
    const seconds = (hours * 60 + minutes) * 60;
    if (minutes > 59 || seconds > 14 * 3600 || (match[1] === '-' && seconds === 0)) return 'invalid';
    this.#textOffset = this.#text.length;
    return match[1] === '-' ? -seconds : seconds;
  }

  #buildDateTime(rules: DateRules): DateTime | undefined {
    const [givenYear = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = this.#fieldValues;
    const isZero = this.#fieldValues.every((part) => part === 0) && this.#microsecond === 0;
    let year = givenYear;
    if (this.#yearDigits === 2 && !isZero) year += year < 70 ? 2000 : 1900;
    if (this.#fieldCount < 3) return undefined;
    if (year > 9999 || month > 12 || day > 31 || hour > 23 || minute > 59 || second > 59) return undefined;
    if (!followsDateRules(year, month, day, rules, isZero)) return undefined;
    const value = DateTime.of(year, month, day, hour, minute, second, this.#microsecond);
    return this.#roundUp && rules.cutsFraction !== true ? value.plus(0, 1) : value;
  }
}

/** `isZero` means that all parts, including the time, are zero: the zero date, as opposed to a date with zero parts. */
export function followsDateRules(year: number, month: number, day: number, rules: DateRules, isZero: boolean): boolean {
  if (isZero) return rules.zeroDate;
  if (month === 0 || day === 0) return rules.zeroInDate;
  return rules.invalidDates || day <= daysInMonth(year, month);
}

/** Returns whether an existing value may be stored under the rules. */
export function dateFollowsRules(value: DateTime, rules: DateRules): boolean {
  return followsDateRules(value.year, value.month, value.day, rules, value.isZero);
}

/** Parses the integer YYYYMMDD[hhmmss], or its form with a two-digit year. The caller handles any fraction. */
export function dateTimeFromNumber(
  value: number,
  rules: DateRules,
): { readonly value: DateTime; readonly hasTime: boolean } | undefined {
  const number = expandTwoDigitYear(value);
  if (number === undefined) return undefined;
  const hasTime = number > 99_991_231;
  const date = hasTime ? Math.floor(number / 1_000_000) : number;
  const clock = hasTime ? number % 1_000_000 : 0;
  const [year, month, day] = [Math.floor(date / 10_000), Math.floor(date / 100) % 100, date % 100];
  const [hour, minute, second] = [Math.floor(clock / 10_000), Math.floor(clock / 100) % 100, clock % 100];
  if (year > 9999 || month > 12 || day > 31 || hour > 23 || minute > 59 || second > 59) return undefined;
  if (!followsDateRules(year, month, day, rules, number === 0)) return undefined;
  return { value: DateTime.of(year, month, day, hour, minute, second), hasTime };
}

/** Expands a two-digit year. Returns undefined for a number that cannot be a date. */
function expandTwoDigitYear(value: number): number | undefined {
  if (value === 0) return 0;
  if (value < 101) return undefined;
  if (value <= 691_231) return value + 20_000_000;
  if (value < 700_101) return undefined;
  if (value <= 991_231) return value + 19_000_000;
  if (value <= 99_991_231) return value;
  if (value < 101_000_000) return undefined;
  if (value <= 691_231_235_959) return value + 20_000_000_000_000;
  if (value < 700_101_000_000) return undefined;
  if (value <= 991_231_235_959) return value + 19_000_000_000_000;
  return value <= 99_991_231_235_959 ? value : undefined;
}
