/** Limits for the child processes (helpers) that run expensive queries, and for their connection to the server. */

/** The number of pairs in a scan page, which the server reads without yielding. Pages start small and grow. */
export const FIRST_SCAN_PAGE_ENTRIES = 128;
export const MAX_SCAN_PAGE_ENTRIES = 1024;

/** Pages of long values have fewer pairs, to stay near this size. */
export const PAGE_BYTES = 512 * 1024;

/** The maximum number of keys in one batch get. */
export const MAX_KEYS_PER_BATCH_GET = 512;

/** The flow control window for result rows. The helper waits while this many bytes are unacknowledged. */
export const MAX_UNACKNOWLEDGED_ROW_BYTES = 1024 * 1024;

/** The helper sends buffered rows once they reach this size, or when the query ends. */
export const ROWS_FRAME_BYTES = 60 * 1024;

/** The server serves helpers' reads for this long before it yields to the event loop. */
export const READ_PROXY_SLICE_MS = 1;

/** How often offloaded queries are checked for KILL and timeouts. */
export const POLL_MS = 50;

/** A helper is killed if a cancelled query keeps running this long. The client has already received its error. */
export const CANCEL_TIMEOUT_MS = 3000;

/** An idle helper is stopped after this time. */
export const WORKER_IDLE_TIMEOUT_MS = 5 * 60_000;
/** How often idle helpers are examined, and how long one may be idle while memory is short. */
export const WORKER_IDLE_CHECK_MS = 1000;

/** The estimated CPU time above which a query is offloaded. See `plan-weight.ts`. */
export const HEAVY_QUERY_MICROS = 100_000;

/** Cheaper queries do not wait for the first helper to start. They run in the server, in time slices. */
export const MIN_QUERY_MICROS_TO_AWAIT_WORKER = 1_000_000;

/** The interval of liveness probes to a busy helper, and the number of missed probes after which it is killed. */
export const PROBE_MS = 1000;
export const MAX_UNANSWERED_PROBES = 10;

/** After this many consecutive failed starts, no more helpers are started. */
export const MAX_FAILED_WORKER_STARTS = 3;

/**
 * The highest regexp_time_limit at which regular expressions still run in the server. It is four times the default,
 * about a tenth of a second.
 */
export const MAX_REGEXP_TICKS_WITHOUT_OFFLOAD = 128;
