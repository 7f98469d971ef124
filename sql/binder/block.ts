/** One SELECT block while it is being bound, and the collectors its expressions report to. */

import type { Expression } from '../../engine/index.ts';
import type { AggregateFunction, ColumnReference, LockingClause, WindowSpecification } from '../../parser/index.ts';
import type {
  AggregateCall,
  CteDefinition,
  LogicalPlan,
  PlanColumn,
  SortItem,
  StoredCall,
  WindowCall,
  WindowFrame,
} from '../plan/logical-plan.ts';
import type { PendingApply } from '../plan/plan-builders.ts';
import { type ClauseName, type ColumnOrigin, FromScope } from './scope.ts';
import { SelectAliases } from './select-aliases.ts';

/** What a clause lends to the subqueries in it. */
export interface EnclosingClause {
  /** Whether aggregates over the clause's block may stand here. */
  readonly takesAggregates: boolean;
  /** The subquery stands in the arguments of an aggregate of the clause's block. */
  readonly isInAggregate: boolean;
  /** An aggregate that is written in the subquery and belongs to the clause's block. */
  bindAggregate(node: AggregateFunction): Expression;
  /** VALUES(c) of the clause; undefined where it has none. */
  insertedValue(reference: ColumnReference): Expression | undefined;
  /** An expression of the select list by its alias; undefined where the clause does not know them. */
  findAlias(reference: ColumnReference, from: ClauseName): Expression | undefined;
}

export interface Block {
  readonly outer: Block | undefined;
  /** The clause of `outer` in which the block stands; none for what stands in its FROM. */
  readonly enclosing: EnclosingClause | undefined;
  scope: FromScope;
  /** Uids of enclosing blocks that this block, or one below it, refers to. */
  readonly correlated: Set<number>;
  /** Grows while the select list is bound. */
  readonly aliases: SelectAliases;
  /** Of stored functions, in the select list. */
  readonly calls: { readonly call: StoredCall; readonly column: PlanColumn }[];
  /** Common table expressions in sight, innermost first. */
  readonly ctes: CteScope | undefined;
  /** FOR UPDATE and FOR SHARE, while FROM is bound. */
  readonly locking?: readonly LockingClause[] | undefined;
  /** One of the queries of a set operation. */
  readonly isBranch?: boolean;
}

/** The names of one WITH clause. */
export interface CteScope {
  readonly parent: CteScope | undefined;
  /** By name, whose case counts as that of tables does. */
  readonly tables: Map<string, CteBinding>;
}

export interface CteBinding {
  readonly definition: CteDefinition;
  readonly output: readonly OutputColumn[];
  /** Itself, and those that it names; see `expansion.ts`. */
  readonly queries?: number;
  /** Binds it anew: each reference then reads what it needs through the table's keys. */
  readonly another?: () => CteBinding;
}

export function newBlock(outer: Block | undefined, ctes: CteScope | undefined, scope = FromScope.empty): Block {
  return { outer, enclosing: undefined, scope, correlated: new Set(), aliases: new SelectAliases(), ctes, calls: [] };
}

/** Another block in the same place: a branch of a set operation, a common table expression, a derived table. */
export function besides(block: Block, ctes: CteScope | undefined): Block {
  return { ...newBlock(block.outer, ctes), enclosing: block.enclosing };
}

export function findCte(scope: CteScope | undefined, name: string): CteBinding | undefined {
  for (let level = scope; level !== undefined; level = level.parent) {
    const found = level.tables.get(name);
    if (found !== undefined) return found;
  }
  return undefined;
}

export interface OutputColumn {
  readonly column: PlanColumn;
  readonly name: string;
  readonly table: string;
  readonly origin: ColumnOrigin | undefined;
  /** MIN or MAX, which are like what they choose from. */
  readonly isExtreme?: boolean | undefined;
}

export interface BoundQuery {
  readonly plan: LogicalPlan;
  readonly output: readonly OutputColumn[];
}

export interface AggregateCollector {
  readonly calls: AggregateCall[];
  /** Subqueries inside aggregate arguments. */
  readonly applies: PendingApply[];
}

export interface PendingWindow {
  /** For messages. */
  readonly name: string;
  readonly partitionBy: readonly Expression[];
  readonly orderBy: readonly SortItem[];
  readonly frame: WindowFrame | undefined;
  readonly calls: WindowCall[];
}

export interface WindowCollector {
  readonly windows: PendingWindow[];
  /** WINDOW clause by lower-case name. */
  readonly named: ReadonlyMap<string, WindowSpecification>;
}
