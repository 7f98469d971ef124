/**
 * A group of the log costs the event loop about as much as a statement does, however few commits it has. So it waits for more of them
 * while the loop is busy with others, and not for a moment once that has nothing else to do.
 */

import type { Clock, Timers } from '../../base/index.ts';

/** A turn that is shorter had no statement in it. */
const BUSY_TURN_MS = 0.03;
const MAX_DELAY_MS = 1.5;

/** Calls `begin` in the next turn of the event loop, or in a later one. */
export function afterBusyTurns(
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
