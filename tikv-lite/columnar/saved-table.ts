/** A columnar copy as it is at one timestamp, to be written down and made again. What it refers to never changes. */

import type { Ts } from '../../base/index.ts';
import type { TableInfo } from '../../engine/index.ts';
import type { ColumnPart } from './column.ts';

export interface SavedBlock {
  /** Names the block in its process: more rows may follow later, those that it has stay. */
  readonly owner: object;
  readonly length: number;
  readonly columns: readonly { readonly id: number; readonly part: ColumnPart }[];
  readonly keys: SavedKeys;
  /** When each row came; undefined: at the beginning. */
  readonly added: Float64Array | undefined;
  /** Rows that are gone, and since when. */
  readonly removed: { readonly places: Int32Array; readonly times: Float64Array };
}

/** Halves of integer handles, or the bytes of others: entry i + 1 of `ends` is where handle i ends. */
export type SavedKeys =
  | { readonly highs: Int32Array; readonly lows: Int32Array }
  | { readonly bytes: Buffer; readonly ends: Int32Array };

export interface SavedTable {
  readonly table: TableInfo;
  readonly baseTs: Ts;
  readonly resolvedTs: Ts;
  /** Reads at earlier times may miss rows. */
  readonly oldest: number;
  readonly blocks: readonly SavedBlock[];
}
