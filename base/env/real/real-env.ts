/** Node's clock, timers, randomness, disk and network behind the `Env` interfaces. */

import { randomBytes, randomInt } from 'node:crypto';
import type { Clock, Env, Random, TimerHandle, Timers } from '../env.ts';
import { OwnTurns } from '../own-turns.ts';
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

const nodeTimers: Timers = {
  after(delayMs: number, callback: () => void): TimerHandle {
    const timer = setTimeout(callback, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
  nextTurn(callback: () => void): void {
    setImmediate(callback);
  },
};

const { ownTurn, beginShortWork, freeTurn } = new OwnTurns(realClock, nodeTimers);
const realTimers: Timers = { ...nodeTimers, ownTurn, beginShortWork, freeTurn };

const realRandom: Random = {
  float: () => Math.random(),
  below: (bound: number) => (bound < 2 ** 47 ? randomInt(bound) : Math.floor(Math.random() * bound)),
  bytes: (length: number) => randomBytes(length),
};

/** The environment of a running server. */
export const realEnv: Env = {
  clock: realClock,
  timers: realTimers,
  random: realRandom,
  disk: realDisk,
  network: realNetwork,
  host: realHost,
};
