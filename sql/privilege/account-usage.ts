/**
 * What this gateway counts of accounts that have limits: wrong passwords in a row, and connections and statements an hour.
 * As in MySQL none of it outlives the process.
 */

import type { Clock } from '../../base/index.ts';
import { LruCache } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';
import { UNBOUNDED } from './account-options.ts';
import { type Account, accountName } from './account-store.ts';

const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;
/** Of accounts that were dropped there may be any number. */
const MAX_COUNTED = 100_000;

/** As error 1226 calls them. */
const HOURLY = {
  max_queries_per_hour: 'max_questions',
  max_updates_per_hour: 'max_updates',
  max_connections_per_hour: 'max_connections_per_hour',
} as const;

type Hourly = keyof typeof HOURLY;

interface Failures {
  /** That of the account when the first one was counted. */
  readonly unlocking: number | undefined;
  readonly count: number;
  /** Of the last one, in days since 1970. */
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

  /** A client gave the right password, or a wrong one. Throws 3955 where the account is blocked, by that one or by earlier ones. */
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

  /** Throws 1226 where the account has had all of that in this hour. */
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
