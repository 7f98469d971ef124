/**
 * Physical plans, which describe how a query is computed. Expressions refer to columns by their position in the child's
 * output; for a join, the left columns come before the right ones. Columns of an outer query are parameters. A plan is
 * immutable and shared by all executions.
 */

import type { TableId } from '../../../base/index.ts';
import type { Expression, IndexInfo, IndexMetric } from '../../../engine/index.ts';
import type { DagLimit, DagRequest } from '../../../tikv-lite/index.ts';
import type { VirtualTable } from '../../schema/catalog/virtual-schema.ts';
import type { ValueBound } from '../../schema/statistics/table-estimates.ts';
import type {
  Aggregation,
  ApplyMode,
  CteDefinition,
  CteReference,
  DataSource,
  FoundRowsMode,
  GroupingSetExpand,
  JoinType,
  JsonTablePlan,
  PlanColumn,
  RecursiveCte,
  SetOperation,
  Sort,
  SortItem,
  StoredFunctionCall,
  SubqueryEvaluationRules,
  TextSearch,
  ValuesPlan,
  WindowPlan,
} from './logical-plan.ts';

export type PhysicalPlan =
  | PhysicalPointGet
  | PhysicalScan
  | PhysicalReader
  | PhysicalVirtualScan
  | PhysicalValues
  | PhysicalJsonTable
  | PhysicalStoredCall
  | PhysicalTextSearch
  | PhysicalFilter
  | PhysicalProject
  | PhysicalHashJoin
  | PhysicalLoopJoin
  | PhysicalIndexJoin
  | PhysicalApply
  | PhysicalAggregate
  | PhysicalExpand
  | PhysicalWindow
  | PhysicalSort
  | PhysicalTopN
  | PhysicalLimit
  | PhysicalDistinct
  | PhysicalSetOperation
  | PhysicalCteScan
  | PhysicalRecursiveCte
  | PhysicalMaxOneRow
  | PhysicalExchange;

interface PhysicalBase {
  readonly columns: readonly PlanColumn[];
  readonly estimatedRows: number;
}

interface PhysicalUnary extends PhysicalBase {
  readonly child: PhysicalPlan;
}

export interface TableAccess extends Pick<DataSource, 'database' | 'alias' | 'table' | 'lock'> {
  /** Table column offsets of the output; -1 is the hidden row id. */
  readonly offsets: readonly number[];
  /** Present for tables with partitions. */
  readonly partitions?: PartitionAccess | undefined;
  /** The estimated number of rows that pass the conditions, for EXPLAIN. */
  readonly passingRows?: number | undefined;
}

/**
 * The input of partition pruning, which runs at each execution. The key parts of the conditions are the partition
 * columns.
 */
export interface PartitionAccess {
  /** The positions in `partitionLeaves` that a PARTITION clause names, or undefined without one. */
  readonly named: readonly number[] | undefined;
  readonly condition: KeyCondition | undefined;
  readonly subcondition: KeyCondition | undefined;
  /** The other filters on partitioning columns, such as `YEAR(at) = 2024`. A column's index is its offset in the table. */
  readonly filters?: readonly Expression[];
}

/** One bound of a key part, inclusive unless `open`. */
export type RangeBound = ValueBound;

/**
 * The ranges of a key: a list of values for each leading part, then bounds on at most one more part. Anything more
 * complex, such as an OR of ranges, is a `condition` on the parts after the points, and then there are no bounds.
 */
export interface KeyRanges {
  readonly points: readonly KeyPoint[];
  readonly low: RangeBound | undefined;
  readonly high: RangeBound | undefined;
  readonly condition?: KeyCondition | undefined;
}

export interface KeyPoint {
  readonly values: readonly Expression[];
  /** IS NULL and <=>: NULL is a value to look for. Elsewhere it matches nothing. */
  readonly nullSafe: boolean;
}

/** A condition on the parts of a key. Each execution converts it to disjoint ranges, which may include extra rows. */
export type KeyCondition =
  | KeyPartCondition
  | {
      readonly kind: 'and';
      readonly conditions: readonly KeyCondition[];
      /** If set, the conditions are lists of so many points, and only the points at the same position combine. */
      readonly listedRows?: number;
    }
  | { readonly kind: 'or'; readonly conditions: readonly KeyCondition[] };

/** `part`: position in the key. */
export type KeyPartCondition =
  | ({ readonly kind: 'points'; readonly part: number } & KeyPoint)
  /** Without any bound: IS NOT NULL. */
  | {
      readonly kind: 'bounds';
      readonly part: number;
      readonly low: RangeBound | undefined;
      readonly high: RangeBound | undefined;
    }
  /** NOT IN, and <> with one value. */
  | { readonly kind: 'others'; readonly part: number; readonly values: readonly Expression[] }
  /** Matches all keys if one of the values is true, and otherwise none, as in `? IS NULL OR …`. */
  | { readonly kind: 'switch'; readonly part: number; readonly values: readonly Expression[] }
  /** A LIKE pattern, which gives a range if it has a literal prefix. */
  | { readonly kind: 'like'; readonly part: number; readonly pattern: Expression; readonly mark: string };

/** Reads at most one row, by all parts of a unique key. */
export interface PhysicalPointGet extends PhysicalBase, TableAccess {
  readonly kind: 'point-get';
  /** Undefined: the integer primary key is the handle. */
  readonly index: IndexInfo | undefined;
  readonly key: readonly Expression[];
  /** Over the output columns. */
  readonly conditions: readonly Expression[];
}

/** A lookup in a multi-valued index, on the key part after those that `ranges` fixes. */
export interface ArraySearch {
  /** JSON: one element, or an array of them. */
  readonly wanted: Expression;
  /** Rows must have all of them, not just one. */
  readonly needsAll: boolean;
}

/** A search in a spatial index for the rows that meet the bounding box of a geometry. */
export interface SpatialWindowSearch {
  readonly geometry: Expression;
  /** If this is true, other rows may match too, and the whole table is read. */
  readonly readsAllIf: Expression | undefined;
}

/** Ranges of an index, or of the table's rows. */
export interface KeyAccess {
  /** Undefined for a table scan in handle order. */
  readonly index: IndexInfo | undefined;
  readonly ranges: KeyRanges;
  readonly array?: ArraySearch | undefined;
  readonly window?: SpatialWindowSearch | undefined;
}

/** A skip scan or loose index scan, which seeks from one value of the leading key parts (a group) to the next. */
export interface SkipScanSpec {
  /** The number of leading key parts that form a group. */
  readonly parts: number;
  /** The ranges within each group, over the remaining parts. */
  readonly ranges: KeyRanges;
  /** Set for a loose index scan, which needs only one matching row of each group, or those with these extremes. */
  readonly loose?: MinMaxSpec | undefined;
  readonly estimatedGroups: number;
  /** The statistics do not show that the groups are large, so the operator has to find out. */
  readonly isGuess?: boolean | undefined;
}

/** Which extreme values of a column are needed. */
export interface MinMaxSpec {
  readonly min: boolean;
  readonly max: boolean;
}

/** Returns whether a scan or access path finds its ranges by reading an index, so that they are not known in advance. */
export function hasDynamicRanges(scan: KeyAccess & Pick<PhysicalScan, 'merged' | 'skipping' | 'candidates'>): boolean {
  return (scan.array ?? scan.window ?? scan.merged ?? scan.skipping ?? scan.candidates) !== undefined;
}

export interface PhysicalScan extends PhysicalBase, TableAccess, KeyAccess {
  readonly kind: 'scan';
  /** The index holds all output columns. */
  readonly covering: boolean;
  readonly reverse: boolean;
  readonly conditions: readonly Expression[];
  /** The number of the index join or full-text search that supplies the ranges. */
  readonly givenBy?: number | undefined;
  /** For a full-text search, a constant condition that is true if rows that it does not find can match too. */
  readonly readsAllIf?: Expression | undefined;
  /** For an index merge, the accesses whose rows are united. */
  readonly merged?: readonly KeyAccess[] | undefined;
  readonly skipping?: SkipScanSpec | undefined;
  /** The scan reads the candidates of a vector search, which `givenBy` supplies. Without any, `exact` runs instead. */
  readonly candidates?: { readonly index: IndexInfo; readonly exact: PhysicalPlan } | undefined;
  /** The scan searches a vector index of the columnar replica. It returns keys, each with two bounds of its distance. */
  readonly probe?: VectorProbe | undefined;
  /** The number of rows that a LIMIT is expected to take through the operators in between. It sizes the first batch. */
  readonly expectedRows?: number | undefined;
  /** An OFFSET above discards the first `rows` rows, and until then only these output columns of them are read. */
  readonly discarded?: { readonly rows: Expression; readonly neededColumns: readonly number[] } | undefined;
  /**
   * Set if the rows of several partitions must be in one order. 'sequence' reads one partition after the other. With
   * sort items, which are output columns, all partitions are read at once and merged.
   */
  readonly partitionOrder?: 'sequence' | readonly SortItem[] | undefined;
  /** The plan relies on the key order instead of sorting. */
  readonly providesOrder?: true;
  /** Entries with equal index columns must come in the order of their BIGINT UNSIGNED handles. */
  readonly ordersUnsignedHandles?: boolean | undefined;
  readonly paddedOrder?: PaddedOrder | undefined;
  /** Read from the columnar replica, in any order, if it is available. Otherwise the row store is used. */
  readonly isColumnar?: boolean | undefined;
}

/** The required order depends on PAD SPACE strings, whose keys are not quite in the order of their values. */
export interface PaddedOrder {
  /** The positions of those strings among the stored key parts, in ascending order. */
  readonly parts: readonly number[];
  /** If each range has a single value for those parts, it is enough to sort the ranges. */
  readonly sorts: 'ranges' | 'keys';
}

/** Returns whether the scan returns the keys of a range in another order than they are stored in. */
export function reordersKeys({ ordersUnsignedHandles, paddedOrder }: PhysicalScan): boolean {
  return ordersUnsignedHandles === true || paddedOrder?.sorts === 'keys';
}

/** A scan whose first operators are pushed down to the stores. Batches arrive in scan order. */
export interface PhysicalReader extends PhysicalBase {
  readonly kind: 'reader';
  /** The scan that the stores run. Its conditions are part of the DAG. */
  readonly scan: PhysicalScan;
  readonly dag: DagRequest;
  /** Present for an index lookup. `dag` then runs on the table rows, with the handle as the last column. */
  readonly lookup?: PhysicalLookup | undefined;
  /** DAG parameters that only the gateway can compute. They are set before each execution. */
  readonly computed: readonly { readonly slot: number; readonly expression: Expression }[];
}

/** The index half of a lookup reader, which the stores evaluate on index entries. The handle is the last column. */
export interface PhysicalLookup {
  /** Over the scan's columns, all of which the index holds. */
  readonly conditions: readonly Expression[];
  readonly limit: DagLimit | undefined;
  readonly dag: DagRequest;
}

export interface PhysicalVirtualScan extends PhysicalBase {
  readonly kind: 'virtual-scan';
  readonly table: VirtualTable;
  readonly alias: string;
  readonly offsets: readonly number[];
  /** The conditions of the filter above. The table may omit rows that fail them. */
  readonly conditions?: readonly Expression[];
}

export interface PhysicalValues extends PhysicalBase, ValuesPlan {}

export interface PhysicalJsonTable extends PhysicalBase, JsonTablePlan {}

export interface PhysicalStoredCall extends PhysicalBase, Omit<StoredFunctionCall, 'hasEffects'> {}

export interface PhysicalTextSearch extends PhysicalBase, Omit<TextSearch, 'columns'> {}

export interface PhysicalFilter extends PhysicalUnary {
  readonly kind: 'filter';
  readonly conditions: readonly Expression[];
  /** The conditions do not depend on the row. They are tested once, and the child runs only if they hold. */
  readonly isConstant?: boolean | undefined;
}

export interface PhysicalProject extends PhysicalUnary {
  readonly kind: 'project';
  readonly expressions: readonly Expression[];
}

export type PhysicalJoinType = JoinType;

export interface PhysicalHashJoin extends PhysicalBase {
  readonly kind: 'hash-join';
  readonly type: PhysicalJoinType;
  readonly left: PhysicalPlan;
  /** Built into the hash table. */
  readonly right: PhysicalPlan;
  readonly leftKeys: readonly Expression[];
  readonly rightKeys: readonly Expression[];
  readonly nullSafe: readonly boolean[];
  /** Over left and right columns. */
  readonly conditions: readonly Expression[];
}

/** A nested-loop join over all pairs of rows. The right side is kept in memory. */
export interface PhysicalLoopJoin extends Omit<PhysicalHashJoin, 'kind' | 'leftKeys' | 'rightKeys' | 'nullSafe'> {
  readonly kind: 'loop-join';
}

/**
 * A hash join whose right side reads only the keys of the current batch of left rows. The scan in `right` whose
 * `givenBy` equals `number` receives the ranges that `bindings` produce for each left row.
 */
export interface PhysicalIndexJoin extends Omit<PhysicalHashJoin, 'kind'> {
  readonly kind: 'index-join';
  readonly type: Exclude<PhysicalJoinType, 'null-aware-anti'>;
  readonly number: number;
  /** Left columns that the ranges refer to, and the parameter each is put into. */
  readonly bindings: readonly { readonly column: number; readonly slot: number }[];
  /** The plan above relies on the order of the left rows, and may stop early. Each has at most one match. */
  readonly keepsOrder?: boolean;
}

/** The mode 'join' is a lateral join, or a row-by-row index join in which `right` looks up the left row's key. */
export type PhysicalApplyMode = Exclude<ApplyMode, { kind: 'in-place' }>;

export interface PhysicalApply extends PhysicalBase {
  readonly kind: 'apply';
  readonly mode: PhysicalApplyMode;
  readonly left: PhysicalPlan;
  readonly right: PhysicalPlan;
  /** Left columns that `right` refers to, and the parameter each is put into. */
  readonly bindings: readonly { readonly column: number; readonly slot: number }[];
  /** Common table expressions whose rows depend on the left row. */
  readonly correlatedCtes: readonly CteDefinition[];
  /** `right` is computed for each left row, though it may refer to none of its columns. */
  readonly isRepeated: boolean;
  /** `right` is deterministic for given values of the left columns that it references. */
  readonly isSteady: boolean;
  /** Present if the subquery or call is evaluated where it stands in its expression. The guard reads the left row. */
  readonly placement?: SubqueryEvaluationRules | undefined;
  /** For an uncorrelated IN, the two sides of its equalities, which serve as hash keys. */
  readonly keys?: { readonly left: readonly Expression[]; readonly right: readonly Expression[] } | undefined;
}

export interface PhysicalAggregate extends PhysicalUnary, Pick<Aggregation, 'groupBy' | 'aggregates'> {
  readonly kind: 'aggregate';
  /** The rows of each group are adjacent, so stream aggregation is possible. */
  readonly isOrdered?: boolean | undefined;
  /** The positions in `groupBy` that are functionally dependent on the others. */
  readonly determined?: readonly number[] | undefined;
  /** Set if every aggregate is just the row count of this table. */
  readonly countedTable?: TableId | undefined;
}

export interface PhysicalExpand extends PhysicalUnary, Omit<GroupingSetExpand, 'child'> {}

export interface PhysicalWindow extends PhysicalUnary, Omit<WindowPlan, 'child'> {}

export interface PhysicalSort extends PhysicalUnary, Omit<Sort, 'child'> {}

export interface PhysicalTopN extends Omit<PhysicalLimit, 'kind'> {
  readonly kind: 'top-n';
  readonly items: readonly SortItem[];
  readonly nearest?: NearestSearch | undefined;
}

/** How a top-N by distance gets candidates from a vector index, for the scan below it. */
export interface NearestSearch {
  readonly query: Expression;
  readonly search: PhysicalScan & { readonly probe: VectorProbe };
  /** Conditions on the constants of the sort key. Unless all are true, it does not sort by distance, and the search is exact. */
  readonly preconditions: readonly Expression[];
  /** The slot for the distance up to which the candidates are complete. It is also the `givenBy` of the scan. */
  readonly radiusSlot: number;
  /** The query's upper bounds on the distance, applied to the radius. If one is not true, no further row can match. */
  readonly bounds: readonly Expression[];
}

export interface VectorProbe {
  readonly columnOffset: number;
  readonly metric: IndexMetric;
  /** A scan with the conditions that the replica tests, and their columns. */
  readonly filter: PhysicalScan;
  /** The parameter slots of the query vector and of the number of rows to find. */
  readonly querySlot: number;
  readonly countSlot: number;
  /** The number that stands for a NULL distance, which sorts before or after all others. */
  readonly nullDistance: number;
  readonly skipsNullVectors: boolean;
  /** A hint names the index, so it is used even for a small table. */
  readonly isForced: boolean;
}

/** Returns whether the plan uses a vector index. It then has to run in the server, which can reach the replicas. */
export function usesVectorIndex(plan: PhysicalPlan): boolean {
  return plan.kind === 'scan' ? plan.candidates !== undefined : physicalChildren(plan).some(usesVectorIndex);
}

export interface PhysicalLimit extends PhysicalUnary {
  readonly kind: 'limit';
  readonly count: Expression;
  readonly offset: Expression | undefined;
  readonly found: FoundRowsMode | undefined;
  /** The estimated number of rows that it takes from its input, if that is more than it returns. */
  readonly consumedRows?: number | undefined;
}

export interface PhysicalDistinct extends PhysicalUnary {
  readonly kind: 'distinct';
}

export interface PhysicalSetOperation extends PhysicalBase, Omit<SetOperation, 'children'> {
  readonly children: readonly PhysicalPlan[];
}

export interface PhysicalCteScan extends PhysicalBase, Omit<CteReference, 'kind'> {
  readonly kind: 'cte-scan';
  /** Undefined inside the recursive step, where it reads the rows of the previous iteration. */
  readonly plan: PhysicalPlan | undefined;
}

export interface PhysicalRecursiveCte extends PhysicalBase, Omit<RecursiveCte, 'seed' | 'step'> {
  readonly seed: PhysicalPlan;
  readonly step: PhysicalPlan;
}

export interface PhysicalMaxOneRow extends PhysicalUnary {
  readonly kind: 'max-one-row';
}

/** Gathers, in any order, the rows of all columnar nodes, each of which runs `child` on its shard of the tables. */
export interface PhysicalExchange extends PhysicalUnary {
  readonly kind: 'exchange';
  /** An integer shuffle key. Each node receives only the rows whose key belongs to its shard. */
  readonly key?: Expression | undefined;
}

export function physicalChildren(plan: PhysicalPlan): readonly PhysicalPlan[] {
  switch (plan.kind) {
    case 'cte-scan':
      return plan.plan === undefined ? [] : [plan.plan];
    case 'hash-join':
    case 'loop-join':
    case 'index-join':
    case 'apply':
      return [plan.left, plan.right];
    case 'set-operation':
      return plan.children;
    case 'recursive-cte':
      return [plan.seed, plan.step];
    default:
      return 'child' in plan ? [plan.child] : [];
  }
}

/** Returns the same operator with mapped children. */
export function mapPhysicalChildren(plan: PhysicalPlan, map: (child: PhysicalPlan) => PhysicalPlan): PhysicalPlan {
  switch (plan.kind) {
    case 'cte-scan':
      return plan.plan === undefined ? plan : { ...plan, plan: map(plan.plan) };
    case 'hash-join':
    case 'loop-join':
    case 'index-join':
    case 'apply':
      return { ...plan, left: map(plan.left), right: map(plan.right) };
    case 'set-operation':
      return { ...plan, children: plan.children.map(map) };
    case 'recursive-cte':
      return { ...plan, seed: map(plan.seed), step: map(plan.step) };
    default:
      return 'child' in plan ? { ...plan, child: map(plan.child) } : plan;
  }
}

export function hasColumnarScan(plan: PhysicalPlan): boolean {
  return plan.kind === 'scan' ? plan.isColumnar === true : physicalChildren(plan).some(hasColumnarScan);
}
