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
import { historicalSnapshotOf } from '../../schema/catalog/versions/past-schema.ts';
import {
  argumentsOf,
  columnUids,
  isExecutionConstant,
  isVolatile,
  mapSortItems,
  readsAnyColumn,
  readsFallibleParameter,
  readsOnlyColumns,
  rewrite,
  sameExpression,
  substituteColumns,
  uidsOf,
} from '../plan/expressions.ts';
import {
  childrenOf,
  type DataSource,
  type LogicalPlan,
  type PlanColumn,
  type SortItem,
  type WindowPlan,
} from '../plan/logical-plan.ts';
import type { NearestSearch, PhysicalScan } from '../plan/physical-plan.ts';
import { computedColumns, hasSideEffects, mapChildren, someNode } from '../plan/plan-walk.ts';
import { allowedIndexes, fullScanPath } from './access-path.ts';
import { directionConditions, scoreOf } from './distance-scores.ts';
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
  /** The first sort key of the top-N, and of each ranking window below it. */
  readonly keys: readonly SortItem[];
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
  const { optimizer } = context;
  if (first === undefined || optimizer.locksRows || !hasVectorIndex(rows)) return undefined;
  const sorted = sortedSource(rows, [first], []);
  const order = sorted && distanceOrder(sorted.keys, context);
  if (sorted === undefined || order === undefined || hasSideEffects(rows)) return undefined;
  const { source, conditions } = sorted;
  const indexed = indexedDistance(source, order.distance, context);
  const estimatedRows = indexed && rowGoal();
  if (indexed === undefined || estimatedRows === undefined || prefersExactSearch(source, context)) return undefined;
  if (order.preconditions.some((condition) => source.figures.isFalse(condition))) return undefined;

  const { distance, index, column } = indexed;
  const radius = { kind: 'parameter', index: optimizer.nextSlot(), type: DOUBLE_TYPE } as const;
  const nullDistance = order.descending ? Number.MAX_VALUE : -1;
  const position = optimizer.call('ifnull', [distance, { kind: 'constant', value: nullDistance, type: DOUBLE_TYPE }]);
  const isWithinRadius = optimizer.call('<=', [position, radius]);
  const candidates = { index, number: radius.index, estimatedRows, isWithinRadius };
  const bounds = conditions.flatMap((condition) => upperBoundOf(condition, distance, context) ?? []);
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
      preconditions: order.preconditions,
      radiusSlot: radius.index,
      bounds: bounds.map((bound) => rewrite(bound, (node) => (sameExpression(node, distance) ? radius : undefined))),
    },
  };
}

/** Returns whether the plan sorts a table with a vector index by a floating-point value or a rank under a LIMIT. */
export function mayUseVectorIndex(plan: LogicalPlan): boolean {
  if (childrenOf(plan).some(mayUseVectorIndex)) return true;
  if (plan.kind !== 'limit' || plan.child.kind !== 'sort') return false;
  const key = plan.child.items[0]?.expression;
  return hasVectorIndex(plan) && (key?.type.class === 'real' || someNode(plan, isRankingWindow));
}

function hasVectorIndex(plan: LogicalPlan): boolean {
  return plan.kind === 'data-source' ? plan.table.indexes.some(isVectorIndex) : childrenOf(plan).some(hasVectorIndex);
}

/** Returns whether the plan is a window whose values depend only on the rows that precede a row in one total order. */
function isRankingWindow(plan: LogicalPlan): boolean {
  if (plan.kind !== 'window' || plan.partitionBy.length > 0 || plan.orderBy.length === 0) return false;
  return plan.calls.every(({ descriptor }) => ['row_number', 'rank', 'dense_rank'].includes(descriptor.name));
}

/** Sorting by a rank is sorting by the window's own key. */
function keysBelowWindow({ calls, orderBy }: WindowPlan, keys: readonly SortItem[]): SortItem[] {
  const isRank = ({ expression, descending }: SortItem): boolean =>
    !descending && expression.kind === 'column' && calls.some(({ uid }) => uid === expression.index);
  return [orderBy[0]!, ...keys.filter((key) => !isRank(key))];
}

/** Descends through the operators whose output for the nearest rows of the table does not depend on the farther ones. */
function sortedSource(
  plan: LogicalPlan,
  keys: readonly SortItem[],
  conditions: readonly Expression[],
): SortedSource | undefined {
  switch (plan.kind) {
    case 'data-source':
      return { source: plan, keys, conditions: [...conditions, ...plan.conditions] };
    case 'selection':
      return sortedSource(plan.child, keys, [...conditions, ...plan.conditions]);
    case 'distinct':
      return sortedSource(plan.child, keys, conditions);
    case 'window':
      // The rows that a filter above removes still count for the ranks, so the search must not skip them.
      return isRankingWindow(plan) ? sortedSource(plan.child, keysBelowWindow(plan, keys), []) : undefined;
    case 'projection': {
      const byUid = new Map(computedColumns(plan));
      // Substituting a column that occurs several times could double the expression at each level.
      const isSimple = (expression: Expression): boolean => countColumns(expression) <= MAX_SORT_KEY_COLUMNS;
      const below = mapSortItems(keys, (key) => substituteColumns(key, byUid));
      const filters = conditions.map((condition) => substituteColumns(condition, byUid)).filter(isSimple);
      return below.every(({ expression }) => isSimple(expression))
        ? sortedSource(plan.child, below, filters)
        : undefined;
    }
    case 'join':
      if (readsAnyColumn(keys[0]!.expression, uidsOf(plan.left.columns)))
        return sortedSource(plan.left, keys, conditions);
      return plan.type === 'inner' ? sortedSource(plan.right, keys, conditions) : undefined;
    case 'apply':
      return sortedSource(plan.left, keys, conditions);
    default:
      return undefined;
  }
}

const MAX_SORT_KEY_COLUMNS = 8;

function countColumns(expression: Expression): number {
  if (expression.kind !== 'call') return expression.kind === 'column' ? 1 : 0;
  return expression.args.reduce((sum, arg) => sum + countColumns(arg), 0);
}

interface DistanceOrder extends Pick<NearestSearch, 'preconditions'> {
  readonly distance: Expression;
  /** The keys are descending, so NULL sorts last. */
  readonly descending: boolean;
}

/** Returns undefined unless all keys can sort by the same distance, nearest first, with NULL in the same place. */
function distanceOrder(keys: readonly SortItem[], { optimizer }: BuildContext): DistanceOrder | undefined {
  let order: DistanceOrder | undefined;
  for (const { expression, descending } of keys) {
    const score = scoreOf(expression, optimizer);
    const needed = directionConditions(score, descending, optimizer);
    order ??= { distance: score.distance, descending, preconditions: [] };
    if (needed === undefined || descending !== order.descending || !sameExpression(score.distance, order.distance))
      return undefined;
    order = { ...order, preconditions: [...order.preconditions, ...needed] };
  }
  return order;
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

/** If the condition may hold only up to some distance, returns one that is true unless that distance is exceeded. */
function upperBoundOf(
  condition: Expression,
  distance: Expression,
  { optimizer }: BuildContext,
): Expression | undefined {
  if (condition.kind !== 'call' || !/^[<>]=?$/.test(condition.name)) return undefined;
  const [smaller, larger] = condition.name.startsWith('<') ? condition.args : condition.args.toReversed();
  if (!condition.args.some(isExecutionConstant)) return undefined;
  const mustFall = !isExecutionConstant(larger!);
  const score = scoreOf(mustFall ? larger! : smaller!, optimizer);
  const needed = sameExpression(score.distance, distance) ? directionConditions(score, mustFall, optimizer) : undefined;
  return needed?.reduceRight((bound, each) => optimizer.call('or', [optimizer.call('not', [each]), bound]), condition);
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
