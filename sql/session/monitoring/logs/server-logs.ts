/**
 * Manages a server's general, slow and audit logs according to its system variables. While all are disabled, a
 * statement only checks a flag of this class.
 */

import { isAbsolute, resolve, sep } from 'node:path';
import { type Disk, type Env, MemoryDisk } from '../../../../base/index.ts';
import type { GlobalVariables } from '../../variables/variable-store.ts';
import { MAX_LOG_FILE_BYTES, MAX_LOG_TABLE_BYTES } from '../limits.ts';
import type { ServerStatus } from '../server-status.ts';
import { AUDIT_SETTINGS, AuditFilter, type AuditSettings } from './audit-filter.ts';
import { type AuditedConnection, AuditLog } from './audit-log.ts';
import { type GeneralCommand, GeneralLog } from './general-log.ts';
import { LogFile, type LogFileOptions, type LogSink } from './log-file.ts';
import { type LoggedSession, logHeader } from './logged-session.ts';
import { SlowLog } from './slow-log.ts';
import type { StatementEnd } from './statement-end.ts';

/** Administrative statements, which the slow log omits unless log_slow_admin_statements is on. */
const ADMIN_COMMANDS = ['alter_table', 'analyze', 'check', 'create_index', 'drop_index', 'optimize', 'repair'];

export interface ServerLogsOptions {
  /** Present if another thread writes the files. */
  readonly sharedFile?: ((number: number) => LogSink) | undefined;
  readonly env: Env;
  readonly globals: GlobalVariables;
  readonly status: ServerStatus;
  readonly version: string;
  /** The data directory, with a trailing slash. If undefined, the logs are kept in memory. */
  readonly directory: string | undefined;
}

/** Returns the default values of the log file variables for `datadir`. */
export function defaultLogFiles(datadir: string | undefined): [string, string][] {
  const directory = `${datadir ?? ''}log/`;
  return [
    ['general_log_file', `${directory}general.log`],
    ['slow_query_log_file', `${directory}slow.log`],
    ['audit_log_file', `${directory}audit.log`],
  ];
}

/** The session's thresholds for the slow log. */
export interface SlowLogThresholds {
  readonly longQueryMs: number;
  readonly minExaminedRows: number;
}

export class ServerLogs {
  /** True if some log needs to be notified when a statement ends. */
  watchesEnds = false;
  /** True if the general log is on, and so needs every incoming command. */
  logsCommands = false;
  readonly slow: SlowLog;
  readonly general: GeneralLog;
  readonly audit: AuditLog;
  /** By the number that `ServerLogsOptions.sharedFile` gets. */
  readonly files: LogSink[] = [];
  readonly #globals: GlobalVariables;
  readonly #status: ServerStatus;
  readonly #directory: string | undefined;
  readonly #ownsFiles: boolean;
  #auditFilter: AuditFilter;
  #serializedAuditSettings = '';
  #targets = { file: false, table: false };
  #isSlowLogOn = false;

  constructor({ env, globals, status, version, directory, sharedFile }: ServerLogsOptions) {
    this.#globals = globals;
    this.#ownsFiles = sharedFile === undefined;
    this.#status = status;
    this.#directory = directory;
    const disk: Disk = directory === undefined ? new MemoryDisk() : env.disk;
    const header = logHeader(version, globals.number('port'));
    const open = (options: LogFileOptions): LogSink => {
      this.files.push(sharedFile?.(this.files.length) ?? new LogFile(disk, options));
      return this.files.at(-1)!;
    };
    const textFile = (variable: string): LogSink =>
      open({
        path: () => this.#resolvePath(globals.text(variable)),
        maxBytes: () => MAX_LOG_FILE_BYTES,
        formerFiles: () => 1,
        header,
      });
    const records = (name: string): LogSink =>
      open({
        path: () => `${directory ?? ''}log/${name}`,
        maxBytes: () => MAX_LOG_TABLE_BYTES / 2,
        formerFiles: () => 1,
      });
    const auditFile = open({
      path: () => this.#resolvePath(globals.text('audit_log_file')),
      maxBytes: () => globals.number('audit_log_rotate_on_size') || Number.POSITIVE_INFINITY,
      formerFiles: () => globals.number('audit_log_rotations'),
    });
    const files = [textFile('slow_query_log_file'), textFile('general_log_file'), auditFile] as const;
    const tables = [records('slow-log.jsonl'), records('general-log.jsonl')] as const;
    this.slow = new SlowLog(env.clock, files[0], tables[0]);
    this.general = new GeneralLog(env.clock, files[1], tables[1]);
    this.audit = new AuditLog(env.clock, auditFile);
    this.#auditFilter = new AuditFilter(this.#auditSettings());
    this.settingsChanged();
  }

  /** As in MySQL, a relative path is resolved against the data directory. */
  #resolvePath(path: string): string {
    const directory = this.#directory ?? '';
    return isAbsolute(path) || path.startsWith(directory) ? path : directory + path;
  }

  /** Returns whether SQL may direct a log to this path. It must be in the log directory or under secure_file_priv. */
  mayWriteTo(path: string): boolean {
    if (path === '' || /\.(cnf|ini)$/i.test(path) || path.includes('\0')) return false;
    const full = resolve(this.#resolvePath(path));
    return [`${this.#directory ?? ''}log/`, this.#globals.text('secure_file_priv')]
      .filter((folder) => folder !== '')
      .some((folder) => full.startsWith(`${resolve(folder)}${sep}`));
  }

  /** Must be called after every change of a global variable. `session` is the one that made the change. */
  settingsChanged(session?: LoggedSession): void {
    const globals = this.#globals;
    const outputs = globals.text('log_output').toUpperCase().split(',');
    const isOn = !outputs.includes('NONE');
    this.#targets = { file: isOn && outputs.includes('FILE'), table: isOn && outputs.includes('TABLE') };
    this.#isSlowLogOn = isOn && globals.number('slow_query_log') === 1;
    this.logsCommands = isOn && globals.number('general_log') === 1;
    this.#auditSettingsChanged(session);
    this.watchesEnds = this.#isSlowLogOn || this.#auditFilter.hasStatements;
  }

  #auditSettings(): AuditSettings {
    const entries = AUDIT_SETTINGS.map((name) => [name, this.#globals.text(name)]);
    return Object.fromEntries(entries) as AuditSettings;
  }

  /** Logs changes of the audit settings. Disabling the log is recorded as its last event. */
  #auditSettingsChanged(session: LoggedSession | undefined): void {
    const settings = this.#auditSettings();
    const text = JSON.stringify(settings);
    if (text === this.#serializedAuditSettings) return;
    const wasOn = this.#serializedAuditSettings !== '' && this.#isAudited();
    this.#serializedAuditSettings = text;
    this.#auditFilter = new AuditFilter(settings);
    if ((!wasOn && !this.#isAudited()) || (session === undefined && !this.#ownsFiles)) return;
    const event = !this.#isAudited() ? 'shutdown' : wasOn ? 'settings' : 'startup';
    this.audit.settings(event, settings, session);
  }

  #isAudited(): boolean {
    return this.#auditFilter.hasLogins || this.#auditFilter.hasStatements;
  }

  // ---- events ----

  logConnect(session: LoggedSession, connection: AuditedConnection): void {
    if (this.logsCommands) {
      const place = `on ${session.database ?? ''} using ${connection.tls ? 'SSL/TLS' : 'TCP/IP'}`;
      this.logCommand(session, 'Connect', `${session.user}@${session.host} ${place}`);
    }
    if (this.#auditFilter.hasLogins && this.#auditFilter.auditsAccount(session.account)) {
      this.audit.logConnect(session, connection);
    }
  }

  logRefusedLogin(session: LoggedSession, connection: AuditedConnection, message: string): void {
    this.#status.counters.add('Aborted_connects');
    if (this.logsCommands) this.logCommand(session, 'Connect', message);
    if (this.#auditFilter.hasLogins) this.audit.logConnect(session, connection);
  }

  logDisconnect(session: LoggedSession): void {
    if (this.logsCommands) this.logCommand(session, 'Quit', '');
    if (this.#auditFilter.hasLogins && this.#auditFilter.auditsAccount(session.account))
      this.audit.logDisconnect(session);
  }

  logCommand(session: LoggedSession, command: GeneralCommand, text: string): void {
    this.general.add(session, command, text, this.#targets);
  }

  logStatementEnd(session: LoggedSession, limits: SlowLogThresholds, statement: StatementEnd): void {
    const isSlow = statement.course.tookMs > limits.longQueryMs;
    const isAudited =
      this.#auditFilter.hasStatements &&
      this.#auditFilter.auditsCommand(statement.command, statement.isGlobal) &&
      this.#auditFilter.auditsAccount(session.account);
    const isLogged = this.#isSlowLogOn && this.#qualifiesForSlowLog(isSlow, limits, statement);
    if (!isAudited && !isLogged) return;
    const described = statement.describe();
    if (isLogged) this.slow.add(session, described, this.#targets);
    if (isAudited) this.audit.logStatementEnd(session, described);
  }

  #qualifiesForSlowLog(isSlow: boolean, { minExaminedRows }: SlowLogThresholds, statement: StatementEnd): boolean {
    const globals = this.#globals;
    const { course } = statement;
    const isByScan = course.readsWholeTable && globals.number('log_queries_not_using_indexes') === 1;
    if ((!isSlow && !isByScan) || course.rowsExamined < minExaminedRows) return false;
    if (ADMIN_COMMANDS.includes(statement.command) && globals.number('log_slow_admin_statements') === 0) return false;
    return isSlow || this.slow.passesThrottle(globals.number('log_throttle_queries_not_using_indexes'));
  }

  /** FLUSH LOGS. */
  async reopen(): Promise<void> {
    for (const file of this.files) await file.reopen();
  }

  async close(): Promise<void> {
    if (this.#isAudited()) this.audit.settings('shutdown', {});
    await this.reopen();
  }
}
