/** Tells whether commits are so frequent that a feed between several processes should batch them for longer. */

import { physicalMsOf, type Ts } from '../../base/index.ts';
import { BUSY_COMMITS_PER_SECOND } from './limits.ts';

const WINDOW_MS = 1000;

export class CommitRate {
  /** Whether the last complete window was busy. */
  isBusy = false;
  #count = 0;
  #windowStartMs = 0;

  countCommit(): void {
    this.#count++;
  }

  /** The feed's timestamps serve as its clock. */
  advanceTo(ts: Ts): void {
    const elapsedMs = physicalMsOf(ts) - this.#windowStartMs;
    if (elapsedMs < WINDOW_MS) return;
    this.isBusy = 1000 * this.#count >= BUSY_COMMITS_PER_SECOND * elapsedMs;
    this.#count = 0;
    this.#windowStartMs += elapsedMs;
  }
}
