/**
 * The login checks other than the password, for every authentication method: the operating system user of a root
 * without a password, account locks, TLS requirements and password expiry.
 */

import { sqlErrors } from '../../../../engine/index.ts';
import type { AccountCredentials } from '../../../schema/privilege/account-store.ts';
import type { AccountSource } from '../session-port.ts';
import type { AuthenticationVerdict } from './authenticator.ts';

/** A client certificate signed by the server's CA. Names have the form `/C=SE/CN=app`. */
export interface ClientCertificate {
  readonly subject: string;
  readonly issuer: string;
  readonly cipher: string;
}

export interface ClientProcess {
  /** Returns whether the client is known to run as the server's operating system user. It may cost system calls. */
  isOwner(): boolean;
}

export interface LoginAttempt extends AuthenticationVerdict, ClientProcess {
  readonly user: string;
  readonly host: string;
  readonly tls: boolean;
  readonly certificate?: ClientCertificate | undefined;
  /** The client can use a restricted session that only allows changing the password. */
  readonly handlesExpiredPassword?: boolean;
}

/** Throws SqlError 3159. It comes before the password is checked, so an unencrypted connection cannot even try one. */
export function checkTransport({ requiresSecureTransport }: AccountSource, isSecure: boolean): void {
  if (requiresSecureTransport === true && !isSecure) throw sqlErrors.secureTransportRequired();
}

/** Returns whether the client relies on being the server's operating system user, and is not. */
export function isOtherUser(
  account: AccountCredentials | undefined,
  attempt: Pick<LoginAttempt, 'usedPassword' | 'isOwner'>,
): boolean {
  return account?.isReservedForOwner === true && !attempt.usedPassword && !attempt.isOwner();
}

/** Throws SqlError 1045, 1862, 3118 and 3955. */
export function checkLoginAllowed(account: AccountCredentials | undefined, attempt: LoginAttempt): void {
  account?.tried?.(attempt.accepted && !isOtherUser(account, attempt));
  checkAdmission(account, attempt);
}

/** Like `checkLoginAllowed`, but it neither counts a failed login nor resets their count. */
export function checkAdmission(account: AccountCredentials | undefined, attempt: LoginAttempt): void {
  const denied = (): Error => sqlErrors.accessDenied(attempt.user, attempt.host, attempt.usedPassword);
  if (account === undefined || !attempt.accepted || isOtherUser(account, attempt)) throw denied();
  if (account.locked) throw sqlErrors.accountHasBeenLocked(account.user, account.hostPattern);
  if (account.requireTls && !(attempt.tls && meetsCertificateRequirements(account, attempt.certificate)))
    throw denied();
  if (account.isExpired === true && attempt.handlesExpiredPassword !== true) throw sqlErrors.mustChangePasswordLogin();
}

function meetsCertificateRequirements(
  { certificate: required }: AccountCredentials,
  shown: ClientCertificate | undefined,
): boolean {
  if (required === undefined || shown === undefined) return required === undefined;
  return (['subject', 'issuer', 'cipher'] as const).every((name) => (required[name] ?? shown[name]) === shown[name]);
}
