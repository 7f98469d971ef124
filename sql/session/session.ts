/**
 * A session: takes statements from the wire, runs them one after the other, answers through the ResultWriter.
 *
 * Everything stays synchronous while parser, planner and store answer at once; a promise appears only where something
 * really waits. Statements with a plan go through `#runPlan`; all others are `commands/`.
 */

import {
  chain,
  type Env,
  InterruptibleWaits,
  isPromise,
  untilNextTurn,
  type ValueOrPromise,
  whateverComes,
} from '../../base/index.ts';
import {
  type Datum,
  type FieldType,
  findCollation,
  HeldRows,
  inTurn,
  SqlError,
  sqlErrors,
  type TypedValue,
} from '../../engine/index.ts';
import type { LoadData, Statement } from '../../parser/index.ts';
import { type ParseOptions, parse, StatementText, withoutSecrets } from '../../parser/index.ts';
import { TransactionError } from '../../tikv-lite/index.ts';
import type { CatalogSnapshot } from '../catalog/catalog-snapshot.ts';
import type { LoadBatch } from '../executor/load-rows.ts';
import type { ReplaySettings } from '../executor/replay-plan.ts';
import type { PlanEnvironment } from '../planner/bind-context.ts';
import type { LoadOptions } from '../planner/bind-insert.ts';
import { INTERNAL_ACCOUNT, type SessionAccess } from '../privilege/account-access.ts';
import { seeingNeed } from '../privilege/show-needs.ts';
import type {
  BoundParameter,
  ConnectionControl,
  ConnectionIdentity,
  DumpCommand,
  PreparedStatementInfo,
  ReplicaRegistration,
  ResultWriter,
  SessionStateChange,
  SqlSession,
} from '../server/session-port.ts';
import { Capability, Status } from '../server/wire/constants.ts';
import type { DumpClient } from '../statement/binary-log.ts';
import type { ChangeNotes } from '../statement/change-notes.ts';
import type { EventDecoder, ReplayedRows } from '../statement/event-decoder.ts';
import type { ResultColumn } from '../statement/result.ts';
import { commitsBefore } from '../statement/schema-changes.ts';
import { type ExecutablePlan, type OwnLocks, SchemaMoved } from '../statement/statement-context.ts';
import { RoutedStorage } from '../temporary/routed-storage.ts';
import { TemporaryTables } from '../temporary/temporary-tables.ts';
import type { AccountActivity } from './account-activity.ts';
import type { AccountRestraints } from './account-restraints.ts';
import { afterDrop } from './after-drop.ts';
import { CapturingWriter } from './capture.ts';
import { textWithValues, trimmedText, withText } from './change-notes.ts';
import { hasByteFrom, toUtf8 } from './client-text.ts';
import { createInTransaction, startsTransaction } from './commands/create-in-transaction.ts';
import { OpenHandlers } from './commands/handler.ts';
import { runCommand } from './commands/run-command.ts';
import { hasInto, selectInto } from './commands/select-into.ts';
import { truncatesSummary } from './commands/truncate-summary.ts';
import { leaveBranch, refuseInBranch } from './commands/xa.ts';
import { dumpLog, registerReplica } from './dump-log.ts';
import { isPlannedEarly, lookedUpEarly } from './early-look.ts';
import { GtidNext, runUnderGtid } from './gtid-next.ts';
import type { HeldLocks } from './held-locks.ts';
import { MAX_REPLANS, MAX_SHOWN_STATEMENT_CHARACTERS, OWN_CONNECTION, TRANSACTION_MEMORY_SHARE } from './limits.ts';
import type { LogReader } from './log-reader.ts';
import { SessionLog } from './logs/session-log.ts';
import { namesTime, pastTimestamp } from './past-reads.ts';
import { type LiteralValues, literalValues, PlanCache } from './plan-cache.ts';
import { PlanRunner } from './plan-runner.ts';
import type { Branch } from './prepared-branches.ts';
import {
  countParameters,
  keepPlan,
  knownPlan,
  type PreparedStatement,
  PreparedStatements,
  summaryOf,
} from './prepared-statements.ts';
import type { Process, ProcessCommand } from './process-list.ts';
import { findProcedure } from './programs/call-procedure.ts';
import { SessionPrograms } from './programs/session-programs.ts';
import { readOnlyServerError, refuseInReadOnlyModes } from './read-only-modes.ts';
import { DEFAULT_GROUP } from './resources/resource-group.ts';
import type { StatementTurn } from './resources/statement-turn.ts';
import { isWatching, watched } from './resources/watched-statement.ts';
import type { ServerContext } from './server-context.ts';
import { SessionFunctionsView } from './session-functions.ts';
import { computedVariables, heldLocksOf } from './session-parts.ts';
import { SessionPlans } from './session-plans.ts';
import { SessionState } from './session-state.ts';
import type { Description, SharedPlans } from './shared-plans.ts';
import { isDiagnostics, isIgnore, isPlanned, statementKindOf } from './statement-kinds.ts';
import { type RunningSession, StatementRun } from './statement-run.ts';
import type { StatementSummary } from './statement-summaries.ts';
import { StatementWaits } from './statement-waits.ts';
import { TransactionControl } from './transaction-control.ts';
import { transactionFailure } from './transaction-errors.ts';
import { normalizeSqlMode } from './variables/sql-mode.ts';
import { requireVariable } from './variables/variable-definition.ts';
import { SessionVariables } from './variables/variable-store.ts';

/** Where a statement's result goes, and whether another one follows in the same packet. */
export interface Answer {
  readonly writer: ResultWriter;
  readonly more: boolean;
}

const TYPE_CONVERSIONS = requireVariable('replica_type_conversions');
const NO_TEXT = Buffer.alloc(0);
/** Of a text with many statements, before others get a turn. */
const STATEMENTS_PER_TURN = 64;

interface StartedStatement {
  readonly done: ValueOrPromise<void>;
  /** Where the text goes on. */
  readonly next: number;
}

export class Session implements SqlSession, RunningSession, Process {
  /** What all sessions share; with temporary tables, plans are the session's own. */
  server: ServerContext;
  readonly identity: ConnectionIdentity;
  readonly control: ConnectionControl;
  readonly state: SessionState;
  readonly transaction: TransactionControl;
  /** That of the program's definer while one runs. */
  access: SessionAccess;
  /** The server's own sessions have none. */
  restraints: AccountRestraints | undefined;
  readonly programs = new SessionPrograms(this);
  readonly functions: SessionFunctionsView;
  readonly plans = new SessionPlans(this, () => this.#temporaryTables());
  readonly prepared = new PreparedStatements();
  temporary: TemporaryTables | undefined;
  /** What the running statement finds in information_schema instead of the cluster's tables. */
  described: CatalogSnapshot | undefined;
  readonly #shared: ServerContext;
  readonly locks: HeldLocks;
  readonly gtidNext = new GtidNext();
  /** Of a distributed transaction. */
  branch: Branch | undefined;
  /** For BINLOG; undefined where the server has none. */
  readonly decoder: EventDecoder | undefined;
  /** user@host pattern as authenticated. */
  readonly account: string;
  readonly user: string;
  readonly host: string;
  readonly connectionId: number;
  sinceMs: number;
  /** While the client reads the binary log. */
  reader: LogReader | undefined;
  #command: ProcessCommand = 'Sleep';
  #text: Buffer | undefined;
  /** The running statement, where that is not all of the text: one of several, or a prepared one. */
  #ownText: (() => string) | undefined;
  readonly log = new SessionLog(this);
  #killed: 'query' | 'connection' | undefined;
  /** The client is gone by itself. */
  #hasLeft = false;
  #multiStatements = false;
  readonly #runner: PlanRunner;
  /** Of open cursors. */
  readonly #heldRows = new Set<HeldRows>();
  /** Times the running command was planned again because the schema had moved. */
  #replans = 0;
  /** Of the running command, where that was looked up before it ran. */
  #summary: StatementSummary | undefined;
  /** Values of a prepared statement without a plan (SET, DO …), until its expressions take them in their order. */
  unbound: readonly BoundParameter[] = [];
  readonly handlers = new OpenHandlers();
  resourceGroup: string | undefined;
  /** Of the running statement, where there are resource groups. */
  turn: StatementTurn | undefined;
  readonly #activity: AccountActivity;

  constructor(server: ServerContext, identity: ConnectionIdentity, control: ConnectionControl, access: SessionAccess) {
    this.access = access;
    this.server = server;
    this.#shared = server;
    this.identity = identity;
    this.control = control;
    this.account = access.account ?? INTERNAL_ACCOUNT;
    this.user = identity.user;
    this.host = identity.host;
    this.connectionId = identity.connectionId;
    this.#activity = server.activities.of(identity.user, identity.host);
    this.sinceMs = server.env.clock.monotonicMs();
    const variables = new SessionVariables(server.globals, computedVariables(this));
    this.state = new SessionState(variables, identity.database ?? null, server.systemTimeZone, {
      settings: server.plans.settings,
      countFoundRows: (identity.capabilities & Capability.FOUND_ROWS) !== 0,
      memory: server.memory,
      kinds: server.logSettings?.kinds,
    });
    if (identity.database !== undefined) this.state.useDatabase(identity.database);
    this.state.takeCollation(findCollation(identity.collationId));
    this.#takeClientFlags();
    this.locks = heldLocksOf(this, () => this.#runner.checkInterrupted());
    this.decoder = server.openDecoder?.();
    this.transaction = new TransactionControl(server.storage, {
      tracer: server.env.tracer,
      serverLocks: server.planner.locks.serverLocks,
      heldLocks: this.locks,
      autocommit: () => this.state.autocommit,
      defaults: () => ({
        isolation: variables.getByName('transaction_isolation') as 'REPEATABLE-READ',
        readOnly: this.isReadOnlyByDefault,
      }),
      serverError: () => readOnlyServerError(server.globals, access),
      lockWaitTimeoutMs: () => this.state.number('innodb_lock_wait_timeout') * 1000,
      maxBytes: server.transactionBytes,
      spill: server.memory.files && {
        files: server.memory.files,
        memoryBytes: server.env.host.memoryBytes * TRANSACTION_MEMORY_SHARE,
      },
      checkInterrupted: () => this.#runner.checkInterrupted(),
      waits: new InterruptibleWaits(server.env.timers),
      schema: () => this.server.planner.schema(),
      reads: () => this.state.reads,
      joined: (transaction, joined) => server.planner.transactionJoined(transaction, joined),
      ended: (transaction) => server.planner.transactionEnded(transaction),
    });
    const waiting = { checkKilled: () => this.checkKilled(), record: () => this.state.record() };
    this.#runner = new PlanRunner(this, new StatementWaits(server.env, waiting));
    this.functions = new SessionFunctionsView(server, this.state, identity, this, () => this.#runner.waits);
  }

  get env(): Env {
    return this.server.env;
  }

  /** What a statement may do depends on more than its plan: LOCK TABLES, GTID_NEXT, XA, the restraints of the account. */
  get isApart(): boolean {
    return (
      this.locks.hasTables || this.gtidNext.isGiven || this.branch !== undefined || this.restraints?.isWatching === true
    );
  }

  get ownLocks(): OwnLocks | undefined {
    return this.locks.hasTables || this.locks.backupName !== undefined ? this.locks : undefined;
  }

  #takeClientFlags(): void {
    const { variables } = this.state;
    if ((this.identity.capabilities & Capability.IGNORE_SPACE) !== 0) {
      variables.setByName('sql_mode', normalizeSqlMode(`${variables.getByName('sql_mode')},IGNORE_SPACE`));
    }
    if ((this.identity.capabilities & Capability.INTERACTIVE) !== 0) {
      variables.setByName('wait_timeout', variables.getByName('interactive_timeout'));
    }
    this.state.refresh();
  }

  // ---- SqlSession -----------------------------------------------------------------------------------------------------

  statusFlags(): number {
    let flags = this.state.autocommit ? Status.AUTOCOMMIT : 0;
    if (this.transaction.inTransaction) {
      flags |= Status.IN_TRANS;
      if (this.transaction.isReadOnly) flags |= Status.IN_TRANS_READONLY;
    }
    if (this.state.sqlMode.noBackslashEscapes) flags |= Status.NO_BACKSLASH_ESCAPES;
    if (this.state.answersParameters) flags |= Status.PS_OUT_PARAMS;
    return flags;
  }

  query(sql: Buffer, writer: ResultWriter): ValueOrPromise<void> {
    const text = this.#toUtf8(sql);
    this.#begin('Query', text);
    let done: ValueOrPromise<void>;
    try {
      const run = (): ValueOrPromise<void> => this.#runCached(text, writer);
      done = isWatching(this.server) ? watched(this, text, run) : run();
    } catch (error) {
      return this.#failed(error);
    }
    return this.#settle(done);
  }

  /** A single query or DML statement goes through the plan cache, everything else is parsed. */
  #runCached(text: Buffer, writer: ResultWriter): ValueOrPromise<void> {
    const { normalizer, plans, planner } = this.server;
    const { state } = this;
    const { firstDoubtfulByte } = state.charsets;
    const isDoubtful = firstDoubtfulByte <= 0xff && hasByteFrom(text, firstDoubtfulByte);
    const isApart = this.#readsPast || this.transaction.behindSchema !== undefined || this.isApart;
    if (isDoubtful || isApart) {
      return this.#runStatements(text, writer);
    }
    const normalized = normalizer.normalize(text, state.sqlMode);
    if (normalized !== undefined) {
      this.#summary = this.server.summaries.ofHash(state.database, normalized.hash, text, state.sqlMode);
    }
    const literals = normalized === undefined || normalized.next < text.length ? undefined : literalValues(normalizer);
    if (normalized === undefined || literals === undefined) return this.#runStatements(text, writer);
    const answer = { writer, more: false };
    const known = plans.find(normalized, literals, state.planSettings, planner.schema().version);
    if (known === undefined) return this.#planText(text, literals, answer);
    this.server.status.queries++;
    state.startDiagnostics();
    const done = this.#runner.run(known.plan, literals.values, known.kind, known.ignore, answer);
    return isPromise(done) ? this.#orAgain(done, () => this.#runCached(text, writer)) : done;
  }

  /** `again` when the schema moved before the statement had read anything. */
  #orAgain(done: Promise<void>, again: () => ValueOrPromise<void>): Promise<void> {
    return done.catch((error: unknown) => {
      if (!(error instanceof SchemaMoved)) throw error;
      if (++this.#replans > MAX_REPLANS) throw sqlErrors.informationSchemaChanged();
      this.#runner.keepWaits();
      return again();
    });
  }

  /** Plans a normalised statement with its literals as parameters, and keeps the plan. */
  #planText(text: Buffer, literals: LiteralValues, answer: Answer): ValueOrPromise<void> {
    const { normalizer, plans, planner } = this.server;
    const { state } = this;
    const parsed = (): Statement => parse(text, { ...this.#textOptions(), literalSlots: normalizer });
    const { tracer } = this.env;
    const statement = tracer === undefined ? parsed() : (tracer.span('parse', {}, parsed) as Statement);
    if (!isPlanned(statement) || hasInto(statement) || namesTime(statement, text)) {
      return this.#runStatements(text, answer.writer);
    }
    const { hash } = normalizer;
    const key = plans.isWorthKeeping(hash) ? { hash, skeleton: normalizer.skeleton() } : undefined;
    const { version } = planner.schema();
    this.server.status.queries++;
    state.startDiagnostics();
    const request = { ...this.plans.request(literals.types), parameterValues: literals.values };
    const plan = this.plans.made(request, () => planner.plan(statement, text, request));
    const run = (ready: ExecutablePlan): ValueOrPromise<void> => {
      const kind = statementKindOf(statement);
      const ignore = isIgnore(statement);
      if (key !== undefined && ready.cacheable && request.fitsKey()) {
        plans.keep(key, literals, state.planSettings, version, { plan: ready, kind, ignore });
      }
      const done = this.#runner.run(ready, literals.values, kind, ignore, answer);
      return isPromise(done) ? this.#orAgain(done, () => this.#runCached(text, answer.writer)) : done;
    };
    return isPromise(plan) ? plan.then(run) : run(plan);
  }

  prepare(sql: Buffer): ValueOrPromise<PreparedStatementInfo> {
    const text = this.#toUtf8(sql);
    this.#begin('Prepare', text);
    return this.#whole(() => this.#prepare(Buffer.from(text)));
  }

  #prepare(text: Buffer): ValueOrPromise<PreparedStatementInfo> {
    this.state.startDiagnostics();
    const prepared = this.parsePrepared(text);
    const isShared = this.server === this.#shared && isPlannedEarly(prepared.statement);
    const shared = isShared ? this.server.plans.prepared.get(text, this.state.planSettings) : undefined;
    return chain(this.describe(prepared, shared), ({ parameterTypes, columns }) => ({
      statementId: this.prepared.add(prepared, shared),
      parameterTypes,
      columns,
      warnings: this.state.warningCount,
    }));
  }

  /** Looks up what the statement names. */
  describe(
    { statement, source, parameterCount }: PreparedStatement,
    shared?: SharedPlans,
  ): ValueOrPromise<Pick<Description, 'parameterTypes' | 'columns'>> {
    const types = new Array<FieldType | undefined>(parameterCount).fill(undefined);
    const lookedUp = lookedUpEarly(statement);
    if (statement.kind === 'call') findProcedure(this, statement.procedure);
    if (lookedUp === undefined) return { parameterTypes: types, columns: [] };
    const { version } = this.server.planner.schema();
    if (shared?.description?.schemaVersion === version) {
      this.access.check(shared.description.needs);
      return shared.description;
    }
    const unknown = new Array<undefined>(parameterCount).fill(undefined);
    const request = this.plans.request(unknown);
    const describeMarker = (index: number, type: FieldType): void => void (types[index] ??= type);
    const plan = this.plans.withLog(() => this.server.planner.plan(lookedUp, source, { ...request, describeMarker }));
    return chain(plan, (ready) => {
      const { needs } = ready;
      this.access.check(needs);
      const columns = statement.kind === 'query' && !hasInto(statement) ? ready.columns : [];
      const description = { schemaVersion: version, parameterTypes: types, columns, needs };
      const isForAll = ready.cacheable && request.fitsKey() && this.state.warningCount === 0;
      if (shared !== undefined && isForAll) shared.description = description;
      return description;
    });
  }

  /** Parses a text for PREPARE and COM_STMT_PREPARE; `text` must be the caller's own copy. Throws 1064 and 1065. */
  parsePrepared(text: Buffer): PreparedStatement {
    const statement = parse(text, { sqlMode: this.state.sqlMode });
    this.restraints?.checkPassword(statement);
    if (isPlanned(statement)) this.#authorize(statement);
    return { statement, source: text, parameterCount: countParameters(statement), plan: undefined };
  }

  execute(id: number, parameters: readonly BoundParameter[], writer: ResultWriter): ValueOrPromise<void> {
    const prepared = this.prepared.get(id);
    this.#begin('Execute', prepared.source);
    this.#summary = summaryOf(prepared, this.server.summaries, this.state);
    const run = (): ValueOrPromise<void> => this.runPrepared(prepared, parameters, { writer, more: false });
    return this.#whole(() => (isWatching(this.server) ? watched(this, prepared.source, run) : run()));
  }

  closeStatement(id: number): void {
    this.prepared.delete(id);
  }

  useDatabase(name: string): void {
    this.restraints?.checkPassword();
    if (name === '') throw sqlErrors.noDb();
    this.access.checkDatabase(name);
    if (!this.server.planner.hasDatabase(name)) throw sqlErrors.badDb(name);
    this.access.enter(name);
    this.state.useDatabase(name);
  }

  async reset(): Promise<void> {
    leaveBranch(this);
    await this.transaction.rollback();
    await this.#releaseLocks();
    await this.#dropTemporaryTables();
    this.prepared.clear();
    this.handlers.clear();
    this.gtidNext.reset();
    this.state.reset();
    // The character sets are the server's from here on, as in MySQL: drivers set theirs again.
    this.state.resultCollationId = undefined;
    this.#takeClientFlags();
  }

  setMultiStatements(enabled: boolean): void {
    this.#multiStatements = enabled;
  }

  fieldList(table: string): readonly ResultColumn[] {
    this.restraints?.checkPassword();
    const columns = this.server.planner.fieldList(this.state.database, table);
    if (this.state.database !== null) this.access.check([seeingNeed(this.state.database, table)]);
    return columns;
  }

  protocolVariable(name: string): Datum {
    return this.state.variables.getByName(name);
  }

  resultCollationId(): number | undefined {
    return this.state.resultCollationId;
  }

  holdRows(types: readonly FieldType[]): HeldRows {
    const rows = new HeldRows(types, this.server.memory.lasting, () => this.#heldRows.delete(rows));
    this.#heldRows.add(rows);
    return rows;
  }

  takeStateChanges(): readonly SessionStateChange[] | undefined {
    return this.state.takeChanges();
  }

  registerReplica(replica: ReplicaRegistration): void {
    this.restraints?.checkPassword();
    registerReplica(this, replica);
  }

  async dumpLog(command: DumpCommand, open: () => DumpClient): Promise<void> {
    this.restraints?.checkPassword();
    this.#begin(command.gtids === undefined ? 'Binlog Dump' : 'Binlog Dump GTID', undefined);
    return this.#whole(() => dumpLog(this, command, open));
  }

  interrupt(): void {
    if (this.#killed === undefined) this.#hasLeft = true;
    this.#killed = 'connection';
    this.turn?.interrupt();
    this.#runner.waits.interrupt();
  }

  close(): ValueOrPromise<void> {
    if (this.connectionId !== OWN_CONNECTION) this.server.logs.disconnected(this.log.names);
    leaveBranch(this);
    this.locks.close();
    this.server.processes.remove(this);
    this.server.replicas.leave(this.connectionId);
    this.state.forgetUserVariables();
    this.prepared.clear();
    this.#runner.waits.interrupt();
    const released = chain(
      inTurn([...this.#heldRows], (rows) => rows.close()),
      () => this.#releaseLocks(),
    );
    return chain(released, () => chain(this.transaction.rollback(), () => this.#dropTemporaryTables()));
  }

  /** Those of GET_LOCK, and of LOCK TABLES and its like. */
  #releaseLocks(): ValueOrPromise<unknown> {
    const { clusterLocks, userLocks } = this.server;
    const released = (clusterLocks ?? userLocks).releaseAll(this.connectionId);
    return this.locks.isEmpty ? released : chain(released, () => this.locks.unlockAll());
  }

  // ---- Process --------------------------------------------------------------------------------------------------------

  database(): string | null {
    return this.state.database;
  }

  get isSystemUser(): boolean {
    return this.access.holdsGlobally('SYSTEM_USER');
  }

  command(): ProcessCommand {
    return this.#command;
  }

  stage(): string {
    if (this.#command === 'Sleep') return '';
    if (this.turn?.isWaiting === true) return 'Waiting for its resource group';
    if (this.locks.stage !== undefined) return this.locks.stage;
    const { binlog } = this.server;
    if (this.reader !== undefined && binlog !== undefined) return this.reader.stage(binlog);
    return this.transaction.isCommitting ? 'waiting for handler commit' : (this.#runner.stage ?? 'executing');
  }

  info(): string | null {
    const text = this.#text?.toString('utf8', 0, MAX_SHOWN_STATEMENT_CHARACTERS);
    return text === undefined ? null : withoutSecrets(text);
  }

  kill(target: 'connection' | 'query'): void {
    if (target === 'connection') {
      this.#killed = 'connection';
      this.control.disconnect();
    } else if (this.#command !== 'Sleep') {
      this.#killed ??= 'query';
    }
    this.reader?.stop('killed');
    this.turn?.interrupt();
    this.#runner.waits.interrupt();
  }

  isCompressed(): boolean {
    return (this.identity.capabilities & Capability.COMPRESS) !== 0;
  }

  tlsDetails(): { readonly version: string; readonly cipher: string } | undefined {
    return this.control.tlsDetails();
  }

  /** KILL QUERY has done what it does to the running statement. */
  outliveKill(): void {
    if (this.#killed === 'query') this.#killed = undefined;
  }

  checkKilled(): void {
    // What a client sent off to be committed is, whether it waits for the answer or not.
    if (this.#hasLeft && this.transaction.isCommitting) return;
    if (this.#killed !== undefined)
      throw this.turn?.isRunaway ? sqlErrors.runawayInterrupted() : sqlErrors.queryInterrupted();
  }

  // ---- commands of the wire -------------------------------------------------------------------------------------------

  #begin(command: ProcessCommand, text: Buffer | undefined): void {
    this.#command = command;
    this.#text = text;
    this.#ownText = undefined;
    this.log.piece = undefined;
    this.unbound = [];
    this.sinceMs = this.env.clock.monotonicMs();
    if (this.#killed === 'query') this.#killed = undefined;
    this.#replans = 0;
    this.#runner.begin();
    this.server.status.questions++;
    if (this.server.logs.hearsCommands && (command === 'Query' || command === 'Prepare')) {
      this.log.heard(command, trimmedText(text ?? NO_TEXT));
    }
  }

  nextTurn(): Promise<void> | undefined {
    return this.turn?.next();
  }

  /** What its statements count for, by SET RESOURCE GROUP or its account. */
  get groupName(): string {
    return this.resourceGroup ?? this.server.accounts.named(this.account)?.resourceGroup ?? DEFAULT_GROUP;
  }

  #end(error?: SqlError): void {
    if (this.turn !== undefined) {
      this.turn.end(this.#runner);
      this.turn = undefined;
    }
    const endedMs = this.env.clock.monotonicMs();
    const isOwn = this.connectionId === OWN_CONNECTION;
    if (!isOwn && (this.#command === 'Query' || this.#command === 'Execute')) this.#summarize(endedMs, error);
    this.#command = 'Sleep';
    this.#text = undefined;
    this.#summary = undefined;
    this.sinceMs = endedMs;
  }

  #summarize(endedMs: number, error: SqlError | undefined): void {
    const { database, foundRows, rowCount, sqlMode, warningCount } = this.state;
    const summary = this.#summary ?? this.server.summaries.ofText(database, this.#text ?? NO_TEXT, sqlMode);
    const hasRows = rowCount < 0 && error === undefined;
    const own = this.#activity.statementsOf(summary.event);
    const tookMs = endedMs - this.sinceMs;
    summary.addWith(own, endedMs, tookMs, Math.max(0, rowCount), hasRows ? foundRows : 0, warningCount);
    if (this.#runner.readsWholeTable) summary.scanWith(own);
    if (error !== undefined) summary.failWith(own, error);
    if (this.server.logs.watchesEnds || tookMs > this.state.longQueryMs) this.#tellLogs(endedMs, summary, error);
  }

  #tellLogs(endedMs: number, summary?: StatementSummary, error?: SqlError): void {
    const isPrepared = this.#command === 'Execute';
    const executedText = (): string | undefined => this.#ownText?.();
    this.log.ended({ isPrepared, summary, executedText, text: this.#text ?? NO_TEXT, endedMs, error }, this.#runner);
  }

  /** Runs one command of the wire; what it throws becomes a SqlError and the last diagnostics. */
  #whole<T>(run: () => ValueOrPromise<T>): ValueOrPromise<T> {
    try {
      return this.#settle(run());
    } catch (error) {
      return this.#failed(error);
    }
  }

  #settle<T>(done: ValueOrPromise<T>): ValueOrPromise<T> {
    if (!isPromise(done)) {
      this.#end();
      return done;
    }
    return done.then(
      (value) => {
        this.#end();
        return value;
      },
      (error: unknown) => this.#failed(error),
    );
  }

  #failed(error: unknown): never {
    const sqlError = error instanceof TransactionError ? transactionFailure(error, true).error : error;
    if (sqlError instanceof SqlError) this.state.warnError(sqlError);
    this.state.rowCount = -1;
    this.#end(sqlError instanceof SqlError ? sqlError : undefined);
    throw sqlError;
  }

  /** The parser and everything behind it read UTF-8. */
  #toUtf8(sql: Buffer): Buffer {
    const { client } = this.state.charsets;
    return client === undefined ? sql : toUtf8(sql, client, this.state.sqlMode);
  }

  #runStatements(text: Buffer, writer: ResultWriter): ValueOrPromise<void> {
    if (!this.#multiStatements) {
      return this.runStatement(parse(text, this.#textOptions()), text, { writer, more: false });
    }
    const statements = new StatementText(text);
    const first = this.#runNext(statements, 0, text, writer);
    return first.next < text.length ? this.#runOthers(first, statements, text, writer) : first.done;
  }

  /** One statement of several; the answer says that more results follow where more text does. */
  #runNext(statements: StatementText, from: number, text: Buffer, writer: ResultWriter): StartedStatement {
    const { statement, next } = statements.next(from, this.#textOptions());
    if (statement === undefined) throw sqlErrors.emptyQuery();
    this.log.piece = text.subarray(from, next);
    this.#ownText = () => trimmedText(text.subarray(from, next));
    return { done: this.runStatement(statement, text, { writer, more: next < text.length }), next };
  }

  async #runOthers(
    first: StartedStatement,
    statements: StatementText,
    text: Buffer,
    writer: ResultWriter,
  ): Promise<void> {
    let started = first;
    for (let count = 1; ; count++) {
      if (isPromise(started.done)) await started.done;
      if (started.next >= text.length) return;
      if (this.server.logs.watchesEnds) {
        this.#tellLogs(this.env.clock.monotonicMs());
        this.#runner.begin();
      }
      if (count % STATEMENTS_PER_TURN === 0) await untilNextTurn(this.env.timers);
      started = this.#runNext(statements, started.next, text, writer);
    }
  }

  /** For statements that are run as they are written. */
  #textOptions(): ParseOptions {
    return { sqlMode: this.state.sqlMode, acceptsParameters: false };
  }

  get changeNotes(): ChangeNotes | undefined {
    const { changeNotes, logsTexts } = this.state;
    if (!logsTexts || changeNotes === undefined) return changeNotes;
    return withText(changeNotes, this.#ownText?.() ?? trimmedText(this.#text ?? Buffer.alloc(0)));
  }

  // ---- statements -----------------------------------------------------------------------------------------------------

  runStatement(statement: Statement, source: Buffer, answer: Answer): ValueOrPromise<void> {
    this.#count(statement);
    if (isDiagnostics(statement)) return runCommand(this, statement, source, answer);
    this.state.startDiagnostics();
    if (startsTransaction(statement)) return createInTransaction(this, statement, source, answer);
    const run = (): ValueOrPromise<void> => this.#runAllowed(statement, source, answer);
    return this.gtidNext.isGiven ? runUnderGtid(this, statement, answer, run) : run();
  }

  #count(statement: Statement): void {
    this.server.status.queries++;
    const isClients = this.restraints?.isWatching === true && this.programs.running.length === 0;
    if (isClients && statement.kind !== 'execute') this.restraints?.admit(statement);
  }

  #runAllowed(statement: Statement, source: Buffer, answer: Answer): ValueOrPromise<void> {
    return chain(this.#clearWay(statement), () => {
      const truncated = truncatesSummary(this, statement, answer);
      if (truncated !== false) return truncated === true ? undefined : truncated;
      if (isPlanned(statement)) return this.#planAndRun(statement, source, answer);
      this.#authorize(statement);
      return runCommand(this, statement, source, answer);
    });
  }

  /** Read-only modes may refuse the statement; a change of the schema commits what is open. */
  #clearWay(statement: Statement): ValueOrPromise<void> {
    if (!this.locks.isEmpty) this.locks.check(statement);
    refuseInBranch(this, statement);
    const refused = refuseInReadOnlyModes(this, statement);
    return commitsBefore(statement) ? chain(refused, () => this.transaction.commit()) : refused;
  }

  get isReadOnlyByDefault(): boolean {
    return this.state.variables.getByName('transaction_read_only') === 1;
  }

  /** What a statement's text says it needs. A table that is looked up first gives its own error where there is none. */
  #authorize(statement: Statement): void {
    const { planner } = this.server;
    const needs = planner.needsOf(statement, this.state.database);
    for (const need of needs) {
      if (need.kind === 'table' && need.isLookedUp === true) planner.fieldList(need.database, need.table);
      if (need.kind === 'presence' && need.isLookedUp === true && !planner.hasDatabase(need.database)) {
        throw sqlErrors.badDb(need.database);
      }
    }
    if (needs.length > 0) this.access.check(needs);
  }

  /** Whether statements read another time than the present, as far as the session knows without looking at them. */
  get #readsPast(): boolean {
    const { state } = this;
    return state.snapshotTs !== undefined || state.readStalenessSeconds !== 0 || this.transaction.asOf !== undefined;
  }

  /** Like `#planAndRun`, as of the time that the statement or the session names. */
  async #runInPast(
    statement: Statement,
    source: Buffer,
    parameters: readonly BoundParameter[],
    answer: Answer,
  ): Promise<void> {
    const ts = await pastTimestamp(this, statement, source);
    const types = parameters.map(({ type }) => type);
    const request = this.plans.request(types);
    const { planner } = this.server;
    const plan = await this.plans.made(request, () =>
      ts === undefined ? planner.plan(statement, source, request) : planner.planAt(statement, source, request, ts),
    );
    if (ts !== undefined && plan.isWrite) throw sqlErrors.cantExecuteInReadOnlyTransaction();
    const values = parameters.map(({ value }) => value);
    this.transaction.readNextAt(ts);
    try {
      await this.#runStatementPlan(plan, values, statement, answer);
    } finally {
      this.transaction.readNextAt(undefined);
    }
  }

  #planAndRun(statement: Statement, source: Buffer, answer: Answer): ValueOrPromise<void> {
    if (this.#readsPast || namesTime(statement, source)) return this.#runInPast(statement, source, [], answer);
    const behind = this.transaction.behindSchema;
    const plan =
      behind === undefined
        ? this.plans.plan(statement, source, [])
        : this.plans.planBehind(statement, source, [], behind);
    const run = (ready: ExecutablePlan): ValueOrPromise<void> => this.#runStatementPlan(ready, [], statement, answer);
    const done = isPromise(plan) ? plan.then(run) : run(plan);
    return isPromise(done) ? this.#orAgain(done, () => this.#planAndRun(statement, source, answer)) : done;
  }

  async #temporaryTables(): Promise<TemporaryTables> {
    if (this.temporary === undefined) {
      const { server, env } = this;
      const tables = await TemporaryTables.open(server.temporaryMemory, env);
      this.temporary = tables;
      this.transaction.joinTemporary(new RoutedStorage(server.storage, tables.storage));
      this.server = { ...server, planner: server.planner.withTemporary(tables), plans: new PlanCache() };
    }
    return this.temporary;
  }

  /** Outside a transaction. */
  #dropTemporaryTables(): ValueOrPromise<void> {
    const tables = this.temporary;
    if (tables === undefined) return;
    this.temporary = undefined;
    this.server = this.#shared;
    this.transaction.leaveTemporary(this.#shared.storage);
    return tables.close();
  }

  /** Throws 1210 when the number of parameters is wrong. */
  runPrepared(
    prepared: PreparedStatement,
    parameters: readonly BoundParameter[],
    answer: Answer,
  ): ValueOrPromise<void> {
    if (parameters.length !== prepared.parameterCount) throw sqlErrors.wrongArguments('EXECUTE');
    const { statement, source } = prepared;
    this.#ownText = () => textWithValues(source, statement, parameters);
    if (this.server.logs.hearsCommands) this.log.heard('Execute', this.#ownText());
    if (!isPlanned(statement) || statement.kind === 'truncate-table') {
      this.unbound = parameters;
      return this.runStatement(statement, source, answer);
    }
    this.#count(statement);
    this.state.startDiagnostics();
    const run = (): ValueOrPromise<void> =>
      chain(this.#clearWay(statement), () => this.#planPrepared(prepared, parameters, answer));
    return this.gtidNext.isGiven ? runUnderGtid(this, statement, answer, run) : run();
  }

  #planPrepared(
    prepared: PreparedStatement,
    parameters: readonly BoundParameter[],
    answer: Answer,
  ): ValueOrPromise<void> {
    // Plans are kept of what reads the present only.
    if (this.#readsPast || (prepared.plan === undefined && namesTime(prepared.statement, prepared.source))) {
      return this.#runInPast(prepared.statement, prepared.source, parameters, answer);
    }
    const done = this.#runPreparedPlan(prepared, parameters, answer);
    return isPromise(done) ? this.#orAgain(done, () => this.#planPrepared(prepared, parameters, answer)) : done;
  }

  #runPreparedPlan(
    prepared: PreparedStatement,
    parameters: readonly BoundParameter[],
    answer: Answer,
  ): ValueOrPromise<void> {
    const values = parameters.map(({ value }) => value);
    const { statement, source } = prepared;
    const behind = this.transaction.behindSchema;
    // With temporary tables names mean something else.
    const shared = this.server === this.#shared ? prepared.shared : undefined;
    const schemaVersion = this.server.planner.schema().version;
    const settings = this.state.planSettings;
    const execution = { schemaVersion, settings, parameters, values };
    const known = behind === undefined ? knownPlan(prepared, shared, execution) : undefined;
    if (known !== undefined) return this.#runStatementPlan(known, values, statement, answer, prepared.isStrict);
    const types = parameters.map(({ type }) => type);
    const request = { ...this.plans.request(types), parameterValues: values };
    const plan =
      behind === undefined
        ? this.plans.made(request, () => this.server.planner.plan(statement, source, request))
        : this.plans.planBehind(statement, source, types, behind);
    const run = (ready: ExecutablePlan): ValueOrPromise<void> => {
      if (behind === undefined && ready.cacheable && request.fitsKey())
        keepPlan(prepared, shared, { schemaVersion, settings, plan: ready, types });
      return this.#runStatementPlan(ready, values, statement, answer, prepared.isStrict);
    };
    return isPromise(plan) ? plan.then(run) : run(plan);
  }

  // ---- plans ----------------------------------------------------------------------------------------------------------

  #runStatementPlan(
    plan: ExecutablePlan,
    parameters: readonly Datum[],
    statement: Statement,
    answer: Answer,
    isStrict = false,
  ): ValueOrPromise<void> {
    if (hasInto(statement)) {
      const run = (inner: Answer): ValueOrPromise<void> => this.#runner.run(plan, parameters, 'select', false, inner);
      return selectInto(this, statement, run, answer);
    }
    if (statement.kind === 'drop-database' || statement.kind === 'drop-program') {
      return chain(this.#runner.run(plan, parameters, 'other', false, answer), () => afterDrop(this, statement));
    }
    const kind = isStrict ? 'update' : statementKindOf(statement);
    const done = this.#runner.run(plan, parameters, kind, isIgnore(statement), answer);
    return this.locks.hasTables && commitsBefore(statement) ? chain(done, () => this.locks.follow()) : done;
  }

  /** In which their expressions are bound. */
  bindingEnvironment(): PlanEnvironment {
    return this.server.planner.environmentOf(this.plans.request([]));
  }

  /** Another statement of a procedure. */
  beginInProcedure(): void {
    this.#replans = 0;
    this.#runner.begin();
  }

  // ---- for commands ---------------------------------------------------------------------------------------------------

  /** Like `runText`, with `schema` in the place of the cluster's in information_schema. */
  runTextOver(schema: CatalogSnapshot, sql: string, answer: Answer): ValueOrPromise<void> {
    this.described = schema;
    return whateverComes(
      () => this.runText(sql, answer),
      () => {
        this.described = undefined;
      },
    );
  }

  /** Runs a text of the session's own as part of the current statement, with the result going to `answer`. */
  runText(sql: string | Buffer, answer: Answer): ValueOrPromise<void> {
    this.#runner.ignoreTimeLimit();
    const source = Buffer.from(sql);
    if (this.unbound.length === 0) return this.#planAndRun(parse(source, this.#textOptions()), source, answer);
    const prepared = this.parsePrepared(source);
    const parameters = this.unbound.slice(0, prepared.parameterCount);
    this.unbound = this.unbound.slice(prepared.parameterCount);
    return this.#planPrepared(prepared, parameters, answer);
  }

  /** One batch of LOAD DATA, as a statement of the open transaction. `ignore`: what it says, or LOCAL implies. */
  loadRows(statement: LoadData, ignore: boolean, batch: LoadBatch): ValueOrPromise<void> {
    const plan = this.server.planner.planLoad(statement, this.plans.request([]), ignore, batch);
    const done = this.#runner.run(plan, [], 'insert', ignore, { writer: new CapturingWriter(), more: false });
    return isPromise(done) ? this.#orAgain(done, () => this.loadRows(statement, ignore, batch)) : done;
  }

  /** Changes out of a binlog, as one statement of the open transaction or of its own. */
  replay(events: readonly ReplayedRows[]): ValueOrPromise<void> {
    const settings: ReplaySettings = {
      conversions: new Set(String(this.server.globals.get(TYPE_CONVERSIONS) ?? '').split(',')),
      isIdempotent: this.state.variables.getByName('rbr_exec_mode') === 'IDEMPOTENT',
    };
    const plan = this.server.planner.planReplay(this.plans.request([]), events, settings);
    const done = this.#runner.run(plan, [], 'other', false, { writer: new CapturingWriter(), more: false });
    return isPromise(done) ? this.#orAgain(done, () => this.replay(events)) : done;
  }

  /** All batches of a large file, where its table is empty; false where it is not. See `StatementPlanner.loadAside`. */
  loadAside(
    statement: LoadData,
    options: LoadOptions,
    fill: (insert: (batch: LoadBatch) => Promise<void>) => Promise<void>,
  ): Promise<boolean> {
    const run = new StatementRun(this, [], 'insert', options.ignore, 0);
    return this.server.planner.loadAside(statement, this.plans.request([]), run, options, fill);
  }

  /** The one value of `SELECT expression`; `expression` is text of the client's. */
  async evaluate(expression: string | Buffer): Promise<TypedValue> {
    const source = Buffer.concat([Buffer.from('SELECT '), Buffer.from(expression)]);
    const writer = new CapturingWriter();
    await this.runText(source, { writer, more: false });
    const type = writer.resultColumns[0]?.type;
    if (type === undefined || writer.resultColumns.length !== 1) throw sqlErrors.operandColumns(1);
    return { value: writer.resultRows[0]?.[0] ?? null, type };
  }

  ok(answer: Answer, affectedRows = 0, info = ''): void {
    this.state.rowCount = affectedRows;
    answer.writer.ok({ affectedRows, lastInsertId: 0, warnings: this.state.warningCount, info }, answer.more);
  }
}
