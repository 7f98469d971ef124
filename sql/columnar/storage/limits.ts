/** The limits of columnar replicas, and what happens when they are reached. */

/** The maximum number of rows in a block. */
export const BLOCK_ROWS = 65_536;

/** The rows that are decoded and appended at a time. A block's size is checked after each such step. */
export const ROWS_PER_APPEND = 4096;

/** The last block of the initial load is sealed at once if it has this many rows. */
export const MIN_ROWS_TO_SEAL_AFTER_LOAD = 4096;

/** The keys per page of a segment's key index. A lookup decodes one page. */
export const KEY_PAGE_ROWS = 1024;

/** The rows per zone map entry. A scan skips them if their minimum and maximum rule out a match. */
export const ZONE_MAP_ROWS = 8192;

/** The maximum size of a column's dictionary. Beyond it, later blocks store the strings directly. */
export const MAX_DICTIONARY_ENTRIES = 100_000;

/** How long old versions are kept. Older reads go to the row store. */
export const HISTORY_RETENTION_MS = 60_000;

/** How often blocks are checked for dead rows, unless a new one has been sealed. */
export const COMPACTION_MS = 1000;

/** A block is compacted once more than this share of its rows is visible to no reader. */
export const MAX_DEAD_ROW_RATIO = 0.3;

/** A block's removal times are dropped after HISTORY_RETENTION_MS once they take more memory than this. */
export const MAX_REMOVAL_LIST_BYTES = 16_384;

/** A sealed block that is less full than this is merged with others. */
export const SMALL_BLOCK_RATIO = 0.5;

/** Small blocks that would still be small together are merged only if there are this many. */
export const MIN_BLOCKS_PER_MERGE = 4;
