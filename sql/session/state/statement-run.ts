/**
 * One attempt to execute a plan: its transaction, privileges, nested programs and progress. It extends its evaluation context
 * instead of holding one, so that a point select allocates a single object.
 */

import type { ValueOrPromise } from '../../../base/index.ts';
import {
  type Batch,
  type Collation,
  type Datum,
  type EvaluationContext,
  type Operator,
  sqlErrors,
  type TableInfo,
  type TypedValue,
  tooLongForPacket,
} from '../../../engine/index.ts';
import { loadFile } from '../../execution/files/server-files.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { ChangeMetadata } from '../../statement/binlog-metadata.ts';
import type { DiagnosticCountsSnapshot } from '../../statement/diagnostics.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';
import type { ReplicatedStep } from '../../statement/replica-progress.ts';
import type { StatementAccess } from '../../statement/statement-access.ts';
import type {
  AutoIncrementSettings,
  ExplicitSessionLocks,
  ReplicaReadRequest,
  StatementContext,
  StatementKind,
  StatementTransaction,
  TriggeredRow,
  VectorSearchRequest,
} from '../../statement/statement-context.ts';
import type { SessionUsage } from '../monitoring/session-usage.ts';
import { requireVariable } from '../variables/variable-definition.ts';
import type { ServerContext } from './server-context.ts';
import { type EvaluatingSession, StatementEvaluation } from './statement-evaluation.ts';

export interface StoredProgramCallStack {
  callFunction(run: StatementRun, program: ProgramInfo, args: readonly TypedValue[]): ValueOrPromise<Datum>;
  fireTriggers(
    run: StatementRun,
    triggers: readonly ProgramInfo[],
    table: TableInfo,
    row: TriggeredRow,
  ): ValueOrPromise<void>;
}

/** The part of the session that a running statement uses. */
export interface RunningSession extends EvaluatingSession {
  readonly transaction: StatementTransaction;
  readonly access: StatementAccess;
  readonly described: CatalogSnapshot | undefined;
  /** Undefined if the session holds no explicit locks. */
  readonly ownLocks?: ExplicitSessionLocks | undefined;
  /** See `StatementContext.changeNotes`. It is absent in read-only sessions. */
  readonly changeNotes?: ChangeMetadata | undefined;
  readonly replicatedStep?: ReplicatedStep | undefined;
  /** Runs nested statements and stored programs. It is undefined in read-only sessions. */
  readonly programs?: StoredProgramCallStack | undefined;
  readonly server: Pick<ServerContext, 'memory' | 'statementMemoryBytes' | 'globals' | 'offload' | 'files'>;
}

const insertId = requireVariable('insert_id');
const idIncrement = requireVariable('auto_increment_increment');
const idOffset = requireVariable('auto_increment_offset');

export class StatementRun extends StatementEvaluation implements StatementContext {
  /** See `StatementContext.outermost`. */
  firstWrites: object | undefined;
  /** See `ExecutablePlan`. */
  lockedTables: readonly number[] | undefined;
  /** The column definitions have been sent to the client. */
  hasSentColumns = false;
  acceptsStoredRows = false;
  /** The number of rows sent to the client. A restarted statement skips them. */
  sentRows = 0;
  /** The maximum number of rows to return. */
  selectLimit: number | undefined;
  /** The value for FOUND_ROWS(), or undefined to use the number of rows returned. */
  foundRows: number | undefined;
  /** See `ExecutablePlan`. */
  namedTables: ReadonlySet<number> | undefined;
  /** The state of the diagnostics area before the statement began. */
  readonly #diagnosticsBefore: DiagnosticCountsSnapshot;
  /** The values of LAST_INSERT_ID(), ROW_COUNT() and FOUND_ROWS() before the statement began. */
  readonly #lastInsertIdBefore: number | bigint;
  readonly #rowCountBefore: number;
  readonly #foundRowsBefore: number;
  readonly #deadlineMs: number;
  readonly #session: RunningSession;
  #idSettings: AutoIncrementSettings | undefined;
  #undo: (() => void) | undefined;

  constructor(
    session: RunningSession,
    parameters: readonly Datum[],
    kind: StatementKind,
    ignoreErrors: boolean,
    deadlineMs: number,
    parent?: StatementRun,
  ) {
    super(session, parameters, kind, ignoreErrors, deadlineMs, parent);
    this.#session = session;
    this.#deadlineMs = deadlineMs;
    const { state } = session;
    this.#diagnosticsBefore = state.diagnostics.mark();
    this.#lastInsertIdBefore = state.lastInsertId;
    this.#rowCountBefore = state.rowCount;
    this.#foundRowsBefore = state.foundRows;
  }

  get evaluation(): EvaluationContext {
    return this;
  }

  get transaction(): StatementTransaction {
    return this.#session.transaction;
  }

  get usage(): SessionUsage {
    return this.#session.usage;
  }

  get ownLocks(): ExplicitSessionLocks | undefined {
    return this.#session.ownLocks;
  }

  get collationConnection(): Collation {
    return this.#session.state.collationConnection;
  }

  get described(): CatalogSnapshot | undefined {
    return this.#session.described;
  }

  get access(): StatementAccess {
    return this.#session.access;
  }

  currentDatabase(): string | null {
    return this.#session.state.database;
  }

  variable(name: string): TypedValue {
    return this.#session.functions.systemVariable(undefined, name);
  }

  searchVectors(request: VectorSearchRequest): Promise<readonly Batch[] | undefined> | undefined {
    return this.#session.server.offload?.searchVectors?.(request, this, this.#session);
  }

  readReplicas(request: ReplicaReadRequest): Operator | undefined {
    return this.#session.server.offload?.readReplicas?.(request, this, this.#session);
  }

  get replicatedStep(): ReplicatedStep | undefined {
    return this.#session.replicatedStep;
  }

  get changeNotes(): ChangeMetadata | undefined {
    return this.#session.changeNotes;
  }

  get outermost(): StatementRun {
    return this.parent instanceof StatementRun ? this.parent.outermost : this;
  }

  setRetryUndo(undo: () => void): void {
    this.#undo = undo;
  }

  /** Undoes the attempt's changes to the session, which a retry will make again. */
  restoreSession(): void {
    const { state } = this.#session;
    this.#undo?.();
    this.#undo = undefined;
    state.userVariables.undoStatement();
    state.diagnostics.returnTo(this.#diagnosticsBefore);
    state.lastInsertId = this.#lastInsertIdBefore;
    state.rowCount = this.#rowCountBefore;
    state.foundRows = this.#foundRowsBefore;
    if (this.#idSettings !== undefined) state.variables.set(insertId, this.#idSettings.next);
  }

  /**
   * Ends this attempt and returns the next one. It is a new evaluation context, so it inherits nothing that expressions
   * have stored for this one, such as the position of RAND(n). Only the fields that are copied here survive.
   */
  nextAttempt(): StatementRun {
    this.restoreSession();
    this.releaseMemory();
    const { parameters, statementKind, ignoreErrors, parent } = this;
    const outer = parent instanceof StatementRun ? parent : undefined;
    const next = new StatementRun(this.#session, parameters, statementKind, ignoreErrors, this.#deadlineMs, outer);
    next.keepClockOf(this);
    next.lockedTables = this.lockedTables;
    next.namedTables = this.namedTables;
    next.selectLimit = this.selectLimit;
    next.hasSentColumns = this.hasSentColumns;
    next.sentRows = this.sentRows;
    next.longCalls = this.longCalls;
    next.rowsExamined = this.rowsExamined;
    next.bytesExamined = this.bytesExamined;
    return next;
  }

  takeIdSettings(): AutoIncrementSettings {
    if (this.#idSettings === undefined) {
      const { variables } = this.#session.state;
      const next = variables.get(insertId) as number | bigint;
      if (next !== 0) variables.set(insertId, 0);
      const increment = variables.get(idIncrement) as number;
      this.#idSettings = { next, increment, offset: variables.get(idOffset) as number };
    }
    return this.#idSettings;
  }

  rejectIfUsedByOuterStatement({ id, name }: TableInfo): void {
    for (let outer = this.parent; outer instanceof StatementRun; outer = outer.parent) {
      if (outer.namedTables?.has(id) === true) throw sqlErrors.cantUpdateUsedTableInSfOrTrg(name);
    }
  }

  callFunction(program: ProgramInfo, args: readonly TypedValue[]): ValueOrPromise<Datum> {
    return this.#programs().callFunction(this, program, args);
  }

  async loadFile(name: Datum): Promise<Uint8Array | null> {
    if (name === null) return null;
    const contents = await loadFile(this.#session.server, this.access, String(name), this.maxAllowedPacket);
    return contents === 'too long' ? tooLongForPacket(this, 'load_file') : contents;
  }

  fireTriggers(triggers: readonly ProgramInfo[], table: TableInfo, row: TriggeredRow): ValueOrPromise<void> {
    return this.#programs().fireTriggers(this, triggers, table, row);
  }

  #programs(): StoredProgramCallStack {
    const { programs } = this.#session;
    if (programs === undefined) throw new Error('a read-only session cannot run nested statements');
    return programs;
  }

  noteFoundRows(rows: number): void {
    this.foundRows = rows;
  }
}
