/** The loop for a call that is repeated at a fixed interval until it succeeds, and whose wait is logged once. */

import type { Timers } from './env/env.ts';
import { pause } from './env/pauses.ts';

export interface RetryOptions {
  readonly timers: Timers;
  readonly intervalMs: number;
  /** Returns whether another attempt follows this error. It is also the place for a deadline. */
  readonly shouldRetry: (error: unknown) => boolean;
  /** Called with the first error after which another attempt follows. */
  readonly onFirstFailure: (error: Error) => void;
}

/** Resolves to the first result of `attempt`. Rejects with the first error that is not to be retried. */
export async function retry<T>(attempt: () => Promise<T>, options: RetryOptions): Promise<T> {
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await attempt();
    } catch (error) {
      if (!options.shouldRetry(error)) throw error;
      if (isFirst) options.onFirstFailure(error as Error);
    }
    await pause(options.timers, options.intervalMs);
  }
}
