/** What the server's logs are told: by whom, and of which statement. */

/** The session, as far as logs name it. */
export interface LoggedSession {
  readonly connectionId: number;
  /** As the client named itself. */
  readonly user: string;
  readonly host: string;
  /** user@host pattern of its account. */
  readonly account: string;
  readonly database: string | null;
}

/** A statement that is over. */
export interface EndedStatement {
  readonly isPrepared: boolean;
  /** Without secrets. */
  readonly text: string;
  /** performance_schema's name for its kind, behind `statement/sql/`. */
  readonly command: string;
  /** Its text without values; null where that is not known. */
  readonly digest: string | null;
  readonly tookMs: number;
  readonly rowsSent: number;
  readonly rowsExamined: number;
  readonly rowsAffected: number;
  readonly lastInsertId: number | bigint;
  readonly readsWholeTable: boolean;
  /** 0 where it succeeded. */
  readonly errno: number;
}

/** The account's user without its host. */
export function userOf(account: string): string {
  const at = account.lastIndexOf('@');
  return at < 0 ? account : account.slice(0, at);
}

/** As MySQL's logs have it: `root[root] @ localhost []`. */
export function userHost({ account, user, host }: Pick<LoggedSession, 'account' | 'user' | 'host'>): string {
  return `${userOf(account)}[${user}] @ ${host === 'localhost' ? 'localhost []' : ` [${host}]`}`;
}

/** 2026-01-31T12:00:00.123456Z */
export function isoMicros(micros: number): string {
  const seconds = new Date(Math.floor(micros / 1000)).toISOString().slice(0, 19);
  return `${seconds}.${String(micros % 1_000_000).padStart(6, '0')}Z`;
}

/** What both logs begin with. mysqldumpslow passes over it if it has a path, a port and a socket. */
export function logHeader(version: string, port: number): string {
  return [
    `/shoal, Version: ${version} (Shoal). started with:`,
    `Tcp port: ${port}  Unix socket: -`,
    'Time                 Id Command    Argument',
    '',
  ].join('\n');
}
