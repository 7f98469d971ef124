/** Rebuilds a statement's session from its task, for a query that runs outside the server's main thread. */

import type { Env } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';
import { fullAccess } from '../schema/privilege/account-access.ts';
import { ServerStatus } from '../session/monitoring/server-status.ts';
import { SessionUsage } from '../session/monitoring/session-usage.ts';
import { type RunningSession, StatementRun } from '../session/state/statement-run.ts';
import type { MemoryAccount } from '../statement/memory-account.ts';
import type { StatementTransaction } from '../statement/statement-context.ts';
import { ProxiedReader } from './relayed-reader.ts';
import { restoreGlobalVariables, restoreSessionState, SnapshotSessionFunctions } from './session-image.ts';
import type { ProxiedReadRequest, TaskResult, WorkerQueryTask } from './task.ts';

export interface TaskRunOptions {
  readonly env: Env;
  readonly memory: MemoryAccount;
  /** The memory limit of this statement's operators. */
  readonly memoryBytes: number;
  /** Sends a read request to the server. */
  call(call: ProxiedReadRequest): Promise<Buffer>;
  isInterrupted(): boolean;
}

/** What it takes to run parts of a statement on other threads. */
export interface WorkerStatementContext extends Pick<TaskRunOptions, 'env' | 'memory' | 'isInterrupted'> {
  readonly task: WorkerQueryTask;
}

/** A statement run whose NOW() is the time at which the statement started in the server. */
class FixedTimeStatementRun extends StatementRun {
  readonly #startTimeMicros: number;

  constructor(session: RunningSession, { parameters, statementMicros, isStrict }: WorkerQueryTask) {
    super(session, parameters, isStrict === true ? 'update' : 'select', false, 0);
    this.#startTimeMicros = statementMicros;
  }

  override get statementMicros(): number {
    return this.#startTimeMicros;
  }
}

export class WorkerTaskExecution {
  readonly run: StatementRun;
  readonly state: RunningSession['state'];
  readonly #functions: SnapshotSessionFunctions;

  constructor(task: WorkerQueryTask, { env, memory, memoryBytes, call, isInterrupted }: TaskRunOptions) {
    const { session: image } = task;
    const globals = restoreGlobalVariables(image);
    this.state = restoreSessionState(image, globals);
    this.#functions = new SnapshotSessionFunctions(image, this.state, globals);
    const session: RunningSession = {
      env,
      state: this.state,
      functions: this.#functions,
      access: fullAccess,
      usage: new SessionUsage(new ServerStatus(env.clock), env.clock),
      described: undefined,
      transaction: readOnlyTransaction(new ProxiedReader(call)),
      checkKilled: () => {
        if (isInterrupted()) throw sqlErrors.queryInterrupted();
      },
      server: { memory, statementMemoryBytes: memoryBytes, globals },
    };
    this.run = new FixedTimeStatementRun(session, task);
  }

  /** Returns the query's side effects on its session. */
  result(): TaskResult {
    const { state, run } = this;
    const functions = this.#functions;
    return {
      warnings: state.warnings,
      warningCount: state.warningCount,
      errorCount: state.errorCount,
      foundRows: run.foundRows,
      usage: run.usage.report(),
      lastInsertId: functions.lastInsertIdChanges > 0 ? functions.lastInsertId() : undefined,
      userVariables: functions.changedVariables,
    };
  }
}

/** Returns a read-only transaction. Writes and locks are never offloaded. */
function readOnlyTransaction(reader: ProxiedReader): StatementTransaction {
  const refuse = (): never => {
    throw new Error('a helper process cannot write or lock');
  };
  return {
    consistentReader: () => reader,
    transactionForLocking: refuse,
    transactionForWriting: refuse,
    refuseWhenReadOnly: refuse,
    adoptCurrentSchemaVersion: refuse,
    forUpdateTs: refuse,
    getLatest: refuse,
    isAutocommit: false,
    readsNewest: false,
    lockWaitTimeoutMs: 0,
    locksGaps: false,
  };
}
