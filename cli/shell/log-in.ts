/** Opens the connection of the shell, with TLS as the mysql client negotiates it. */

import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { type Connection, type ConnectionOptions, createConnection, type SslOptions } from 'mysql2/promise';
import { realEnv, reportIfBug } from '../../base/index.ts';
import { isLoopback } from '../certificates/exposure.ts';
import { readRootPassword } from '../root-password.ts';
import type { LoginFlags, SslMode } from './login-flags.ts';

const BINARY_COLLATION = 63;
const ER_ACCESS_DENIED_ERROR = 1045;
const OWNER_HINT =
  "Give root's password with -p. While it has none, run this as the operating system user who started the server, " +
  'and on macOS or Windows name the directory of the server with --data-dir.';

export interface LoginOptions {
  /** An UPDATE reports the rows that it changed instead of those that it found. */
  readonly countsChangedRows?: boolean;
  /** A password to try if root is refused without one. */
  readonly likelyRootPassword?: string | undefined;
}

/**
 * The connection takes statements as binary strings, with one character for each byte, and returns values as Buffers. Rejects with an
 * error whose message is meant for the user.
 */
export async function logIn(
  flags: LoginFlags,
  database: string | undefined,
  options: LoginOptions = {},
): Promise<Connection> {
  const attempt = (login: LoginFlags): Promise<Connection> => logInOnce(login, database, options);
  const isLocal = flags.socket !== undefined || isLoopback(flags.host);
  const hasPassword = (flags.password ?? process.env['MYSQL_PWD']) !== undefined;
  if (flags.user !== 'root' || hasPassword || !isLocal) return attempt(flags);
  // The generated password is sent only to a server that needs one.
  return attempt(flags).catch(async (error: Error) => {
    if (!isAccessDenied(error)) throw error;
    const { dataDir } = flags;
    const generated = dataDir && (await readRootPassword(realEnv, dataDir).catch(reportIfBug));
    for (const password of [generated, options.likelyRootPassword]) {
      if (!password) continue;
      const connection = await attempt({ ...flags, password }).catch((again: Error) => {
        if (!isAccessDenied(again)) throw again;
      });
      if (connection !== undefined) return connection;
    }
    throw Object.assign(error, { message: `${error.message}\n${OWNER_HINT}` });
  });
}

function isAccessDenied(error: Error): boolean {
  return (error as { readonly errno?: number }).errno === ER_ACCESS_DENIED_ERROR;
}

async function logInOnce(
  flags: LoginFlags,
  database: string | undefined,
  { countsChangedRows = false }: LoginOptions,
): Promise<Connection> {
  const mode = flags.sslMode ?? (flags.sslCa === undefined ? 'PREFERRED' : 'VERIFY_CA');
  const session = { ...(database !== undefined && { database }), flags: countsChangedRows ? ['-FOUND_ROWS'] : [] };
  const connection = await open(flags, session, sslOptionsOf(flags, mode)).catch((error: unknown) => {
    const hasNoTls = (error as { readonly code?: string }).code === 'HANDSHAKE_NO_SSL_SUPPORT';
    if (mode === 'PREFERRED' && hasNoTls) return open(flags, session, undefined);
    throw error;
  });
  // This changes only how mysql2 encodes statements. For the server the session stays utf8mb4. mysql2 would assign the
  // property after SET NAMES, and then encode each byte again.
  Object.defineProperty(connection.config, 'charsetNumber', { get: () => BINARY_COLLATION, set: () => {} });
  return connection;
}

function sslOptionsOf({ sslCa, sslCert, sslKey }: LoginFlags, mode: SslMode): SslOptions | undefined {
  const isVerified = mode === 'VERIFY_CA' || mode === 'VERIFY_IDENTITY';
  if (isVerified && sslCa === undefined) throw new Error(`--ssl-mode=${mode} needs --ssl-ca`);
  if (!isVerified && sslCa !== undefined)
    process.stderr.write(`shoal: warning: with --ssl-mode=${mode} the server's certificate is not verified\n`);
  if (mode === 'DISABLED') return undefined;
  if (sslKey !== undefined && sslCert === undefined) throw new Error('--ssl-key needs --ssl-cert');
  return {
    rejectUnauthorized: isVerified,
    verifyIdentity: mode === 'VERIFY_IDENTITY',
    ...(sslCa !== undefined && { ca: readFileSync(sslCa) }),
    // One file may hold both.
    ...(sslCert !== undefined && { cert: readFileSync(sslCert), key: readFileSync(sslKey ?? sslCert) }),
  };
}

async function open(flags: LoginFlags, session: ConnectionOptions, ssl: SslOptions | undefined): Promise<Connection> {
  const { host, port, socket, user, password = process.env['MYSQL_PWD'] } = flags;
  // For an IP address mysql2 passes no name to TLS. Node then checks the certificate against `_host`, or else against 'localhost'.
  const stream: Socket = Object.assign(
    connect(socket === undefined ? { host, port, noDelay: true, keepAlive: true } : { path: socket }),
    { _host: host },
  );
  try {
    return await createConnection({
      ...{ host, port, user, stream, rowsAsArray: true, multipleStatements: false },
      ...(password !== undefined && { password }),
      connectAttributes: { program_name: 'shoal' },
      ...session,
      ...(ssl !== undefined && { ssl }),
      typeCast: (field) => field.buffer(),
    });
  } catch (error) {
    stream.destroy();
    throw error;
  }
}

/** The connection takes statements as binary strings. */
export function encodeStatement(sql: string | Uint8Array): string {
  return Buffer.from(sql).toString('latin1');
}
