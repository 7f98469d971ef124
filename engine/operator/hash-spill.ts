/**
 * Spilling for hash joins, aggregation, DISTINCT and set operations. Once the hash table is full, further rows are
 * written to disk in hash partitions. A new operator of the same kind then processes the partitions one by one, and may
 * spill again. A hash table always accepts at least one batch, so this recursion ends.
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { Batch } from '../vector/batch.ts';
import { gatherBatch } from '../vector/row-store.ts';
import type { BlockReader } from './block-reader.ts';
import type { Operator } from './operator.ts';
import { type KeyedInput, SpillPartitions } from './partitions.ts';
import { BatchSpillFile } from './spill-file.ts';

export class HashSpill {
  readonly #file: BatchSpillFile;
  /** All inputs are partitioned alike, so equal keys land in corresponding partitions. */
  readonly inputs: readonly SpillPartitions[];
  /** The operators of the partitions that have not been reached. Undefined until the input has ended. */
  #pendingPartitions: Operator[] | undefined;
  #currentPartition: Operator | undefined;

  /** The context must have spill space. */
  constructor(context: EvaluationContext, level: number, ...inputs: readonly KeyedInput[]) {
    this.#file = new BatchSpillFile(context.spill!);
    this.inputs = inputs.map((input) => new SpillPartitions(this.#file, input, context, level));
  }

  /** Spills those rows of an input that have no group. */
  add(batch: Batch, groups: Int32Array, input = 0): ValueOrPromise<void> {
    const rows: number[] = [];
    for (let i = 0; i < groups.length; i++) if (groups[i]! < 0) rows.push(i);
    if (rows.length > 0)
      return this.inputs[input]!.add(rows.length === batch.length ? batch : gatherBatch(batch, rows));
  }

  /** Called at the end of the inputs. `make` creates the operator for a partition in which the first input has rows. */
  finish(make: (...parts: BlockReader[]) => Operator): void {
    const readers = this.inputs.map((input) => input.finish());
    this.#pendingPartitions = readers[0]!.flatMap(({ isEmpty }, at) =>
      isEmpty ? [] : make(...readers.map((parts) => parts[at]!)),
    );
  }

  get isFinished(): boolean {
    return this.#pendingPartitions !== undefined;
  }

  /** Returns the output of the partitions. Each operator is opened when it is reached, and closed when it is exhausted. */
  next(): ValueOrPromise<Batch | null> {
    const current = this.#currentPartition;
    if (current === undefined) {
      this.#currentPartition = this.#pendingPartitions?.shift();
      return this.#currentPartition === undefined ? null : chain(this.#currentPartition.open(), () => this.next());
    }
    return chain(current.next(), (batch) => batch ?? chain(this.#closeCurrentPartition(), () => this.next()));
  }

  #closeCurrentPartition(): ValueOrPromise<void> {
    const current = this.#currentPartition;
    this.#currentPartition = undefined;
    return current?.close();
  }

  close(): ValueOrPromise<void> {
    this.#pendingPartitions = [];
    return chain(this.#closeCurrentPartition(), () => this.#file.close());
  }
}
