/** Encoded rows on their way to another thread. */

import { decodeBatch, encodeBatch, type FieldType, type MemoryTracker, type Operator } from '../../../engine/index.ts';
import { batchesOf, GeneratorOperator } from '../../execution/executor/generator-operator.ts';

export interface SentBatch {
  readonly length: number;
  /** The output of `encodeBatch`. Its buffer is moved to the other thread instead of copied. */
  readonly bytes: Uint8Array;
}

/** Runs the operator and encodes all its rows. Throws error 1037 if they exceed the memory quota. */
export async function collectRows(source: Operator, memory: MemoryTracker): Promise<SentBatch[]> {
  const batches: SentBatch[] = [];
  for await (const batch of batchesOf(source)) {
    const bytes = encodeBatch(batch);
    memory.consume(bytes.length);
    batches.push({ length: batch.length, bytes });
  }
  return batches;
}

/** Returns the operator that reads received rows. */
export function receivedRows(types: readonly FieldType[], batches: readonly SentBatch[]): Operator {
  return new GeneratorOperator(types, function* () {
    for (const { bytes } of batches) yield decodeBatch(bytes, types);
  });
}
