/** Lets the pages of a copy take their turns one behind the other, and behind the short statements of clients. */

import { pause, type Timers, yieldNow } from '../base/index.ts';

/** A page waits so many milliseconds at most: on a server that is never idle the copy goes on all the same. */
const MAX_WAITS = 3;

export class GivingWay {
  readonly #timers: Timers;
  readonly #areOthersServed: () => boolean;
  #last: Promise<void> = Promise.resolve();

  constructor(timers: Timers, areOthersServed: () => boolean) {
    this.#timers = timers;
    this.#areOthersServed = areOthersServed;
  }

  /** Resolves in a turn of the event loop that no other caller has. */
  turn(): Promise<void> {
    this.#last = this.#last.then(() => this.#wait());
    return this.#last;
  }

  async #wait(): Promise<void> {
    await yieldNow(this.#timers);
    for (let waits = 0; waits < MAX_WAITS && this.#areOthersServed(); waits++) await pause(this.#timers, 1);
  }
}
