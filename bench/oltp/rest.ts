/** Both servers share the cores: what one has left to do in the background must not run into the time of the next measurement. */

import { setTimeout as delay } from 'node:timers/promises';
import { cpuMicros } from './cpu-time.ts';

const LOOK_MS = 250;
/** Of one core. */
const IDLE_SHARE = 0.1;
const LIMIT_MS = 600_000;

/** Answers the seconds until the process was at rest; 0 where that cannot be seen. */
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
