/** The executable plan of a SELECT statement. */

import { chain, flatMap, isPromise, type ValueOrPromise } from '../../../base/index.ts';
import type { Operator } from '../../../engine/index.ts';
import type { PreparedQuery } from '../../planning/binder/prepare-query.ts';
import { resultColumns } from '../../planning/binder/result-columns.ts';
import { isRestricted } from '../../planning/plan/key-ranges.ts';
import { hasDynamicRanges, type PhysicalPlan, physicalChildren } from '../../planning/plan/physical-plan.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import type { PrivilegeRequirement } from '../../statement/required-privileges.ts';
import type { ResultColumn } from '../../statement/result.ts';
import type { ExecutablePlan, StatementContext, StatementOutcome } from '../../statement/statement-context.ts';
import type { PlanUsage } from '../../statement/usage.ts';
import { CompiledQuery } from './compiled-query.ts';
import type { RowAccess } from './execution-context.ts';
import { planUsageOf } from './plan-usage.ts';
import { rowLocks } from './scan-locker.ts';
import { lockTables } from './table-guard.ts';

export class SelectPlan implements ExecutablePlan {
  readonly columns: readonly ResultColumn[];
  readonly cacheable: boolean;
  readonly literalUses: ExecutablePlan['literalUses'];
  readonly isWrite: boolean;
  readonly needs: readonly PrivilegeRequirement[];
  readonly readTables: readonly number[] | undefined;
  readonly maxExecutionTimeMs: number | undefined;
  readonly isOneRow: boolean;
  readonly hasLimit: boolean;
  readonly readsWholeTable: boolean;
  readonly usage: PlanUsage | undefined;
  /** The ids of the tables that the plan reads from columnar replicas, if those are available. */
  readonly columnarTables: readonly number[];
  readonly namedTables: ReadonlySet<number>;
  /** For EXPLAIN. */
  readonly physical: PreparedQuery;
  /** The plan is for EXPLAIN ANALYZE, so its result is the execution statistics. */
  readonly isAnalyzed: boolean;
  readonly #compiled: CompiledQuery;
  readonly #rowAccessMode: RowAccess;
  #rowStorePlan: SelectPlan | undefined;
  #lockingCatalog: Catalog | undefined;

  /** For EXPLAIN ANALYZE, `analysis` describes the result that replaces the query's own. */
  constructor(prepared: PreparedQuery, analysis?: Pick<ExecutablePlan, 'columns' | 'needs'>) {
    this.physical = prepared;
    this.isAnalyzed = analysis !== undefined;
    this.columns = analysis?.columns ?? resultColumns(prepared.output, prepared.context.environment);
    this.needs = analysis?.needs ?? prepared.context.environment.needs;
    this.cacheable = analysis === undefined && prepared.context.cacheable;
    this.literalUses = prepared.context.literalUses;
    this.maxExecutionTimeMs = prepared.maxExecutionTimeMs;
    this.isOneRow = isSingleValuesRow(prepared.plan) && !prepared.initial.some(({ plan }) => callsStoredPrograms(plan));
    this.hasLimit = prepared.hasLimit;
    this.namedTables = prepared.context.namedTables;
    const plans = [prepared.plan, ...prepared.initial.map((subquery) => subquery.plan)];
    const locks = flatMap(plans, rowLocks);
    this.isWrite = locks.length > 0;
    const tables = new Set<number>();
    for (const plan of plans) collectTables(plan, tables);
    this.readTables = this.isWrite || tables.size === 0 ? undefined : [...tables];
    this.usage = planUsageOf(prepared.plan, prepared.initial);
    this.readsWholeTable = plans.some(readsWholeTable);
    this.columnarTables = [...new Set(flatMap(plans, columnarTables))];
    this.#rowAccessMode = !this.isWrite ? 'read' : locks.every(({ kind }) => kind === 'share') ? 'share' : 'write';
    this.#compiled = new CompiledQuery(prepared, this.#rowAccessMode, this.readTables !== undefined);
  }

  /**
   * Makes a locking read take metadata locks as a write does, because row locks belong to keys, which a copying ALTER
   * TABLE changes.
   */
  withMetadataLocks(catalog: Catalog): this {
    if (this.isWrite) this.#lockingCatalog = catalog;
    return this;
  }

  /** The plan to run without columnar replicas. A columnar plan would use no index there. */
  get onRowStore(): SelectPlan {
    const { rowStorePlan } = this.physical;
    if (rowStorePlan === undefined || this.isAnalyzed) return this;
    this.#rowStorePlan ??= new SelectPlan(rowStorePlan);
    return this.#rowStorePlan;
  }

  execute(statement: StatementContext): ValueOrPromise<StatementOutcome> {
    const catalog = this.#lockingCatalog;
    if (catalog === undefined) return this.#execute(statement);
    const { transaction } = statement;
    return chain(
      this.#rowAccessMode === 'share' ? transaction.transactionForLocking() : transaction.transactionForWriting(),
      (begun) => {
        // A schema that has changed during the wait is noticed when the statement takes its timestamp.
        const wait = lockTables(catalog, this.physical.context.lockingReads, begun, statement);
        return isPromise(wait) ? wait.then(() => this.execute(statement)) : this.#execute(statement);
      },
    );
  }

  #execute(statement: StatementContext): ValueOrPromise<StatementOutcome> {
    for (const warning of this.physical.context.warnings) statement.warn(warning);
    return chain(this.open(statement), (source) => ({ kind: 'rows', columns: this.columns, source }));
  }

  /** Creates the operator for one execution. The caller opens it. */
  open(statement: StatementContext): ValueOrPromise<Operator> {
    return this.onRowStore.#compiled.open(statement);
  }
}

/** Returns whether the plan calls stored functions, which run statements of their own. */
export function callsStoredPrograms(plan: PhysicalPlan): boolean {
  return plan.kind === 'stored-call' || physicalChildren(plan).some(callsStoredPrograms);
}

function isSingleValuesRow(plan: PhysicalPlan): boolean {
  if (plan.kind === 'values') return plan.rows.length === 1;
  return (plan.kind === 'project' || plan.kind === 'limit') && isSingleValuesRow(plan.child);
}

/** Returns whether the plan has a full table scan that no index, key range or LIMIT shortens. */
export function readsWholeTable(plan: PhysicalPlan): boolean {
  if (plan.kind === 'limit' && isUnfilteredScan(plan.child)) return false;
  const scan = plan.kind === 'reader' ? plan.scan : plan;
  if (scan.kind !== 'scan') return physicalChildren(plan).some(readsWholeTable);
  // As in MySQL, reading in the order of the primary key counts as using that index.
  if (scan.providesOrder === true) return false;
  return (
    scan.index === undefined && scan.givenBy === undefined && !hasDynamicRanges(scan) && !isRestricted(scan.ranges)
  );
}

/** Returns whether the plan outputs a table's rows unfiltered, so that a LIMIT above it stops the scan early. */
function isUnfilteredScan(plan: PhysicalPlan): boolean {
  if (plan.kind === 'project') return isUnfilteredScan(plan.child);
  if (plan.kind === 'reader') return plan.dag.executors.every(({ kind }) => kind === 'limit' || kind === 'projection');
  return plan.kind === 'scan' && plan.conditions.length === 0;
}

function columnarTables(plan: PhysicalPlan): readonly number[] {
  if (plan.kind === 'scan') return plan.isColumnar === true ? [plan.table.id] : [];
  return flatMap(physicalChildren(plan), columnarTables);
}

function collectTables(plan: PhysicalPlan, into: Set<number>): void {
  if (plan.kind === 'scan' || plan.kind === 'point-get') into.add(plan.table.id);
  else if (plan.kind === 'reader') into.add(plan.scan.table.id);
  else for (const child of physicalChildren(plan)) collectTables(child, into);
}
