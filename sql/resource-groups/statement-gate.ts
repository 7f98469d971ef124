/**
 * innodb_thread_concurrency: how many statements run at a time. The others wait in the order in which they came; when too many do,
 * the next one hears at once that the server is overloaded. A session with an open transaction passes, since it may hold what those
 * inside wait for, and so does an administrator.
 */

import { isPromise, type ValueOrPromise } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';
import { MAX_GATED_STATEMENTS } from './limits.ts';

export class StatementGate {
  /** 0: as many as there are. */
  limit = 0;
  #running = 0;
  readonly #waiting = new Set<() => void>();

  get waitingCount(): number {
    return this.#waiting.size;
  }

  /** `work` is over when it settles. `leaveEarly` is handed a function that ends the wait at once. Throws 1637. */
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
    let done: ValueOrPromise<T>;
    try {
      done = work();
    } catch (error) {
      this.#leave();
      throw error;
    }
    if (isPromise(done)) return done.finally(() => this.#leave());
    this.#leave();
    return done;
  }

  #leave(): void {
    this.#running--;
    this.admit();
  }

  /** To be called when the limit was raised. */
  admit(): void {
    for (const begin of this.#waiting) {
      if (this.limit !== 0 && this.#running >= this.limit) return;
      begin();
    }
  }
}
