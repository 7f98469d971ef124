/** Authenticates clients that send a cleartext password, such as over HTTP or gRPC. */

import { defined } from '../../../../base/index.ts';
import { SqlError } from '../../../../engine/index.ts';
import type { AccountCredentials } from '../../../schema/privilege/account-store.ts';
import type { AccountSource } from '../session-port.ts';
import { type ClientProcess, checkAdmission, checkLoginAllowed, checkTransport, isOtherUser } from './admission.ts';
import { storedPasswords } from './authenticator.ts';
import { checkPassword } from './caching-sha2-password.ts';
import { hashNativePassword } from './native-password.ts';
import { checkSha256Password } from './sha256-password.ts';

export interface PlainCredentials {
  readonly user: string;
  readonly password: string;
  /** The client's address, in the form used in account names. */
  readonly host: string;
  /** The password was sent over an encrypted connection. */
  readonly tls?: boolean;
}

export function isPasswordOf(plugin: AccountCredentials['plugin'], stored: Uint8Array, password: string): boolean {
  if (password === '' || stored.length === 0) return password === '' && stored.length === 0;
  if (plugin === 'caching_sha2_password') return checkPassword(stored, Buffer.from(password, 'utf8'));
  if (plugin === 'sha256_password') return checkSha256Password(stored, Buffer.from(password, 'utf8'));
  return Buffer.from(stored).toString('latin1').toUpperCase() === hashNativePassword(password);
}

/** The result of a successful password check. It lets `areCredentialsStillValid` avoid the expensive hash function. */
export interface VerifiedCredentials extends Omit<PlainCredentials, 'password'> {
  readonly account: AccountCredentials;
  /** The stored hash that the password matched. */
  readonly hash: Uint8Array;
}

/** Throws what `checkTransport` and `checkLoginAllowed` do. */
export async function checkPlainPassword(
  sessions: AccountSource,
  { user, password, host, tls = false }: PlainCredentials,
  { isOwner }: ClientProcess,
): Promise<VerifiedCredentials> {
  checkTransport(sessions, tls);
  const account = await sessions.findAccount(user, host);
  const hash = account && storedPasswords(account).find((stored) => isPasswordOf(account.plugin, stored, password));
  checkLoginAllowed(account, { user, host, tls, isOwner, accepted: hash !== undefined, usedPassword: password !== '' });
  return {
    user,
    host,
    tls,
    account: defined(account, 'an admitted account exists'),
    hash: defined(hash, 'its password matched'),
  };
}

/**
 * Whether these credentials rest on an operating system user that the client does not have. It must then neither use
 * their login nor end it.
 */
export function belongToOtherUser({ account, hash }: VerifiedCredentials, { isOwner }: ClientProcess): boolean {
  return isOtherUser(account, { usedPassword: hash.length > 0, isOwner });
}

/** Whether the same password would still get the client in, as the same account with the same global privileges. */
export async function areCredentialsStillValid(
  sessions: AccountSource,
  { user, host, tls = false, account: before, hash }: VerifiedCredentials,
  { isOwner }: ClientProcess,
): Promise<boolean> {
  const account = await sessions.findAccount(user, host);
  if (account?.user !== before.user || account.hostPattern !== before.hostPattern) return false;
  if (account.globalGrants !== before.globalGrants || account.isBlocked?.() === true) return false;
  if (!storedPasswords(account).some((stored) => stored === hash || Buffer.compare(stored, hash) === 0)) return false;
  try {
    checkTransport(sessions, tls);
    checkAdmission(account, { user, host, tls, isOwner, accepted: true, usedPassword: hash.length > 0 });
    return true;
  } catch (error) {
    if (error instanceof SqlError) return false;
    throw error;
  }
}
