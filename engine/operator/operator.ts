/**
 * The interface of physical operators, in the vectorized pull (Volcano) model.
 *
 * - `open` is called once before the first `next`. `close` is called once at the end or after an error, and closes the
 *   children.
 * - `next` returns a batch of at least one row, or null at the end. It returns a promise only if it must wait for I/O
 *   or yield.
 * - The caller owns the returned batch, whose columns have the types in `output`.
 * - An operator that works for long without returning calls `yieldIfDue`, so that Raft heartbeats survive long queries.
 *   It calls `checkInterrupted` once for each batch it consumes.
 * - Memory that outlives one batch is charged to the statement's MemoryTracker.
 */

import type { ValueOrPromise } from '../../base/index.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';

export interface Operator {
  readonly output: readonly FieldType[];
  open(): ValueOrPromise<void>;
  next(): ValueOrPromise<Batch | null>;
  close(): ValueOrPromise<void>;
}
