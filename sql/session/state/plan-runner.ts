/**
 * Runs a statement's plan. It retries after write conflicts and waits, sends the result to the client, and rolls back
 * on errors. It stays synchronous as long as the store does and the client keeps reading.
 */

import { chain, isPromise, Task, type ValueOrPromise, withFinally } from '../../../base/index.ts';
import {
  type Batch,
  type Datum,
  Limit,
  SpillableRowBuffer,
  StatementSuspended,
  sliceBatch,
  sqlErrors,
} from '../../../engine/index.ts';
import { DeadlockError, LostLockError, TransactionError } from '../../../tikv-lite/index.ts';
import { lockTables } from '../../execution/executor/table-guard.ts';
import { FIRST_TEMPORARY_ID } from '../../metadata/temporary-ids.ts';
import type { OkResult } from '../../statement/result.ts';
import {
  type ExecutablePlan,
  type ReturnedResult,
  SchemaChangedError,
  type StatementKind,
  type StatementOutcome,
} from '../../statement/statement-context.ts';
import { MAX_STATEMENT_ATTEMPTS } from './limits.ts';
import { type BatchSink, drain, resultBytes, withJsonFormatted } from './result-delivery.ts';
import type { ResultDestination, SessionWith } from './session.ts';
import { StatementRun } from './statement-run.ts';
import { StatementWaits } from './statement-waits.ts';
import { transactionFailure } from './transaction-errors.ts';

type ExecutingSession = SessionWith<'deadlocks' | 'files' | 'offload' | 'settings' | 'status'>;

/** A sql_select_limit of at least this means no limit. The default, 2^64 − 1, is not exact as a double. */
const MAX_SELECT_LIMIT = 2 ** 63;

const PROCESS_STATE_BY_KIND: Readonly<Partial<Record<StatementKind, string>>> = {
  insert: 'update',
  update: 'updating',
  delete: 'updating',
};

type RowsOutcome = StatementOutcome & { readonly kind: 'rows' };

export class PlanRunner {
  readonly #session: ExecutingSession;
  /** The waits of the current statement. */
  waits: StatementWaits;
  #keepsWaitResults = false;
  #ignoresExecutionTimeout = false;
  /** Paces a command that works through a list. */
  #commandTask: Task | undefined;
  /** When the statement began, if parsing or planning it took long enough to pause. */
  #preparationStartMs: number | undefined;
  /** Whether the last query did a full table scan. */
  readsWholeTable = false;
  /** The totals over all plans of the current command. */
  rowsExamined = 0;
  bytesExamined = 0;
  /** The rows that RETURNING has sent. */
  rowsReturned = 0;
  /** If set, it receives the ids of the tables that each plan uses, including the plans of stored functions. */
  usedTables: Set<number> | undefined;
  /** The current attempt of the innermost statement. */
  #running: StatementRun | undefined;

  constructor(session: ExecutingSession) {
    this.#session = session;
    this.waits = new StatementWaits(session);
  }

  /** The innermost statement's state for the process list, in MySQL's wording. */
  get stage(): string | undefined {
    if (this.#running === undefined) return undefined;
    return this.#running.stage ?? this.waits.stage ?? PROCESS_STATE_BY_KIND[this.#running.statementKind];
  }

  /** Starts a new client command. */
  begin(): void {
    this.readsWholeTable = false;
    this.rowsExamined = 0;
    this.bytesExamined = 0;
    this.rowsReturned = 0;
    this.#commandTask = undefined;
    this.#preparationStartMs = undefined;
    this.#keepsWaitResults = false;
  }

  /**
   * Declares the next plan a retry of the same statement, so that completed waits (SLEEP, GET_LOCK) are not repeated.
   */
  keepWaitResults(): void {
    this.#keepsWaitResults = true;
  }

  /** Exempts the next plan from max_execution_time. */
  ignoreTimeLimit(): void {
    this.#ignoresExecutionTimeout = true;
  }

  /** Throws error 1317 if the statement or its connection was killed, and 3024 if the running plan has timed out. */
  checkInterrupted(): void {
    if (this.#running === undefined) this.#session.checkKilled();
    else this.#running.checkInterrupted();
  }

  /** A command calls this between the items of a list. It yields if the time slice is over. Throws like `checkInterrupted`. */
  yieldIfDue(): Promise<void> | undefined {
    this.#commandTask ??= new Task(this.#session.env, this.#session);
    return this.#commandTask.yieldIfDue()?.then(() => this.checkInterrupted());
  }

  /** Like `checkInterrupted`, for a statement that is being parsed or planned since `startMs`. */
  checkPreparation(startMs: number, isQuery: boolean, hintedLimitMs: number | undefined): void {
    this.checkInterrupted();
    if (this.#running !== undefined || this.#ignoresExecutionTimeout) return;
    this.#preparationStartMs ??= startMs;
    const limitMs = isQuery ? (hintedLimitMs ?? this.#session.state.maxExecutionMs) : 0;
    if (limitMs > 0 && this.#session.env.clock.monotonicMs() >= this.#preparationStartMs + limitMs)
      throw sqlErrors.queryTimeout();
  }

  /**
   * Checks privileges and runs the plan. Throws SqlError, or SchemaChangedError if the statement must be replanned, in which
   * case nothing was changed or sent.
   */
  run(
    plan: ExecutablePlan,
    parameters: readonly Datum[],
    kind: StatementKind,
    ignore: boolean,
    answer: ResultDestination,
  ): ValueOrPromise<void> {
    this.#session.access.check(plan.needs);
    if (this.usedTables !== undefined)
      for (const id of plan.namedTables ?? plan.readTables ?? []) this.usedTables.add(id);
    // The writes of an open transaction would be rolled back anyway if its client left.
    const writes = (plan.isWrite && kind !== 'select') || (plan.lockedTables?.length ?? 0) > 0;
    this.#session.process.declareMayCommit(answer.more || (writes && this.#session.transaction.isAutocommit));
    const wait = this.#session.locks.waitUntilReadable(plan.readTables);
    if (wait !== undefined) return this.#runAfter(wait, () => this.run(plan, parameters, kind, ignore, answer));
    const { state, transaction } = this.#session;
    const outer = this.#running;
    const deadlineMs = this.#ignoresExecutionTimeout || outer !== undefined ? 0 : this.#deadlineMs(plan, kind);
    this.#ignoresExecutionTimeout = false;
    this.#preparationStartMs = undefined;
    const limitMs = plan.isOneRow === true ? 0 : deadlineMs;
    const run = new StatementRun(this.#session, parameters, kind, ignore, limitMs, outer);
    run.namedTables = plan.namedTables;
    run.lockedTables = plan.lockedTables;
    const { selectLimit } = state;
    const isInProgram = this.#session.programs.calls.length > 0;
    const isForClient = !isInProgram && answer.isExpression !== true && answer.isInternal !== true;
    if (selectLimit < MAX_SELECT_LIMIT && kind === 'select' && plan.hasLimit !== true && isForClient) {
      run.selectLimit = selectLimit;
    }
    if (plan.usage !== undefined) this.#session.usage.countPlan(plan.usage);
    if (outer !== undefined) return this.#runNestedStatement(plan, run, answer);
    this.readsWholeTable = plan.readsWholeTable === true && !isInProgram;
    if (this.#keepsWaitResults) this.waits.restart();
    else this.waits.clear(deadlineMs);
    this.#keepsWaitResults = false;
    state.userVariables.startStatement();
    transaction.startStatement(plan, answer.isExpression);
    const { tracer } = this.#session.env;
    if (tracer === undefined) return this.#runToEnd(plan, run, answer);
    return tracer.span('execute', {}, () => this.#runToEnd(plan, run, answer));
  }

  /** Runs the plan after a wait, unless the schema has changed meanwhile. */
  async #runAfter(wait: Promise<void>, run: () => ValueOrPromise<void>): Promise<void> {
    const { planner } = this.#session;
    const { version } = planner.schema();
    await wait;
    if (planner.schema().version !== version) throw new SchemaChangedError();
    await run();
  }

  /** Runs a nested statement, with its own waits and its own rollback point. */
  #runNestedStatement(plan: ExecutablePlan, run: StatementRun, answer: ResultDestination): ValueOrPromise<void> {
    const { transaction, state } = this.#session;
    const { waits } = this;
    const variables = state.userVariables.enterNestedStatement();
    this.waits = new StatementWaits(this.#session);
    transaction.enterStatement();
    return withFinally(
      () => {
        transaction.startStatement(plan, answer.isExpression);
        return this.#runToEnd(plan, run, answer);
      },
      () => {
        transaction.leaveStatement();
        this.waits = waits;
        state.userVariables.leaveNestedStatement(variables);
      },
    );
  }

  #runToEnd(plan: ExecutablePlan, run: StatementRun, answer: ResultDestination): ValueOrPromise<void> {
    const outer = this.#running;
    const isFromCache = plan.hasStarted === true;
    plan.hasStarted = true;
    this.#running = run;
    try {
      const done =
        outer === undefined && this.#hasDoubtfulSettings(plan)
          ? this.#runWithConfirmedSettings(plan, run, answer)
          : this.#runAttempt(plan, run, answer, 1);
      if (isPromise(done)) return done.finally(() => this.#endStatement(plan, outer, isFromCache));
      this.#endStatement(plan, outer, isFromCache);
      return done;
    } catch (error) {
      this.#endStatement(plan, outer, isFromCache);
      throw error;
    }
  }

  /** Returns whether the plan uses stored tables while privileges or read_only may have changed on another gateway. */
  #hasDoubtfulSettings({ isWrite, readTables }: ExecutablePlan): boolean {
    const { settings, sharedPlanner } = this.#session.server;
    if (isWrite) return !settings.areCurrent();
    return (
      !settings.areCurrent(0) && readTables?.some((id) => sharedPlanner.schema().tableById(id) !== undefined) === true
    );
  }

  async #runWithConfirmedSettings(plan: ExecutablePlan, run: StatementRun, answer: ResultDestination): Promise<void> {
    const { access, planner, server, transaction } = this.#session;
    const { version } = planner.schema();
    try {
      await transaction.waitFor(server.settings.confirm());
      if (planner.schema().version !== version) throw new SchemaChangedError();
      access.check(plan.needs);
    } catch (error) {
      return this.#retryOrRollBack(error, plan, run, answer, MAX_STATEMENT_ATTEMPTS);
    }
    return this.#runAttempt(plan, run, answer, 1);
  }

  #endStatement(plan: ExecutablePlan, outer: StatementRun | undefined, isFromCache: boolean): void {
    const run = this.#running as StatementRun;
    this.#session.state.planning.isLastPlanFromCache = isFromCache;
    this.#session.state.planning.isLastPlanFromBinding = plan.isFromBinding === true;
    this.#running = outer;
    const counter = outer ?? this;
    counter.rowsExamined += run.rowsExamined;
    counter.bytesExamined += run.bytesExamined;
    run.releaseMemory();
    if (outer === undefined) this.#session.transfers?.endStatement();
  }

  #deadlineMs(plan: ExecutablePlan, kind: StatementKind): number {
    if (kind !== 'select') return 0;
    const limitMs = plan.maxExecutionTimeMs ?? this.#session.state.maxExecutionMs;
    if (limitMs === 0) return 0;
    this.#session.usage.counters.add('Max_execution_time_set');
    return (this.#preparationStartMs ?? this.#session.env.clock.monotonicMs()) + limitMs;
  }

  #runAttempt(
    plan: ExecutablePlan,
    run: StatementRun,
    answer: ResultDestination,
    attempt: number,
  ): ValueOrPromise<void> {
    try {
      run.checkInterrupted();
      const guarded = this.#session.transaction.locksReads ? this.#lockReadTables(plan, run) : undefined;
      const outcome = isPromise(guarded)
        ? guarded.then(() => this.#execute(plan, run, answer))
        : this.#execute(plan, run, answer);
      const done = isPromise(outcome)
        ? outcome.then((ready) => this.#sendOutcome(plan, run, ready, answer))
        : this.#sendOutcome(plan, run, outcome, answer);
      return isPromise(done)
        ? done.catch((error: unknown) => this.#retryOrRollBack(error, plan, run, answer, attempt))
        : done;
    } catch (error) {
      return this.#retryOrRollBack(error, plan, run, answer, attempt);
    }
  }

  #execute(plan: ExecutablePlan, run: StatementRun, { writer }: ResultDestination): ValueOrPromise<StatementOutcome> {
    if (plan.checks !== undefined) for (const check of plan.checks) check(run);
    run.acceptsStoredRows = writer.rowFormat !== undefined && plan.columns.length > 0;
    const offloaded = this.#session.server.offload?.execute(plan, run, this.#session, writer);
    if (offloaded !== undefined) return offloaded;
    const isPlainQuery = !plan.isWrite && run.statementKind === 'select' && !this.#session.transaction.locksReads;
    run.isRestartable = isPlainQuery && run.parent === undefined && !run.hasSentColumns;
    return plan.execute(run);
  }

  /** Takes the metadata locks of a query whose plain reads lock rows. A write takes its own. */
  #lockReadTables(plan: ExecutablePlan, run: StatementRun): ValueOrPromise<void> {
    const ids = plan.locksReads === undefined ? [...(plan.namedTables ?? plan.readTables ?? [])] : [];
    const tables = new Map(ids.filter((id) => id < FIRST_TEMPORARY_ID).map((id) => [id, 'read'] as const));
    if (tables.size === 0) return undefined;
    return chain(this.#session.transaction.transactionForLocking(), (transaction) => {
      const wait = lockTables(this.#session.planner.catalog, tables, transaction, run);
      return isPromise(wait) ? wait.then(() => this.#lockReadTables(plan, run)) : undefined;
    });
  }

  #sendOutcome(
    plan: ExecutablePlan,
    run: StatementRun,
    outcome: StatementOutcome,
    answer: ResultDestination,
  ): ValueOrPromise<void> {
    if (outcome.kind === 'ok') {
      if (outcome.returned !== undefined) return this.#deliverReturned(run, outcome.result, outcome.returned, answer);
      const finished = this.#session.transaction.finishStatement();
      if (isPromise(finished)) return finished.then(() => this.#deliverOk(outcome, answer));
      return this.#deliverOk(outcome, answer);
    }
    const count = run.selectLimit;
    const limited =
      count === undefined ? outcome : { ...outcome, source: new Limit(outcome.source, { count, offset: 0 }, run) };
    const { pendingFormats } = this.#session.transaction;
    const rows =
      pendingFormats === undefined ? limited : { ...limited, columns: pendingFormats.applyTo(limited.columns) };
    return plan.isWrite ? this.#deliverLockedRows(run, rows, answer) : this.#deliverRows(run, rows, answer);
  }

  #deliverRows(run: StatementRun, outcome: RowsOutcome, answer: ResultDestination): ValueOrPromise<void> {
    const { writer } = answer;
    const sent = run.sentRows;
    let seen = 0;
    const send = (batch: Batch): ValueOrPromise<void> => {
      const from = Math.min(Math.max(sent - seen, 0), batch.length);
      seen += batch.length;
      if (from === batch.length) return undefined;
      if (!run.hasSentColumns) writer.columns(outcome.columns, answer.more);
      run.hasSentColumns = true;
      run.isRestartable = false;
      run.sentRows = seen;
      return writer.rows(from === 0 ? batch : sliceBatch(batch, from, batch.length));
    };
    const pause = () => run.yieldIfDue();
    const rows = drain(
      outcome.source,
      this.#admitted(run, answer, (batch) => withJsonFormatted(batch, send, pause)),
      pause,
    );
    const finish = (count: number): ValueOrPromise<void> => {
      if (!run.hasSentColumns) writer.columns(outcome.columns, answer.more);
      return this.#endResultSet(run.foundRows ?? count, answer);
    };
    return isPromise(rows) ? rows.then(finish) : finish(rows);
  }

  /** Returns a sink that waits for the memory of each batch before it passes it to `send`. */
  #admitted(run: StatementRun, { writer }: Pick<ResultDestination, 'writer'>, send: BatchSink): BatchSink {
    const { transfers } = this.#session;
    if (transfers === undefined) return send;
    return (batch) => {
      const wait = transfers.holdOutput(run, batch.length, resultBytes(batch), writer.buffering);
      if (wait === undefined) return send(batch);
      return wait.then(() => {
        transfers.checkFailure();
        return send(batch);
      });
    };
  }

  #deliverOk(outcome: StatementOutcome & { readonly kind: 'ok' }, answer: ResultDestination): void {
    this.#session.state.rowCount = outcome.result.affectedRows;
    answer.writer.ok({ ...outcome.result, warnings: this.#session.state.warningCount }, answer.more);
  }

  /** The commit may fail or make the statement run again, so the rows of RETURNING are sent after it. */
  async #deliverReturned(
    run: StatementRun,
    result: OkResult,
    { columns, rows }: ReturnedResult,
    { writer, more }: ResultDestination,
  ): Promise<void> {
    const { state, transaction } = this.#session;
    const pause = () => run.yieldIfDue();
    try {
      await transaction.finishStatement();
      writer.columns(transaction.pendingFormats?.applyTo(columns) ?? columns, more);
      run.hasSentColumns = true;
      this.rowsReturned += rows.length;
      const send: BatchSink = (batch) => withJsonFormatted(batch, (ready) => writer.rows(ready), pause);
      await drain(rows.reader(), this.#admitted(run, { writer }, send), pause);
    } finally {
      await rows.close();
    }
    state.rowCount = result.affectedRows;
    writer.end(state.warningCount, more, { ...result, warnings: state.warningCount });
  }

  #endResultSet(count: number, answer: ResultDestination): ValueOrPromise<void> {
    this.#session.state.foundRows = count;
    this.#session.state.rowCount = -1;
    const finished = this.#session.transaction.finishStatement();
    if (isPromise(finished))
      return finished.then(() => answer.writer.end(this.#session.state.warningCount, answer.more));
    answer.writer.end(this.#session.state.warningCount, answer.more);
  }

  /** A locking read may be retried, so its rows are sent only after all locks have been acquired. */
  async #deliverLockedRows(run: StatementRun, outcome: RowsOutcome, answer: ResultDestination): Promise<void> {
    const held = new SpillableRowBuffer(outcome.source.output, run);
    const pause = () => run.yieldIfDue();
    try {
      const count = await drain(outcome.source, (batch) => held.append(batch), pause);
      answer.writer.columns(outcome.columns, answer.more);
      run.hasSentColumns = true;
      const send = this.#admitted(run, answer, (batch) => answer.writer.rows(batch));
      await drain(held.reader(), send, pause);
      await this.#endResultSet(run.foundRows ?? count, answer);
    } finally {
      await held.close();
    }
  }

  /**
   * Retries the statement after a write conflict, or after a lost lock has failed its own commit. Otherwise,
   * rolls it back and throws the corresponding MySQL error.
   */
  #retryOrRollBack(
    error: unknown,
    plan: ExecutablePlan,
    run: StatementRun,
    answer: ResultDestination,
    attempt: number,
  ): ValueOrPromise<void> {
    if (error instanceof StatementSuspended) return this.#resumeSuspendedStatement(error, plan, run, answer, attempt);
    const isTransactionError = error instanceof TransactionError;
    const canRetry = plan.isWrite ? !run.hasSentColumns : this.#session.transaction.locksReads && run.sentRows === 0;
    // The commit of an autocommit statement has rolled back all that relied on a lost lock.
    const isRepeatable =
      error instanceof LostLockError
        ? this.#session.transaction.open === undefined
        : isTransactionError && error.kind === 'write-conflict';
    if (isRepeatable && canRetry && attempt < MAX_STATEMENT_ATTEMPTS) {
      this.#session.transaction.prepareRetry();
      return this.#runAttempt(plan, this.#startNextAttempt(run), answer, attempt + 1);
    }
    if (error instanceof SchemaChangedError) run.restoreSession();
    const failure = isTransactionError ? transactionFailure(error, false, this.#session.planner.schema()) : undefined;
    // An error that ends the transaction also ends the outer statement. No condition handler can catch it.
    if (run.parent !== undefined && failure?.endsTransaction === true) throw error;
    if (isTransactionError && error.kind === 'lock-wait-timeout') this.#session.server.status.rowLockTimeouts++;
    const undone =
      failure?.endsTransaction === true
        ? chain(this.#recordDeadlock(error), () => this.#session.transaction.abort(failure.error))
        : this.#session.transaction.rollbackStatement();
    return chain(undone, () => {
      throw failure?.error ?? error;
    });
  }

  #recordDeadlock(error: unknown): ValueOrPromise<void> {
    const { server, transaction } = this.#session;
    if (!(error instanceof DeadlockError) || transaction.open === undefined) return undefined;
    server.status.deadlocks++;
    return server.deadlocks.record(transaction.open.startTs, error.waitChain, error.key);
  }

  #startNextAttempt(run: StatementRun): StatementRun {
    this.#running = run.nextAttempt();
    return this.#running;
  }

  /** Waits, and then restarts a suspended statement. If rows have already been sent, it keeps the same snapshot. */
  async #resumeSuspendedStatement(
    suspended: StatementSuspended,
    plan: ExecutablePlan,
    run: StatementRun,
    answer: ResultDestination,
    attempt: number,
  ): Promise<void> {
    try {
      await suspended.ready;
    } catch (error) {
      return this.#retryOrRollBack(error, plan, run, answer, attempt);
    }
    // As in MySQL, a killed statement that was only sleeping completes, and its SLEEP returns 1.
    if (plan.isOneRow === true && this.waits.wasWokenUp) this.#session.process.clearQueryKill();
    if (run.sentRows === 0) this.#session.transaction.prepareRetry();
    const next = this.#startNextAttempt(run);
    this.waits.restart();
    if (this.waits.isOverdue) next.expireDeadline();
    await this.#runAttempt(plan, next, answer, attempt);
  }
}
