/**
 * Runs the statements of one session. Every statement takes the same path, whether it comes from a client, a prepared
 * statement or a stored program: the checks for its kind of statement (`statement/traits.ts`), the implicit commit, and
 * then its plan or its command handler. A plan cache hit skips the checks, but only if the session is in a state in
 * which none of them applies.
 */

import { chain, isPromise, type ValueOrPromise, withFinally, yieldNow, yieldToSockets } from '../../../base/index.ts';
import { sqlErrors, type TypedValue } from '../../../engine/index.ts';
import {
  type LoadData,
  type MeasuredStatement,
  type ParsedStatement,
  type ParseOptions,
  parse,
  type Statement,
  StatementText,
} from '../../../parser/index.ts';
import type { LoadBatch } from '../../execution/dml/load-rows.ts';
import type { ReplaySettings } from '../../execution/dml/replay-plan.ts';
import type {
  BoundParameter,
  PreparedStatementInfo,
  PrepareOptions,
  ResultWriter,
} from '../../protocol/mysql/session-port.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { ReplayedRows } from '../../statement/event-decoder.ts';
import { type StatementTraits, traitsOf } from '../../statement/traits.ts';
import { createInTransaction, startsTransaction } from '../commands/create-in-transaction.ts';
import { describePrepared } from '../commands/describe-prepared.ts';
import { tryTruncateSummary } from '../commands/truncate-summary.ts';
import { commandCounterOf } from '../monitoring/command-counters.ts';
import { MAX_PARAMETERS } from '../plan-cache/limits.ts';
import { CachedPreparedStatement, type PreparedStatement } from '../plan-cache/prepared-statements.ts';
import { textWithValues, trimmedText } from '../state/binlog-metadata.ts';
import { CapturingWriter } from '../state/capture.ts';
import { unpreparedParseOptions } from '../state/client-text.ts';
import { LONG_STATEMENT_BYTES } from '../state/limits.ts';
import { accessForPast } from '../state/past-privileges.ts';
import type { StatementRunner } from '../state/runners.ts';
import type { FullSession, ResultDestination } from '../state/session.ts';
import { checkAllowedInStaleRead } from '../state/stale-reads.ts';
import { hasEffectBeyondSession, isLong } from '../state/statement-kinds.ts';
import type { HistoricalRead } from '../state/transaction-mode.ts';
import { readOnlyServerError } from '../variables/read-only.ts';
import { runCommand } from './command-handlers.ts';
import { PlannedStatements } from './planned-statements.ts';
import { runUnderGtid } from './run-under-gtid.ts';
import { isInSystemDump, loadSystemTable, loadsSystemTable, withoutAriaOptions } from './system-table-dump.ts';

/** The number of statements of a multi-statement text that run before the session yields. */
const STATEMENTS_PER_YIELD = 64;

interface StartedStatement {
  readonly done: ValueOrPromise<void>;
  /** The offset of the next statement in the text. */
  readonly next: number;
}

/** Returns whether a command describes or reads tables, so that a historical transaction applies to it. */
function readsSchema(statement: Statement): boolean {
  if (statement.kind === 'admin')
    return statement.action.kind === 'check-table' || statement.action.kind === 'checksum-table';
  return statement.kind === 'show' || statement.kind === 'describe-table' || statement.kind === 'table-maintenance';
}

export class StatementDispatcher implements StatementRunner {
  unbound: readonly BoundParameter[] = [];
  described: CatalogSnapshot | undefined;
  acceptsMultipleStatements = false;
  readonly #session: FullSession;
  readonly #planned: PlannedStatements;

  constructor(session: FullSession) {
    this.#session = session;
    this.#planned = new PlannedStatements(session);
  }

  begin(): void {
    this.#planned.begin();
  }

  /** COM_QUERY. */
  runQuery(text: Buffer, writer: ResultWriter): ValueOrPromise<void> {
    // A single query or DML statement runs through the plan cache. Any other text is parsed.
    return this.#planned.runCached(text, { writer, more: false }, this.#parseAndRun, 'client');
  }

  readonly #parseAndRun = (sent: Buffer, writer: ResultWriter): ValueOrPromise<void> => {
    const text = isInSystemDump(this.#session) ? withoutAriaOptions(sent) : sent;
    const statements = new StatementText(text);
    return chain(this.#parseNext(statements, 0, text), (parsed) => {
      if (!this.acceptsMultipleStatements)
        return this.#runParsed(statements.only(parsed, this.#unpreparedParseOptions()), text, { writer, more: false });
      const first = this.#runNext(parsed, 0, text, writer);
      return first.next < text.length ? this.#runRemainingStatements(first, statements, text, writer) : first.done;
    });
  };

  #parseNext(statements: StatementText, from: number, text: Buffer): ValueOrPromise<ParsedStatement> {
    const { plans, server } = this.#session;
    const options = this.#unpreparedParseOptions();
    if (text.length - from < LONG_STATEMENT_BYTES) return statements.next(from, options);
    const kind = /^\s*select\s+[^\s/]/i.test(text.toString('latin1', from, from + 256)) ? 'select' : undefined;
    return server.runningStatementMemory.parseAlone(() => plans.runSteps(statements.nextInSteps(from, options), kind));
  }

  #unpreparedParseOptions(): ParseOptions {
    return unpreparedParseOptions(this.#session.plans.parseOptions);
  }

  #runNext(parsed: ParsedStatement, from: number, text: Buffer, writer: ResultWriter): StartedStatement {
    const { statement, next, memoryBytes } = parsed;
    if (statement === undefined) throw sqlErrors.emptyQuery();
    const { process } = this.#session;
    const part = text.subarray(from, next);
    process.currentPart = part;
    process.currentText = () => trimmedText(part);
    const answer = { writer, more: next < text.length };
    const run = (): ValueOrPromise<void> => this.#runParsed({ statement, memoryBytes }, text, answer);
    // A text with one statement has already been looked up in the plan cache.
    const mayBeCached = part.length < text.length && traitsOf(statement).runsAs !== 'command' && !isLong(statement);
    return { done: mayBeCached ? this.#planned.runCached(part, answer, run, 'client') : run(), next };
  }

  async #runRemainingStatements(
    first: StartedStatement,
    statements: StatementText,
    text: Buffer,
    writer: ResultWriter,
  ): Promise<void> {
    const { env, process } = this.#session;
    let started = first;
    for (let count = 1; ; count++) {
      if (isPromise(started.done)) await started.done;
      if (started.next >= text.length) return;
      process.nextStatement(text.subarray(started.next));
      this.begin();
      if (count % STATEMENTS_PER_YIELD === 0) await yieldNow(env.timers);
      const parsed = this.#parseNext(statements, started.next, text);
      started = this.#runNext(isPromise(parsed) ? await parsed : parsed, started.next, text, writer);
    }
  }

  #runParsed(
    { statement, memoryBytes }: MeasuredStatement,
    text: Buffer,
    answer: ResultDestination,
  ): ValueOrPromise<void> {
    const run = (): ValueOrPromise<void> => this.#run(statement, text, answer);
    return this.#session.server.runningStatementMemory.withMemoryCharged(memoryBytes, () =>
      chain(this.#yieldAfterParsing(statement), run),
    );
  }

  #yieldAfterParsing(statement: Statement): Promise<void> | undefined {
    return isLong(statement) ? yieldToSockets(this.#session.env.timers) : undefined;
  }

  #run(statement: Statement, source: Buffer, answer: ResultDestination): ValueOrPromise<void> {
    const session = this.#session;
    const traits = traitsOf(statement);
    return this.#checkAndRun(statement, traits, answer, () => {
      if (startsTransaction(statement)) return createInTransaction(session, statement, source, answer);
      if (loadsSystemTable(session, statement))
        return loadSystemTable(session, statement, source).then(() => session.ok(answer));
      const truncated = tryTruncateSummary(session, statement);
      if (truncated !== false) return chain<unknown, void>(truncated, () => session.ok(answer));
      if (traits.runsAs !== 'command') return this.#planned.runStatement(statement, source, answer);
      const run = (): ValueOrPromise<void> => {
        this.authorize(statement);
        return runCommand(session, statement, source, answer);
      };
      const past = readsSchema(statement) && !traits.keepsDiagnostics ? session.transaction.mode.past : undefined;
      return past === undefined ? run() : this.#runInPast(past, run);
    });
  }

  /** Runs a command, and its privilege check, with the names and privileges of an earlier time. */
  async #runInPast(past: HistoricalRead, run: () => ValueOrPromise<void>): Promise<void> {
    const { plans } = this.#session;
    const current = plans.planner;
    const schema = await current.catalog.snapshotAt(past.ts);
    const access = await accessForPast(this.#session, past, schema);
    plans.planner = current.withSchema(schema);
    try {
      await this.#session.withAccess(access, run);
    } finally {
      plans.planner = current;
    }
  }

  #checkAndRun(
    statement: Statement,
    traits: StatementTraits,
    answer: ResultDestination,
    run: () => ValueOrPromise<void>,
  ): ValueOrPromise<void> {
    const session = this.#session;
    const { limits } = session.login;
    if (answer.isExpression !== true && answer.isInternal !== true)
      session.process.countStatement(commandCounterOf(statement));
    const mayCommit = answer.more || hasEffectBeyondSession(statement, traits);
    if (mayCommit !== undefined) session.process.declareMayCommit(mayCommit);
    const isCounted = limits?.checksEveryStatement === true && session.programs.calls.length === 0;
    if (isCounted && statement.kind !== 'execute') limits.checkAndCountStatement(statement);
    if (traits.keepsDiagnostics) return run();
    session.state.startDiagnostics();
    // CREATE TABLE ... START TRANSACTION passes its GTID on to the rows that follow it.
    if (!session.gtidNext.isExplicit || startsTransaction(statement))
      return chain(this.#checkStateAndCommitImplicitly(statement, traits), run);
    return runUnderGtid(session, statement, answer, () =>
      chain(this.#checkStateAndCommitImplicitly(statement, traits), run),
    );
  }

  #checkStateAndCommitImplicitly(statement: Statement, traits: StatementTraits): ValueOrPromise<void> {
    const { server, transaction } = this.#session;
    if (!traits.refusedOnReadOnlyServer || server.settings.areCurrent())
      return this.#checkStateAndCommit(statement, traits);
    return chain(transaction.waitFor(server.settings.confirm()), () => this.#checkStateAndCommit(statement, traits));
  }

  /** Refuses a statement that the session's locks, XA state or read-only modes forbid, and does the implicit commit. */
  #checkStateAndCommit(statement: Statement, traits: StatementTraits): ValueOrPromise<void> {
    const { access, locks, server, state, transaction, xa } = this.#session;
    if (!locks.isEmpty) locks.check(statement, traits);
    xa.check(statement, traits);
    if (transaction.mode.past !== undefined) checkAllowedInStaleRead(this.#session, statement, traits);
    const error = traits.refusedOnReadOnlyServer ? readOnlyServerError(server.globals, access) : undefined;
    if (error !== undefined) throw error;
    if (!traits.refusedInReadOnlyTransaction) return traits.commitsImplicitly ? transaction.commit() : undefined;
    const refuseIf = (isReadOnly: boolean): void => {
      if (isReadOnly) throw sqlErrors.cantExecuteInReadOnlyTransaction();
    };
    if (!traits.commitsImplicitly) return refuseIf(transaction.mode.isReadOnly);
    // The commit ends a READ ONLY transaction, so only the session's default can still refuse the statement.
    return chain(transaction.commit(), () => refuseIf(state.variables.getByName('transaction_read_only') === 1));
  }

  authorize(statement: Statement): void {
    const { access, planner, state } = this.#session;
    const needs = planner.requiredPrivilegesOf(statement, state.database);
    for (const need of needs) {
      if (need.kind === 'table' && need.isLookedUp === true) planner.fieldList(need.database, need.table);
      if (need.kind === 'presence' && need.isLookedUp === true && !planner.hasDatabase(need.database)) {
        throw sqlErrors.badDb(need.database);
      }
    }
    if (needs.length > 0) access.check(needs);
  }

  /** COM_STMT_PREPARE. The prepared statement keeps a reference to `text`. */
  prepare(text: Buffer, options?: PrepareOptions): ValueOrPromise<PreparedStatementInfo> {
    const { plans, server, state } = this.#session;
    state.startDiagnostics();
    if (text.length < LONG_STATEMENT_BYTES)
      return this.#describe(this.parsePrepared(text, options?.maxParameters), options);
    server.runningStatementMemory.checkHeapForSql(text.length);
    const [statements, parsing] = [new StatementText(text), plans.parseOptions];
    return chain(
      server.runningStatementMemory.parseAlone(() => plans.runSteps(statements.nextInSteps(0, parsing))),
      (parsed) =>
        this.#describe(this.parsePrepared(text, options?.maxParameters, statements.only(parsed, parsing)), options),
    );
  }

  #describe(prepared: CachedPreparedStatement, options?: PrepareOptions): ValueOrPromise<PreparedStatementInfo> {
    const session = this.#session;
    const { server, state } = session;
    if (options?.followsSession === true) prepared.settings = undefined;
    const described = server.runningStatementMemory.withMemoryCharged(prepared.memoryBytes, () =>
      chain(this.#yieldAfterParsing(prepared.statement), () => describePrepared(session, prepared.text)),
    );
    return chain(described, ({ parameterTypes, columns }) => ({
      statementId: session.prepared.add(prepared),
      parameterTypes,
      columns,
      warnings: state.warningCount,
    }));
  }

  parsePrepared(text: Buffer, maxParameters = MAX_PARAMETERS, parsed?: MeasuredStatement): CachedPreparedStatement {
    const { login, planner, plans, server, state } = this.#session;
    server.runningStatementMemory.checkHeapForSql(text.length);
    // Temporary tables can shadow table names, so a session that has any does not share texts.
    const settings = plans.temporary === undefined ? state.planning.settings : undefined;
    const prepared = new CachedPreparedStatement(
      server.preparedTexts.get(text, plans.parseOptions, settings, parsed),
      state.planning.settings,
    );
    if (prepared.parameterCount > maxParameters) throw sqlErrors.psManyParam();
    const { statement } = prepared;
    login.limits?.checkPassword(statement);
    const { description } = prepared.text;
    if (description?.dependencies?.areCurrent(planner) === true) this.#session.access.check(description.needs);
    else if (traitsOf(statement).runsAs !== 'command') this.authorize(statement);
    return prepared;
  }

  runPrepared(
    prepared: PreparedStatement,
    parameters: readonly BoundParameter[],
    answer: ResultDestination,
  ): ValueOrPromise<void> {
    if (parameters.length !== prepared.parameterCount) throw sqlErrors.wrongArguments('EXECUTE');
    const { state } = this.#session;
    const { database } = prepared.settings ?? state;
    if (database === state.database || prepared.statement.kind === 'use')
      return this.#execute(prepared, parameters, answer);
    // The statement keeps the default database in which it was prepared.
    const outer = state.database;
    state.enterDatabase(database);
    return withFinally(
      () => this.#execute(prepared, parameters, answer),
      () => state.enterDatabase(outer === null || this.#session.planner.hasDatabase(outer) ? outer : null),
    );
  }

  #execute(
    prepared: PreparedStatement,
    parameters: readonly BoundParameter[],
    answer: ResultDestination,
  ): ValueOrPromise<void> {
    const { statement, source } = prepared;
    const { process, server } = this.#session;
    process.currentText = () => textWithValues(source, statement, parameters);
    if (server.logs.logsCommands) process.logCommand('Execute', process.currentText());
    const traits = traitsOf(statement);
    if (traits.runsAs === 'command' || statement.kind === 'truncate-table') {
      this.unbound = parameters;
      return this.#run(statement, source, answer);
    }
    return this.#checkAndRun(statement, traits, answer, () => this.#planned.runPrepared(prepared, parameters, answer));
  }

  runText(sql: string | Buffer, answer: ResultDestination): ValueOrPromise<void> {
    this.#session.planRunner.ignoreTimeLimit();
    const source = Buffer.from(sql);
    if (this.unbound.length === 0)
      return this.#planned.runStatement(parse(source, this.#unpreparedParseOptions()), source, answer);
    const prepared = this.parsePrepared(source);
    const parameters = this.unbound.slice(0, prepared.parameterCount);
    this.unbound = this.unbound.slice(prepared.parameterCount);
    return this.#planned.runPrepared(prepared, parameters, answer);
  }

  runCachedText(sql: string, answer: ResultDestination): ValueOrPromise<void> {
    if (this.unbound.length > 0) return this.runText(sql, answer);
    this.#session.planRunner.ignoreTimeLimit();
    return this.#planned.runCached(Buffer.from(sql), answer, (text) => this.runText(text, answer), 'server');
  }

  withDescribedSchema(schema: CatalogSnapshot | undefined, run: () => ValueOrPromise<void>): ValueOrPromise<void> {
    const outer = this.described;
    this.described = schema;
    return withFinally(run, () => {
      this.described = outer;
    });
  }

  async evaluate(expression: string | Buffer): Promise<TypedValue> {
    await this.#session.planRunner.yieldIfDue();
    const writer = new CapturingWriter();
    await this.runText(Buffer.concat([Buffer.from('SELECT '), Buffer.from(expression)]), {
      writer,
      more: false,
      isExpression: true,
    });
    const type = writer.resultColumns[0]?.type;
    if (type === undefined || writer.resultColumns.length !== 1) throw sqlErrors.operandColumns(1);
    return { value: writer.resultRows[0]?.[0] ?? null, type };
  }

  loadRows(statement: LoadData, ignore: boolean, batch: LoadBatch): ValueOrPromise<void> {
    return this.#planned.loadRows(statement, ignore, batch);
  }

  applyRowEvents(events: readonly ReplayedRows[], settings?: Partial<ReplaySettings>): ValueOrPromise<void> {
    return this.#planned.applyRowEvents(events, settings);
  }
}
