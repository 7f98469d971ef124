/**
 * Statement counters per account and statement type, for performance_schema's summaries by account, user and host. Each
 * statement costs one map lookup and a few additions.
 */

import { memoized } from '../../../base/index.ts';
import { MAX_TRACKED_ACCOUNTS } from './limits.ts';
import { StatementWork } from './session-usage.ts';
import type { FinishedStatement } from './statement-history.ts';

export class StatementTotals {
  count = 0;
  errors = 0;
  warnings = 0;
  rowsAffected = 0;
  rowsSent = 0;
  rowsExamined = 0;
  /** The number of statements that did a full table scan. */
  scans = 0;
  totalMs = 0;
  leastMs = Number.POSITIVE_INFINITY;
  mostMs = 0;
  work: StatementWork | undefined;

  add(statement: FinishedStatement): void {
    const { tookMs, rowsAffected, rowsSent, warnings, work } = statement;
    this.count++;
    this.totalMs += tookMs;
    if (tookMs < this.leastMs) this.leastMs = tookMs;
    if (tookMs > this.mostMs) this.mostMs = tookMs;
    this.rowsAffected += rowsAffected;
    this.rowsSent += rowsSent;
    this.warnings += warnings;
    this.rowsExamined += statement.rowsExamined;
    if (statement.isFullScan) this.scans++;
    if (statement.failure !== undefined) this.errors++;
    if (work !== undefined) this.#addWork(work);
  }

  #addWork(work: StatementWork): void {
    this.work ??= new StatementWork();
    this.work.merge(work);
  }

  /** Adds the counts of `other`. */
  merge(other: Omit<StatementTotals, 'add' | 'merge'>): void {
    this.count += other.count;
    this.errors += other.errors;
    this.warnings += other.warnings;
    this.rowsAffected += other.rowsAffected;
    this.rowsSent += other.rowsSent;
    this.rowsExamined += other.rowsExamined;
    this.scans += other.scans;
    if (other.work !== undefined) this.#addWork(other.work);
    this.totalMs += other.totalMs;
    this.leastMs = Math.min(this.leastMs, other.leastMs);
    this.mostMs = Math.max(this.mostMs, other.mostMs);
  }
}

export class AccountActivity {
  /** Null in the overflow entry, which counts all accounts beyond the limit. */
  readonly user: string | null;
  readonly host: string | null;
  connections = 0;
  /** Keyed by event name. */
  readonly statements = new Map<string, StatementTotals>();

  constructor(user: string | null, host: string | null) {
    this.user = user;
    this.host = host;
  }

  statementsOf(event: string): StatementTotals {
    let totals = this.statements.get(event);
    if (totals === undefined) {
      totals = new StatementTotals();
      this.statements.set(event, totals);
    }
    return totals;
  }
}

export class AccountActivities {
  readonly #byAccount = new Map<string, AccountActivity>();
  readonly #overflowActivity = new AccountActivity(null, null);

  /** `host` is the client's host. */
  of(user: string, host: string): AccountActivity {
    const key = `${user}\0${host}`;
    if (this.#byAccount.size >= MAX_TRACKED_ACCOUNTS) return this.#byAccount.get(key) ?? this.#overflowActivity;
    return memoized(this.#byAccount, key, () => new AccountActivity(user, host));
  }

  /** Returns the accounts that have connected. */
  all(): readonly AccountActivity[] {
    return [...this.#byAccount.values(), this.#overflowActivity].filter(({ connections }) => connections > 0);
  }

  /** Implements TRUNCATE TABLE on a summary table. */
  clearStatements(): void {
    for (const { statements } of this.#byAccount.values()) statements.clear();
    this.#overflowActivity.statements.clear();
  }
}
