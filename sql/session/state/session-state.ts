/**
 * The state that a session keeps between statements: its variables and the settings derived from them, the current
 * database, the values of LAST_INSERT_ID(), ROW_COUNT() and FOUND_ROWS(), and the last statement's warnings.
 *
 * Invariant: the derived settings (`sqlMode`, `timeZone`, `collationConnection`, `autocommit`) always match the
 * variables, because `refresh` is called after every change.
 */

import { detachString } from '../../../base/index.ts';
import {
  type Collation,
  type Datum,
  defaultCollation,
  type MemoryTracker,
  type SqlError,
  type SqlMode,
  type SqlWarning,
  sqlErrors,
  type TimeZone,
  type TypedValue,
} from '../../../engine/index.ts';
import type { ReadOptions, ReplicaRead } from '../../../tikv-lite/index.ts';
import { type ResultCharset, resultCharsetOf } from '../../protocol/mysql/messages/result-charset.ts';
import type { SessionStateChange } from '../../protocol/mysql/session-port.ts';
import type { SessionKinds } from '../../schema/catalog/interned-settings.ts';
import type { ChangeNotes } from '../../statement/binlog-metadata.ts';
import { Diagnostics } from '../../statement/diagnostics.ts';
import { literalCollation } from '../../statement/literal-collation.ts';
import type { BindingStore } from '../plan-bindings/binding-store.ts';
import { type BindingSet, NO_BINDINGS } from '../plan-bindings/plan-binding.ts';
import type { PlanSettings, PlanSettingsPool } from '../plan-cache/plan-settings.ts';
import { versionIdOf } from '../variables/announced-version.ts';
import { parseSqlMode } from '../variables/sql-mode.ts';
import { timeZoneOf } from '../variables/time-zone.ts';
import { typedVariable, UNSET_USER_VARIABLE } from '../variables/typed-variable.ts';
import {
  findVariable,
  requireVariable,
  type VariableDefinition,
  variableText,
} from '../variables/variable-definition.ts';
import type { SessionVariables } from '../variables/variable-store.ts';
import { changeNotesOf } from './binlog-metadata.ts';
import { type ClientCharsets, clientCharsets } from './client-text.ts';
import { MAX_USER_VARIABLES } from './limits.ts';
import type { HistoricalRead } from './transaction-mode.ts';
import { LongVariables } from './user-variable-memory.ts';

/** The server-wide objects that a session's state uses. */
export interface PlanSharing {
  readonly settings: PlanSettingsPool;
  readonly bindings?: BindingStore | undefined;
  /** CLIENT_FOUND_ROWS. */
  readonly countFoundRows: boolean;
  /** The tracker that large user variables are charged to. */
  readonly memory?: MemoryTracker | undefined;
  /** The interned session settings of the binlog. */
  readonly kinds?: SessionKinds | undefined;
}

type ReplacedVariables = Map<string, TypedValue | undefined>;

export class SessionState {
  readonly variables: SessionVariables;
  readonly userVariables = new Map<string, TypedValue>();
  readonly #longVariables: LongVariables;
  /** User variables as they were before the running statement changed them. */
  #replacedVariables: ReplacedVariables = new Map();
  lastInsertId: number | bigint = 0;
  rowCount = 0;
  foundRows = 0;
  /** The result being sent holds the OUT parameters of a prepared CALL. */
  answersParameters = false;
  /** The diagnostics area of the current or last statement. */
  diagnostics = new Diagnostics();
  /** The values of @@warning_count and @@error_count, taken when the current statement began. */
  previousWarningCount = 0;
  previousErrorCount = 0;
  sqlMode: SqlMode;
  timeZone: TimeZone;
  collationConnection: Collation;
  /** The collation from SET NAMES or the handshake. `SET collation_connection` does not change it. */
  clientCollation: string | undefined;
  charsets: ClientCharsets = clientCharsets('utf8mb4', 'utf8mb4');
  /** Undefined if results are not converted. */
  resultCharset: ResultCharset | undefined;
  autocommit = true;
  /** The running statement has waited until the binary log holds everything committed before. */
  hasReadLog = false;
  /** The collation id from the handshake, until character_set_results is set. */
  resultCollationId: number | undefined;
  /** `tidb_snapshot`: queries read as of this timestamp, and nothing is written. */
  snapshot: HistoricalRead | undefined;
  /** `tidb_read_staleness`: queries outside a transaction read this many seconds in the past. It is 0 or negative. */
  readStalenessSeconds = 0;
  /** `sql_select_limit`: the maximum number of rows for a query without LIMIT. */
  selectLimit = Number.POSITIVE_INFINITY;
  /** `max_execution_time`. */
  maxExecutionMs = 0;
  /** `long_query_time`. */
  longQueryMs = Number.POSITIVE_INFINITY;
  /** `tidb_replica_read`, or undefined to read from leaders. */
  reads: ReadOptions | undefined;
  /** The binlog metadata that is attached to each change, or undefined if the binlog is disabled. */
  changeNotes: ChangeNotes | undefined;
  /** `binlog_rows_query_log_events`: the statement's text is logged too. */
  logsTexts = false;
  /** `last_plan_from_binding`: the last statement with a plan took its hints from a binding. */
  isLastPlanFromBinding = false;
  readonly systemZone: TimeZone;
  readonly #plans: PlanSharing;
  #database: string | null;
  #sqlModeText = '';
  #planSettings: PlanSettings | undefined;
  #bindings = NO_BINDINGS;
  /** The id of the global bindings when `#planSettings` was built. */
  #globalBindings = 0;
  #changes: SessionStateChange[] | undefined;

  constructor(variables: SessionVariables, database: string | null, systemZone: TimeZone, plans: PlanSharing) {
    this.variables = variables;
    this.#database = database;
    this.systemZone = systemZone;
    this.#plans = plans;
    this.#longVariables = new LongVariables(plans.memory);
    this.timeZone = systemZone;
    this.sqlMode = parseSqlMode('');
    this.collationConnection = defaultCollation;
    this.refresh();
  }

  /** Sets the character sets from the handshake's collation. */
  takeCollation(collation: Collation = this.collationConnection): void {
    for (const name of ['character_set_client', 'character_set_connection', 'character_set_results']) {
      this.variables.setByName(name, collation.charset);
    }
    this.variables.setByName('collation_connection', collation.name);
    this.clientCollation = collation.name;
    this.resultCollationId = collation.id;
  }

  /** Recomputes what is derived from variables. */
  refresh(): void {
    const text = this.variables.getByName('sql_mode') as string;
    if (text !== this.#sqlModeText || text === '') {
      this.#sqlModeText = text;
      this.sqlMode = parseSqlMode(text, versionIdOf(String(this.variables.getByName('version'))));
    }
    this.timeZone = timeZoneOf(this.variables.getByName('time_zone') as string, this.systemZone);
    this.collationConnection = literalCollation(this.variables.getByName('collation_connection') as string);
    this.charsets = clientCharsets(
      this.variables.getByName('character_set_client') as string,
      this.variables.getByName('character_set_connection') as string,
    );
    this.resultCharset = resultCharsetOf(this.variables.getByName('character_set_results'), this.resultCollationId);
    this.autocommit = this.variables.getByName('autocommit') === 1;
    this.readStalenessSeconds = Number(this.variables.getByName('tidb_read_staleness'));
    this.selectLimit = Number(this.variables.getByName('sql_select_limit'));
    this.maxExecutionMs = this.number('max_execution_time');
    this.longQueryMs = this.number('long_query_time') * 1000;
    this.reads = readOptions(this.variables.getByName('tidb_replica_read') as string);
    this.changeNotes = changeNotesOf(this.variables, this.#plans.kinds, this.clientCollation);
    this.logsTexts = this.variables.getByName('binlog_rows_query_log_events') === 1;
    if (this.variables.getByName('tidb_snapshot') === '') this.snapshot = undefined;
    this.#planSettings = undefined;
  }

  get minExaminedRows(): number {
    return this.number('min_examined_row_limit');
  }

  get database(): string | null {
    return this.#database;
  }

  /** The settings that affect this session's plans. They are part of the plan cache key. */
  get planSettings(): PlanSettings {
    const globalBindings = this.#plans.bindings?.global.id ?? 0;
    if (this.#planSettings !== undefined && globalBindings === this.#globalBindings) return this.#planSettings;
    const usesBindings = this.variables.getByName('tidb_use_plan_baselines') === 1;
    this.#globalBindings = globalBindings;
    this.#planSettings = this.#plans.settings.get({
      sessionBindings: usesBindings ? this.#bindings.id : 0,
      globalBindings: usesBindings ? globalBindings : 0,
      database: this.#database,
      countFoundRows: this.#plans.countFoundRows,
      sqlMode: this.sqlMode,
      collationConnection: this.collationConnection,
      variable: (name) => {
        const definition = requireVariable(name);
        return typedVariable(definition, this.variables.get(definition));
      },
    });
    return this.#planSettings;
  }

  /** Returns the settings for a statement that was prepared under `prepared`. */
  planSettingsFor(prepared: PlanSettings | undefined): PlanSettings {
    const current = this.planSettings;
    return prepared === undefined || prepared === current
      ? current
      : this.#plans.settings.forExecution(current, prepared);
  }

  /** The session's own plan bindings. */
  get bindings(): BindingSet {
    return this.#bindings;
  }

  useBindings(bindings: BindingSet): void {
    this.#bindings = bindings;
    this.#planSettings = undefined;
  }

  number(name: string): number {
    return Number(this.variables.getByName(name) ?? 0);
  }

  typed(definition: VariableDefinition, value: Datum): TypedValue {
    return typedVariable(definition, value);
  }

  userVariable(name: string): TypedValue {
    return this.userVariables.get(name.toLowerCase()) ?? UNSET_USER_VARIABLE;
  }

  setUserVariable(name: string, value: TypedValue): void {
    const key = name.toLowerCase();
    if (!this.userVariables.has(key) && this.userVariables.size >= MAX_USER_VARIABLES) throw sqlErrors.outOfResources();
    this.#longVariables.set(key, value);
    if (!this.#replacedVariables.has(key)) this.#replacedVariables.set(key, this.userVariables.get(key));
    this.userVariables.set(
      detachString(key),
      typeof value.value === 'string' ? { ...value, value: detachString(value.value) } : value,
    );
  }

  /** Starts a statement. Changes to user variables can be undone back to this point. */
  keepUserVariables(): void {
    if (this.#replacedVariables.size > 0) this.#replacedVariables.clear();
  }

  /** Undoes the statement's changes to user variables before a retry. */
  restoreUserVariables(): void {
    for (const [key, value] of this.#replacedVariables) {
      this.#longVariables.set(key, value);
      if (value === undefined) this.userVariables.delete(key);
      else this.userVariables.set(key, value);
    }
    this.#replacedVariables.clear();
  }

  /** Starts a nested statement. Pass the result to `leaveInner` when it ends. */
  enterInner(): ReplacedVariables {
    const outer = this.#replacedVariables;
    this.#replacedVariables = new Map();
    return outer;
  }

  /** Ends a nested statement, whose changes to variables become part of the outer statement's. */
  leaveInner(outer: ReplacedVariables): void {
    for (const [key, value] of this.#replacedVariables) if (!outer.has(key)) outer.set(key, value);
    this.#replacedVariables = outer;
  }

  /**
   * Starts recording changes to user variables and warnings. The returned function stops the recording, and returns a
   * function that replays the effects when the statement restarts.
   */
  record(): () => () => void {
    const outer = this.enterInner();
    const { diagnostics } = this;
    const said = new Diagnostics();
    this.diagnostics = said;
    return () => {
      const set = [...this.#replacedVariables.keys()].map((key) => [key, this.userVariable(key)] as const);
      this.leaveInner(outer);
      this.diagnostics = diagnostics;
      return () => {
        for (const [name, value] of set) this.setUserVariable(name, value);
        this.diagnostics.addAll(said, this.number('max_error_count'));
      };
    };
  }

  // ---- diagnostics ----------------------------------------------------------------------------------------------------

  /** Clears the previous statement's diagnostics, and keeps only their counts. */
  startDiagnostics(): void {
    this.hasReadLog = false;
    this.previousWarningCount = this.warningCount;
    this.previousErrorCount = this.errorCount;
    if (this.warningCount > 0) this.diagnostics = new Diagnostics();
  }

  variable(name: string): { readonly value: Datum } {
    return { value: this.variables.getByName(name) };
  }

  warn(warning: SqlWarning): void {
    if (warning.level === 'Note' && this.number('sql_notes') === 0) return;
    this.diagnostics.add(warning, this.number('max_error_count'));
  }

  get warnings(): readonly SqlWarning[] {
    return this.diagnostics.warnings;
  }

  get warningCount(): number {
    return this.diagnostics.warningCount;
  }

  get errorCount(): number {
    return this.diagnostics.errorCount;
  }

  warnError(error: SqlError): void {
    const { errno, message, sqlState } = error;
    const items = 'items' in error ? (error.items as SqlWarning['items']) : undefined;
    this.warn({ level: 'Error', errno, message, sqlState, items });
  }

  // ---- CLIENT_SESSION_TRACK -------------------------------------------------------------------------------------------

  /** Switches the database for a stored program, without notifying the client. */
  enterDatabase(name: string | null): void {
    this.#database = name;
    this.#planSettings = undefined;
  }

  useDatabase(name: string | null): void {
    this.#database = name;
    this.#planSettings = undefined;
    if (this.variables.getByName('session_track_schema') === 1) this.#note({ kind: 'schema', name: name ?? '' });
    this.noteState();
  }

  /** Reports that the session's state has changed, which connection pools need to know. */
  noteState(): void {
    if (this.variables.getByName('session_track_state_change') !== 1) return;
    if (this.#changes?.some(({ kind }) => kind === 'state') !== true) this.#note({ kind: 'state' });
  }

  noteVariable(name: string): void {
    // Setting the tracking variable itself does not count as a change.
    if (name !== 'session_track_state_change') this.noteState();
    const tracked = this.variables.getByName('session_track_system_variables') as string;
    const definition = findVariable(name);
    if (definition === undefined) return;
    if (tracked !== '*' && !tracked.split(',').some((word) => word.trim() === definition.name)) return;
    this.#note({
      kind: 'variable',
      name: definition.name,
      value: variableText(definition, this.variables.get(definition)),
    });
  }

  #note(change: SessionStateChange): void {
    this.#changes ??= [];
    this.#changes.push(change);
  }

  takeChanges(): readonly SessionStateChange[] | undefined {
    const changes = this.#changes;
    this.#changes = undefined;
    return changes;
  }

  forgetUserVariables(): void {
    this.userVariables.clear();
    this.#longVariables.clear();
  }

  /** COM_RESET_CONNECTION. */
  reset(): void {
    this.variables.reset();
    this.#bindings = NO_BINDINGS;
    this.isLastPlanFromBinding = false;
    this.forgetUserVariables();
    this.lastInsertId = 0;
    this.rowCount = 0;
    this.foundRows = 0;
    this.diagnostics = new Diagnostics();
    this.refresh();
  }
}

/** closest-adaptive is treated as closest-replicas, because the choice of replica ignores load. */
function readOptions(name: string): ReadOptions | undefined {
  if (name === 'leader') return undefined;
  return { replicaRead: name === 'closest-adaptive' ? 'closest-replicas' : (name as ReplicaRead) };
}
