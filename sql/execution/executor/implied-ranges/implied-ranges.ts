/**
 * Derives the ranges of a column from a condition on monotonic functions of it, such as `YEAR(at) = 2024`. Partitions and
 * the packs of columnar replicas are pruned by them. The ranges may be too wide, so the condition must still be checked.
 */

import {
  type CallExpression,
  DateTime,
  type Datum,
  Decimal,
  type EvaluationContext,
  type Expression,
  evaluateIfWarningFree,
  type FieldType,
  MICROS_PER_SECOND,
  operandsOf,
  RowSet,
} from '../../../../engine/index.ts';
import { isExecutionConstant, NEGATED_OPERATORS, SWAPPED_OPERATORS } from '../../../planning/plan/expressions.ts';
import { argumentRange, isNumeric, numberOf, rangeOfFormattedDate } from './inverse-functions.ts';
import {
  dateTimeToOrdinal,
  fromEpochSeconds,
  INFINITE_BOUND,
  ordinalToDateTime,
  shiftedByZone,
  toEpochSeconds,
  type ValueRange,
  withCalendarBounds,
} from './value-range.ts';

/** Inclusive bounds of a column as it is stored, with a TIMESTAMP in UTC. An open end is undefined. */
export interface ColumnRange {
  readonly low: Datum | undefined;
  readonly high: Datum | undefined;
}

/** Undefined stands for all values, including NULL. */
type Ranges = readonly ValueRange[] | undefined;

/** More ranges are replaced by one that covers them. */
const MAX_RANGES = 64;

/** Returns ranges that contain the column's value in every row that satisfies all conditions, or undefined if it knows none. */
export function impliedRanges(
  conditions: readonly Expression[],
  column: { readonly index: number; readonly type: FieldType },
  evaluation: EvaluationContext,
): readonly ColumnRange[] | undefined {
  const finder = new RangeFinder(column.index, evaluation);
  const ranges = intersection(conditions.map((condition) => finder.ofCondition(condition, false)));
  return ranges?.map(({ low, high }) => ({
    low: low === -INFINITE_BOUND ? undefined : toBoundDatum(low, column.type, 0),
    high: high === INFINITE_BOUND ? undefined : toBoundDatum(high, column.type, 1),
  }));
}

/** With a `fraction` of 1, the bound includes all values that are rounded down to the integer. */
function toBoundDatum(integer: number, type: FieldType, fraction: 0 | 1): Datum {
  if (type.class === 'int') return integer;
  if (type.class !== 'datetime')
    return type.class === 'decimal' ? Decimal.fromInt(integer + fraction) : integer + fraction;
  const time = ordinalToDateTime(integer);
  return time.withMicros(time.micros + fraction * (MICROS_PER_SECOND - 1));
}

function capRangeCount(ranges: readonly ValueRange[]): readonly ValueRange[] {
  const present = ranges.filter(({ low, high }) => low <= high);
  if (present.length <= MAX_RANGES) return present;
  return [
    present.reduce((one, other) => ({ low: Math.min(one.low, other.low), high: Math.max(one.high, other.high) })),
  ];
}

function union(parts: readonly Ranges[]): Ranges {
  return parts.every((part) => part !== undefined) ? capRangeCount(parts.flat()) : undefined;
}

function intersection(parts: readonly Ranges[]): Ranges {
  const known = parts.filter((part) => part !== undefined);
  if (known.length === 0) return undefined;
  return known.reduce((ones, others) =>
    capRangeCount(
      ones.flatMap((one) =>
        others.map(({ low, high }) => ({ low: Math.max(one.low, low), high: Math.min(one.high, high) })),
      ),
    ),
  );
}

/** Opens the end of the values equal to a constant that the operator does not limit. */
function rangeForOperator({ low, high }: ValueRange, operator: string): ValueRange {
  return {
    low: operator.startsWith('<') ? -INFINITE_BOUND : low,
    high: operator.startsWith('>') ? INFINITE_BOUND : high,
  };
}

class RangeFinder {
  readonly #column: number;
  readonly #evaluation: EvaluationContext;

  constructor(column: number, evaluation: EvaluationContext) {
    this.#column = column;
    this.#evaluation = evaluation;
  }

  ofCondition(condition: Expression, isNegated: boolean): Ranges {
    // A constant alternative switches a filter off, as in `? IS NULL OR …`.
    const truth = this.#constantValueOf(condition);
    if (truth === null || truth === (isNegated ? 1 : 0)) return [];
    if (condition.kind !== 'call') return undefined;
    const { name, args } = condition;
    const [left, right] = args as [Expression, Expression];
    if (name === 'not') return this.ofCondition(left, !isNegated);
    if (name === 'and' || name === 'or') {
      const parts = operandsOf(name, condition).map((operand) => this.ofCondition(operand, isNegated));
      return (name === 'and') === isNegated ? union(parts) : intersection(parts);
    }
    const lists = isNegated ? undefined : RowSet.of(condition)?.impliedLists();
    if (lists !== undefined) return intersection(lists.map((list) => this.ofCondition(list, false)));
    if (name === 'in' && !isNegated) return union(args.slice(1).map((item) => this.#ofComparison(left, '=', item)));
    const operator = isNegated ? NEGATED_OPERATORS[name] : name;
    if (operator === undefined || !['=', '<', '<=', '>', '>='].includes(operator)) return undefined;
    return this.#ofComparison(left, operator, right) ?? this.#ofComparison(right, SWAPPED_OPERATORS[operator]!, left);
  }

  #constantValueOf(expression: Expression): Datum | undefined {
    return isExecutionConstant(expression) ? evaluateIfWarningFree(expression, this.#evaluation) : undefined;
  }

  #ofComparison(value: Expression, operator: string, other: Expression): Ranges {
    const constant = this.#constantValueOf(other);
    if (constant === null) return [];
    if (typeof constant === 'string')
      return value.kind === 'call' ? this.#rangesOfFormattedDate(value, operator, constant) : undefined;
    const isTime = constant instanceof DateTime;
    if (isTime ? value.type.class !== 'datetime' : !isNumeric(value)) return undefined;
    const floor = isTime
      ? dateTimeToOrdinal(constant)
      : numberOf(constant instanceof Decimal ? constant.floor() : constant);
    if (floor === undefined) return undefined;
    const isInteger = value.type.class === 'int';
    const low = operator === '>' && (isInteger || value.type.name === 'date') ? floor + 1 : floor;
    const high = operator === '<' && (isTime ? constant.microsecond === 0 : isInteger) ? floor - 1 : floor;
    return this.#rangesOfExpression(
      value,
      rangeForOperator({ low: Math.floor(low), high: Math.floor(high) }, operator),
    );
  }

  #rangesOfFormattedDate({ name, args }: CallExpression, operator: string, text: string): Ranges {
    const format = name === 'date_format' ? this.#constantValueOf(args[1]!) : undefined;
    const period = typeof format === 'string' ? rangeOfFormattedDate(format, text) : undefined;
    return period && this.#rangesOfExpression(args[0]!, rangeForOperator(period, operator));
  }

  /** Follows a chain of functions down to the column. */
  #rangesOfExpression(value: Expression, range: ValueRange): Ranges {
    const zone = this.#evaluation.timeZone;
    if (value.kind === 'column' && value.index === this.#column) {
      const { type } = value;
      if (type.name !== 'timestamp')
        return capRangeCount([type.class === 'datetime' ? withCalendarBounds(range) : range]);
      return capRangeCount([fromEpochSeconds(shiftedByZone(toEpochSeconds(range), zone, 'to UTC'), type)]);
    }
    if (value.kind !== 'call') return undefined;
    // The second argument of UNIX_TIMESTAMP is the first one before its conversion.
    const args = value.name === 'unix_timestamp' ? value.args.slice(1) : value.args;
    const constants = args.map((arg) => this.#constantValueOf(arg));
    const [variable, ...more] = args.filter((_, at) => constants[at] === undefined);
    if (variable === undefined || more.length > 0) return undefined;
    const inner = argumentRange(range, { ...value, variable, constants, zone });
    return inner && this.#rangesOfExpression(variable, inner);
  }
}
