/** Merges inputs that are sorted in the same order. It reads a further batch of an input only when it needs one. */

import { type BatchSource, KWayMerge, type ValueOrPromise } from '../../base/index.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { MAX_BATCH_ROWS } from '../vector/row-store.ts';
import { type KeyColumn, KeyOrder } from './key-order.ts';
import { gatherColumns } from './merge.ts';
import type { Operator } from './operator.ts';
import { forEachSequentially } from './pull.ts';

export class OrderedMerge implements Operator {
  readonly output: readonly FieldType[];
  readonly #inputs: readonly Operator[];
  readonly #order: KeyOrder;
  #mergedBatches: BatchSource<Batch> | undefined;

  constructor(inputs: readonly Operator[], output: readonly FieldType[], keys: readonly KeyColumn[]) {
    this.output = output;
    this.#inputs = inputs;
    this.#order = new KeyOrder(keys);
  }

  open(): ValueOrPromise<void> {
    const merge = new KWayMerge<Batch>(this.#order, this.#inputs);
    this.#mergedBatches = merge.batches(gatherColumns(this.output), MAX_BATCH_ROWS);
    return forEachSequentially(this.#inputs, (input) => input.open());
  }

  next(): ValueOrPromise<Batch | null> {
    return this.#mergedBatches?.next() ?? null;
  }

  close(): ValueOrPromise<void> {
    return forEachSequentially(this.#inputs, (input) => input.close());
  }
}
