/**
 * The profile of a column: the interpretations that fit every value seen so far. Each value rules out the ones that it does not fit,
 * and a column for which none is left is text.
 */

import { type Cell, DEFAULT_NULLS, isFreeText, type Settings, type TypedCell, textOf } from '../reading.ts';
import { type DateOrder, dependsOnDateOrder, parseDateTime, timeDecimals, ZERO_DATE } from './dates.ts';
import {
  type DecimalMark,
  type FloatType,
  fitsBigint,
  fitsDouble,
  fitsWithoutPrecisionLoss,
  NumberRange,
  parseNumber,
} from './numbers.ts';

/** The interpretations, as bits of a set. */
export const CANDIDATE_TYPE_BITS = { boolean: 1, point: 2, comma: 4, dmy: 8, mdy: 16, ymd: 32, time: 64 } as const;
export const NUMBER_TYPE_MASK = CANDIDATE_TYPE_BITS.point | CANDIDATE_TYPE_BITS.comma;
export const DATE = CANDIDATE_TYPE_BITS.dmy | CANDIDATE_TYPE_BITS.mdy | CANDIDATE_TYPE_BITS.ymd;
const ALL_TYPES_MASK = CANDIDATE_TYPE_BITS.boolean | NUMBER_TYPE_MASK | DATE | CANDIDATE_TYPE_BITS.time;

/** A text column is examined for this many values, to tell whether it is mostly numbers or dates. */
const TEXT_SAMPLE_VALUES = 1000;
const MISSING_VALUE_PATTERN = /^(null|na|n\/a|#n\/a|nan|\\N)$/i;
const INTEGER = /^-?[1-9]\d*$|^0$/;
export const PLAIN_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?$/;
/** A number whose notation carries information, as in a postal code or a phone number. */
const LEADING_ZERO_OR_PLUS = /^(\+|-?0\d)/;
/** Identifiers that would parse as numbers: 12E3, and 192.168.100.200 with a decimal comma. */
const NUMBER_LIKE_IDENTIFIER = /^\d+e\d+$|^([12]\d\d|[1-9]\d?)(\.[0-2]\d\d){3}$/i;
/** A number with a currency or a unit, or in a JSON string. */
const NUMBER_WITH_UNIT = /^-?(\p{Sc} ?)?-?\d[\d.,]*(?:(?: \d{3})+,\d+)?( ?[%\p{Sc}]| \p{L}{1,3})?$/u;
const SHORT_DATE = /^\d{1,2}([-/])\d{1,2}\1\d\d\b|^\d\d\.\d\d\.\d\d\b/;
/** Bytes as `shoal export` writes them. */
const HEX = /^0x[\dA-Fa-f]*$/;
/** A FLOAT holds every number of this many digits. */
const FLOAT_SAFE_DIGITS = 6;
/** A value that may be a version number or a list of two items. */
const NUMBER_PAIR = /^\d{1,4}[.,][1-9]\d{0,2}$/;
/** A column remembers this many such values. */
const MAX_NUMBER_PAIRS = 1000;

type ProfileSettings = Pick<Settings, 'dateOrder' | 'decimal' | 'null' | 'append' | 'types'>;

export interface ExampleCell {
  readonly line: number;
  readonly text: string;
}

/** Returns whether a cell looks like data rather than like a column name. */
export function looksLikeValue(cell: Cell | undefined): boolean {
  const text = textOf(cell);
  if (DEFAULT_NULLS.includes(text)) return false;
  return (
    !isFreeText(cell ?? '') ||
    MISSING_VALUE_PATTERN.test(text) ||
    SHORT_DATE.test(text) ||
    new ColumnProfile({}).candidateTypesOf(text, 0) !== 0
  );
}

export class ColumnProfile {
  /** The set of interpretations that fit all values. */
  fits = ALL_TYPES_MASK;
  /** The number of values, without NULL. It stops growing once the column is known to be text. */
  count = 0;
  /** How many of those fit any interpretation. */
  typedCount = 0;
  /** How many of the others look like amounts. */
  amountCount = 0;
  /** How many values fit only a decimal comma. */
  commaCount = 0;
  longest = 0;
  hasJson = false;
  hasTime = false;
  hasOffset = false;
  /** The most decimals of seconds. */
  decimals = 0;
  readonly numbers = { point: new NumberRange(), comma: new NumberRange() };
  /** The first value of each kind that needs an explanation. */
  readonly examples: {
    /** The value that ruled out the last interpretation. */
    misfit?: ExampleCell;
    missing?: ExampleCell;
    code?: ExampleCell;
    /** A value that differs from an earlier one only in trailing zeros, as version 3.10 does from 3.1. */
    merged?: ExampleCell & { readonly earlier: string };
    /** A text cell of a workbook. */
    statedText?: ExampleCell;
    hex?: ExampleCell;
    notHex?: ExampleCell;
    ambiguous?: ExampleCell;
    shortYear?: ExampleCell;
    zeroDate?: ExampleCell;
    inexactJson?: ExampleCell;
    timeOfDay?: ExampleCell;
    /** The value with the most decimals. */
    finest?: ExampleCell;
  } = {};
  /** The first number that each floating-point type would round. It is only looked for if column types are given. */
  readonly rounded: Record<DecimalMark, { [Type in FloatType]?: ExampleCell }> = { point: {}, comma: {} };
  readonly #settings: ProfileSettings;
  /** The first spelling of each NUMBER_PAIR, by its text without trailing zeros. */
  readonly #spellings = new Map<string, string>();

  constructor(settings: ProfileSettings) {
    const { dateOrder, decimal } = settings;
    this.#settings = settings;
    if (dateOrder !== undefined) this.fits &= ~DATE | CANDIDATE_TYPE_BITS[dateOrder];
    if (decimal !== undefined) this.fits &= ~NUMBER_TYPE_MASK | CANDIDATE_TYPE_BITS[decimal];
  }

  /** Returns whether the text stands for a missing value in a column that is not text. */
  isMissing(text: string): boolean {
    return text.length <= 4 && (text === '' || (this.#settings.null === undefined && MISSING_VALUE_PATTERN.test(text)));
  }

  add(cell: string | TypedCell, line: number): void {
    const text = textOf(cell);
    if (text.length > this.longest) this.longest = text.length;
    if (typeof cell !== 'string' && cell.kind === 'json') this.#addJson(text, line);
    if (this.#settings.append === true || this.#settings.types !== undefined) this.#profileForDeclaredType(cell, line);
    if (this.fits === 0 && this.count >= TEXT_SAMPLE_VALUES) return;
    if (this.isMissing(text)) {
      if (text !== '') this.examples.missing ??= { line, text };
      return;
    }
    const fits = this.candidateTypesOf(isFreeText(cell) ? text : cell, line);
    if (typeof cell !== 'string' && cell.kind === 'text' && !this.#hasConfiguredNotation(fits))
      this.examples.statedText ??= { line, text };
    this.count++;
    if (fits !== 0) this.typedCount++;
    else if (NUMBER_WITH_UNIT.test(text) && !LEADING_ZERO_OR_PLUS.test(text)) this.amountCount++;
    this.fits &= fits;
    if (this.fits === 0) this.examples.misfit ??= { line, text };
    if (fits === CANDIDATE_TYPE_BITS.comma) this.commaCount++;
    if ((this.fits & NUMBER_TYPE_MASK) !== 0 && isFreeText(cell) && this.#settings.decimal === undefined)
      this.#findMerged(text, line);
  }

  #findMerged(text: string, line: number): void {
    if (this.examples.merged !== undefined || !NUMBER_PAIR.test(text)) return;
    const value = text.endsWith('0') ? text.replace(/0+$/, '') : text;
    const earlier = this.#spellings.get(value);
    if (earlier !== undefined && earlier !== text) this.examples.merged = { line, text, earlier };
    else if (this.#spellings.size < MAX_NUMBER_PAIRS) this.#spellings.set(value, text);
  }

  /** An option that describes how numbers or dates are written asks for such text to be converted. */
  #hasConfiguredNotation(fits: number): boolean {
    const { decimal, dateOrder } = this.#settings;
    return (
      ((fits & NUMBER_TYPE_MASK) !== 0 && decimal !== undefined) || ((fits & DATE) !== 0 && dateOrder !== undefined)
    );
  }

  /** Records what only matters for a type that is not inferred. */
  #profileForDeclaredType(cell: string | TypedCell, line: number): void {
    const text = textOf(cell);
    if (text.length % 2 === 0 && HEX.test(text)) this.examples.hex ??= { line, text };
    else if (!DEFAULT_NULLS.includes(text)) this.examples.notHex ??= { line, text };
    if (isFreeText(cell) && (text[0] === '[' || text[0] === '{')) this.#findInexactJson(text, line);
    if ((this.fits & NUMBER_TYPE_MASK) === 0 || (text.length <= FLOAT_SAFE_DIGITS && !/e/i.test(text))) return;
    for (const mark of ['point', 'comma'] as const) {
      const rounded = this.rounded[mark];
      const number =
        (this.fits & CANDIDATE_TYPE_BITS[mark]) === 0
          ? undefined
          : parseNumber(text, isFreeText(cell) ? mark : 'point');
      if (number === undefined) continue;
      if (rounded.float === undefined && !fitsWithoutPrecisionLoss(number, 'float')) rounded.float = { line, text };
      if (!fitsDouble(number) && !fitsWithoutPrecisionLoss(number, 'double')) rounded.double ??= { line, text };
    }
  }

  /** Returns the interpretations of one value, and records its extent. */
  candidateTypesOf(cell: string | TypedCell, line: number): number {
    if (typeof cell !== 'string') {
      if (cell.kind === 'number') return this.#addUnambiguousNumber(cell.text, line);
      return cell.kind === 'string' ? this.#addTemporal(cell.text, line) : 0;
    }
    if (this.#fitsKnownNumberRange(cell)) return cell.includes('.') ? CANDIDATE_TYPE_BITS.point : NUMBER_TYPE_MASK;
    if (INTEGER.test(cell)) return this.#addUnambiguousNumber(cell, line);
    if (/^(true|false)$/i.test(cell)) return CANDIDATE_TYPE_BITS.boolean;
    // The kind that fitted the earlier values is tried first. No value is both a number and a date.
    if ((this.fits & NUMBER_TYPE_MASK) === 0) return this.#addTemporal(cell, line) || this.#addNumber(cell, line);
    return this.#addNumber(cell, line) || this.#addTemporal(cell, line);
  }

  /** Most values of a numeric column are plain numbers that tell nothing new, and need not be parsed. */
  #fitsKnownNumberRange(text: string): boolean {
    if ((this.fits & CANDIDATE_TYPE_BITS.point) === 0 || !PLAIN_NUMBER.test(text)) return false;
    const { point, comma } = this.numbers;
    const sign = text.startsWith('-') ? 1 : 0;
    const mark = text.indexOf('.');
    if (mark >= 0) return this.fits === CANDIDATE_TYPE_BITS.point && point.covers(mark - sign, text.length - mark - 1);
    return (
      point.covers(text.length - sign, 0) &&
      (this.fits === CANDIDATE_TYPE_BITS.point || comma.covers(text.length - sign, 0))
    );
  }

  #addUnambiguousNumber(text: string, line: number): number {
    const number = parseNumber(text, 'point');
    if (number === undefined) return 0;
    const { point, comma } = this.numbers;
    const before = point.neededScale;
    point.add(number);
    comma.add(number);
    if (point.neededScale > before) this.examples.finest = { line, text };
    return NUMBER_TYPE_MASK;
  }

  #addNumber(text: string, line: number): number {
    if (this.#settings.decimal === undefined && NUMBER_LIKE_IDENTIFIER.test(text)) return 0;
    let fits = 0;
    for (const mark of ['point', 'comma'] as const) {
      const number = parseNumber(text, mark);
      if (number === undefined) continue;
      const range = this.numbers[mark];
      const before = range.neededScale;
      range.add(number);
      if (range.neededScale > before && (this.fits & CANDIDATE_TYPE_BITS[mark]) !== 0)
        this.examples.finest = { line, text };
      fits |= CANDIDATE_TYPE_BITS[mark];
    }
    if (fits !== 0 && LEADING_ZERO_OR_PLUS.test(text)) this.examples.code ??= { line, text };
    if (fits === NUMBER_TYPE_MASK && /[.,]/.test(text)) this.examples.ambiguous ??= { line, text };
    return fits;
  }

  #addTemporal(text: string, line: number): number {
    const { dateOrder } = this.#settings;
    const isOrdered = dependsOnDateOrder(text);
    const orders: readonly DateOrder[] = dateOrder !== undefined ? [dateOrder] : isOrdered ? ['dmy', 'mdy'] : ['ymd'];
    let fits = 0;
    let other: string | undefined;
    for (const order of orders) {
      const moment = parseDateTime(text, order, dateOrder !== undefined);
      if (moment === undefined) continue;
      if (other !== undefined && other !== moment.text) this.examples.ambiguous ??= { line, text };
      other = moment.text;
      fits |= isOrdered ? CANDIDATE_TYPE_BITS[order] : DATE;
      this.hasTime ||= moment.hasTime;
      this.hasOffset ||= moment.hasOffset;
      if (!moment.isMidnight) this.examples.timeOfDay ??= { line, text };
      this.#recordFractionDigits(moment.decimals, text, line);
    }
    if (fits !== 0) return fits;
    const zeroDate = ZERO_DATE.exec(text);
    if (zeroDate !== null) {
      const [, clock = '', fraction = ''] = zeroDate;
      this.examples.zeroDate ??= { line, text };
      if (/[1-9]/.test(clock + fraction)) this.examples.timeOfDay ??= { line, text };
      this.#recordFractionDigits(fraction.replace(/0+$/, '').length, text, line);
      return DATE;
    }
    if (dateOrder === undefined && this.count === 0 && SHORT_DATE.test(text)) this.examples.shortYear = { line, text };
    const decimals = timeDecimals(text);
    if (decimals === undefined) return 0;
    this.#recordFractionDigits(decimals, text, line);
    return CANDIDATE_TYPE_BITS.time;
  }

  #recordFractionDigits(decimals: number, text: string, line: number): void {
    if (decimals <= this.decimals) return;
    this.decimals = decimals;
    this.examples.finest = { line, text };
  }

  #addJson(json: string, line: number): void {
    this.hasJson = true;
    this.#findInexactJson(json, line);
  }

  #findInexactJson(json: string, line: number): void {
    if (!/[\d.]{17}|\de[+-]?\d{3}/i.test(json)) return;
    // The JSON type stores a number as a 64-bit integer or a double.
    const outsideStrings = json.replace(/\\./g, '').replace(/"[^"]*"/g, '');
    for (const [text] of outsideStrings.matchAll(/-?\d[\d.e+-]*/gi)) {
      const number = parseNumber(text, 'point');
      if (number === undefined || !(fitsDouble(number) || (INTEGER.test(text) && fitsBigint(number))))
        this.examples.inexactJson ??= { line, text };
    }
  }
}
