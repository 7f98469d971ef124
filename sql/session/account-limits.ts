/** What holds a session back beside its rights: a password that has expired, and the limits of its account as they were at login. */

import { sqlErrors } from '../../engine/index.ts';
import type { Statement } from '../../parser/index.ts';
import { type Account, accountName } from '../privilege/account-store.ts';
import { type AccountUsage, DAY_MS } from '../privilege/account-usage.ts';
import { traitsOf } from '../statement/traits.ts';
import type { ServerContext } from './server-context.ts';

export function isExpired({ globals, env }: ServerContext, account: Account): boolean {
  const days = account.policy?.lifetimeDays ?? globals.number('default_password_lifetime');
  const { passwordChangedMs = Number.POSITIVE_INFINITY } = account;
  return account.expired || (days > 0 && env.clock.nowMs() > passwordChangedMs + days * DAY_MS);
}

/** Counts one more. Throws 1203 and 1226. */
export function checkConnections({ globals, processes, usage }: ServerContext, account: Account): void {
  const own = account.limits?.max_user_connections ?? 0;
  const limit = own || globals.number('max_user_connections');
  const name = accountName(account.user, account.host);
  if (limit > 0 && processes.all().filter((process) => process.account === name).length >= limit) {
    throw own > 0
      ? sqlErrors.userLimitReached(account.user, 'max_user_connections', own)
      : sqlErrors.tooManyUserConnections(account.user);
  }
  usage.use(account, 'max_connections_per_hour');
}

export class AccountLimits {
  readonly #account: Account;
  readonly #usage: AccountUsage;
  readonly #isCounted: boolean;
  /** Until the session has set another one. */
  isExpired: boolean;

  constructor(server: ServerContext, account: Account) {
    const { max_queries_per_hour: queries = 0, max_updates_per_hour: updates = 0 } = account.limits ?? {};
    this.#account = account;
    this.#usage = server.usage;
    this.#isCounted = queries > 0 || updates > 0;
    this.isExpired = isExpired(server, account);
  }

  /** Whether `admit` has to see every statement. */
  get isWatching(): boolean {
    return this.isExpired || this.#isCounted;
  }

  /** Undefined where the account has no limit of its own. */
  get maxConnections(): number | undefined {
    return this.#account.limits?.max_user_connections || undefined;
  }

  /** Throws 1820, unless a statement is named that may set a password. */
  checkPassword(statement?: Statement): void {
    if (this.isExpired && statement?.kind !== 'alter-user' && statement?.kind !== 'set-password')
      throw sqlErrors.mustChangePassword();
  }

  /** Counts a statement of the client. Throws 1226 and 1820. */
  admit(statement: Statement): void {
    this.checkPassword(statement);
    this.#usage.use(this.#account, 'max_queries_per_hour');
    const { logged, refusedOnReadOnlyServer } = traitsOf(statement);
    if (logged === 'rows' || refusedOnReadOnlyServer) this.#usage.use(this.#account, 'max_updates_per_hour');
  }
}
