/**
 * Collects the results of applying Raft entries during one iteration of the store's Raft loop. The writes of all
 * regions go to the storage engine in one call. The callbacks (`effects`) then run in log order, once those writes are
 * visible.
 */

import type { KeyRange } from '../../../base/index.ts';
import type { WriteOperation } from '../../kv/kv-engine.ts';

export class ApplyBatch {
  readonly operations: WriteOperation[] = [];
  readonly effects: (() => void)[] = [];
  readonly destroyedRanges: { readonly range: KeyRange; readonly done: (error: unknown) => void }[] = [];
  /** Callbacks that run when the engine has exactly the first `operationCount` operations, in ascending order. */
  readonly readPoints: { readonly operationCount: number; readonly read: (isExact: boolean) => void }[] = [];

  get isEmpty(): boolean {
    return this.effects.length === 0 && this.operations.length === 0 && this.destroyedRanges.length === 0;
  }
}
