/**
 * Allocates ids that are unique in the cluster. Ids are reserved in batches, and each reservation is persisted before
 * its ids are used.
 */

import { reportIfBug } from '../../base/index.ts';
import type { DurableStateStore } from '../state/durable-state.ts';

const IDS_PER_RESERVATION = 1000;

export class IdAllocator {
  readonly #stateKeeper: DurableStateStore;
  #next: number;
  #isReserving = false;

  /** Ids that were reserved but not used before a restart are skipped. */
  constructor(file: DurableStateStore) {
    this.#stateKeeper = file;
    this.#next = file.state.idBound;
  }

  /** Allocates `count` consecutive ids and returns the first. Rejects if the bound cannot be persisted. */
  async allocate(count: number): Promise<number> {
    const first = this.#next;
    const end = first + count;
    this.#next = end;
    if (end > this.#stateKeeper.state.idBound) {
      await this.#raiseBound(end + IDS_PER_RESERVATION);
    }
    return first;
  }

  /** Returns one id from the persisted window without waiting, or undefined while the next window is being reserved. */
  tryAllocate(): number | undefined {
    const { idBound } = this.#stateKeeper.state;
    if (idBound - this.#next < IDS_PER_RESERVATION / 2) this.#reserveIdRange();
    return this.#next < idBound ? this.#next++ : undefined;
  }

  /** Reserves enough ids for `count` calls of `tryAllocate`. Rejects like `allocate`. */
  async reserveIds(count: number): Promise<void> {
    const bound = this.#next + count;
    if (bound > this.#stateKeeper.state.idBound) await this.#raiseBound(bound + IDS_PER_RESERVATION);
  }

  /** Marks all ids below `id` as used. */
  skipTo(id: number): void {
    this.#next = Math.max(this.#next, id);
  }

  /** Reserves the next window in the background. After a failure, a later call tries again. */
  #reserveIdRange(): void {
    if (this.#isReserving) return;
    this.#isReserving = true;
    this.#raiseBound(this.#next + IDS_PER_RESERVATION)
      .catch(reportIfBug)
      .finally(() => {
        this.#isReserving = false;
      });
  }

  async #raiseBound(bound: number): Promise<void> {
    await this.#stateKeeper.change((state) => (state.idBound >= bound ? state : { ...state, idBound: bound }));
  }
}
