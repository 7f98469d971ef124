/**
 * A value that is loaded from the cluster for each use, and stands in with its last version during an outage. While a load
 * is overdue no other one starts, so that requests neither wait nor pile up.
 */

import { reportIfBug, type Timers, withTimeout } from '../../base/index.ts';

export interface RefreshResult<T> {
  readonly value: T;
  /** Why the value is not current. */
  readonly error: Error | undefined;
}

export class LastKnownValue<T> {
  readonly #timers: Timers;
  readonly #waitMs: number;
  #value: T;
  #overdueLoads = 0;

  constructor(timers: Timers, waitMs: number, initial: T) {
    this.#timers = timers;
    this.#waitMs = waitMs;
    this.#value = initial;
  }

  /** Never rejects. */
  async refresh(load: () => Promise<T>): Promise<RefreshResult<T>> {
    if (this.#overdueLoads === 0) {
      const loading = this.#load(load);
      const loaded = await withTimeout(this.#timers, this.#waitMs, loading);
      if (loaded !== undefined) return loaded;
      this.#overdueLoads++;
      void loading.then(() => this.#overdueLoads--);
    }
    return { value: this.#value, error: new Error(`no response within ${this.#waitMs / 1000} seconds`) };
  }

  async #load(load: () => Promise<T>): Promise<RefreshResult<T>> {
    try {
      this.#value = await load();
      return { value: this.#value, error: undefined };
    } catch (error) {
      reportIfBug(error);
      return { value: this.#value, error: error instanceof Error ? error : new Error(String(error)) };
    }
  }
}
