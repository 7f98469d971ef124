/** The batch, page and memory limits of the coprocessor. */

/** Rows decoded and computed at once; the first batches are smaller. */
export const MAX_BATCH_ROWS = 1024;
export const FIRST_BATCH_ROWS = 64;
/** Batches of at least this many rows belong to a large scan and are read as packed bytes. */
export const LARGE_SCAN_BATCH_ROWS = 1024;
/** The number of scanned rows after which a request yields. */
export const ROWS_PER_YIELD = 4096;
/** The result size at which a response ends. */
export const TARGET_REPLY_BYTES = 512 * 1024;
/**
 * The memory for the groups and retained rows of one response. It ends above the first limit and fails above the
 * second.
 */
export const REPLY_MEMORY_BYTES = 16 * 1024 * 1024;
export const MAX_MEMORY_BYTES = 256 * 1024 * 1024;
/** Warnings after which a reply ends. */
export const MAX_REPLY_WARNINGS = 1024;

/** The scanned rows per page of a stream. Pages grow fourfold from the first size up to the maximum. */
export const FIRST_PAGE_ROWS = 256;
export const MAX_PAGE_ROWS = 8192;
/** The page sizes for DAGs whose responses are smaller than their input. */
export const FIRST_REDUCING_PAGE_ROWS = 4096;
export const MAX_REDUCING_PAGE_ROWS = 131_072;
/** The size of a store's cache of compiled DAGs. The pages of one execution share an entry. */
export const MAX_CACHED_DAGS = 64;
/** The number of regions that one stream queries concurrently. */
export const STREAM_CONCURRENCY = 8;

/** Once a response has shown their size, a stream prefetches only as many as fit into this. */
export const MAX_PREFETCHED_BYTES = 2 * 1024 * 1024;

/** The size that a response of TiKV cannot exceed. The responses that one stream prefetches share one such size. */
export const TIKV_RESPONSE_BYTES = 8 * 1024 * 1024;
/** The most rows that TiKV scans between two checks of the page size, and so by which it may exceed it. */
export const TIKV_BATCH_ROWS = 1024;
/** The size of a first page, and of all pages of long rows. It is the sum of TiKV's first five batches. */
export const TIKV_FIRST_PAGE_ROWS = 992;
/** The largest top-N that TiKV evaluates. Its result cannot be paged. */
export const TIKV_TOP_N_ROWS = 2048;
