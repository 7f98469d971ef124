/**
 * Loaded into a server with `--import`. It adds the milliseconds in two optional files to the wall clock: `TEST_CLOCK_FILE`
 * for this server, and `TEST_TIME_FILE` for all servers of a test. That applies to all threads and child processes that
 * inherit the argument. The monotonic clock is unaffected, as when an operator sets the time.
 */

import { readFileSync } from 'node:fs';

const REREAD_MS = 20;
const paths = ['TEST_CLOCK_FILE', 'TEST_TIME_FILE'].flatMap((name) => process.env[name] ?? []);
const systemNow = Date.now;
let shiftMs = 0;
let readAtMs = Number.NEGATIVE_INFINITY;

if (paths.length > 0) {
  Date.now = (): number => {
    if (performance.now() - readAtMs >= REREAD_MS) {
      shiftMs = paths.reduce((sum, path) => sum + Number(readFileSync(path, 'utf8')), 0);
      readAtMs = performance.now();
    }
    return systemNow() + shiftMs;
  };
  globalThis.Date = new Proxy(Date, {
    construct: (target, args, newTarget) =>
      Reflect.construct(target, args.length === 0 ? [Date.now()] : args, newTarget),
  });
}
