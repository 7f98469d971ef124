/** Keeps the last deadlock whose victim was a connection of this server. */

import {
  type Env,
  isPromise,
  type Key,
  type Logger,
  recoverWith,
  type Ts,
  type ValueOrPromise,
  withTimeout,
} from '../../../../base/index.ts';
import type { GlobalVariables } from '../../variables/variable-store.ts';
import type { ProcessList } from '../process-list.ts';
import { type TransactionReport, transactionReports } from './transaction-reports.ts';

export interface Deadlock {
  readonly atMs: number;
  /** The ids of the transactions in the cycle. */
  readonly cycle: readonly string[];
  readonly victim: string;
  /** The key that the victim asked for. */
  readonly key: Key | undefined;
  /** The transactions of the cycle that could be described. */
  readonly reports: readonly TransactionReport[];
}

export interface DeadlockLogOptions {
  readonly env: Env;
  readonly processes: ProcessList;
  readonly globals: GlobalVariables;
  readonly logger: Logger | undefined;
  /** Describes transactions of other gateways. */
  elsewhere(ids: readonly string[]): ValueOrPromise<readonly TransactionReport[]>;
}

/**
 * Another gateway can describe its waiting statement only until the victim rolls back, so asking it delays the rollback.
 * A token bucket limits how often that happens.
 */
const DEADLOCK_DETAILS_RPC_BURST = 3;
const DEADLOCK_RPC_INTERVAL_MS = 5000;
const DEADLOCK_RPC_TIMEOUT_MS = 1000;
export const MAX_REPORTED_LOCK_BYTES = 4096;

export class DeadlockLog {
  latest: Deadlock | undefined;
  readonly #options: DeadlockLogOptions;
  /** When the token bucket will be full again, on the monotonic clock. */
  #tokenBucketFullAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: DeadlockLogOptions) {
    this.#options = options;
  }

  /** Must be called before the victim releases its locks. Never fails. */
  record(victim: Ts, waitChain: readonly Ts[], key: Key | undefined): ValueOrPromise<void> {
    const { env, processes, elsewhere } = this.#options;
    const cycle = [...new Set([...waitChain.filter((id) => id !== victim), victim])].map(String);
    const reports = transactionReports(processes.all(), env.clock, { lockBytes: MAX_REPORTED_LOCK_BYTES, ids: cycle });
    const deadlock = { atMs: env.clock.nowMicros() / 1000, cycle, victim: String(victim), key, reports };
    const others = reports.length < cycle.length && this.#mayRequestDeadlockDetails() ? elsewhere(cycle) : [];
    if (!isPromise(others)) return this.#recordDeadlock({ ...deadlock, reports: [...reports, ...others] });
    const answered = withTimeout(env.timers, DEADLOCK_RPC_TIMEOUT_MS, others.catch(recoverWith(() => [])));
    return answered.then((more) => this.#recordDeadlock({ ...deadlock, reports: [...reports, ...(more ?? [])] }));
  }

  #mayRequestDeadlockDetails(): boolean {
    const nowMs = this.#options.env.clock.monotonicMs();
    const fullAtMs = Math.max(this.#tokenBucketFullAtMs, nowMs) + DEADLOCK_RPC_INTERVAL_MS;
    if (fullAtMs > nowMs + DEADLOCK_DETAILS_RPC_BURST * DEADLOCK_RPC_INTERVAL_MS) return false;
    this.#tokenBucketFullAtMs = fullAtMs;
    return true;
  }

  #recordDeadlock(deadlock: Deadlock): void {
    if (deadlock.atMs >= (this.latest?.atMs ?? 0)) this.latest = deadlock;
    const { globals, logger } = this.#options;
    if (globals.number('innodb_print_all_deadlocks') === 0) return;
    const transactions = deadlock.reports.map(({ id, connectionId, statement }) => ({ id, connectionId, statement }));
    logger?.warn({ transactions, victim: deadlock.victim }, 'transactions deadlocked; the victim is rolled back');
  }
}
