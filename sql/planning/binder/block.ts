/**
 * The binder's state for one query block (one SELECT), and the classes that collect the block's aggregates and window
 * functions.
 */

import type { Expression, FieldType } from '../../../engine/index.ts';
import type { AggregateFunction, ColumnReference, LockingClause, WindowSpecification } from '../../../parser/index.ts';
import type { ExpressionIndex } from '../plan/expression-index.ts';
import { columnUids } from '../plan/expressions.ts';
import type {
  AggregateCall,
  CteDefinition,
  LogicalPlan,
  PlanColumn,
  StoredFunctionCall,
  WindowCall,
  WindowPlan,
} from '../plan/logical-plan.ts';
import type { PendingApply } from '../plan/plan-builders.ts';
import { type ClauseName, type ColumnOrigin, FromScope, type IndexedExpression, type ScopeColumn } from './scope.ts';
import { SelectAliases } from './select-aliases.ts';

/** The services that a clause provides to its subqueries. */
export interface EnclosingClause {
  readonly isCondition: boolean;
  /** Present if the clause allows aggregates of its own block. */
  readonly aggregates: AggregateCollector | undefined;
  /** The subquery is inside the arguments of an aggregate of the clause's block. */
  readonly isInAggregate: boolean;
  /** Binds an aggregate that appears in the subquery but belongs to the clause's block. */
  bindAggregate(node: AggregateFunction): Expression;
  /** Resolves VALUES(c). Returns undefined if the clause does not support it. */
  insertedValue(reference: ColumnReference): Expression | undefined;
  /** Resolves a select list alias. Returns undefined if it is not visible in the clause. */
  findAlias(reference: ColumnReference, from: ClauseName): Expression | undefined;
}

export interface QueryBlock {
  readonly outer: QueryBlock | undefined;
  /** The clause of `outer` that contains this block. Undefined for a block in its FROM clause. */
  readonly enclosing: EnclosingClause | undefined;
  scope: FromScope;
  /** The uids of outer columns that this block or a nested one references. */
  readonly correlated: Set<number>;
  /** Grows while the select list is bound. */
  readonly aliases: SelectAliases;
  /** The stored function calls in the select list. */
  readonly calls: { readonly call: StoredFunctionCall; readonly column: PlanColumn }[];
  /** The common table expressions in scope, innermost first. */
  readonly ctes: CteScope | undefined;
  /** FOR UPDATE and FOR SHARE, while FROM is bound. */
  readonly locking?: readonly LockingClause[] | undefined;
  /** Set before ORDER BY is bound, if the block has neither grouping nor DISTINCT. */
  isUngrouped?: boolean;
  /** True for a branch of a set operation. */
  readonly isBranch?: boolean;
}

/** The names of one WITH clause. */
export interface CteScope {
  readonly parent: CteScope | undefined;
  /** Keyed by name. Like table names, CTE names are case-sensitive. */
  readonly tables: Map<string, CteBinding>;
}

export interface CteBinding {
  readonly definition: CteDefinition;
  readonly output: readonly OutputColumn[];
  /** The number of queries it expands to: itself and those that it references. See `expansion-limit.ts`. */
  readonly queries?: number;
  /** Binds another copy, so that each reference can choose its own index. */
  readonly another?: () => CteBinding;
}

export function newBlock(
  outer: QueryBlock | undefined,
  ctes: CteScope | undefined,
  scope = FromScope.empty,
): QueryBlock {
  return { outer, enclosing: undefined, scope, correlated: new Set(), aliases: new SelectAliases(), ctes, calls: [] };
}

/** Returns a sibling block, for a branch of a set operation, a common table expression or a derived table. */
export function siblingBlock(block: QueryBlock, ctes: CteScope | undefined): QueryBlock {
  return { ...newBlock(block.outer, ctes), enclosing: block.enclosing };
}

export function findCte(scope: CteScope | undefined, name: string): CteBinding | undefined {
  return scope && (scope.tables.get(name) ?? findCte(scope.parent, name));
}

/**
 * Calls `resolve` for a block that has an outer one, and then for those around it, until it returns a value. The blocks
 * on the way become correlated with the value's columns.
 */
export function resolveOutwards(
  block: QueryBlock,
  resolve: (inner: QueryBlock) => Expression | undefined,
): Expression | undefined {
  const found = block.outer && (resolve(block) ?? resolveOutwards(block.outer, resolve));
  if (found !== undefined) columnUids(found, block.correlated);
  return found;
}

export interface OutputColumn {
  readonly column: PlanColumn;
  readonly name: string;
  readonly table: string;
  readonly origin: ColumnOrigin | undefined;
  /** True for MIN and MAX, whose result has the type of their argument. */
  readonly isExtreme?: boolean | undefined;
  /** For a literal with invalid bytes, the string type that it was meant to have. */
  readonly meantAs?: FieldType | undefined;
  readonly isVariable?: boolean | undefined;
}

export interface BoundFrom {
  readonly plan: LogicalPlan;
  readonly scope: FromScope;
}

export interface BoundQuery {
  readonly plan: LogicalPlan;
  readonly output: readonly OutputColumn[];
  /** The columns of the FROM clause, if the query is a single block. */
  readonly from?: FromScope;
  /** Set if the query reads indexed expressions: those, and for each output column the one that it passes through. */
  readonly passed?: {
    readonly indexed: readonly IndexedExpression[];
    readonly columns: readonly (ScopeColumn | undefined)[];
  };
}

export interface AggregateCollector {
  readonly calls: AggregateCall[];
  /** The calls whose result an equal call may share, by their arguments. */
  readonly shared: ExpressionIndex<AggregateCall>;
  /** Subqueries inside aggregate arguments. */
  readonly applies: PendingApply[];
}

export interface PendingWindow extends Pick<WindowPlan, 'partitionBy' | 'orderBy' | 'frame'> {
  /** The window's name, for error messages. */
  readonly name: string;
  readonly calls: WindowCall[];
}

export interface WindowCollector {
  readonly windows: PendingWindow[];
  /** WINDOW clause by lower-case name. */
  readonly named: ReadonlyMap<string, WindowSpecification>;
}
