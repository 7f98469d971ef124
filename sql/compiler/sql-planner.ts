/**
 * The session's entry point to the planner, the executor and DDL. It turns a parsed statement into an executable plan.
 * Commands such as SET, SHOW, transaction control and account statements have no plan.
 */

import { defined, type Steps, type TableId, type Ts } from '../../base/index.ts';
import {
  type FieldType,
  generatesIds,
  SqlError,
  sqlErrors,
  type TableInfo,
  type TimeZone,
} from '../../engine/index.ts';
import {
  type CreateTable,
  type FlashbackToTimestamp,
  type LoadData,
  planBindingText,
  type QueryExpression,
  type Statement,
} from '../../parser/index.ts';
import type { ColumnarRouter } from '../columnar/columnar-router.ts';
import {
  chooseEngine,
  chooseSourceEngine,
  declaresColumnar,
  mayGainFromReplicas,
  requireColumnarPlan,
} from '../columnar/engine-choice.ts';
import { showCreateTable, showCreateView, showDatabaseWithPolicy } from '../execution/ddl/show-create.ts';
import { hasUndecidedFormat, writeAndStoreVectorFormats } from '../execution/ddl/vector-formats.ts';
import { isViewValid } from '../execution/ddl/view-references.ts';
import { queryTextForExplain } from '../execution/ddl/view-text.ts';
import { locksKnownRanges } from '../execution/dml/columnar-source.ts';
import { DeletePlan } from '../execution/dml/delete.ts';
import { metadataLockedWrite } from '../execution/dml/guarded-write.ts';
import { InsertPlan } from '../execution/dml/insert.ts';
import { type LoadBatch, LoadPlan } from '../execution/dml/load-rows.ts';
import { ReplayPlan, type ReplaySettings } from '../execution/dml/replay-plan.ts';
import { type Write, withReturning } from '../execution/dml/returning.ts';
import { FlashbackToTimestampPlan } from '../execution/dml/rewind-plan.ts';
import { flashbackTargets } from '../execution/dml/rewind-target.ts';
import { UpdatePlan } from '../execution/dml/update.ts';
import { pointSelect } from '../execution/executor/point-select.ts';
import { SelectPlan } from '../execution/executor/select-plan.ts';
import { explainPlan } from '../execution/explain/explain.ts';
import { capabilitiesOf } from '../metadata/storage-capabilities.ts';
import { isTemporaryTable } from '../metadata/temporary-ids.ts';
import type { PlanEnvironment } from '../planning/binder/bind-context.ts';
import {
  type BoundInsert,
  bindInsert,
  bindLoad,
  type InsertEnvironment,
  type LoadOptions,
} from '../planning/binder/bind-insert.ts';
import { type BoundWrite, bindDelete, bindUpdate } from '../planning/binder/bind-write.ts';
import { lockedTables } from '../planning/binder/prelocked-tables.ts';
import { type PreparedPlan, type PreparedQuery, prepareQuery } from '../planning/binder/prepare-query.ts';
import { originOf } from '../planning/binder/result-columns.ts';
import { rowBinder } from '../planning/binder/table-expression.ts';
import { readEngines } from '../planning/plan/read-engines.ts';
import type { Catalog } from '../schema/catalog/catalog.ts';
import type { CatalogSnapshot } from '../schema/catalog/catalog-snapshot.ts';
import { rejectMergeTable } from '../schema/catalog/merged-tables.ts';
import { PlanSchema, RecordedLookups } from '../schema/catalog/versions/plan-schema.ts';
import { TransactionSchema } from '../schema/catalog/versions/transaction-schema.ts';
import { missingTable, virtualSchemaInfo } from '../schema/catalog/virtual-schema.ts';
import { requiredPrivileges } from '../schema/privilege/required-privileges.ts';
import { DefaultEstimates } from '../schema/statistics/default-estimates.ts';
import type { StatementPlanValues } from '../schema/statistics/plan-values.ts';
import type { StatisticsManager } from '../schema/statistics/statistics-manager.ts';
import type { TableEstimates } from '../schema/statistics/table-estimates.ts';
import { RowChangers, type WrittenTable } from '../schema/table/row-changer.ts';
import { tableInZone } from '../schema/table/zoned-default.ts';
import type { TemporaryTables } from '../schema/temporary/temporary-tables.ts';
import { applyBindingHints, isBindable } from '../session/plan-bindings/bound-statement.ts';
import type { PlanRequest } from '../session/plan-cache/plan-settings.ts';
import type {
  HiddenTable,
  OlderSnapshotTransaction,
  ShowCreateResult,
  StatementPlanner,
} from '../session/state/statement-planner.ts';
import type { ReplayedRows } from '../statement/event-decoder.ts';
import type { PrivilegeRequirement } from '../statement/required-privileges.ts';
import type { ResultColumn } from '../statement/result.ts';
import type { ExecutablePlan, PlanCheck, StatementContext, StatementOutcome } from '../statement/statement-context.ts';
import { isSchemaChange, type SchemaChange, traitsOf } from '../statement/traits.ts';
import { type DdlDispatchOptions, dispatchDdl } from './ddl-dispatch.ts';
import { ignoredHintsCheck } from './ignored-hints.ts';
import { exceedsJoinSize, refuseBigSelect } from './join-size.ts';
import { fillHiddenTable, type InsertBatch, loadThroughShadowTable } from './shadow-table-load.ts';

const CACHEABLE_KINDS: ReadonlySet<Statement['kind']> = new Set(['query', 'insert', 'update', 'delete']);

/** Makes the plan report when parameter values or new statistics call for replanning. */
function withReplanCheck(plan: ExecutablePlan, values: StatementPlanValues): ExecutablePlan {
  plan.fits = (parameters) => values.isPlanReusableFor(parameters);
  plan.isOutdated = () => values.isOutdated();
  return plan;
}

/** Returns the query by which a write finds its rows, for EXPLAIN. */
function* rowSourcePlansOfDml(
  statement: Statement,
  environment: PlanEnvironment,
): Steps<Pick<BoundInsert, 'source' | 'columnarSource'>> {
  if (statement.kind === 'insert') return yield* bindInsert(statement, environment);
  if (statement.kind === 'update') return { source: (yield* bindUpdate(statement, environment)).plan };
  return { source: statement.kind === 'delete' ? (yield* bindDelete(statement, environment)).plan : undefined };
}

export class SqlPlanner implements StatementPlanner {
  readonly catalog: Catalog;
  readonly statistics: StatisticsManager;
  /** Undefined if columnar replicas are disabled. */
  readonly #columnar: ColumnarRouter | undefined;
  /** The temporary tables of the one session that uses this planner. */
  readonly #temporaryTables: TemporaryTables | undefined;
  /** An earlier schema that stands for the latest one. */
  #pinnedSchema: CatalogSnapshot | undefined;

  constructor(catalog: Catalog, statistics: StatisticsManager, columnar?: ColumnarRouter, temporary?: TemporaryTables) {
    this.catalog = catalog;
    this.statistics = statistics;
    this.#columnar = columnar;
    this.#temporaryTables = temporary;
  }

  withTemporaryTables(tables: TemporaryTables): SqlPlanner {
    return new SqlPlanner(this.catalog, this.statistics, this.#columnar, tables);
  }

  withSchema(schema: CatalogSnapshot): SqlPlanner {
    const planner = new SqlPlanner(this.catalog, this.statistics, this.#columnar, this.#temporaryTables);
    planner.#pinnedSchema = schema;
    return planner;
  }

  #persistentSchema(): CatalogSnapshot {
    return this.#pinnedSchema ?? this.catalog.snapshot();
  }

  schema(): CatalogSnapshot {
    const stored = this.#persistentSchema();
    return this.#temporaryTables?.over(stored) ?? stored;
  }

  reloadSchemaAt(ts: Ts): Promise<CatalogSnapshot> | undefined {
    const { catalog } = this;
    return catalog.versions.catchUp()?.then(() => {
      const newest = catalog.snapshot();
      return newest.since <= ts ? newest : catalog.snapshotAt(ts);
    });
  }

  /** Returns the catalog that holds a table's ids and statistics. */
  #catalogOf(table: TableInfo): Catalog {
    return this.#temporaryTables !== undefined && isTemporaryTable(table)
      ? this.#temporaryTables.catalog
      : this.catalog;
  }

  #tableEstimates(table: TableInfo, values: StatementPlanValues): TableEstimates {
    const home = this.#catalogOf(table);
    if (home !== this.catalog) return new DefaultEstimates(home.statistics.rows(table.id) ?? 0);
    const figures = this.statistics.estimatesOf(table, values);
    values.trackTable(table);
    return figures;
  }

  hasDatabase(name: string): boolean {
    return this.#persistentSchema().hasDatabase(name);
  }

  storedTable(database: string, name: string): TableInfo {
    return this.schema().baseTable(database, name);
  }

  #planEnvironment(
    request: PlanRequest,
    catalog: CatalogSnapshot,
    values = this.statistics.createPlanValues(request),
    more?: Pick<InsertEnvironment, 'mayReadPast' | 'checks' | 'hasColumns' | 'planOnReplicas'>,
  ): PlanEnvironment {
    // Copying an object with this many fields is slow, so a statement's environment is built in one step.
    const environment = {
      ...request,
      ...more,
      // The plan may be cached, so it must not retain the first execution's parameter values.
      parameterValues: undefined,
      catalog,
      present: this.#pinnedSchema !== undefined || 'past' in request ? this.catalog.snapshot() : undefined,
      pushDown: this.#wantsPushDown(request) ? this.catalog.storage.coprocessor : undefined,
      figures: (table: TableInfo) => this.#tableEstimates(table, values),
    };
    return environment;
  }

  environmentOf(request: PlanRequest): PlanEnvironment {
    return this.#planEnvironment(request, this.schema());
  }

  /** `readsSnapshot` is for the statements that InnoDB lets read without locks under READ COMMITTED. */
  #metadataLockedWritePlan(
    bound: BoundInsert | BoundWrite,
    plan: Pick<ExecutablePlan, 'readsWholeTable' | 'usage'> & { readonly execute: Write },
    readsSnapshot = false,
  ): ExecutablePlan {
    const { context, returning } = bound;
    const [targets, prepared]: [readonly WrittenTable[], PreparedPlan] =
      'targets' in bound ? [bound.targets, bound.plan] : [[bound], bound.initial];
    const write: Write = targets.some(hasUndecidedFormat)
      ? (statement, returned) =>
          writeAndStoreVectorFormats(
            statement,
            targets,
            (table) => this.#catalogOf(table),
            () => plan.execute(statement, returned),
          )
      : (statement, returned) => plan.execute(statement, returned);
    const execute = returning === undefined ? write : withReturning(write, returning, prepared);
    return metadataLockedWrite({
      locksReads: readsSnapshot ? 'above-read-committed' : 'always',
      catalog: this.catalog,
      newest: () => this.schema(),
      snapshot: context.environment.catalog,
      targets,
      // A plan on replicas is bound apart, and may rely on other literals than `literalUses` says.
      cacheable: context.cacheable && ('targets' in bound || bound.columnarSource === undefined),
      literalUses: context.literalUses,
      needs: context.environment.needs,
      namedTables: context.namedTables,
      lockingReads: context.lockingReads,
      columns: returning?.columns,
      plan: { readsWholeTable: plan.readsWholeTable, usage: plan.usage, execute },
    });
  }

  requiredPrivilegesOf(
    statement: Statement,
    database: string | null,
    catalog = this.schema(),
  ): readonly PrivilegeRequirement[] {
    return requiredPrivileges(statement, database, catalog);
  }

  /** Throws error 1235 for a command, which has no plan. `source` is the UTF-8 text that spans refer to. */
  *plan(statement: Statement, source: Uint8Array, request: PlanRequest): Steps<ExecutablePlan> {
    if (!CACHEABLE_KINDS.has(statement.kind) || 'past' in request)
      return yield* this.#planWithSchema(statement, source, request, this.schema());
    const dependencies = new RecordedLookups(this);
    const plan = yield* this.#planWithSchema(statement, source, request, new PlanSchema(this.schema(), dependencies));
    dependencies.endPlanning();
    plan.dependencies = dependencies;
    return plan;
  }

  *#planWithSchema(
    statement: Statement,
    source: Uint8Array,
    request: PlanRequest,
    catalog: CatalogSnapshot,
  ): Steps<ExecutablePlan> {
    const plan =
      (yield* this.#tryPlanWithBinding(statement, source, request, catalog)) ??
      (yield* this.#tryPlan(statement, source, request, catalog));
    if (plan === undefined) throw sqlErrors.notSupportedYet(statement.kind.toUpperCase());
    return plan;
  }

  /**
   * Plans the statement with the hints of its binding. Returns undefined if it has none, or if planning fails, for
   * example because a hinted index was dropped. The caller then plans the statement as it was written.
   */
  *#tryPlanWithBinding(
    statement: Statement,
    source: Uint8Array,
    request: PlanRequest,
    catalog: CatalogSnapshot,
  ): Steps<ExecutablePlan | undefined> {
    if (request.findBinding === undefined) return undefined;
    const isExplain = statement.kind === 'explain' && statement.target.kind === 'statement';
    const target = isExplain ? statement.target.statement : statement;
    if (!isBindable(target)) return undefined;
    const binding = request.findBinding(planBindingText(source.subarray(target.start, target.end), request.sqlMode));
    if (binding === undefined) return undefined;
    const needsBefore = request.needs.length;
    try {
      const bound = applyBindingHints(target, binding);
      if (bound === undefined) return undefined;
      const hinted: Statement = isExplain ? { ...statement, target: { kind: 'statement', statement: bound } } : bound;
      const plan = yield* this.#tryPlan(hinted, source, request, catalog);
      if (plan !== undefined) plan.isFromBinding = true;
      return plan;
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      request.needs.length = needsBefore;
      return undefined;
    }
  }

  *#tryPlan(
    statement: Statement,
    source: Uint8Array,
    request: PlanRequest,
    catalog: CatalogSnapshot,
  ): Steps<ExecutablePlan | undefined> {
    const values = this.statistics.createPlanValues(request);
    try {
      const checks = new Map<string, PlanCheck>();
      const mayReadPast = statement.kind === 'query' || statement.kind === 'explain';
      const hasColumns = statement.kind === 'query' ? this.#columnarTables(request) : undefined;
      const planOnReplicas = this.#sourcePlanner(statement, request);
      const environment = this.#planEnvironment(request, catalog, values, {
        mayReadPast,
        checks,
        hasColumns,
        planOnReplicas,
      });
      const plan = yield* this.#planWithValues(values, statement, source, request, environment);
      if (plan === undefined) return undefined;
      const hintsCheck = ignoredHintsCheck(statement);
      if (hintsCheck !== undefined) checks.set('hints', hintsCheck);
      if (checks.size > 0) plan.checks = [...checks.values()];
      if (statement.kind !== 'explain' && !isSchemaChange(statement) && catalog.hasPrograms)
        plan.lockedTables = lockedTables(statement, request.currentDatabase, catalog);
      return plan;
    } finally {
      values.forget();
    }
  }

  *#planWithValues(
    values: StatementPlanValues,
    statement: Statement,
    source: Uint8Array,
    request: PlanRequest,
    environment: PlanEnvironment,
  ): Steps<ExecutablePlan | undefined> {
    const { catalog } = environment;
    if (statement.kind !== 'explain') {
      request.needs.push(...this.requiredPrivilegesOf(statement, request.currentDatabase, catalog));
    }
    switch (statement.kind) {
      case 'query': {
        const epoch = this.#columnar?.epoch;
        const prepared = yield* this.#prepare(statement, environment);
        if (exceedsJoinSize(prepared.plan, environment)) environment.checks?.set('join size', refuseBigSelect);
        const isPoint = prepared.context.warnings.length === 0;
        const plan =
          (isPoint ? pointSelect(prepared) : undefined) ??
          withReplanCheck(new SelectPlan(prepared).withMetadataLocks(this.catalog), values);
        yield;
        return this.#mayUseColumnarReplica(prepared) ? this.#withReplicaReplanCheck(plan, epoch) : plan;
      }
      case 'insert': {
        const epoch = this.#columnar?.epoch;
        const bound = yield* bindInsert(statement, environment);
        const plan = yield* InsertPlan.of(bound, this.#catalogOf(bound.table));
        const write = this.#metadataLockedWritePlan(bound, plan, bound.source !== undefined);
        if (bound.source === undefined) return write;
        const checked = withReplanCheck(write, values);
        return this.#mayUseColumnarReplica(bound.source) ? this.#withReplicaReplanCheck(checked, epoch) : checked;
      }
      case 'update': {
        const bound = yield* bindUpdate(statement, environment);
        const plan = new UpdatePlan(bound, (table) => this.#catalogOf(table));
        const isSingle = statement.tables.length === 1 && statement.tables[0]?.kind === 'table';
        return withReplanCheck(this.#metadataLockedWritePlan(bound, plan, isSingle), values);
      }
      case 'delete': {
        const bound = yield* bindDelete(statement, environment);
        const plan = new DeletePlan(bound, (table) => this.#catalogOf(table));
        return withReplanCheck(this.#metadataLockedWritePlan(bound, plan), values);
      }
      case 'flashback-to-timestamp':
        return this.#planFlashback(statement, environment);
      case 'explain': {
        if (statement.target.kind !== 'statement') return undefined;
        const explained = statement.target.statement;
        const target = yield* this.#tryPlan(explained, source, request, catalog);
        const explain = (rowSource: PreparedPlan | undefined): ExecutablePlan =>
          explainPlan(statement, target, {
            source: rowSource,
            sessionFormat: String(environment.variable('session', 'explain_format').value),
            queryText: () => (explained.kind === 'query' ? queryTextForExplain(explained, environment) : undefined),
          });
        const { source: onRowStore, columnarSource } = yield* rowSourcePlansOfDml(explained, {
          ...environment,
          needs: [],
        });
        if (onRowStore === undefined || columnarSource === undefined) return explain(onRowStore);
        const [unlocked, canLock] = [
          explain(columnarSource),
          capabilitiesOf(this.catalog.storage).locksRanges && locksKnownRanges(onRowStore),
        ];
        const locked = canLock ? unlocked : explain(onRowStore);
        return {
          ...unlocked,
          execute: (context) => (context.transaction.locksGaps ? locked : unlocked).execute(context),
        };
      }
      default:
        if (!isSchemaChange(statement)) return undefined;
        return {
          columns: [],
          cacheable: false,
          literalUses: [],
          isWrite: false,
          writesOwnOnly: !traitsOf(statement).commitsImplicitly,
          needs: request.needs,
          execute: (context: StatementContext): Promise<StatementOutcome> =>
            this.#runDdl(statement, request, {
              environment: { ...environment, needs: [] },
              statement: context,
              source,
            }),
        };
    }
  }

  /** Returns the test for tables whose columnar replica the session may read. */
  #columnarTables(request: PlanRequest): (table: TableInfo) => boolean {
    const { columns } = readEnginesOf(request);
    return (table) => columns && table.oldFormat === undefined && this.#columnar?.isReady(table.id) === true;
  }

  /** Returns `InsertEnvironment.planOnReplicas` for the statements that write the rows of a query. */
  #sourcePlanner(statement: Statement, request: PlanRequest): InsertEnvironment['planOnReplicas'] {
    const isCopy = statement.kind === 'insert' ? statement.source.kind === 'query' : statement.kind === 'create-table';
    if (this.#columnar === undefined || !(isCopy || statement.kind === 'explain')) return undefined;
    const hasColumns = this.#columnarTables(request);
    const { rows } = readEnginesOf(request);
    return (query, onRowStore, environment, target) =>
      chooseSourceEngine(onRowStore, hasColumns, target, () => {
        const own = { ...environment, hasColumns, needs: [] };
        // A write may read tables without replicas, whatever engines the session has chosen.
        return rows
          ? this.#prepare(query, own)
          : prepareQuery(query, { ...own, pushDown: undefined, isColumnar: hasColumns, readsOnlyColumns: true });
      });
  }

  /** Plans a query on the row store or on columnar replicas. Throws error 1815. */
  *#prepare(query: QueryExpression, environment: PlanEnvironment): Steps<PreparedQuery> {
    const engines = readEnginesOf(environment);
    const copies = this.#columnar;
    const available = { isReady: (tableId: number) => copies?.isReady(tableId) === true };
    const overColumns = (): PlanEnvironment => ({
      ...environment,
      pushDown: undefined,
      isColumnar: environment.hasColumns,
    });
    if (engines.columns && !engines.rows) {
      const plan = yield* prepareQuery(query, { ...overColumns(), readsOnlyColumns: true });
      requireColumnarPlan(plan, available);
      return plan;
    }
    const needs = [...environment.needs];
    const plan = yield* prepareQuery(query, environment);
    if (!engines.columns) return plan;
    return yield* chooseEngine({
      plan,
      copies: available,
      tableRows: (tableId) => this.catalog.statistics.rows(tableId) ?? 0,
      overColumns: () => prepareQuery(query, { ...overColumns(), needs }),
    });
  }

  /** Returns whether the choice of engine could change when replicas are added or dropped. */
  #mayUseColumnarReplica(prepared: PreparedPlan): boolean {
    if (declaresColumnar(prepared)) return true;
    const rows = (tableId: number): number => this.catalog.statistics.rows(tableId) ?? 0;
    return this.#columnar?.tracksReads === true && mayGainFromReplicas(prepared, rows);
  }

  /** Makes the plan outdated when the set of replicas changes. `epoch` is its version at the start of planning. */
  #withReplicaReplanCheck(plan: ExecutablePlan, epoch: number | undefined): ExecutablePlan {
    const copies = this.#columnar;
    const { fits, isOutdated } = plan;
    plan.fits = (parameters) => copies?.epoch === epoch && fits?.(parameters) !== false;
    plan.isOutdated = () => copies?.epoch !== epoch || isOutdated?.() === true;
    return plan;
  }

  planLoad(statement: LoadData, request: PlanRequest, ignore: boolean, batch: LoadBatch): ExecutablePlan {
    const environment = this.environmentOf(request);
    request.needs.push(...this.requiredPrivilegesOf(statement, request.currentDatabase));
    const bound = bindLoad(statement, environment, { fieldType: batch.fieldType, ignore });
    const plan = new LoadPlan(bound, this.#catalogOf(bound.table));
    return this.#metadataLockedWritePlan(bound, { execute: (context) => plan.execute(context, batch) });
  }

  loadThroughShadowTable(
    statement: LoadData,
    request: PlanRequest,
    context: StatementContext,
    options: LoadOptions,
    fill: (insert: InsertBatch) => Promise<void>,
  ): Promise<boolean> {
    const { catalog } = this;
    const environment = this.environmentOf(request);
    return loadThroughShadowTable({ catalog, environment, context, statement, options }, fill);
  }

  async loadIntoNewTable(
    definition: CreateTable,
    source: Uint8Array,
    request: PlanRequest,
    context: StatementContext,
    load: (table: HiddenTable) => Promise<void>,
  ): Promise<void> {
    const { catalog } = this;
    const environment = this.#planEnvironment(request, catalog.snapshot());
    const loadRows = (database: string, info: TableInfo): Promise<void> =>
      load({
        info,
        load: (statement, options, fill) =>
          fillHiddenTable({ catalog, environment, context, statement, options }, database, info, fill),
      });
    await this.#runDdl(definition, request, { environment, statement: context, source, loadRows });
  }

  #runDdl(
    statement: SchemaChange,
    request: PlanRequest,
    context: Omit<DdlDispatchOptions['definition'], 'statistics'>,
  ): Promise<StatementOutcome> {
    return dispatchDdl(statement, {
      catalog: this.catalog,
      temporary: this.#temporaryTables,
      openTemporary: () => request.temporaryTables(),
      definition: { ...context, statistics: this.statistics },
    });
  }

  /** Throws 1146 and 1347. */
  planReplay(request: PlanRequest, events: readonly ReplayedRows[], settings: ReplaySettings): ExecutablePlan {
    const environment = this.environmentOf(request);
    const { catalog } = this;
    const changers = new RowChangers(environment.catalog, () => catalog, rowBinder(environment), false);
    const targets = events.map((event): readonly [ReplayedRows, WrittenTable] => {
      const { database } = event;
      const table = environment.catalog.table(database, event.table);
      if (table === undefined) throw sqlErrors.noSuchTable(database, event.table);
      if (table.view !== undefined) throw sqlErrors.wrongObject(database, event.table, 'BASE TABLE');
      return [event, { database, table }];
    });
    const written = targets.map(([, target]) => target);
    return this.#metadataLockedRowWritePlan(environment, new ReplayPlan(targets, changers, catalog, settings), written);
  }

  #planFlashback({ tables }: FlashbackToTimestamp, environment: PlanEnvironment): ExecutablePlan {
    const past = defined(environment.past, 'the session supplies the schema at the time that a write names');
    const { catalog } = this;
    const targets = flashbackTargets(tables, environment, past);
    const changers = new RowChangers(environment.catalog, () => catalog, rowBinder(environment), false);
    return this.#metadataLockedRowWritePlan(
      environment,
      new FlashbackToTimestampPlan(targets, past.reader, changers, catalog),
      targets,
    );
  }

  /** Like `#metadataLockedWritePlan`, for a plan that writes given rows and has no bound statement. */
  #metadataLockedRowWritePlan(
    environment: PlanEnvironment,
    plan: Pick<ExecutablePlan, 'execute'>,
    targets: readonly WrittenTable[],
  ): ExecutablePlan {
    return metadataLockedWrite({
      catalog: this.catalog,
      newest: () => this.schema(),
      snapshot: environment.catalog,
      targets,
      cacheable: false,
      literalUses: [],
      needs: environment.needs,
      namedTables: new Set(targets.map(({ table }) => table.id)),
      isReplay: plan instanceof ReplayPlan,
      plan,
    });
  }

  /** By default, computation is pushed down if the storage is remote. */
  #wantsPushDown(request: PlanRequest): boolean {
    const wanted = request.variable('session', 'shoal_coprocessor').value;
    return wanted === 'ON' || (wanted !== 'OFF' && this.catalog.storage.pushesDown === true);
  }

  planAt(
    statement: Statement,
    source: Uint8Array,
    request: PlanRequest,
    schema: CatalogSnapshot,
  ): Steps<ExecutablePlan> {
    return this.withSchema(schema).#planWithSchema(statement, source, request, schema);
  }

  planBehind(
    statement: Statement,
    source: Uint8Array,
    request: PlanRequest,
    transaction: OlderSnapshotTransaction,
  ): Steps<ExecutablePlan> {
    const stored = this.schemaBehind(transaction);
    const schema = this.#temporaryTables?.over(stored) ?? stored;
    return this.#planWithSchema(statement, source, request, schema);
  }

  schemaBehind({ pinned, hasRead, duplicates, owner }: OlderSnapshotTransaction): CatalogSnapshot {
    const hasWritten = (tableId: number): boolean => this.catalog.locks.metadataLocks.holdsSharedLock(owner, tableId);
    return new TransactionSchema(this.catalog.snapshot(), { pinned, hasRead, hasWritten, duplicates });
  }

  /** Throws 1146. */
  async showCreateTable(
    database: string,
    name: string,
    currentDatabase: string | null,
    zone: TimeZone,
    dialect: 'shoal' | 'cdc',
  ): Promise<ShowCreateResult> {
    const table = this.schema().table(database, name);
    if (table === undefined) {
      // Tables of the `mysql` schema are not shown, because loading a dump with them would destroy the target server's
      // accounts.
      const isShown = database.toLowerCase() === 'performance_schema';
      const kept = isShown ? this.schema().virtualTable(database, name) : undefined;
      if (kept !== undefined)
        return { kind: 'table', text: showCreateTable(database, { ...kept.info, id: 1 as TableId }, 1n, 'shoal') };
      if (!this.hasDatabase(database)) throw sqlErrors.badDb(database);
      throw sqlErrors.noSuchTable(database, name);
    }
    rejectMergeTable(table);
    const { view } = table;
    if (view !== undefined) {
      const { characterSetClient = 'utf8mb4', collationConnection = 'utf8mb4_0900_ai_ci' } = view;
      const text = showCreateView(table.name, view, database === currentDatabase ? undefined : database);
      return { kind: 'view', text, characterSetClient, collationConnection };
    }
    const { ids } = this.#catalogOf(table);
    const nextId = table.columns.some(generatesIds) ? await ids.peek(table) : 1n;
    return { kind: 'table', text: showCreateTable(database, tableInZone(table, zone), nextId, dialect) };
  }

  /** Throws 1049. */
  showCreateDatabase(name: string, ifNotExists: boolean): string {
    const snapshot = this.#persistentSchema();
    const computed = snapshot.virtualSchema(name);
    const info = snapshot.database(name)?.info ?? (computed && virtualSchemaInfo(computed));
    if (info === undefined) throw sqlErrors.badDb(name);
    return showDatabaseWithPolicy(info, ifNotExists);
  }

  /** Columns of a stored or virtual table, for COM_FIELD_LIST. Throws 1146. */
  fieldList(database: string | null, name: string): readonly ResultColumn[] {
    if (database === null) throw sqlErrors.noDb();
    const snapshot = this.schema();
    const table: TableInfo | undefined = snapshot.table(database, name) ?? snapshot.virtualTable(database, name)?.info;
    if (table === undefined) throw missingTable(database, name);
    const find = (schema: string, other: string): TableInfo | undefined =>
      snapshot.table(schema, other) ?? snapshot.virtualTable(schema, other)?.info;
    if (table.view !== undefined && !isViewValid(table, database, find)) throw sqlErrors.viewInvalid(database, name);
    const named = table.columns.filter((column) => column.isIndexExpression !== true);
    return named.map((column) => {
      const { flags } = originOf(database, table, column);
      const type: FieldType = column.type;
      return { database, table: name, originalTable: name, name: column.name, originalName: column.name, type, flags };
    });
  }
}

function readEnginesOf(request: Pick<PlanRequest, 'variable'>): ReturnType<typeof readEngines> {
  return readEngines(request.variable('session', 'tidb_isolation_read_engines').value);
}
