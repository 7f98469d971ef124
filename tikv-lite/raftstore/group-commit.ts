/**
 * Group commit delay. A Raft log write has a fixed CPU cost of about one statement, so while the event loop is busy the
 * write waits up to 1.5 ms for more commits. On an idle event loop it does not wait.
 */

import type { Clock, Timers } from '../../base/index.ts';

/** A shorter event-loop iteration ran no statement. */
const BUSY_TURN_MS = 0.03;
const MAX_DELAY_MS = 1.5;

/** Calls `begin` in the first event-loop iteration that follows an idle one, or after the maximum delay. */
export function afterGroupCommitDelay(
  clock: Pick<Clock, 'monotonicMs'>,
  timers: Pick<Timers, 'nextTurn'>,
  begin: () => void,
): void {
  const sinceMs = clock.monotonicMs();
  let lastMs = sinceMs;
  const look = (): void => {
    const nowMs = clock.monotonicMs();
    const wasBusy = nowMs - lastMs > BUSY_TURN_MS;
    lastMs = nowMs;
    if (wasBusy && nowMs - sinceMs < MAX_DELAY_MS) timers.nextTurn(look);
    else begin();
  };
  timers.nextTurn(look);
}
