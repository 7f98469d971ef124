/**
 * While several clients keep the server busy their answers are written a few at a time, at the end of the turn at the latest. Between
 * two statements the system's network code, and a client that it wakes on the same core, push the server's code out of the
 * processor's caches. A client that is alone, or one of few that ask now and then, is answered at once.
 */

import type { Timers } from '../../base/index.ts';

/** With more, clients that could be at work wait for each other. */
const MAX_GATHERED = 4;
/** From one answer to that of another client. */
const BUSY_MS = 0.5;

export interface Answering {
  /** Without effect where it was sent meanwhile. */
  sendAnswer(): void;
}

export class GatheredAnswers {
  readonly #timers: Timers;
  #gathered: Answering[] = [];
  #isScheduled = false;
  #lastId = -1;
  #lastAtMs = Number.NEGATIVE_INFINITY;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** The answer of a connection is complete. */
  add(answering: Answering, connectionId: number, nowMs: number): void {
    const isBusy = connectionId !== this.#lastId && nowMs - this.#lastAtMs < BUSY_MS;
    this.#lastId = connectionId;
    this.#lastAtMs = nowMs;
    if (this.#gathered.push(answering) >= MAX_GATHERED || !isBusy) this.#send();
    else if (!this.#isScheduled) {
      this.#isScheduled = true;
      this.#timers.nextTurn(this.#endTurn);
    }
  }

  readonly #endTurn = (): void => {
    this.#isScheduled = false;
    this.#send();
  };

  #send(): void {
    const gathered = this.#gathered;
    this.#gathered = [];
    for (const answering of gathered) answering.sendAnswer();
  }
}
