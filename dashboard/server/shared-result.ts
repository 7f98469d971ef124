/** Shares the result of an expensive request between visitors, so that the cluster's load does not grow with their number. */

import { type Env, withTimeout } from '../../base/index.ts';

/** Longer than the time after which a request gives up on one unresponsive member. */
const TIMEOUT_MS = 8000;

export class TtlCachedResult<T> {
  readonly #env: Pick<Env, 'clock' | 'timers'>;
  readonly #ttlMs: number;
  readonly #load: () => Promise<T>;
  #result: Promise<T> | undefined;
  /** Infinite while the request runs, so that requests to a cluster that hangs do not pile up. */
  #expiresMs = 0;

  constructor(env: Pick<Env, 'clock' | 'timers'>, lastsMs: number, load: () => Promise<T>) {
    this.#env = env;
    this.#ttlMs = lastsMs;
    this.#load = load;
  }

  /** Rejects if the request fails or takes too long. */
  async get(): Promise<T> {
    const { clock, timers } = this.#env;
    if (this.#result === undefined || clock.monotonicMs() >= this.#expiresMs) {
      this.#expiresMs = Number.POSITIVE_INFINITY;
      this.#result = this.#load().finally(() => {
        this.#expiresMs = clock.monotonicMs() + this.#ttlMs;
      });
    }
    const result = await withTimeout(timers, TIMEOUT_MS, this.#result);
    if (result === undefined) throw new Error(`the cluster did not respond within ${TIMEOUT_MS / 1000} seconds`);
    return result;
  }

  /** Makes the next call load a new result, unless one is being loaded. */
  expire(): void {
    if (Number.isFinite(this.#expiresMs)) this.#expiresMs = 0;
  }
}
