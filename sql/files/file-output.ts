/** What rows are in a file that a statement writes. */

import type { Batch } from '../../engine/index.ts';

export interface FileOutput {
  /** What can be written now, in pieces that are worth a write. */
  piecesOf(batch: Batch): Iterable<Uint8Array>;
  /** What comes behind the last row. */
  end(): Iterable<Uint8Array>;
}
