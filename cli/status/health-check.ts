/** Runs the health check of a process with a time limit. */

import { messageOf, realEnv, withTimeout } from '../../base/index.ts';
import type { StatusSource } from './status-server.ts';

/** Returns the reason why the check fails, if it does. After `limitMs`, it returns the result of `whenLate`. */
export async function healthFailure(
  source: Pick<StatusSource, 'health'>,
  limitMs: number,
  whenLate: () => string | undefined,
): Promise<string | undefined> {
  try {
    const passed = source.health().then(() => true);
    return (await withTimeout(realEnv.timers, limitMs, passed)) ? undefined : whenLate();
  } catch (error) {
    return messageOf(error);
  }
}
