/** The stored programs of one session: those under way, and how statements and programs come to others. */

import { isPromise, type ValueOrPromise } from '../../../base/index.ts';
import { type Datum, type MemoryTracker, SqlError, type TableInfo, type TypedValue } from '../../../engine/index.ts';
import type { TableName } from '../../../parser/index.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';
import type { PreparedStatement } from '../../plan-cache/prepared-statements.ts';
import type { SessionAccess } from '../../privilege/account-access.ts';
import type { CallArgument } from '../../program/program-host.ts';
import type { ResultWriter } from '../../server/session-port.ts';
import { type InnerRunner, runInside } from '../../session/inner-runner.ts';
import type { Session } from '../../session/session.ts';
import type { StatementRun } from '../../session/statement-run.ts';
import { transactionFailure } from '../../session/transaction-errors.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';
import type { TriggeredRow } from '../../statement/statement-context.ts';
import type { HostOptions } from './body-host.ts';
import { callProcedure } from './call-procedure.ts';
import { callFunction, fireTriggers } from './inner-programs.ts';

export class SessionPrograms {
  /** The innermost last. */
  readonly running: ProgramInfo[] = [];
  /** The rights of definers by account, valid for one generation of the account store. */
  readonly definers = new Map<string, { readonly generation: number; readonly access: SessionAccess }>();
  readonly #session: Session;

  constructor(session: Session) {
    this.#session = session;
  }

  /** See `StatementContext.inside`. */
  inside<T>(memory: MemoryTracker, body: (statements: InnerRunner) => ValueOrPromise<T>): ValueOrPromise<T> {
    return runInside(this.#session, memory, body);
  }

  callProcedure(name: TableName, args: readonly CallArgument[], options: HostOptions): Promise<void> {
    return callProcedure(this.#session, name, args, options);
  }

  callFunction(run: StatementRun, program: ProgramInfo, args: readonly TypedValue[]): ValueOrPromise<Datum> {
    return callFunction(this.#session, run, program, args);
  }

  fireTriggers(
    run: StatementRun,
    triggers: readonly ProgramInfo[],
    table: TableInfo,
    row: TriggeredRow,
  ): ValueOrPromise<void> {
    return fireTriggers(this.#session, run, triggers, table, row);
  }

  /** A statement of a procedure that a client has called: like one of the client's, except for where its text is. */
  run(prepared: PreparedStatement, parameters: readonly TypedValue[], writer: ResultWriter): ValueOrPromise<void> {
    const session = this.#session;
    const fail = (error: unknown): never => {
      const sqlError = error instanceof TransactionError ? transactionFailure(error, true).error : error;
      if (sqlError instanceof SqlError) session.state.warnError(sqlError);
      session.state.rowCount = -1;
      throw sqlError;
    };
    session.planned.begin();
    try {
      const done = session.runPrepared(prepared, parameters, { writer, more: true });
      return isPromise(done) ? done.catch(fail) : done;
    } catch (error) {
      return fail(error);
    }
  }
}
