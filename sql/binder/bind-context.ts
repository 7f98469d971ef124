/**
 * What the binder shares over one statement: the schema it binds to, uid and parameter slot counters, and the subqueries
 * that are evaluated once, before the statement's own plan.
 */

import {
  type Collation,
  type Expression,
  type FieldType,
  fieldTypes,
  type ResolveOptions,
  resolveFunction,
  type SqlMode,
  type SqlWarning,
  sqlErrors,
  type TableInfo,
  type TypedValue,
} from '../../engine/index.ts';
import type { QueryExpression, Select } from '../../parser/index.ts';
import type { CatalogSnapshot } from '../catalog/catalog-snapshot.ts';
import { isTemporaryTable } from '../catalog/temporary-ids.ts';
import { Expansion } from '../plan/expansion-limit.ts';
import type { LogicalPlan } from '../plan/logical-plan.ts';
import { type GuardedTable, type Need, needColumn, type ViewNeed } from '../statement/required-privileges.ts';
import type { TableFigures } from '../statistics/table-figures.ts';
import { containsNode } from './ast-walk.ts';
import type { Block, BoundQuery } from './block.ts';
import type { MergedView } from './merged-view.ts';
import type { FromScope, Relation, ScopeColumn } from './scope.ts';

/**
 * Everything a plan depends on besides the statement. A plan that was made with an answer of `variable` or `userVariable`
 * beyond the key of the plan caches is kept by nobody.
 */
export interface PlanEnvironment {
  readonly catalog: CatalogSnapshot;
  readonly currentDatabase: string | null;
  readonly sqlMode: SqlMode;
  readonly collationConnection: Collation;
  /** System variables that types depend on, and `@@x` and `@x` while their types are inferred. */
  variable(scope: 'session' | 'global' | undefined, name: string): TypedValue;
  userVariable(name: string): TypedValue;
  /** Types of `?` markers or of literal slots; undefined where unknown (PREPARE). */
  readonly parameterTypes: readonly (FieldType | undefined)[];
  /** Told the types that markers should have, as far as their uses say it; more than once for some. */
  describeMarker?(index: number, type: FieldType): void;
  /** The client counts found rows instead of changed ones (CLIENT_FOUND_ROWS). */
  readonly countFoundRows: boolean;
  /** The statement is a query of its own, whose tables may be read AS OF a timestamp; the session sees to it. */
  readonly mayReadPast?: boolean | undefined;
  /** Filters, partial aggregates and limits run on the stores where they can. */
  readonly pushDown?: boolean | undefined;
  /** Tables that are read from their columnar copies where no hint says otherwise; absent: none. */
  isColumnar?(table: TableInfo): boolean;
  /** Those that can be, should a hint say so. */
  hasColumns?(table: TableInfo): boolean;
  /** No hint leads to rows. */
  readonly readsOnlyColumns?: boolean | undefined;
  /** What the statement needs to be allowed to do: binding adds columns and views to it. */
  readonly needs: Need[];
  /** What is known of the data of a table. */
  figures(table: TableInfo): TableFigures;
  /** Told the plan after each logical rule. */
  trace?(rule: string, plan: LogicalPlan): void;
}

/** The table as privileges know it; a session may do anything with its own temporary tables. */
export function guardOf(database: string, table: TableInfo): GuardedTable | undefined {
  return isTemporaryTable(table) ? undefined : { database, table: table.name };
}

/** A subquery without free columns: computed once per execution, its value put into parameter `slot`. */
export interface InitialSubquery {
  readonly slot: number;
  readonly mode: 'scalar' | 'exists';
  readonly plan: LogicalPlan;
}

/** What a view's text was written under; without a collation it is that of whoever asks. */
export interface ViewSettings {
  readonly currentDatabase: string;
  readonly collationConnection?: Collation;
}

/** The recursive steps of binding, passed in so that the files of the binder form no cycle. */
export interface BinderSteps {
  query(context: BindContext, node: QueryExpression, block: Block): BoundQuery;
  view(context: BindContext, view: TableInfo, database: string): BoundQuery;
  mergedView(
    context: BindContext,
    view: TableInfo,
    relation: Relation,
    merged: Map<Relation, MergedView>,
  ): { readonly plan: LogicalPlan; readonly scope: FromScope } | undefined;
}

type ColumnPrivilege = 'SELECT' | 'INSERT' | 'UPDATE';

const MAX_SUBQUERY_DEPTH = 63;
const MAX_VIEW_DEPTH = 32;

export class BindContext {
  #environment: PlanEnvironment;
  readonly resolveOptions: ResolveOptions;
  readonly initialSubqueries: InitialSubquery[] = [];
  /** Literal slots whose value shaped the plan: it holds for these values only. */
  readonly fixedSlots = new Set<number>();
  readonly rowIdType: FieldType = { ...fieldTypes.bigint(), nullable: false };
  /** Warnings that the statement gives each time it runs. */
  readonly warnings: SqlWarning[] = [];
  /** Literals and markers that were met while binding. */
  readonly usedSlots = new Set<number>();
  /** The one that may ask for SQL_CALC_FOUND_ROWS, where the statement is a query. */
  leadingSelect: Select | undefined;
  /** The whole statement, where it is a query. */
  statement: QueryExpression | undefined;
  /** What is bound is part of a table's definition. */
  isOfTable = false;
  #setsVariables: boolean | undefined;
  readonly #steps: BinderSteps;
  /** Ids of the stored tables that the statement names, also by way of views. */
  readonly namedTables = new Set<number>();
  /** Those of them that it reads FOR UPDATE ('write') or only FOR SHARE ('read'). */
  readonly lockingReads = new Map<number, 'read' | 'write'>();
  /** Those that the statement names, and how: id → alias. */
  readonly temporaryTables = new Map<number, string>();
  /** Set while the FROM of a statement that writes is bound: the views in it that can be written through. */
  mergedViews: Map<Relation, MergedView> | undefined;
  readonly expansion = new Expansion();
  #uid = 0;
  #slot: number;
  #depth = 0;
  #viewDepth = 0;

  constructor(environment: PlanEnvironment, steps: BinderSteps) {
    this.#environment = environment;
    this.#steps = steps;
    this.#slot = environment.parameterTypes.length;
    this.resolveOptions = {
      collationConnection: environment.collationConnection,
      sqlMode: environment.sqlMode,
      divPrecisionIncrement: Number(environment.variable('session', 'div_precision_increment').value ?? 4),
      groupConcatMaxLength: Number(environment.variable('session', 'group_concat_max_len').value ?? 1024),
      database: environment.currentDatabase,
    };
  }

  get environment(): PlanEnvironment {
    return this.#environment;
  }

  /**
   * Binds the text of a view: in its own database, with no temporary table in sight. None of its literals are the
   * statement's, and what it does is the business of its definer, or of whoever asks.
   */
  inView<T>(view: Omit<ViewNeed, 'kind' | 'needs'>, settings: ViewSettings, bind: () => T): T {
    this.expansion.view();
    const outer = this.#environment;
    const needs: Need[] = [];
    outer.needs.push({ kind: 'view', ...view, needs });
    this.#environment = { ...outer, ...settings, needs, catalog: outer.catalog.stored };
    try {
      return bind();
    } finally {
      this.#environment = outer;
    }
  }

  /**
   * The statement uses this table. The needs of its text normally include the table. If they resolved the name differently,
   * SELECT is required here, so that no table is used unchecked.
   */
  needsTable(guarded: GuardedTable | undefined): void {
    if (guarded === undefined) return;
    const { needs } = this.#environment;
    const { database, table } = guarded;
    if (needs.some((need) => need.kind === 'table' && need.table === table && need.database === database)) return;
    needs.push({ kind: 'table', database, table, privileges: ['SELECT'] });
  }

  /** FOR UPDATE blocks writers, so it takes a privilege that could block them anyway. */
  needsLock(guarded: GuardedTable | undefined): void {
    if (guarded === undefined) return;
    const anyOf = {
      privileges: ['UPDATE', 'DELETE'],
      anyOfFor: 'SELECT with locking clause',
      orInDatabase: 'LOCK TABLES',
    };
    this.#environment.needs.push({ kind: 'table', ...guarded, ...anyOf });
  }

  needsDelete(guarded: GuardedTable | undefined): void {
    if (guarded !== undefined) this.#environment.needs.push({ kind: 'table', ...guarded, privileges: ['DELETE'] });
  }

  /** A column is used: its values, or only its name in `*`. */
  needsColumn(column: ScopeColumn, privilege: ColumnPrivilege = 'SELECT', isWildcard = false): void {
    const { relation, name } = column;
    if (relation.guarded !== undefined) this.needsNamed(relation.guarded, name, privilege, isWildcard);
  }

  needsNamed(table: GuardedTable | undefined, column: string, privilege: ColumnPrivilege, isWildcard = false): void {
    if (table !== undefined) needColumn(this.#environment.needs, privilege, table, column, isWildcard);
  }

  /** A name that no table of the statement has: whoever may not read all of the first one is not told so. */
  needsUnknownColumn(scope: FromScope, name: string): void {
    const guarded = scope.relations[0]?.guarded;
    if (guarded !== undefined) needColumn(this.#environment.needs, 'SELECT', guarded, name);
  }

  /** False where the plan does not account for every literal of its text. */
  get cacheable(): boolean {
    const { length } = this.#environment.parameterTypes;
    for (let slot = 0; slot < length; slot++) {
      if (!this.usedSlots.has(slot) && !this.fixedSlots.has(slot)) return false;
    }
    return true;
  }

  /** A user variable may have several values in one execution; else it is a constant to the plan, which is for this one only. */
  get setsVariables(): boolean {
    const { statement } = this;
    this.#setsVariables ??=
      statement === undefined || containsNode(statement, (node) => node.kind === 'variable-assignment');
    return this.#setsVariables;
  }

  nextUid(): number {
    return ++this.#uid;
  }

  /** From now on no uid is below `count`: those are the positions in a row. */
  reserveUids(count: number): void {
    this.#uid = Math.max(this.#uid, count);
  }

  /** A parameter beyond the statement's own: correlated columns and initial subqueries. */
  nextSlot(): number {
    return this.#slot++;
  }

  get slotCount(): number {
    return this.#slot;
  }

  call(name: string, args: readonly Expression[]): Expression {
    return resolveFunction(name, args, this.resolveOptions);
  }

  bindQuery(node: QueryExpression, block: Block): BoundQuery {
    // Nothing is written through the views of a query inside the statement.
    const { mergedViews } = this;
    this.mergedViews = undefined;
    try {
      return this.#steps.query(this, node, block);
    } finally {
      this.mergedViews = mergedViews;
    }
  }

  bindView(view: TableInfo, database: string): BoundQuery {
    return this.#belowView(view, database, () => this.#steps.view(this, view, database));
  }

  bindMergedView(view: TableInfo, relation: Relation): ReturnType<BinderSteps['mergedView']> {
    const { mergedViews } = this;
    if (mergedViews === undefined) return undefined;
    return this.#belowView(view, relation.database, () => this.#steps.mergedView(this, view, relation, mergedViews));
  }

  #belowView<T>(view: TableInfo, database: string, bind: () => T): T {
    if (this.#viewDepth >= MAX_VIEW_DEPTH) throw sqlErrors.viewRecursive(database, view.name);
    this.#viewDepth++;
    try {
      return bind();
    } finally {
      this.#viewDepth--;
    }
  }

  /** A statement names a temporary table once. Throws 1137. */
  mention(table: TableInfo, alias: string): void {
    if (!isTemporaryTable(table)) {
      this.namedTables.add(table.id);
      return;
    }
    const known = this.temporaryTables.get(table.id);
    if (known !== undefined) throw sqlErrors.cantReopenTable(known);
    this.temporaryTables.set(table.id, alias);
  }

  /** Counts nested queries; MySQL's limit is 63 as well. */
  nested<T>(bind: () => T, tooDeep: () => Error): T {
    if (this.#depth >= MAX_SUBQUERY_DEPTH) throw tooDeep();
    this.#depth++;
    try {
      return bind();
    } finally {
      this.#depth--;
    }
  }
}
