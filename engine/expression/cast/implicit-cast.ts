/**
 * Inserts implicit casts into expression trees. Most are calls of `cast`, whose result type selects the conversion
 * (`cast.ts`). An expression that already has the required representation is left unchanged.
 */

import { maxOf } from '../../../base/index.ts';
import type { Collation } from '../../charset/collation.ts';
import { binaryStringOf } from '../../encoding/text-bytes.ts';
import { LENIENT_DATES, parseDateTime } from '../../types/date-time-parse.ts';
import type { FieldType, TypeClass } from '../../types/field-type.ts';
import { jsonCollation } from '../collation-aggregation.ts';
import type { ArgumentKind } from '../definition.ts';
import { type CallExpression, callOf, constantText, type Expression, isHexLiteral } from '../expression.ts';
import { isDateAddOrSub, isTemporalAddOrSub, isTimeAddOrSub, precisionOf } from '../functions/arithmetic-types.ts';
import { isTemporal } from '../functions/type-groups.ts';
import {
  bigintType,
  byteLength,
  bytesType,
  datetimeType,
  decimalType,
  doubleType,
  jsonType,
  stringType,
  textLength,
  timeType,
  withNullable,
} from '../result-types.ts';

/** Returns a call of an internal conversion, which is NULL if its argument is. */
export function conversionNode(name: string, expression: Expression, type: FieldType): CallExpression {
  return callOf(name, [expression], withNullable(type, expression.type.nullable));
}

/** Wraps the expression in a cast unconditionally. */
export function castNode(expression: Expression, type: FieldType): CallExpression {
  return conversionNode('cast', expression, type);
}

/** Converts a string or a DOUBLE to a DECIMAL. Unlike CAST, this keeps the digits that the value has. */
export function castToOwnDigits(expression: Expression, type: FieldType): Expression {
  return conversionNode('to decimal', expression, type);
}

/** Converts a string that holds a date or time to the number formed by its digits. */
export function castDateToNumber(expression: Expression): Expression {
  return callOf('number of date', [expression], decimalType(20, 6));
}

/**
 * Prepares a value to be read as a date. A time that ADDTIME or SUBTIME returns as a string is relative to the current
 * date, like a TIME.
 */
export function withCurrentDate(expression: Expression): Expression {
  if (!isTimeAddOrSub(expression)) return expression;
  return callOf('with date of today', [expression], expression.type);
}

/** Casts an argument to the representation that a function expects. `collation` applies to the kind `text`. */
export function castTo(expression: Expression, kind: ArgumentKind, collation: Collation): Expression {
  const isNumber = kind === 'int' || kind === 'real' || kind === 'decimal';
  if (isNumber && expression.kind === 'call' && expression.name === 'date or text')
    return castTo(expression.args[0]!, kind, collation);
  if (isNumber && isTemporalAddOrSub(expression)) return castTo(castDateToNumber(expression), kind, collation);
  const chosen = CONDITIONAL_TYPES[kind];
  if (chosen !== undefined && (isDateConditional(expression) || (isNumber && isEnumOrSetConditional(expression)))) {
    const type = chosen(expression);
    return mapBranches(expression, type, (answer) => castNode(answer, type));
  }
  const { type } = expression;
  switch (kind) {
    case 'any':
      return expression;
    case 'int':
      return type.class === 'int' ? expression : castNode(expression, bigintType(type.unsigned || isHex(expression)));
    case 'real':
      if (type.class === 'real') return expression;
      return castNode(expression, type.class === 'null' ? doubleType(0) : doubleType());
    case 'decimal':
      // Unlike CAST(… AS DECIMAL), this keeps the digits that the value has.
      if (type.class === 'decimal') return expression;
      return conversionNode(
        'to decimal',
        expression,
        decimalTypeFor(isHexLiteral(expression) ? bigintType(true) : type),
      );
    case 'text':
      return castToText(expression, collation);
    case 'bytes':
      return type.class === 'bytes' ? expression : castNode(expression, bytesType(byteLength(type)));
    case 'datetime':
      if (type.class === 'datetime') return expression;
      return castNode(withCurrentDate(expression), datetimeType(fractionalSecondsPrecision(expression)));
    case 'time':
      if (type.class === 'time') return expression;
      if (isDateAddOrSub(expression))
        return castTo(castNode(expression, datetimeType(fractionalSecondsPrecision(expression))), kind, collation);
      return castNode(expression, timeType(fractionalSecondsPrecision(expression)));
    case 'json':
      // Unlike CAST(… AS JSON), this turns a string into a JSON string instead of parsing it.
      return type.class === 'json' ? expression : conversionNode('to json', expression, jsonType());
  }
}

/** Returns whether an argument of IF or CASE is a result branch rather than a condition. */
function isResultBranch({ name, args }: CallExpression, index: number): boolean {
  return name === 'if' ? index > 0 : index % 2 === 1 || index === args.length - 1;
}

function isEnumOrSet(typeClass: TypeClass): boolean {
  return typeClass === 'enum' || typeClass === 'set';
}

/** If the branch is a cast from a class that satisfies `isOf`, returns the operand of the cast. */
function castOperand(branch: Expression, isOf: (typeClass: TypeClass) => boolean): Expression | undefined {
  const inner = branch.kind === 'call' && branch.name === 'cast' ? branch.args[0] : undefined;
  return inner !== undefined && isOf(inner.type.class) ? inner : undefined;
}

type Conditional = CallExpression & { readonly name: 'if' | 'case' };

function isConditionalOf(call: Expression, isOf: (typeClass: TypeClass) => boolean): call is Conditional {
  if (call.kind !== 'call' || call.type.class !== 'string') return false;
  const isChoice = call.name === 'if' || call.name === 'case';
  return isChoice && call.args.some((arg, i) => isResultBranch(call, i) && castOperand(arg, isOf) !== undefined);
}

/**
 * Returns whether this is a string-typed IF or CASE with an ENUM or SET branch, which yields its numeric value in a
 * numeric context.
 */
export function isEnumOrSetConditional(call: Expression): call is Conditional {
  return isConditionalOf(call, isEnumOrSet);
}

/**
 * Returns whether this is an IF or CASE that mixes temporal and string branches. Its type is a string, but in other
 * contexts each branch is converted directly.
 */
export function isDateConditional(call: Expression): call is Conditional {
  return isConditionalOf(call, isTemporal);
}

const CONDITIONAL_TYPES: Partial<Record<ArgumentKind, (choice: Expression) => FieldType>> = {
  int: () => bigintType(),
  real: () => doubleType(),
  datetime: (choice) => datetimeType(fractionalSecondsPrecision(choice)),
  time: (choice) => timeType(fractionalSecondsPrecision(choice)),
};

/** Rebuilds an IF or CASE with each result branch converted to `type` by `convert`. */
export function mapBranches(
  choice: CallExpression,
  type: FieldType,
  convert: (answer: Expression) => Expression,
): Expression {
  const isOwn = (typeClass: TypeClass): boolean =>
    isTemporal(typeClass) || (isEnumOrSet(typeClass) && !isTemporal(type.class));
  const args = choice.args.map((arg, i) => (isResultBranch(choice, i) ? convert(castOperand(arg, isOwn) ?? arg) : arg));
  return callOf(choice.name, args, withNullable(type, choice.type.nullable || isTemporal(type.class)));
}

function isHex(expression: Expression): boolean {
  return expression.kind === 'constant' && expression.isHexLiteral === true && expression.isBitLiteral !== true;
}

export function castToText(expression: Expression, collation: Collation): Expression {
  const { type } = expression;
  const wanted = collation.charset === 'binary' ? 'bytes' : 'string';
  if (type.class === wanted && (wanted === 'bytes' || type.collation.charset === collation.charset)) return expression;
  return castNode(expression, stringType(wanted === 'bytes' ? byteLength(type) : textLength(type), collation));
}

/** Gives a string another collation, because a comparison's collation may differ from that of its operand. */
export function convertToCollation(expression: Expression, collation: Collation): Expression {
  const { type } = expression;
  if (type.class !== 'string' || type.collation === collation) return expression;
  return castNode(expression, { ...type, collation });
}

/** Casts a JSON document to its text form. */
export function castJsonToText(expression: Expression): Expression {
  return { ...castNode(expression, stringType(textLength(expression.type), jsonCollation)), coercibility: 2 };
}

function isConstant(expression: Expression): boolean {
  return expression.kind === 'constant' || (expression.kind === 'call' && expression.args.every(isConstant));
}

/** Returns the fractional seconds precision that a value has when it is converted to a temporal type. */
export function fractionalSecondsPrecision(expression: Expression): number {
  const { type } = expression;
  const value = expression.kind === 'constant' ? expression.value : undefined;
  const text = value instanceof Uint8Array ? binaryStringOf(value) : value;
  if (typeof text === 'string') {
    if (!/^\s*-?\d/.test(text)) return 6;
    // The periods in 2020.02.03 start no fraction.
    const date = /^\s*\d{4}\./.test(text) ? parseDateTime(text, LENIENT_DATES) : undefined;
    if (date?.value.hasZeroPart === false) return date.fsp;
    return Math.min(/\.(\d+)/.exec(text)?.[1]?.length ?? 0, 6);
  }
  if (expression.kind === 'call' && type.class === 'string' && expression.args.every(isConstant)) {
    if (isDateAddOrSub(expression)) return dateAddPrecision(expression);
    const digits = maxOf(expression.args.map(fractionalSecondsPrecision));
    return digits > 0 && isTimeAddOrSub(expression) ? 6 : digits;
  }
  switch (type.class) {
    case 'datetime':
    case 'time':
      return type.scale;
    case 'int':
    case 'null':
      return 0;
    case 'decimal':
      return Math.min(type.scale, 6);
    default:
      return 6;
  }
}

/** DATE_ADD of a string shows six fraction digits or none. */
function dateAddPrecision({ args }: CallExpression): number {
  const [date, amount, unit] = args as [Expression, Expression, Expression];
  const name = constantText(unit);
  const hasFraction =
    name.endsWith('microsecond') ||
    (name === 'second' && amount.type.scale > 0) ||
    fractionalSecondsPrecision(date) > 0;
  return hasFraction ? 6 : 0;
}

/**
 * Returns the fractional seconds precision of a value that is read as a number of seconds. Strings always have six
 * digits.
 */
export function numericSecondsPrecision(expression: Expression): number {
  const { class: typeClass, scale } = expression.type;
  if (typeClass === 'real') return Math.min(scale, 6);
  return typeClass === 'string' || typeClass === 'bytes' ? 6 : fractionalSecondsPrecision(expression);
}

/** Returns a DECIMAL type wide enough for the values of `type`. */
function decimalTypeFor(type: FieldType): FieldType {
  if (type.class === 'real' || type.class === 'string' || type.class === 'bytes' || type.class === 'json') {
    return decimalType(65, 30);
  }
  const { integer, scale } = precisionOf(type);
  return decimalType(integer + scale, scale, type.unsigned);
}
