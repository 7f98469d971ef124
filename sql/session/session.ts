/**
 * A session: takes statements from the wire, runs them one after the other, answers through the ResultWriter.
 *
 * Everything stays synchronous while parser, planner and store answer at once; a promise appears only where something
 * really waits. Statements with a plan go through `planned-statements.ts`; all others are `commands/`.
 */

import {
  chain,
  type Env,
  InterruptibleWaits,
  isPromise,
  type ValueOrPromise,
  whateverComes,
  yieldNow,
  yieldToSockets,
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
import type { LoadData, MeasuredStatement, ParseOptions, Statement } from '../../parser/index.ts';
import { parse, parseMeasured, StatementText, textForLists } from '../../parser/index.ts';
import { TransactionError } from '../../tikv-lite/index.ts';
import type { PlanEnvironment } from '../binder/bind-context.ts';
import type { LoadOptions } from '../binder/bind-insert.ts';
import type { CatalogSnapshot } from '../catalog/catalog-snapshot.ts';
import { createInTransaction, startsTransaction } from '../commands/create-in-transaction.ts';
import { OpenHandlers } from '../commands/handler.ts';
import { SessionPrograms } from '../commands/programs/session-programs.ts';
import { runCommand } from '../commands/run-command.ts';
import { truncatesSummary } from '../commands/truncate-summary.ts';
import { leaveBranch, refuseInBranch } from '../commands/xa.ts';
import type { LoadBatch } from '../dml/load-rows.ts';
import type { AccountActivity } from '../monitoring/account-activity.ts';
import { SessionLog } from '../monitoring/logs/session-log.ts';
import type { Process, ProcessCommand } from '../monitoring/process-list.ts';
import type { StatementSummary } from '../monitoring/statement-summaries.ts';
import { PlanCache } from '../plan-cache/plan-cache.ts';
import { KeptStatement } from '../plan-cache/prepared-statement-memory.ts';
import { type PreparedStatement, PreparedStatements, summaryOf } from '../plan-cache/prepared-statements.ts';
import { INTERNAL_ACCOUNT, type SessionAccess } from '../privilege/account-access.ts';
import { splitAccountName } from '../privilege/account-store.ts';
import { seeingNeed } from '../privilege/show-needs.ts';
import type { LogReader } from '../replication/binlog-reader.ts';
import type { GroupedStatement } from '../resource-groups/grouped-statement.ts';
import { DEFAULT_GROUP } from '../resource-groups/resource-group.ts';
import { isWatching, watched } from '../resource-groups/watched-statement.ts';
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
import type { ChangeNotes } from '../statement/binlog-metadata.ts';
import type { EventDecoder } from '../statement/event-decoder.ts';
import type { ResultColumn } from '../statement/result.ts';
import { commitsBefore } from '../statement/schema-changes.ts';
import type { OwnLocks } from '../statement/statement-context.ts';
import { RoutedStorage } from '../temporary/routed-storage.ts';
import { TemporaryTables } from '../temporary/temporary-tables.ts';
import { normalizeSqlMode } from '../variables/sql-mode.ts';
import { SessionVariables } from '../variables/variable-store.ts';
import type { AccountRestraints } from './account-limits.ts';
import { dumpLog, registerReplica } from './binlog-dump.ts';
import { textWithValues, trimmedText, withText } from './binlog-metadata.ts';
import { CapturingWriter } from './capture.ts';
import { textOptions, toUtf8 } from './client-text.ts';
import { describePrepared } from './describe-prepared.ts';
import { GtidNext, runUnderGtid } from './gtid-next.ts';
import type { HeldLocks } from './held-locks.ts';
import { MAX_SHOWN_STATEMENT_CHARACTERS, OWN_CONNECTION, OWN_PLANS_BYTES, TRANSACTION_MEMORY_SHARE } from './limits.ts';
import { PlanRunner } from './plan-runner.ts';
import { PlannedStatements } from './planned-statements.ts';
import { isPlannedEarly } from './prepare-validation.ts';
import type { Branch } from './prepared-xa-transactions.ts';
import { readOnlyServerError, refuseInReadOnlyModes } from './read-only-modes.ts';
import type { ServerContext } from './server-context.ts';
import { SessionFunctionsView } from './session-functions.ts';
import { computedVariables, heldLocksOf } from './session-parts.ts';
import { SessionPlans } from './session-plans.ts';
import { SessionState } from './session-state.ts';
import { isDiagnostics, isLong, isPlanned } from './statement-kinds.ts';
import { type RunningSession, StatementRun } from './statement-run.ts';
import { StatementWaits } from './statement-waits.ts';
import { TransactionControl } from './transaction-control.ts';
import { transactionFailure } from './transaction-errors.ts';

/** Where a statement's result goes, and whether another one follows in the same packet. */
export interface Answer {
  readonly writer: ResultWriter;
  readonly more: boolean;
}

const NO_TEXT = Buffer.alloc(0);
/** Of a text with many statements, before others get a turn. */
const STATEMENTS_PER_SLICE = 64;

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
  readonly #loginAccess: SessionAccess;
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
  readonly planned: PlannedStatements;
  /** Of open cursors. */
  readonly #heldRows = new Set<HeldRows>();
  /** Values of a prepared statement without a plan (SET, DO …), until its expressions take them in their order. */
  unbound: readonly BoundParameter[] = [];
  readonly handlers = new OpenHandlers();
  resourceGroup: string | undefined;
  /** Of the running statement, where there are resource groups. */
  turn: GroupedStatement | undefined;
  readonly #activity: AccountActivity;

  constructor(server: ServerContext, identity: ConnectionIdentity, control: ConnectionControl, access: SessionAccess) {
    this.access = access;
    this.#loginAccess = access;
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
      timers: server.env.timers,
      serverLocks: server.planner.locks.serverLocks,
      heldLocks: this.locks,
      autocommit: () => this.state.autocommit,
      defaults: () => ({
        isolation: variables.getByName('transaction_isolation') as 'REPEATABLE-READ',
        readOnly: this.isReadOnlyByDefault,
      }),
      serverError: () => readOnlyServerError(server.globals, this.access),
      lockWaitTimeoutMs: () => this.state.number('innodb_lock_wait_timeout') * 1000,
      maxBytes: server.transactionBytes,
      spill: server.memory.files && {
        files: server.memory.files,
        memoryBytes: server.env.host.memoryBytes * TRANSACTION_MEMORY_SHARE,
      },
      checkInterrupted: () => this.#runner.checkInterrupted(),
      waits: new InterruptibleWaits(server.env.timers),
      schema: () => this.server.planner.schema(),
      followSchema: (ts) => this.server.planner.followSchema(ts),
      reads: () => this.state.reads,
      joined: (transaction, joined) => server.planner.transactionJoined(transaction, joined),
      ended: (transaction) => server.planner.transactionEnded(transaction),
    });
    const waiting = { checkKilled: () => this.checkKilled(), record: () => this.state.record() };
    this.#runner = new PlanRunner(this, new StatementWaits(server.env, waiting));
    this.planned = new PlannedStatements(this, this.#runner, (text, writer) => this.#runStatements(text, writer));
    this.functions = new SessionFunctionsView(server, this.state, identity, this, () => this.#runner.waits);
  }

  get env(): Env {
    return this.server.env;
  }

  /** CURRENT_USER(): the definer while a stored program runs with the definer's rights, else the account of the login. */
  get currentAccount(): string {
    return this.access.account ?? this.account;
  }

  /** Whether the connections of `user` count as the current account's own, for KILL and EXPLAIN FOR CONNECTION. */
  ownsConnectionsOf(user: string): boolean {
    return user === (this.access === this.#loginAccess ? this.user : splitAccountName(this.currentAccount)[0]);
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
      this.server.runningTrees.admit(text.length);
      const run = (): ValueOrPromise<void> => this.planned.runText(text, writer);
      done = isWatching(this.server) ? watched(this, text, run) : run();
    } catch (error) {
      return this.#failed(error);
    }
    return this.#settle(done);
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
    const described = this.server.runningTrees.hold(prepared.memoryBytes, () =>
      chain(this.#pauseBehind(prepared.statement), () => describePrepared(this, prepared, shared)),
    );
    return chain(described, ({ parameterTypes, columns }) => ({
      statementId: this.prepared.add(prepared, shared),
      parameterTypes,
      columns,
      warnings: this.state.warningCount,
    }));
  }

  /** How its texts are read. */
  get parsing(): ParseOptions {
    const maxMemoryBytes = Math.min(this.server.runningTrees.limitBytes, this.state.number('parser_max_mem_size'));
    return { sqlMode: this.state.sqlMode, maxMemoryBytes };
  }

  /** Parses a text for PREPARE and COM_STMT_PREPARE; `text` must be the caller's own copy. Throws 1037, 1064, 1065 and 3170. */
  parsePrepared(text: Buffer): KeptStatement {
    const { parsing } = this;
    this.server.runningTrees.admit(text.length);
    const prepared = new KeptStatement(text, () => parseMeasured(text, parsing), this.server.keptTrees);
    const { statement } = prepared;
    this.restraints?.checkPassword(statement);
    if (isPlanned(statement)) this.authorize(statement);
    return prepared;
  }

  execute(id: number, parameters: readonly BoundParameter[], writer: ResultWriter): ValueOrPromise<void> {
    const prepared = this.prepared.get(id);
    this.#begin('Execute', prepared.source);
    this.planned.summary = summaryOf(prepared, this.server.summaries, this.state);
    const run = (): ValueOrPromise<void> => {
      this.server.runningTrees.admitValues(parameters);
      return this.server.runningTrees.hold(prepared.memoryBytes, () =>
        this.runPrepared(prepared, parameters, { writer, more: false }),
      );
    };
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
    return this.#loginAccess.holdsGlobally('SYSTEM_USER');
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
    const text = this.statementText();
    return text === null ? null : textForLists(text, this.state.sqlMode);
  }

  statementText(): string | null {
    return this.#text?.toString('utf8', 0, MAX_SHOWN_STATEMENT_CHARACTERS) ?? null;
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
    this.planned.begin();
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
    this.planned.summary = undefined;
    this.sinceMs = endedMs;
  }

  #summarize(endedMs: number, error: SqlError | undefined): void {
    const { database, foundRows, rowCount, sqlMode, warningCount } = this.state;
    const summary = this.planned.summary ?? this.server.summaries.ofText(database, this.#text ?? NO_TEXT, sqlMode);
    const hasRows = rowCount < 0 && error === undefined;
    const own = this.#activity.statementsOf(summary.event);
    const tookMs = endedMs - this.sinceMs;
    summary.addWith(own, endedMs, tookMs, Math.max(0, rowCount), hasRows ? foundRows : 0, warningCount);
    if (this.#runner.readsWholeTable) summary.scanWith(own);
    if (error !== undefined) summary.failWith(own, error, this.statementText() ?? '');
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
      return this.#runParsed(parseMeasured(text, textOptions(this.parsing)), text, { writer, more: false });
    }
    const statements = new StatementText(text);
    const first = this.#runNext(statements, 0, text, writer);
    return first.next < text.length ? this.#runOthers(first, statements, text, writer) : first.done;
  }

  /** One statement of several; the answer says that more results follow where more text does. */
  #runNext(statements: StatementText, from: number, text: Buffer, writer: ResultWriter): StartedStatement {
    const { statement, next, memoryBytes } = statements.next(from, textOptions(this.parsing));
    if (statement === undefined) throw sqlErrors.emptyQuery();
    this.log.piece = text.subarray(from, next);
    this.#ownText = () => trimmedText(text.subarray(from, next));
    return { done: this.#runParsed({ statement, memoryBytes }, text, { writer, more: next < text.length }), next };
  }

  #runParsed({ statement, memoryBytes }: MeasuredStatement, text: Buffer, answer: Answer): ValueOrPromise<void> {
    const run = (): ValueOrPromise<void> => this.runStatement(statement, text, answer);
    return this.server.runningTrees.hold(memoryBytes, () => chain(this.#pauseBehind(statement), run));
  }

  /** Once it is parsed. */
  #pauseBehind(statement: Statement): Promise<void> | undefined {
    return isLong(statement) ? yieldToSockets(this.env.timers) : undefined;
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
      if (count % STATEMENTS_PER_SLICE === 0) await yieldNow(this.env.timers);
      started = this.#runNext(statements, started.next, text, writer);
    }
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
      if (isPlanned(statement)) return this.planned.runStatement(statement, source, answer);
      this.authorize(statement);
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

  /**
   * Checks the privileges of a statement that has no plan; `PlanRunner` checks those that plans carry. A table that is looked up
   * first gives its own error where there is none.
   */
  authorize(statement: Statement): void {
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

  async #temporaryTables(): Promise<TemporaryTables> {
    if (this.temporary === undefined) {
      const { server, env } = this;
      const tables = await TemporaryTables.open(server.temporaryMemory, env);
      this.temporary = tables;
      this.transaction.joinTemporary(new RoutedStorage(server.storage, tables.storage));
      this.server = { ...server, planner: server.planner.withTemporary(tables), plans: new PlanCache(OWN_PLANS_BYTES) };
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
      chain(this.#clearWay(statement), () => this.planned.runPrepared(prepared, parameters, answer));
    return this.gtidNext.isGiven ? runUnderGtid(this, statement, answer, run) : run();
  }

  /** In which their expressions are bound. */
  bindingEnvironment(): PlanEnvironment {
    return this.server.planner.environmentOf(this.plans.request([]));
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
    if (this.unbound.length === 0)
      return this.planned.runStatement(parse(source, textOptions(this.parsing)), source, answer);
    const prepared = this.parsePrepared(source);
    const parameters = this.unbound.slice(0, prepared.parameterCount);
    this.unbound = this.unbound.slice(prepared.parameterCount);
    return this.planned.runPrepared(prepared, parameters, answer);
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
