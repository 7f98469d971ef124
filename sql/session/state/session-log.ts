/** Reports one session's statements to the general, slow and audit logs. */

import type { SqlError } from '../../../engine/index.ts';
import type { GeneralCommand } from '../monitoring/logs/general-log.ts';
import type { LoggedSession } from '../monitoring/logs/logged-session.ts';
import type { ServerLogs } from '../monitoring/logs/server-logs.ts';
import { type ExecutedStatement, loggedText, StatementEnd } from '../monitoring/logs/statement-end.ts';
import { OWN_CONNECTION } from '../monitoring/process-list.ts';
import { trimmedText } from './binlog-metadata.ts';
import type { SessionState } from './session-state.ts';

type LoggedProcess = Omit<LoggedSession, 'database'>;

export interface EndedCommand extends Pick<ExecutedStatement, 'isPrepared' | 'summary' | 'executedText'> {
  readonly text: Buffer;
  readonly tookMs: number;
  readonly error: SqlError | undefined;
}

export class SessionLog {
  readonly #process: LoggedProcess;
  readonly #state: SessionState;
  readonly #logs: ServerLogs;
  /** The current statement of a multi-statement text. */
  piece: Buffer | undefined;

  constructor(process: LoggedProcess, state: SessionState, logs: ServerLogs) {
    this.#process = process;
    this.#state = state;
    this.#logs = logs;
  }

  get names(): LoggedSession {
    const { connectionId, user, host, account } = this.#process;
    return { connectionId, user, host, account, database: this.#state.database };
  }

  heard(command: GeneralCommand, text: string): void {
    if (this.#process.connectionId === OWN_CONNECTION || this.#state.variables.getByName('sql_log_off') === 1) return;
    this.#logs.heard(this.names, command, loggedText(text, this.#state));
  }

  ended(
    { text, tookMs, error, ...run }: EndedCommand,
    { readsWholeTable, rowsExamined }: { readonly readsWholeTable: boolean; readonly rowsExamined: number },
  ): void {
    const { piece } = this;
    const state = this.#state;
    const sent = { ...run, summary: piece === undefined ? run.summary : undefined };
    const course = { tookMs, readsWholeTable, rowsExamined, errno: error?.errno ?? 0 };
    const end = new StatementEnd({ ...sent, sentText: () => trimmedText(piece ?? text) }, course, state);
    this.#logs.ended(this.names, state, end);
  }
}
