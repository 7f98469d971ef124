/**
 * Applies a large Raft entry in parts, over several event-loop iterations. The entry is durable as a whole before its
 * first part is applied, and log replay applies it in one step, so a crash cannot leave a part of it.
 *
 * Later write entries are applied without waiting for the remaining parts. That gives the same result as log order,
 * because the proposer keeps other writers away from its keys until the last part is applied. Everything that relies on
 * the engine matching the applied index waits for the remaining parts (a checkpoint or a copy of the store), or applies
 * them first (any other kind of entry).
 */

import type { Timers } from '../../base/index.ts';
import { APPLY_BYTES_PER_ITERATION } from './limits.ts';
import { ApplyBatch } from './peer/apply-batch.ts';

export interface GradualWrite {
  /** The parts that are still to be applied. */
  readonly parts: Buffer[];
  /** Adds the operations and effects of a part to the batch. */
  apply(part: Buffer, batch: ApplyBatch): void;
  /** Called when the last part is visible. */
  done(): void;
}

export class GradualWrites {
  readonly #timers: Timers;
  readonly #commit: (batch: ApplyBatch) => void;
  readonly #writes: GradualWrite[] = [];
  readonly #waiters: (() => void)[] = [];
  #isScheduled = false;

  /** `commit` writes a batch to the engine and runs its effects. */
  constructor(timers: Timers, commit: (batch: ApplyBatch) => void) {
    this.#timers = timers;
    this.#commit = commit;
  }

  get arePending(): boolean {
    return this.#writes.length > 0;
  }

  add(write: GradualWrite): void {
    this.#writes.push(write);
    this.#schedule();
  }

  /** Adds all remaining parts to the batch. */
  finish(batch: ApplyBatch): void {
    this.#applyNextParts(batch, Number.POSITIVE_INFINITY);
  }

  /** Calls `read` at a moment at which no entry is partly applied. */
  async whenApplied<T>(read: () => T): Promise<T> {
    while (this.arePending) await new Promise<void>((resolve) => this.#waiters.push(resolve));
    return read();
  }

  #schedule(): void {
    if (this.#isScheduled || !this.arePending) return;
    this.#isScheduled = true;
    this.#timers.nextTurn(() => {
      this.#isScheduled = false;
      const batch = new ApplyBatch();
      this.#applyNextParts(batch, APPLY_BYTES_PER_ITERATION);
      this.#schedule();
      this.#commit(batch);
    });
  }

  #applyNextParts(batch: ApplyBatch, maxBytes: number): void {
    for (let bytes = 0; this.arePending && bytes < maxBytes; ) {
      const write = this.#writes[0]!;
      const part = write.parts.shift()!;
      bytes += part.length;
      write.apply(part, batch);
      if (write.parts.length > 0) continue;
      this.#writes.shift();
      batch.effects.push(() => write.done());
    }
    if (!this.arePending) for (const resume of this.#waiters.splice(0)) resume();
  }
}
