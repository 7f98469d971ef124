/**
 * What PREPARE tells of the types of `?` markers: drivers take signedness and class of their parameters from there. A
 * marker has the type of what it is compared or computed with, or of the column it is for; its first use counts. Values
 * keep the types they are bound with.
 */

import { asNullable, type Expression, type FieldType, fieldTypes, resolveCast } from '../../engine/index.ts';
import type { BindContext } from './bind-context.ts';

const COMPARISONS: ReadonlySet<string> = new Set(
  '= <=> <> < <= > >= between in like if ifnull coalesce nullif greatest least'.split(' '),
);
const ARITHMETIC: ReadonlySet<string> = new Set(['+', '-', '*', '/', '%', 'div', 'mod']);

const SIGNED_DIGITS = 21;
const DOUBLE: FieldType = { ...fieldTypes.double(), length: 23 };

/** Every integer, whatever its size. */
function integer(unsigned: boolean): FieldType {
  return fieldTypes.bigint({ unsigned, length: SIGNED_DIGITS });
}

/** The widest type of the class: a parameter may be any value that fits there. */
function widest(type: FieldType): FieldType | undefined {
  switch (type.class) {
    case 'int':
      return type.name === 'bit' || type.name === 'year' ? type : integer(type.unsigned);
    case 'decimal':
      return fieldTypes.decimal(65, 30);
    case 'real':
      return DOUBLE;
    case 'datetime':
      return type.name === 'date' ? type : fieldTypes.datetime(6);
    case 'time':
      return fieldTypes.time(6);
    case 'bytes':
      return fieldTypes.longblob();
    case 'json':
      return type;
    default:
      return undefined;
  }
}

function isNumber({ class: kind }: FieldType): boolean {
  return kind === 'int' || kind === 'decimal' || kind === 'real';
}

function isMarker(expression: Expression): boolean {
  return expression.kind === 'parameter' && expression.origin === 'marker';
}

function describe(context: BindContext, expression: Expression, type: FieldType | undefined): void {
  if (expression.kind !== 'parameter' || !isMarker(expression) || type === undefined) return;
  context.environment.describeMarker?.(expression.index, asNullable(type));
}

/** The arguments of a call. */
export function describeOperands(context: BindContext, name: string, args: readonly Expression[]): void {
  const isArithmetic = ARITHMETIC.has(name);
  if (!isArithmetic && !COMPARISONS.has(name)) return;
  const known = args.find((arg) => !isMarker(arg))?.type;
  const isReal = isArithmetic && (known === undefined || !isNumber(known));
  const type = isReal ? DOUBLE : known && widest(known);
  for (const arg of args) describe(context, arg, type);
}

/** Functions of dates and times that take a marker for one, whatever is bound to it: the types of their arguments. */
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
const DAYS = /^(day|week|month|quarter|year|year_month)$/;

/** The arguments as the function takes them. */
export function temporalOperands(name: string, args: readonly Expression[]): readonly Expression[] {
  const types = TEMPORAL_ARGUMENTS[name];
  if (types === undefined || !args.some(isMarker)) return args;
  const addsDays = args.some((arg) => arg.kind === 'constant' && DAYS.test(String(arg.value)));
  return args.map((arg, i) => {
    const type = types[i];
    if (type === undefined || !isMarker(arg)) return arg;
    // A date and some days are a date, also where it came as text.
    const mayBeDate =
      type.class === 'datetime' && addsDays && (arg.type.class === 'string' || arg.type.name === 'date');
    return mayBeDate ? arg : resolveCast(arg, type);
  });
}

/** Hands `value` on, which a column of `type` is to take. */
export function valueFor(context: BindContext, type: FieldType | undefined, value: Expression): Expression {
  if (value.kind === 'parameter' && context.environment.describeMarker !== undefined)
    describe(context, value, type && widest(type));
  return value;
}

/** Hands a number of rows on. */
export function countOfRows(context: BindContext, value: Expression): Expression {
  describe(context, value, integer(true));
  return value;
}
