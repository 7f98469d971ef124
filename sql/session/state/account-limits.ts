/** Enforces password expiry and an account's resource limits, as they were when the session logged in. */

import { sqlErrors } from '../../../engine/index.ts';
import type { Statement } from '../../../parser/index.ts';
import { type Account, accountName } from '../../schema/privilege/account-store.ts';
import { type AccountUsage, DAY_MS } from '../../schema/privilege/account-usage.ts';
import { traitsOf } from '../../statement/traits.ts';
import type { CommonServices, ServerContext } from './server-context.ts';
import { sessionsOf } from './thread-accounts.ts';

export function isPasswordExpired({ globals, env }: CommonServices, account: Account): boolean {
  const days = account.policy?.lifetimeDays ?? globals.number('default_password_lifetime');
  const { passwordChangedMs = Number.POSITIVE_INFINITY } = account;
  return account.expired || (days > 0 && env.clock.nowMs() > passwordChangedMs + days * DAY_MS);
}

/** Returns whether a login must first hear from the other SQL threads. */
export function isCountedAcrossThreads(
  { globals, threads }: Pick<ServerContext, 'globals' | 'threads'>,
  { policy, limits }: Account,
): boolean {
  if (threads === undefined) return false;
  return [policy?.failedAttempts, globals.number('max_user_connections'), ...Object.values(limits ?? {})].some(Boolean);
}

/**
 * Checks the connection limits, for which idle sessions make room, and counts a new connection. The account has `elsewhere`
 * sessions on other threads. Throws 1203 and 1226.
 */
export function checkConnections(
  { globals, processes, usage }: Pick<ServerContext, 'globals' | 'processes' | 'usage'>,
  account: Account,
  elsewhere: number,
): void {
  const own = account.limits?.max_user_connections ?? 0;
  const limit = own || globals.number('max_user_connections');
  const name = accountName(account.user, account.host);
  const excess = limit > 0 ? sessionsOf({ processes }, name) + elsewhere + 1 - limit : 0;
  if (!processes.evictIdle(excess, name, 'account')) {
    throw own > 0
      ? sqlErrors.userLimitReached(account.user, 'max_user_connections', own)
      : sqlErrors.tooManyUserConnections(account.user);
  }
  usage.chargeHourlyLimit(account, 'max_connections_per_hour');
}

export class AccountLimits {
  readonly #account: Account;
  readonly #usage: AccountUsage;
  readonly #hasHourlyLimits: boolean;
  /** The password is expired. This stays true until the session sets a new one. */
  isExpired: boolean;

  constructor(server: CommonServices & Pick<ServerContext, 'usage'>, account: Account) {
    const { max_queries_per_hour: queries = 0, max_updates_per_hour: updates = 0 } = account.limits ?? {};
    this.#account = account;
    this.#usage = server.usage;
    this.#hasHourlyLimits = queries > 0 || updates > 0;
    this.isExpired = isPasswordExpired(server, account);
  }

  /** Whether `checkAndCountStatement` has to see every statement. */
  get checksEveryStatement(): boolean {
    return this.isExpired || this.#hasHourlyLimits;
  }

  /** Undefined if the account has no limit of its own. */
  get maxConnections(): number | undefined {
    return this.#account.limits?.max_user_connections || undefined;
  }

  /** Throws error 1820 if the password is expired, unless `statement` can set a new one. */
  checkPassword(statement?: Statement): void {
    if (this.isExpired && statement?.kind !== 'alter-user' && statement?.kind !== 'set-password')
      throw sqlErrors.mustChangePassword();
  }

  /** Counts a statement of the client. Throws 1226 and 1820. */
  checkAndCountStatement(statement: Statement): void {
    this.checkPassword(statement);
    this.#usage.chargeHourlyLimit(this.#account, 'max_queries_per_hour');
    const { logged, refusedOnReadOnlyServer } = traitsOf(statement);
    if (logged === 'rows' || refusedOnReadOnlyServer)
      this.#usage.chargeHourlyLimit(this.#account, 'max_updates_per_hour');
  }
}
