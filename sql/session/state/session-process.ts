/**
 * Tracks the command that a session is running, for the process list, KILL, resource groups, tracing, statement
 * summaries and the server's logs.
 */

import type { Ts, ValueOrPromise } from '../../../base/index.ts';
import { type SqlError, sqlErrors } from '../../../engine/index.ts';
import { holdsSecret, textForProcessList, textForSamples, withoutForeignQuote } from '../../../parser/index.ts';
import type { ConnectionIdentity } from '../../protocol/mysql/session-port.ts';
import { Capability } from '../../protocol/mysql/wire/constants.ts';
import { splitAccountName } from '../../schema/privilege/account-store.ts';
import type { CommandCounter } from '../../statement/status-counters.ts';
import type { AccountActivity } from '../monitoring/account-activity.ts';
import { MAX_SUMMARY_SAMPLE_CHARACTERS } from '../monitoring/limits.ts';
import type { GeneralCommand } from '../monitoring/logs/general-log.ts';
import type { LoggedSession } from '../monitoring/logs/logged-session.ts';
import { loggedText, StatementEnd } from '../monitoring/logs/statement-end.ts';
import {
  type ActivityTag,
  INTERNAL_CONNECTION_ID,
  type MetadataLockReport,
  type OpenTransaction,
  type Process,
  type ProcessCommand,
  transactionTag,
} from '../monitoring/process-list.ts';
import type { SessionUsage } from '../monitoring/session-usage.ts';
import { StatementHistory } from '../monitoring/statement-history.ts';
import type { StatementSummary } from '../monitoring/statement-summaries.ts';
import { tracedStatement } from '../monitoring/traced-statement.ts';
import type { BinlogDumpReader } from '../replication/binlog-reader.ts';
import { DEFAULT_GROUP } from '../resource-groups/resource-group.ts';
import { trimmedText } from './binlog-metadata.ts';
import { StatementInResourceGroup } from './grouped-statement.ts';
import { MAX_SHOWN_STATEMENT_CHARACTERS } from './limits.ts';
import { metadataLockReports } from './metadata-lock-reports.ts';
import type { SessionWith } from './session.ts';

type MonitoredSession = SessionWith<
  | 'accounts'
  | 'activities'
  | 'binlog'
  | 'logs'
  | 'processes'
  | 'replicas'
  | 'resources'
  | 'status'
  | 'summaries'
  | 'userLocks'
>;

const NO_TEXT = Buffer.alloc(0);
const QUERY_TIMEOUT_ERRNO = 3024;

export class SessionProcess implements Process {
  readonly connectionId: number;
  readonly user: string;
  readonly host: string;
  readonly account: string;
  readonly identity: ConnectionIdentity;
  readonly transaction: OpenTransaction;
  readonly usage: SessionUsage;
  readonly history = new StatementHistory();
  /** The current statement of a multi-statement text. */
  currentPart: Buffer | undefined;
  sinceMs: number;
  resourceGroup: string | undefined;
  /** Makes the KILL statements of this session raise 1094 unless the tagged activity still lasts in their target. */
  killsOnlyDuring: ActivityTag | undefined;
  /** The running statement's share of its resource group. Undefined while no resource group is in use. */
  turn: StatementInResourceGroup | undefined;
  /** Set while the client reads the binlog. */
  reader: BinlogDumpReader | undefined;
  /** The summary of the running command, if it was looked up before the command ran. */
  summary: StatementSummary | undefined;
  /** Returns the running statement, if that is not the command's whole text: one of several, or a prepared one. */
  currentText: (() => string) | undefined;
  /** How far a command that runs many statements has come. It precedes their state in the process list. */
  progress: string | undefined;
  /** False keeps the statements out of the digests, for those that a monitoring tool of the server runs. */
  isInDigests = true;
  readonly #session: MonitoredSession;
  readonly #activity: AccountActivity;
  /** Distinguishes the session from earlier ones with its connection id. */
  readonly #openedMicros: number;
  #commandCount = 0;
  #command: ProcessCommand = 'Sleep';
  #sqlText: Buffer | undefined;
  /** The start of the running statement, which is later than `sinceMs` in a multi-statement text. */
  #statementStartMs = 0;
  /** The text that `lastStatement` returns: that of a prepared statement, or `#lastSqlTextCopy`. */
  #lastSqlText: Buffer | undefined;
  #lastSqlTextCopy: Buffer | undefined;
  #lastSqlTextBytes = 0;
  /** The start timestamp of the latest transaction that ran a write or a locking read. */
  #lockingTransactionStartTs: Ts | undefined;
  #killed: 'query' | 'connection' | undefined;
  /** The client has disconnected without being killed. */
  #hasDisconnected = false;
  /** Whether the running statement may commit something. It is undefined until the statement has been analyzed. */
  #statementMayCommit: boolean | undefined;

  constructor(session: MonitoredSession) {
    const { identity, server } = session;
    this.#session = session;
    this.identity = identity;
    this.connectionId = identity.connectionId;
    this.user = identity.user;
    this.host = identity.host;
    this.account = session.login.account;
    this.transaction = session.transaction;
    this.usage = session.usage;
    this.sinceMs = server.env.clock.monotonicMs();
    this.#openedMicros = server.env.clock.nowMicros();
    this.#activity = server.activities.of(identity.user, identity.host);
  }

  database(): string | null {
    return this.#session.state.database;
  }

  /** The fields that identify the session in the general, slow and audit logs. */
  get logFields(): LoggedSession {
    const { connectionId, user, host, account } = this;
    return { connectionId, user, host, account, database: this.database() };
  }

  /** Writes a command to the general log. */
  logCommand(command: GeneralCommand, text: string): void {
    const { server, state } = this.#session;
    if (this.connectionId === INTERNAL_CONNECTION_ID || state.variables.getByName('sql_log_off') === 1) return;
    server.logs.logCommand(this.logFields, command, loggedText(text, state));
  }

  get isConnectionAdmin(): boolean {
    return this.#session.login.access.hasGlobalPrivilege('CONNECTION_ADMIN', 'SUPER');
  }

  get isSystemUser(): boolean {
    return this.#session.login.access.hasGlobalPrivilege('SYSTEM_USER');
  }

  /** The resource group of the session's statements, chosen by SET RESOURCE GROUP or by the account. */
  get groupName(): string {
    return this.resourceGroup ?? this.#session.server.accounts.getByName(this.account)?.resourceGroup ?? DEFAULT_GROUP;
  }

  /** Whether the connections of `user` count as the current account's own, for KILL and EXPLAIN FOR CONNECTION. */
  ownsConnectionsOf(user: string): boolean {
    const { access, login, currentAccount } = this.#session;
    return user === (access === login.access ? this.user : splitAccountName(currentAccount)[0]);
  }

  command(): ProcessCommand {
    return this.#command;
  }

  stage(): string {
    return this.progress === undefined ? this.#statementStage() : `${this.progress}: ${this.#statementStage()}`;
  }

  #statementStage(): string {
    const { locks, planRunner, server, transaction } = this.#session;
    if (this.#session.transfers?.isWaiting === true) return 'Waiting for memory';
    if (this.#command === 'Sleep') return '';
    if (this.turn?.isWaiting === true) return 'Waiting for its resource group';
    if (locks.stage !== undefined) return locks.stage;
    if (this.reader !== undefined && server.binlog !== undefined) return this.reader.stage(server.binlog);
    const { committing } = transaction.committer;
    if (committing === undefined) return planRunner.stage ?? 'executing';
    const progress = committing.commitProgress;
    return progress === undefined ? 'waiting for handler commit' : `commit: ${progress}`;
  }

  info(): string | null {
    const text = this.statementText();
    return text === null ? null : textForProcessList(text, this.#session.state.sqlMode);
  }

  statementText(): string | null {
    return this.#sqlText?.toString('utf8', 0, MAX_SHOWN_STATEMENT_CHARACTERS) ?? null;
  }

  lastStatement(): string | null {
    if (this.#lastSqlText === undefined || !this.transaction.inTransaction) return null;
    return textForProcessList(
      this.#lastSqlText.toString('utf8', 0, this.#lastSqlTextBytes).trim(),
      this.#session.state.sqlMode,
    );
  }

  /** Returns the whole text of the running statement, with the values of a prepared statement filled in. */
  runningText(): string {
    return this.currentText?.() ?? trimmedText(this.#sqlText ?? NO_TEXT);
  }

  get preparedStatementCount(): number {
    return this.#session.prepared.size;
  }

  metadataLocks(): readonly MetadataLockReport[] {
    return metadataLockReports(this.#session);
  }

  /** Counts a statement of the client or of a stored program. The server's own statements do not count. */
  countStatement(counter: CommandCounter): void {
    if (this.connectionId === INTERNAL_CONNECTION_ID) return;
    this.usage.counters.queries.add(1);
    this.usage.counters.add(counter);
  }

  #beginClientStatement(): void {
    this.usage.work = undefined;
    if (this.connectionId !== INTERNAL_CONNECTION_ID) this.usage.counters.questions.add(1);
  }

  isCompressed(): boolean {
    return (this.identity.capabilities & Capability.COMPRESS) !== 0;
  }

  tlsDetails(): { readonly version: string; readonly cipher: string } | undefined {
    return this.#session.control.tlsDetails();
  }

  kill(target: 'connection' | 'query'): void {
    if (target === 'connection') {
      this.#killed = 'connection';
      this.#session.control.disconnect();
    } else if (this.#command !== 'Sleep') {
      this.#killed ??= 'query';
    }
    this.reader?.stop('killed');
    this.#interruptWaits();
  }

  /** The statements of a multi-statement text share a tag, because the process list shows them as one. */
  statementTag(): ActivityTag | undefined {
    return this.#command === 'Sleep' ? undefined : `statement ${this.#openedMicros} ${this.#commandCount}`;
  }

  lockTag(name: string): ActivityTag {
    return `lock ${this.#openedMicros} ${name}`;
  }

  killDuring(tag: ActivityTag, target: 'connection' | 'query'): boolean {
    const { open } = this.transaction;
    const tags = [
      this.statementTag(),
      open && transactionTag(open.startTs),
      ...this.metadataLocks().map((lock) => lock.tag),
    ];
    if (!tags.includes(tag)) return false;
    this.kill(target);
    return true;
  }

  /** Ends the running statement and the session, but lets a commit complete. */
  interrupt(): void {
    if (this.#killed === undefined) this.#hasDisconnected = true;
    this.#killed = 'connection';
    this.#interruptWaits();
  }

  /** As in MySQL, a statement that may commit something runs to its end without its client. Others are interrupted. */
  onClientDisconnected(): void {
    if (this.#killed === undefined) this.#hasDisconnected = true;
    if (this.#statementMayCommit === false) this.interrupt();
  }

  get outlivesClient(): boolean {
    return this.#statementMayCommit === true;
  }

  /** Called when the statement, or one that it runs, is about to start. */
  declareMayCommit(mayCommit: boolean): void {
    this.#statementMayCommit ||= mayCommit;
    if (this.#hasDisconnected) this.onClientDisconnected();
  }

  #interruptWaits(): void {
    this.turn?.interrupt();
    this.#session.planRunner.waits.interrupt();
  }

  /** Marks a KILL QUERY as carried out, so that it does not end the next statement. */
  clearQueryKill(): void {
    if (this.#killed === 'query') this.#killed = undefined;
  }

  /** Throws 1317 if the statement or its connection was killed. */
  checkKilled(): void {
    // A commit that the client has requested completes, even if the client does not wait for the result.
    if (this.#killed === undefined || (this.#hasDisconnected && this.#session.transaction.committer.isCommitting))
      return;
    throw this.turn?.isRunaway ? sqlErrors.runawayInterrupted() : sqlErrors.queryInterrupted();
  }

  begin(command: ProcessCommand, text: Buffer | undefined): void {
    this.#statementMayCommit = command === 'Query' || command === 'Execute' ? undefined : false;
    const { env, logs } = this.#session.server;
    this.#command = command;
    this.#commandCount++;
    this.#sqlText = text;
    this.currentText = undefined;
    this.currentPart = undefined;
    this.sinceMs = env.clock.monotonicMs();
    this.#statementStartMs = this.sinceMs;
    this.clearQueryKill();
    if (command !== 'Prepare') this.#beginClientStatement();
    env.timers.scheduler.noteRequest();
    if (logs.logsCommands && (command === 'Query' || command === 'Prepare')) {
      this.logCommand(command, trimmedText(text ?? NO_TEXT));
    }
  }

  /** Runs a client's statement under its resource group and inside a trace span, where those are enabled. */
  run(text: Buffer, work: () => ValueOrPromise<void>): ValueOrPromise<void> {
    const { env, resources } = this.#session.server;
    if ((!resources.isOn && env.tracer === undefined) || this.connectionId === INTERNAL_CONNECTION_ID) return work();
    const scheduled = (): ValueOrPromise<void> => {
      if (!resources.isOn) return work();
      this.turn = new StatementInResourceGroup(this.#session, resources, text);
      return this.turn.run(work);
    };
    if (env.tracer === undefined) return scheduled();
    const traced = { user: this.user, connectionId: this.connectionId, state: this.#session.state };
    return tracedStatement(env.tracer, traced, text, scheduled);
  }

  end(error?: SqlError): void {
    this.turn?.end(this.#session.planRunner);
    this.turn = undefined;
    this.#session.transfers?.endStatement();
    const endedMs = this.#session.env.clock.monotonicMs();
    const isStatement = this.#command === 'Query' || this.#command === 'Execute';
    if (isStatement && this.connectionId !== INTERNAL_CONNECTION_ID) {
      this.#recordStatementSummary(endedMs, error);
      this.#session.env.timers.scheduler.noteAnswer(this.sinceMs);
    }
    if (error !== undefined && this.connectionId !== INTERNAL_CONNECTION_ID) this.#countError(error);
    this.#command = 'Sleep';
    this.#sqlText = undefined;
    // These refer to the request, which an idle session must not keep.
    this.currentText = undefined;
    this.currentPart = undefined;
    this.summary = undefined;
    this.sinceMs = endedMs;
  }

  #countError(error: SqlError): void {
    this.#session.server.status.countError(error);
    if (error.errno === QUERY_TIMEOUT_ERRNO) this.usage.counters.add('Max_execution_time_exceeded');
  }

  /** Ends one statement of a multi-statement text. `rest` stands for the next one until that has been parsed. */
  nextStatement(rest: Buffer): void {
    this.#statementMayCommit = undefined;
    const endedMs = this.#session.env.clock.monotonicMs();
    if (this.connectionId !== INTERNAL_CONNECTION_ID) this.#recordStatementSummary(endedMs, undefined);
    this.#statementStartMs = endedMs;
    this.summary = undefined;
    this.currentPart = rest;
    this.#beginClientStatement();
  }

  #recordStatementSummary(endedMs: number, error: SqlError | undefined): void {
    const { server, state, planRunner } = this.#session;
    const { database, foundRows, rowCount, sqlMode, warningCount } = state;
    const text = this.currentPart ?? this.#sqlText ?? NO_TEXT;
    const known = this.summary;
    const summary = known?.isEvicted === false ? known : server.summaries.ofText(database, text, sqlMode);
    const tookMs = endedMs - this.#statementStartMs;
    const finished = this.history.add(summary, text, sqlMode);
    finished.endedMs = endedMs;
    finished.tookMs = tookMs;
    finished.rowsAffected = Math.max(0, rowCount);
    finished.rowsSent = rowCount < 0 && error === undefined ? foundRows : planRunner.rowsReturned;
    finished.rowsExamined = planRunner.rowsExamined;
    finished.warnings = warningCount;
    finished.isFullScan = planRunner.readsWholeTable;
    finished.work = this.usage.work;
    if (error !== undefined) {
      const sent = text.toString('utf8', 0, MAX_SHOWN_STATEMENT_CHARACTERS).trim();
      const sample = textForSamples(sent, sqlMode);
      // Messages quote values.
      const message = holdsSecret(sent, sqlMode) ? '' : withoutForeignQuote(error.message, sent);
      const failure = { errno: error.errno, sqlState: error.sqlState, message };
      finished.setFailure(failure);
      if (this.isInDigests) summary.recordFailure(failure, sample, endedMs);
    }
    if (this.isInDigests) summary.addExecution(finished);
    this.#activity.statementsOf(summary.event).add(finished);
    if (this.transaction.inTransaction) this.#saveLastSqlText(text, summary.mayLock);
    if (server.logs.watchesEnds || tookMs > state.longQueryMs) this.#logStatementEnd(tookMs, summary, error);
  }

  /** The text of a query is a view of a packet buffer, which is reused after the statement. */
  #saveLastSqlText(text: Buffer, mayLock: boolean): void {
    const startTs = this.transaction.open?.startTs;
    if (mayLock) this.#lockingTransactionStartTs = startTs;
    else if (startTs !== undefined && startTs === this.#lockingTransactionStartTs) return;
    if (this.#command === 'Execute' && text.length <= MAX_SUMMARY_SAMPLE_CHARACTERS) {
      this.#lastSqlText = text;
      this.#lastSqlTextBytes = text.length;
      return;
    }
    this.#lastSqlTextCopy ??= Buffer.alloc(MAX_SUMMARY_SAMPLE_CHARACTERS);
    this.#lastSqlText = this.#lastSqlTextCopy;
    this.#lastSqlTextBytes = text.copy(this.#lastSqlTextCopy);
  }

  /** Reports the end of a statement to the slow log and the audit log. */
  #logStatementEnd(tookMs: number, summary: StatementSummary, error: SqlError | undefined): void {
    const { planRunner, server, state } = this.#session;
    const executed = {
      isPrepared: this.#command === 'Execute',
      summary: this.currentPart === undefined ? summary : undefined,
      sentText: () => trimmedText(this.currentPart ?? this.#sqlText ?? NO_TEXT),
      executedText: () => this.currentText?.(),
    };
    const { readsWholeTable, rowsExamined, rowsReturned } = planRunner;
    if (tookMs > state.longQueryMs) this.usage.counters.add('Slow_queries');
    const lockMs = this.usage.work?.lockMs ?? 0;
    const metrics = { tookMs, lockMs, readsWholeTable, rowsExamined, rowsSent: rowsReturned, errno: error?.errno ?? 0 };
    server.logs.logStatementEnd(this.logFields, state, new StatementEnd(executed, metrics, state));
  }

  close(): void {
    const { logs, processes, replicas } = this.#session.server;
    if (this.connectionId !== INTERNAL_CONNECTION_ID) logs.logDisconnect(this.logFields);
    processes.remove(this);
    replicas.remove(this.connectionId);
  }
}
