/**
 * Hash partitioning of spilled rows. Rows with equal keys go to the same partition, so each partition can be processed
 * like the whole input. Each level of recursion uses a different hash seed.
 */

import { SPILL_BLOCK_BYTES, type SpillBlock, type ValueOrPromise } from '../../base/index.ts';
import type { CompiledExpression } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import { type GroupKey, groupKeyOf } from '../expression/group-key.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { batchBytes, gatherBatch, gatherValues, RowStore, valuesBytes } from '../vector/row-store.ts';
import { BlockReader } from './block-reader.ts';
import type { BatchSpillFile } from './spill-file.ts';

export const PARTITION_COUNT = 16;

/** A partition writes its buffer at this number of rows, or earlier if they fill a block. */
const BUFFERED_ROWS = 512;

/** The column types of some rows, and the keys by which they are partitioned. Without keys, there is one partition. */
export interface KeyedInput {
  readonly types: readonly FieldType[];
  readonly keys: readonly CompiledExpression[];
}

export class SpillPartitions {
  readonly #context: EvaluationContext;
  readonly #keys: readonly CompiledExpression[];
  readonly #file: BatchSpillFile;
  readonly #types: readonly FieldType[];
  readonly #keyFunctions: readonly ((value: Datum) => GroupKey)[];
  readonly #seed: number;
  readonly #buffers: RowStore[];
  /** The size of each buffer's rows, plus that of the keys that will be computed from them when they are read back. */
  readonly #bufferedBytes = new Array<number>(PARTITION_COUNT).fill(0);
  readonly #blocksByPartition: SpillBlock[][];

  /** `level` is the recursion depth, which is 0 for the original input. */
  constructor(file: BatchSpillFile, { types, keys }: KeyedInput, context: EvaluationContext, level: number) {
    this.#context = context;
    this.#keys = keys;
    this.#file = file;
    this.#types = types;
    this.#keyFunctions = keys.map(({ type }) => groupKeyOf(type));
    this.#seed = Math.imul(level + 1, 0x9e37_79b1);
    this.#buffers = Array.from({ length: PARTITION_COUNT }, () => new RowStore(types));
    this.#blocksByPartition = Array.from({ length: PARTITION_COUNT }, () => []);
  }

  add(batch: Batch): ValueOrPromise<void> {
    if (this.#keys.length === 0) {
      this.#file.write(batch, this.#blocksByPartition[0]!);
      return this.#file.whenWritten();
    }
    const keys = this.#keys.map((key) => key.evaluate(batch, this.#context).values);
    const computedKeys = keys.filter((_, k) => this.#keys[k]!.plainColumn === undefined);
    const rows: number[][] = Array.from({ length: PARTITION_COUNT }, () => []);
    for (let i = 0; i < batch.length; i++) rows[this.#partitionOf(keys, i)]!.push(i);
    for (let part = 0; part < PARTITION_COUNT; part++) {
      if (rows[part]!.length === 0) continue;
      const buffer = this.#buffers[part]!;
      const added = gatherBatch(batch, rows[part]!);
      buffer.append(added);
      let bytes = this.#bufferedBytes[part]! + batchBytes(added);
      for (const values of computedKeys) bytes += valuesBytes(gatherValues(values, rows[part]!));
      this.#bufferedBytes[part] = bytes;
      if (buffer.length >= BUFFERED_ROWS || bytes >= SPILL_BLOCK_BYTES) this.#flushPartition(part);
    }
    return this.#file.whenWritten();
  }

  #partitionOf(keys: readonly (readonly Datum[])[], row: number): number {
    let hash = this.#seed;
    for (let c = 0; c < keys.length; c++) {
      const value = keys[c]![row]!;
      hash = value === null ? Math.imul(hash, 31) : hashKey(this.#keyFunctions[c]!(value), hash);
    }
    return (Math.imul(hash ^ (hash >>> 15), 0x2c1b_3c6d) >>> 16) % PARTITION_COUNT;
  }

  #flushPartition(part: number): void {
    const buffer = this.#buffers[part]!;
    this.#file.write(buffer.view(), this.#blocksByPartition[part]!);
    this.#buffers[part] = new RowStore(this.#types);
    this.#bufferedBytes[part] = 0;
  }

  /** Returns a reader for each partition. No rows may be added afterwards. */
  finish(): readonly BlockReader[] {
    for (let part = 0; part < PARTITION_COUNT; part++) if (this.#buffers[part]!.length > 0) this.#flushPartition(part);
    return this.#blocksByPartition.map((blocks) => new BlockReader(this.#file, blocks, this.#types));
  }
}

function hashKey(key: GroupKey, seed: number): number {
  let hash = seed;
  const text = typeof key === 'string' ? key : String(key);
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x0100_0193);
  return hash;
}
