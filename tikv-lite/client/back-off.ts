/**
 * Exponential backoff with jitter, per error class, with one limit on the total wait of an operation. The classes
 * follow client-go. The times are shorter, because Shoal's stores respond in milliseconds and elections take about two
 * seconds.
 *
 * As in client-go, waits requested by a busy store have a separate, larger limit, so that an overloaded store slows its
 * clients down instead of failing them.
 */

import { pause, type Random, type Timers } from '../../base/index.ts';
import type { LockInfo } from '../mvcc/lock.ts';
import type { RetryBudget } from './retry-budget.ts';
import { TransactionError } from './storage.ts';

/** The total wait after which an operation fails. */
export const MAX_TOTAL_BACK_OFF_MS = 20_000;
export const MAX_PREWRITE_BACK_OFF_MS = 40_000;
export const MAX_COMMIT_BACK_OFF_MS = 41_000;
export const MAX_CLEAN_UP_BACK_OFF_MS = 5_000;
/** The limit on the total wait that busy stores request. */
const MAX_BUSY_BACK_OFF_MS = 600_000;

/** After resolving the locks of dead transactions this many times in a row, an operation starts to back off. */
const MAX_IMMEDIATE_RETRIES = 16;

export type BackOffClass = keyof typeof DELAYS_BY_CLASS;

const DELAYS_BY_CLASS = {
  /** The region moved or has no leader. */
  'region-miss': { firstMs: 2, longestMs: 100 },
  /** The error names the successors of the region. The waits are short so that a reader keeps up with many splits. */
  'region-split': { firstMs: 1, longestMs: 8 },
  /** The store does not respond. */
  'store-unreachable': { firstMs: 20, longestMs: 500 },
  'server-busy': { firstMs: 20, longestMs: 2000 },
  /** Another transaction's lock blocks the request. */
  lock: { firstMs: 1, longestMs: 100 },
  /** A new leader does not know yet which reads its predecessor served. */
  'max-timestamp': { firstMs: 2, longestMs: 200 },
  'stale-command': { firstMs: 2, longestMs: 250 },
  /** A transaction on metadata is run again. */
  'write-conflict': { firstMs: 4, longestMs: 50 },
  'placement-driver': { firstMs: 20, longestMs: 1000 },
} as const;

/** The minimum backoff once the shared retry budget is exhausted. */
const OVER_BUDGET_WAIT_MS = 250;

/** The classes whose retries add load to stores that are already in trouble. */
const RETRY_BUDGET_CLASSES: ReadonlySet<BackOffClass> = new Set(['region-miss', 'store-unreachable', 'server-busy']);

export interface BackOffOptions {
  readonly timers: Timers;
  /** Without it waits have no jitter. */
  readonly random?: Random | undefined;
  readonly limitMs?: number | undefined;
  /** The retry budget shared with other operations. Without it, each operation backs off independently. */
  readonly budget?: RetryBudget | undefined;
  /** Called before each wait. It throws if the statement was killed. */
  readonly checkInterrupted?: (() => void) | undefined;
}

export class BackOff {
  /** What the last wait was for. */
  lastReason: string | undefined;
  readonly #options: BackOffOptions;
  readonly #nextDelayMs = new Map<BackOffClass, number>();
  #totalMs = 0;
  /** The total wait that busy stores have requested. */
  #serverRequestedWaitMs = 0;
  #resolvedLocks = 0;
  #lastResolved: LockInfo | undefined;

  constructor(options: BackOffOptions) {
    this.#options = options;
  }

  /**
   * Called after a blocking lock was resolved. The retry is immediate unless new locks keep appearing. Another lock of the
   * same transaction does not count, because a transaction that has ended takes no more.
   */
  afterResolvedLock(lock: LockInfo): Promise<void> | undefined {
    this.#options.checkInterrupted?.();
    const last = this.#lastResolved;
    this.#lastResolved = lock;
    if (last?.startTs === lock.startTs && last.key !== lock.key) return undefined;
    return ++this.#resolvedLocks > MAX_IMMEDIATE_RETRIES ? this.wait('lock', 'locks that keep reappearing') : undefined;
  }

  /**
   * Waits a little longer than last time, or at least as long as a busy server asked for. Throws TransactionError 'unavailable'
   * when the limit is reached.
   */
  async wait(kind: BackOffClass, reason: string, askedMs = 0): Promise<void> {
    this.#options.checkInterrupted?.();
    this.lastReason = reason;
    const isAsked = askedMs > 0;
    const [waitedMs, limitMs] = isAsked
      ? [this.#serverRequestedWaitMs, MAX_BUSY_BACK_OFF_MS]
      : [this.#totalMs, this.#options.limitMs ?? MAX_TOTAL_BACK_OFF_MS];
    if (waitedMs >= limitMs)
      throw new TransactionError('unavailable', `gave up after waiting ${Math.round(waitedMs)} ms for ${reason}`);
    const { firstMs, longestMs } = DELAYS_BY_CLASS[kind];
    if (kind === 'region-split' && !this.#nextDelayMs.has(kind)) {
      // The error names the new regions, so the first retry is immediate.
      this.#nextDelayMs.set(kind, firstMs);
      return;
    }
    const isSlowed = RETRY_BUDGET_CLASSES.has(kind) && this.#options.budget?.take() === false;
    const baseMs = isSlowed ? Math.max(longestMs, OVER_BUDGET_WAIT_MS) : (this.#nextDelayMs.get(kind) ?? firstMs);
    this.#nextDelayMs.set(kind, Math.min(longestMs, baseMs * 2));
    const chance = this.#options.random?.float() ?? 1;
    const jitteredMs = baseMs / 2 + chance * (baseMs / 2);
    const delayMs = Math.max(isAsked ? askedMs + (chance * askedMs) / 2 : 0, jitteredMs);
    if (isAsked) this.#serverRequestedWaitMs += delayMs;
    else this.#totalMs += delayMs;
    await pause(this.#options.timers, delayMs);
  }
}
