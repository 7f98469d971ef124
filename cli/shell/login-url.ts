/** Reads the address, the account and the TLS options of a server from a `mysql://` URL. */

import { resolve } from 'node:path';
import { type LoginFlags, SSL_MODES } from './login-flags.ts';

/** The message never quotes the URL, which may contain a password. */
export class LoginUrlError extends Error {}

export interface LoginUrl {
  /** Has only the parts that the URL has. */
  readonly login: Partial<LoginFlags> & Pick<LoginFlags, 'host'>;
  /** The database in the URL's path, if any. */
  readonly database: string | undefined;
}

const FILE_PARAMETERS: ReadonlyMap<string, keyof LoginFlags> = new Map([
  ['ssl-ca', 'sslCa'],
  ['ssl-cert', 'sslCert'],
  ['ssl-key', 'sslKey'],
]);

function tlsOptions(parameters: URLSearchParams, subject: string): Partial<LoginFlags> {
  const entries = [...parameters].map(([name, value]) => {
    const key = FILE_PARAMETERS.get(name);
    if (key !== undefined) return [key, resolve(value)];
    if (name !== 'ssl-mode')
      throw new LoginUrlError(`${subject}'s URL takes only ssl-mode, ssl-ca, ssl-cert and ssl-key`);
    const mode = SSL_MODES.find((each) => each === value.toUpperCase());
    if (mode === undefined) throw new LoginUrlError(`ssl-mode must be one of ${SSL_MODES.join(', ')}`);
    return ['sslMode', mode];
  });
  return Object.fromEntries(entries);
}

/** `subject` names the server in messages, such as "the source". Throws LoginUrlError. */
export function parseLoginUrl(text: string, subject: string): LoginUrl {
  const malformed = new LoginUrlError(
    `${subject} must be mysql://USER@HOST:PORT, with special characters percent-encoded`,
  );
  try {
    const url = new URL(text);
    if (url.protocol !== 'mysql:' || url.hostname === '' || url.hash !== '') throw malformed;
    const login = {
      host: url.hostname.replace(/^\[(.*)\]$/, '$1'),
      ...(url.port !== '' && { port: Number(url.port) }),
      ...(url.username !== '' && { user: decodeURIComponent(url.username) }),
      ...(url.password !== '' && { password: decodeURIComponent(url.password) }),
      ...tlsOptions(url.searchParams, subject),
    };
    return { login, database: url.pathname.length > 1 ? decodeURIComponent(url.pathname.slice(1)) : undefined };
  } catch (error) {
    throw error instanceof LoginUrlError ? error : malformed;
  }
}
