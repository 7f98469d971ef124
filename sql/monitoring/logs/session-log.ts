/** What one session tells the server's logs. */

import type { SqlError } from '../../../engine/index.ts';
import { trimmedText } from '../../session/binlog-metadata.ts';
import { OWN_CONNECTION } from '../../session/limits.ts';
import type { SessionState } from '../../session/session-state.ts';
import type { GeneralCommand } from './general-log.ts';
import type { LoggedSession } from './logged-session.ts';
import type { ServerLogs } from './server-logs.ts';
import { loggedText, type RunStatement, StatementEnd } from './statement-end.ts';

export interface TellingSession extends Omit<LoggedSession, 'database'> {
  readonly state: SessionState;
  readonly server: { readonly logs: ServerLogs };
  /** Monotonic milliseconds since which its command runs. */
  readonly sinceMs: number;
}

export interface EndedCommand extends Pick<RunStatement, 'isPrepared' | 'summary' | 'executedText'> {
  readonly text: Buffer;
  readonly endedMs: number;
  readonly error: SqlError | undefined;
}

export class SessionLog {
  readonly #session: TellingSession;
  /** The running one of several statements. */
  piece: Buffer | undefined;
  #pieceSinceMs = 0;

  constructor(session: TellingSession) {
    this.#session = session;
  }

  get names(): LoggedSession {
    const { connectionId, user, host, account, state } = this.#session;
    return { connectionId, user, host, account, database: state.database };
  }

  heard(command: GeneralCommand, text: string): void {
    const { connectionId, state, server } = this.#session;
    if (connectionId === OWN_CONNECTION || state.variables.getByName('sql_log_off') === 1) return;
    server.logs.heard(this.names, command, loggedText(text, state));
  }

  ended(
    { text, endedMs, error, ...run }: EndedCommand,
    { readsWholeTable, rowsExamined }: { readonly readsWholeTable: boolean; readonly rowsExamined: number },
  ): void {
    const { piece } = this;
    const { sinceMs, state, server } = this.#session;
    const sent = { ...run, summary: piece === undefined ? run.summary : undefined };
    const tookMs = endedMs - Math.max(sinceMs, this.#pieceSinceMs);
    const course = { tookMs, readsWholeTable, rowsExamined, errno: error?.errno ?? 0 };
    const end = new StatementEnd({ ...sent, sentText: () => trimmedText(piece ?? text) }, course, state);
    server.logs.ended(this.names, state, end);
    // Others may follow it.
    this.#pieceSinceMs = endedMs;
  }
}
