/**
 * Estimates the memory of the batches that one operator keeps. After a join or JSON_TABLE, thousands of rows may refer
 * to one large JSON document. It is counted once, because counting it for each row would make the operator spill, and
 * write a copy for each row.
 */

import { Json } from '../types/json.ts';
import type { Batch } from './batch.ts';
import { batchBytes } from './row-store.ts';

/** A smaller document is counted for each row, because remembering it would save little. */
const MIN_SHARED_DOCUMENT_BYTES = 1024;

export class RetainedSizeEstimator {
  #countedDocuments: WeakSet<Json> | undefined;

  /** Returns the bytes that the batch adds to those of earlier calls. */
  addedBytes(batch: Batch): number {
    let bytes = batchBytes(batch);
    for (const { type, values } of batch.columns) {
      if (type.class !== 'json') continue;
      this.#countedDocuments ??= new WeakSet();
      for (const value of values) {
        if (!(value instanceof Json) || value.heapBytes < MIN_SHARED_DOCUMENT_BYTES) continue;
        if (this.#countedDocuments.has(value)) bytes -= value.heapBytes;
        else this.#countedDocuments.add(value);
      }
    }
    return bytes;
  }
}
