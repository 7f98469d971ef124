/**
 * What a session remembers between statements: its variables, the settings derived from them, current database, the
 * results LAST_INSERT_ID(), ROW_COUNT() and FOUND_ROWS() speak of, and the warnings of the last statement.
 *
 * Invariant: the derived settings (`sqlMode`, `timeZone`, `collationConnection`, `autocommit`) always match the
 * variables; `refresh` is called after every change.
 */

import type { Ts } from '../../base/index.ts';
import { detachString } from '../../base/index.ts';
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
} from '../../engine/index.ts';
import type { ReadOptions, ReplicaRead } from '../../tikv-lite/index.ts';
import type { SessionKinds } from '../catalog/interned-settings.ts';
import type { PlanSettings, PlanSettingsPool } from '../plan-cache/plan-settings.ts';
import type { SessionStateChange } from '../server/session-port.ts';
import type { ChangeNotes } from '../statement/binlog-metadata.ts';
import { Diagnostics } from '../statement/diagnostics.ts';
import { literalCollation } from '../statement/literal-collation.ts';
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
import { LongVariables } from './user-variable-memory.ts';

/** With whom the session shares its plans. */
export interface PlanSharing {
  readonly settings: PlanSettingsPool;
  /** CLIENT_FOUND_ROWS. */
  readonly countFoundRows: boolean;
  /** What long user variables are charged to. */
  readonly memory?: MemoryTracker | undefined;
  /** Those that the binlog knows. */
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
  /** The result on its way to the client has the OUT parameters of a prepared CALL. */
  answersParameters = false;
  /** Of the running or the last statement. */
  diagnostics = new Diagnostics();
  /** As they were when the running statement began: @@warning_count and @@error_count. */
  previousWarningCount = 0;
  previousErrorCount = 0;
  sqlMode: SqlMode;
  timeZone: TimeZone;
  collationConnection: Collation;
  /** What SET NAMES or the login named; `SET collation_connection` leaves it as it is. */
  clientCollation: string | undefined;
  charsets: ClientCharsets = clientCharsets('utf8mb4', 'utf8mb4');
  autocommit = true;
  /** The running statement has waited until the binary log holds everything committed before. */
  hasReadLog = false;
  /** As in the handshake, until character_set_results is set. */
  resultCollationId: number | undefined;
  /** `tidb_snapshot`: queries read as of this timestamp, and nothing is written. */
  snapshotTs: Ts | undefined;
  /** `tidb_read_staleness`: queries of their own read as of so many seconds ago; 0 or negative. */
  readStalenessSeconds = 0;
  /** `sql_select_limit`: rows of a query that has no LIMIT. */
  selectLimit = Number.POSITIVE_INFINITY;
  /** `long_query_time`. */
  longQueryMs = Number.POSITIVE_INFINITY;
  /** `tidb_replica_read`; undefined for the leaders. */
  reads: ReadOptions | undefined;
  /** What the binlog is told with each change; undefined where none is written. */
  changeNotes: ChangeNotes | undefined;
  /** `binlog_rows_query_log_events`: the statement's text, too. */
  logsTexts = false;
  readonly #systemZone: TimeZone;
  readonly #plans: PlanSharing;
  #database: string | null;
  #sqlModeText = '';
  #planSettings: PlanSettings | undefined;
  #changes: SessionStateChange[] | undefined;

  constructor(variables: SessionVariables, database: string | null, systemZone: TimeZone, plans: PlanSharing) {
    this.variables = variables;
    this.#database = database;
    this.#systemZone = systemZone;
    this.#plans = plans;
    this.#longVariables = new LongVariables(plans.memory);
    this.timeZone = systemZone;
    this.sqlMode = parseSqlMode('');
    this.collationConnection = defaultCollation;
    this.refresh();
  }

  /** Character sets as the handshake asks for them. */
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
      this.sqlMode = parseSqlMode(text);
    }
    this.timeZone = timeZoneOf(this.variables.getByName('time_zone') as string, this.#systemZone);
    this.collationConnection = literalCollation(this.variables.getByName('collation_connection') as string);
    this.charsets = clientCharsets(
      this.variables.getByName('character_set_client') as string,
      this.variables.getByName('character_set_connection') as string,
    );
    this.autocommit = this.variables.getByName('autocommit') === 1;
    this.readStalenessSeconds = Number(this.variables.getByName('tidb_read_staleness'));
    this.selectLimit = Number(this.variables.getByName('sql_select_limit'));
    this.longQueryMs = this.number('long_query_time') * 1000;
    this.reads = readOptions(this.variables.getByName('tidb_replica_read') as string);
    this.changeNotes = changeNotesOf(this.variables, this.#plans.kinds, this.clientCollation);
    this.logsTexts = this.variables.getByName('binlog_rows_query_log_events') === 1;
    if (this.variables.getByName('tidb_snapshot') === '') this.snapshotTs = undefined;
    this.#planSettings = undefined;
  }

  get minExaminedRows(): number {
    return this.number('min_examined_row_limit');
  }

  get database(): string | null {
    return this.#database;
  }

  /** What shapes the plans of this session's statements: the key of those that are kept. */
  get planSettings(): PlanSettings {
    this.#planSettings ??= this.#plans.settings.get({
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

  /** A statement begins: what it changes can be taken back from here on. */
  keepUserVariables(): void {
    if (this.#replacedVariables.size > 0) this.#replacedVariables.clear();
  }

  /** The statement runs again from its start. */
  restoreUserVariables(): void {
    for (const [key, value] of this.#replacedVariables) {
      this.#longVariables.set(key, value);
      if (value === undefined) this.userVariables.delete(key);
      else this.userVariables.set(key, value);
    }
    this.#replacedVariables.clear();
  }

  /** A statement begins inside the running one; answers what `leaveInner` wants when it is over. */
  enterInner(): ReplacedVariables {
    const outer = this.#replacedVariables;
    this.#replacedVariables = new Map();
    return outer;
  }

  /** What the inner statement did to variables the outer one has done. */
  leaveInner(outer: ReplacedVariables): void {
    for (const [key, value] of this.#replacedVariables) if (!outer.has(key)) outer.set(key, value);
    this.#replacedVariables = outer;
  }

  /**
   * From here on effects are written down; the function that is answered ends that, and answers one that has them again when
   * the statement runs from its start.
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

  /** A new statement: the diagnostics of the one before are gone, except for their counts. */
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

  /** For as long as a program of that database runs: no client hears of it. */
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

  /** Something is no longer as it was when the session began: what a pool of connections has to know. */
  noteState(): void {
    if (this.variables.getByName('session_track_state_change') !== 1) return;
    if (this.#changes?.some(({ kind }) => kind === 'state') !== true) this.#note({ kind: 'state' });
  }

  noteVariable(name: string): void {
    // Its own switch does not count.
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
    this.forgetUserVariables();
    this.lastInsertId = 0;
    this.rowCount = 0;
    this.foundRows = 0;
    this.diagnostics = new Diagnostics();
    this.refresh();
  }
}

/** Which replica is near does not depend on how busy it is: closest-adaptive is closest-replicas. */
function readOptions(name: string): ReadOptions | undefined {
  if (name === 'leader') return undefined;
  return { replicaRead: name === 'closest-adaptive' ? 'closest-replicas' : (name as ReplicaRead) };
}
