/**
 * Cardinality estimation: derives the row count of a plan from table statistics, through filters, joins and grouping.
 */

import { flatMap, groupBy } from '../../../base/index.ts';
import type { Expression } from '../../../engine/index.ts';
import { type ColumnOrigin, type ColumnOrigins, columnOrigins } from '../plan/column-origins.ts';
import { positionOf } from '../plan/column-positions.ts';
import {
  argumentsOf,
  bareColumnUids,
  columnOf,
  columnUids,
  columnUidsOfAll,
  isExecutionConstant,
  readsOnlyColumns,
  uidsOf,
} from '../plan/expressions.ts';
import { coversUniqueKey, isUnique } from '../plan/functional-dependency.ts';
import {
  type CteDefinition,
  childrenOf,
  type DataSource,
  type Join,
  type Limit,
  type LogicalPlan,
  type Selection,
  type WindowPlan,
} from '../plan/logical-plan.ts';
import { expressionsOf, firstSource } from '../plan/plan-walk.ts';
import { PlanningCache } from '../plan/planning-cache.ts';
import { equiKeys } from './equi-keys.ts';
import { impliedByOr } from './rules/implied-conditions.ts';
import { originOf, selectivityOf, selectivityOfAll } from './selectivity.ts';

const DEFAULT_GROUP_FRACTION = 0.3;
const DEFAULT_MATCH_FRACTION = 0.5;
const DEFAULT_ROW_ESTIMATE = 100;
const JSON_TABLE_ROWS = 2;
/** Products of estimates are capped here, so that the costs derived from them stay finite. */
const MAX_ROWS = 1e100;

const rowEstimateCache = new PlanningCache<LogicalPlan, number>();

/** Returns a finite number that is not negative, whatever the statistics say. Plans are immutable, so the result is cached. */
export function estimateRows(plan: LogicalPlan): number {
  const before = rowEstimateCache.get(plan);
  if (before !== undefined) return before;
  const estimated = computeRowEstimate(plan);
  const rows = estimated >= 0 ? Math.min(estimated, MAX_ROWS) : DEFAULT_ROW_ESTIMATE;
  rowEstimateCache.set(plan, rows);
  return rows;
}

function computeRowEstimate(plan: LogicalPlan): number {
  switch (plan.kind) {
    case 'data-source':
      return plan.candidates?.estimatedRows ?? estimateSource(plan);
    case 'virtual-source':
      return DEFAULT_ROW_ESTIMATE;
    case 'values':
      return plan.rows.length;
    case 'json-table':
      return JSON_TABLE_ROWS;
    case 'stored-call':
    case 'text-search':
    case 'max-one-row':
      return 1;
    case 'selection':
      return estimateSelection(plan);
    case 'join':
      return estimateJoin(plan);
    case 'apply':
      return estimateRows(plan.left) * (plan.mode.kind === 'join' ? Math.max(1, estimateRows(plan.right)) : 1);
    case 'aggregation':
      return plan.groupBy.length === 0 ? 1 : estimateGroupCount(plan.child, plan.groupBy);
    case 'distinct':
      return estimateGroupCount(plan.child, plan.columns.map(columnOf));
    case 'expand':
      return estimateRows(plan.child) * plan.sets.length;
    case 'limit': {
      const rows = estimateRows(plan.child);
      const { count } = plan;
      return Math.min(rows, count.kind === 'constant' ? Number(count.value) : sumOfLimits(plan, [count]));
    }
    case 'set-operation':
      return plan.children.reduce((rows, child) => rows + estimateRows(child), 0);
    case 'cte-reference':
      return estimateCteRows(plan.definition);
    case 'recursive-cte':
      return estimateRows(plan.seed) * 10;
    default:
      return estimateRows(plan.child);
  }
}

/** Returns the number of rows that the limit takes from its input, or undefined for all. */
export function rowGoalOf(plan: Limit): number | undefined {
  return plan.found === 'all' ? undefined : sumOfLimits(plan, expressionsOf(plan));
}

function sumOfLimits({ child }: Limit, values: readonly Expression[]): number {
  return firstSource(child)?.figures.rowsOfLimit(values) ?? DEFAULT_ROW_ESTIMATE;
}

function estimateCteRows(definition: CteDefinition): number {
  const plan = definition.estimated ?? definition.plan;
  return plan === undefined ? DEFAULT_ROW_ESTIMATE : estimateRows(plan);
}

/** IS NULL on the optional side of an outer join also passes the rows without a match, which statistics do not show. */
function estimateSelection({ child, conditions }: Selection): number {
  const origins = columnOrigins(child);
  const others: Expression[] = [];
  let rows = estimateRows(child);
  for (const condition of conditions) {
    const [column] = argumentsOf(condition, 'is null');
    const unmatched = column?.kind === 'column' ? unmatchedRowFraction(child, column.index) : undefined;
    const top = child.kind === 'window' ? rowNumberSelectivity(child, condition) : undefined;
    if (top !== undefined) rows *= top;
    else if (unmatched === undefined) others.push(condition);
    else rows *= unmatched + (1 - unmatched) * selectivityOf(condition, origins);
  }
  return Math.max(1, rows * selectivityOfAll(others, origins));
}

/** Returns the selectivity of `ROW_NUMBER() <= n`, or undefined for another condition. */
function rowNumberSelectivity({ child, partitionBy, calls }: WindowPlan, condition: Expression): number | undefined {
  const [column, count] = argumentsOf(condition, '<=');
  if (column?.kind !== 'column' || count?.kind !== 'constant' || count.type.class !== 'int') return undefined;
  if (calls.find(({ uid }) => uid === column.index)?.descriptor.name !== 'row_number') return undefined;
  return Math.min(1, (estimateGroupCount(child, partitionBy) * Number(count.value)) / Math.max(1, estimateRows(child)));
}

/** Returns the fraction of rows in which an outer join has filled the column with NULL, or undefined without one. */
function unmatchedRowFraction(plan: LogicalPlan, uid: number): number | undefined {
  const hasColumn = ({ columns }: LogicalPlan): boolean => positionOf(columns, uid) >= 0;
  if (plan.kind === 'projection') {
    const expression = plan.expressions[positionOf(plan.columns, uid)];
    return expression?.kind === 'column' ? unmatchedRowFraction(plan.child, expression.index) : undefined;
  }
  if (plan.kind === 'join' && plan.type === 'left' && hasColumn(plan.right)) {
    const [left, right] = [sideOf(plan.left), sideOf(plan.right)];
    return (left.rows * estimateUnmatchedLeft(left, right, plan.conditions)) / Math.max(1, estimateRows(plan));
  }
  const input = childrenOf(plan).find(hasColumn);
  return input && unmatchedRowFraction(input, uid);
}

/* ------------------------------------------------------------------ tables */

function estimateSource(source: DataSource): number {
  const { conditions, figures } = source;
  if (isUnique(source, columnUidsOfAll(flatMap(conditions, (condition) => argumentsOf(condition, '='))))) return 1;
  return Math.max(1, figures.rows * selectivityOfAll(conditions, columnOrigins(source)));
}

/* ------------------------------------------------------------------ joins */

/** One input of a join. `rows` may be lower than the plan's own estimate if more is known. */
export interface JoinSide {
  readonly plan: LogicalPlan;
  readonly rows: number;
  /** The rows that other joins will leave of it, if they are fewer. */
  readonly leftByOthers?: number | undefined;
}

export function sideOf(plan: LogicalPlan): JoinSide {
  return { plan, rows: estimateRows(plan) };
}

function estimateJoin(plan: Join): number {
  const [left, right] = [sideOf(plan.left), sideOf(plan.right)];
  if (plan.type === 'inner') return joinRows(left, right, plan.conditions);
  if (plan.type === 'left' && isUnique(plan.right, bareColumnUids(equiKeys(plan).right))) return left.rows;
  if (plan.type === 'left') return Math.max(left.rows, joinRows(left, right, plan.conditions));
  if (plan.type === 'anti') return Math.max(1, left.rows * estimateUnmatchedLeft(left, right, plan.conditions));
  const matching = left.rows * matchingRowFraction(left, right, plan.conditions);
  return Math.max(1, plan.type === 'semi' ? matching : left.rows - matching);
}

/** Estimates the row count of an inner join. */
export function joinRows(left: JoinSide, right: JoinSide, conditions: readonly Expression[]): number {
  return Math.max(1, estimateMatchingRowPairs(left, right, conditions));
}

/** Returns the fraction of all pairs of rows that satisfy the conditions of an inner join. */
export function joinSelectivity(left: JoinSide, right: JoinSide, conditions: readonly Expression[]): number {
  return estimateMatchingRowPairs(left, right, conditions) / Math.max(1, left.rows * right.rows);
}

function estimateMatchingRowPairs(left: JoinSide, right: JoinSide, conditions: readonly Expression[]): number {
  const others: Expression[] = [];
  const pairs: ColumnPair[] = [];
  for (const condition of conditions) {
    const pair = columnPair(condition, left.plan, right.plan);
    if (pair === undefined) others.push(condition);
    else pairs.push(pair);
  }
  let rows = left.rows * right.rows;
  for (const [one, ofTable] of groupBy(pairs, (pair) => pair.left.source)) {
    for (const [other, equal] of groupBy(ofTable, (pair) => pair.right.source)) {
      const ofLeft = equal.map((pair) => pair.left.offset);
      const ofRight = equal.map((pair) => pair.right.offset);
      const [only, second] = equal;
      const [inLeft, inRight] =
        only === undefined || second !== undefined ? [1, 1] : keyOverlapFractions(only, left, right);
      const stored = Math.max(
        distinctCombinations(one, ofLeft, left.rows) * inLeft,
        distinctCombinations(other, ofRight, right.rows) * inRight,
      );
      const allowed = equal.reduce((product, pair) => product * maxFilteredDistinctValues(pair), 1);
      rows /= Math.max(1, Math.min(stored, allowed));
    }
  }
  if (others.length === 0) return rows;
  const origins = new Map<number, ColumnOrigin>();
  for (const uid of columnUidsOfAll(others)) {
    const origin = columnOrigins(right.plan).get(uid) ?? columnOrigins(left.plan).get(uid);
    if (origin !== undefined) origins.set(uid, origin);
  }
  for (const condition of others) rows *= nonEquiSelectivity(condition, origins, left, right);
  return rows;
}

/**
 * Returns the selectivity of a condition that is not an equality of two columns. An equality of two expressions is assumed
 * to match a few rows of the smaller side for each row of the larger.
 */
function nonEquiSelectivity(condition: Expression, origins: ColumnOrigins, left: JoinSide, right: JoinSide): number {
  if (condition.kind === 'call' && (condition.name === 'or' || condition.name === 'row in')) {
    // What the condition implies for each side has been pushed down, and is already part of that side's estimate.
    const [inLeft, inRight] = [uidsOf(left.plan.columns), uidsOf(right.plan.columns)];
    const implied = [...impliedByOr(condition, inLeft, inRight), ...impliedByOr(condition, inRight, inLeft)];
    const passed = implied.reduce((share, part) => share * selectivityOf(part, origins), 1);
    return passed > 0 ? Math.min(1, selectivityOf(condition, origins) / passed) : 0;
  }
  const isEquality = condition.kind === 'call' && (condition.name === '=' || condition.name === '<=>');
  if (!isEquality || columnUids(condition).size < 2) return selectivityOf(condition, origins);
  for (const { plan, rows } of [left, right]) {
    // An expression that is compared with a column is assumed to compute one of its values.
    const origin = condition.args.map((arg) => originOf(arg, columnOrigins(plan))).find((found) => found);
    if (origin?.source.figures.isCollected !== true) continue;
    return 1 / Math.max(1, Math.min(rows, origin.source.figures.column(origin.offset).distinct));
  }
  return 1 / Math.max(2, Math.min(left.rows, right.rows) / 2);
}

interface ColumnPair {
  readonly left: ColumnOrigin;
  readonly right: ColumnOrigin;
}

/**
 * Returns how many values of a join key remain if both tables restrict it, and infinity otherwise. A condition on one
 * side is copied to the other, and its selectivity must not be counted twice.
 */
function maxFilteredDistinctValues({ left, right }: ColumnPair): number {
  if (!left.source.figures.isCollected || !right.source.figures.isCollected) return Number.POSITIVE_INFINITY;
  return Math.max(filteredDistinctValues(left.source, left.offset), filteredDistinctValues(right.source, right.offset));
}

/** A key's range is narrow if it covers less than this share of the other table. */
const NARROW_RANGE_FRACTION = 0.25;

/** Returns, for each side, the share of its key values that the other side's values are compared with. */
function keyOverlapFractions(pair: ColumnPair, left: JoinSide, right: JoinSide): readonly [number, number] {
  return [
    rangeOverlapFraction(pair.left, left.leftByOthers ?? left.rows, pair.right),
    rangeOverlapFraction(pair.right, right.leftByOthers ?? right.rows, pair.left),
  ];
}

/**
 * A calendar table may span centuries while the table that refers to it spans a few years. A filter that could fit into
 * those years is assumed to do so, because the query would otherwise be pointless. `rows` are left after all filters.
 */
function rangeOverlapFraction({ source, offset }: ColumnOrigin, rows: number, other: ColumnOrigin): number {
  const used = source.figures.column(offset).overlapFraction?.(other.source.figures.column(other.offset)) ?? 1;
  if (used >= NARROW_RANGE_FRACTION || used <= 0) return 1;
  const byColumns = groupBy(source.conditions, (condition) => [...columnUids(condition)].join());
  let narrowest = byColumns.size === 0 ? rows / Math.max(1, source.figures.rows) : 1;
  for (const own of byColumns.values()) narrowest = Math.min(narrowest, selectivityOfAll(own, columnOrigins(source)));
  return narrowest <= 2 * used ? Math.max(used, narrowest) : 1;
}

function columnPair(condition: Expression, left: LogicalPlan, right: LogicalPlan): ColumnPair | undefined {
  const [first, second] = argumentsOf(condition, '=', '<=>');
  if (first === undefined || second === undefined) return undefined;
  const [inLeft, inRight] = [columnOrigins(left), columnOrigins(right)];
  const straight = [originOf(first, inLeft), originOf(second, inRight)];
  const [one, other] = straight.includes(undefined) ? [originOf(second, inLeft), originOf(first, inRight)] : straight;
  return one === undefined || other === undefined ? undefined : { left: one, right: other };
}

/**
 * Returns the number of distinct values of the columns in the whole table. Filters are ignored, because filtered-out
 * values still lower the chance of a match.
 */
function distinctCombinations({ figures, table }: DataSource, offsets: readonly number[], rows: number): number {
  if (figures.isCollected) return figures.distinct(offsets);
  return coversUniqueKey(table, offsets) ? Math.max(figures.rows, 1) : Math.min(figures.rows, rows) / 2;
}

/** Returns the fraction of left rows that have a match. Filters of the right side are taken to be independent of the key. */
function matchingRowFraction(left: JoinSide, right: JoinSide, conditions: readonly Expression[]): number {
  const key = conditions.find((condition) => columnPair(condition, left.plan, right.plan) !== undefined);
  const pair = key && columnPair(key, left.plan, right.plan);
  if (key === undefined || !pair?.left.source.figures.isCollected || !pair.right.source.figures.isCollected) {
    return DEFAULT_MATCH_FRACTION;
  }
  const wanted = pair.left.source.figures.column(pair.left.offset).distinct;
  const { figures } = pair.right.source;
  const stored = figures.column(pair.right.offset).distinct;
  const passing = conditions.length === 1 ? 1 : joinRows(left, right, conditions) / joinRows(left, right, [key]);
  const there = distinctInSample(stored, right.rows * Math.min(1, passing), figures.rows);
  const compared = Math.max(1, wanted, stored * rangeOverlapFraction(pair.right, right.rows, pair.left));
  return Math.min(1, Math.min(there, filteredDistinctValues(pair.right.source, pair.right.offset)) / compared);
}

/** Returns the fraction of left rows without a match, which includes those whose key is NULL. */
function estimateUnmatchedLeft(left: JoinSide, right: JoinSide, conditions: readonly Expression[]): number {
  const key = conditions.map((condition) => columnPair(condition, left.plan, right.plan)?.left).find((found) => found);
  const figures = key?.source.figures;
  const nulls = key && figures?.isCollected ? figures.column(key.offset).nullRows / Math.max(1, figures.rows) : 0;
  return 1 - (1 - nulls) * matchingRowFraction(left, right, conditions);
}

/* ------------------------------------------------------------------ groups */

/** Returns the expected number of distinct values in a random subset of `rows` of the table's `total` rows. */
function distinctInSample(distinct: number, rows: number, total: number): number {
  if (rows >= total || distinct <= 0) return distinct;
  return distinct * (1 - (1 - rows / total) ** (total / distinct));
}

/** Returns the number of distinct values of a column that the table's conditions on that column alone allow. */
function filteredDistinctValues(source: DataSource, offset: number): number {
  const uid = source.columns[source.offsets.indexOf(offset)]?.uid ?? -1;
  const own = source.conditions.filter((condition) => readsOnlyColumns(condition, new Set([uid])));
  if (own.length === 0) return Number.POSITIVE_INFINITY;
  return Math.max(1, source.figures.distinct([offset]) * selectivityOfAll(own, columnOrigins(source)));
}

/** Upper bounds on the distinct values of date parts and boolean expressions. */
const MAX_DISTINCT_VALUES: Readonly<Record<string, number>> = {
  year: 20,
  quarter: 4,
  month: 12,
  monthname: 12,
  week: 53,
  weekofyear: 53,
  day: 31,
  dayofmonth: 31,
  dayofyear: 366,
  weekday: 7,
  dayofweek: 7,
  dayname: 7,
  date: 1_000,
  hour: 24,
  minute: 60,
  second: 60,
  '=': 2,
  '<>': 2,
  '<': 2,
  '>': 2,
  'is null': 2,
};

function maxDistinctValues(expression: Expression): number | undefined {
  if (expression.kind !== 'call') return undefined;
  const { name, args } = expression;
  if (name === 'extract' && args[0]?.kind === 'constant') return MAX_DISTINCT_VALUES[String(args[0].value)];
  if (name !== 'case' && name !== 'if') return MAX_DISTINCT_VALUES[name];
  const results = args.filter((_, i) => i % 2 === 1 || i === args.length - 1);
  return results.every(isExecutionConstant) ? Math.floor(args.length / 2) + 1 : undefined;
}

/** Returns the expression by which a projection in `plan` computes a column, or else the expression itself. */
function projectedExpressionOf(expression: Expression, plan: LogicalPlan): Expression {
  if (expression.kind !== 'column' || columnOrigins(plan).has(expression.index)) return expression;
  const positionIn = ({ columns }: LogicalPlan): number => positionOf(columns, expression.index);
  if (plan.kind === 'projection')
    return projectedExpressionOf(plan.expressions[positionIn(plan)] ?? expression, plan.child);
  const input = childrenOf(plan).find((child) => positionIn(child) >= 0);
  return input === undefined ? expression : projectedExpressionOf(expression, input);
}

function estimateGroupCount(child: LogicalPlan, keys: readonly Expression[]): number {
  const rows = estimateRows(child);
  const origins = columnOrigins(child);
  const bySource = new Map<DataSource, Set<number>>();
  let combinations = 1;
  for (const key of keys) {
    const expression = projectedExpressionOf(key, child);
    const most = maxDistinctValues(expression);
    const columns = [...columnUids(expression)].map((uid) => origins.get(uid));
    if (most !== undefined) {
      combinations *= most;
      continue;
    }
    for (const origin of columns) {
      if (origin?.source.figures.isCollected !== true) return Math.max(1, rows * DEFAULT_GROUP_FRACTION);
      const offsets = bySource.get(origin.source) ?? new Set();
      bySource.set(origin.source, offsets.add(origin.offset));
    }
  }
  for (const [source, offsets] of bySource) {
    const { figures } = source;
    const allowed = [...offsets].reduce((product, offset) => product * filteredDistinctValues(source, offset), 1);
    const sampled = distinctInSample(figures.distinct([...offsets]), rows, figures.rows);
    combinations *= Math.max(1, Math.min(allowed, sampled));
  }
  return Math.max(1, Math.min(rows, combinations));
}
