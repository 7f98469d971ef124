/**
 * Explicit CAST and CONVERT. After the plain conversion of `cast.ts`, the value is truncated, padded, rounded and
 * range-checked for the target type, with MySQL's warnings.
 */

import type { Collation } from '../../charset/collation.ts';
import { COMPLETE_CHARSETS } from '../../charset/collations.ts';
import { replaceMissingCharacters } from '../../charset/unmapped-codes.ts';
import { binaryStringOf } from '../../encoding/text-bytes.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import type { DateTime } from '../../types/date-time.ts';
import { Decimal } from '../../types/decimal.ts';
import type { FieldType } from '../../types/field-type.ts';
import type { FunctionDefinition } from '../definition.ts';
import { reportDataError, reportTruncated, tooLongForPacket } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import type { CallExpression, Coercibility, Expression } from '../expression.ts';
import { isDateAddOrSub, isTemporalAddOrSub } from '../functions/arithmetic-types.ts';
import { isTemporal, isTextual } from '../functions/type-groups.ts';
import { printInMessage } from '../print.ts';
import { byteLength, datetimeType, stringType, textLength, withNullable, yearType } from '../result-types.ts';
import { codePointLength, takeCodePoints } from '../text/code-points.ts';
import { type Converter, castDefinition, converter } from './cast.ts';
import {
  castDateToNumber,
  castNode,
  fractionalSecondsPrecision,
  isDateConditional,
  isEnumOrSetConditional,
  mapBranches,
  withCurrentDate,
} from './implicit-cast.ts';
import { fitTimeFraction } from './temporal-cast.ts';
import { valueFormatterOf } from './text-of.ts';

/** Binds CAST(expression AS type). `type.length` is the length given in parentheses, or −1 if there is none. */
export function resolveCast(expression: Expression, type: FieldType): Expression {
  if (type.vector !== undefined) return castNode(expression, type);
  if (['real', 'decimal', 'datetime', 'time'].includes(type.class) && isDateConditional(expression))
    return mapBranches(expression, type, (answer) => resolveCast(answer, type));
  if ((type.class === 'real' || type.class === 'decimal') && isEnumOrSetConditional(expression))
    return mapBranches(expression, type, (answer) => resolveCast(answer, type));
  const target =
    type.length < 0 && (type.class === 'string' || type.class === 'bytes')
      ? stringType(lengthInCollation(expression.type, type.collation), type.collation)
      : type.name === 'year'
        ? yearType()
        : type;
  const limit = type.class === 'string' || type.class === 'bytes' ? type.length : -1;
  const coercibility: Coercibility | undefined = type.class === 'string' || type.class === 'bytes' ? 2 : undefined;
  // A string cast can fail if the value is invalid in the target character set.
  const mayFail = ['datetime', 'time', 'string', 'bytes'].includes(type.class) || type.name === 'year';
  return {
    kind: 'call',
    name: limit >= 0 ? 'cast to length' : 'cast as',
    args: [asTemporal(expression, type)],
    type: withNullable(target, expression.type.nullable || mayFail),
    coercibility,
  };
}

/**
 * An expression like '2020-02-29' + INTERVAL 1 DAY has a string type, but is treated as a date when it is cast to a
 * time or a number.
 */
function asTemporal(expression: Expression, { class: target, name }: FieldType): Expression {
  if (name === 'year') return expression;
  if (target === 'datetime') return withCurrentDate(expression);
  if (target === 'time' && isDateAddOrSub(expression)) return castNode(expression, datetimeType(6));
  const isNumber = target === 'real' || target === 'decimal';
  const isDateOrText = expression.kind === 'call' && expression.name === 'date or text';
  if (isDateOrText && (isNumber || target === 'int')) return expression.args[0] as Expression;
  return isNumber && isTemporalAddOrSub(expression) ? castDateToNumber(expression) : expression;
}

/**
 * Binds `expression COLLATE collation`, which has explicit coercibility. Throws error 1253 if the collation belongs to
 * another character set.
 */
export function resolveCollate(expression: Expression, collation: Collation): Expression {
  const { type } = expression;
  if (type.class === 'string' || type.class === 'enum' || type.class === 'set') {
    if (type.collation.charset !== collation.charset) {
      throw sqlErrors.collationCharsetMismatch(collation.name, type.collation.charset);
    }
  } else if ((type.class === 'bytes' || type.class === 'null') && collation.charset !== 'binary') {
    throw sqlErrors.collationCharsetMismatch(collation.name, 'binary');
  }
  return resolveConvertUsing(expression, collation, 0);
}

/** CONVERT(expression USING charset), with the charset's default collation. */
export function resolveConvertUsing(
  expression: Expression,
  collation: Collation,
  coercibility: Coercibility = 2,
): Expression {
  const type = stringType(lengthInCollation(expression.type, collation), collation);
  // The optimizer may look through an implicit cast, because it keeps all characters.
  const name = isNarrowing(expression.type, type) ? 'cast as' : 'cast';
  return { kind: 'call', name, args: [expression], type, coercibility };
}

/** Returns whether a value may have characters that the character set of the string type `to` lacks. */
export function isNarrowing(from: FieldType, to: FieldType): boolean {
  if (to.class !== 'string' || COMPLETE_CHARSETS.has(to.charset.name)) return false;
  return from.class === 'json' || (isTextual(from.class) && from.class !== 'bytes' && from.charset !== to.charset);
}

function lengthInCollation(type: FieldType, collation: Collation): number {
  return collation.charset === 'binary' ? byteLength(type) : textLength(type);
}

function defineExplicitCast(name: string): FunctionDefinition {
  return castDefinition(name, (call) => {
    const convert = converter(call.args[0]!, call.type);
    const finish = resultFitter(call);
    const narrows = isNarrowing(call.args[0]!.type, call.type);
    const print = call.type.class === 'datetime' ? valueFormatterOf(call.args[0]!.type) : undefined;
    return (context, value) => {
      const converted = convert(context, value);
      if (converted === null) return null;
      if (print && isRejectedZeroInDate(context, converted as DateTime)) {
        reportDataError(context, sqlErrors.incorrectTemporal('datetime', print(value)));
        return null;
      }
      return finish(context, narrows ? replaceMissingCharacters(converted as string, call.type.charset) : converted);
    };
  });
}

function resultFitter(call: CallExpression): Converter {
  const { type } = call;
  switch (type.class) {
    case 'decimal':
      return decimalFitter(call);
    case 'string':
      return call.name === 'cast to length' ? stringTruncator(type) : (_context, value) => value;
    case 'bytes':
      return call.name === 'cast to length' ? fitBytes(type) : (_context, value) => value;
    case 'datetime':
      return (context, value) => {
        const date = value as DateTime;
        if (isRejectedZeroDate(context, date, call.args[0]!.type)) return null;
        const fitted = context.sqlMode.timeTruncateFractional ? date.truncateTo(type.scale) : date.roundTo(type.scale);
        if (fitted === undefined) reportDataError(context, sqlErrors.datetimeFunctionOverflow('datetime'));
        // A date with a zero part cannot be advanced to the next second.
        return fitted === undefined || (date.hasZeroPart && fitted.second !== date.second) ? null : fitted;
      };
    case 'time':
      return (context, value) => fitTimeFraction(context, value as number, type.scale);
    default:
      return (_context, value) => value;
  }
}

/** Zero parts (2020-00-01) do not survive a cast under NO_ZERO_IN_DATE. */
function isRejectedZeroInDate({ sqlMode }: EvaluationContext, value: DateTime): boolean {
  return sqlMode.noZeroInDate && value.hasZeroPart && !value.isZero;
}

/** Makes DATE or TIMESTAMP cast a sole string or number, so that a warning shows it as it was given. */
export function castingToDate(definition: FunctionDefinition): FunctionDefinition {
  return {
    ...definition,
    resolve: (args, options) => {
      const value = args[0]!;
      if (args.length > 1 || isTemporal(value.type.class)) return definition.resolve(args, options);
      return definition.resolve([resolveCast(value, datetimeType(fractionalSecondsPrecision(value)))], options);
    },
  };
}

/** Returns NULL with a warning for a date with a zero part under NO_ZERO_IN_DATE. */
export function enforceNoZeroInDate(context: EvaluationContext, value: DateTime): DateTime | null {
  if (!isRejectedZeroInDate(context, value)) return value;
  reportDataError(context, sqlErrors.incorrectTemporal('datetime', value.toString()));
  return null;
}

/** Under NO_ZERO_DATE, a zero TIMESTAMP is not a valid date. The zero value of other temporal types is kept. */
export function isRejectedZeroDate({ sqlMode }: EvaluationContext, value: DateTime, from: FieldType): boolean {
  return from.name === 'timestamp' && sqlMode.noZeroDate && value.isZero;
}

function decimalFitter(call: CallExpression): Converter {
  const { length: precision, scale } = call.type;
  return (context, value) => {
    const rounded = (value as Decimal).round(scale);
    if (rounded.integerDigits <= precision - scale) return rounded;
    reportDataError(context, sqlErrors.warnDataOutOfRange(printCast(context, call), 1));
    return Decimal.limit(precision, scale, rounded.sign < 0);
  };
}

function printCast(context: EvaluationContext, call: CallExpression): string {
  return `cast(${printInMessage(context, call.args[0]!)} as decimal(${call.type.length},${call.type.scale}))`;
}

function stringTruncator(type: FieldType): Converter {
  const { length } = type;
  return (context, value) => {
    if (length > context.maxAllowedPacket) return tooLongForPacket(context, 'cast_as_char');
    const text = value as string;
    if (text.length <= length || codePointLength(text) <= length) return text;
    const kept = takeCodePoints(text, length);
    // MySQL's message has the length in bytes.
    reportTruncated(context, `CHAR(${type.charset.encode(kept).length})`, text);
    return kept;
  };
}

function fitBytes(type: FieldType): Converter {
  const { length } = type;
  return (context, value) => {
    if (length > context.maxAllowedPacket) return tooLongForPacket(context, 'cast_as_binary');
    const bytes = value as Uint8Array;
    if (bytes.length === length) return bytes;
    if (bytes.length > length) {
      reportTruncated(context, `BINARY(${length})`, binaryStringOf(bytes));
      return bytes.slice(0, length);
    }
    const padded = new Uint8Array(length);
    padded.set(bytes);
    return padded;
  };
}

export const explicitCastFunctions: readonly FunctionDefinition[] = [
  defineExplicitCast('cast as'),
  defineExplicitCast('cast to length'),
];
