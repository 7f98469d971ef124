/** The limits of columnar replicas, and what happens when they are reached. */

/** The rows per block. A row number is block number × BLOCK_ROWS + index, so this is a power of two. */
export const BLOCK_ROWS = 65_536;
export const BLOCK_BITS = 16;

/** The rows per zone map entry. A scan skips them if their minimum and maximum rule out a match. */
export const PACK_ROWS = 8192;

/** The maximum size of a column's dictionary. Beyond it, later blocks store the strings directly. */
export const MAX_DICTIONARY = 100_000;

/** How long old versions are kept. Older reads go to the row store. */
export const KEPT_MS = 60_000;

/** A block is compacted once more than this share of its rows is visible to no reader. */
export const MAX_DEAD_SHARE = 0.3;

/** A closed block (as after ADD COLUMN) that is less full than this is merged into the open block. */
export const SMALL_SHARE = 0.5;
