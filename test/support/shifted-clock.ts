/**
 * Loaded into a server with `--import`. It adds the milliseconds in the file `TEST_CLOCK_FILE` to the wall clock, in all
 * threads and child processes that inherit the argument. The monotonic clock is unaffected, as when an operator sets the time.
 */

import { readFileSync } from 'node:fs';

const REREAD_MS = 20;
const path = process.env['TEST_CLOCK_FILE'];
const systemNow = Date.now;
let shiftMs = 0;
let readAtMs = Number.NEGATIVE_INFINITY;

if (path !== undefined) {
  Date.now = (): number => {
    if (performance.now() - readAtMs >= REREAD_MS) {
      shiftMs = Number(readFileSync(path, 'utf8'));
      readAtMs = performance.now();
    }
    return systemNow() + shiftMs;
  };
  globalThis.Date = new Proxy(Date, {
    construct: (target, args, newTarget) =>
      Reflect.construct(target, args.length === 0 ? [Date.now()] : args, newTarget),
  });
}
