/**
 * Server-wide locks. FLUSH TABLES WITH READ LOCK blocks commits and DDL, and LOCK INSTANCE FOR BACKUP blocks only DDL.
 * A lock is granted when the running operations have ended. DDL may take hours, so commits are blocked only after the
 * last running DDL has finished.
 *
 * Without a lock, a commit costs one field read and two counter updates.
 */

import type { Env } from '../../../base/index.ts';
import { type ExclusiveLockRequest, waitInQueue } from './metadata-locks.ts';

export type ServerLockMode = 'read' | 'backup';

/** Options for a lock wait. */
export interface LockWaitOptions {
  readonly timeoutMs: number;
  /** Aborts the wait by throwing. */
  checkInterrupted(): void;
  /** Receives the process list state while waiting, and undefined when the wait ends. */
  waitsFor(stage: string | undefined): void;
  /** The name of the session's own lock, which does not block it. */
  readonly own?: string | undefined;
}

const WAIT_STATE_BY_MODE: Readonly<Record<ServerLockMode, string>> = {
  read: 'Waiting for global read lock',
  backup: 'Waiting for backup lock',
};

export class ServerLocks {
  /** True while commits are blocked. */
  isClosed = false;
  #runningCommitCount = 0;
  #runningDdlCount = 0;
  /** The names of the locks that are granted or requested. */
  readonly #locks: Readonly<Record<ServerLockMode, Set<string>>> = { read: new Set(), backup: new Set() };
  readonly #waiters: (() => void)[] = [];
  readonly #env: Pick<Env, 'clock' | 'timers'>;

  constructor(env: Pick<Env, 'clock' | 'timers'>) {
    this.#env = env;
  }

  /**
   * Returns false if commits are blocked. After true, the caller must call `leaveCommit` whatever the outcome of the
   * commit.
   */
  enterCommit(): boolean {
    if (this.isClosed) return false;
    this.#runningCommitCount++;
    return true;
  }

  leaveCommit(): void {
    this.#runningCommitCount--;
  }

  /** Runs a step that the global read lock blocks like a commit. Rejects with 1205 if it cannot start in time. */
  async withCommitLock<T>(wait: LockWaitOptions, step: () => Promise<T>): Promise<T> {
    while (!this.enterCommit()) await this.untilCommitsAllowed(wait, 'Waiting for commit lock');
    try {
      return await step();
    } finally {
      this.leaveCommit();
    }
  }

  /**
   * Resolves when commits are allowed, and rejects with 1205 on timeout. `stage` is the process list state while
   * waiting.
   */
  async untilCommitsAllowed(wait: LockWaitOptions, stage = WAIT_STATE_BY_MODE.read): Promise<void> {
    await this.#untilFree(() => !this.isClosed, wait, stage);
  }

  /** Runs DDL or an account change. Rejects with 1205 if it cannot start in time. */
  async runDdl<T>(wait: LockWaitOptions, change: () => Promise<T>): Promise<T> {
    const { own } = wait;
    const isBlockedBy = (mode: ServerLockMode): boolean => {
      const locks = this.#locks[mode];
      return locks.size > (own !== undefined && locks.has(own) ? 1 : 0);
    };
    const deadlineMs = this.#env.clock.monotonicMs() + wait.timeoutMs;
    for (;;) {
      const mode = (['read', 'backup'] as const).find(isBlockedBy);
      if (mode === undefined) break;
      const timeoutMs = Math.max(0, deadlineMs - this.#env.clock.monotonicMs());
      await this.#untilFree(() => !isBlockedBy(mode), { ...wait, timeoutMs }, WAIT_STATE_BY_MODE[mode]);
    }
    this.#runningDdlCount++;
    try {
      return await change();
    } finally {
      this.#runningDdlCount--;
      this.#wakeWaiters();
    }
  }

  /** Requests a lock. The lock, or the pending request, lasts until `release`. */
  requestLock(mode: ServerLockMode, holder: string): ExclusiveLockRequest {
    const locks = this.#locks[mode];
    locks.add(holder);
    this.#wakeWaiters();
    return {
      isGranted: () => this.#runningDdlCount === 0 && (mode === 'backup' || this.#runningCommitCount === 0),
      release: () => {
        locks.delete(holder);
        this.#wakeWaiters();
      },
    };
  }

  async #untilFree(isFree: () => boolean, wait: LockWaitOptions, stage: string): Promise<void> {
    if (isFree()) return;
    const deadlineMs = this.#env.clock.monotonicMs() + wait.timeoutMs;
    wait.waitsFor(stage);
    try {
      while (!isFree()) {
        const leftMs = deadlineMs - this.#env.clock.monotonicMs();
        await waitInQueue(this.#env, this.#waiters, leftMs, () => wait.checkInterrupted());
        if (!isFree()) wait.checkInterrupted();
      }
    } finally {
      wait.waitsFor(undefined);
    }
  }

  #wakeWaiters(): void {
    this.isClosed = this.#locks.read.size > 0 && this.#runningDdlCount === 0;
    for (const resume of this.#waiters.splice(0)) resume();
  }
}
