/**
 * A spill file that holds batches of rows. An operator uses one file for all its partitions or sorted runs. Disk
 * failures are reported as errors of the SQL statement.
 */

import { DiskError, SPILL_BLOCK_BYTES, type SpillBlock, SpillFile } from '../../base/index.ts';
import { encodeBatch } from '../encoding/batch-codec.ts';
import { sqlErrors } from '../errors/sql-errors.ts';
import type { Batch } from '../vector/batch.ts';
import { batchBytes, sliceBatch } from '../vector/row-store.ts';

export class BatchSpillFile extends SpillFile {
  /** Appends the rows to the list `blocks`. Never waits, so the caller must check `whenWritten` between batches. */
  write(batch: Batch, blocks: SpillBlock[]): void {
    if (batch.length === 0) return;
    const heapBytes = batchBytes(batch);
    const parts = Math.min(batch.length, Math.ceil(heapBytes / SPILL_BLOCK_BYTES));
    const rows = Math.ceil(batch.length / parts);
    for (let start = 0; start < batch.length; start += rows) {
      const part = parts === 1 ? batch : sliceBatch(batch, start, Math.min(start + rows, batch.length));
      blocks.push(this.append(encodeBatch(part), Math.ceil(heapBytes / parts)));
    }
  }

  protected override translateError(error: unknown, path: string): unknown {
    if (!(error instanceof DiskError)) return error;
    return error.code === 'ENOSPC' ? sqlErrors.recordFileFull(path) : sqlErrors.errorOnWrite(path, 5, error.message);
  }
}
