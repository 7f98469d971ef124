/**
 * Physical plans: how a query is computed. Expressions refer to positions of the child's output (joins: left columns,
 * then right); free columns have become parameters. A plan is immutable and shared by all executions.
 */

import type { TableId } from '../../base/index.ts';
import type { Expression, IndexInfo, JsonTablePart, TableInfo } from '../../engine/index.ts';
import type { DagLimit, DagRequest } from '../../tikv-lite/index.ts';
import type { VirtualTable } from '../catalog/virtual-schema.ts';
import type {
  AggregateCall,
  CteDefinition,
  FoundRowsOf,
  PlanColumn,
  RowLock,
  SortItem,
  TextSearch,
  WaitingFunction,
  WindowCall,
  WindowFrame,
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

export interface TableAccess {
  readonly database: string;
  readonly alias: string;
  readonly table: TableInfo;
  /** Table column offsets of the output; -1 is the hidden row id. */
  readonly offsets: readonly number[];
  readonly lock: RowLock | undefined;
  /** Present for tables with partitions. */
  readonly partitions?: PartitionAccess | undefined;
  /** Of the rows that are read, those that pass the conditions, for EXPLAIN. */
  readonly passingRows?: number | undefined;
}

/** Which partitions are read: what each execution finds out of it. The parts of the conditions are the columns that decide. */
export interface PartitionAccess {
  /** Positions among the table's `partitionLeaves`; undefined where the statement names none. */
  readonly named: readonly number[] | undefined;
  readonly condition: KeyCondition | undefined;
  readonly subcondition: KeyCondition | undefined;
}

/** One bound of a key part, inclusive unless `open`. */
export interface RangeBound {
  readonly value: Expression;
  readonly open: boolean;
}

/**
 * Values of leading key parts: alternatives per part, then at most one part with bounds. What is more than that, such as
 * the ranges of an OR, is a condition over the parts behind the points; there are no bounds beside it.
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

/** What must hold of the parts of a key; each execution makes disjoint ranges of it, which may hold more rows. */
export type KeyCondition =
  | KeyPartCondition
  | { readonly kind: 'and'; readonly conditions: readonly KeyCondition[] }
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
  /** All keys where one of the values is true, and else none: `? IS NULL OR …`. */
  | { readonly kind: 'switch'; readonly part: number; readonly values: readonly Expression[] }
  /** LIKE a pattern that may start with a text. */
  | { readonly kind: 'like'; readonly part: number; readonly pattern: Expression; readonly mark: string };

/** At most one row by all parts of a unique key. */
export interface PhysicalPointGet extends PhysicalBase, TableAccess {
  readonly kind: 'point-get';
  /** Undefined: the integer primary key is the handle. */
  readonly index: IndexInfo | undefined;
  readonly key: readonly Expression[];
  /** Over the output columns. */
  readonly conditions: readonly Expression[];
}

/** Rows of ranges of the records or of an index, in key order. */
/** What a multi-valued index is asked for, behind the parts that `ranges` give. */
export interface ArraySearch {
  /** JSON: one element, or an array of them. */
  readonly wanted: Expression;
  /** Rows must have all of them, not just one. */
  readonly needsAll: boolean;
}

/** Ranges of an index, or of the records. */
export interface KeyAccess {
  readonly index: IndexInfo | undefined;
  readonly ranges: KeyRanges;
}

/** Whether a scan, or the path for one, gathers the keys of its records before it reads any. */
export function findsRecords({ array, merged }: Pick<PhysicalScan, 'array' | 'merged'>): boolean {
  return array !== undefined || merged !== undefined;
}

export interface PhysicalScan extends PhysicalBase, TableAccess {
  readonly kind: 'scan';
  /** Undefined: the records themselves. */
  readonly index: IndexInfo | undefined;
  /** The index holds all output columns. */
  readonly covering: boolean;
  readonly ranges: KeyRanges;
  readonly reverse: boolean;
  readonly conditions: readonly Expression[];
  /** Number of the index join, or of the text search, that says which ranges are read. */
  readonly givenBy?: number | undefined;
  readonly array?: ArraySearch | undefined;
  /** Index merge: the records that any of them leads to. */
  readonly merged?: readonly KeyAccess[] | undefined;
  /** Where the table's columnar copy is at hand it answers the rows, in any order; else they are read as ever. */
  readonly isColumnar?: boolean | undefined;
}

/** A scan whose first steps run where the data lies; batches come in the order of the scan. */
export interface PhysicalReader extends PhysicalBase {
  readonly kind: 'reader';
  /** What the stores read; its conditions are part of the DAG. */
  readonly scan: PhysicalScan;
  readonly dag: DagRequest;
  /** Present when the scan's index leads to records: then `dag` is over those records, with their handle as last column. */
  readonly lookup?: PhysicalLookup | undefined;
  /** Parameters of the DAG that hold what only this side can compute; filled before each execution. */
  readonly computed: readonly { readonly slot: number; readonly expression: Expression }[];
}

/** The index half of a reader: what the stores compute over its entries, the handle being the last column. */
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
  /** Those of the filter above it: rows that it would drop may be left out. */
  readonly conditions?: readonly Expression[];
}

export interface PhysicalValues extends PhysicalBase {
  readonly kind: 'values';
  readonly rows: readonly (readonly Expression[])[];
}

export interface PhysicalJsonTable extends PhysicalBase {
  readonly kind: 'json-table';
  readonly alias: string;
  readonly document: Expression;
  readonly part: JsonTablePart;
}

export interface PhysicalStoredCall extends PhysicalBase {
  readonly kind: 'stored-call';
  readonly program: WaitingFunction;
  readonly args: readonly Expression[];
}

export interface PhysicalTextSearch extends PhysicalBase, Omit<TextSearch, 'columns'> {}

export interface PhysicalFilter extends PhysicalBase {
  readonly kind: 'filter';
  readonly child: PhysicalPlan;
  readonly conditions: readonly Expression[];
}

export interface PhysicalProject extends PhysicalBase {
  readonly kind: 'project';
  readonly child: PhysicalPlan;
  readonly expressions: readonly Expression[];
}

export type PhysicalJoinType = 'inner' | 'left' | 'semi' | 'anti' | 'null-aware-anti';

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

/** Every pair of rows; the right side is kept in memory. */
export interface PhysicalLoopJoin extends PhysicalBase {
  readonly kind: 'loop-join';
  readonly type: PhysicalJoinType;
  readonly left: PhysicalPlan;
  readonly right: PhysicalPlan;
  readonly conditions: readonly Expression[];
}

/**
 * A hash join whose right side reads only what a batch of left rows asks for: the scan in `right` with `givenBy` equal to
 * `number` is given the ranges that `bindings` make for each of them.
 */
export interface PhysicalIndexJoin extends PhysicalBase {
  readonly kind: 'index-join';
  readonly type: Exclude<PhysicalJoinType, 'null-aware-anti'>;
  readonly number: number;
  readonly left: PhysicalPlan;
  readonly right: PhysicalPlan;
  /** Left columns that the ranges refer to, and the parameter each is put into. */
  readonly bindings: readonly { readonly column: number; readonly slot: number }[];
  readonly leftKeys: readonly Expression[];
  readonly rightKeys: readonly Expression[];
  readonly nullSafe: readonly boolean[];
  readonly conditions: readonly Expression[];
}

export type PhysicalApplyMode =
  | { readonly kind: 'scalar' }
  | { readonly kind: 'exists' }
  | { readonly kind: 'quantified'; readonly comparison: Expression }
  /** Also the index join: `right` looks the left row's key up. */
  | { readonly kind: 'join'; readonly outer: boolean; readonly conditions: readonly Expression[] };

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
  /** `right` answers the same whenever the left columns that it refers to are the same. */
  readonly isSteady: boolean;
  /** IN over rows that are the same for all left rows: the sides of its equalities, by which they are hashed. */
  readonly keys?: { readonly left: readonly Expression[]; readonly right: readonly Expression[] } | undefined;
}

export interface PhysicalAggregate extends PhysicalBase {
  readonly kind: 'aggregate';
  readonly child: PhysicalPlan;
  readonly groupBy: readonly Expression[];
  readonly aggregates: readonly AggregateCall[];
  /** Rows of one group are neighbours. */
  readonly isOrdered?: boolean | undefined;
  /** Positions in `groupBy` whose values follow from the others. */
  readonly determined?: readonly number[] | undefined;
  /** Each aggregate is the number of all records of this table. */
  readonly countedTable?: TableId | undefined;
}

export interface PhysicalExpand extends PhysicalBase {
  readonly kind: 'expand';
  readonly child: PhysicalPlan;
  readonly groups: readonly Expression[];
}

export interface PhysicalWindow extends PhysicalBase {
  readonly kind: 'window';
  readonly child: PhysicalPlan;
  readonly partitionBy: readonly Expression[];
  readonly orderBy: readonly SortItem[];
  readonly frame: WindowFrame | undefined;
  readonly calls: readonly WindowCall[];
}

export interface PhysicalSort extends PhysicalBase {
  readonly kind: 'sort';
  readonly child: PhysicalPlan;
  readonly items: readonly SortItem[];
}

export interface PhysicalTopN extends PhysicalBase {
  readonly kind: 'top-n';
  readonly child: PhysicalPlan;
  readonly items: readonly SortItem[];
  readonly count: Expression;
  readonly offset: Expression | undefined;
  readonly found: FoundRowsOf | undefined;
}

export interface PhysicalLimit extends PhysicalBase {
  readonly kind: 'limit';
  readonly child: PhysicalPlan;
  readonly count: Expression;
  readonly offset: Expression | undefined;
  readonly found: FoundRowsOf | undefined;
}

export interface PhysicalDistinct extends PhysicalBase {
  readonly kind: 'distinct';
  readonly child: PhysicalPlan;
}

export interface PhysicalSetOperation extends PhysicalBase {
  readonly kind: 'set-operation';
  readonly operator: 'union' | 'intersect' | 'except';
  readonly all: boolean;
  readonly children: readonly PhysicalPlan[];
}

export interface PhysicalCteScan extends PhysicalBase {
  readonly kind: 'cte-scan';
  readonly definition: CteDefinition;
  readonly alias: string;
  /** Undefined inside the recursive step: the rows found last. */
  readonly plan: PhysicalPlan | undefined;
}

export interface PhysicalRecursiveCte extends PhysicalBase {
  readonly kind: 'recursive-cte';
  readonly seed: PhysicalPlan;
  readonly step: PhysicalPlan;
  readonly working: CteDefinition;
  readonly distinct: boolean;
}

export interface PhysicalMaxOneRow extends PhysicalBase {
  readonly kind: 'max-one-row';
  readonly child: PhysicalPlan;
}

/** The rows of all columnar nodes, each of which computes `child` over its share of the tables; in any order. */
export interface PhysicalExchange extends PhysicalBase {
  readonly kind: 'exchange';
  readonly child: PhysicalPlan;
  /** An integer: only those rows come whose value has the share of the node that asks for them. */
  readonly key?: Expression | undefined;
}

export function physicalChildren(plan: PhysicalPlan): readonly PhysicalPlan[] {
  switch (plan.kind) {
    case 'point-get':
    case 'scan':
    case 'reader':
    case 'virtual-scan':
    case 'values':
    case 'json-table':
    case 'stored-call':
    case 'text-search':
      return [];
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
      return [plan.child];
  }
}

/** The same step over other children. */
export function mapPhysicalChildren(plan: PhysicalPlan, map: (child: PhysicalPlan) => PhysicalPlan): PhysicalPlan {
  switch (plan.kind) {
    case 'point-get':
    case 'scan':
    case 'reader':
    case 'virtual-scan':
    case 'values':
    case 'json-table':
    case 'stored-call':
    case 'text-search':
      return plan;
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
      return { ...plan, child: map(plan.child) };
  }
}
