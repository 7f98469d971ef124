/**
 * Finds or builds the plan for a statement and runs it. The plan comes from the plan cache, from the prepared
 * statement, or from the planner, and uses the schema as of the session's read timestamp. If the schema changes before
 * the statement has read anything, the statement is planned again.
 */

import { chain, isPromise, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import { type Datum, sqlErrors } from '../../../engine/index.ts';
import { type LoadData, type MeasuredStatement, parseWithMemorySize, type Statement } from '../../../parser/index.ts';
import type { LoadBatch } from '../../execution/dml/load-rows.ts';
import type { ReplaySettings } from '../../execution/dml/replay-plan.ts';
import type { BoundParameter, ResultWriter } from '../../protocol/mysql/session-port.ts';
import { HistoricalSchema } from '../../schema/catalog/versions/past-schema.ts';
import type { ReplayedRows } from '../../statement/event-decoder.ts';
import { type ExecutablePlan, SchemaChangedError } from '../../statement/statement-context.ts';
import type { CommandCounter } from '../../statement/status-counters.ts';
import { StringParameters } from '../../statement/string-parameters.ts';
import { isSchemaChange, traitsOf } from '../../statement/traits.ts';
import { hasInto, selectInto } from '../commands/select-into.ts';
import { variableHintsOf, withHintedVariables } from '../commands/variable-hints.ts';
import { commandCounterOf } from '../monitoring/command-counters.ts';
import type { PlanRequest } from '../plan-cache/plan-settings.ts';
import { findCachedPlan, type MissReason, typesToPlanWith, withPlan } from '../plan-cache/prepared-plans.ts';
import type { PreparedStatement } from '../plan-cache/prepared-statements.ts';
import { literalValues } from '../plan-cache/statement-literals.ts';
import { CapturingWriter } from '../state/capture.ts';
import { hasByteAtLeast } from '../state/client-text.ts';
import { MAX_REPLANS } from '../state/limits.ts';
import { accessForPast } from '../state/past-privileges.ts';
import type { PlanRunner } from '../state/plan-runner.ts';
import type { ResultDestination, SessionWith } from '../state/session.ts';
import { accessForSource, hasAsOfClause, historicalReadOf, sourceTimestamp } from '../state/stale-reads.ts';
import { hasIgnoreModifier, statementKindOf } from '../state/statement-kinds.ts';
import type { OlderSnapshotTransaction } from '../state/statement-planner.ts';
import { timeZoneOf } from '../variables/time-zone.ts';
import { requireVariable } from '../variables/variable-definition.ts';
import { withDdlSideEffects } from './ddl-side-effects.ts';
import { isInSystemDump } from './system-table-dump.ts';

type PlanningSession = SessionWith<
  | 'accounts'
  | 'clockHistory'
  | 'deadlocks'
  | 'files'
  | 'normalizer'
  | 'offload'
  | 'planCacheCounts'
  | 'runningStatementMemory'
  | 'settings'
  | 'status'
  | 'summaries'
>;

const TYPE_CONVERSIONS = requireVariable('replica_type_conversions');

/** Parses a text, which may contain any statements, and runs them. */
type ParseAndRun = (text: Buffer, writer: ResultWriter) => ValueOrPromise<void>;

/** A text from the server is part of a statement that has already been checked, counted and given its digest. */
type TextOrigin = 'client' | 'server';

export class PlannedStatements {
  readonly #session: PlanningSession;
  readonly #runner: PlanRunner;
  /** The number of times that the current command was replanned after a schema change. */
  #replanCount = 0;

  constructor(session: PlanningSession) {
    this.#session = session;
    this.#runner = session.planRunner;
  }

  /** Starts a new client command, or the next statement of a procedure. */
  begin(): void {
    this.#replanCount = 0;
    this.#runner.begin();
  }

  /** Runs a query or DML statement through the plan cache. `runParsed` runs what cannot use the cache. */
  runCached(text: Buffer, answer: ResultDestination, runParsed: ParseAndRun, origin: TextOrigin): ValueOrPromise<void> {
    const { writer } = answer;
    const { normalizer } = this.#session.server;
    const { cache: plans, planner } = this.#session.plans;
    const { state } = this.#session;
    const { firstDoubtfulByte } = state.charsets;
    const isDoubtful = firstDoubtfulByte <= 0xff && hasByteAtLeast(text, firstDoubtfulByte);
    if (isDoubtful || !this.#mayUsePlanCache(origin)) return runParsed(text, writer);
    const normalized = normalizer.normalize(text, state.sqlMode);
    if (origin === 'client' && normalized !== undefined && normalized.next >= text.length) {
      this.#session.process.summary = this.#session.server.summaries.ofHash(
        state.database,
        normalized.hash,
        text,
        state.sqlMode,
      );
    }
    const { settings } = state.planning;
    const isCacheable = normalized !== undefined && normalized.next >= text.length && settings.cachesTexts;
    const values = isCacheable ? literalValues(normalizer) : undefined;
    if (values === undefined) return runParsed(text, writer);
    const known = plans.find(normalizer, values, settings, planner);
    if (!this.#suitsSnapshot(typeof known === 'string' ? undefined : known.plan)) return runParsed(text, writer);
    if (typeof known === 'string') return this.#planSqlText(text, { values, reason: known }, answer, runParsed, origin);
    this.#session.server.planCacheCounts.hits.text++;
    if (origin === 'client') this.#startStatement(known.counter);
    const done = this.#runner.run(known.plan, values, known.kind, known.ignore, answer);
    return isPromise(done)
      ? this.#retryOnSchemaChange(done, () => this.runCached(text, answer, runParsed, origin))
      : done;
  }

  /** A transaction whose snapshot predates the latest schema can use only a plan whose definitions are the same in both. */
  #suitsSnapshot(cached: ExecutablePlan | undefined): boolean {
    const behind = this.#session.transaction.olderSnapshot;
    if (behind === undefined) return true;
    if (cached?.dependencies?.match(behind.pinned) !== true) return false;
    // A query may rely on the uniqueness of an index, which holds only for locking reads.
    return cached.isWrite || ![...(behind.duplicates?.keys() ?? [])].some((id) => cached.namedTables?.has(id));
  }

  #startStatement(counter: CommandCounter): void {
    if (this.#replanCount === 0) this.#session.process.countStatement(counter);
    this.#session.state.startDiagnostics();
  }

  /**
   * A cached plan reads current data, and runs without the checks for LOCK TABLES, GTID_NEXT, XA and account limits.
   */
  #mayUsePlanCache(origin: TextOrigin): boolean {
    const { gtidNext, locks, login, xa } = this.#session;
    const needsChecks =
      locks.hasTables || gtidNext.isExplicit || xa.branch !== undefined || login.limits?.checksEveryStatement;
    if (isInSystemDump(this.#session)) return false;
    return (origin === 'server' || needsChecks !== true) && !this.#isStaleRead();
  }

  /** Plans a normalized statement with its literals as parameters, and caches the plan. */
  #planSqlText(
    text: Buffer,
    { values, reason }: { readonly values: readonly Datum[]; readonly reason: MissReason },
    answer: ResultDestination,
    runParsed: ParseAndRun,
    origin: TextOrigin,
  ): ValueOrPromise<void> {
    const { normalizer } = this.#session.server;
    const { cache: plans, planner } = this.#session.plans;
    const { state } = this.#session;
    const { sqlMode, maxMemoryBytes } = this.#session.plans.parseOptions;
    const parsed = (): MeasuredStatement =>
      parseWithMemorySize(text, { sqlMode, maxMemoryBytes, acceptsParameters: false, literalSlots: normalizer });
    const { tracer } = this.#session.env;
    const { statement, memoryBytes } =
      tracer === undefined ? parsed() : (tracer.span('parse', {}, parsed) as MeasuredStatement);
    const setsVariables = variableHintsOf(statement, text).length > 0;
    if (traitsOf(statement).runsAs === 'command' || hasInto(statement) || setsVariables) {
      return runParsed(text, answer.writer);
    }
    const missed = plans.miss(normalizer, values);
    const counter = commandCounterOf(statement);
    if (origin === 'client') this.#startStatement(counter);
    // A literal has the type that the binder gives it.
    const types = values.map(() => undefined);
    const request = { ...this.#session.plans.request(types), literals: missed.sighting, parameterValues: values };
    const run = (ready: ExecutablePlan): ValueOrPromise<void> => {
      const kind = statementKindOf(statement);
      const ignore = hasIgnoreModifier(statement);
      const isCacheable = ready.cacheable && request.fitsKey();
      this.#session.server.planCacheCounts.miss(isCacheable ? reason : 'uncacheable');
      if (isCacheable)
        plans.offer(missed, state.planning.settings, planner, { plan: ready, kind, ignore, counter, memoryBytes });
      return this.#runner.run(ready, values, kind, ignore, answer);
    };
    const planAndRun = (): ValueOrPromise<void> => this.#planThen(statement, text, request, undefined, run);
    const done = this.#session.server.runningStatementMemory.withMemoryCharged(memoryBytes, planAndRun);
    return isPromise(done)
      ? this.#retryOnSchemaChange(done, () => this.runCached(text, answer, runParsed, origin))
      : done;
  }

  runStatement(statement: Statement, source: Buffer, answer: ResultDestination): ValueOrPromise<void> {
    const hints = variableHintsOf(statement, source);
    if (hints.length === 0) return this.#planAndRun(statement, source, answer);
    return withHintedVariables(this.#session, hints, () => this.#planAndRun(statement, source, answer));
  }

  #planAndRun(statement: Statement, source: Buffer, answer: ResultDestination): ValueOrPromise<void> {
    if (this.#isStaleRead() || hasAsOfClause(statement)) return this.#runStaleRead({ statement, source }, [], answer);
    const behind = this.#session.transaction.olderSnapshot;
    const { plans, server } = this.#session;
    if (!isSchemaChange(statement)) server.planCacheCounts.miss('uncacheable');
    const run = (ready: ExecutablePlan): ValueOrPromise<void> => this.#runStatementPlan(ready, [], statement, answer);
    const done = this.#planThen(statement, source, plans.request([]), behind, run);
    return isPromise(done) ? this.#retryOnSchemaChange(done, () => this.#planAndRun(statement, source, answer)) : done;
  }

  runPrepared(
    prepared: PreparedStatement,
    parameters: readonly BoundParameter[],
    answer: ResultDestination,
  ): ValueOrPromise<void> {
    const hints = (prepared.variableHints ??= variableHintsOf(prepared.statement, prepared.source));
    if (hints.length === 0) return this.#runPreparedWithRetry(prepared, parameters, answer);
    return withHintedVariables(this.#session, hints, () => this.#runPreparedWithRetry(prepared, parameters, answer));
  }

  #runPreparedWithRetry(
    prepared: PreparedStatement,
    parameters: readonly BoundParameter[],
    answer: ResultDestination,
  ): ValueOrPromise<void> {
    // Only plans that read current data are cached.
    if (this.#isStaleRead() || (prepared.plan === undefined && hasAsOfClause(prepared.statement))) {
      return this.#runStaleRead(prepared, parameters, answer);
    }
    const done = this.#runPreparedPlan(prepared, parameters, answer);
    return isPromise(done)
      ? this.#retryOnSchemaChange(done, () => this.#runPreparedWithRetry(prepared, parameters, answer))
      : done;
  }

  #runPreparedPlan(
    prepared: PreparedStatement,
    parameters: readonly BoundParameter[],
    answer: ResultDestination,
  ): ValueOrPromise<void> {
    const values = parameters.map(({ value }) => value);
    const { statement, source } = prepared;
    const behind = this.#session.transaction.olderSnapshot;
    // Temporary tables can shadow table names, so a session that has any does not share plans.
    if (this.#session.plans.temporary !== undefined) prepared.stopSharing?.();
    const { plans, planner } = this.#session;
    // A hint also overrides a setting that the statement would keep from PREPARE.
    const kept = prepared.variableHints?.length === 0 ? prepared.settings : undefined;
    const settings = this.#session.state.planning.settingsFor(kept);
    const known = findCachedPlan(prepared.plan, { planner, settings, parameters, values });
    const counts = this.#session.server.planCacheCounts;
    if (typeof known !== 'string' && this.#suitsSnapshot(known)) {
      counts.hits.prepared++;
      return this.#runStatementPlan(known, values, statement, answer, prepared.isStrict);
    }
    const types = typesToPlanWith(parameters, prepared.plan);
    const stringParameters = new StringParameters(values);
    const request = { ...plans.request(types, settings), parameterValues: values, stringParameters };
    const run = (ready: ExecutablePlan): ValueOrPromise<void> => {
      const isCacheable = behind === undefined && ready.cacheable && request.fitsKey() && settings.cachesPrepared;
      if (!isSchemaChange(statement)) counts.miss(isCacheable && typeof known === 'string' ? known : 'uncacheable');
      if (isCacheable)
        prepared.plan = withPlan(prepared.plan, { settings, plan: ready, types, stringParameters }, planner);
      return this.#runStatementPlan(ready, values, statement, answer, prepared.isStrict);
    };
    return this.#planThen(statement, source, request, behind, run);
  }

  /** Plans a statement and runs it. Throws SchemaChangedError if planning paused, and the plan is outdated. */
  #planThen(
    statement: Statement,
    source: Buffer,
    request: PlanRequest,
    behind: OlderSnapshotTransaction | undefined,
    run: (plan: ExecutablePlan) => ValueOrPromise<void>,
  ): ValueOrPromise<void> {
    const { plans, planner } = this.#session;
    const { version } = planner.schema();
    const plan =
      behind === undefined
        ? plans.plan(statement, source, request)
        : plans.planBehind(statement, source, request, behind);
    if (!isPromise(plan)) return run(plan);
    return plan.then((ready) => {
      const holds =
        planner.schema().version === version ||
        (ready.dependencies?.areCurrent(planner) === true && this.#suitsSnapshot(ready));
      if (!holds) throw new SchemaChangedError();
      return run(ready);
    });
  }

  /**
   * Runs one batch of LOAD DATA as a statement of the open transaction. `ignore` is set by IGNORE or implied by LOCAL.
   */
  loadRows(statement: LoadData, ignore: boolean, batch: LoadBatch): ValueOrPromise<void> {
    const plan = this.#session.planner.planLoad(statement, this.#session.plans.request([]), ignore, batch);
    const done = this.#runner.run(plan, [], 'insert', ignore, { writer: new CapturingWriter(), more: false });
    return isPromise(done) ? this.#retryOnSchemaChange(done, () => this.loadRows(statement, ignore, batch)) : done;
  }

  /** Applies binlog row events as one statement, in the open transaction or with autocommit. */
  applyRowEvents(events: readonly ReplayedRows[], given?: Partial<ReplaySettings>): ValueOrPromise<void> {
    const settings: ReplaySettings = {
      conversions: new Set(String(this.#session.server.globals.get(TYPE_CONVERSIONS) ?? '').split(',')),
      isIdempotent: this.#session.state.variables.getByName('rbr_exec_mode') === 'IDEMPOTENT',
      timeZoneOf: (name) => timeZoneOf(name, this.#session.server.systemTimeZone),
      ...given,
    };
    const plan = this.#session.planner.planReplay(this.#session.plans.request([]), events, settings);
    const done = this.#runner.run(plan, [], 'other', false, { writer: new CapturingWriter(), more: false });
    return isPromise(done) ? this.#retryOnSchemaChange(done, () => this.applyRowEvents(events, given)) : done;
  }

  /** Returns whether the session's settings or transaction make statements use stale reads. */
  #isStaleRead(): boolean {
    const { state, transaction } = this.#session;
    return transaction.mode.past !== undefined || (state.readStalenessSeconds !== 0 && transaction.isAutocommit);
  }

  /** Like `runStatement`, for a stale read at the time that the statement or the session specifies. */
  async #runStaleRead(
    prepared: Pick<PreparedStatement, 'statement' | 'source' | 'settings'>,
    parameters: readonly BoundParameter[],
    answer: ResultDestination,
  ): Promise<void> {
    const { statement, source } = prepared;
    const { planner, plans, state, statements, transaction } = this.#session;
    const settings = state.planning.settingsFor(prepared.settings);
    const types = parameters.map(({ type }) => type);
    const values = parameters.map(({ value }) => value);
    const newRequest = (): PlanRequest => ({
      ...plans.request(types, settings),
      stringParameters: new StringParameters(values),
    });
    const run = (plan: ExecutablePlan): ValueOrPromise<void> => this.#runStatementPlan(plan, values, statement, answer);
    const sourceTs = await sourceTimestamp(this.#session, statement, { source, parameters });
    if (sourceTs !== undefined) {
      return this.#writeFromStaleRead(sourceTs, async (past) => {
        const request = { ...newRequest(), past };
        await this.#session.withAccess(await accessForSource(this.#session, statement, sourceTs), async () =>
          this.#planThen(statement, source, request, undefined, run),
        );
      });
    }
    const past = await historicalReadOf(this.#session, statement, { source, parameters });
    const request = newRequest();
    if (past === undefined) {
      const done = Promise.resolve(this.#planThen(statement, source, request, undefined, run));
      return this.#retryOnSchemaChange(done, () => this.#runStaleRead(prepared, parameters, answer));
    }
    const schema = await planner.catalog.snapshotAt(past.ts);
    await this.#session.withAccess(await accessForPast(this.#session, past, schema), async () => {
      const plan = await plans.runPlanner(statement, request, () => planner.planAt(statement, source, request, schema));
      if (plan.isWrite) throw sqlErrors.cantExecuteInReadOnlyTransaction();
      // With tidb_read_staleness, information_schema keeps describing the present, as SHOW does.
      const described = statements.described ?? (past.origin === 'tidb_read_staleness' ? undefined : schema);
      await transaction.mode.withHistoricalRead(past, () => statements.withDescribedSchema(described, () => run(plan)));
    });
  }

  /** Runs a write that reads some tables as they were at `ts`. Garbage collection keeps that time until it ends. */
  async #writeFromStaleRead(ts: Ts, run: (past: HistoricalSchema) => Promise<void>): Promise<void> {
    const session = this.#session;
    const { catalog } = session.planner;
    const reader = catalog.storage.snapshot(ts, { checkInterrupted: () => session.checkKilled() });
    const release = reader.hold();
    try {
      const past = new HistoricalSchema(await catalog.snapshotAt(ts), reader);
      const runUntilPlanHolds = (): Promise<void> => this.#retryOnSchemaChange(run(past), runUntilPlanHolds);
      await runUntilPlanHolds();
    } finally {
      release();
    }
  }

  #runStatementPlan(
    plan: ExecutablePlan,
    parameters: readonly Datum[],
    statement: Statement,
    answer: ResultDestination,
    isStrict = false,
  ): ValueOrPromise<void> {
    if (hasInto(statement)) {
      const run = (inner: ResultDestination): ValueOrPromise<void> =>
        this.#runner.run(plan, parameters, 'select', false, inner);
      return selectInto(this.#session, statement, run, answer);
    }
    const kind = isStrict ? 'update' : statementKindOf(statement);
    if (!isSchemaChange(statement))
      return this.#runner.run(plan, parameters, kind, hasIgnoreModifier(statement), answer);
    const run = (): ValueOrPromise<void> =>
      this.#runner.run(plan, parameters, kind, hasIgnoreModifier(statement), answer);
    const done = withDdlSideEffects(this.#session, statement, run);
    return this.#session.locks.hasTables && traitsOf(statement).commitsImplicitly
      ? chain(done, () => this.#session.locks.refreshAfterDdl())
      : done;
  }

  /** Calls `again` if the schema changed before the statement had read anything. */
  #retryOnSchemaChange(done: Promise<void>, again: () => ValueOrPromise<void>): Promise<void> {
    return done.catch((error: unknown) => {
      if (!(error instanceof SchemaChangedError)) throw error;
      if (++this.#replanCount > MAX_REPLANS) throw sqlErrors.informationSchemaChanged();
      this.#runner.keepWaitResults();
      return again();
    });
  }
}
