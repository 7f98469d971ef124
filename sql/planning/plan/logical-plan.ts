/**
 * Logical plans, which describe what a query computes but not how.
 *
 * Each column has a `uid` that is unique within the statement. A ColumnExpression's `index` is a uid until `resolve.ts`
 * converts it to a position in the child's output. A uid that no child produces is a *free* (outer) column. It is
 * supplied by an enclosing Apply and makes the plan correlated. Pass-through operators keep uids, so an expression can
 * move up or down without being rewritten.
 */

import type {
  AggregateDescriptor,
  Coercibility,
  Expression,
  FieldType,
  IndexInfo,
  JsonTablePathClause,
  OrderByItem,
  TableInfo,
  WindowDescriptor,
} from '../../../engine/index.ts';
import type { VirtualTable } from '../../schema/catalog/virtual-schema.ts';
import type { TableEstimates } from '../../schema/statistics/table-estimates.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';

export interface PlanColumn {
  readonly uid: number;
  readonly type: FieldType;
  /** For EXPLAIN and messages. */
  readonly name: string;
  /**
   * The coercibility of the column's expression, if that is not a plain column. Comparisons with a subquery need it.
   */
  readonly coercibility?: Coercibility | undefined;
}

export type LogicalPlan =
  | DataSource
  | VirtualSource
  | ValuesPlan
  | JsonTablePlan
  | StoredFunctionCall
  | TextSearch
  | Selection
  | Projection
  | Join
  | Apply
  | Aggregation
  | WindowPlan
  | Sort
  | Limit
  | Distinct
  | SetOperation
  | CteReference
  | RecursiveCte
  | GroupingSetExpand
  | MaxOneRow;

interface LogicalBase {
  readonly columns: readonly PlanColumn[];
}

interface LogicalUnary extends LogicalBase {
  readonly child: LogicalPlan;
}

/** A stored table. `columns[i]` stands for the table column at `offsets[i]`; -1 is the hidden row id. */
export interface DataSource extends LogicalBase {
  readonly kind: 'data-source';
  readonly offsets: readonly number[];
  readonly database: string;
  readonly alias: string;
  readonly table: TableInfo;
  /** All must be true; pushed down here for access path selection. */
  readonly conditions: readonly Expression[];
  readonly estimatedRows: number;
  /** The table's statistics. */
  readonly figures: TableEstimates;
  readonly indexHints: IndexHints;
  /** Rows it reads are locked: it is the target of a write or of FOR UPDATE / FOR SHARE. */
  readonly lock: RowLock | undefined;
  /** The leaf partitions named in a PARTITION clause, by position. */
  readonly partitions?: readonly number[] | undefined;
  /** Read from the table's columnar replica, which has no indexes and no order. */
  readonly isColumnar?: boolean | undefined;
  /** The uids of the columns that only `conditions` needs. */
  readonly onlyTested?: ReadonlySet<number> | undefined;
  /** Set if the operator above needs only a few rows of each group. It also accepts all the others. */
  readonly groups?: LooseScanGroups | undefined;
  readonly candidates?: VectorIndexCandidates | undefined;
}

/** A top-N above reads only the rows that a vector index proposes. */
export interface VectorIndexCandidates {
  readonly index: IndexInfo;
  /** The number under which the top-N supplies their keys. */
  readonly number: number;
  readonly estimatedRows: number;
  /** True for the rows within the distance up to which the candidates are complete. */
  readonly isWithinRadius: Expression;
}

/** One matching row is needed for each combination of values, or the rows with the extremes of a further column. */
export interface LooseScanGroups {
  /** Column offsets in the table. */
  readonly offsets: readonly number[];
  readonly extremes: { readonly offset: number; readonly min: boolean; readonly max: boolean } | undefined;
}

export interface IndexHints {
  readonly use: readonly string[] | undefined;
  readonly force: readonly string[] | undefined;
  readonly ignore: readonly string[];
}

export const noIndexHints: IndexHints = { use: undefined, force: undefined, ignore: [] };

export interface RowLock {
  readonly kind: 'update' | 'share';
  readonly wait: 'wait' | 'nowait' | 'skip-locked';
  /** Under READ COMMITTED, a table scan does not wait for rows whose committed version does not match (UPDATE). */
  readonly isSemiConsistent?: boolean | undefined;
}

export interface VirtualSource extends Pick<DataSource, 'columns' | 'offsets' | 'database' | 'alias'> {
  readonly kind: 'virtual-source';
  readonly table: VirtualTable;
}

/** Literal rows; one row without columns stands for a missing FROM. */
export interface ValuesPlan extends LogicalBase {
  readonly kind: 'values';
  readonly rows: readonly (readonly Expression[])[];
}

/** JSON_TABLE, which produces rows from a document. The document may depend on the row of an enclosing Apply. */
export interface JsonTablePlan extends LogicalBase {
  readonly kind: 'json-table';
  readonly alias: string;
  readonly document: Expression;
  readonly part: JsonTablePathClause;
}

/** A function that may wait, and so cannot run inside an expression: a stored function or LOAD_FILE(). */
export type AsyncSqlFunction = ProgramInfo | 'load_file';

/**
 * A call of such a function, which produces one row with the result. The arguments may depend on the row of an
 * enclosing Apply.
 */
export interface StoredFunctionCall extends LogicalBase {
  readonly kind: 'stored-call';
  readonly program: AsyncSqlFunction;
  /** The function may write rows, use session state or generate values, whatever its definition declares. */
  readonly hasEffects: boolean;
  readonly args: readonly Expression[];
}

/**
 * A full-text search. It produces one string with the table-wide statistics that MATCH needs. On request it also
 * supplies the key ranges of the candidate rows, to the scan whose `givenBy` is `number`.
 */
export interface TextSearch extends LogicalBase {
  readonly kind: 'text-search';
  readonly table: TableInfo;
  readonly index: IndexInfo;
  readonly against: Expression;
  readonly mode: 'natural' | 'expansion' | 'boolean';
  readonly number: number;
  /** The table's estimated row count. */
  readonly rows: number;
}

export interface Selection extends LogicalUnary {
  readonly kind: 'selection';
  readonly conditions: readonly Expression[];
  /** The conditions must not be pushed down, so that they see only the output rows of `child`. */
  readonly isFixed?: boolean;
}

export interface Projection extends LogicalUnary {
  readonly kind: 'projection';
  readonly expressions: readonly Expression[];
  /** The computed columns may fail for other rows than those of `child`, so no condition on them is pushed down. */
  readonly isFixed?: boolean;
}

export type JoinType = 'inner' | 'left' | 'semi' | 'anti' | 'null-aware-anti';

/**
 * Semi and anti joins output the left columns only. 'null-aware-anti' is NOT IN: no row passes where a comparison of the
 * *first* condition is NULL. STRAIGHT_JOIN keeps its order.
 */
export interface Join extends LogicalBase {
  readonly kind: 'join';
  readonly type: JoinType;
  readonly left: LogicalPlan;
  readonly right: LogicalPlan;
  readonly conditions: readonly Expression[];
  readonly straight: boolean;
  /** It is straight because the optimizer has chosen its sides, not because the statement says so. */
  readonly isReordered?: boolean;
}

export type ApplyMode =
  /** Appends the single value of `right`, NULL when it has no row; more rows are error 1242. */
  | { readonly kind: 'scalar' }
  /** Appends 1 or 0. */
  | { readonly kind: 'exists' }
  /** Appends TRUE, FALSE or NULL: whether `comparison` (over left and right columns) is true for any row of `right`. */
  | { readonly kind: 'quantified'; readonly comparison: Expression }
  /** A lateral derived table: each left row joined with the rows `right` has for it. */
  | { readonly kind: 'join'; readonly outer: boolean }
  /** Like `result`, for a subquery or call that must be evaluated at this point, and so never becomes a join. */
  | ({ readonly kind: 'in-place'; readonly result: ApplyMode } & SubqueryEvaluationRules);

export interface SubqueryEvaluationRules {
  /** If present, `right` runs only for the rows for which this is true. Other rows get a result that nothing reads. */
  readonly guard: Expression | undefined;
  /** Each row passes through the operators above before `right` runs for the next one. */
  readonly isSequential: boolean;
  /** `right` runs again for each row, even if the values that it reads from that row are the same. */
  readonly isRepeated: boolean;
}

/** Evaluates `right` for each row of `left`. */
export interface Apply extends LogicalBase {
  readonly kind: 'apply';
  readonly mode: ApplyMode;
  readonly left: LogicalPlan;
  readonly right: LogicalPlan;
}

export interface AggregateCall {
  readonly uid: number;
  /** Includes the call's arguments. */
  readonly descriptor: AggregateDescriptor;
}

/** Outputs the group columns, then the aggregates. Without `groupBy` it returns exactly one row. */
export interface Aggregation extends LogicalUnary {
  readonly kind: 'aggregation';
  readonly groupBy: readonly Expression[];
  readonly aggregates: readonly AggregateCall[];
}

/**
 * Repeats each row once per grouping set. `columns` are the child's columns, then one copy per group that is NULL where
 * the set lacks it, then the position of the set.
 */
export interface GroupingSetExpand extends LogicalUnary {
  readonly kind: 'expand';
  readonly groups: readonly Expression[];
  /** Each set lists positions in `groups`. */
  readonly sets: readonly (readonly number[])[];
}

export type SortItem = OrderByItem;

export type FrameBound =
  | { readonly kind: 'current-row' }
  | { readonly kind: 'unbounded-preceding' }
  | { readonly kind: 'unbounded-following' }
  /** ROWS n PRECEDING (-1) or FOLLOWING (1). */
  | { readonly kind: 'rows'; readonly sign: 1 | -1; readonly count: Expression }
  /** A RANGE bound. `target` computes the ORDER BY value at the bound from the current row. */
  | { readonly kind: 'range'; readonly target: Expression };

export interface WindowFrame {
  readonly unit: 'rows' | 'range';
  readonly start: FrameBound;
  readonly end: FrameBound;
}

export interface WindowCall {
  readonly uid: number;
  /** Includes the call's arguments. */
  readonly descriptor: WindowDescriptor;
}

/** Appends one column per call; all calls share partition, order and frame. */
export interface WindowPlan extends LogicalUnary {
  readonly kind: 'window';
  readonly partitionBy: readonly Expression[];
  readonly orderBy: readonly SortItem[];
  readonly frame: WindowFrame | undefined;
  readonly calls: readonly WindowCall[];
}

export interface Sort extends LogicalUnary {
  readonly kind: 'sort';
  readonly items: readonly SortItem[];
}

/** What FOUND_ROWS() counts: the rows up to the limit, or, with SQL_CALC_FOUND_ROWS, all rows without the limit. */
export type FoundRowsMode = 'limit' | 'all';

/** Row counts are constants or parameters. */
export interface Limit extends LogicalUnary {
  readonly kind: 'limit';
  /** Set only on the statement's outermost limit. */
  readonly found?: FoundRowsMode | undefined;
  readonly offset: Expression | undefined;
  readonly count: Expression;
}

export interface Distinct extends LogicalUnary {
  readonly kind: 'distinct';
}

/** Children have the same number of columns with the types of `columns`; their uids differ. */
export interface SetOperation extends LogicalBase {
  readonly kind: 'set-operation';
  readonly operator: 'union' | 'intersect' | 'except';
  readonly all: boolean;
  readonly children: readonly LogicalPlan[];
}

/** A common table expression that is computed once and read by every reference with its own uids. */
export interface CteDefinition {
  readonly name: string;
  plan: LogicalPlan | undefined;
  references: number;
  /** It is materialized with all its columns even if it has only one reference. */
  readonly isKept?: boolean | undefined;
  /** A condition on the columns of `plan` that holds for every row that some reference keeps. */
  neededRows?: Expression | undefined;
  /** `plan` with its conditions pushed down, which is the form that row estimates need. */
  estimated?: LogicalPlan | undefined;
}

export interface CteReference extends LogicalBase {
  readonly kind: 'cte-reference';
  readonly definition: CteDefinition;
  readonly alias: string;
}

/**
 * Runs `seed`, then repeats `step` until it finds no new rows. Inside `step`, a `cte-reference` to `working` reads the
 * rows of the previous iteration.
 */
export interface RecursiveCte extends LogicalBase {
  readonly kind: 'recursive-cte';
  readonly seed: LogicalPlan;
  readonly step: LogicalPlan;
  readonly working: CteDefinition;
  readonly distinct: boolean;
}

/** Throws 1242 when the child has more than one row. */
export interface MaxOneRow extends LogicalUnary {
  readonly kind: 'max-one-row';
}

export function childrenOf(plan: LogicalPlan): readonly LogicalPlan[] {
  switch (plan.kind) {
    case 'join':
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
