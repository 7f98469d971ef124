/**
 * The delay for group commit. Each Raft log write has a fixed CPU cost, about as much as executing one statement. While
 * the event loop is busy, a write therefore waits up to 1.5 ms so that more commits can share it. On an idle event loop
 * it does not wait.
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
