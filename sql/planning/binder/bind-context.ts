/**
 * The binder's state for one statement: the schema, the counters for column uids and parameter slots, and the
 * uncorrelated subqueries that are evaluated once before the main plan.
 */

import type { Steps } from '../../../base/index.ts';
import {
  type Collation,
  type Expression,
  type FieldType,
  fieldTypes,
  findTimeZone,
  type ResolveOptions,
  resolveFunction,
  type SqlMode,
  type SqlWarning,
  sqlErrors,
  type TableInfo,
  type TimeZone,
  type TypedValue,
  UTC,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { type QueryExpression, type Select, treeNodes } from '../../../parser/index.ts';
import type { CoprocessorAbilities } from '../../../tikv-lite/index.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import { type HistoricalSchema, historicalSnapshotOf } from '../../schema/catalog/versions/past-schema.ts';
import type { TableEstimates } from '../../schema/statistics/table-estimates.ts';
import { LITERAL_USE, type LiteralSlots, type LiteralUse } from '../../statement/literal-slots.ts';
import {
  type PrivilegeRequirement,
  type PrivilegeTargetTable,
  requireColumnPrivilege,
  type ViewRequirement,
} from '../../statement/required-privileges.ts';
import type { PlanCheck } from '../../statement/statement-context.ts';
import type { StringParameters } from '../../statement/string-parameters.ts';
import type { RuleSettings } from '../optimizer/optimizer-context.ts';
import { ExpansionBudget } from '../plan/expansion-limit.ts';
import type { LogicalPlan } from '../plan/logical-plan.ts';
import { assignedVariables } from './ast-walk.ts';
import type { BoundFrom, BoundQuery, QueryBlock } from './block.ts';
import { evaluateNumber } from './literal-arithmetic.ts';
import type { MergedView } from './merged-view.ts';
import { addOperandCheck } from './operand-checks.ts';
import type { PlaceholderCall } from './parameter-types.ts';
import type { Relation, ScopeColumn } from './scope.ts';
import { containsStoredCall } from './stored-calls.ts';
import { StatementStringChecks } from './string-checks.ts';
import { MAX_VIEW_DEPTH } from './updatable-view.ts';

/**
 * Everything that a plan depends on apart from the statement. A plan is not cached if it used a value from `variable`
 * or `userVariable` that is not part of the plan cache key.
 */
export interface PlanEnvironment {
  readonly catalog: CatalogSnapshot;
  readonly currentDatabase: string | null;
  readonly sqlMode: SqlMode;
  readonly collationConnection: Collation;
  /** See `PlanSettings`. */
  readonly prepared?: Pick<ResolveOptions, 'timeLocale' | 'divPrecisionIncrement'> | undefined;
  /** Returns a system variable. Used for variables that affect types, and to infer the type of `@@x`. */
  variable(scope: 'session' | 'global' | undefined, name: string): TypedValue;
  userVariable(name: string): TypedValue;
  /** The types of the `?` placeholders or literal slots. A type is undefined while it is unknown (during PREPARE). */
  readonly parameterTypes: readonly (FieldType | undefined)[];
  /** Present if the plan cache has extracted the statement's literals. */
  readonly literals?: LiteralSlots | undefined;
  /**
   * Receives the type that a placeholder should have, as inferred from its use. It may be called repeatedly for one
   * placeholder.
   */
  describePlaceholder?(index: number, type: FieldType): void;
  /** Absent if the values of the placeholders are unknown. */
  readonly stringParameters?: StringParameters | undefined;
  /** The bound expression belongs to a table, so sessions in any time zone may evaluate it. */
  readonly isForAllSessions?: boolean;
  /** See `CheckedStatement`. */
  readonly isNewDefinition?: boolean;
  /** The client counts found rows instead of changed ones (CLIENT_FOUND_ROWS). */
  readonly countFoundRows: boolean;
  /**
   * The statement is a standalone query, so its tables may be read AS OF a timestamp. The session chooses the snapshot.
   */
  readonly mayReadPast?: boolean | undefined;
  /** The schema of the tables that a write reads AS OF a timestamp. Its other tables are in `catalog`. */
  readonly past?: HistoricalSchema | undefined;
  /** The current schema, to which grants refer. It is set if the statement reads an earlier time. */
  readonly present?: CatalogSnapshot | undefined;
  /** What may be pushed down to the stores. If absent, nothing is. */
  readonly pushDown?: CoprocessorAbilities | undefined;
  /**
   * Returns whether the table is read from its columnar replica unless a hint says otherwise. If absent, no table is.
   */
  readonly isColumnar?: ((table: TableInfo) => boolean) | undefined;
  /** Returns whether the table has a columnar replica that a hint can select. */
  readonly hasColumns?: ((table: TableInfo) => boolean) | undefined;
  /** If true, a hint cannot select the row store. */
  readonly readsOnlyColumns?: boolean | undefined;
  /** The privileges that the statement requires. Binding adds those for columns and views. */
  readonly needs: PrivilegeRequirement[];
  /** Collects the checks that precede each execution, by a key that tells them apart. */
  readonly checks?: Map<string, PlanCheck>;
  /** Returns the statistics of a table. */
  figures(table: TableInfo): TableEstimates;
  /** Collects the hints that had an effect. */
  readonly obeyedHints?: Set<ast.Hint | ast.IndexHint> | undefined;
  /** Receives the plan after each logical optimizer rule. */
  trace?(rule: string, plan: LogicalPlan): void;
}

/** Returns the table's name for privilege checks, or undefined for a temporary table, which needs no privileges. */
export function privilegeTargetOf(database: string, table: TableInfo): PrivilegeTargetTable | undefined {
  return isTemporaryTable(table) ? undefined : { database, table: table.name };
}

/** An uncorrelated subquery. It is evaluated once per execution, and its value is stored in parameter `slot`. */
export interface InitialSubquery {
  readonly slot: number;
  readonly mode: 'scalar' | 'exists';
  readonly plan: LogicalPlan;
  /** The statement may not need the value, so an error is raised only when the parameter is read. */
  readonly defersErrors?: boolean | undefined;
  /**
   * Present if the subquery is an assigned value that runs for each row instead. Maps the uid of each column that it
   * reads to the parameter slot for its value.
   */
  readonly inputs?: ReadonlyMap<number, number> | undefined;
}

/** The settings under which a view was created. Without a collation, that of the current session is used. */
export interface ViewSettings {
  readonly currentDatabase: string;
  readonly collationConnection?: Collation;
}

/** The recursive steps of binding, passed in so that the files of the binder form no cycle. */
export interface BinderCallbacks {
  query(context: BindContext, node: QueryExpression, block: QueryBlock): Steps<BoundQuery>;
  view(context: BindContext, view: TableInfo, database: string): Steps<BoundQuery>;
  mergedView(context: BindContext, view: TableInfo, relation: Relation): Steps<BoundFrom | undefined>;
}

export interface ParsedView {
  readonly query: QueryExpression;
  readonly reads: readonly PrivilegeRequirement[];
}

type ColumnPrivilege = 'SELECT' | 'INSERT' | 'UPDATE';

/** As in MySQL. */
const MAX_SUBQUERY_DEPTH = 63;

export class BindContext {
  /** The values of each item of an IN list, where `bindLiteralLists` has bound them. */
  literalLists: Map<object, readonly (readonly Expression[] | undefined)[]> | undefined;
  #environment: PlanEnvironment;
  readonly resolveOptions: ResolveOptions;
  readonly initialSubqueries: InitialSubquery[] = [];
  /** By slot, the expression of each initial subquery that has no table or condition. */
  readonly reducedSubqueries = new Map<number, Expression>();
  /** By slot, for the literals and placeholders that were bound. */
  readonly literalUses: (LiteralUse | undefined)[] = [];
  /** By slot, the string literals that have become parameters. */
  readonly stringLiterals: ast.StringLiteral[] = [];
  readonly rowIdType: FieldType = { ...fieldTypes.bigint(), nullable: false };
  /** Warnings that are raised on every execution of the statement. */
  readonly warnings: SqlWarning[] = [];
  readonly strings: StatementStringChecks;
  /** If the statement is a query, the SELECT that may have SQL_CALC_FOUND_ROWS. */
  leadingSelect: Select | undefined;
  /** The whole statement, if it is a query. */
  statement: QueryExpression | undefined;
  /** The whole statement, if it writes rows. */
  write: object | undefined;
  /** Whether a `?` has been bound. */
  hasPlaceholders = false;
  /** The calls whose placeholders depend on the context of the call, such as `? + ?`. */
  placeholderCalls: WeakMap<Expression, PlaceholderCall> | undefined;
  /** Whether a call of a stored function has been bound, in the statement or in one of its views. */
  hasStoredCalls = false;
  /** The number of enclosing expressions that may skip their operands, such as IF and OR. */
  branchDepth = 0;
  /** True when binding an expression of a table definition. */
  isOfTable = false;
  #assignedVariables: Set<string> | undefined;
  #callsStoredFunctions: boolean | undefined;
  readonly #binderCallbacks: BinderCallbacks;
  /** What the session's own account needs, as opposed to the definer of a view. */
  readonly #invokerPrivileges: PrivilegeRequirement[];
  /** The ids of the stored tables that the statement uses, directly or through views. */
  readonly namedTables = new Set<number>();
  /** The statement changes rows, and so locks those that it reads. */
  isWrite = false;
  /** The tables that are read FOR UPDATE ('write') or only FOR SHARE ('read'), by id. */
  readonly lockingReads = new Map<number, 'read' | 'write'>();
  /** The aliases of the temporary tables that the statement uses, by table id. */
  readonly temporaryTables = new Map<number, string>();
  /** The updatable views in the FROM clause of a DML statement. Set only while that clause is being bound. */
  mergedViews: Map<Relation, MergedView> | undefined;
  /** A statement parses each view once, however often it refers to it. */
  parsedViews: Map<TableInfo, ParsedView> | undefined;
  readonly expansion = new ExpansionBudget();
  /** The target of INSERT … VALUES while its rows are bound. Their subqueries see the rows before their own. */
  growingTable: TableInfo | undefined;
  #columnIdCounter = 0;
  #parameterSlotCounter: number;
  #subqueryDepth = 0;
  #viewDepth = 0;

  constructor(environment: PlanEnvironment, steps: BinderCallbacks) {
    this.#environment = environment;
    this.#binderCallbacks = steps;
    this.#invokerPrivileges = environment.needs;
    this.#parameterSlotCounter = environment.parameterTypes.length;
    const isInDefinition = (): boolean => this.isOfTable || this.#viewDepth > 0;
    this.strings = new StatementStringChecks(environment, () => this.isOfTable && environment.isNewDefinition !== true);
    this.resolveOptions = {
      collationConnection: environment.collationConnection,
      sqlMode: environment.sqlMode,
      divPrecisionIncrement: Number(environment.variable('session', 'div_precision_increment').value ?? 4),
      groupConcatMaxLength: Number(environment.variable('session', 'group_concat_max_len').value ?? 1024),
      hasFixedTimeZone: environment.isForAllSessions !== true && sessionTimeZone(environment).isFixed,
      ...(environment.isForAllSessions !== true && environment.prepared),
      database: environment.currentDatabase,
      strings: this.strings,
      isInStatement: () => !isInDefinition(),
      checkAtStart: (operand, check) => {
        if (!isInDefinition()) addOperandCheck(environment, this.#reduced(operand), check);
      },
      evaluateNumber,
    };
  }

  /** MySQL replaces a subquery such as `(SELECT 99)` with its expression, which is then checked like any other. */
  #reduced(operand: Expression): Expression {
    return (operand.kind === 'parameter' ? this.reducedSubqueries.get(operand.index) : undefined) ?? operand;
  }

  /** Returns a separate context for an expression of a table that the statement evaluates. */
  forTableDefinition(): BindContext {
    const context = new BindContext({ ...this.#environment, parameterTypes: [] }, this.#binderCallbacks);
    context.isOfTable = true;
    return context;
  }

  get ruleSettings(): RuleSettings {
    const disabled = this.#environment.variable('session', 'shoal_disabled_optimizer_rules').value;
    const verifies = this.#environment.variable('session', 'shoal_verify_plans').value === 1;
    return { disabled: disabled === '' ? [] : String(disabled ?? '').split(','), verifies };
  }

  get locksRows(): boolean {
    return this.isWrite || this.lockingReads.size > 0;
  }

  get mixesEngines(): boolean {
    return this.#environment.isColumnar !== undefined && this.#environment.readsOnlyColumns !== true;
  }

  get environment(): PlanEnvironment {
    return this.#environment;
  }

  get isInView(): boolean {
    return this.#viewDepth > 0;
  }

  /**
   * Runs `bind` in the context of a view: with the view's database, and without temporary tables. The view's literals
   * are not parameters of the statement, and its required privileges are collected separately, to be checked against
   * the definer or the invoker.
   */
  inView<T>(view: Omit<ViewRequirement, 'kind' | 'needs'>, settings: ViewSettings, bind: Steps<T>): Steps<T> {
    this.expansion.chargeView();
    const outer = this.#environment;
    const needs: PrivilegeRequirement[] = [];
    outer.needs.push({ kind: 'view', ...view, needs });
    // A grant on today's view says nothing about what an earlier definition showed.
    if (this.#isViewRedefined(view.database, view.view))
      this.#invokerPrivileges.push({ kind: 'view', ...view, definer: undefined, needs, isOnlyNow: true });
    return this.#withEnvironment({ ...outer, ...settings, needs, catalog: outer.catalog.withoutTemporaryTables }, bind);
  }

  /** Returns whether a name in a historical read now stands for another view, or was a view only then or is one only now. */
  #isViewRedefined(database: string, name: string): boolean {
    const { catalog, present } = this.#environment;
    if (present === undefined) return false;
    const [then, now] = [catalog, present].map((schema) => {
      const { view, options } = schema.table(database, name) ?? {};
      return (
        view &&
        JSON.stringify([view.select, view.columns, view.definer, view.security, view.collationConnection, options])
      );
    });
    return then !== now;
  }

  /** A grant on a view does not cover the table that had its name earlier, whose columns or rows the view may be there to hide. */
  requireReplacedTableAccess(table: PrivilegeTargetTable | undefined): void {
    if (table !== undefined && this.#isViewRedefined(table.database, table.table))
      this.#invokerPrivileges.push({
        kind: 'database',
        database: table.database,
        privileges: ['SELECT'],
        isOnlyNow: true,
      });
  }

  /** Runs `bind` with the tables and views of an earlier time. */
  withHistoricalSchema<T>(catalog: HistoricalSchema, bind: Steps<T>): Steps<T> {
    return this.#withEnvironment({ ...this.#environment, catalog }, bind);
  }

  *#withEnvironment<T>(environment: PlanEnvironment, bind: Steps<T>): Steps<T> {
    const outer = this.#environment;
    this.#environment = environment;
    try {
      return yield* bind;
    } finally {
      this.#environment = outer;
    }
  }

  /**
   * Records that the statement uses a table. The privileges derived from the AST normally include it already. If the
   * name resolved differently there, SELECT is required here, so that no table is used unchecked.
   */
  requireTableAccess(guarded: PrivilegeTargetTable | undefined): void {
    if (guarded === undefined) return;
    const { needs } = this.#environment;
    const { database, table } = guarded;
    if (needs.some((need) => need.kind === 'table' && need.table === table && need.database === database)) return;
    needs.push({ kind: 'table', database, table, privileges: ['SELECT'] });
  }

  /** FOR UPDATE blocks writers, so it requires a privilege that could block them anyway. */
  requireLockPrivilege(guarded: PrivilegeTargetTable | undefined): void {
    if (guarded === undefined) return;
    const anyOf = {
      privileges: ['UPDATE', 'DELETE'],
      anyOfFor: 'SELECT with locking clause',
      orInDatabase: 'LOCK TABLES',
    };
    this.#environment.needs.push({ kind: 'table', ...guarded, ...anyOf });
  }

  requireDeletePrivilege(guarded: PrivilegeTargetTable | undefined): void {
    if (guarded !== undefined) this.#environment.needs.push({ kind: 'table', ...guarded, privileges: ['DELETE'] });
  }

  /** Requires a privilege on a column. `isWildcard` means that the column comes from the expansion of `*`. */
  requireColumnAccess(column: ScopeColumn, privilege: ColumnPrivilege = 'SELECT', isWildcard = false): void {
    this.requireNamedColumnAccess(column.relation.guarded, column.name, privilege, isWildcard);
  }

  requireNamedColumnAccess(
    table: PrivilegeTargetTable | undefined,
    column: string,
    privilege: ColumnPrivilege,
    isWildcard = false,
  ): void {
    if (table !== undefined) requireColumnPrivilege(this.#environment.needs, privilege, table, column, isWildcard);
  }

  /** False if a placeholder of the statement is not a parameter of the plan. */
  get cacheable(): boolean {
    const { literals, parameterTypes } = this.#environment;
    return literals !== undefined || parameterTypes.every((_, slot) => this.literalUses[slot] !== undefined);
  }

  /**
   * Whether the statement may assign user variables. If it does not, a user variable is bound as a constant, and the
   * plan is valid for one execution only.
   */
  get setsVariables(): boolean {
    return this.statement === undefined || this.#findAssignedVariables().size > 0;
  }

  assignsVariable(name: string): boolean {
    return this.#findAssignedVariables().has(name.toLowerCase());
  }

  #findAssignedVariables(): ReadonlySet<string> {
    this.#assignedVariables ??= assignedVariables(this.statement ?? this.write);
    return this.#assignedVariables;
  }

  /** Whether a query calls stored functions, which may assign user variables. */
  get callsStoredFunctions(): boolean {
    this.#callsStoredFunctions ??= containsStoredCall(this.statement);
    return this.#callsStoredFunctions;
  }

  /** A literal may be bound several times, and the use that assumes most counts. */
  useLiteral(slot: number, use: LiteralUse): void {
    if (use <= (this.literalUses[slot] ?? use)) this.literalUses[slot] = use;
  }

  /** Records that the plan also holds if this slot of an IN list is padding. */
  allowPadding(slot: number): void {
    if ((this.literalUses[slot] ?? LITERAL_USE.operand) === LITERAL_USE.operand)
      this.literalUses[slot] = LITERAL_USE.listItem;
  }

  /** Records that the plan is valid only for the same literals in this part of the statement. */
  pinLiterals(root: object): void {
    if (this.#environment.literals === undefined) return;
    for (const node of treeNodes(root))
      if ('slot' in node && typeof node.slot === 'number' && node.slot >= 0)
        this.useLiteral(node.slot, LITERAL_USE.constant);
  }

  nextUid(): number {
    return ++this.#columnIdCounter;
  }

  /** Reserves the uids below `count` for use as column positions in a row. */
  reserveUids(count: number): void {
    this.#columnIdCounter = Math.max(this.#columnIdCounter, count);
  }

  /** Allocates a parameter slot after the statement's own, for a correlated column or an initial subquery. */
  nextSlot(): number {
    return this.#parameterSlotCounter++;
  }

  get slotCount(): number {
    return this.#parameterSlotCounter;
  }

  call(name: string, args: readonly Expression[]): Expression {
    return resolveFunction(name, args, this.resolveOptions);
  }

  *bindQuery(node: QueryExpression, block: QueryBlock): Steps<BoundQuery> {
    // Views inside a subquery are never the target of a write.
    const { mergedViews } = this;
    this.mergedViews = undefined;
    if (this.#subqueryDepth >= MAX_SUBQUERY_DEPTH) throw sqlErrors.tooHighLevelOfNestingForSelect();
    this.#subqueryDepth++;
    try {
      return yield* this.#binderCallbacks.query(this, node, block);
    } finally {
      this.#subqueryDepth--;
      this.mergedViews = mergedViews;
    }
  }

  bindView(view: TableInfo, database: string): Steps<BoundQuery> {
    return this.#insideView(view, database, this.#binderCallbacks.view(this, view, database));
  }

  *bindMergedView(view: TableInfo, relation: Relation): Steps<BoundFrom | undefined> {
    if (this.mergedViews === undefined) return undefined;
    return yield* this.#insideView(view, relation.database, this.#binderCallbacks.mergedView(this, view, relation));
  }

  *#insideView<T>(view: TableInfo, database: string, bind: Steps<T>): Steps<T> {
    if (this.#viewDepth >= MAX_VIEW_DEPTH) throw sqlErrors.viewRecursive(database, view.name);
    this.#viewDepth++;
    try {
      return yield* this.expansion.definition(view, bind);
    } finally {
      this.#viewDepth--;
    }
  }

  /** Records the use of a table. Throws 1137 if the statement uses a temporary table twice. */
  recordTableUse(table: TableInfo, alias: string): void {
    // Nothing can change the past, so its tables need no locks.
    if (historicalSnapshotOf(table) !== undefined) return;
    if (!isTemporaryTable(table)) {
      this.namedTables.add(table.id);
      return;
    }
    const known = this.temporaryTables.get(table.id);
    if (known !== undefined) throw sqlErrors.cantReopenTable(known);
    this.temporaryTables.set(table.id, alias);
  }
}

export function sessionTimeZone(environment: PlanEnvironment): TimeZone {
  const name = String(environment.variable(undefined, 'time_zone').value);
  const isSystem = name.toUpperCase() === 'SYSTEM';
  return findTimeZone(isSystem ? String(environment.variable(undefined, 'system_time_zone').value) : name) ?? UTC;
}
