/** The session and statement fields that the general, slow and audit logs record. */

/** The session fields that appear in logs. */
export interface LoggedSession {
  readonly connectionId: number;
  /** The user name that the client sent. */
  readonly user: string;
  readonly host: string;
  /** The matched account, as user@host. */
  readonly account: string;
  readonly database: string | null;
}

/** A finished statement. */
export interface EndedStatement {
  readonly isPrepared: boolean;
  /** The SQL text, with secrets removed. */
  readonly text: string;
  /** The performance_schema event name, without the prefix `statement/sql/`. */
  readonly command: string;
  /** The digest text, or null if it is unknown. */
  readonly digest: string | null;
  /** The flags of sql_mode that affect parsing. It is absent in the records of earlier versions. */
  readonly sqlMode?: string;
  readonly tookMs: number;
  /** The time spent waiting for locks. It is absent in the records of earlier versions. */
  readonly lockMs?: number;
  readonly rowsSent: number;
  readonly rowsExamined: number;
  readonly rowsAffected: number;
  readonly lastInsertId: number | bigint;
  readonly readsWholeTable: boolean;
  /** 0 on success. */
  readonly errno: number;
}

/** Returns the user part of an account. */
export function userOf(account: string): string {
  const at = account.lastIndexOf('@');
  return at < 0 ? account : account.slice(0, at);
}

/** Formats the user and host as MySQL's logs do: `root[root] @ localhost []`. */
export function userHost({ account, user, host }: Pick<LoggedSession, 'account' | 'user' | 'host'>): string {
  return `${userOf(account)}[${user}] @ ${host === 'localhost' ? 'localhost []' : ` [${host}]`}`;
}

/** Formats a time like 2026-01-31T12:00:00.123456Z. */
export function isoMicros(micros: number): string {
  const seconds = new Date(Math.floor(micros / 1000)).toISOString().slice(0, 19);
  return `${seconds}.${String(micros % 1_000_000).padStart(6, '0')}Z`;
}

/**
 * Returns the header of the general and slow logs. mysqldumpslow skips it only if it has a path, a port and a socket.
 */
export function logHeader(version: string, port: number): string {
  return [
    `/shoal, Version: ${version} (Shoal). started with:`,
    `Tcp port: ${port}  Unix socket: -`,
    'Time                 Id Command    Argument',
    '',
  ].join('\n');
}
