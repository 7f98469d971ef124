/** Replaces `../real/real-env.ts`: the `Env` of a page or a web worker. Its disk is in memory, and it has no network. */

import { withScheduler } from '../../scheduler/scheduler.ts';
import type { Clock, Env, Host, Random } from '../env.ts';
import { MemoryDisk } from '../memory-disk.ts';
import { wallClock } from '../real/wall-clock.ts';
import { unavailableInBrowser } from '../unavailable.ts';
import { browserSite } from './browser-site.ts';
import { performance } from './node-perf-hooks.ts';
import { clearTimeout, setImmediate, setTimeout } from './node-timers.ts';

/** The most bytes that one call of getRandomValues fills. */
const MAX_RANDOM_BYTES = 65_536;
/** Browsers do not report their limit. Desktop browsers allow a page at least this much. */
const HEAP_LIMIT_BYTES = 2 * 1024 ** 3;

const clock: Clock = {
  nowMs: () => Date.now(),
  nowMicros: wallClock(() => Date.now(), performance.now),
  monotonicMs: performance.now,
};

const random: Random = {
  float: () => Math.random(),
  below: (bound) => Math.floor(Math.random() * bound),
  bytes: (length) => {
    const bytes = Buffer.alloc(length);
    for (let at = 0; at < length; at += MAX_RANDOM_BYTES)
      crypto.getRandomValues(bytes.subarray(at, at + MAX_RANDOM_BYTES));
    return bytes;
  },
};

/** The size of the heap is unknown, so only the memory trackers of the statements limit it. */
const host: Host = {
  heapLimitBytes: HEAP_LIMIT_BYTES,
  heapUsedBytes: () => 0,
  memoryBytes: HEAP_LIMIT_BYTES,
  temporaryDirectory: '/tmp',
  processors: 1,
  variables: {},
};

const rejectNetworkAccess = (): Promise<never> => Promise.reject(unavailableInBrowser('A network connection'));

export const realEnv: Env = {
  clock,
  timers: withScheduler(clock, {
    after: (delayMs, callback) => {
      const timer = setTimeout(callback, delayMs);
      return { cancel: () => clearTimeout(timer) };
    },
    nextTurn: setImmediate,
  }),
  random,
  disk: new MemoryDisk(),
  network: { listen: rejectNetworkAccess, connect: rejectNetworkAccess, fetch: rejectNetworkAccess },
  host,
  site: browserSite,
};
