/**
 * Waits until a server is idle. Both servers share the cores, so the background work of one must not overlap the next
 * measurement.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { cpuMicros } from './cpu-time.ts';

const LOOK_MS = 250;
/** A process is idle below this share of one core. */
const IDLE_SHARE = 0.1;
const LIMIT_MS = 600_000;

/** Returns the seconds until the process became idle, or 0 if its CPU time is not available. */
export async function untilAtRest(pid: number | undefined): Promise<number> {
  let waitedMs = 0;
  for (let before = cpuMicros(pid); before !== undefined && waitedMs < LIMIT_MS; waitedMs += LOOK_MS) {
    await delay(LOOK_MS);
    const now = cpuMicros(pid);
    if (now === undefined || now - before <= LOOK_MS * 1000 * IDLE_SHARE) break;
    before = now;
  }
  return waitedMs / 1000;
}
