/**
 * The comparison operators: = <=> <> < <= > >=, BETWEEN and IN. `comparable` chooses the common type of the operands
 * (MySQL manual, "Type Conversion in Expression Evaluation") and inserts the casts, so each operator compares values of
 * one class.
 */

import { sqlErrors } from '../../errors/sql-errors.ts';
import {
  ANY_DATES,
  type DateRules,
  dateTimeFromNumber,
  lenientDatesIn,
  parseDateTime,
} from '../../types/date-time-parse.ts';
import type { Datum } from '../../types/datum.ts';
import { Decimal } from '../../types/decimal.ts';
import type { FieldType, TypeClass } from '../../types/field-type.ts';
import { parseTime, timeFromNumber } from '../../types/time-value.ts';
import { fixedDecimalOperands } from '../cast/fixed-decimals.ts';
import { castNode, castTo, convertToCollation } from '../cast/implicit-cast.ts';
import { castComparedText } from '../cast/lossless-cast.ts';
import {
  castBoundDate,
  castForDateComparison,
  castForIntegerComparison,
  castForTimeComparison,
  castForYearComparison,
  castLiteralToDate,
  castNumberToDate,
  castNumberToTime,
  castToExactNumber,
  exceedsDoublePrecision,
  isBigintBesideDouble,
  isConvertibleOperand,
  isPlaceholder,
  isRuntimeConstant,
  isVariable,
  reportingInvalidTime,
  yearAsDate,
} from '../cast/operand-cast.ts';
import { unifyTimestampOperands } from '../cast/timestamp-comparison.ts';
import { checkDecimalOperands, checkTemporalOperands, checkTimeBounds } from '../cast/unsuitable-operand.ts';
import { castToVector, isVector } from '../cast/vector-cast.ts';
import { aggregateCollations } from '../collation-aggregation.ts';
import { COMPARISONS, comparatorOf } from '../compare.ts';
import { type CompiledNode, nodeFromRowFunction, vectorizeBinary } from '../compiled-node.ts';
import type { FunctionDefinition, ResolveOptions } from '../definition.ts';
import { type CallExpression, type ConstantExpression, callOf, type Expression, isAnyNullable } from '../expression.ts';
import { IMMUTABLE } from '../function-traits.ts';
import { bigintType, binaryCollation, booleanType, datetimeType, timeType, withNullable } from '../result-types.ts';
import { commonNumericClass, isTemporalAddOrSub, numericClassOf } from './arithmetic-types.ts';
import { compileIn } from './in-list.ts';
import { isNumeric, isTemporal, isTextual } from './type-groups.ts';

export type ComparisonOperator = (typeof COMPARISONS)[number];

const EQUALITY_OPERATORS: ReadonlySet<string> = new Set(['=', '<=>', '<>', ' IN ']);

/** The common representation in which operands are compared. */
type ComparisonType = 'int' | 'real' | 'decimal' | 'text' | 'datetime' | 'time' | 'year' | 'json';

/** If `required` is given, a literal that is compared with a date must follow these rules. */
function comparisonTypeOf(left: Expression, right: Expression, required?: DateRules): ComparisonType {
  const a = left.type.class;
  const b = right.type.class;
  if (a === 'null') return b === 'null' ? 'int' : comparisonTypeOf(right, right, required);
  if (b === 'null') return comparisonTypeOf(left, left, required);
  if (a === 'json' || b === 'json')
    return isJsonLiteralAgainstBigint(left, right) || isJsonLiteralAgainstBigint(right, left) ? 'decimal' : 'json';
  if (isTemporal(a) || isTemporal(b)) {
    const meeting = temporalComparisonType(left, right, required);
    if (meeting !== undefined) return meeting;
  }
  if (isTextual(a) && isTextual(b)) return 'text';
  if (
    isNumberString(left)
      ? exceedsDoublePrecision(right, left)
      : isNumberString(right) && exceedsDoublePrecision(left, right)
  )
    return 'decimal';
  if (isBigintBesideDouble(left, right) || isBigintBesideDouble(right, left)) return 'decimal';
  return commonNumericClass(comparisonClass(left), comparisonClass(right));
}

/** A JSON literal that is compared with a BIGINT column is read as a number, so that "5" equals 5. */
function isJsonLiteralAgainstBigint(json: Expression, beside: Expression): boolean {
  const isColumn = beside.kind === 'column' && beside.type.name === 'bigint' && beside.isStored === true;
  return isColumn && json.type.class === 'json' && hasOnlyLiterals(json);
}

function hasOnlyLiterals(expression: Expression): boolean {
  if (expression.kind === 'call') return expression.args.length > 0 && expression.args.every(hasOnlyLiterals);
  if (expression.kind === 'constant') return !isVariable(expression);
  return expression.kind === 'parameter' && expression.origin === undefined;
}

/**
 * Returns true for a string that would be parsed as a number. ENUM, SET and hex literals have their own numeric values.
 */
function isNumberString(expression: Expression): boolean {
  const { class: typeClass } = expression.type;
  return (
    (typeClass === 'string' || typeClass === 'bytes') &&
    numericClassOf(expression) === 'real' &&
    !isTemporalAddOrSub(expression)
  );
}

function comparisonClass(expression: Expression) {
  const { class: typeClass } = expression.type;
  return typeClass === 'enum' || typeClass === 'set' ? 'int' : numericClassOf(expression);
}

/** The result of MIN or MAX over a YEAR column does not count, because it is a plain number. */
function isYearColumn(expression: Expression): boolean {
  return (
    (expression.kind === 'column' || isVariable(expression)) &&
    expression.type.name === 'year' &&
    expression.type.zerofill
  );
}

function isTimeColumn(expression: Expression): boolean {
  return (expression.kind === 'column' || isVariable(expression)) && expression.type.class === 'time';
}

function temporalComparisonType(left: Expression, right: Expression, required?: DateRules): ComparisonType | undefined {
  const a = left.type.class;
  const b = right.type.class;
  if (isTemporal(a) && isTemporal(b)) {
    if (a === b) return a === 'time' ? 'time' : 'datetime';
    const [time, date] = a === 'time' ? [left, right] : [right, left];
    return time.kind === 'column' && isConvertibleOperand(date) ? 'time' : 'datetime';
  }
  const [temporal, other] = isTemporal(a) ? [left, right] : [right, left];
  const meeting = temporal.type.class as 'datetime' | 'time';
  // A string is read as a time only if it is compared with a column.
  if (meeting === 'time' && temporal.kind !== 'column' && isTextual(other.type.class)) return 'text';
  if (isVariable(other)) return !isTextual(other.type.class) ? undefined : meeting === 'datetime' ? meeting : 'text';
  if (temporal.kind === 'constant' && isNumeric(other.type.class)) return undefined;
  if (other.kind === 'constant') return constantComparisonType(temporal.type, meeting, other, required);
  if (isTextual(other.type.class)) return meeting === 'datetime' || isRuntimeConstant(other) ? meeting : 'text';
  return other.kind === 'parameter' ? meeting : undefined;
}

/**
 * A literal that is compared with a temporal value is converted to that type. An invalid string raises error 1525
 * against a date, and compares as a string against a time. An invalid number compares as a number.
 */
function constantComparisonType(
  type: FieldType,
  meeting: 'datetime' | 'time',
  { value }: ConstantExpression,
  required?: DateRules,
): ComparisonType | undefined {
  if (value === null) return meeting;
  if (typeof value === 'string') {
    if (meeting === 'time') return parseTime(value)?.truncated === false ? meeting : 'text';
    if (required === undefined || parseDateTime(value, required) !== undefined) return meeting;
    throw sqlErrors.wrongValue(type.name.toUpperCase(), value);
  }
  if (value instanceof Uint8Array) return meeting === 'time' ? 'text' : meeting;
  const number = value instanceof Decimal ? value.toNumber() : Number(value);
  if (meeting === 'time') return timeFromNumber(number)?.outOfRange === false ? meeting : undefined;
  return number !== 0 && dateTimeFromNumber(Math.trunc(number), ANY_DATES) !== undefined ? meeting : undefined;
}

interface ComparisonContext {
  readonly meeting: Exclude<ComparisonType, 'text'>;
  /** Whether a literal that is compared with a date must be a valid date. */
  readonly strict: boolean;
  readonly date: FieldType | undefined;
  readonly options: ResolveOptions;
}

/** Casts one side of a comparison. */
function castOperand(
  expression: Expression,
  { meeting, strict, date = datetimeType(6), options }: ComparisonContext,
): Expression {
  const { type } = expression;
  const textual = isTextual(type.class);
  switch (meeting) {
    case 'year':
      return isYearColumn(expression) ? expression : castForYearComparison(expression);
    case 'decimal':
      if (type.class === 'real') return castForIntegerComparison(expression);
      return isNumberString(expression)
        ? castToExactNumber(expression)
        : castTo(expression, 'decimal', binaryCollation);
    case 'datetime':
      if (type.class === 'datetime') return expression;
      if (isNumeric(type.class)) return castNumberToDate(expression, date);
      if (!textual) return castNode(expression, datetimeType(6));
      if (isPlaceholder(expression)) return castBoundDate(expression, datetimeType(6), 'value');
      // An invalid date in data is no mistake in the statement.
      return strict && isConvertibleOperand(expression)
        ? castLiteralToDate(expression, date)
        : castForDateComparison(expression, date, options);
    case 'time':
      if (type.class === 'time') return expression;
      if (isNumeric(type.class)) return castNumberToTime(expression);
      return textual ? castForTimeComparison(expression) : castNode(expression, timeType(6));
    default: {
      // A bit literal with all bits set is negative only in arithmetic.
      const isBits = meeting === 'int' && expression.kind === 'constant' && expression.isBitLiteral;
      return isBits ? castNode(expression, bigintType(true)) : castTo(expression, meeting, binaryCollation);
    }
  }
}

/** Casts the two operands of a comparison to a common type class. */
function castToComparableTypes(
  args: readonly [Expression, Expression],
  operation: string,
  options: ResolveOptions,
  strict: boolean,
): Expression[] {
  const [left, right] = args;
  const besideYear =
    (isYearColumn(left) && isConvertibleToYear(right)) || (isYearColumn(right) && isConvertibleToYear(left));
  if (!besideYear && args.some(isYearColumn) && args.some(({ type }) => type.class === 'datetime')) {
    const dates = args.map((arg) => (isYearColumn(arg) ? yearAsDate(arg) : arg));
    return castOperandsTo('datetime', dates, operation, options, strict);
  }
  const required = strict ? lenientDatesIn(options.sqlMode) : undefined;
  const meeting = besideYear ? 'year' : comparisonTypeOf(left, right, required);
  return castOperandsTo(meeting, args, operation, options, strict);
}

function isConvertibleToYear(expression: Expression): boolean {
  const { class: typeClass } = expression.type;
  if (isPlaceholder(expression)) return typeClass === 'datetime';
  return isConvertibleOperand(expression) && !['json', 'null', 'time'].includes(typeClass);
}

/**
 * Like `comparable` for the operands of BETWEEN and IN, where a string compared with a date need not be a valid date.
 */
function castListOperands(args: readonly Expression[], operation: string, options: ResolveOptions): Expression[] {
  return castOperandsTo(commonComparisonType(args, operation), args, operation, options, false);
}

function castOperandsTo(
  meeting: ComparisonType,
  args: readonly Expression[],
  operation: string,
  options: ResolveOptions,
  strict: boolean,
): Expression[] {
  if (args.some(isVector)) return args.map(castToVector);
  if (meeting === 'text') {
    const { collation } = aggregateCollations(args, operation, options, true);
    const texts = args.some(isTimeColumn) ? args.map(reportingInvalidTime) : args;
    return texts.map((arg) => convertToCollation(castComparedText(arg, collation, options), collation));
  }
  const date = args.find((arg) => arg.type.class === 'datetime')?.type;
  const encounter: ComparisonContext = { meeting, strict, date, options };
  const fixed = meeting === 'real' ? fixedDecimalOperands(args, operation, strict) : undefined;
  if (fixed !== undefined) return fixed;
  const met = args.map((arg) => castOperand(arg, encounter));
  const dependsOnZone = meeting === 'datetime' && options.hasFixedTimeZone !== true;
  return dependsOnZone ? unifyTimestampOperands(met, EQUALITY_OPERATORS.has(operation)) : met;
}

function commonComparisonType(args: readonly Expression[], operation: string): ComparisonType {
  const [first, rest] = [args[0]!, args.slice(1)];
  if (operation === 'between' && isYearColumn(first) && rest.every(isConvertibleToYear)) return 'year';
  const classes: TypeClass[] = [];
  for (const { type } of args) if (!classes.includes(type.class)) classes.push(type.class);
  if (operation === 'between' && classes.includes('json') && classes.some(isNumeric)) return 'real';
  // Two numbers that are no dates must not become equal because the third operand is a date.
  if (operation === 'between' && isNumeric(first.type.class) && classes.some(isTemporal)) {
    if (rest.some(({ type }) => isNumeric(type.class))) return 'real';
  }
  const isList = operation === ' IN ' && rest.length > 1;
  if (isList && classes.includes('json')) return 'json';
  if (classes.includes('datetime') && classes.every((one) => one === 'null' || isTemporal(one) || isTextual(one))) {
    return 'datetime';
  }
  if (
    operation === ' IN ' &&
    classes.includes('time') &&
    classes.every((one) => one === 'null' || one === 'time' || isTextual(one))
  ) {
    return 'time';
  }
  let result: ComparisonType | undefined;
  for (const other of rest) {
    const meeting = isList ? itemComparisonType(first, other) : comparisonTypeOf(first, other);
    result = result === undefined || result === meeting ? meeting : widerComparisonType(result, meeting);
  }
  return result ?? comparisonTypeOf(first, first);
}

/** Returns the type in which IN compares its value with one item of the list. */
function itemComparisonType(value: Expression, item: Expression): ComparisonType {
  const hasTemporal = isTemporal(value.type.class) || isTemporal(item.type.class);
  return hasTemporal ? commonComparisonType([value, item], ' IN ') : comparisonTypeOf(value, item);
}

function widerComparisonType(left: ComparisonType, right: ComparisonType): ComparisonType {
  if (left === 'json' || right === 'json') return 'json';
  if (left === 'text' || right === 'text') return left === 'time' || right === 'time' ? 'text' : 'real';
  if (left === 'real' || right === 'real') return 'real';
  if (left === 'datetime' || right === 'datetime') return 'datetime';
  return left === 'decimal' || right === 'decimal' ? 'decimal' : left;
}

/** The result of each operator for less, equal and greater. */
const RESULTS_BY_ORDERING: Readonly<Record<Exclude<ComparisonOperator, '<=>'>, readonly [0 | 1, 0 | 1, 0 | 1]>> = {
  '=': [0, 1, 0],
  '<>': [1, 0, 1],
  '<': [1, 0, 0],
  '<=': [1, 1, 0],
  '>': [0, 0, 1],
  '>=': [0, 1, 1],
};

function defineComparison(name: ComparisonOperator): FunctionDefinition {
  return {
    name,
    minArgs: 2,
    maxArgs: 2,
    traits: IMMUTABLE,
    resolve: (args, options) => compareExpressions(name, args[0]!, args[1]!, options),
    compile: (call, args) =>
      name === '<=>' ? compileNullSafe(call, args[0]!, args[1]!) : compileComparison(name, call, args[0]!, args[1]!),
  };
}

/**
 * Binds the comparison of two scalar expressions. With `strict`, a literal compared with a date must be a valid date.
 */
export function compareExpressions(
  name: ComparisonOperator,
  left: Expression,
  right: Expression,
  options: ResolveOptions,
  strict = true,
): Expression {
  if (strict) {
    checkTemporalOperands([left, right], options);
    checkDecimalOperands([left, right], options);
  }
  const args = castToComparableTypes([left, right], name, options, strict);
  const nullable = name !== '<=>' && (left.type.nullable || right.type.nullable);
  return callOf(name, args, withNullable(booleanType(), nullable));
}

function isNumberLike(call: CallExpression): boolean {
  const { class: typeClass } = call.args[0]!.type;
  return typeClass === 'int' || typeClass === 'real' || typeClass === 'time';
}

function compileComparison(
  name: Exclude<ComparisonOperator, '<=>'>,
  call: CallExpression,
  a: CompiledNode,
  b: CompiledNode,
): CompiledNode {
  const [less, equal, greater] = RESULTS_BY_ORDERING[name];
  const traits = { type: call.type, pure: true, quiet: true };
  if (isNumberLike(call))
    return vectorizeBinary(traits, a, b, (_context, x: number, y: number) => (x < y ? less : x > y ? greater : equal));
  const compare = comparatorOf(call.args[0]!.type);
  return vectorizeBinary(traits, a, b, (_context, x: Datum, y: Datum) => {
    const order = compare(x, y);
    return order < 0 ? less : order > 0 ? greater : equal;
  });
}

function compileNullSafe(call: CallExpression, a: CompiledNode, b: CompiledNode): CompiledNode {
  const compare = comparatorOf(call.args[0]!.type);
  return nodeFromRowFunction({ type: call.type, pure: true, quiet: true }, [a, b], (row, context) => {
    const x = a.row(row, context);
    const y = b.row(row, context);
    if (x === null || y === null) return x === y ? 1 : 0;
    return compare(x, y) === 0 ? 1 : 0;
  });
}

function makeCallExpression(name: string, args: readonly Expression[]): Expression {
  return callOf(name, args, withNullable(booleanType(), isAnyNullable(args)));
}

/** `value BETWEEN low AND high`: two comparisons on one common representation of all three. */
const between: FunctionDefinition = {
  name: 'between',
  minArgs: 3,
  maxArgs: 3,
  traits: IMMUTABLE,
  resolve: (args, options) => {
    checkTemporalOperands(args, options);
    checkTimeBounds(args, options);
    const [value, low, high] = castListOperands(args, 'between', options) as [Expression, Expression, Expression];
    return makeCallExpression('and', [makeCallExpression('>=', [value, low]), makeCallExpression('<=', [value, high])]);
  },
  compile: () => {
    throw new Error('BETWEEN must be rewritten into comparisons before it is evaluated');
  },
};

/**
 * Checks, without inserting casts, that the value has the same comparison type with every item. This holds for most
 * long lists.
 */
function hasOneComparisonType(value: Expression, items: readonly Expression[]): boolean {
  const first = itemComparisonType(value, items[0]!);
  return items.every((item) => item.type.class === 'null' || itemComparisonType(value, item) === first);
}

/** `first IN (others …)`. */
const inList: FunctionDefinition = {
  name: 'in',
  minArgs: 2,
  maxArgs: Number.POSITIVE_INFINITY,
  traits: IMMUTABLE,
  resolve: (args, options) => {
    const [value, items] = [args[0]!, args.slice(1)];
    if (items.length === 1) return compareExpressions('=', value, items[0]!, options);
    if (isTemporal(value.type.class) && items.every(isRuntimeConstant)) checkTemporalOperands(args, options);
    const areAlike = args.every(({ type }) => isTextual(type.class)) || args.some(({ type }) => type.class === 'json');
    if (areAlike || hasOneComparisonType(value, items))
      return makeCallExpression('in', castListOperands(args, ' IN ', options));
    const pairs = items.map((item) => castListOperands([value, item], ' IN ', options));
    const classes = new Set(pairs.filter((_, i) => items[i]!.type.class !== 'null').map(([left]) => left!.type.class));
    if (classes.size > 1)
      return makeCallExpression(
        'or',
        pairs.map((pair) => makeCallExpression('=', pair)),
      );
    return makeCallExpression('in', castListOperands(args, ' IN ', options));
  },
  compile: compileIn,
};

/** Gives the traits of a `RowSet`, which only the binder creates. */
const rowIn: FunctionDefinition = {
  name: 'row in',
  minArgs: 0,
  maxArgs: Number.POSITIVE_INFINITY,
  traits: IMMUTABLE,
  resolve: () => {
    throw sqlErrors.spDoesNotExist('FUNCTION', 'row in');
  },
  compile: () => {
    throw new Error('a row set is compiled by compileRowSet');
  },
};

export const comparisonFunctions: readonly FunctionDefinition[] = [
  ...COMPARISONS.map(defineComparison),
  between,
  inList,
  rowIn,
];
