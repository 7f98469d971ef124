/**
 * This gateway's counters for account limits: consecutive failed logins, and connections and statements per hour. As in
 * MySQL, they are not persisted.
 */

import { type Clock, LruCache } from '../../../base/index.ts';
import { SqlError, sqlErrors } from '../../../engine/index.ts';
import { UNBOUNDED_LOCK_TIME } from './account-options.ts';
import { type Account, accountName } from './account-store.ts';

const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;
/** The maximum number of entries. Without it, entries of dropped accounts would accumulate. */
const MAX_TRACKED_ACCOUNTS = 100_000;

/** The resource names in the message of error 1226. */
const HOURLY_LIMITS = {
  max_queries_per_hour: 'max_questions',
  max_updates_per_hour: 'max_updates',
  max_connections_per_hour: 'max_connections_per_hour',
} as const;

type HourlyLimit = keyof typeof HOURLY_LIMITS;

interface LoginFailures {
  /** The account's `unlocking` value when the first failure was counted. */
  readonly unlocking: number | undefined;
  readonly count: number;
  /** The day of the last failure, in days since 1970. */
  readonly day: number;
}

interface HourlyUsage {
  readonly sinceMs: number;
  readonly used: { [Name in HourlyLimit]?: number };
}

/** What the counters need to know of an account. */
type CountedAccount = Pick<Account, 'user' | 'host'> & {
  readonly [Name in 'policy' | 'unlocking' | 'limits']?: Account[Name] | undefined;
};

/** A login attempt or a use of an hourly resource, as one SQL thread reports it to the others. */
export type AccountEvent = { readonly account: CountedAccount } & (
  | { readonly isRight: boolean }
  | { readonly used: HourlyLimit }
);

export type FailedLogins = ReadonlyMap<string, LoginFailures>;

export class AccountUsage {
  /** Is called with each event that counts, except for those of `replay`. */
  onEvent: ((event: AccountEvent) => void) | undefined;
  readonly #clock: Clock;
  readonly #loginFailures = new LruCache<string, LoginFailures>(MAX_TRACKED_ACCOUNTS);
  readonly #hourlyUsage = new LruCache<string, HourlyUsage>(MAX_TRACKED_ACCOUNTS);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns for how many more days failed logins block the account, which is 0 if they do not. */
  blockedDays({ user, host, policy, unlocking }: CountedAccount): number {
    const { failedAttempts = 0, lockDays = 0 } = policy ?? {};
    if (failedAttempts === 0 || lockDays === 0) return 0;
    const known = this.#loginFailures.get(accountName(user, host));
    if (known === undefined || known.unlocking !== unlocking || known.count < failedAttempts) return 0;
    return lockDays === UNBOUNDED_LOCK_TIME
      ? Number.POSITIVE_INFINITY
      : Math.max(0, known.day + lockDays - this.#today);
  }

  get #today(): number {
    return Math.floor(this.#clock.nowMs() / DAY_MS);
  }

  /** Records a login attempt. Throws 3955 if this or earlier failures have blocked the account. */
  recordLoginAttempt(account: CountedAccount, isRight: boolean, report = this.onEvent): void {
    const { user, host, policy, unlocking } = account;
    const { failedAttempts = 0, lockDays = 0 } = policy ?? {};
    if (failedAttempts === 0 || lockDays === 0) return;
    const name = accountName(user, host);
    const blocked = (remaining: number): Error => {
      const shown = (days: number): string => (lockDays === UNBOUNDED_LOCK_TIME ? 'unlimited' : String(days));
      return sqlErrors.accountBlocked(user, host, shown(lockDays), shown(remaining), failedAttempts);
    };
    const remaining = this.blockedDays(account);
    if (remaining > 0) throw blocked(remaining);
    report?.({ account: { user, host, policy, unlocking }, isRight });
    if (isRight) {
      this.#loginFailures.delete(name);
      return;
    }
    const known = this.#loginFailures.get(name);
    // The count starts again after an unlock, and when a block has expired.
    const count =
      known !== undefined && known.unlocking === unlocking && known.count < failedAttempts ? known.count : 0;
    this.#loginFailures.set(name, { unlocking, count: count + 1, day: this.#today });
    if (count + 1 >= failedAttempts) throw blocked(lockDays);
  }

  /** Counts one use of an hourly resource. Throws 1226 if the limit for this hour is reached. */
  chargeHourlyLimit({ user, host, limits }: CountedAccount, what: HourlyLimit, report = this.onEvent): void {
    const limit = limits?.[what] ?? 0;
    if (limit === 0) return;
    const name = accountName(user, host);
    const nowMs = this.#clock.monotonicMs();
    let hour = this.#hourlyUsage.get(name);
    if (hour === undefined || nowMs - hour.sinceMs >= HOUR_MS) {
      hour = { sinceMs: nowMs, used: {} };
      this.#hourlyUsage.set(name, hour);
    }
    const used = hour.used[what] ?? 0;
    if (used >= limit) throw sqlErrors.userLimitReached(user, HOURLY_LIMITS[what], limit);
    hour.used[what] = used + 1;
    report?.({ account: { user, host, limits }, used: what });
  }

  /** Counts the event of another thread, which has given its client any error. */
  replay(event: AccountEvent): void {
    const ignore = (): void => undefined;
    try {
      if ('used' in event) this.chargeHourlyLimit(event.account, event.used, ignore);
      else this.recordLoginAttempt(event.account, event.isRight, ignore);
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
    }
  }

  get failedLogins(): FailedLogins {
    return this.#loginFailures.entries;
  }

  adoptFailedLogins(failures: FailedLogins): void {
    for (const [name, known] of failures) this.#loginFailures.set(name, known);
  }

  /** FLUSH USER_RESOURCES. */
  resetHourlyUsage(): void {
    this.#hourlyUsage.clear();
  }

  /** FLUSH PRIVILEGES. */
  resetCounters(): void {
    this.resetHourlyUsage();
    this.#loginFailures.clear();
  }
}
