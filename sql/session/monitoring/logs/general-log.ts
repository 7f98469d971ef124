/** The general query log, written as text in MySQL's format and as records for `mysql.general_log`. */

import type { Clock } from '../../../../base/index.ts';
import { MAX_LOG_TABLE_BYTES } from '../limits.ts';
import type { LogSink } from './log-file.ts';
import { isoMicros, type LoggedSession } from './logged-session.ts';

export type GeneralCommand = 'Connect' | 'Quit' | 'Init DB' | 'Query' | 'Prepare' | 'Execute';

export interface GeneralEntry extends Pick<LoggedSession, 'connectionId' | 'account' | 'user' | 'host'> {
  /** Microseconds since 1970. */
  readonly at: number;
  readonly command: GeneralCommand;
  readonly text: string;
}

export class GeneralLog {
  readonly #clock: Clock;
  readonly #textLogFile: LogSink;
  readonly #tableLogFile: LogSink;

  constructor(clock: Clock, text: LogSink, records: LogSink) {
    this.#clock = clock;
    this.#textLogFile = text;
    this.#tableLogFile = records;
  }

  add(
    { connectionId, account, user, host }: Omit<LoggedSession, 'database'>,
    command: GeneralCommand,
    text: string,
    targets: { readonly file: boolean; readonly table: boolean },
  ): void {
    const entry: GeneralEntry = { connectionId, account, user, host, at: this.#clock.nowMicros(), command, text };
    if (targets.table) this.#tableLogFile.append(`${JSON.stringify(entry)}\n`);
    if (targets.file) {
      this.#textLogFile.append(`${isoMicros(entry.at)}\t${String(connectionId).padStart(5)} ${command}\t${text}\n`);
    }
  }

  /** Returns the entries, oldest first. */
  entries(): Promise<GeneralEntry[]> {
    return this.#tableLogFile.records(MAX_LOG_TABLE_BYTES);
  }

  clearTable(): Promise<void> {
    return this.#tableLogFile.clear();
  }
}
