/**
 * Implements the commands of the wire protocol (COM_QUERY, COM_STMT_EXECUTE, ...) on a session. Each call stays
 * synchronous as long as the parser, the planner and the store do.
 */

import { isPromise, type ValueOrPromise } from '../../../base/index.ts';
import { type Charset, type Datum, type FieldType, type SpillableRowBuffer, SqlError } from '../../../engine/index.ts';
import type { ResultCharset } from '../../protocol/mysql/messages/result-charset.ts';
import type {
  BoundParameter,
  DumpCommand,
  IdleKind,
  PortableState,
  PreparedStatementInfo,
  PrepareOptions,
  ReplicaRegistration,
  ResultWriter,
  ReusableSession,
  SessionStateChange,
} from '../../protocol/mysql/session-port.ts';
import { Status } from '../../protocol/mysql/wire/constants.ts';
import { describePrivilege } from '../../schema/privilege/show-privileges.ts';
import type { DumpClient } from '../../statement/binary-log.ts';
import type { ResultColumn } from '../../statement/result.ts';
import type { StatusCounters } from '../../statement/status-counters.ts';
import { SessionPrograms } from '../commands/programs/session-programs.ts';
import type { ProcessCommand } from '../monitoring/process-list.ts';
import { summaryOf } from '../plan-cache/prepared-statements.ts';
import { toUtf8 } from '../state/client-text.ts';
import type { ServerContext } from '../state/server-context.ts';
import { type FullSession, Session } from '../state/session.ts';
import { recordFailure } from '../state/transaction-errors.ts';
import { dumpLog, registerReplica } from './binlog-dump.ts';
import { exportState, holdsTransactionOrLock, LoginState } from './session-reuse.ts';
import { StatementDispatcher } from './statement-dispatcher.ts';

export class ClientSession implements ReusableSession {
  readonly connectionId: number;
  readonly session: FullSession;
  readonly counters: StatusCounters;
  readonly transfers: ReusableSession['transfers'];
  readonly #dispatcher: StatementDispatcher;
  #loginState: LoginState | undefined;

  constructor(server: ServerContext, connection: Pick<Session, 'identity' | 'control' | 'login'>) {
    this.connectionId = connection.identity.connectionId;
    this.session = Session.open(server, connection, (session) => ({
      statements: new StatementDispatcher(session),
      programs: new SessionPrograms(session),
    }));
    this.counters = this.session.usage.counters;
    this.transfers = this.session.transfers;
    this.#dispatcher = this.session.statements as StatementDispatcher;
  }

  statusFlags(): number {
    const { planRunner, process, state, transaction } = this.session;
    let flags = state.autocommit ? Status.AUTOCOMMIT : 0;
    if (transaction.inTransaction) {
      flags |= Status.IN_TRANS;
      if (transaction.mode.isReadOnly) flags |= Status.IN_TRANS_READONLY;
    }
    if (state.sqlMode.noBackslashEscapes) flags |= Status.NO_BACKSLASH_ESCAPES;
    if (state.answersParameters) flags |= Status.PS_OUT_PARAMS;
    if (planRunner.readsWholeTable && process.command() !== 'Sleep') flags |= Status.NO_INDEX_USED;
    return flags;
  }

  query(sql: Buffer, writer: ResultWriter): ValueOrPromise<void> {
    const { process, server } = this.session;
    const text = this.#toUtf8(sql);
    return this.#runClientCommand('Query', text, () => {
      server.runningStatementMemory.checkHeapForSql(text.length);
      return process.run(text, () => this.#dispatcher.runQuery(text, writer));
    });
  }

  prepare(sql: Buffer, options?: PrepareOptions): ValueOrPromise<PreparedStatementInfo> {
    const text = this.#toUtf8(sql);
    this.session.process.countStatement('Com_stmt_prepare');
    return this.#runClientCommand('Prepare', text, () => this.#dispatcher.prepare(Buffer.from(text), options));
  }

  execute(id: number, parameters: readonly BoundParameter[], writer: ResultWriter): ValueOrPromise<void> {
    const { process, server, state } = this.session;
    const prepared = this.session.prepared.get(id);
    const run = (): ValueOrPromise<void> => {
      server.runningStatementMemory.checkHeapForParameters(parameters);
      return server.runningStatementMemory.withMemoryCharged(prepared.memoryBytes, () =>
        this.#dispatcher.runPrepared(prepared, parameters, { writer, more: false }),
      );
    };
    this.counters.add('Com_stmt_execute');
    process.summary = summaryOf(prepared, server.summaries, state);
    return this.#runClientCommand('Execute', prepared.source, () => process.run(prepared.source, run));
  }

  closeStatement(id: number): void {
    this.session.process.countStatement('Com_stmt_close');
    this.session.prepared.delete(id);
  }

  useDatabase(name: string): void {
    this.session.useDatabase(name);
  }

  reset(): Promise<void> {
    return this.session.reset();
  }

  setMultiStatements(enabled: boolean): void {
    this.#dispatcher.acceptsMultipleStatements = enabled;
  }

  fieldList(table: string): readonly ResultColumn[] {
    const { access, login, planner, state } = this.session;
    login.limits?.checkPassword();
    const columns = planner.fieldList(state.database, table);
    if (state.database !== null) access.check([describePrivilege(state.database, table)]);
    return columns;
  }

  protocolVariable(name: string): Datum {
    return this.session.state.variables.getByName(name);
  }

  clientCharset(): Charset {
    return this.session.state.charsets.declared;
  }

  resultCharset(): ResultCharset | undefined {
    return this.session.state.resultCharset;
  }

  createRowBuffer(types: readonly FieldType[]): SpillableRowBuffer {
    return this.session.createRowBuffer(types);
  }

  takeStateChanges(): readonly SessionStateChange[] | undefined {
    return this.session.state.tracker.takeChanges();
  }

  registerReplica(replica: ReplicaRegistration): void {
    this.session.login.limits?.checkPassword();
    registerReplica(this.session, replica);
  }

  async dumpLog(command: DumpCommand, open: () => DumpClient): Promise<void> {
    this.session.login.limits?.checkPassword();
    const name = command.gtids === undefined ? 'Binlog Dump' : 'Binlog Dump GTID';
    return this.#runClientCommand(name, undefined, () => dumpLog(this.session, command, open));
  }

  get hasOwnState(): boolean {
    return this.#loginState?.hasOwnState ?? true;
  }

  get isOutdated(): boolean {
    return this.#loginState?.isOutdated ?? true;
  }

  get lastAbortCause(): SqlError | undefined {
    return this.session.transaction.lastAbortCause;
  }

  exportState(maxWarnings: number): PortableState {
    return exportState(this.session, maxWarnings);
  }

  importState(state: PortableState | undefined): void {
    this.#loginState ??= new LoginState(this.session);
    this.#loginState.importState(state);
  }

  presetVariables(values: Readonly<Record<string, Datum>>): void {
    const { state } = this.session;
    for (const [name, value] of Object.entries(values)) state.variables.setByName(name, value);
    state.refresh();
  }

  markIdle(kind: IdleKind | undefined): void {
    const { process, server } = this.session;
    server.processes.idle.mark(process, kind === undefined || holdsTransactionOrLock(this.session) ? undefined : kind);
  }

  interrupt(): void {
    this.session.process.interrupt();
  }

  onClientDisconnected(): void {
    this.session.process.onClientDisconnected();
  }

  get outlivesClient(): boolean {
    return this.session.process.outlivesClient;
  }

  kill(target: 'connection' | 'query'): void {
    this.session.process.kill(target);
  }

  close(): ValueOrPromise<void> {
    return this.session.close();
  }

  /** The parser and all later stages read UTF-8. */
  #toUtf8(sql: Buffer): Buffer {
    const { charsets, sqlMode } = this.session.state;
    return charsets.client === undefined ? sql : toUtf8(sql, charsets.client, sqlMode);
  }

  #endCommand(error?: SqlError): void {
    this.#dispatcher.unbound = [];
    this.session.process.end(error);
  }

  /** Runs one command of the protocol. A failure becomes a SqlError and is added to the diagnostics area. */
  #runClientCommand<T>(
    command: ProcessCommand,
    text: Buffer | undefined,
    run: () => ValueOrPromise<T>,
  ): ValueOrPromise<T> {
    const { process } = this.session;
    process.begin(command, text);
    this.#dispatcher.begin();
    let done: ValueOrPromise<T>;
    try {
      const delay = this.session.server.settings.delayCommand();
      done = delay === undefined ? run() : delay.then(run);
    } catch (error) {
      return this.#failCommand(error);
    }
    if (!isPromise(done)) {
      this.#endCommand();
      return done;
    }
    return done.then(
      (value) => {
        this.#endCommand();
        return value;
      },
      (error: unknown) => this.#failCommand(error),
    );
  }

  #failCommand(error: unknown): never {
    const sqlError = recordFailure(this.session.state, error, this.session.planner.schema());
    this.#endCommand(sqlError instanceof SqlError ? sqlError : undefined);
    throw sqlError;
  }
}
