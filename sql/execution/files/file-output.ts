/** The interface of the encoders that write result rows to a file. */

import type { Batch } from '../../../engine/index.ts';

export interface FileOutput {
  /** Encodes a batch, and yields the bytes that are ready in chunks of a good size for writing. */
  encodeBatch(batch: Batch): Iterable<Uint8Array>;
  /** Yields the bytes that follow the last row. */
  end(): Iterable<Uint8Array>;
}
