/** Finds the account of a client among the accounts as they were last loaded, without reading the store. */

import { doubleDigest } from '../../protocol/mysql/auth/caching-sha2-password.ts';
import { hashPassword } from '../../protocol/mysql/auth/password-hash.ts';
import type { AccountSource } from '../../protocol/mysql/session-port.ts';
import { AccountAccess } from '../../schema/privilege/account-access.ts';
import { type Account, type AccountCredentials, credentialsOf } from '../../schema/privilege/account-store.ts';
import type { RoleSettings } from '../../schema/privilege/roles.ts';
import type { StatementAccess } from '../../statement/statement-access.ts';
import { isPasswordExpired } from '../state/account-limits.ts';
import type { ServerContext } from '../state/server-context.ts';

/** Only local clients may use an account without a password. */
const LOOPBACK: ReadonlySet<string> = new Set(['localhost', '127.0.0.1', '::1']);

export class LoadedAccounts implements AccountSource {
  readonly #server: ServerContext;
  readonly #roleSettings: RoleSettings;
  /** Every HTTP request looks its account up. A changed account is a new object. */
  #credentials = new WeakMap<Account, AccountCredentials>();
  #ownerPassword: { readonly text: string; readonly hashes: Map<Account['plugin'], Uint8Array> } | undefined;

  constructor(server: ServerContext, roleSettings: RoleSettings) {
    this.#server = server;
    this.#roleSettings = roleSettings;
  }

  get requiresSecureTransport(): boolean {
    return this.#server.globals.number('require_secure_transport') === 1;
  }

  /**
   * While root has no password, a local client that knows this one counts as the operating system user who runs the
   * server. It is for systems that do not reveal a client's user. Only this process accepts it, and no account stores it.
   */
  acceptOwnerPassword(text: string): void {
    if (text === this.#ownerPassword?.text) return;
    this.#ownerPassword = { text, hashes: new Map() };
    this.#credentials = new WeakMap();
  }

  match(user: string, host: string): Account | undefined {
    const account = this.#server.accounts.matchLoaded(user, host);
    return account?.authentication === '' && !LOOPBACK.has(host) ? undefined : account;
  }

  /** Whether a client of this name and address would hold the privilege on *.* after logging in. No password is checked. */
  hasGlobalPrivilege(user: string, host: string, privilege: string): boolean {
    return this.accessOf(user, host)?.hasGlobalPrivilege(privilege) === true;
  }

  /** Returns the privileges that a client of this name and address would have after logging in. */
  accessOf(user: string, host: string): StatementAccess | undefined {
    const account = this.match(user, host);
    return account && new AccountAccess(this.#server.accounts, account, host, this.#roleSettings);
  }

  findAccount(user: string, host: string): AccountCredentials | undefined {
    const account = this.match(user, host);
    if (account === undefined) return undefined;
    const { globals, usage } = this.#server;
    const isExpired =
      isPasswordExpired(this.#server, account) && globals.number('disconnect_on_expired_password') === 1;
    const known = this.#credentials.get(account);
    if (known?.isExpired === isExpired) return known;
    const tried = (isRight: boolean): void => usage.recordLoginAttempt(account, isRight);
    const isBlocked = (): boolean => usage.blockedDays(account) > 0;
    const credentials = { ...credentialsOf(account), ...this.#ownerRuleOf(account), isExpired, tried, isBlocked };
    this.#credentials.set(account, credentials);
    return credentials;
  }

  #ownerRuleOf({ user, authentication, plugin }: Account): Partial<AccountCredentials> {
    if (user !== 'root' || authentication !== '') return {};
    if (this.#ownerPassword === undefined) return { isReservedForOwner: true };
    const { text, hashes } = this.#ownerPassword;
    const hash = hashes.get(plugin) ?? Buffer.from(hashPassword(plugin, text, this.#server.env.random), 'latin1');
    hashes.set(plugin, hash);
    return { isReservedForOwner: true, secondAuthenticationString: hash, knownDigest: doubleDigest(Buffer.from(text)) };
  }
}
