/**
 * Casts as expression nodes. All of them are calls of `cast`, whose result type says what to do (`cast.ts`); a value that
 * already has the wanted representation is left alone.
 */

import type { Collation } from '../../charset/collation.ts';
import type { FieldType, TypeClass } from '../../types/field-type.ts';
import { jsonCollation } from '../collation-aggregation.ts';
import type { ArgumentKind } from '../definition.ts';
import type { CallExpression, Expression } from '../expression.ts';
import { isDateSum, isTemporalSum, isTimeSum, precisionOf } from '../functions/arithmetic-types.ts';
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
import { binaryStringOf } from '../text/binary-string.ts';

/** A cast node without any check. */
export function castNode(expression: Expression, type: FieldType): CallExpression {
  return { kind: 'call', name: 'cast', args: [expression], type: withNullable(type, expression.type.nullable) };
}

/** Unlike CAST(… AS DECIMAL), keeps the digits that the value has. */
function toDecimalNode(expression: Expression, type: FieldType): Expression {
  return { kind: 'call', name: 'to decimal', args: [expression], type: withNullable(type, expression.type.nullable) };
}

/** The digits of a text that is a date or time. */
export function numberOfDate(expression: Expression): Expression {
  return { kind: 'call', name: 'number of date', args: [expression], type: withNullable(decimalType(20, 6), true) };
}

/** Prepares a value for being read as a date: a time that ADDTIME or SUBTIME returns as a string counts from today, like a TIME. */
export function withDateOfToday(expression: Expression): Expression {
  if (!isTimeSum(expression)) return expression;
  return { kind: 'call', name: 'with date of today', args: [expression], type: expression.type };
}

/** Unlike CAST(… AS JSON), makes a JSON string of a text. */
function toJsonNode(expression: Expression): Expression {
  return {
    kind: 'call',
    name: 'to json',
    args: [expression],
    type: withNullable(jsonType(), expression.type.nullable),
  };
}

/** Brings an argument into the representation that a function wants. `collation` is that of `text` results. */
export function castTo(expression: Expression, kind: ArgumentKind, collation: Collation): Expression {
  const isNumber = kind === 'int' || kind === 'real' || kind === 'decimal';
  if (isNumber && expression.kind === 'call' && expression.name === 'date or text') {
    return castTo(expression.args[0] as Expression, kind, collation);
  }
  if (isNumber && isTemporalSum(expression)) return castTo(numberOfDate(expression), kind, collation);
  const chosen = TYPES_OF_CHOICES[kind];
  if (chosen !== undefined && (isChoiceOfDates(expression) || (isNumber && isChoiceOfMembers(expression)))) {
    const type = chosen(expression);
    return withAnswers(expression, type, (answer) => castNode(answer, type));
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
      return type.class === 'decimal' ? expression : toDecimalNode(expression, implicitDecimal(type));
    case 'text':
      return castToText(expression, collation);
    case 'bytes':
      return type.class === 'bytes' ? expression : castNode(expression, bytesType(byteLength(type)));
    case 'datetime':
      if (type.class === 'datetime') return expression;
      return castNode(withDateOfToday(expression), datetimeType(fractionOf(expression)));
    case 'time':
      if (type.class === 'time') return expression;
      if (isDateSum(expression))
        return castTo(castNode(expression, datetimeType(fractionOf(expression))), kind, collation);
      return castNode(expression, timeType(fractionOf(expression)));
    case 'json':
      return type.class === 'json' ? expression : toJsonNode(expression);
  }
}

/** Of the arguments of IF and CASE those that may be the answer. */
function isAnswer({ name, args }: CallExpression, index: number): boolean {
  return name === 'if' ? index > 0 : index % 2 === 1 || index === args.length - 1;
}

function hasMembers(typeClass: TypeClass): boolean {
  return typeClass === 'enum' || typeClass === 'set';
}

/** What became a text in a branch, if it is of such a class. */
function behind(branch: Expression, isOf: (typeClass: TypeClass) => boolean): Expression | undefined {
  const inner = branch.kind === 'call' && branch.name === 'cast' ? branch.args[0] : undefined;
  return inner !== undefined && isOf(inner.type.class) ? inner : undefined;
}

type Choice = CallExpression & { readonly name: 'if' | 'case' };

function isChoiceOf(call: Expression, isOf: (typeClass: TypeClass) => boolean): call is Choice {
  if (call.kind !== 'call' || call.type.class !== 'string') return false;
  const isChoice = call.name === 'if' || call.name === 'case';
  return isChoice && call.args.some((arg, i) => isAnswer(call, i) && behind(arg, isOf) !== undefined);
}

/** Where a number is wanted, an ENUM or SET in a branch gives its own. */
export function isChoiceOfMembers(call: Expression): call is Choice {
  return isChoiceOf(call, hasMembers);
}

/** IF and CASE with dates in some branches and texts in others: a text, but where no text is wanted each branch gives its own. */
export function isChoiceOfDates(call: Expression): call is Choice {
  return isChoiceOf(call, isTemporal);
}

const TYPES_OF_CHOICES: Partial<Record<ArgumentKind, (choice: Expression) => FieldType>> = {
  int: () => bigintType(),
  real: () => doubleType(),
  datetime: (choice) => datetimeType(fractionOf(choice)),
  time: (choice) => timeType(fractionOf(choice)),
};

/** The same choice among answers that `convert` has brought to `type`. */
export function withAnswers(
  choice: CallExpression,
  type: FieldType,
  convert: (answer: Expression) => Expression,
): Expression {
  const isOwn = (typeClass: TypeClass): boolean =>
    isTemporal(typeClass) || (hasMembers(typeClass) && !isTemporal(type.class));
  const args = choice.args.map((arg, i) => (isAnswer(choice, i) ? convert(behind(arg, isOwn) ?? arg) : arg));
  return {
    kind: 'call',
    name: choice.name,
    args,
    type: withNullable(type, choice.type.nullable || isTemporal(type.class)),
  };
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

/** A view of the same text with another order: a comparison's collation may differ from the operand's own. */
export function inCollation(expression: Expression, collation: Collation): Expression {
  const { type } = expression;
  if (type.class !== 'string' || type.collation === collation) return expression;
  return castNode(expression, { ...type, collation });
}

/** A JSON document as the text that it is written as. */
export function jsonText(expression: Expression): Expression {
  return { ...castNode(expression, stringType(textLength(expression.type), jsonCollation)), coercibility: 2 };
}

function isConstant(expression: Expression): boolean {
  return expression.kind === 'constant' || (expression.kind === 'call' && expression.args.every(isConstant));
}

/** Fraction digits that a value can bring into a temporal one. */
export function fractionOf(expression: Expression): number {
  const { type } = expression;
  const value = expression.kind === 'constant' ? expression.value : undefined;
  const text = value instanceof Uint8Array ? binaryStringOf(value) : value;
  if (typeof text === 'string') {
    if (!/^\s*-?\d/.test(text)) return 6;
    return Math.min(/\.(\d+)/.exec(text)?.[1]?.length ?? 0, 6);
  }
  if (expression.kind === 'call' && type.class === 'string' && expression.args.every(isConstant)) {
    return isDateSum(expression) ? fractionOfDateSum(expression) : Math.max(...expression.args.map(fractionOf));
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
function fractionOfDateSum({ args }: CallExpression): number {
  const [date, amount, unit] = args as [Expression, Expression, Expression];
  const name = unit.kind === 'constant' ? String(unit.value) : '';
  const hasFraction =
    name.endsWith('microsecond') || (name === 'second' && amount.type.scale > 0) || fractionOf(date) > 0;
  return hasFraction ? 6 : 0;
}

/** Fraction digits of seconds read as a number: texts always bring six. */
export function numericFractionOf(expression: Expression): number {
  const { class: typeClass } = expression.type;
  return typeClass === 'string' || typeClass === 'bytes' ? 6 : fractionOf(expression);
}

/** DECIMAL as wide as the value. */
function implicitDecimal(type: FieldType): FieldType {
  if (type.class === 'real' || type.class === 'string' || type.class === 'bytes' || type.class === 'json') {
    return decimalType(65, 30);
  }
  const { integer, scale } = precisionOf(type);
  return decimalType(integer + scale, scale, type.unsigned);
}
