/** The audit log. It has one JSON event per line, with the field names of MySQL Enterprise Audit. */

import type { Clock } from '../../../../base/index.ts';
import { MAX_AUDIT_TABLE_BYTES } from '../limits.ts';
import type { LogSink } from './log-file.ts';
import { type EndedStatement, type LoggedSession, userOf } from './logged-session.ts';

export interface AuditEvent {
  /** UTC: 2026-01-31 12:00:00 */
  readonly timestamp: string;
  /** Distinguishes events within one second. */
  readonly id: number;
  readonly class: 'audit' | 'connection' | 'general';
  readonly event: 'startup' | 'shutdown' | 'settings' | 'connect' | 'disconnect' | 'status';
  readonly connection_id?: number;
  readonly account?: { readonly user: string; readonly host: string };
  readonly login?: { readonly user: string; readonly os: string; readonly ip: string; readonly proxy: string };
  readonly connection_data?: {
    readonly connection_type: string;
    readonly status: number;
    readonly db: string;
    readonly connection_attributes?: Readonly<Record<string, string>>;
  };
  readonly general_data?: {
    readonly command: string;
    readonly sql_command: string;
    readonly query: string;
    readonly status: number;
    readonly db: string;
  };
  readonly settings_data?: Readonly<Record<string, string>>;
}

export interface AuditedConnection {
  readonly tls: boolean;
  /** 0, or the error with which the login was refused. */
  readonly errno: number;
  readonly attributes: ReadonlyMap<string, string>;
}

type SessionFields = Pick<AuditEvent, 'connection_id' | 'account' | 'login'>;

export class AuditLog {
  readonly #clock: Clock;
  readonly #file: LogSink;
  #lastEventTimestamp = '';
  #eventIdWithinSecond = 0;

  constructor(clock: Clock, file: LogSink) {
    this.#clock = clock;
    this.#file = file;
  }

  get droppedCount(): number {
    return this.#file.lost;
  }

  /** Logs the audit settings. `session` is the one that changed them, and is absent at startup. */
  settings(
    event: 'startup' | 'shutdown' | 'settings',
    data: Readonly<Record<string, string>>,
    session?: LoggedSession,
  ): void {
    this.#add({ class: 'audit', event, ...(session && sessionFields(session)), settings_data: data });
  }

  logConnect(session: LoggedSession, { tls, errno, attributes }: AuditedConnection): void {
    this.#add({
      class: 'connection',
      event: 'connect',
      ...sessionFields(session),
      connection_data: {
        connection_type: tls ? 'ssl' : 'tcp/ip',
        status: errno,
        db: session.database ?? '',
        ...(attributes.size === 0 ? {} : { connection_attributes: Object.fromEntries(attributes) }),
      },
    });
  }

  logDisconnect(session: LoggedSession): void {
    this.#add({ class: 'connection', event: 'disconnect', ...sessionFields(session) });
  }

  logStatementEnd(session: LoggedSession, { isPrepared, command, text, errno }: EndedStatement): void {
    this.#add({
      class: 'general',
      event: 'status',
      ...sessionFields(session),
      general_data: {
        command: isPrepared ? 'Execute' : 'Query',
        sql_command: command,
        query: text,
        status: errno,
        db: session.database ?? '',
      },
    });
  }

  #add(event: Omit<AuditEvent, 'timestamp' | 'id'>): void {
    const timestamp = new Date(this.#clock.nowMs()).toISOString().slice(0, 19).replace('T', ' ');
    this.#eventIdWithinSecond = timestamp === this.#lastEventTimestamp ? this.#eventIdWithinSecond + 1 : 0;
    this.#lastEventTimestamp = timestamp;
    this.#file.append(`${JSON.stringify({ timestamp, id: this.#eventIdWithinSecond, ...event })}\n`);
  }

  /** Returns the most recent events, oldest first. */
  events(): Promise<AuditEvent[]> {
    return this.#file.records(MAX_AUDIT_TABLE_BYTES);
  }
}

function sessionFields({ connectionId, account, user, host }: LoggedSession): SessionFields {
  return {
    connection_id: connectionId,
    account: { user: userOf(account), host: account.slice(account.lastIndexOf('@') + 1) },
    login: { user, os: '', ip: host === 'localhost' ? '' : host, proxy: '' },
  };
}
