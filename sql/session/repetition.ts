/** Many calls of one function, in turns of the event loop: BENCHMARK. */

import { type Env, yieldNow } from '../../base/index.ts';
import { StatementSuspended } from '../../engine/index.ts';

/** How long calls are made before others get a turn, and how many before the clock is looked at. */
const TURN_MS = 1;
const MAX_CALLS_PER_LOOK = 1024;

export class Repetition {
  readonly #times: number;
  readonly #action: () => void;
  readonly #env: Env;
  #done = 0;
  #callsPerLook = 1;

  constructor(times: number, action: () => void, env: Env) {
    this.#times = times;
    this.#action = action;
    this.#env = env;
  }

  /** Makes calls for one turn. Answers what to wait for before the next one; undefined when all calls were made. */
  goOn(): Promise<void> | undefined {
    const { clock, timers } = this.#env;
    let lookedAtMs = clock.monotonicMs();
    const endMs = lookedAtMs + TURN_MS;
    while (this.#done < this.#times) {
      const next = Math.min(this.#times, this.#done + this.#callsPerLook);
      try {
        for (; this.#done < next; this.#done++) this.#action();
      } catch (error) {
        // The call is made again, and finds what it waited for.
        if (error instanceof StatementSuspended) return error.ready;
        throw error;
      }
      const nowMs = clock.monotonicMs();
      if (nowMs >= endMs && this.#done < this.#times) return yieldNow(timers);
      const isQuick = nowMs - lookedAtMs < TURN_MS / 4;
      this.#callsPerLook = isQuick
        ? Math.min(MAX_CALLS_PER_LOOK, this.#callsPerLook * 2)
        : 1 + (this.#callsPerLook >> 1);
      lookedAtMs = nowMs;
    }
    return undefined;
  }
}
