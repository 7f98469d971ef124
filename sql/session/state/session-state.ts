/**
 * The state that a session keeps between statements: its variables and the settings derived from them, the current
 * database, the values of LAST_INSERT_ID(), ROW_COUNT() and FOUND_ROWS(), and the last statement's warnings.
 *
 * Invariant: the derived settings (`sqlMode`, `timeZone`, `collationConnection`, `autocommit`) always match the
 * variables, because `refresh` is called after every change.
 */

import {
  type Collation,
  type Datum,
  defaultCollation,
  type MemoryTracker,
  type SqlError,
  type SqlMode,
  type SqlWarning,
  type TimeZone,
} from '../../../engine/index.ts';
import type { ReadOptions, ReplicaRead } from '../../../tikv-lite/index.ts';
import { type ResultCharset, resultCharsetOf } from '../../protocol/mysql/messages/result-charset.ts';
import type { SettingsInterner } from '../../schema/catalog/interned-settings.ts';
import type { ChangeMetadata } from '../../statement/binlog-metadata.ts';
import { Diagnostics } from '../../statement/diagnostics.ts';
import { literalCollation } from '../../statement/literal-collation.ts';
import { NO_BINDINGS } from '../plan-bindings/plan-binding.ts';
import { versionIdOf } from '../variables/announced-version.ts';
import { parseSqlMode } from '../variables/sql-mode.ts';
import { timeZoneOf } from '../variables/time-zone.ts';
import type { SessionVariables } from '../variables/variable-store.ts';
import { changeMetadataOf } from './binlog-metadata.ts';
import { type ClientCharsets, clientCharsets } from './client-text.ts';
import { SessionPlanning, type SharedPlanningContext } from './session-planning.ts';
import { SessionTracker } from './session-tracker.ts';
import type { HistoricalRead } from './transaction-mode.ts';
import { UserVariables } from './user-variables.ts';

/** The server-wide objects that a session's state uses. */
interface SharedState extends SharedPlanningContext {
  /** The tracker that large user variables are charged to. */
  readonly memory?: MemoryTracker | undefined;
  /** The interned session settings of the binlog. */
  readonly kinds?: SettingsInterner | undefined;
}

export class SessionState {
  readonly variables: SessionVariables;
  readonly userVariables: UserVariables;
  readonly tracker: SessionTracker;
  readonly planning: SessionPlanning;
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
  /** `tidb_replica_read` and `shoal_local_reads`. */
  reads: ReadOptions | undefined;
  /** `binlog_rows_query_log_events`: the statement's text is logged too. */
  logsTexts = false;
  /** SET has given `collation_database` a value, which replaces that of the default database until the next USE. */
  overridesDatabaseCollation = false;
  readonly systemZone: TimeZone;
  readonly #shared: SharedState;
  #database: string | null;
  #sqlModeText: string | undefined;
  /** Null until the first change after a `refresh`. Most sessions only read. */
  #changeNotes: ChangeMetadata | undefined | null = null;

  constructor(variables: SessionVariables, database: string | null, systemZone: TimeZone, shared: SharedState) {
    this.variables = variables;
    this.#database = database;
    this.systemZone = systemZone;
    this.#shared = shared;
    this.userVariables = new UserVariables(shared.memory);
    this.tracker = new SessionTracker(variables);
    this.planning = new SessionPlanning(this, shared);
    this.timeZone = systemZone;
    this.sqlMode = parseSqlMode('');
    this.collationConnection = defaultCollation;
    this.refresh();
  }

  /** Sets the character sets from the handshake's collation. */
  applyHandshakeCollation(collation: Collation = this.collationConnection): void {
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
    if (text !== this.#sqlModeText) {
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
    this.maxExecutionMs = this.numericVariable('max_execution_time');
    this.longQueryMs = this.numericVariable('long_query_time') * 1000;
    this.reads = readOptions(
      this.variables.getByName('tidb_replica_read') as string,
      this.variables.getByName('shoal_local_reads') === 1,
    );
    this.#changeNotes = null;
    this.logsTexts = this.variables.getByName('binlog_rows_query_log_events') === 1;
    if (this.variables.getByName('tidb_snapshot') === '') this.snapshot = undefined;
    this.planning.invalidate();
  }

  /** The binlog metadata that is attached to each change, or undefined if the binlog is disabled. */
  get changeNotes(): ChangeMetadata | undefined {
    if (this.#changeNotes === null)
      this.#changeNotes = changeMetadataOf(this.variables, this.#shared.kinds, this.clientCollation);
    return this.#changeNotes;
  }

  get minExaminedRows(): number {
    return this.numericVariable('min_examined_row_limit');
  }

  get database(): string | null {
    return this.#database;
  }

  numericVariable(name: string): number {
    return Number(this.variables.getByName(name) ?? 0);
  }

  /**
   * Starts recording changes to user variables and warnings. The returned function stops the recording, and returns a
   * function that replays the effects when the statement restarts.
   */
  recordSideEffects(): () => () => void {
    const outer = this.userVariables.enterNestedStatement();
    const { diagnostics } = this;
    const recorded = new Diagnostics();
    this.diagnostics = recorded;
    return () => {
      const set = this.userVariables.changes();
      this.userVariables.leaveNestedStatement(outer);
      this.diagnostics = diagnostics;
      return () => {
        for (const [name, value] of set) this.userVariables.set(name, value);
        this.diagnostics.addAll(recorded, this.numericVariable('max_error_count'));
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
    if (warning.level === 'Note' && this.numericVariable('sql_notes') === 0) return;
    this.diagnostics.add(warning, this.numericVariable('max_error_count'));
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

  // ---- default database -----------------------------------------------------------------------------------------------

  /** Switches the database for a stored program, without notifying the client. */
  enterDatabase(name: string | null): void {
    this.#database = name;
    this.planning.invalidate();
  }

  useDatabase(name: string | null): void {
    this.enterDatabase(name);
    this.overridesDatabaseCollation = false;
    this.tracker.noteDatabase(name);
  }

  /** COM_RESET_CONNECTION. */
  reset(): void {
    this.variables.reset();
    this.overridesDatabaseCollation = false;
    this.planning.useBindings(NO_BINDINGS);
    this.planning.isLastPlanFromBinding = false;
    this.planning.isLastPlanFromCache = false;
    this.userVariables.clear();
    this.lastInsertId = 0;
    this.rowCount = 0;
    this.foundRows = 0;
    this.diagnostics = new Diagnostics();
    this.refresh();
  }
}

/** closest-adaptive is treated as closest-replicas, because the choice of replica ignores load. */
function readOptions(name: string, prefersLocal: boolean): ReadOptions {
  if (name === 'leader') return { prefersLocal };
  return { replicaRead: name === 'closest-adaptive' ? 'closest-replicas' : (name as ReplicaRead) };
}
