/**
 * Batches that an operator keeps on disk, in blocks of limited size. One file serves all lists of an operator; a list is the
 * blocks that were written for it. Failures of the disk are errors of the statement.
 */

import { DiskError, defined, isPromise, type TemporaryFile, type ValueOrPromise } from '../../base/index.ts';
import { sqlErrors } from '../errors/sql-errors.ts';
import type { SpillSpace } from '../expression/evaluation-context.ts';
import type { Batch } from '../vector/batch.ts';
import { encodeBatch } from '../vector/batch-codec.ts';
import { batchBytes, sliceBatch } from '../vector/row-store.ts';

/** What a block holds at most when it is read back, but for a single row that is larger. */
export const BLOCK_BYTES = 128 * 1024;

export interface Block {
  readonly offset: number;
  readonly length: number;
  readonly rows: number;
  /** Heap bytes of its batch, roughly. */
  readonly heapBytes: number;
}

function toSqlError(error: unknown, path: string): unknown {
  if (!(error instanceof DiskError)) return error;
  return error.code === 'ENOSPC' ? sqlErrors.recordFileFull(path) : sqlErrors.errorOnWrite(path, 5, error.message);
}

export class SpillFile {
  readonly #space: SpillSpace;
  #file: TemporaryFile | undefined;

  constructor(space: SpillSpace) {
    this.#space = space;
  }

  /** Writes the rows behind those of `blocks`. Never waits: ask `whenWritten` between batches. */
  write(batch: Batch, blocks: Block[]): void {
    if (batch.length === 0) return;
    const heapBytes = batchBytes(batch);
    const parts = Math.min(batch.length, Math.ceil(heapBytes / BLOCK_BYTES));
    const rows = Math.ceil(batch.length / parts);
    for (let start = 0; start < batch.length; start += rows) {
      const end = Math.min(start + rows, batch.length);
      const part = parts === 1 ? batch : sliceBatch(batch, start, end);
      this.#file ??= this.#space.create();
      const bytes = encodeBatch(part);
      const offset = this.#attempt(this.#file, (file) => file.append(bytes));
      blocks.push({ offset, length: bytes.byteLength, rows: end - start, heapBytes: Math.ceil(heapBytes / parts) });
    }
  }

  /** A promise while the disk is behind. */
  whenWritten(): Promise<void> | undefined {
    const file = this.#file;
    return file && this.#attempt(file, () => file.whenWritten())?.catch((error: unknown) => this.#fail(error, file));
  }

  /** Of whole blocks, for `BlockReader`. */
  read(offset: number, length: number): ValueOrPromise<Uint8Array> {
    const file = defined(this.#file, 'a block has a file');
    const bytes = this.#attempt(file, () => file.read(offset, length));
    return isPromise(bytes) ? bytes.catch((error: unknown) => this.#fail(error, file)) : bytes;
  }

  #attempt<T>(file: TemporaryFile, action: (file: TemporaryFile) => T): T {
    try {
      return action(file);
    } catch (error) {
      return this.#fail(error, file);
    }
  }

  #fail(error: unknown, file: TemporaryFile): never {
    throw toSqlError(error, file.path);
  }

  /** Deletes what was written. */
  close(): ValueOrPromise<void> {
    const file = this.#file;
    this.#file = undefined;
    return file?.close();
  }
}
