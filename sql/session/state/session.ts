/**
 * A session holds the state of one connection: its variables, transaction, locks and prepared statements, each in a
 * separate component. Commands and stored programs work on this object. `sql/session/dispatch` runs the client's statements in
 * it.
 */

import { chain, type Env, type SchedulingGroup, type ValueOrPromise, withFinally } from '../../../base/index.ts';
import { type FieldType, forEachSequentially, SpillableRowBuffer, sqlErrors } from '../../../engine/index.ts';
import type { ConnectionControl, ConnectionIdentity, ResultWriter } from '../../protocol/mysql/session-port.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { SessionAccess } from '../../schema/privilege/session-access.ts';
import type { ChangeMetadata } from '../../statement/binlog-metadata.ts';
import type { ReplicatedStep } from '../../statement/replica-progress.ts';
import type { ExplicitSessionLocks } from '../../statement/statement-context.ts';
import type { SessionTransfers } from '../../statement/transfer-memory.ts';
import { INTERNAL_CONNECTION_ID } from '../monitoring/process-list.ts';
import { SessionUsage } from '../monitoring/session-usage.ts';
import { PreparedStatements } from '../plan-cache/prepared-statements.ts';
import { withStatementText } from './binlog-metadata.ts';
import { GtidNext } from './gtid-next.ts';
import { HeldLocks } from './held-locks.ts';
import type { Login } from './login.ts';
import { OpenHandlers } from './open-handlers.ts';
import { PlanRunner } from './plan-runner.ts';
import type { ProgramRunner, StatementRunner } from './runners.ts';
import type { CommonServices, ServerContext } from './server-context.ts';
import { SessionFunctionsView } from './session-functions.ts';
import { applyLoginSettings, createSessionState, openTransactionControl } from './session-parts.ts';
import { SessionPlans } from './session-plans.ts';
import { SessionProcess } from './session-process.ts';
import type { SessionState } from './session-state.ts';
import type { StatementPlanner } from './statement-planner.ts';
import type { TransactionControl } from './transaction-control.ts';
import { XaState } from './xa-state.ts';

/** Where a statement's result goes, and whether another result follows in the same response. */
export interface ResultDestination {
  readonly writer: ResultWriter;
  readonly more: boolean;
  /** The query evaluates an expression of another statement, such as SET or IF, and so locks what it reads. */
  readonly isExpression?: boolean | undefined;
  /** The server needs all rows for itself, so sql_select_limit does not apply. */
  readonly isInternal?: boolean | undefined;
}

/** The parts of a session that run statements. They are implemented in higher layers. */
export interface SessionRunners {
  readonly statements: StatementRunner;
  readonly programs: ProgramRunner;
}

/** A session through which the named services of the server can be reached, besides the common ones. */
export type SessionWith<Service extends keyof ServerContext> = Session & {
  readonly server: Pick<ServerContext, Service>;
};

/** A session with all services. Only the code that dispatches statements to their handlers has it. */
export type FullSession = SessionWith<keyof ServerContext>;

export class Session {
  readonly server: CommonServices;
  readonly env: Env;
  readonly identity: ConnectionIdentity;
  readonly control: ConnectionControl;
  readonly login: Login;
  /** The privileges in effect: those of the login, or of the definer while a stored program runs with them. */
  access: SessionAccess;
  readonly state: SessionState;
  readonly process: SessionProcess;
  readonly usage: SessionUsage;
  /** Undefined for the server's own sessions, which clients must not be able to hold up. */
  readonly transfers: SessionTransfers | undefined;
  readonly transaction: TransactionControl;
  readonly xa: XaState;
  readonly gtidNext: GtidNext;
  /** Set while a replication channel runs a statement that commits by itself. */
  replicatedStep: ReplicatedStep | undefined;
  /** Set while a replication channel drops a routine only to create it again. */
  keepsRoutineGrants?: boolean;
  readonly locks: HeldLocks;
  readonly functions: SessionFunctionsView;
  readonly plans: SessionPlans;
  readonly planRunner: PlanRunner;
  readonly prepared: PreparedStatements;
  readonly handlers = new OpenHandlers();
  readonly statements: StatementRunner;
  readonly programs: ProgramRunner;
  readonly #userLocks: ServerContext['userLocks'];
  /** The rows of open cursors. */
  readonly #openRowBuffers = new Set<SpillableRowBuffer>();

  private constructor(
    server: ServerContext,
    { identity, control, login }: Pick<Session, 'identity' | 'control' | 'login'>,
    makeRunners: (session: FullSession) => SessionRunners,
  ) {
    this.server = server;
    this.#userLocks = server.userLocks;
    this.prepared = new PreparedStatements(server);
    const full = this as Session as FullSession;
    this.env = server.env;
    this.identity = identity;
    this.control = control;
    this.login = login;
    this.access = login.access;
    this.usage = new SessionUsage(server.status, server.env.clock);
    if (identity.connectionId !== INTERNAL_CONNECTION_ID)
      this.transfers = server.transfers?.openSession(() => this.checkKilled());
    this.gtidNext = new GtidNext(full);
    this.state = createSessionState(full);
    this.plans = new SessionPlans(full);
    this.locks = new HeldLocks(this);
    this.transaction = openTransactionControl(full);
    this.xa = new XaState(server.branches, this.transaction);
    this.process = new SessionProcess(full);
    this.planRunner = new PlanRunner(full);
    this.functions = new SessionFunctionsView(full);
    ({ statements: this.statements, programs: this.programs } = makeRunners(full));
  }

  /** The session's `server` is the given object. Its types only limit what each caller sees of it. */
  static open(
    server: ServerContext,
    connection: Pick<Session, 'identity' | 'control' | 'login'>,
    makeRunners: (session: FullSession) => SessionRunners,
  ): FullSession {
    return new Session(server, connection, makeRunners) as FullSession;
  }

  /** The planner that sees this session's temporary tables. */
  get planner(): StatementPlanner {
    return this.plans.planner;
  }

  /** CURRENT_USER(): the definer while a stored program runs with the definer's privileges, else the login's account. */
  get currentAccount(): string {
    return this.access.account ?? this.login.account;
  }

  get ownLocks(): ExplicitSessionLocks | undefined {
    return this.locks.hasTables || this.locks.backupName !== undefined ? this.locks : undefined;
  }

  get changeNotes(): ChangeMetadata | undefined {
    const { changeNotes, logsTexts } = this.state;
    return logsTexts && changeNotes !== undefined
      ? withStatementText(changeNotes, this.process.runningText())
      : changeNotes;
  }

  get described(): CatalogSnapshot | undefined {
    return this.statements.described;
  }

  /** Calls `run` with these privileges in effect. */
  withAccess<T>(access: SessionAccess, run: () => ValueOrPromise<T>): ValueOrPromise<T> {
    const outer = this.access;
    this.access = access;
    return withFinally(run, () => {
      this.access = outer;
    });
  }

  checkKilled(): void {
    this.process.checkKilled();
  }

  schedulingGroup(): SchedulingGroup | undefined {
    return this.process.turn?.share;
  }

  useDatabase(name: string): void {
    this.login.limits?.checkPassword();
    if (name === '') throw sqlErrors.noDb();
    this.access.checkDatabase(name);
    if (!this.planner.hasDatabase(name)) throw sqlErrors.badDb(name);
    this.access.setCurrentDatabase(name);
    this.state.useDatabase(name);
  }

  /** Returns a buffer for rows that outlive their statement. It is closed with the session at the latest. */
  createRowBuffer(types: readonly FieldType[]): SpillableRowBuffer {
    const rows = new SpillableRowBuffer(types, this.server.memory.cursorBufferContext, () =>
      this.#openRowBuffers.delete(rows),
    );
    this.#openRowBuffers.add(rows);
    return rows;
  }

  /** Ends a statement with an OK packet. */
  ok(answer: ResultDestination, affectedRows = 0, info = ''): void {
    this.state.rowCount = affectedRows;
    answer.writer.ok({ affectedRows, lastInsertId: 0, warnings: this.state.warningCount, info }, answer.more);
  }

  /** COM_RESET_CONNECTION. */
  async reset(): Promise<void> {
    const released = this.xa.onSessionEnd();
    await this.transaction.rollback();
    await released;
    await this.#releaseLocks();
    await this.plans.dropTemporaryTables();
    this.prepared.clear();
    this.handlers.clear();
    this.gtidNext.reset();
    this.usage.counters.reset();
    this.state.reset();
    // As in MySQL, the server's character sets apply from here on. Client libraries set theirs again.
    this.state.resultCollationId = undefined;
    applyLoginSettings(this.state, this);
  }

  close(): ValueOrPromise<void> {
    this.process.close();
    this.transfers?.close();
    const leftXa = this.xa.onSessionEnd();
    this.locks.close();
    this.state.userVariables.clear();
    this.prepared.clear();
    this.planRunner.waits.interrupt();
    const released = chain(
      forEachSequentially([...this.#openRowBuffers], (rows) => rows.close()),
      () => this.#releaseLocks(),
    );
    const ended = chain(released, () => chain(this.transaction.rollback(), () => this.plans.dropTemporaryTables()));
    return chain(ended, () => leftXa);
  }

  /** Releases user-level locks, table locks and server locks. */
  #releaseLocks(): ValueOrPromise<unknown> {
    const released = this.#userLocks.releaseAll(this.identity.connectionId);
    return this.locks.isEmpty ? released : chain(released, () => this.locks.unlockAll());
  }
}
