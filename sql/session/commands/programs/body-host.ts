/**
 * The interface from a running stored program to its session. The statements of a procedure that a client calls run as
 * if the client had sent them. Those of a function or trigger run inside the invoking statement.
 */

import { isPromise, type ValueOrPromise } from '../../../../base/index.ts';
import {
  type Batch,
  type SpillableRowBuffer,
  SqlError,
  type SqlWarning,
  sqlErrors,
  type TypedValue,
} from '../../../../engine/index.ts';
import type { SetAssignment, Statement, TableName } from '../../../../parser/index.ts';
import { argumentValues, compiledProgram, runProcedure } from '../../../execution/program/compiled-program.ts';
import type { BodySql, BufferedRows, CallArgument, ProgramHost } from '../../../execution/program/program-host.ts';
import type { PlanEnvironment } from '../../../planning/binder/bind-context.ts';
import { CursorWriter } from '../../../protocol/mysql/messages/cursor.ts';
import type { ResultWriter } from '../../../protocol/mysql/session-port.ts';
import type { Diagnostics } from '../../../statement/diagnostics.ts';
import type { PrivilegeRequirement } from '../../../statement/required-privileges.ts';
import type { OkResult, ResultColumn } from '../../../statement/result.ts';
import { checkAllowedInFunction, traitsOf } from '../../../statement/traits.ts';
import type { PreparedStatement } from '../../plan-cache/prepared-statements.ts';
import { CapturingWriter } from '../../state/capture.ts';
import type { SessionWith } from '../../state/session.ts';
import { StatementRun } from '../../state/statement-run.ts';
import { recordFailure } from '../../state/transaction-errors.ts';
import { userVariableOf } from '../../variables/typed-variable.ts';
import type { AssigningSession } from '../set-variable.ts';
import { defaultAssignment, expressionAssignment } from '../set-variable.ts';
import { findProcedure, runInProgramContext } from './program-settings.ts';

export type ProgramSession = AssigningSession & SessionWith<'files' | 'offload'>;

/** Collects the rows of a query whose result the program itself uses. */
class RowLimitWriter extends CapturingWriter {
  readonly #maxRows: number;

  constructor(maxRows: number) {
    super();
    this.#maxRows = maxRows;
  }

  override rows(batch: Batch): void {
    if (this.resultRows.length + batch.length > this.#maxRows) throw sqlErrors.tooManyRows();
    super.rows(batch);
  }
}

/**
 * Forwards a procedure's result sets to the client. Each is flagged as having more results, until the final OK of CALL.
 */
export class ProcedureWriter implements ResultWriter {
  readonly #client: ResultWriter;

  constructor(client: ResultWriter) {
    this.#client = client;
  }

  get rowFormat(): ResultWriter['rowFormat'] {
    return this.#client.rowFormat;
  }

  get buffering(): ResultWriter['buffering'] {
    return this.#client.buffering;
  }

  ok(_result: OkResult): void {}

  columns(columns: readonly ResultColumn[]): void {
    this.#client.columns(columns, true);
  }

  rows(batch: Batch): ValueOrPromise<void> {
    return this.#client.rows(batch);
  }

  end(warnings: number): void {
    this.#client.end(warnings, true);
  }
}

/** Rejects result sets, which functions and triggers must not return. */
export class ResultSetRejectingWriter implements ResultWriter {
  readonly #programKind: string;

  constructor(kind: string) {
    this.#programKind = kind;
  }

  ok(): void {}

  columns(): void {
    throw sqlErrors.spNoRetset(this.#programKind);
  }

  rows(): void {}

  end(): void {}
}

export interface ProgramHostOptions {
  /** The statement in which a function or trigger is nested, together with the procedures that it calls. */
  readonly outer?: StatementRun;
  readonly writer: ResultWriter;
}

export class StoredProgramHost implements ProgramHost {
  readonly options: ProgramHostOptions;
  readonly evaluation: StatementRun;
  readonly lenient: StatementRun;
  readonly conditions: StatementRun;
  readonly #session: ProgramSession;

  constructor(session: ProgramSession, options: ProgramHostOptions) {
    this.#session = session;
    this.options = options;
    this.evaluation = new StatementRun(session, [], 'update', false, 0, options.outer);
    this.lenient = new StatementRun(session, [], 'select', false, 0, options.outer);
    const changesRows = options.outer !== undefined && options.outer.statementKind !== 'select';
    this.conditions = changesRows ? this.evaluation : this.lenient;
  }

  get settings(): object {
    return this.#session.state.planning.settings;
  }

  get diagnostics(): Diagnostics {
    return this.#session.state.diagnostics;
  }

  set diagnostics(diagnostics: Diagnostics) {
    this.#session.state.diagnostics = diagnostics;
  }

  get rowCount(): number {
    return this.#session.state.rowCount;
  }

  set rowCount(rows: number) {
    this.#session.state.rowCount = rows;
  }

  environment(): PlanEnvironment {
    return this.#session.planner.environmentOf(this.#session.plans.request([]));
  }

  checkPrivileges(needs: readonly PrivilegeRequirement[]): void {
    this.#session.access.check(needs);
  }

  beginStatement(): void {
    this.#session.state.startDiagnostics();
    if (this.options.outer !== undefined) return;
    this.evaluation.restartClock();
    this.lenient.restartClock();
  }

  pause(): Promise<void> | undefined {
    this.evaluation.checkInterrupted();
    return this.evaluation.yieldIfDue();
  }

  run(statement: BodySql, parameters: readonly TypedValue[]): ValueOrPromise<void> {
    return this.#runIntoWriter(statement, parameters, this.options.writer);
  }

  #runIntoWriter(statement: BodySql, parameters: readonly TypedValue[], writer: ResultWriter): ValueOrPromise<void> {
    const { state, statements } = this.#session;
    const isNested = this.options.outer !== undefined;
    const prepared = this.#prepared(statement);
    const answer = { writer, more: !isNested, isExpression: prepared.isExpression };
    const fail = (error: unknown): never => {
      if (!isNested) throw recordFailure(state, error);
      // A condition handler may catch a SqlError. Any other error also ends the outer statement.
      if (error instanceof SqlError) state.warnError(error);
      throw error;
    };
    // Unless it is nested, a procedure's statement runs like one that the client has sent.
    if (isNested) checkAllowedInFunction(traitsOf(prepared.statement));
    else statements.begin();
    try {
      const done = statements.runPrepared(prepared, parameters, answer);
      return isPromise(done) ? done.catch(fail) : done;
    } catch (error) {
      return fail(error);
    }
  }

  /**
   * Plans are cached with the statement and shared by all sessions. A session with temporary tables keeps its own
   * copies.
   */
  #prepared(statement: BodySql): PreparedStatement {
    const { temporary } = this.#session.plans;
    if (temporary === undefined) return statement as PreparedStatement;
    let known = preparedBodyStatements.get(temporary);
    if (known === undefined) preparedBodyStatements.set(temporary, (known = new WeakMap()));
    let own = known.get(statement);
    if (own === undefined) known.set(statement, (own = { ...statement, plan: undefined }));
    return own;
  }

  async query(statement: BodySql, parameters: readonly TypedValue[], maxRows: number): Promise<BufferedRows> {
    const writer = new RowLimitWriter(maxRows);
    await this.#runIntoWriter(statement, parameters, writer);
    return { columns: writer.resultColumns, rows: writer.resultRows };
  }

  async queryIntoBuffer(statement: BodySql, parameters: readonly TypedValue[]): Promise<SpillableRowBuffer> {
    const writer = new CursorWriter(this.#session);
    try {
      await this.#runIntoWriter(statement, parameters, writer);
    } catch (error) {
      await writer.rowBuffer?.close();
      throw error;
    }
    return writer.rowBuffer ?? this.#session.createRowBuffer([]);
  }

  call(procedure: TableName, args: readonly CallArgument[]): ValueOrPromise<void> {
    return callProcedure(this.#session, procedure, args, this.options);
  }

  warn(warning: SqlWarning): void {
    this.#session.state.warn(warning);
  }

  setUserVariable(name: string, value: TypedValue): void {
    this.#session.state.userVariables.set(name, userVariableOf(value));
  }

  assign(assignment: SetAssignment, value: TypedValue | undefined): ValueOrPromise<void> {
    const statement: Statement = { kind: 'set', assignments: [assignment], start: 0, end: 0 };
    if (assignment.kind !== 'system-variable')
      return this.run({ statement, source: EMPTY_SQL_TEXT, parameterCount: 0 }, []);
    // The program has computed the value, so the statement bypasses the dispatcher and must be authorized here.
    this.#session.statements.authorize(statement);
    const { scope, name } = assignment;
    // The calling statement is logged as a whole.
    if (name === 'sql_log_bin' && this.options.outer !== undefined) throw sqlErrors.sqlLogBinInFunction();
    if (value === undefined) return defaultAssignment(this.#session, scope, name)();
    return expressionAssignment(this.#session, scope, name, value)();
  }
}

const EMPTY_SQL_TEXT = Buffer.alloc(0);

const preparedBodyStatements = new WeakMap<object, WeakMap<BodySql, PreparedStatement>>();

/** The arguments belong to the caller: they are evaluated and assigned outside the procedure. Throws 1046, 1305, 1370 and 1456. */
export async function callProcedure(
  session: ProgramSession,
  procedure: TableName,
  args: readonly CallArgument[],
  options: ProgramHostOptions,
): Promise<void> {
  const { info, fullName } = findProcedure(session, procedure);
  const program = compiledProgram(session.env.host, info);
  const values = await argumentValues(program, fullName, args);
  const results = await runInProgramContext(session, program, () =>
    runProcedure(program, new StoredProgramHost(session, options), values),
  );
  for (const { index, name, value } of results) args[index]?.store?.(value, name);
}
