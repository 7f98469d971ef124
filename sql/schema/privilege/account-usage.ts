/**
 * This gateway's counters for account limits: consecutive failed logins, and connections and statements per hour. As in
 * MySQL, they are not persisted.
 */

import type { Clock } from '../../../base/index.ts';
import { LruCache } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import { UNBOUNDED } from './account-options.ts';
import { type Account, accountName } from './account-store.ts';

const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;
/** The maximum number of entries. Without it, entries of dropped accounts would accumulate. */
const MAX_COUNTED = 100_000;

/** The resource names in the message of error 1226. */
const HOURLY = {
  max_queries_per_hour: 'max_questions',
  max_updates_per_hour: 'max_updates',
  max_connections_per_hour: 'max_connections_per_hour',
} as const;

type Hourly = keyof typeof HOURLY;

interface Failures {
  /** The account's `unlocking` value when the first failure was counted. */
  readonly unlocking: number | undefined;
  readonly count: number;
  /** The day of the last failure, in days since 1970. */
  readonly day: number;
}

interface Hour {
  readonly sinceMs: number;
  readonly used: { [Name in Hourly]?: number };
}

export class AccountUsage {
  readonly #clock: Clock;
  readonly #failures = new LruCache<string, Failures>(MAX_COUNTED);
  readonly #hours = new LruCache<string, Hour>(MAX_COUNTED);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records a login attempt. Throws 3955 if this or earlier failures have blocked the account. */
  tried({ user, host, policy, unlocking }: Account, isRight: boolean): void {
    const { failedAttempts = 0, lockDays = 0 } = policy ?? {};
    if (failedAttempts === 0 || lockDays === 0) return;
    const name = accountName(user, host);
    const day = Math.floor(this.#clock.nowMs() / DAY_MS);
    const blocked = (remaining: number): Error => {
      const shown = (days: number): string => (lockDays === UNBOUNDED ? 'unlimited' : String(days));
      return sqlErrors.accountBlocked(user, host, shown(lockDays), shown(remaining), failedAttempts);
    };
    const known = this.#failures.get(name);
    let count = known !== undefined && known.unlocking === unlocking ? known.count : 0;
    if (known !== undefined && count >= failedAttempts) {
      const remaining = known.day + lockDays - day;
      if (lockDays === UNBOUNDED || remaining > 0) throw blocked(remaining);
      count = 0;
    }
    if (isRight) {
      this.#failures.delete(name);
      return;
    }
    this.#failures.set(name, { unlocking, count: count + 1, day });
    if (count + 1 >= failedAttempts) throw blocked(lockDays);
  }

  /** Counts one use of an hourly resource. Throws 1226 if the limit for this hour is reached. */
  use({ user, host, limits }: Account, what: Hourly): void {
    const limit = limits?.[what] ?? 0;
    if (limit === 0) return;
    const name = accountName(user, host);
    const nowMs = this.#clock.monotonicMs();
    let hour = this.#hours.get(name);
    if (hour === undefined || nowMs - hour.sinceMs >= HOUR_MS) {
      hour = { sinceMs: nowMs, used: {} };
      this.#hours.set(name, hour);
    }
    const used = hour.used[what] ?? 0;
    if (used >= limit) throw sqlErrors.userLimitReached(user, HOURLY[what], limit);
    hour.used[what] = used + 1;
  }

  /** FLUSH USER_RESOURCES. */
  forgetHours(): void {
    this.#hours.clear();
  }

  /** FLUSH PRIVILEGES. */
  forgetAll(): void {
    this.forgetHours();
    this.#failures.clear();
  }
}
