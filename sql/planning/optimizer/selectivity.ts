/** Selectivity estimation: the fraction of rows that satisfy a condition, from column statistics. */

import { flatMap } from '../../../base/index.ts';
import { type CallExpression, type Expression, localTimeOperand, RowSet } from '../../../engine/index.ts';
import type { ColumnEstimates, TableEstimates, ValueBound } from '../../schema/statistics/table-estimates.ts';
import type { ColumnOrigin, ColumnOrigins } from '../plan/column-origins.ts';
import { argumentsOf, columnUids, conjuncts, isExecutionConstant } from '../plan/expressions.ts';
import type { DataSource } from '../plan/logical-plan.ts';
import { shareOfListedRows } from './key-cardinality.ts';
import { SPATIAL_SELECTIVITY, spatialRelation } from './spatial-conditions.ts';

const EQUALITY_SELECTIVITY = 0.05;
const RANGE_SELECTIVITY = 0.33;
const DEFAULT_SELECTIVITY = 0.5;
const LIKE_SELECTIVITY = 0.1;

/** Returns the selectivity of a conjunction. */
export function selectivityOfAll(conditions: readonly Expression[], origins: ColumnOrigins): number {
  const facts = new ColumnConstraints();
  // A constant condition, such as `1 = 1`, passes all rows or none, and the plan only matters if it passes all.
  const parts = flatMap(conditions, (condition) => conjuncts(condition)).filter((part) => !isExecutionConstant(part));
  let share = 1;
  for (const part of withoutRedundantInLists(parts, origins))
    if (!facts.take(part, origins)) share *= selectivityOf(part, origins);
  return share * facts.selectivity();
}

/**
 * Keeps only the most selective of several OR and IN conditions on one column. They usually repeat each other, because
 * one was derived from another.
 */
function withoutRedundantInLists(parts: readonly Expression[], origins: ColumnOrigins): readonly Expression[] {
  const lists = parts.filter((part) => part.kind === 'call' && (part.name === 'or' || part.name === 'in'));
  if (lists.length < 2) return parts;
  const narrowest = new Map<number, Expression>();
  const wider = new Set<Expression>();
  for (const list of lists) {
    const [uid, other] = columnUids(list);
    if (uid === undefined || other !== undefined) continue;
    const known = narrowest.get(uid);
    const isNarrower = known === undefined || selectivityOf(list, origins) < selectivityOf(known, origins);
    if (known !== undefined && known !== list) wider.add(isNarrower ? known : list);
    if (isNarrower) narrowest.set(uid, list);
  }
  return parts.filter((part) => !wider.has(part));
}

/**
 * Collects conjuncts on single columns, so that the two bounds of a range, and the columns of an index, are estimated
 * together.
 */
class ColumnConstraints {
  readonly #bounds = new Map<ColumnEstimates, { rows: number; low?: ValueBound; high?: ValueBound }>();
  readonly #equalitiesBySource = new Map<DataSource, Map<number, readonly Expression[]>>();

  /** Returns false if the condition is not a comparison that this class handles. */
  take(condition: Expression, origins: ColumnOrigins): boolean {
    const comparison = comparisonOf(condition, origins);
    if (comparison === undefined) return false;
    const { origin, operator, values } = comparison;
    const { figures } = origin.source;
    if (operator === '=' || operator === 'in') {
      const columns = this.#equalitiesBySource.get(origin.source) ?? new Map<number, readonly Expression[]>();
      this.#equalitiesBySource.set(origin.source, columns);
      const before = columns.get(origin.offset);
      if (before === undefined || values.length < before.length) columns.set(origin.offset, values);
      return true;
    }
    const value = values[0];
    if (value === undefined || !isRange(operator)) return false;
    const column = figures.column(origin.offset);
    const bounds = this.#bounds.get(column) ?? { rows: figures.rows };
    const side = operator[0] === '>' ? 'low' : 'high';
    if (bounds[side] !== undefined) return false;
    bounds[side] = { value, open: operator.length === 1 };
    this.#bounds.set(column, bounds);
    return true;
  }

  selectivity(): number {
    let share = 1;
    for (const [column, { rows, low, high }] of this.#bounds) {
      share *= rows === 0 ? 0 : column.rowsBetween(low, high) / rows;
    }
    for (const [{ figures }, columns] of this.#equalitiesBySource) share *= equalitySelectivity(figures, columns);
    return share;
  }
}

function equalitySelectivity(figures: TableEstimates, columns: ReadonlyMap<number, readonly Expression[]>): number {
  if (figures.rows === 0) return 0;
  if (!figures.isCollected || columns.size === 1) {
    let share = 1;
    for (const [offset, values] of columns) share *= figures.column(offset).rowsIn(values) / figures.rows;
    return share;
  }
  const points = [...columns.values()].map((values) => ({ values, nullSafe: false }));
  return figures.rowsInKey([...columns.keys()], { points, low: undefined, high: undefined }) / figures.rows;
}

/* ------------------------------------------------------------------ single conditions */

/** A comparison of a table column with values that are constant during its scan, including columns of other tables. */
interface Comparison {
  readonly origin: ColumnOrigin;
  readonly operator: string;
  readonly values: readonly Expression[];
}

const SWAPPED_OPERATORS: Readonly<Record<string, string>> = { '=': '=', '<': '>', '<=': '>=', '>': '<', '>=': '<=' };

function isRange(operator: string): boolean {
  return operator[0] === '<' || operator[0] === '>';
}

function comparisonOf(condition: Expression, origins: ColumnOrigins): Comparison | undefined {
  if (condition.kind !== 'call') return undefined;
  const [first, ...rest] = condition.args;
  if (first === undefined || rest.length === 0) return undefined;
  const compare = (column: Expression, operator: string, values: readonly Expression[]): Comparison | undefined => {
    const origin = originOf(column, origins);
    const isUsable = origin !== undefined && values.every((value) => isRowIndependent(value, origins));
    return isUsable ? { origin, operator, values } : undefined;
  };
  if (condition.name === 'in') return compare(first, 'in', rest);
  const swapped = SWAPPED_OPERATORS[condition.name];
  if (swapped === undefined || rest.length !== 1) return undefined;
  return compare(first, condition.name, rest) ?? compare(rest[0] as Expression, swapped, [first]);
}

/** Returns whether the value is constant during the scan. Outer columns count as constants. */
function isRowIndependent(value: Expression, origins: ColumnOrigins): boolean {
  if (value.kind === 'column') return !origins.has(value.index);
  if (value.kind !== 'call') return true;
  return isExecutionConstant(value) || value.args.every((arg) => isRowIndependent(arg, origins));
}

/** Returns the table column behind an expression, looking through implicit casts of integers, ENUMs and TIMESTAMPs. */
export function originOf(expression: Expression, origins: ColumnOrigins): ColumnOrigin | undefined {
  if (expression.kind === 'column') return origins.get(expression.index);
  const [inner] = argumentsOf(expression, 'cast', 'to decimal');
  const isKept =
    inner?.type.class === 'int' || inner?.type.class === 'enum' || localTimeOperand(expression) !== undefined;
  return inner?.kind === 'column' && isKept ? origins.get(inner.index) : undefined;
}

export function selectivityOf(condition: Expression, origins: ColumnOrigins): number {
  if (spatialRelation(condition) !== undefined) return SPATIAL_SELECTIVITY;
  if (condition.kind !== 'call') return DEFAULT_SELECTIVITY;
  const { args } = condition;
  switch (condition.name) {
    case 'and':
      return selectivityOfAll(args, origins);
    case 'or':
      return 1 - args.reduce((none, arg) => none * (1 - selectivityOf(arg, origins)), 1);
    case 'row in': {
      const set = RowSet.of(condition)!;
      return shareOfListedRows(set.size, (row) => selectivityOf(set.equalityWith(row), origins));
    }
    case 'not':
      return args[0] === undefined ? DEFAULT_SELECTIVITY : negationSelectivity(args[0], origins);
    case 'is null':
    case 'is unknown':
      return isNullSelectivity(args[0], origins);
    case 'is not null':
      return 1 - isNullSelectivity(args[0], origins);
    case '<>':
      return Math.max(0, notNullSelectivity(args, origins) - selectivityOf({ ...condition, name: '=' }, origins));
    case '<=>':
    case '=':
    case 'in':
    case '<':
    case '<=':
    case '>':
    case '>=':
      return comparisonSelectivity(condition, origins);
    case 'between':
      return betweenSelectivity(condition, origins);
    case 'like':
      return likeSelectivity(condition, origins);
    default:
      return DEFAULT_SELECTIVITY;
  }
}

/** A row for which the condition is NULL passes neither it nor its negation. */
function negationSelectivity(condition: Expression, origins: ColumnOrigins): number {
  const passing = selectivityOf(condition, origins);
  if (condition.kind !== 'call' || condition.name === 'is null') return 1 - passing;
  return Math.max(0, notNullSelectivity(condition.args, origins) - passing);
}

function notNullSelectivity(args: readonly Expression[], origins: ColumnOrigins): number {
  return args.reduce(
    (share, arg) => (arg.kind === 'column' ? share * (1 - isNullSelectivity(arg, origins)) : share),
    1,
  );
}

/** Returns the fraction of a table's rows that `count` estimates from the statistics of a column. */
function rowFraction({ source: { figures }, offset }: ColumnOrigin, count: (of: ColumnEstimates) => number): number {
  return figures.rows === 0 ? 0 : count(figures.column(offset)) / figures.rows;
}

function isNullSelectivity(column: Expression | undefined, origins: ColumnOrigins): number {
  const origin = column && originOf(column, origins);
  return origin === undefined ? EQUALITY_SELECTIVITY : rowFraction(origin, ({ nullRows }) => nullRows);
}

function comparisonSelectivity(condition: CallExpression, origins: ColumnOrigins): number {
  const name = condition.name === '<=>' ? '=' : condition.name;
  const constraints = new ColumnConstraints();
  if (constraints.take({ ...condition, name }, origins)) return constraints.selectivity();
  return isRange(name) ? RANGE_SELECTIVITY : equalColumnsSelectivity(condition.args, origins);
}

/** Assumes that every value of the side with fewer distinct values also occurs on the other side. */
function equalColumnsSelectivity(sides: readonly Expression[], origins: ColumnOrigins): number {
  let most = 0;
  for (const side of sides) {
    const origin = originOf(side, origins);
    if (origin?.source.figures.isCollected !== true) continue;
    most = Math.max(most, origin.source.figures.column(origin.offset).distinct);
  }
  return most === 0 ? EQUALITY_SELECTIVITY : 1 / most;
}

function betweenSelectivity({ args }: CallExpression, origins: ColumnOrigins): number {
  const [value, low, high] = args;
  const origin = value === undefined ? undefined : originOf(value, origins);
  if (origin === undefined || low === undefined || high === undefined) return RANGE_SELECTIVITY * RANGE_SELECTIVITY;
  if (!isRowIndependent(low, origins) || !isRowIndependent(high, origins)) return RANGE_SELECTIVITY * RANGE_SELECTIVITY;
  return rowFraction(origin, (column) => column.rowsBetween({ value: low, open: false }, { value: high, open: false }));
}

function likeSelectivity({ args }: CallExpression, origins: ColumnOrigins): number {
  const [text, pattern] = args;
  const origin = text === undefined ? undefined : originOf(text, origins);
  if (origin === undefined || pattern === undefined) return LIKE_SELECTIVITY;
  return rowFraction(origin, (column) => column.rowsLike(pattern));
}
