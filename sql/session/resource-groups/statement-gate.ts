/**
 * Admission control for innodb_thread_concurrency, which limits how many statements run at once. Others wait in FIFO
 * order, and are rejected immediately if the queue is full. Administrators bypass the limit, and so do sessions with an
 * open transaction, which may hold locks that running statements need.
 */

import { type ValueOrPromise, withFinally } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import { MAX_ADMISSION_QUEUE_LENGTH } from './limits.ts';

export class StatementConcurrencyLimiter {
  /** 0 means unlimited. */
  limit = 0;
  #runningCount = 0;
  readonly #queuedStatements = new Set<() => void>();

  /**
   * Runs `work` once admitted, and holds the slot until it settles. `leaveEarly` receives a function that ends the
   * wait. Throws error 1637.
   */
  enter<T>(passes: boolean, work: () => ValueOrPromise<T>, leaveEarly: (begin: () => void) => void): ValueOrPromise<T> {
    if (passes || this.limit === 0 || this.#runningCount < this.limit) return this.#run(work);
    if (this.#queuedStatements.size >= MAX_ADMISSION_QUEUE_LENGTH) throw sqlErrors.tooManyConcurrentTrxs();
    return new Promise<T>((resolve, reject) => {
      const begin = (): void => {
        if (!this.#queuedStatements.delete(begin)) return;
        try {
          resolve(this.#run(work));
        } catch (error) {
          reject(error);
        }
      };
      this.#queuedStatements.add(begin);
      leaveEarly(begin);
    });
  }

  #run<T>(work: () => ValueOrPromise<T>): ValueOrPromise<T> {
    this.#runningCount++;
    return withFinally(work, () => {
      this.#runningCount--;
      this.startQueuedStatements();
    });
  }

  /** Starts waiting statements while slots are free. Call it after raising the limit. */
  startQueuedStatements(): void {
    for (const begin of this.#queuedStatements) {
      if (this.limit !== 0 && this.#runningCount >= this.limit) return;
      begin();
    }
  }
}
