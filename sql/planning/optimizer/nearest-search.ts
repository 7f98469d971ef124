/**
 * Plans ORDER BY distance LIMIT k with a vector index. The table's scan is limited to the candidates that the index finds,
 * and everything above it stays as it is, so filters, joins and the order itself are computed from the real rows.
 */

import {
  callsFunction,
  type Expression,
  type FieldType,
  fieldTypes,
  INDEX_FUNCTIONS,
  type IndexInfo,
  type IndexMetric,
  isVectorIndex,
} from '../../../engine/index.ts';
import { historicalSnapshotOf } from '../../schema/catalog/past-schema.ts';
import {
  argumentsOf,
  columnUids,
  isExecutionConstant,
  isVolatile,
  readsAnyColumn,
  readsFallibleParameter,
  readsOnlyColumns,
  rewrite,
  sameExpression,
  substituteColumns,
  uidsOf,
} from '../plan/expressions.ts';
import { childrenOf, type DataSource, type LogicalPlan, type PlanColumn, type SortItem } from '../plan/logical-plan.ts';
import type { NearestSearch, PhysicalScan } from '../plan/physical-plan.ts';
import { computedColumns, hasSideEffects, mapChildren, sourcesOf } from '../plan/plan-walk.ts';
import { allowedIndexes, fullScanPath } from './access-path.ts';
import { choosePath, isRestrictedPath } from './path-choice.ts';
import type { BuildContext } from './physical-inner.ts';
import { buildAccessPath } from './physical-scan.ts';
import { ColumnResolver } from './resolve.ts';

/** If an ordinary index leaves at most this many rows, reading them costs less than a search in the replica. */
const MAX_EXACT_SEARCH_ROWS = 200;
const DOUBLE_TYPE = fieldTypes.double();

/** The table that a sort key comes from, with that key and the filters above in terms of the table's columns. */
interface SortedSource {
  readonly source: DataSource;
  readonly key: Expression;
  readonly conditions: readonly Expression[];
}

interface IndexedDistance {
  readonly distance: Expression;
  readonly index: IndexInfo & { readonly metric: IndexMetric };
  readonly column: Expression;
  readonly query: Expression;
}

/**
 * Returns the input of the top-N and its search, or undefined if no vector index serves the order. `rowGoal` returns the
 * number of rows that the LIMIT takes, or undefined for all.
 */
export function planNearestNeighborSearch(
  rows: LogicalPlan,
  [first]: readonly SortItem[],
  rowGoal: () => number | undefined,
  context: BuildContext,
): { readonly rows: LogicalPlan; readonly nearest: NearestSearch } | undefined {
  if (first?.expression.type.class !== 'real' || context.optimizer.locksRows) return undefined;
  const sorted = sortedSource(rows, first.expression, []);
  if (sorted === undefined || !sorted.source.table.indexes.some(isVectorIndex) || hasSideEffects(rows))
    return undefined;
  const { source, key, conditions } = sorted;
  const { operand, isReversed } = monotoneOperand(key);
  const indexed = isReversed === first.descending ? indexedDistance(source, operand, context) : undefined;
  const estimatedRows = indexed && rowGoal();
  if (indexed === undefined || estimatedRows === undefined || prefersExactSearch(source, context)) return undefined;

  const { optimizer } = context;
  const { distance, index, column } = indexed;
  const radius = { kind: 'parameter', index: optimizer.nextSlot(), type: DOUBLE_TYPE } as const;
  const nullDistance = first.descending ? Number.MAX_VALUE : -1;
  const position = optimizer.call('ifnull', [distance, { kind: 'constant', value: nullDistance, type: DOUBLE_TYPE }]);
  const isWithinRadius = optimizer.call('<=', [position, radius]);
  const candidates = { index, number: radius.index, estimatedRows, isWithinRadius };
  const bounds = conditions.filter((condition) => isUpperBound(condition, distance));
  const filter = columnarReplicaFilter(source, column, context);
  const probe = {
    columnOffset: index.columns[0]!.columnOffset,
    metric: index.metric,
    filter,
    querySlot: optimizer.nextSlot(),
    countSlot: optimizer.nextSlot(),
    nullDistance,
    skipsNullVectors: bounds.length > 0 || conditions.some((condition) => isNotNullOf(condition, [column, distance])),
    isForced: hasUseOrForceHint(source),
  };
  const output = (name: string, type: FieldType): PlanColumn => ({ uid: optimizer.nextUid(), name, type });
  const columns = [output('key', fieldTypes.text()), output('least', DOUBLE_TYPE), output('greatest', DOUBLE_TYPE)];
  const narrowed = (plan: LogicalPlan): LogicalPlan =>
    plan === source ? { ...source, onlyTested: undefined, candidates } : mapChildren(plan, narrowed);
  return {
    rows: narrowed(rows),
    nearest: {
      query: new ColumnResolver([], context.outer).expression(indexed.query),
      search: { ...filter, columns, offsets: [], conditions: [], probe },
      radiusSlot: radius.index,
      bounds: bounds.map((bound) => rewrite(bound, (node) => (sameExpression(node, distance) ? radius : undefined))),
    },
  };
}

/** Returns whether the plan sorts a table with a vector index by a floating-point value under a LIMIT. */
export function mayUseVectorIndex(plan: LogicalPlan): boolean {
  if (childrenOf(plan).some(mayUseVectorIndex)) return true;
  if (plan.kind !== 'limit' || plan.child.kind !== 'sort') return false;
  const key = plan.child.items[0]?.expression;
  return key?.type.class === 'real' && sourcesOf(plan).some(({ table }) => table.indexes.some(isVectorIndex));
}

/** Descends through the operators for which each row of the table contributes the same, whatever the other rows are. */
function sortedSource(plan: LogicalPlan, key: Expression, conditions: readonly Expression[]): SortedSource | undefined {
  switch (plan.kind) {
    case 'data-source':
      return { source: plan, key, conditions: [...conditions, ...plan.conditions] };
    case 'selection':
      return sortedSource(plan.child, key, [...conditions, ...plan.conditions]);
    case 'projection': {
      const byUid = new Map(computedColumns(plan));
      // Substituting a column that occurs several times could double the expression at each level.
      const isSimple = (expression: Expression): boolean => countColumns(expression) <= MAX_SORT_KEY_COLUMNS;
      const below = substituteColumns(key, byUid);
      const filters = conditions.map((condition) => substituteColumns(condition, byUid)).filter(isSimple);
      return isSimple(below) ? sortedSource(plan.child, below, filters) : undefined;
    }
    case 'join':
      if (readsAnyColumn(key, uidsOf(plan.left.columns))) return sortedSource(plan.left, key, conditions);
      return plan.type === 'inner' ? sortedSource(plan.right, key, conditions) : undefined;
    case 'apply':
      return sortedSource(plan.left, key, conditions);
    default:
      return undefined;
  }
}

const MAX_SORT_KEY_COLUMNS = 8;

function countColumns(expression: Expression): number {
  if (expression.kind !== 'call') return expression.kind === 'column' ? 1 : 0;
  return expression.args.reduce((sum, arg) => sum + countColumns(arg), 0);
}

/** Strips signs and constant terms, as in the similarity `1 - distance`, which keep or reverse an order. */
function monotoneOperand(expression: Expression, isReversed = false): { operand: Expression; isReversed: boolean } {
  if (expression.kind === 'call' && ['+', '-', 'unary -'].includes(expression.name)) {
    const [left, right] = expression.args as [Expression, Expression?];
    if (right === undefined) return monotoneOperand(left, !isReversed);
    if (isExecutionConstant(right)) return monotoneOperand(left, isReversed);
    if (isExecutionConstant(left)) return monotoneOperand(right, isReversed !== (expression.name === '-'));
  }
  return { operand: expression, isReversed };
}

function indexedDistance(
  source: DataSource,
  distance: Expression,
  { outer }: BuildContext,
): IndexedDistance | undefined {
  if (distance.kind !== 'call' || isVolatile(distance)) return undefined;
  for (const index of allowedIndexes(source).filter(isVectorIndex)) {
    if (distance.name !== INDEX_FUNCTIONS[index.metric]) continue;
    const uid = source.columns[source.offsets.indexOf(index.columns[0]!.columnOffset)]?.uid;
    const column = distance.args.find((arg) => arg.kind === 'column' && arg.index === uid);
    const query = distance.args.find((arg) => readsOnlyColumns(arg, new Set(outer.keys())));
    if (column !== undefined && query !== undefined) return { distance, index, column, query };
  }
  return undefined;
}

function hasUseOrForceHint({ indexHints }: DataSource): boolean {
  return (indexHints.force ?? indexHints.use) !== undefined;
}

function prefersExactSearch(source: DataSource, { given }: BuildContext): boolean {
  if (
    source.isColumnar !== undefined ||
    given?.has(source) === true ||
    historicalSnapshotOf(source.table) !== undefined
  )
    return true;
  const path = choosePath(source);
  if (path.isPoint || path.search !== undefined) return true;
  return !hasUseOrForceHint(source) && isRestrictedPath(path) && path.estimatedRows <= MAX_EXACT_SEARCH_ROWS;
}

/** Returns whether the condition holds only up to some distance. */
function isUpperBound(condition: Expression, distance: Expression): boolean {
  if (condition.kind !== 'call' || !/^[<>]=?$/.test(condition.name)) return false;
  const [smaller, larger] = condition.name.startsWith('<') ? condition.args : condition.args.toReversed();
  if (!condition.args.some(isExecutionConstant)) return false;
  const { operand, isReversed } = isExecutionConstant(larger!)
    ? monotoneOperand(smaller!)
    : monotoneOperand(larger!, true);
  return !isReversed && sameExpression(operand, distance);
}

function isNotNullOf(condition: Expression, operands: readonly Expression[]): boolean {
  return argumentsOf(condition, 'is not null').some((arg) => operands.some((other) => sameExpression(other, arg)));
}

/** Returns a scan with the conditions that the replica can test without reading the vectors. */
function columnarReplicaFilter(source: DataSource, vectors: Expression, context: BuildContext): PhysicalScan {
  const testable = new Set([...uidsOf(source.columns), ...context.outer.keys()]);
  for (const uid of columnUids(vectors)) testable.delete(uid);
  const conditions = source.conditions.filter(
    (condition) =>
      readsOnlyColumns(condition, testable) &&
      !readsFallibleParameter(condition) &&
      !callsFunction(condition, ({ volatility, runsOn }) => volatility === 'volatile' || runsOn === 'gateway'),
  );
  const filtered = { ...source, conditions, isColumnar: true, onlyTested: uidsOf(source.columns) };
  return buildAccessPath(filtered, fullScanPath(filtered, source.estimatedRows, 0), context) as PhysicalScan;
}
