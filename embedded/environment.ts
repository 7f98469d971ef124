/**
 * The clock and timers of an embedded database, which runs in the application's process. The application's tests may
 * fake timers and the current time, and an idle database must not keep the process alive.
 *
 * The database therefore uses Node's real timers, captured when this module loads, and unrefs them. If the application
 * replaces Date.now, that affects only the current time that SQL statements see.
 */

import { performance } from 'node:perf_hooks';
import { clearTimeout, setImmediate, setInterval, setTimeout } from 'node:timers';
import {
  type Clock,
  type Disk,
  type Env,
  type Host,
  type Random,
  realEnv,
  Task,
  type ValueOrPromise,
  wallClock,
  withScheduler,
} from '../base/index.ts';

const monotonicMs = performance.now.bind(performance);
const unfakedDateNow = Date.now;
const startedMs = unfakedDateNow() - monotonicMs();

export const unfakedTimers = withScheduler(
  { monotonicMs },
  {
    after(delayMs, callback) {
      const timer = setTimeout(callback, delayMs);
      timer.unref();
      return { cancel: () => clearTimeout(timer) };
    },
    nextTurn: (callback) => void setImmediate(callback),
  },
  () => performance.nodeTiming?.idleTime ?? 0,
);

const genuineMicros = wallClock(unfakedDateNow, monotonicMs, performance.timeOrigin);

/** While it is this close to the real clock, the storage clock shows the same microseconds as NOW(6). */
const SAME_CLOCK_MICROS = 2000;

function storageMicros(): number {
  const [steady, genuine] = [Math.floor((startedMs + monotonicMs()) * 1000), genuineMicros()];
  return Math.abs(genuine - steady) < SAME_CLOCK_MICROS ? genuine : steady;
}

/** Storage orders its data by a clock that never jumps. */
const storageClock: Clock = { nowMs: () => Math.floor(storageMicros() / 1000), nowMicros: storageMicros, monotonicMs };

/**
 * Returns the SQL clock in microseconds. A faked clock has whole milliseconds, as the test expects, and the real one
 * has microseconds.
 */
function microsecondClock(now: (() => number) | undefined): () => number {
  return () => {
    if (now !== undefined) return Math.floor(now() * 1000);
    return Date.now === unfakedDateNow ? genuineMicros() : Math.floor(Date.now() * 1000);
  };
}

export interface EmbeddedEnv {
  readonly storage: Env;
  readonly sql: Env;
}

export interface EmbeddedEnvOptions {
  readonly disk: Disk;
  readonly host?: Host;
  readonly now?: (() => number) | undefined;
  readonly random?: Random | undefined;
}

export function embeddedEnv(options: EmbeddedEnvOptions): EmbeddedEnv {
  const { disk, host = realEnv.host, now, random = realEnv.random } = options;
  const storage: Env = { ...realEnv, disk, host, timers: unfakedTimers, clock: storageClock };
  return { storage, sql: { ...storage, random, clock: { ...storageClock, nowMicros: microsecondClock(now) } } };
}

/**
 * All statements of the host program count as one task. A loop of statements that are served from memory would otherwise never
 * return to the event loop, and whatever it waits for would never happen.
 */
export const hostApplicationTask = new Task({ clock: storageClock, timers: unfakedTimers }, { priority: 'high' });

const FOREVER_MS = 2 ** 31 - 1;

/**
 * Keeps the process alive while a call is pending, and until the end of that event-loop iteration. A sequence of calls
 * therefore refs the timer only once.
 */
class KeepAlive {
  readonly #timer = setInterval(() => undefined, FOREVER_MS).unref();
  #pendingOperations = 0;
  #keepsProcessAlive = false;
  #isTimerUnrefScheduled = false;

  async during<T>(work: ValueOrPromise<T>): Promise<T> {
    this.#pendingOperations++;
    if (!this.#keepsProcessAlive) {
      this.#keepsProcessAlive = true;
      this.#timer.ref();
    }
    try {
      return await work;
    } finally {
      if (--this.#pendingOperations === 0 && !this.#isTimerUnrefScheduled) this.#scheduleTimerUnref();
    }
  }

  #scheduleTimerUnref(): void {
    this.#isTimerUnrefScheduled = true;
    setImmediate(() => {
      this.#isTimerUnrefScheduled = false;
      if (this.#pendingOperations > 0) return;
      this.#keepsProcessAlive = false;
      this.#timer.unref();
    });
  }
}

export const keepAlive = new KeepAlive();
