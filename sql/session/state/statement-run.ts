/**
 * One execution of a statement, as expressions and operators see it. A single object implements both StatementContext
 * and EvaluationContext, because every point select allocates one.
 */

import { createHash } from 'node:crypto';
import { defined, type Env, pause, type ValueOrPromise, yieldNow } from '../../../base/index.ts';
import {
  type Collation,
  type Datum,
  type EvaluationContext,
  findTimeZone,
  type HostCodecs,
  type LongCallStep,
  type MemoryTracker,
  type SessionFunctions,
  type SpillSpace,
  type SqlError,
  type SqlMode,
  type SqlWarning,
  StatementSuspended,
  sqlErrors,
  type TableInfo,
  type TimeZone,
  type TypedValue,
  tooLongForPacket,
} from '../../../engine/index.ts';
import { loadFile } from '../../execution/files/server-files.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { ChangeNotes } from '../../statement/binlog-metadata.ts';
import type { DiagnosticsMark } from '../../statement/diagnostics.ts';
import { Frame, type FrameHost } from '../../statement/frame.ts';
import type { InnerStatements } from '../../statement/inner-statements.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';
import type { ReplicatedStep } from '../../statement/replica-progress.ts';
import type { StatementAccess } from '../../statement/statement-access.ts';
import type {
  IdSettings,
  OwnLocks,
  StatementContext,
  StatementKind,
  StatementTransaction,
  TriggeredRow,
} from '../../statement/statement-context.ts';
import { findVariable, type VariableDefinition } from '../variables/variable-definition.ts';
import { nodeCodecs } from './host-codecs.ts';
import type { ServerContext } from './server-context.ts';
import type { SessionState } from './session-state.ts';
import { StatementSpill } from './statement-spill.ts';

/**
 * The delay before moving to a helper process. Starting one blocks the event loop too, so clients that were held up get
 * their responses first, even after a commit.
 */
const BEFORE_HELPER_MS = 10;

export interface InnerPrograms {
  /** The running programs, innermost last. */
  readonly running: readonly ProgramInfo[];
  inside<T>(memory: MemoryTracker, body: (statements: InnerStatements) => ValueOrPromise<T>): ValueOrPromise<T>;
  callFunction(run: StatementRun, program: ProgramInfo, args: readonly TypedValue[]): ValueOrPromise<Datum>;
  fireTriggers(
    run: StatementRun,
    triggers: readonly ProgramInfo[],
    table: TableInfo,
    row: TriggeredRow,
  ): ValueOrPromise<void>;
}

/** The part of the session that a running statement uses. */
export interface RunningSession extends FrameHost {
  readonly env: Env;
  readonly state: SessionState;
  readonly transaction: StatementTransaction;
  readonly access: StatementAccess;
  readonly functions: SessionFunctions;
  readonly described: CatalogSnapshot | undefined;
  /** Undefined if the session holds no explicit locks. */
  readonly ownLocks?: OwnLocks | undefined;
  /** See `StatementContext.changeNotes`. It is absent in read-only sessions. */
  readonly changeNotes?: ChangeNotes | undefined;
  readonly replicatedStep?: ReplicatedStep | undefined;
  /** Throws 1317 when the statement or its connection was killed. */
  checkKilled(): void;
  /** Clears a pending KILL QUERY that has already had its effect. */
  outliveKill(): void;
  /** Runs nested statements and stored programs. It is undefined in read-only sessions. */
  readonly programs?: InnerPrograms | undefined;
  readonly server: Pick<ServerContext, 'memory' | 'statementMemoryBytes' | 'globals' | 'offload' | 'files'> &
    Partial<Pick<ServerContext, 'deadlocks'>>;
}

const [insertId, idIncrement, idOffset] = ['insert_id', 'auto_increment_increment', 'auto_increment_offset'].map(
  (name) => defined(findVariable(name), name),
) as [VariableDefinition, VariableDefinition, VariableDefinition];

export class StatementRun extends Frame implements StatementContext, EvaluationContext {
  readonly statementKind: StatementKind;
  readonly ignoreErrors: boolean;
  usesTimeZone = false;
  /** See `StatementContext.outermost`. */
  firstWrites: object | undefined;
  /** See `ExecutablePlan`. */
  lockedTables: readonly number[] | undefined;
  /** The column definitions have been sent to the client. */
  hasSentColumns = false;
  /** The number of rows sent to the client. A restarted statement skips them. */
  sentRows = 0;
  /**
   * How a long call is handled: it runs here ('stay'), would move the query to a helper ('move'), or has done so
   * ('met').
   */
  longCalls: 'stay' | 'move' | 'met' = 'stay';
  /** The maximum number of rows to return. */
  selectLimit: number | undefined;
  /** The value for FOUND_ROWS(), or undefined to use the number of rows returned. */
  foundRows: number | undefined;
  /** See `ExecutablePlan`. */
  namedTables: ReadonlySet<number> | undefined;
  /** The state of the diagnostics area before the statement began. */
  readonly diagnosticsBefore: DiagnosticsMark;
  readonly #session: RunningSession;
  #statementMicros = -1;
  #spill: StatementSpill | undefined;
  /** Saved so that a retry uses the same settings. */
  #idSettings: IdSettings | undefined;
  #undo: (() => void) | undefined;

  constructor(
    session: RunningSession,
    parameters: readonly Datum[],
    kind: StatementKind,
    ignoreErrors: boolean,
    deadlineMs: number,
    parent?: StatementRun,
  ) {
    super(session, parameters, deadlineMs, parent);
    this.#session = session;
    this.statementKind = kind;
    this.ignoreErrors = ignoreErrors;
    this.diagnosticsBefore = session.state.diagnostics.mark();
  }

  // ---- StatementContext -----------------------------------------------------------------------------------------------

  get evaluation(): EvaluationContext {
    return this;
  }

  get transaction(): StatementTransaction {
    return this.#session.transaction;
  }

  get ownLocks(): OwnLocks | undefined {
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

  get replicatedStep(): ReplicatedStep | undefined {
    return this.#session.replicatedStep;
  }

  get changeNotes(): ChangeNotes | undefined {
    return this.#session.changeNotes;
  }

  get outermost(): StatementRun {
    return this.parent instanceof StatementRun ? this.parent.outermost : this;
  }

  whenRedone(undo: () => void): void {
    this.#undo = undo;
  }

  beforeLongCall(step?: LongCallStep): void {
    if (this.longCalls === 'stay') return;
    this.longCalls = 'met';
    throw new StatementSuspended(this.#beforeHelper(step));
  }

  /** Finishes the call in time slices first, because a call that fails needs no helper. */
  async #beforeHelper(step: LongCallStep | undefined): Promise<void> {
    const { timers } = this.#session.env;
    do {
      await yieldNow(timers);
      this.checkInterrupted();
    } while (step?.() === false);
    await pause(timers, BEFORE_HELPER_MS);
  }

  /** Prepares the statement for a retry. */
  redo(): void {
    const undo = this.#undo;
    this.#undo = undefined;
    undo?.();
  }

  takeIdSettings(): IdSettings {
    if (this.#idSettings === undefined) {
      const { variables } = this.#session.state;
      const next = variables.get(insertId) as number | bigint;
      if (next !== 0) variables.set(insertId, 0);
      const increment = variables.get(idIncrement) as number;
      this.#idSettings = { next, increment, offset: variables.get(idOffset) as number };
    }
    return this.#idSettings;
  }

  refuseNamedOutside({ id, name }: TableInfo): void {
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

  inside<T>(body: (statements: InnerStatements) => ValueOrPromise<T>): ValueOrPromise<T> {
    return this.#programs().inside(this, body);
  }

  #programs(): InnerPrograms {
    const { programs } = this.#session;
    if (programs === undefined) throw new Error('a read-only session cannot run nested statements');
    return programs;
  }

  // ---- EvaluationContext ----------------------------------------------------------------------------------------------

  get sqlMode(): SqlMode {
    return this.#session.state.sqlMode;
  }

  get timeZone(): TimeZone {
    return this.#session.state.timeZone;
  }

  get timeLocale(): string {
    return this.#session.state.variables.getByName('lc_time_names') as string;
  }

  get statementMicros(): number {
    if (this.#statementMicros < 0 && this.parent instanceof StatementRun) {
      // A nested statement uses the start time of the outer statement.
      this.#statementMicros = this.parent.statementMicros;
    }
    if (this.#statementMicros < 0) {
      const fixed = this.#session.state.variables.getByName('timestamp') as number;
      this.#statementMicros = fixed > 0 ? Math.round(fixed * 1_000_000) : this.#session.env.clock.nowMicros();
    }
    return this.#statementMicros;
  }

  /** Resets NOW() for the next statement of a procedure. */
  restartClock(): void {
    this.#statementMicros = -1;
  }

  currentMicros(): number {
    return this.#session.env.clock.nowMicros();
  }

  random(): number {
    return this.#session.env.random.float();
  }

  randomBytes(length: number): Uint8Array {
    return this.#session.env.random.bytes(length);
  }

  digest(algorithm: 'md5' | 'sha1' | 'sha224' | 'sha256' | 'sha384' | 'sha512', bytes: Uint8Array): Uint8Array {
    return createHash(algorithm).update(bytes).digest();
  }

  get codecs(): HostCodecs {
    return nodeCodecs;
  }

  get session(): SessionFunctions {
    return this.#session.functions;
  }

  warn(warning: SqlWarning): void {
    this.#session.state.warn(warning);
  }

  get warningCount(): number {
    return this.#session.state.warningCount;
  }

  warnError(error: SqlError): void {
    const { errno, message, sqlState } = error;
    this.#session.state.warn({ level: 'Warning', errno, message, sqlState });
  }

  noteFoundRows(rows: number): void {
    this.foundRows = rows;
  }

  get maxAllowedPacket(): number {
    return this.#session.state.number('max_allowed_packet');
  }

  findTimeZone(name: string): TimeZone | undefined {
    return name.toUpperCase() === 'SYSTEM' ? this.#session.state.systemZone : findTimeZone(name);
  }

  get spill(): SpillSpace | undefined {
    const { memory, statementMemoryBytes } = this.#session.server;
    if (this.#spill === undefined && memory.files !== undefined) {
      const { variables } = this.#session.state;
      const heldBytes = (): number => this.heldBytes;
      this.#spill = new StatementSpill(memory.files, memory, statementMemoryBytes, variables, heldBytes);
    }
    return this.#spill;
  }
}
