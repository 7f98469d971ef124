/**
 * Loaded into a server with `--import`. It appends the milliseconds of each long iteration of the event loop to the file
 * that its URL names. On Linux it measures the CPU time of the main thread, which other processes do not inflate.
 */

import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

const INTERVAL_MS = 10;
const LONG_MS = 50;
const STATISTICS = '/proc/thread-self/stat';
const CLOCK_TICK_MS = 10;

function threadCpuMs(): number {
  const text = readFileSync(STATISTICS, 'latin1');
  const [user, system] = text.slice(text.lastIndexOf(')')).split(' ').slice(12);
  return (Number(user) + Number(system)) * CLOCK_TICK_MS;
}

const file = new URL(import.meta.url).searchParams.get('file');
// Helper processes may inherit the flag, and may block for as long as they like.
if (file !== null && isMainThread && process.argv.includes('start')) {
  const busyMs = existsSync(STATISTICS) ? threadCpuMs : () => performance.eventLoopUtilization().active;
  let lastMs = busyMs();
  setInterval(() => {
    const nowMs = busyMs();
    if (nowMs - lastMs >= LONG_MS) appendFileSync(file, `${Math.round(nowMs - lastMs)}\n`);
    lastMs = nowMs;
  }, INTERVAL_MS).unref();
}
