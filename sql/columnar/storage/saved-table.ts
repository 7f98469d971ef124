/** What a columnar replica needs from the owner of its files, and the image of it that a manifest stores. */

import type { ColumnId, Ts } from '../../../base/index.ts';
import type { TableInfo } from '../../../engine/index.ts';
import type { RemovedRows } from './removals.ts';
import type { EncodedSegment } from './segments/segment.ts';
import type { Extent, SegmentAccess, SegmentFile } from './segments/segment-file.ts';
import type { ViewedReplica } from './table-view.ts';
import type { StoredVectorIndex } from './vector-index/index-format.ts';

export interface TableStorage extends SegmentAccess, ViewedReplica {
  /** The rows of a full block, at most BLOCK_ROWS. */
  readonly blockRows: number;
  /** A block is also full once one of its columns has this decoded size. */
  readonly partBytes: number;
  /** Returns the size up to which one shared dictionary may grow now. */
  dictionaryLimit(): number;
  /** Takes a new file, and writes it in the background. */
  addSegmentFile(file: SegmentFile): void;
  /** Deletes a file once no running query and no manifest needs it. */
  releaseSegmentFile(file: SegmentFile): void;
}

export interface SavedBlock extends EncodedSegment {
  readonly removed: RemovedRows;
  readonly vectorIndexes?: readonly StoredVectorIndex[] | undefined;
}

export interface SavedDictionary {
  readonly column: ColumnId;
  /** The number of strings. */
  readonly count: number;
  readonly file: SegmentFile;
  readonly extent: Extent;
}

/** An immutable image of a replica at one timestamp. */
export interface SavedTable {
  readonly table: TableInfo;
  readonly baseTs: Ts;
  readonly resolvedTs: Ts;
  /** Reads at earlier times may miss rows. */
  readonly oldest: number;
  readonly blocks: readonly SavedBlock[];
  readonly dictionaries: readonly SavedDictionary[];
}
