/**
 * Password changes by IDENTIFIED … and SET PASSWORD. A new password is checked against the account's policy and the
 * server's.
 */

import { yieldNow } from '../../../../base/index.ts';
import { isStrongEnough, sqlErrors } from '../../../../engine/index.ts';
import type { UserSpecification } from '../../../../parser/index.ts';
import { hashPassword } from '../../../protocol/mysql/auth/password-hash.ts';
import { isPasswordOf } from '../../../protocol/mysql/auth/plain-password.ts';
import { type Account, accountName, type FormerPassword } from '../../../schema/privilege/account-store.ts';
import { DAY_MS } from '../../../schema/privilege/account-usage.ts';
import type { Session } from '../../state/session.ts';
import { requireVariable } from '../../variables/variable-definition.ts';

type Plugin = Account['plugin'];

/** The valid hash formats for IDENTIFIED WITH … AS. */
const HASH_FORMAT_BY_PLUGIN: { readonly [Name in Plugin]: RegExp } = {
  caching_sha2_password: /^(\$A\$[0-9A-F]{3}\$.{63})?$/is,
  mysql_native_password: /^(\*[0-9A-F]{40})?$/i,
  sha256_password: /^(\$5\$.+)?$/s,
};
/** The limit on password history. Checking each entry takes a few milliseconds at every password change. */
const MAX_FORMER_PASSWORDS = 1000;
/**
 * There are 64 characters, so that a random byte selects each with equal probability. None needs escaping in SQL or in
 * a URL's password.
 */
const RANDOM_CHARACTERS = 'ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnpqrstuvwxyz23456789-_.~+*,=';
/** The maximum number of attempts to generate a password that satisfies the policy. */
const MAX_RANDOM_PASSWORDS = 1000;

/** Returns the statement's time, which `SET timestamp` can override. */
export function changeTimeMs({ state, env }: Session): number {
  return Math.floor((state.variables.getByName('timestamp') as number) * 1000) || env.clock.nowMs();
}

function pluginOf(account: Account, { plugin: name }: UserSpecification): Plugin {
  if (name === undefined) return account.plugin;
  const plugin = Object.keys(HASH_FORMAT_BY_PLUGIN).find((known) => known === name.toLowerCase());
  if (plugin === undefined) throw sqlErrors.pluginIsNotLoaded(name);
  return plugin as Plugin;
}

function satisfiesPasswordPolicy({ server, identity: { user } }: Session, password: string): boolean {
  return isStrongEnough(password, user, (name) => server.globals.get(requireVariable(`validate_password.${name}`)));
}

/** Throws error 1819 if no password of `generated_random_password_length` satisfies the server's policy. */
export function randomPassword(session: Session): string {
  const length = session.state.numericVariable('generated_random_password_length');
  for (let made = 0; made < MAX_RANDOM_PASSWORDS; made++) {
    const bytes = [...session.env.random.bytes(length)];
    const password = bytes.map((byte) => RANDOM_CHARACTERS[byte % RANDOM_CHARACTERS.length]).join('');
    if (satisfiesPasswordPolicy(session, password)) return password;
  }
  throw sqlErrors.notValidPassword();
}

/**
 * Returns the authentication string to store, or undefined if `given` does not change it. Throws errors 1524 and 1827.
 */
export function authenticationStringFor(
  session: Session,
  account: Account,
  given: UserSpecification,
): string | undefined {
  const plugin = pluginOf(account, given);
  if (given.authenticationString !== undefined) {
    const authentication = Buffer.from(given.authenticationString).toString('latin1');
    if (!HASH_FORMAT_BY_PLUGIN[plugin].test(authentication)) throw sqlErrors.passwordFormat();
    return authentication;
  }
  if (given.password === undefined) return given.plugin === undefined ? undefined : '';
  return hashPassword(plugin, given.password, session.env.random);
}

/** Returns a new account with its first password. Throws errors 1524, 1819 and 1827. */
export function withFirstPassword(session: Session, account: Account, given: UserSpecification): Account {
  const authentication = authenticationStringFor(session, account, given) ?? '';
  if (given.authenticationString === undefined && !satisfiesPasswordPolicy(session, given.password ?? ''))
    throw sqlErrors.notValidPassword();
  const plugin = pluginOf(account, given);
  return { ...account, plugin, authentication, passwordChangedMs: changeTimeMs(session) };
}

/** Applies the IDENTIFIED, RETAIN and DISCARD clauses to the account. Throws if they violate its password policy. */
export async function withNextPassword(session: Session, account: Account, given: UserSpecification): Promise<Account> {
  const authentication = authenticationStringFor(session, account, given);
  if (authentication === undefined) return given.discardOld ? { ...account, secondAuthentication: undefined } : account;
  const plugin = pluginOf(account, given);
  const isSamePlugin = plugin === account.plugin;
  checkCurrentPassword(session, account, given);
  if (given.retainCurrent) checkCanRetainPassword(account, isSamePlugin, authentication);
  if (given.password !== undefined && !satisfiesPasswordPolicy(session, given.password))
    throw sqlErrors.notValidPassword();
  if (given.password !== undefined && isSamePlugin) await checkPasswordNotReused(session, account, given.password);
  const second = isSamePlugin && authentication !== '' ? account.secondAuthentication : undefined;
  return {
    ...account,
    plugin,
    authentication,
    secondAuthentication: given.retainCurrent ? account.authentication : second,
    formerPasswords: isSamePlugin ? account.formerPasswords : undefined,
    passwordChangedMs: changeTimeMs(session),
    // Changing the plugin without giving a password expires the account's password.
    expired: given.password === undefined && given.authenticationString === undefined,
  };
}

/**
 * Adds the current password to the account's history. Call it after both the password and the policy have been updated.
 */
export function withPasswordInHistory(session: Session, account: Account): Account {
  const { authentication, formerPasswords = [], passwordChangedMs: sinceMs = 0 } = account;
  if (authentication === '') return account;
  const kept = nonReusablePasswords(session, account, [{ authentication, sinceMs }, ...formerPasswords]);
  return { ...account, formerPasswords: kept.length === 0 ? undefined : kept };
}

/** Returns the passwords that must not be reused. `passwords` is ordered newest first. */
function nonReusablePasswords(
  session: Session,
  { policy }: Account,
  passwords: readonly FormerPassword[],
): readonly FormerPassword[] {
  const { globals } = session.server;
  const count = policy?.history ?? globals.number('password_history');
  const days = policy?.reuseDays ?? globals.number('password_reuse_interval');
  const afterMs = changeTimeMs(session) - days * DAY_MS;
  const isForbidden = ({ sinceMs }: FormerPassword, at: number): boolean =>
    at < count || (days > 0 && sinceMs > afterMs);
  return passwords.filter(isForbidden).slice(0, MAX_FORMER_PASSWORDS);
}

async function checkPasswordNotReused(session: Session, account: Account, password: string): Promise<void> {
  for (const { authentication } of nonReusablePasswords(session, account, account.formerPasswords ?? [])) {
    if (isPasswordOf(account.plugin, Buffer.from(authentication, 'latin1'), password))
      throw sqlErrors.contradictsPasswordHistory(account.user, account.host);
    await yieldNow(session.env.timers);
    session.checkKilled();
  }
}

/**
 * Checks the REPLACE clause. Users who change their own password may have to give the current one, unless they can
 * change any account's password.
 */
function checkCurrentPassword(session: Session, account: Account, { replace }: UserSpecification): void {
  const isOwn = session.currentAccount === accountName(account.user, account.host);
  if (replace !== undefined) {
    if (!isOwn) throw sqlErrors.currentPasswordNotRequired();
    if (!isPasswordOf(account.plugin, Buffer.from(account.authentication, 'latin1'), replace))
      throw sqlErrors.incorrectCurrentPassword();
    return;
  }
  const { access, server } = session;
  const isRequired = account.policy?.requiresCurrent ?? server.globals.number('password_require_current') === 1;
  if (!isOwn || !isRequired || access.hasGlobalPrivilege('CREATE USER')) return;
  if (!access.tablePrivileges('mysql', 'user').has('UPDATE')) throw sqlErrors.missingCurrentPassword();
}

function checkCanRetainPassword({ user, host, authentication }: Account, isSamePlugin: boolean, next: string): void {
  if (!isSamePlugin) throw sqlErrors.passwordNotRetained(user, host, 'plugin');
  if (authentication === '') throw sqlErrors.secondPasswordEmpty(user, host);
  if (next === '') throw sqlErrors.passwordNotRetained(user, host, 'empty');
}

/**
 * Returns the hash that an account would have had if IF [NOT] EXISTS had not skipped it. For such an account, MySQL
 * 8.0.33 writes the password itself to its binlog in place of the hash.
 */
export function hashForSkippedAccount(session: Session, account: Account, given: UserSpecification): string {
  const text = Buffer.from(given.authenticationString ?? '').toString('latin1');
  const isPassword = text !== '' && !HASH_FORMAT_BY_PLUGIN[pluginOf(account, given)].test(text);
  const specified = isPassword
    ? { ...given, authenticationString: undefined, password: Buffer.from(text, 'latin1').toString() }
    : given;
  return authenticationStringFor(session, account, specified) ?? '';
}
