/** An immutable image of a columnar replica at one timestamp, for persisting and restoring it. */

import type { Ts } from '../../base/index.ts';
import type { TableInfo } from '../../engine/index.ts';
import type { ColumnPart } from './column.ts';

export interface SavedBlock {
  /** The identity of the block within its process. The block may gain rows later, but existing rows do not change. */
  readonly owner: object;
  readonly length: number;
  readonly columns: readonly { readonly id: number; readonly part: ColumnPart }[];
  readonly keys: SavedKeys;
  /** The insertion time of each row. Undefined if all existed at the base timestamp. */
  readonly added: Float64Array | undefined;
  /** The removed rows and their removal times. */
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
