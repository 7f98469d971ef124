/** The production `Env`: Node's clock, timers, randomness, disk and network. */

import { randomBytes, randomInt } from 'node:crypto';
import { type LoopTimers, withScheduler } from '../../scheduler/scheduler.ts';
import type { Clock, Env, Random, TimerHandle } from '../env.ts';
import { realDisk } from './real-disk.ts';
import { realHost } from './real-host.ts';
import { realNetwork } from './real-network.ts';
import { wallClock } from './wall-clock.ts';

const realClock: Clock = {
  nowMs: () => Date.now(),
  nowMicros: wallClock(
    () => Date.now(),
    () => performance.now(),
  ),
  monotonicMs: () => performance.now(),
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

const realRandom: Random = {
  float: () => Math.random(),
  below: (bound: number) => (bound < 2 ** 47 ? randomInt(bound) : Math.floor(Math.random() * bound)),
  bytes: (length: number) => randomBytes(length),
};

/** The environment of a running server. */
export const realEnv: Env = {
  clock: realClock,
  timers: withScheduler(realClock, nodeTimers, () => performance.nodeTiming.idleTime),
  random: realRandom,
  disk: realDisk,
  network: realNetwork,
  host: realHost,
};
