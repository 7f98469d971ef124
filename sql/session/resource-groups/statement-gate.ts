/**
 * Admission control for innodb_thread_concurrency, which limits how many statements run at once. Others wait in FIFO
 * order, and are rejected immediately if the queue is full. Administrators bypass the limit, and so do sessions with an
 * open transaction, which may hold locks that running statements need.
 */

import { type ValueOrPromise, withFinally } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import { MAX_GATED_STATEMENTS } from './limits.ts';

export class StatementGate {
  /** 0 means unlimited. */
  limit = 0;
  #running = 0;
  readonly #waiting = new Set<() => void>();

  /**
   * Runs `work` once admitted, and holds the slot until it settles. `leaveEarly` receives a function that ends the
   * wait. Throws error 1637.
   */
  enter<T>(passes: boolean, work: () => ValueOrPromise<T>, leaveEarly: (begin: () => void) => void): ValueOrPromise<T> {
    if (passes || this.limit === 0 || this.#running < this.limit) return this.#run(work);
    if (this.#waiting.size >= MAX_GATED_STATEMENTS) throw sqlErrors.tooManyConcurrentTrxs();
    return new Promise<T>((resolve, reject) => {
      const begin = (): void => {
        if (!this.#waiting.delete(begin)) return;
        try {
          resolve(this.#run(work));
        } catch (error) {
          reject(error);
        }
      };
      this.#waiting.add(begin);
      leaveEarly(begin);
    });
  }

  #run<T>(work: () => ValueOrPromise<T>): ValueOrPromise<T> {
    this.#running++;
    return withFinally(work, () => {
      this.#running--;
      this.admit();
    });
  }

  /** Starts waiting statements while slots are free. Call it after raising the limit. */
  admit(): void {
    for (const begin of this.#waiting) {
      if (this.limit !== 0 && this.#running >= this.limit) return;
      begin();
    }
  }
}
