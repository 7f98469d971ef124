/** An operator that reads spilled batches, from the start each time it is opened. It does not close the file. */

import { chain, type SpillBlock, type SpillFile, SpillReader, type ValueOrPromise } from '../../base/index.ts';
import { decodeBatch } from '../encoding/batch-codec.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import type { Operator } from './operator.ts';

export class BlockReader implements Operator {
  readonly output: readonly FieldType[];
  readonly #file: SpillFile;
  readonly #blocks: readonly SpillBlock[];
  #reader: SpillReader;

  constructor(file: SpillFile, blocks: readonly SpillBlock[], types: readonly FieldType[]) {
    this.output = types;
    this.#file = file;
    this.#blocks = blocks;
    this.#reader = new SpillReader(file, blocks);
  }

  get isEmpty(): boolean {
    return this.#blocks.length === 0;
  }

  open(): void {
    this.#reader = new SpillReader(this.#file, this.#blocks);
  }

  next(): ValueOrPromise<Batch | null> {
    return chain(this.#reader.next(), (bytes) => bytes && decodeBatch(bytes, this.output));
  }

  close(): void {}
}
