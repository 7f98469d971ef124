/** What the store's thread and a reading thread tell each other about the engine's files. */

import type { Key, KeyRange } from '../../base/index.ts';
import { ABOVE_ALL_KEYS, type BoundedRange, endOf } from '../kv/key-tree.ts';
import type { ListedTable, TableMetadata } from '../leveldb/read/table.ts';
import type { TableLocation } from '../leveldb/read/table-files.ts';

export interface PublishedTable extends ListedTable {
  readonly location: TableLocation;
  /** Without it, a reader that has not opened the table yet reads it from the file. */
  readonly metadata: TableMetadata | undefined;
}

/** The SSTables have all writes before `startOffset` in the log. Both are pinned until the reader releases the view. */
export interface PublishedView {
  readonly number: number;
  readonly epoch: number;
  /** The number of the segment that begins at `startOffset`. */
  readonly firstSegment: number;
  readonly startOffset: number;
  readonly levels: readonly (readonly PublishedTable[])[];
}

export interface ViewReader {
  /** Replaces the reader's view. Undefined means that it has to send its reads to the store. It never rejects. */
  install(view: PublishedView | undefined): Promise<void>;
}

/** Returns the bounds of the ranges, as the log stores them. No range ends at the empty key, so that stands for no end. */
export function boundsOf(ranges: readonly KeyRange[]): readonly Key[] {
  return ranges.flatMap((range) => [range.start, endOf(range) === ABOVE_ALL_KEYS ? ('' as Key) : endOf(range)]);
}

export function rangesOf(bounds: readonly Key[]): readonly BoundedRange[] {
  const ranges: BoundedRange[] = [];
  for (let at = 0; at < bounds.length; at += 2)
    ranges.push({ start: bounds[at]!, end: bounds[at + 1] || ABOVE_ALL_KEYS });
  return ranges;
}
