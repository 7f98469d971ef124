/**
 * Infers the types of `?` placeholders for the PREPARE response, which client libraries use to choose how to send their
 * parameters. A placeholder gets the type of the other operand or of its target column. If it is used several times,
 * the first use decides. At execution, values keep the types that the client sends.
 */

import {
  asNullable,
  type Expression,
  type FieldType,
  fieldTypes,
  isNumeric,
  isPlaceholder,
  resolveCast,
} from '../../../engine/index.ts';
import type { BindContext } from './bind-context.ts';

const COMPARISONS: ReadonlySet<string> = new Set(
  '= <=> <> < <= > >= between in like if ifnull coalesce nullif greatest least'.split(' '),
);
const ARITHMETIC: ReadonlySet<string> = new Set(['+', '-', '*', '/', '%', 'div', 'mod']);

const INTEGER_DISPLAY_LENGTH = 21;
const DOUBLE: FieldType = { ...fieldTypes.double(), length: 23 };

/** Every integer type is reported as BIGINT. */
function integerParameterType(unsigned: boolean): FieldType {
  return fieldTypes.bigint({ unsigned, length: INTEGER_DISPLAY_LENGTH });
}

/** Returns the widest type of the same class, because a parameter may be any value of that class. */
function widestTypeOf(type: FieldType): FieldType | undefined {
  switch (type.class) {
    case 'int':
      return type.name === 'bit' || type.name === 'year' ? type : integerParameterType(type.unsigned);
    case 'decimal':
      return fieldTypes.decimal(65, 30);
    case 'real':
      return DOUBLE;
    case 'datetime':
      return type.name === 'date' ? type : fieldTypes.datetime(6);
    case 'time':
      return fieldTypes.time(6);
    case 'bytes':
      return type.vector === undefined ? fieldTypes.longblob() : undefined;
    case 'json':
      return type;
    default:
      return undefined;
  }
}

function inferPlaceholderType(context: BindContext, expression: Expression, type: FieldType | undefined): void {
  if (expression.kind !== 'parameter' || !isPlaceholder(expression) || type === undefined) return;
  context.environment.describePlaceholder?.(expression.index, asNullable(type));
}

/** Infers the types of placeholders among the arguments of a comparison or arithmetic operator. */
export function describeOperands(context: BindContext, name: string, args: readonly Expression[]): void {
  const isArithmetic = ARITHMETIC.has(name);
  if (!isArithmetic && !COMPARISONS.has(name)) return;
  const known = args.find((arg) => !isPlaceholder(arg))?.type;
  const isReal = isArithmetic && (known === undefined || !isNumeric(known.class));
  const type = isReal ? DOUBLE : known && widestTypeOf(known);
  for (const arg of args) inferPlaceholderType(context, arg, type);
}

/**
 * The argument types of the date and time functions that convert a placeholder to a temporal type, whatever value is
 * sent.
 */
const TEMPORAL_ARGUMENTS: Readonly<Record<string, readonly (FieldType | undefined)[]>> = {
  date_add: [fieldTypes.datetime(6)],
  date_sub: [fieldTypes.datetime(6)],
  timestampadd: [undefined, undefined, fieldTypes.datetime(6)],
  addtime: [fieldTypes.time(6), fieldTypes.time(6)],
  subtime: [fieldTypes.time(6), fieldTypes.time(6)],
  timediff: [fieldTypes.time(6), fieldTypes.time(6)],
  timestamp: [fieldTypes.datetime(6), fieldTypes.time(6)],
  time: [fieldTypes.time(6)],
};
const DATE_INTERVAL_UNITS = /^(day|week|month|quarter|year|year_month)$/;

/** Casts placeholder arguments to the temporal types that the function expects. */
export function castTemporalPlaceholders(name: string, args: readonly Expression[]): readonly Expression[] {
  const types = TEMPORAL_ARGUMENTS[name];
  if (types === undefined || !args.some(isPlaceholder)) return args;
  const addsDays = args.some((arg) => arg.kind === 'constant' && DATE_INTERVAL_UNITS.test(String(arg.value)));
  return args.map((arg, i) => {
    const type = types[i];
    if (type === undefined || !isPlaceholder(arg)) return arg;
    // A date plus a number of days is a date, even if it was sent as a string.
    const mayBeDate =
      type.class === 'datetime' && addsDays && (arg.type.class === 'string' || arg.type.name === 'date');
    return mayBeDate ? arg : resolveCast(arg, type);
  });
}

/** Returns `value`. If it is a placeholder, infers its type from the target column's `type`. */
export function inferTypeFromColumn(context: BindContext, type: FieldType | undefined, value: Expression): Expression {
  if (value.kind === 'parameter' && context.environment.describePlaceholder !== undefined)
    inferPlaceholderType(context, value, type && widestTypeOf(type));
  return value;
}

/** Returns the row count `value`. If it is a placeholder, infers an unsigned integer type. */
export function inferRowCountType(context: BindContext, value: Expression): Expression {
  inferPlaceholderType(context, value, integerParameterType(true));
  return value;
}
