/** Reads the address of the source from its URL, and its password from the URL, a file or the environment. */

import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { type LoginFlags, SSL_MODES } from '../shell/login-flags.ts';
import { MigrationError } from './errors.ts';

const FILE_PARAMETERS: Readonly<Record<string, keyof LoginFlags>> = {
  'ssl-ca': 'sslCa',
  'ssl-cert': 'sslCert',
  'ssl-key': 'sslKey',
};

/** The text is not quoted in messages, because it may contain a password. */
const MALFORMED = 'the source must be mysql://USER@HOST:PORT, with special characters percent-encoded';

export interface SourceUrl {
  readonly login: LoginFlags;
  /** The database in the URL's path, if any. */
  readonly database: string | undefined;
}

function tlsOptions(parameters: URLSearchParams): Partial<LoginFlags> {
  const entries = [...parameters].map(([name, value]) => {
    const key = FILE_PARAMETERS[name];
    if (key !== undefined) return [key, resolve(value)];
    if (name !== 'ssl-mode')
      throw new MigrationError("the source's URL takes only ssl-mode, ssl-ca, ssl-cert and ssl-key");
    const mode = SSL_MODES.find((each) => each === value.toUpperCase());
    if (mode === undefined) throw new MigrationError(`ssl-mode must be one of ${SSL_MODES.join(', ')}`);
    return ['sslMode', mode];
  });
  return Object.fromEntries(entries);
}

export function parseSourceUrl(text: string): SourceUrl {
  try {
    const url = new URL(text);
    if (url.protocol !== 'mysql:' || url.hostname === '' || url.hash !== '') throw new MigrationError(MALFORMED);
    const login = {
      host: url.hostname.replace(/^\[(.*)\]$/, '$1'),
      port: url.port === '' ? 3306 : Number(url.port),
      user: url.username === '' ? 'root' : decodeURIComponent(url.username),
      ...(url.password !== '' && { password: decodeURIComponent(url.password) }),
      ...tlsOptions(url.searchParams),
    };
    return { login, database: url.pathname.length > 1 ? decodeURIComponent(url.pathname.slice(1)) : undefined };
  } catch (error) {
    throw error instanceof MigrationError ? error : new MigrationError(MALFORMED);
  }
}

/** The result always has a password, so that the target's password in MYSQL_PWD is never sent to the source. */
export function withPassword(login: LoginFlags, file: string | undefined): LoginFlags {
  if (file === undefined) return { ...login, password: login.password ?? process.env['MYSQL_SOURCE_PWD'] ?? '' };
  try {
    return { ...login, password: readFileSync(file, 'utf8').replace(/\r?\n$/, '') };
  } catch (error) {
    throw new MigrationError(`cannot read the source's password: ${(error as Error).message}`);
  }
}
