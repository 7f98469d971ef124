/**
 * Limits the rate of new writes while the storage engine's compactions lag. Commands wait here before they take latches,
 * so reads, lock resolution and Raft continue. The waiting commands get equal shares of the rate (processor sharing),
 * so a small write never waits for a large one to finish.
 */

import type { Env } from '../../base/index.ts';
import type { KvEngine } from '../kv/kv-engine.ts';

const ROUND_MS = 10;
/** Half of the time after which a client repeats its call. */
const MAX_WAIT_MS = 2500;
/** Commands that fit into this share of a round's bytes do not wait at all. */
const IMMEDIATE_SHARE = 1 / 2;
/** What the engine stores for a key in addition to its bytes and its value. */
const KEY_OVERHEAD_BYTES = 32;

interface Waiter {
  missingBytes: number;
  readonly deadlineMs: number;
  readonly resume: () => void;
}

export class WriteThrottle {
  /** The total time during which commands have waited. */
  throttledMs = 0;
  readonly #engine: Pick<KvEngine, 'writeRateLimit'>;
  readonly #env: Pick<Env, 'clock' | 'timers'>;
  #waiters: Waiter[] = [];
  #isRoundOpen = false;
  /** The bytes that were admitted in this round without waiting. */
  #immediateBytes = 0;

  constructor(engine: Pick<KvEngine, 'writeRateLimit'>, env: Pick<Env, 'clock' | 'timers'>) {
    this.#engine = engine;
    this.#env = env;
  }

  get isActive(): boolean {
    return this.#engine.writeRateLimit !== undefined;
  }

  /** Returns a promise if the write has to wait. It never rejects. */
  admit(keys: number, dataBytes: number): Promise<void> | undefined {
    const bytes = keys * KEY_OVERHEAD_BYTES + dataBytes;
    this.#openRound();
    if (this.#immediateBytes + bytes <= IMMEDIATE_SHARE * this.#bytesIn(ROUND_MS)) {
      this.#immediateBytes += bytes;
      return undefined;
    }
    const deadlineMs = this.#env.clock.monotonicMs() + MAX_WAIT_MS;
    return new Promise((resume) => {
      this.#waiters.push({ missingBytes: bytes, deadlineMs, resume });
    });
  }

  #bytesIn(durationMs: number): number {
    return ((this.#engine.writeRateLimit ?? Number.POSITIVE_INFINITY) * durationMs) / 1000;
  }

  #openRound(): void {
    if (this.#isRoundOpen) return;
    this.#isRoundOpen = true;
    const beganMs = this.#env.clock.monotonicMs();
    this.#env.timers.after(ROUND_MS, () => this.#closeRound(beganMs));
  }

  #closeRound(beganMs: number): void {
    const nowMs = this.#env.clock.monotonicMs();
    // The smallest go first, so that the others get what those leave of their shares.
    const waiters = this.#waiters.sort((a, b) => a.missingBytes - b.missingBytes);
    let freeBytes = Math.max(0, this.#bytesIn(Math.max(ROUND_MS, nowMs - beganMs)) - this.#immediateBytes);
    if (waiters.length > 0) this.throttledMs += nowMs - beganMs;
    this.#waiters = [];
    this.#immediateBytes = 0;
    this.#isRoundOpen = false;
    for (const [at, waiter] of waiters.entries()) {
      const granted = Math.min(waiter.missingBytes, freeBytes / (waiters.length - at));
      freeBytes -= granted;
      waiter.missingBytes -= granted;
      if (waiter.missingBytes === 0 || nowMs >= waiter.deadlineMs) waiter.resume();
      else this.#waiters.push(waiter);
    }
    if (this.#waiters.length > 0) this.#openRound();
  }
}
