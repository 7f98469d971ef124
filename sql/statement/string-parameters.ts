/**
 * Chooses the type of a string parameter that is used as a number, a date or JSON. As in MySQL, it is the type of the context
 * if the value fits that type, and otherwise a wider one: "1.5" beside an integer is a DECIMAL. A plan therefore holds
 * only for the strings that lead to the same types.
 */

import { type Datum, type FieldType, fieldTypes, isTemporal, parseDecimalPrefix } from '../../engine/index.ts';

/** The types that a context gives to a parameter. Each is the widest of its class. */
export const PARAMETER_TYPES = {
  signed: fieldTypes.bigint({ length: 21 }),
  unsigned: fieldTypes.bigint({ unsigned: true, length: 21 }),
  decimal: fieldTypes.decimal(65, 30),
  double: { ...fieldTypes.double(), length: 23 },
  date: fieldTypes.date(),
  datetime: fieldTypes.datetime(6),
  time: fieldTypes.time(6),
  json: fieldTypes.json(),
} as const satisfies Record<string, FieldType>;

/** What a string looks like. */
interface Spelling {
  /** 'signed' and 'unsigned' are digits without a minus sign, up to the limit of that BIGINT. */
  readonly number: 'signed' | 'unsigned' | 'decimal' | 'double' | undefined;
  /** It begins with numbers and separators, as a date or a time does. */
  readonly isTemporal: boolean;
  /** It has a year, and a month and a day that are not zero. */
  readonly hasDate: boolean;
  readonly hasDateAndTime: boolean;
  readonly beginsLikeJson: boolean;
}

/** No number or date is longer, and the start of a JSON text is enough to recognize it. */
const MAX_SPELLING_LENGTH = 512;
const DIGITS = /^\s*\+?(\d+)\s*$/;
const NUMBER = /^\s*[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?\s*$/;
const TEMPORAL = /^\s*-?\d+[-/.: ]\d/;
const DATE = /^\s*\d+[-/.]0?[1-9]\d?[-/.]0?[1-9]/;
const DATE_AND_TIME = /^\s*(?:\d+\D\d+\D\d+[\sT]+\d|\d{12})/;
const JSON_START = /^\s*(?:[[{"]|(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?)\s*$)/;
const SAFE_DIGITS = 18;
const MAX_INTEGER_DIGITS = PARAMETER_TYPES.decimal.length - PARAMETER_TYPES.decimal.scale;
const NO_STRING: Spelling = {
  number: undefined,
  isTemporal: false,
  hasDate: false,
  hasDateAndTime: false,
  beginsLikeJson: false,
};

function spellingOf(value: Datum | undefined): Spelling {
  if (typeof value !== 'string' && !(value instanceof Uint8Array)) return NO_STRING;
  const start = value.slice(0, MAX_SPELLING_LENGTH);
  const text = typeof start === 'string' ? start : String.fromCharCode(...start);
  return {
    number: value.length > MAX_SPELLING_LENGTH ? undefined : numberIn(text),
    isTemporal: TEMPORAL.test(text),
    hasDate: DATE.test(text),
    hasDateAndTime: DATE_AND_TIME.test(text),
    beginsLikeJson: typeof value === 'string' && JSON_START.test(text),
  };
}

function numberIn(text: string): Spelling['number'] {
  const digits = DIGITS.exec(text)?.[1];
  if (digits !== undefined && (digits.length <= SAFE_DIGITS || BigInt(digits) < 2n ** 63n)) return 'signed';
  if (digits !== undefined && BigInt(digits) < 2n ** 64n) return 'unsigned';
  if (!NUMBER.test(text)) return undefined;
  return (parseDecimalPrefix(text).value?.integerDigits ?? 0) > MAX_INTEGER_DIGITS ? 'double' : 'decimal';
}

/**
 * What an expression does with a parameter.
 * - 'arithmetic': it computes with it, so a number beside a date or time stays a number.
 * - 'result': it compares it, and may return it.
 * - 'branch': it may return it. 'printed': the same, and the result is read as a string.
 * - 'limit': it compares it with a column, for which a day such as February 31 has its place in the order.
 * - 'null-safe': `<=>` compares it, so an invalid value must not become NULL.
 * - 'argument': a function converts it to one type.
 * - 'moment': a function accepts a time, a date, or both.
 */
export type ParameterRole =
  'operand' | 'arithmetic' | 'result' | 'branch' | 'printed' | 'limit' | 'null-safe' | 'argument' | 'moment';

/** A place where a parameter is used. */
export interface ParameterUse {
  readonly index: number;
  /** One of `PARAMETER_TYPES`. */
  readonly context: FieldType;
  readonly role: ParameterRole;
}

/**
 * An invalid number or date gets the type of its context, whose cast reports it. Returns undefined if the parameter
 * stays a string, as plain text beside JSON does.
 */
function typeFor({ context, role }: ParameterUse, spelling: Spelling): FieldType | undefined {
  const { signed, unsigned, decimal, double, json } = PARAMETER_TYPES;
  const { number } = spelling;
  if (context === json) return spelling.beginsLikeJson ? json : undefined;
  if (isTemporal(context.class)) return temporalTypeFor(context, role, spelling);
  if (role === 'printed' && number === undefined) return undefined;
  if (role === 'argument') {
    // The function's own conversion would cut off a fraction, where MySQL rounds it.
    const isExact = number === undefined || number === 'signed' || context.class !== 'int';
    return isExact ? undefined : PARAMETER_TYPES[number];
  }
  if (context !== signed && context !== unsigned && context !== decimal) return context;
  if (number === 'double') return double;
  return number === 'decimal' || (number === 'unsigned' && context === signed) ? decimal : context;
}

function temporalTypeFor(context: FieldType, role: ParameterRole, spelling: Spelling): FieldType | undefined {
  const { signed, decimal, date, datetime, time } = PARAMETER_TYPES;
  const { number, hasDate, hasDateAndTime } = spelling;
  if (role === 'arithmetic' && number !== undefined) return number === 'signed' ? signed : decimal;
  if (role === 'arithmetic' && !spelling.isTemporal) return undefined;
  if (role === 'arithmetic' && hasDate) return hasDateAndTime ? datetime : date;
  // Nothing can be added to a date with zero parts, which the function reports for a string.
  if (role === 'moment' && context !== time && !hasDate && number === undefined) return undefined;
  if (context === date) return hasDateAndTime ? datetime : date;
  if (context === time && role === 'argument') return hasDate ? datetime : undefined;
  return context === time && role === 'moment' && hasDateAndTime ? datetime : context;
}

/** Types the string parameters of one plan. It keeps no value, because the plan may be cached. */
export class StringParameters {
  readonly #spellings: readonly Spelling[];
  readonly #choices: { readonly use: ParameterUse; readonly type: FieldType | undefined }[] = [];

  constructor(values: readonly Datum[]) {
    this.#spellings = values.map(spellingOf);
  }

  typeOf(use: ParameterUse): FieldType | undefined {
    const type = typeFor(use, this.#spellings[use.index] ?? NO_STRING);
    this.#choices.push({ use, type });
    return type;
  }

  /** Returns whether other values would have got the same types. */
  holdFor(values: readonly Datum[]): boolean {
    for (const { use, type } of this.#choices) if (typeFor(use, spellingOf(values[use.index])) !== type) return false;
    return true;
  }
}
