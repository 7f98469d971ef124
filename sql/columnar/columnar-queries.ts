/**
 * Runs query plans on columnar replicas. It waits until the replicas have caught up to the query's timestamp, and then
 * sends them the plan. If a columnar node fails, the query starts again on other copies. If the replicas are unavailable
 * or short of memory, it falls back to the row store, unless the session allows only columnar reads.
 */

import { chain, defined, type Logger, memoized, type ValueOrPromise } from '../../base/index.ts';
import { type Batch, type FieldType, type Operator, sqlErrors } from '../../engine/index.ts';
import { SelectPlan } from '../execution/executor/select-plan.ts';
import { ColumnarUnavailableError } from '../offload/failure.ts';
import type { TableRowCountLookup } from '../offload/plan-weight.ts';
import { offloadedQueryFactory, type SelectExecution } from '../offload/relay.ts';
import type { NearestSearch } from '../planning/plan/physical-plan.ts';
import { readEngines } from '../planning/plan/read-engines.ts';
import type { ResultWriter } from '../protocol/mysql/session-port.ts';
import type { PlanOffload } from '../session/state/plan-offload.ts';
import type { RunningSession, StatementRun } from '../session/state/statement-run.ts';
import type {
  ExecutablePlan,
  ReplicaReadRequest,
  StatementOutcome,
  VectorSearchRequest,
} from '../statement/statement-context.ts';
import type { ColumnarRouter } from './columnar-router.ts';
import { isOutOfMemory } from './compute/pipeline/held-memory.ts';
import { rowsOf, scansReplicaPerOuterRow } from './engine-choice.ts';
import { MAX_LAG_WAIT_MS, MIN_COLUMNAR_ROWS, MIN_VECTOR_SEARCH_ROWS } from './limits.ts';
import { searchReplicas } from './vector-search/remote-search.ts';

type Outcome = ValueOrPromise<StatementOutcome> | undefined;

interface ReplicaRead extends Pick<ReplicaReadRequest, 'ts' | 'reader'> {
  readonly mayFallBack: boolean;
  readonly onRowStore: ColumnarAndRowEngines['rows'];
}

export class ColumnarQueries implements PlanOffload {
  readonly #columnarRouter: ColumnarRouter;
  /** Handles the plans that do not use columnar replicas. */
  readonly #rowStoreOffload: PlanOffload | undefined;
  readonly #tableRows: TableRowCountLookup;
  readonly #logger: Logger | undefined;
  /** The estimated number of rows that each plan reads. It is computed only if automatic replicas are enabled. */
  readonly #estimatedRowsByPlan = new WeakMap<SelectPlan, number>();
  readonly #estimateRows = ({ physical }: SelectPlan): number => rowsOf(physical, this.#tableRows);
  /** The number of queries that columnar replicas have served. */
  queries = 0;

  constructor(
    columns: ColumnarRouter,
    others: PlanOffload | undefined,
    tableRows: TableRowCountLookup,
    logger: Logger | undefined,
  ) {
    this.#logger = logger;
    this.#columnarRouter = columns;
    this.#rowStoreOffload = others;
    this.#tableRows = tableRows;
  }

  execute(plan: ExecutablePlan, run: StatementRun, session: RunningSession, writer: ResultWriter): Outcome {
    if (this.#columnarRouter.tracksReads && plan instanceof SelectPlan) this.#recordRowReads(plan);
    if (!(plan instanceof SelectPlan) || plan.columnarTables.length === 0) {
      return this.#rowStoreOffload?.execute(plan, run, session, writer);
    }
    const execution = { plan, run, session, writer };
    return chain(run.transaction.consistentReader(), (reader) => {
      const ts = run.transaction.committedReadTs;
      const onRowStore = (reason: string) => this.#executeOnRowStore(execution, reason);
      const source =
        ts === undefined
          ? 'the transaction has written or locks its reads'
          : this.#open(execution, { ts, reader, mayFallBack: allowsRowStore(run), onRowStore });
      return typeof source === 'string' ? onRowStore(source) : { kind: 'rows', columns: plan.columns, source };
    });
  }

  readReplicas(
    { plan, ts, reader, onRowStore }: ReplicaReadRequest,
    run: StatementRun,
    session: RunningSession,
  ): Operator | undefined {
    if (!(plan instanceof SelectPlan)) return undefined;
    const rows = async (): Promise<StatementOutcome> => ({
      kind: 'rows',
      columns: plan.columns,
      source: await onRowStore(),
    });
    const source = this.#open({ plan, run, session }, { ts, reader, mayFallBack: true, onRowStore: rows });
    return typeof source === 'string' ? undefined : source;
  }

  /** Returns the operator that runs the plan on the replicas, or the reason why it cannot run there. */
  #open(execution: SelectExecution, { ts, reader, mayFallBack, onRowStore }: ReplicaRead): Operator | string {
    const { plan, run, writer } = execution;
    let route = this.#columnarRouter.route(plan.columnarTables);
    if (route.spread !== undefined && mayFallBack && scansReplicaPerOuterRow(plan.physical))
      return 'a part of the query is computed for each row';
    let relay = offloadedQueryFactory(execution, { columnsAt: ts, spread: route.spread });
    if (relay === undefined) return 'the query depends on state in the SQL server';
    return new ColumnarQuery(plan, {
      start: async () => {
        const limitMs = mayFallBack ? MAX_LAG_WAIT_MS : Number.POSITIVE_INFINITY;
        const waitLimit = { limitMs, checkInterrupted: () => run.checkInterrupted() };
        const { host, nodes } = await route.reach(ts, waitLimit);
        return defined(relay, 'the plan can be sent')(host, reader, nodes);
      },
      failover: (error) => {
        const other = route.failover?.(error);
        if (other === undefined) return false;
        route = other;
        relay = offloadedQueryFactory(execution, { columnsAt: ts, spread: other.spread });
        return true;
      },
      rows: onRowStore,
      outOfMemory: (hasReturnedRows) => {
        const fallsBack = !hasReturnedRows && mayFallBack;
        this.#logOutOfMemory(plan.columnarTables, fallsBack);
        return fallsBack;
      },
      begun: () => {
        // A write has reported the warnings of planning its query.
        if (writer !== undefined) for (const warning of plan.physical.context.warnings) run.warn(warning);
        this.queries++;
      },
    });
  }

  async searchVectors(
    request: VectorSearchRequest<NearestSearch['search']>,
    run: StatementRun,
    session: RunningSession,
  ): Promise<readonly Batch[] | undefined> {
    const { table, probe } = request.search;
    const rows = this.#tableRows(table.id);
    // A count of 0 may mean that it is not known.
    if (!probe.isForced && rows > 0 && rows < MIN_VECTOR_SEARCH_ROWS) return undefined;
    if (!readEngines(run.variable('tidb_isolation_read_engines').value).columns) return undefined;
    const batches = await searchReplicas(this.#columnarRouter.route([table.id]), request, run, session).catch(
      (error: unknown) => {
        if (!isOutOfMemory(error)) throw error;
        this.#logOutOfMemory([table.id], true);
        return undefined;
      },
    );
    if (batches !== undefined) this.queries++;
    return batches;
  }

  #logOutOfMemory(tableIds: readonly number[], fallsBack: boolean): void {
    const outcome = fallsBack ? 'it reads the row store instead' : 'it fails with error 1037';
    this.#logger?.warn({ tableIds }, `a query on columnar replicas ran out of memory; ${outcome}`);
  }

  /** Reports a large read to the policy for automatic replicas. */
  #recordRowReads(plan: SelectPlan): void {
    if (plan.readTables === undefined) return;
    const rows = memoized(this.#estimatedRowsByPlan, plan, this.#estimateRows);
    if (rows >= MIN_COLUMNAR_ROWS) this.#columnarRouter.note(plan.readTables, rows);
  }

  #executeOnRowStore(
    { plan, run, session, writer }: Required<SelectExecution>,
    reason: string,
  ): ValueOrPromise<StatementOutcome> {
    if (!allowsRowStore(run)) throw sqlErrors.noColumnarAccess(reason);
    return this.#rowStoreOffload?.execute(plan.onRowStore, run, session, writer) ?? plan.execute(run);
  }
}

function allowsRowStore(run: StatementRun): boolean {
  return readEngines(run.variable('tidb_isolation_read_engines').value).rows;
}

interface ColumnarAndRowEngines {
  /** Rejects with ColumnarUnavailableError. */
  start(): Promise<Operator>;
  /** Returns whether other copies can serve the query. If so, the next `start` uses them. */
  failover(error: ColumnarUnavailableError): boolean;
  /** Runs the query on the row store. Throws if the session forbids that. */
  rows(reason: string): ValueOrPromise<StatementOutcome>;
  /** Called when the replicas run out of memory. Returns whether the query may run again on the row store. */
  outOfMemory(hasReturnedRows: boolean): boolean;
  /** Called when the replicas return their first result. */
  begun(): void;
}

class ColumnarQuery implements Operator {
  readonly output: readonly FieldType[];
  readonly #engines: ColumnarAndRowEngines;
  #source: Operator | undefined;
  #hasReturnedRows = false;
  #readsRowStore = false;

  constructor(plan: SelectPlan, engines: ColumnarAndRowEngines) {
    this.output = plan.columns.map(({ type }) => type);
    this.#engines = engines;
  }

  async open(): Promise<void> {
    try {
      this.#source = await this.#engines.start();
      await this.#source.open();
    } catch (error) {
      await this.#startAgain(error);
    }
  }

  async next(): Promise<Batch | null> {
    try {
      const batch = await defined(this.#source, 'the query is open').next();
      if (!this.#hasReturnedRows && !this.#readsRowStore) this.#engines.begun();
      this.#hasReturnedRows = true;
      return batch;
    } catch (error) {
      if (this.#readsRowStore) throw error;
      await this.#startAgain(error);
      return this.next();
    }
  }

  /**
   * Continues on other copies or on the row store, if the replicas are unavailable or out of memory before the first row.
   * Otherwise rethrows.
   */
  async #startAgain(error: unknown): Promise<void> {
    const fallsBack = isOutOfMemory(error)
      ? this.#engines.outOfMemory(this.#hasReturnedRows)
      : error instanceof ColumnarUnavailableError && !this.#hasReturnedRows;
    if (!fallsBack) throw error;
    await this.#source?.close();
    this.#source = undefined;
    if (error instanceof ColumnarUnavailableError && this.#engines.failover(error)) return this.open();
    const outcome = await this.#engines.rows((error as Error).message);
    if (outcome.kind !== 'rows') throw new Error(`a query with ${this.output.length} columns returned no result set`);
    this.#source = outcome.source;
    this.#readsRowStore = true;
    await outcome.source.open();
  }

  close(): ValueOrPromise<void> {
    return this.#source?.close();
  }
}
