/** The production `Env`: Node's clock, timers, randomness, disk and network. */

import { randomBytes, randomInt } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import { type LoopTimers, withScheduler } from '../../scheduler/scheduler.ts';
import type { Clock, Env, Random, TimerHandle } from '../env.ts';
import { realDisk } from './real-disk.ts';
import { realHost } from './real-host.ts';
import { realNetwork } from './real-network.ts';
import { wallClock } from './wall-clock.ts';

const idleMs = (): number => performance.nodeTiming?.idleTime ?? 0;

const realClock: Clock = {
  nowMs: () => Date.now(),
  nowMicros: wallClock(
    () => Date.now(),
    () => performance.now(),
    performance.timeOrigin,
  ),
  monotonicMs: () => performance.now(),
  idleMs,
};

const nodeTimers: LoopTimers = {
  after(delayMs: number, callback: () => void): TimerHandle {
    const timer = setTimeout(callback, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
  nextTurn(callback: () => void): void {
    setImmediate(callback);
  },
};

/** Multiples of this interval, up to the maximum, are coalesced. */
const COALESCED_STEP_MS = 500;
const MAX_COALESCED_TIMER_MS = 15_000;
/** A timer may fire slightly early, and must not then be set to the same moment again. */
const MIN_COALESCED_TIMER_MS = 50;

/** Aligns rounds to multiples of their interval on the wall clock, so that they also coincide among processes. */
function coalesceTimerInterval(intervalMs: number): number {
  if (intervalMs === 0 || intervalMs > MAX_COALESCED_TIMER_MS || intervalMs % COALESCED_STEP_MS !== 0)
    return intervalMs;
  const delayMs = intervalMs - (Date.now() % intervalMs);
  return delayMs < MIN_COALESCED_TIMER_MS ? delayMs + intervalMs : delayMs;
}

/** A call to the operating system's generator costs as much for a few bytes as for this many. */
const RANDOM_POOL_BYTES = 2048;
let randomPool: Uint8Array = new Uint8Array(0);

/** Returns a copy, and clears the bytes in the pool, because they may become a secret. */
function pooledRandomBytes(length: number): Uint8Array {
  if (length > RANDOM_POOL_BYTES / 16) return randomBytes(length);
  if (randomPool.length < length) randomPool = randomBytes(RANDOM_POOL_BYTES);
  const bytes = Buffer.alloc(length);
  bytes.set(randomPool.subarray(0, length));
  randomPool = randomPool.fill(0, 0, length).subarray(length);
  return bytes;
}

const realRandom: Random = {
  float: () => Math.random(),
  below: (bound: number) => (bound < 2 ** 47 ? randomInt(bound) : Math.floor(Math.random() * bound)),
  bytes: pooledRandomBytes,
};

/** The environment of a running server. */
export const realEnv: Env = {
  clock: realClock,
  timers: { ...withScheduler(realClock, nodeTimers, idleMs), coalesce: coalesceTimerInterval },
  random: realRandom,
  disk: realDisk,
  network: realNetwork,
  host: realHost,
};
