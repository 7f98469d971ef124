/**
 * Collects the results of applying Raft entries during one iteration of the store's Raft loop. The writes of all
 * regions go to the storage engine in one call, unless a barrier divides them. The callbacks (`effects`) then run in log order, once those writes are
 * visible.
 */

import type { WriteOperation } from '../../kv/kv-engine.ts';

export class ApplyBatch {
  readonly operations: WriteOperation[] = [];
  readonly effects: (() => void)[] = [];
  /** Callbacks that run when the engine has exactly the first `operationCount` operations, in ascending order. */
  readonly barriers: { readonly operationCount: number; readonly run: () => void }[] = [];

  get isEmpty(): boolean {
    return this.effects.length === 0 && this.operations.length === 0 && this.barriers.length === 0;
  }

  /** Makes `run` use the engine after the operations that were added so far, and before all others. */
  addBarrier(run: () => void): void {
    this.barriers.push({ operationCount: this.operations.length, run });
  }
}
