/** Limits of the link between a server and its helper, and of the helpers themselves. */

/** Pairs of one page of a scan: what the server reads before others get a turn. The first pages are smaller. */
export const FIRST_PAGE_PAIRS = 128;
export const MAX_PAGE_PAIRS = 1024;

/** Pages of long values have fewer pairs, to stay near this size. */
export const PAGE_BYTES = 512 * 1024;

/** Records that are asked for with one call. */
export const MAX_KEYS_PER_CALL = 512;

/** Bytes of rows on their way to a client that reads slowly; then the helper waits. */
export const ROWS_WINDOW_BYTES = 1024 * 1024;

/** Rows leave the helper once they take this much, or at the end. */
export const ROWS_FRAME_BYTES = 60 * 1024;

/** Calls of helpers are answered for so long before the server turns to others. */
export const ANSWERING_MS = 1;

/** How often the queries of a helper are asked whether they were killed or ran out of time. */
export const LOOK_MS = 50;

/** A query that was told to stop and goes on for so long takes its helper with it; its client has long been answered. */
export const STOPPING_MS = 3000;

/** A helper without work ends after this time. */
export const IDLE_MS = 5 * 60_000;

/** Microseconds of work from which on a query goes to a helper. See `plan-weight.ts`. */
export const HEAVY_MICROS = 100_000;

/** Queries of less work do not wait for the first helper to start: they run in the server, in slices. */
export const WORTH_WAITING_MICROS = 1_000_000;

/** Helpers at a time. Queries share one; those that nothing can interrupt for long have one to themselves. */
export const MAX_HELPERS = 4;

/** A helper is asked for signs of life this often while it works, and given up after so many without an answer. */
export const PROBE_MS = 1000;
export const MAX_UNANSWERED_PROBES = 10;

/** After so many helpers in a row that could not even start no more are tried. */
export const MAX_FAILED_STARTS = 3;

/** The greatest regexp_time_limit under which patterns of queries run in the server: four times the default, a tenth of a second. */
export const MAX_PATTERN_TICKS_IN_SERVER = 128;
