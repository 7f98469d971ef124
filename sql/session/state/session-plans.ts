/** Plans the statements of one session: with its settings, its temporary tables and the schema that its transaction reads. */

import { chain, isPromise, relieveHeap, runSteps, type Steps, type ValueOrPromise } from '../../../base/index.ts';
import type { FieldType } from '../../../engine/index.ts';
import type { ParseOptions, Statement } from '../../../parser/index.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';
import { leadingSelect, timeLimitHint } from '../../planning/binder/prepare-query.ts';
import { RoutedStorage } from '../../schema/temporary/routed-storage.ts';
import { TemporaryTables } from '../../schema/temporary/temporary-tables.ts';
import { requireHeap } from '../../statement/heap-headroom.ts';
import type { ExecutablePlan } from '../../statement/statement-context.ts';
import { findBinding, type PlanBinding } from '../plan-bindings/plan-binding.ts';
import { PlanCache } from '../plan-cache/plan-cache.ts';
import type { PlanRequest, PlanSettings } from '../plan-cache/plan-settings.ts';
import { BinlogLagError } from '../replication/binlog-variables.ts';
import { PRIVATE_PLAN_CACHE_BYTES } from './limits.ts';
import type { SessionWith } from './session.ts';
import { locksRows } from './statement-kinds.ts';
import type { OlderSnapshotTransaction, StatementPlanner } from './statement-planner.ts';
import { transactionFailure } from './transaction-errors.ts';

type PlanningSession = SessionWith<'bindings' | 'runningStatementMemory' | 'sharedPlans' | 'temporaryMemory'>;

/** The approximate size of the plan for one statement in a stored program. */
const STORED_PROGRAM_PLAN_BYTES = 8192;

/** The heap that must remain free for the schema to grow, so that statements can still use or shrink it. */
const DDL_HEAP_HEADROOM_BYTES = 16 * 1024 * 1024;

/** About what parsing or planning allocates between two pauses. */
const STEPS_HEAP_HEADROOM_BYTES = 4 * 1024 * 1024;

export class SessionPlans {
  /** Undefined until the session creates a temporary table. */
  temporary: TemporaryTables | undefined;
  /** The server's planner and plan cache, unless temporary tables change what names mean in this session. */
  planner: StatementPlanner;
  cache: PlanCache;
  readonly #session: PlanningSession;

  constructor(session: PlanningSession) {
    this.#session = session;
    this.planner = session.server.sharedPlanner;
    this.cache = session.server.sharedPlans;
  }

  get parseOptions(): ParseOptions {
    const { server, state } = this.#session;
    const maxMemoryBytes = Math.min(
      server.runningStatementMemory.limitBytes,
      state.numericVariable('parser_max_mem_size'),
    );
    return { sqlMode: state.sqlMode, maxMemoryBytes };
  }

  readonly #temporaryTables = async (): Promise<TemporaryTables> => {
    if (this.temporary === undefined) {
      const { env, server, transaction } = this.#session;
      this.temporary = await TemporaryTables.open(server.temporaryMemory, env);
      transaction.attachTemporaryStorage(new RoutedStorage(server.storage, this.temporary.storage));
      this.planner = server.sharedPlanner.withTemporaryTables(this.temporary);
      this.cache = new PlanCache(PRIVATE_PLAN_CACHE_BYTES);
    }
    return this.temporary;
  };

  readonly #findBinding = (normalizedSql: string): PlanBinding | undefined => {
    const { server, state } = this.#session;
    return findBinding(state.planning.bindings, server.bindings.global, state.database, normalizedSql);
  };

  /** Must be called outside a transaction. */
  dropTemporaryTables(): ValueOrPromise<void> {
    const tables = this.temporary;
    if (tables === undefined) return;
    const { server, transaction } = this.#session;
    this.temporary = undefined;
    this.planner = server.sharedPlanner;
    this.cache = server.sharedPlans;
    transaction.detachTemporaryStorage(server.storage);
    return tables.close();
  }

  /**
   * Plans a statement in a transaction whose snapshot predates the latest schema. Snapshot reads use the old schema,
   * and current reads the latest.
   */
  planBehind(
    statement: Statement,
    source: Buffer,
    request: PlanRequest,
    behind: OlderSnapshotTransaction,
  ): ValueOrPromise<ExecutablePlan> {
    const isQuery = statement.kind === 'query' || statement.kind === 'explain';
    if (!isQuery || locksRows(statement)) return this.plan(statement, source, request);
    const rollBack = (error: unknown): ValueOrPromise<never> => {
      const { locks, transaction } = this.#session;
      // In a trigger or function, the outer statement rolls the transaction back.
      if (!(error instanceof TransactionError) || locks.innerDepth > 0) throw error;
      const cause = transactionFailure(error, false).error;
      return chain(transaction.abort(cause), () => {
        throw cause;
      });
    };
    try {
      const plan = this.runPlanner(statement, request, () =>
        this.planner.planBehind(statement, source, request, behind),
      );
      return isPromise(plan) ? plan.catch(rollBack) : plan;
    } catch (error) {
      return rollBack(error);
    }
  }

  plan(statement: Statement, source: Buffer, request: PlanRequest): ValueOrPromise<ExecutablePlan> {
    // The whole schema is in the heap of every server.
    const mayGrow = statement.kind.startsWith('create-') || statement.kind === 'alter-table';
    if (mayGrow) requireHeap(this.#session.server.env.host, DDL_HEAP_HEADROOM_BYTES);
    return this.runPlanner(statement, request, () => this.planner.plan(statement, source, request));
  }

  /**
   * Runs the steps that prepare a statement, and lets other sessions run between them. KILL ends them, and so does the time
   * limit of `statement`, which then counts from their start. 'select' stands for a query without hints that is still being
   * parsed. Throws 1317, 3024 and 1037.
   */
  runSteps<T>(steps: Steps<T>, statement?: Statement | 'select'): ValueOrPromise<T> {
    const { planRunner, server } = this.#session;
    return runSteps(steps, server.env, (startMs) => {
      const query = typeof statement === 'object' && statement.kind === 'query' ? statement : undefined;
      const hint = query && timeLimitHint(leadingSelect(query));
      planRunner.checkPreparation(
        startMs,
        statement === 'select' || query !== undefined,
        Number(hint?.argument ?? 0) || undefined,
      );
      requireHeap(server.env.host, STEPS_HEAP_HEADROOM_BYTES);
    });
  }

  /**
   * Runs the planner. If planning fails, privileges are checked first, so that the error reveals nothing to an unauthorized
   * user.
   */
  runPlanner(
    statement: Statement,
    request: PlanRequest,
    steps: () => Steps<ExecutablePlan>,
  ): ValueOrPromise<ExecutablePlan> {
    const plan = (): ValueOrPromise<ExecutablePlan> => this.runSteps(steps(), statement);
    const refused = (error: unknown): never => {
      this.#session.access.check([...request.needs]);
      throw error;
    };
    try {
      const { host, tracer } = this.#session.server.env;
      // The plans of a program add up while it runs.
      if (this.#session.programs.calls.length > 0) requireHeap(host, STORED_PROGRAM_PLAN_BYTES);
      else relieveHeap(host);
      const made =
        tracer === undefined
          ? this.withBinlogCatchUp(plan)
          : tracer.span('plan', {}, () => this.withBinlogCatchUp(plan));
      return isPromise(made) ? made.catch(refused) : made;
    } catch (error) {
      return refused(error);
    }
  }

  /** Runs `read`. If it needs the binlog's state, waits for the binlog to catch up and runs it again. */
  withBinlogCatchUp<T>(read: () => ValueOrPromise<T>): ValueOrPromise<T> {
    const wait = async (error: unknown): Promise<T> => {
      if (!(error instanceof BinlogLagError)) throw error;
      await error.ready;
      this.#session.state.hasReadLog = true;
      return read();
    };
    try {
      const value = read();
      return isPromise(value) ? value.catch(wait) : value;
    } catch (error) {
      if (!(error instanceof BinlogLagError)) throw error;
      return wait(error);
    }
  }

  /** Returns the view of the session that the planner and binder use for one plan. */
  request(
    parameterTypes: readonly (FieldType | undefined)[],
    settings: PlanSettings = this.#session.state.planning.settings,
  ): PlanRequest {
    const { functions, state } = this.#session;
    let readsBeyondKey = false;
    return {
      currentDatabase: settings.database,
      sqlMode: settings.sqlMode,
      collationConnection: settings.collationConnection,
      prepared: settings.prepared,
      countFoundRows: settings.countFoundRows,
      parameterTypes,
      fixedNowMicros: Math.round(state.numericVariable('timestamp') * 1e6) || undefined,
      needs: [],
      variable: (scope, name) => {
        const known = scope === 'global' ? undefined : settings.variables.get(name.toLowerCase());
        if (known !== undefined) return known;
        readsBeyondKey = true;
        return functions.systemVariable(scope, name);
      },
      userVariable: (name) => {
        readsBeyondKey = true;
        return functions.userVariable(name);
      },
      temporaryTables: this.#temporaryTables,
      findBinding: settings.sessionBindings === 0 && settings.globalBindings === 0 ? undefined : this.#findBinding,
      fitsKey: () => !readsBeyondKey,
    };
  }
}
