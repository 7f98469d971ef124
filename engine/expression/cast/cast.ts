/**
 * Conversions of non-null values between type classes. They are used by CAST, CONVERT and the implicit casts that
 * binding inserts.
 */

import { padToCodeUnits } from '../../charset/charset.ts';
import { replaceUnmappedCodes } from '../../charset/unmapped-codes.ts';
import { vectorText } from '../../embedding/vector-value.ts';
import { bytesOfBinaryString } from '../../encoding/text-bytes.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { type DateTime, MICROS_PER_SECOND, roundMicros } from '../../types/date-time.ts';
import { canonicalInt, type Datum, type NonNullDatum } from '../../types/datum.ts';
import { Decimal, parseDecimalPrefix } from '../../types/decimal.ts';
import { type FieldType, isBitString } from '../../types/field-type.ts';
import { fieldTypes } from '../../types/field-types.ts';
import { Json } from '../../types/json.ts';
import { COMPUTED_DOUBLE_WIDTH, doubleCastText } from '../../types/number-text.ts';
import { timeToNumber } from '../../types/time-value.ts';
import { vectorizeUnary } from '../compiled-node.ts';
import { type FunctionDefinition, identityFunction, immutableUnary } from '../definition.ts';
import { reportDataError, reportTruncated } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { type CallExpression, callOf, type Expression, isHexLiteral } from '../expression.ts';
import { compareJson } from '../json/compare-json.ts';
import { printInMessage } from '../print.ts';
import { NOT_FIXED_DECIMALS } from '../result-types.ts';
import { jsonConverter, jsonNodeOf, jsonToDecimal, jsonToInt, jsonToReal } from './json-cast.ts';
import {
  asSigned,
  asUnsigned,
  decimalOfText,
  intOfDecimal,
  intOfReal,
  intOfText,
  parseRealWithoutWarning,
  realOfText,
} from './number-text.ts';
import { datetimeConverter, timeConverter, yearConverter } from './temporal-cast.ts';
import { valueFormatterOf } from './text-of.ts';
import { vectorConverter } from './vector-cast.ts';

export type Converter = (context: EvaluationContext, value: NonNullDatum) => Datum;

const identity: Converter = (_context, value) => value;

/** Returns the conversion from the type of `source` to `to`. */
export function converter(source: Expression, to: FieldType): Converter {
  const from = source.type;
  if (from.class === 'null') return () => null;
  if (to.vector !== undefined) {
    const toVector = vectorConverter(from, to);
    return (_context, value) => toVector(value);
  }
  if (from.vector !== undefined && to.class !== 'bytes') {
    const ofText = converter({ ...source, type: fieldTypes.longtext() }, to);
    return (context, value) => ofText(context, vectorText(value as Uint8Array));
  }
  switch (to.class) {
    case 'int':
      if (to.name === 'year') return yearConverter(from);
      return toInt(source, to.unsigned);
    case 'real':
      return toReal(source, to);
    case 'decimal':
      return toDecimal(source);
    case 'string':
      return isComputedDouble(source) ? computedDoubleToText : toText(from, to);
    case 'bytes':
      return isComputedDouble(source) ? computedDoubleToBytes : toBytes(from);
    case 'datetime':
      return datetimeConverter(from, to);
    case 'time':
      return timeConverter(from);
    case 'json':
      return jsonConverter(source);
    default:
      return identity;
  }
}

/** The functions that return one of their arguments. */
export const CONDITIONAL_FUNCTIONS: ReadonlySet<string> = new Set([
  'if',
  'case',
  'ifnull',
  'coalesce',
  'nullif',
  'greatest',
  'least',
]);

/**
 * These functions leave the conversion to the chosen branch, where a column converts without a warning and a literal
 * does not.
 */
const BRANCHING_FUNCTIONS: ReadonlySet<string> = new Set(['if', 'case', 'nullif']);

const OTHER_NO_WARNING_FUNCTIONS: ReadonlySet<string> = new Set(['any_value', 'regexp_replace', 'regexp_substr']);

/**
 * Returns true if MySQL converts the string to DOUBLE without a warning, or an error in strict mode, even if it is not a number. That
 * holds for TEXT and BLOB columns, MIN, MAX and some functions. The output column of an aggregate has the aggregate's name.
 */
function convertsWithoutWarning(source: Expression): boolean {
  if (source.kind === 'call' && BRANCHING_FUNCTIONS.has(source.name)) {
    return source.args.some((arg) => arg.kind === 'column' && arg.type.class === 'string');
  }
  if (source.kind === 'call')
    return CONDITIONAL_FUNCTIONS.has(source.name) || OTHER_NO_WARNING_FUNCTIONS.has(source.name);
  if (source.kind === 'parameter') return source.origin === 'variable' && /(text|blob)$/.test(source.type.name);
  if (source.kind !== 'column' || source.name === 'group_concat') return false;
  return (
    source.name === 'min' ||
    source.name === 'max' ||
    source.type.name.endsWith('text') ||
    source.type.name.endsWith('blob')
  );
}

/** Reads a binary string as a big-endian integer. */
export function intOfBytes(bytes: Uint8Array): number | bigint {
  let value = 0n;
  for (const byte of bytes) value = (value << 8n) | BigInt(byte);
  return canonicalInt(value);
}

/** The seconds of these functions and of columns are rounded to an integer even under TIME_TRUNCATE_FRACTIONAL. */
const ROUNDING_FUNCTIONS: ReadonlySet<string> = new Set(['if', 'case', 'date_add', 'date_sub', 'adddate', 'subdate']);

function toInt(source: Expression, unsigned: boolean): Converter {
  const from = source.type;
  const mayBeCut = source.kind === 'call' ? !ROUNDING_FUNCTIONS.has(source.name) : source.kind === 'constant';
  const isCut = (context: EvaluationContext): boolean => mayBeCut && context.sqlMode.timeTruncateFractional;
  switch (from.class) {
    case 'int':
      if (from.unsigned === unsigned) return identity;
      return unsigned
        ? (_context, value) => asUnsigned(value as number)
        : (_context, value) => asSigned(value as number);
    case 'real':
      return realToInt(source, unsigned);
    case 'decimal':
      // MySQL drops the fraction of a Unix timestamp, except in a cast to UNSIGNED.
      if (!unsigned && source.kind === 'call' && source.name === 'unix_timestamp')
        return (_context, value) => (value as Decimal).truncate(0).toNumber();
      return (context, value) => intOfDecimal(context, value as Decimal, unsigned);
    case 'datetime':
      return from.name === 'date'
        ? (_context, value) => (value as DateTime).toDateNumber()
        : (context, value) => {
            const time = value as DateTime;
            const rounded = isCut(context) ? time.truncateTo(0) : time.roundTo(0);
            if (rounded === undefined) reportDataError(context, sqlErrors.datetimeFunctionOverflow('datetime'));
            return (rounded ?? time).toNumber();
          };
    case 'time':
      return (context, value) => {
        const number = timeToNumber(isCut(context) ? (value as number) : roundMicros(value as number, 0));
        return unsigned ? asUnsigned(number) : number;
      };
    case 'enum':
    case 'set':
      return identity;
    case 'json':
      return (context, value) => jsonToInt(context, value as Json, unsigned);
    default: {
      if (isHexLiteral(source)) {
        return (_context, value) => {
          const int = intOfBytes((value as Uint8Array).subarray(-8));
          return unsigned ? int : asSigned(int);
        };
      }
      const text = valueFormatterOf(from);
      return (context, value) => intOfText(context, text(value), unsigned);
    }
  }
}

/**
 * A value outside the BIGINT range is an error if a function computed it. Otherwise it is clamped, with a warning if it
 * comes from a DOUBLE column.
 */
function realToInt(source: Expression, unsigned: boolean): Converter {
  const isComputed = source.kind === 'call' && !CONDITIONAL_FUNCTIONS.has(source.name);
  const warns = source.kind === 'column' && source.type.name === 'double';
  return (context, value) => {
    const real = value as number;
    if (real >= 2 ** 63 || real < -(2 ** 63)) {
      if (isComputed) throw sqlErrors.dataOutOfRange('BIGINT', printInMessage(context, source));
      if (warns) reportTruncated(context, 'INTEGER', valueFormatterOf(source.type)(real));
    }
    return intOfReal(real, unsigned);
  };
}

function toReal(source: Expression, to: FieldType): Converter {
  const convert = toDouble(source);
  if (to.name !== 'float') return convert;
  return (context, value) => {
    const single = Math.fround(convert(context, value) as number);
    if (!Number.isFinite(single)) {
      throw sqlErrors.dataOutOfRange('DOUBLE', `cast(${printInMessage(context, source)} as float)`);
    }
    return single;
  };
}

function toDouble(source: Expression): Converter {
  const from = source.type;
  switch (from.class) {
    case 'int':
    case 'enum':
    case 'set':
      return (_context, value) => Number(value);
    case 'real':
      return identity;
    case 'decimal':
      return (_context, value) => (value as Decimal).toNumber();
    case 'datetime':
    case 'time': {
      const exact = temporalToDecimal(from);
      return (_context, value) => exact(value).toNumber();
    }
    case 'json':
      return (context, value) => jsonToReal(context, value as Json);
    default: {
      if (isHexLiteral(source)) return (_context, value) => Number(intOfBytes((value as Uint8Array).subarray(-8)));
      const text = valueFormatterOf(from);
      if (convertsWithoutWarning(source)) return (_context, value) => parseRealWithoutWarning(text(value));
      return (context, value) => realOfText(context, text(value));
    }
  }
}

/** Returns the conversion of a date or time to the number that its digits form. */
export function temporalToDecimal(from: FieldType): (value: NonNullDatum) => Decimal {
  const { scale } = from;
  if (from.class === 'time') {
    return (value) => {
      const micros = value as number;
      return decimalWithMicros(timeToNumber(micros), micros % MICROS_PER_SECOND, scale);
    };
  }
  if (from.name === 'date') return (value) => Decimal.fromInt((value as DateTime).toDateNumber());
  return (value) => decimalWithMicros((value as DateTime).toNumber(), (value as DateTime).microsecond, scale);
}

function decimalWithMicros(whole: number, micros: number, fsp: number): Decimal {
  return Decimal.fromInt(whole).add(new Decimal(micros, 6)).truncate(fsp);
}

function toDecimal(source: Expression): Converter {
  const from = source.type;
  switch (from.class) {
    case 'int':
    case 'enum':
    case 'set':
      return (_context, value) => Decimal.fromInt(value as number | bigint);
    case 'real':
      return (_context, value) => Decimal.fromDouble(value as number);
    case 'decimal':
      return identity;
    case 'datetime':
    case 'time': {
      const exact = temporalToDecimal(from);
      return (_context, value) => exact(value);
    }
    case 'json':
      return (context, value) => jsonToDecimal(context, value as Json, 'DECIMAL');
    default: {
      if (isHexLiteral(source))
        return (_context, value) => Decimal.fromInt(intOfBytes((value as Uint8Array).subarray(-8)));
      const text = valueFormatterOf(from);
      return (context, value) => decimalOfText(context, text(value));
    }
  }
}

function isComputedDouble({ kind, type }: Expression): boolean {
  return kind === 'call' && type.name === 'double' && type.scale >= NOT_FIXED_DECIMALS;
}

const computedDoubleToText: Converter = (_context, value) => doubleCastText(value as number, COMPUTED_DOUBLE_WIDTH);
const computedDoubleToBytes: Converter = (context, value) =>
  bytesOfBinaryString(computedDoubleToText(context, value) as string);

function toText(from: FieldType, to: FieldType): Converter {
  if (from.class === 'string') {
    if (!from.charset.hasOwnCodes || from.charset === to.charset) return identity;
    return (_context, value) => replaceUnmappedCodes(value as string, from.charset);
  }
  if (from.class === 'bytes' || isBitString(from)) {
    return (context, value) => {
      const bytes =
        value instanceof Uint8Array ? value : bytesOfBinaryString(valueFormatterOf(from)(value as NonNullDatum));
      const text = to.charset.decodeExactly(padToCodeUnits(bytes, to.charset));
      if (text !== undefined) return text;
      context.warnError(
        sqlErrors.invalidCharacterString(to.charset.name, Buffer.from(bytes).toString('hex').toUpperCase()),
      );
      return null;
    };
  }
  const text = valueFormatterOf(from);
  return (_context, value) => text(value);
}

function toBytes(from: FieldType): Converter {
  if (from.class === 'bytes') return identity;
  if (from.class === 'string') return (_context, value) => from.charset.encode(value as string);
  const text = valueFormatterOf(from);
  if (from.class === 'enum' || from.class === 'set') return (_context, value) => from.charset.encode(text(value));
  if (from.class === 'json') return (_context, value) => Buffer.from(text(value), 'utf8');
  return (_context, value) => bytesOfBinaryString(text(value));
}

/** Defines an internal function that converts its argument to the result type of the call. */
export function castDefinition(name: string, convert: (call: CallExpression) => Converter): FunctionDefinition {
  return {
    ...identityFunction(name),
    compile: (call, args) => {
      const converted = convert(call);
      return vectorizeUnary({ type: call.type, pure: true, quiet: converted === identity }, args[0]!, converted);
    },
  };
}

function defineCast(name: string): FunctionDefinition {
  return castDefinition(name, (call) => converter(call.args[0]!, call.type));
}

/** The implicit conversions, which SQL cannot call by name. */
export const castFunction = defineCast('cast');
export const toDecimalFunction = defineCast('to decimal');

/**
 * Converts an operand of a comparison with JSON. Unlike CAST(… AS JSON), it turns a string into a JSON string instead
 * of parsing it.
 */
export const toJsonFunction = immutableUnary('to json', {
  quiet: true,
  resolve: (arg) => arg,
  bind: (call) => {
    const node = jsonNodeOf(call.args[0]!);
    return (_context, value: NonNullDatum) => new Json(node(value));
  },
});

/** JSON as a condition: anything but the number 0 is true. */
export const jsonTruthFunction = immutableUnary('json truth', {
  quiet: true,
  resolve: (arg) => arg,
  bind: () => (_context, value: Json) => (compareJson(value.root, 0n) === 0 ? 0 : 1),
});

/** Turns a boolean, or a string that holds a number, into a JSON number. Other values stay as they are. */
export const jsonJoinKeyFunction = immutableUnary('json join key', {
  quiet: true,
  resolve: (arg) => callOf('json join key', [arg], arg.type),
  bind: () => (_context, json: Json) => {
    const { root } = json;
    if (typeof root === 'boolean') return new Json(BigInt(root));
    if (typeof root !== 'string') return json;
    const { value, length } = parseDecimalPrefix(root);
    return value === undefined || length < root.length ? json : new Json(value);
  },
});
