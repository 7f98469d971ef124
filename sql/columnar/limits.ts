/** Limits and intervals for columnar replicas, on the server's side. */

/** The number of rows and lookups above which it pays to use the replica process and wait for it to catch up. */
export const MIN_COLUMNAR_ROWS = 50_000;

/** The maximum bytes in flight to the replica process. Above it, backpressure pauses the load or the feed. */
export const MAX_IN_FLIGHT_BYTES = 8 * 1024 * 1024;

/** How long a query waits for its replicas to catch up, if it can fall back to the row store. */
export const MAX_LAG_WAIT_MS = 1000;

/** The same for a vector search, whose fallback costs far more. TiKV reports its progress only once a second. */
export const MAX_VECTOR_LAG_WAIT_MS = 3000;

/** A table with fewer rows is scanned in less time than a call to its vector index takes. */
export const MIN_VECTOR_SEARCH_ROWS = 200;

/** How often a waiting query checks whether it was killed. */
export const KILL_CHECK_INTERVAL_MS = 50;

/** The initial and maximum backoff before a failed replica is rebuilt. */
export const FIRST_RETRY_MS = 200;
export const MAX_RETRY_MS = 600_000;
/** The backoff is reset for a replica that ran this long before it failed. */
export const BACKOFF_RESET_MS = 60_000;

/**
 * The replica process is killed if a cancelled query keeps running this long. The limit is high because replicas are
 * expensive to rebuild.
 */
export const QUERY_CANCEL_TIMEOUT_MS = 60_000;

/**
 * The process stays this long after its last replica is dropped, because dropped tables are often recreated and
 * starting a process is slow.
 */
export const WORKER_IDLE_EXIT_MS = 5000;

/**
 * How often the partitions without changes are sent the resolved timestamp if no query needs it, so that they are
 * compacted and saved.
 */
export const IDLE_RESOLVED_TS_INTERVAL_MS = 10_000;
/** The same for partitions whose vector index is being built. */
export const INDEX_BUILD_POLL_MS = 200;

/** The number of key-value pairs per page of the initial load. */
export const INITIAL_LOAD_PAGE_ROWS = 1024;

/** How often gateways and columnar nodes poll PD for the node list, and gateways poll the nodes for their status. */
export const NODE_POLL_MS = 1000;

/** How often a query starts again on other copies after a node has failed. It then falls back to the row store. */
export const MAX_FAILOVERS = 3;

/** How long outdated shards stay after their replacements are ready, so that every gateway has seen those. */
export const OUTDATED_SHARD_GRACE_MS = 5000;

/**
 * The size of a fragment's result that a columnar node keeps for the other nodes that will request it, and of all such
 * results together. A larger one is computed for each request.
 */
export const MAX_CACHED_FRAGMENT_BYTES = 32 * 1024 * 1024;
export const MAX_FRAGMENT_CACHE_BYTES = 128 * 1024 * 1024;

/** How long such a result is kept. */
export const FRAGMENT_CACHE_TTL_MS = 10_000;

// ---- automatic replicas ----------------------------------------------------------------------------------------

/**
 * A table gets a replica once large queries have recently read this many times its row count, which costs more than
 * building the replica.
 */
export const AUTO_REPLICA_MIN_SCANS = 5;
/** The half-life of a table's count of rows read. */
export const READ_COUNT_HALF_LIFE_MS = 600_000;
/** A replica that no large query has read for this long is dropped. */
export const AUTO_REPLICA_IDLE_MS = 86_400_000;
/** After a table's replica is dropped, the table gets no new one for this long. */
export const AUTO_REPLICA_RETRY_MS = 3_600_000;
/** The maximum number of tables whose reads are tracked. The least read one is evicted. */
export const MAX_TRACKED_TABLES = 1000;
/** A low estimate of one value's compressed size, used to estimate a replica's size. */
export const MIN_BYTES_PER_VALUE = 1;
/** How often automatic replicas are checked for idleness and against the budget. */
export const EVICTION_CHECK_INTERVAL_MS = 10_000;
