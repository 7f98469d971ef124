/**
 * The type that an operator or function derives for a placeholder (MySQL manual, "PREPARE Statement"). Functions that
 * convert an argument to one fixed type are not listed, because their definitions show it.
 */

import {
  commonNonStringType,
  type Expression,
  type FieldType,
  fieldTypes,
  isNumeric,
  isTemporal,
} from '../../../engine/index.ts';
import { PARAMETER_TYPES } from '../../statement/string-parameters.ts';

/** Arguments of a function that have a common type. */
export interface OperandGroup {
  readonly has: (position: number, count: number) => boolean;
  /** The operands are numbers, whatever their neighbors are. */
  readonly isArithmetic?: boolean;
  /** The result has the operands' type. If all of them are placeholders, the context of the call decides it. */
  readonly isResult?: boolean;
  /** The function returns one of the operands without comparing them. */
  readonly isBranch?: boolean;
  /** The type if all operands are placeholders, and the call has no context. */
  readonly otherwise?: FieldType;
}

function byName<T>(byNames: Readonly<Record<string, T>>): ReadonlyMap<string, T> {
  return new Map(Object.entries(byNames).flatMap(([names, entry]) => names.split(',').map((name) => [name, entry])));
}

const BRANCHES = { isResult: true, isBranch: true };
const all = (): boolean => true;
const first = (position: number): boolean => position === 0;

export const OPERAND_GROUPS = byName<readonly OperandGroup[]>({
  '=,<=>,<>,<,<=,>,>=,between,in,field,interval': [{ has: all }],
  'nullif,greatest,least': [{ has: all, isResult: true }],
  'ifnull,coalesce': [{ has: all, ...BRANCHES }],
  if: [{ has: (i) => i > 0, ...BRANCHES }],
  case: [{ has: (i, count) => i % 2 === 1 || i === count - 1, ...BRANCHES }],
  'simple case': [
    { has: (i, count) => i === 0 || (i % 2 === 1 && i < count - 1) },
    { has: (i, count) => i > 0 && (i % 2 === 0 || i === count - 1), ...BRANCHES },
  ],
  'lag,lead': [{ has: (i) => i !== 1 }],
  '+,-,*,/,%,mod,unary -,abs,ceil,ceiling,floor': [
    { has: all, isArithmetic: true, isResult: true, otherwise: PARAMETER_TYPES.double },
  ],
  div: [{ has: all, isArithmetic: true, otherwise: PARAMETER_TYPES.signed }],
  'round,truncate,format,from_unixtime,sec_to_time': [{ has: first, otherwise: PARAMETER_TYPES.decimal }],
});

/** The context of a value that is read as a string. */
export const STRING_CONTEXT: FieldType = fieldTypes.longtext();

/** Returns the type that a group has without its placeholders. Results have the common type of all of them. */
export function neighborType({ isResult }: OperandGroup, typed: readonly Expression[]): FieldType | undefined {
  if (typed.length < 2 || isResult !== true) return typed[0]?.type;
  return commonNonStringType(typed.map(({ type }) => type)) ?? STRING_CONTEXT;
}

/** Returns the widest type of the same class, because a parameter may be any value of that class. */
export function widestTypeOf(type: FieldType): FieldType | undefined {
  switch (type.class) {
    case 'int':
      if (type.name === 'bit' || type.name === 'year') return type;
      return type.unsigned ? PARAMETER_TYPES.unsigned : PARAMETER_TYPES.signed;
    case 'decimal':
      return PARAMETER_TYPES.decimal;
    case 'real':
      return PARAMETER_TYPES.double;
    case 'datetime':
      return type.name === 'date' ? PARAMETER_TYPES.date : PARAMETER_TYPES.datetime;
    case 'time':
      return PARAMETER_TYPES.time;
    case 'bytes':
      return type.vector === undefined ? fieldTypes.longblob() : undefined;
    case 'json':
      return PARAMETER_TYPES.json;
    default:
      return undefined;
  }
}

/** Returns the type of the placeholders in `group` that stand beside a value of the type `neighbor`. */
export function operandType({ isArithmetic, isResult }: OperandGroup, neighbor: FieldType): FieldType | undefined {
  if (isArithmetic === true && !isNumeric(neighbor.class) && !isTemporal(neighbor.class)) return PARAMETER_TYPES.double;
  // A comparison has rules of its own for the strings beside YEAR and BIT.
  const isComputed = isArithmetic === true || isResult === true;
  if (isComputed && (neighbor.name === 'year' || neighbor.name === 'bit')) return PARAMETER_TYPES.signed;
  return widestTypeOf(neighbor);
}

const { date, datetime, time } = PARAMETER_TYPES;

/** The functions that accept several temporal types, with the type of a placeholder in each position. */
const TEMPORAL_ARGUMENTS = byName<readonly (FieldType | undefined)[]>({
  'date_add,date_sub,adddate,subdate': [datetime],
  timestampadd: [undefined, undefined, datetime],
  'addtime,subtime,timediff': [time, time],
  timestamp: [datetime, time],
  date: [date],
  time: [time],
});
const DATE_INTERVAL_UNITS = /^(day|week|month|quarter|year|year_month)$/;

/** A placeholder to which days are added is a date. */
export function temporalArgumentTypes(
  name: string,
  args: readonly Expression[],
): readonly (FieldType | undefined)[] | undefined {
  const types = TEMPORAL_ARGUMENTS.get(name);
  if (types === undefined || name === 'timestamp') return types;
  const addsDays =
    name === 'adddate' ||
    name === 'subdate' ||
    args.some((arg) => arg.kind === 'constant' && DATE_INTERVAL_UNITS.test(String(arg.value)));
  return addsDays ? types.map((type) => (type === datetime ? date : type)) : types;
}
