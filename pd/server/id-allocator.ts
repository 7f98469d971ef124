/**
 * Allocates ids that are unique in the cluster. Ids are reserved in batches, and each reservation is persisted before
 * its ids are used.
 */

import { reportIfBug } from '../../base/index.ts';
import type { StateKeeper } from '../state/durable-state.ts';

const WINDOW = 1000;

export class IdAllocator {
  readonly #file: StateKeeper;
  #next: number;
  #isReserving = false;

  /** Ids that were reserved but not used before a restart are skipped. */
  constructor(file: StateKeeper) {
    this.#file = file;
    this.#next = file.state.idBound;
  }

  /** Allocates `count` consecutive ids and returns the first. Rejects if the bound cannot be persisted. */
  async allocate(count: number): Promise<number> {
    const first = this.#next;
    const end = first + count;
    this.#next = end;
    if (end > this.#file.state.idBound) {
      await this.#raiseBound(end + WINDOW);
    }
    return first;
  }

  /** Returns one id from the persisted window without waiting, or undefined while the next window is being reserved. */
  takeNow(): number | undefined {
    const { idBound } = this.#file.state;
    if (idBound - this.#next < WINDOW / 2) this.#reserve();
    return this.#next < idBound ? this.#next++ : undefined;
  }

  /** Reserves enough ids for `count` calls of `takeNow`. Rejects like `allocate`. */
  async prepare(count: number): Promise<void> {
    const bound = this.#next + count;
    if (bound > this.#file.state.idBound) await this.#raiseBound(bound + WINDOW);
  }

  /** Marks all ids below `id` as used. */
  skipTo(id: number): void {
    this.#next = Math.max(this.#next, id);
  }

  /** Reserves the next window in the background. After a failure, a later call tries again. */
  #reserve(): void {
    if (this.#isReserving) return;
    this.#isReserving = true;
    this.#raiseBound(this.#next + WINDOW)
      .catch(reportIfBug)
      .finally(() => {
        this.#isReserving = false;
      });
  }

  async #raiseBound(bound: number): Promise<void> {
    await this.#file.change((state) => (state.idBound >= bound ? state : { ...state, idBound: bound }));
  }
}
