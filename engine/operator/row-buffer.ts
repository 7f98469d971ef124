/**
 * A spillable row buffer, for rows that are read later, possibly several times. They stay in memory, and move to disk
 * when memory is short.
 */

import { chain, type SpillBlock, type ValueOrPromise } from '../../base/index.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { RetainedSizeEstimator } from '../vector/retained-size.ts';
import { sliceBatch } from '../vector/row-store.ts';
import { BlockReader } from './block-reader.ts';
import type { Operator } from './operator.ts';
import { BatchSpillFile } from './spill-file.ts';

export type BufferContext = Pick<EvaluationContext, 'memory' | 'spill'> & {
  /** The memory that a buffer is still charged for after it has spilled, for the block that its reader keeps. */
  readonly readerBytes?: number;
};

export class SpillableRowBuffer {
  readonly types: readonly FieldType[];
  readonly #context: BufferContext;
  readonly #onClose: (() => void) | undefined;
  readonly #sizeEstimator = new RetainedSizeEstimator();
  #batches: Batch[] = [];
  readonly #blocks: SpillBlock[] = [];
  #file: BatchSpillFile | undefined;
  #length = 0;
  #chargedBytes = 0;

  constructor(types: readonly FieldType[], context: BufferContext, onClose?: () => void) {
    this.types = types;
    this.#onClose = onClose;
    this.#context = context;
  }

  get length(): number {
    return this.#length;
  }

  /** Keeps the batch without copying it, so the caller must not modify it. */
  append(batch: Batch): ValueOrPromise<void> {
    this.#length += batch.length;
    if (this.#file !== undefined) return this.#write(this.#file, batch);
    const bytes = this.#sizeEstimator.addedBytes(batch);
    const { memory, spill } = this.#context;
    if (spill?.shouldSpill('table', this.#chargedBytes, bytes) === true) {
      this.#file = new BatchSpillFile(spill);
      return this.#moveToDisk(this.#file, batch);
    }
    memory.consume(bytes);
    this.#chargedBytes += bytes;
    this.#batches.push(batch);
  }

  #write(file: BatchSpillFile, batch: Batch): ValueOrPromise<void> {
    file.write(batch, this.#blocks);
    return file.whenWritten();
  }

  async #moveToDisk(file: BatchSpillFile, last: Batch): Promise<void> {
    const batches = this.#batches;
    this.#batches = [];
    for (const batch of batches) await this.#write(file, batch);
    await this.#write(file, last);
    const { memory, readerBytes = 0 } = this.#context;
    memory.release(this.#chargedBytes);
    this.#chargedBytes = 0;
    memory.consume(readerBytes);
    this.#chargedBytes = readerBytes;
  }

  /** The size of the largest batch that a reader loads from disk. */
  get largestBlockBytes(): number {
    return this.#blocks.reduce((most, { memoryBytes }) => Math.max(most, memoryBytes), 0);
  }

  /** Returns an operator that reads all rows from the start. No rows may be appended while it is in use. */
  reader(): Operator {
    if (this.#context.readerBytes !== undefined) this.#file?.flush();
    return this.#file === undefined
      ? new BatchReader(this.types, this.#batches)
      : new BlockReader(this.#file, this.#blocks, this.types);
  }

  close(): ValueOrPromise<void> {
    this.#context.memory.release(this.#chargedBytes);
    this.#chargedBytes = 0;
    this.#batches = [];
    this.#length = 0;
    const file = this.#file;
    this.#file = undefined;
    this.#blocks.length = 0;
    this.#onClose?.();
    return file?.close();
  }
}

class BatchReader implements Operator {
  readonly output: readonly FieldType[];
  readonly #batches: readonly Batch[];
  #nextBatchIndex = 0;

  constructor(types: readonly FieldType[], batches: readonly Batch[]) {
    this.output = types;
    this.#batches = batches;
  }

  open(): void {
    this.#nextBatchIndex = 0;
  }

  /** Returns a copy, because the caller owns the batch. */
  next(): Batch | null {
    const batch = this.#batches[this.#nextBatchIndex++];
    return batch === undefined ? null : sliceBatch(batch, 0, batch.length);
  }

  close(): void {}
}

/** An operator whose actual source is created when it is opened. */
export class LazyOperator implements Operator {
  readonly output: readonly FieldType[];
  readonly #createSource: () => ValueOrPromise<Operator>;
  #source: Operator | undefined;

  constructor(output: readonly FieldType[], make: () => ValueOrPromise<Operator>) {
    this.output = output;
    this.#createSource = make;
  }

  open(): ValueOrPromise<void> {
    return chain(this.#createSource(), (source) => {
      this.#source = source;
      return source.open();
    });
  }

  next(): ValueOrPromise<Batch | null> {
    return this.#source?.next() ?? null;
  }

  close(): ValueOrPromise<void> {
    return this.#source?.close();
  }
}
