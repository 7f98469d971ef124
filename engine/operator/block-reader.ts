/** Reads rows on disk, as often as it is opened. Whoever owns the file closes that. */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { decodeBatch } from '../vector/batch-codec.ts';
import type { Operator } from './operator.ts';
import type { Block, SpillFile } from './spill-file.ts';

/** Small blocks that follow each other in the file are read together: a read costs as much as decoding thousands of numbers. */
const READ_BYTES = 64 * 1024;
const NOTHING: Uint8Array = new Uint8Array(0);

export class BlockReader implements Operator {
  readonly output: readonly FieldType[];
  readonly #file: SpillFile;
  readonly #blocks: readonly Block[];
  #next = 0;
  /** Of the next blocks, as far as they have been read. */
  #bytes = NOTHING;

  constructor(file: SpillFile, blocks: readonly Block[], types: readonly FieldType[]) {
    this.output = types;
    this.#file = file;
    this.#blocks = blocks;
  }

  get isEmpty(): boolean {
    return this.#blocks.length === 0;
  }

  open(): void {
    this.#next = 0;
    this.#bytes = NOTHING;
  }

  next(): ValueOrPromise<Batch | null> {
    const number = this.#next++;
    const block = this.#blocks[number];
    if (block === undefined) return null;
    const read = this.#bytes.length > 0 ? this.#bytes : this.#file.read(block.offset, this.#lengthFrom(number));
    return chain(read, (bytes) => {
      this.#bytes = bytes.length > block.length ? bytes.subarray(block.length) : NOTHING;
      return decodeBatch(bytes.subarray(0, block.length), this.output);
    });
  }

  #lengthFrom(number: number): number {
    const { offset, length: first } = this.#blocks[number]!;
    let length = first;
    for (let next = number + 1; this.#blocks[next]?.offset === offset + length; next++) {
      if (length + this.#blocks[next]!.length > READ_BYTES) break;
      length += this.#blocks[next]!.length;
    }
    return length;
  }

  close(): void {}
}
