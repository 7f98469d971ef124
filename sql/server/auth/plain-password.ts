/** Lets somebody in whose password arrives as it is, over HTTP or gRPC for instance, with what their account may do. */

import type { AccountCredentials } from '../../privilege/account-store.ts';
import type { ConnectionControl, SessionFactory, SqlSession } from '../session-port.ts';
import { admit } from './admission.ts';
import { storedPasswords } from './authenticator.ts';
import { checkPassword } from './caching-sha2-password.ts';
import { hashNativePassword } from './native-password.ts';
import { checkSha256Password } from './sha256-password.ts';

export interface PlainCredentials {
  readonly user: string;
  readonly password: string;
  /** The client's address, as accounts name it. */
  readonly host: string;
  /** Nobody else could read the password on its way. */
  readonly tls?: boolean;
}

export function isPasswordOf(plugin: AccountCredentials['plugin'], stored: Uint8Array, password: string): boolean {
  if (password === '' || stored.length === 0) return password === '' && stored.length === 0;
  if (plugin === 'caching_sha2_password') return checkPassword(stored, Buffer.from(password, 'utf8'));
  if (plugin === 'sha256_password') return checkSha256Password(stored, Buffer.from(password, 'utf8'));
  return Buffer.from(stored).toString('latin1').toUpperCase() === hashNativePassword(password);
}

/** Throws what `admit` does. */
export async function checkPlainPassword(
  sessions: SessionFactory,
  { user, password, host, tls = false }: PlainCredentials,
): Promise<void> {
  const account = await sessions.findAccount(user, host);
  const accepted =
    account !== undefined && storedPasswords(account).some((stored) => isPasswordOf(account.plugin, stored, password));
  admit(account, { user, host, tls, accepted, usedPassword: password !== '' });
}

/** Throws what `checkPlainPassword` does. The caller closes the session. */
export async function openWithPassword(
  sessions: SessionFactory,
  credentials: PlainCredentials,
  control: ConnectionControl,
): Promise<SqlSession> {
  await checkPlainPassword(sessions, credentials);
  const { user, host } = credentials;
  const identity = {
    user,
    host,
    connectionId: 0,
    database: undefined,
    collationId: 255,
    attributes: new Map<string, string>(),
    tls: false,
    capabilities: 0,
  };
  return sessions.open(identity, control);
}
