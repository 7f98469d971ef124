/**
 * Waits that can be interrupted. Each waiter supplies a check function, which cancels the wait by throwing. One shared
 * timer polls the check functions, and runs only while there are waiters.
 */

import { GcFriendlySet } from '../gc-friendly-map.ts';
import { isPromise, type ValueOrPromise } from '../value-or-promise.ts';
import type { Timers } from './env.ts';

/** The interval between checks. */
const POLL_MS = 100;

interface Wait {
  readonly check: () => void;
  readonly cancel: (reason: unknown) => void;
}

export class InterruptibleWaits {
  readonly #timers: Timers;
  readonly #waits = new GcFriendlySet<Wait>();
  #isPolling = false;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /**
   * Settles like `work`, unless `check` throws first. In that case it rejects with that error, and the result or
   * failure of `work` is ignored. Without `check`, or if `work` is not a promise, returns `work` itself.
   */
  waitFor<T>(work: ValueOrPromise<T>, check: (() => void) | undefined): ValueOrPromise<T> {
    if (check === undefined || !isPromise(work)) return work;
    return new Promise((resolve, reject) => {
      const wait: Wait = { check, cancel: reject };
      this.#waits.add(wait);
      this.#schedulePoll();
      work.then(
        (value) => {
          this.#waits.delete(wait);
          resolve(value);
        },
        (error: unknown) => {
          this.#waits.delete(wait);
          reject(error);
        },
      );
    });
  }

  #schedulePoll(): void {
    if (this.#isPolling) return;
    this.#isPolling = true;
    this.#timers.after(POLL_MS, () => {
      this.#isPolling = false;
      this.#poll();
    });
  }

  #poll(): void {
    for (const wait of this.#waits) {
      try {
        wait.check();
      } catch (reason) {
        this.#waits.delete(wait);
        wait.cancel(reason);
      }
    }
    if (this.#waits.size > 0) this.#schedulePoll();
  }
}
