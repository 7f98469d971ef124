/**
 * Decides what may be evaluated speculatively, which means for rows that the query would not have evaluated it for. That
 * is safe if no value of a column can make it raise an error or a warning.
 */

import {
  type AggregateDescriptor,
  type CallExpression,
  type Expression,
  type FieldType,
  type JsonTablePathClause,
  localTimeOperand,
} from '../../../engine/index.ts';
import { COMPARISON_OPERATORS, isExecutionConstant, readsFallibleParameter } from './expressions.ts';
import type { LogicalPlan } from './logical-plan.ts';
import { expressionsOf, nodesOf } from './plan-walk.ts';

/**
 * The functions that cannot warn or fail if their arguments do not. The row engine does not mark them as quiet, because
 * they are too slow to evaluate for rows that do not need them.
 */
export const INFALLIBLE_FUNCTIONS: ReadonlySet<string> = new Set([
  ...['year', 'quarter', 'month', 'day', 'dayofmonth', 'dayofweek', 'weekday', 'dayofyear', 'week', 'yearweek'],
  ...['hour', 'minute', 'second', 'extract', 'to_days', 'to_seconds', 'datediff', 'timestampdiff', 'date_format'],
  ...['unix_timestamp', 'from_unixtime', 'convert_tz', 'json_unquote', 'md5', 'sha1', 'crc32'],
  ...['lower', 'upper', 'left', 'right', 'substring', 'substring_index', 'reverse', 'trim', 'ltrim', 'rtrim'],
  ...['length', 'char_length', 'locate', 'instr'],
]);
/** An operand of another type is wrapped in a cast, which is judged separately. */
const INFALLIBLE_OPERATORS: ReadonlySet<string> = new Set([
  ...COMPARISON_OPERATORS,
  ...['and', 'or', 'xor', 'not', 'in', 'is null', 'is not null', 'is true', 'is not true', 'is false', 'is not false'],
  ...['row in', 'like', 'if', 'case', 'ifnull', 'coalesce', 'nullif', 'greatest', 'least'],
]);
/** These accept every JSON document, as long as their paths are constant. */
const JSON_FUNCTIONS: ReadonlySet<string> = new Set(['json_extract', 'json_length', 'json_type']);

const MAX_DECIMAL_DIGITS = 65;
/** A string of this many characters fits into the smallest max_allowed_packet. */
const MAX_SHORT_STRING_LENGTH = 256;
const SMALL_INTEGERS: ReadonlySet<string> = new Set(['tinyint', 'smallint', 'mediumint', 'int']);

export function isSafeToSpeculate(expression: Expression): boolean {
  if (isExecutionConstant(expression)) return !readsFallibleParameter(expression);
  return expression.kind !== 'call' || (callCannotFail(expression) && expression.args.every(isSafeToSpeculate));
}

function callCannotFail(call: CallExpression): boolean {
  const { name, type, args } = call;
  const [first, ...others] = args;
  if (INFALLIBLE_OPERATORS.has(name) || INFALLIBLE_FUNCTIONS.has(name)) return true;
  if (first === undefined) return false;
  if (JSON_FUNCTIONS.has(name)) return first.type.class === 'json' && others.every(isExecutionConstant);
  switch (name) {
    case 'cast':
    case 'to decimal':
      return localTimeOperand(call) !== undefined || isWidening(first.type, type);
    case 'date':
      return first.kind === 'column' && first.type.name === 'timestamp';
    case '+':
    case '-':
    case '*':
      return type.class === 'decimal' ? type.length < MAX_DECIMAL_DIGITS : args.every(isSmallSignedInteger);
    case 'concat':
    case 'concat_ws':
      return type.length <= MAX_SHORT_STRING_LENGTH;
    default:
      return false;
  }
}

function isSmallSignedInteger({ kind, type }: Expression): boolean {
  return kind === 'column' && SMALL_INTEGERS.has(type.name) && !type.unsigned;
}

function isWidening(from: FieldType, to: FieldType): boolean {
  if (to.class === 'string') return from.class !== 'bytes' && from.name !== 'bit';
  return (from.class === 'int' || from.class === 'decimal') && (to.class === 'decimal' || to.name === 'double');
}

/** The aggregates that collect all values of a group into their result. */
export const COLLECTING_AGGREGATES = ['group_concat', 'json_arrayagg', 'json_objectagg', 'st_collect'];

/** GROUP_CONCAT warns when it truncates, and the others reject some values or build results of any size. */
function isSafeAggregate({ name, type }: Pick<AggregateDescriptor, 'name' | 'type'>): boolean {
  return !COLLECTING_AGGREGATES.includes(name) && !(name.startsWith('bit_') && type.class === 'bytes');
}

/** Judges the top operator of a plan, without its inputs. */
export function isSafeOperator(plan: LogicalPlan): boolean {
  if (!expressionsOf(plan).every(isSafeToSpeculate)) return false;
  switch (plan.kind) {
    case 'aggregation':
      return plan.aggregates.every(({ descriptor }) => isSafeAggregate(descriptor));
    case 'window':
      return plan.calls.every(({ descriptor }) => isSafeAggregate(descriptor));
    case 'apply':
      return plan.mode.kind !== 'scalar' && plan.mode.kind !== 'in-place';
    case 'json-table':
      return plan.document.type.class === 'json' && returnsNullOnError(plan.part);
    default:
      return plan.kind !== 'max-one-row' && plan.kind !== 'stored-call' && plan.kind !== 'recursive-cte';
  }
}

export function isSafePlan(plan: LogicalPlan): boolean {
  return [...nodesOf(plan)].every(isSafeOperator);
}

/** Rounding a DECIMAL or dropping the time of a DATE is no error, but leaves a note. */
function returnsNullOnError({ columns, nested }: JsonTablePathClause): boolean {
  const members = columns.flatMap((column) => (column.kind === 'ordinality' ? [] : [column.member]));
  return (
    members.every(({ onEmpty, onError }) => onEmpty.kind === 'null' && onError.kind === 'null') &&
    members.every(({ type }) => type.class !== 'decimal' && type.name !== 'date') &&
    nested.every(returnsNullOnError)
  );
}
