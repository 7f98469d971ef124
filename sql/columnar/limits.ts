/** Bounds of columnar copies on the server's side. */

/** Rows and single reads, from which on it pays to ask another process and to wait until its copies have followed. */
export const MANY_ROWS = 50_000;

/** Rows and changes on their way to the copies' process; then their source waits. */
export const MAX_UNDER_WAY_BYTES = 8 * 1024 * 1024;

/** A query waits so long until its copies have what was committed before it, where the rows can answer, too. */
export const MAX_BEHIND_MS = 1000;

/** How often a query that waits is asked whether it was killed. */
export const LOOK_MS = 50;

/** Before a copy that failed is made anew: the first time, and at most. */
export const FIRST_RETRY_MS = 200;
export const MAX_RETRY_MS = 600_000;
/** A copy that lasted for so long is made anew at once when it fails. */
export const STEADY_MS = 60_000;

/** A query that does not stop takes the copies with it only after this time: they are dear. */
export const STOPPING_MS = 60_000;

/** The process stays for so long after its last copy: a table that is dropped is often made again, and a start takes most of a second. */
export const LINGER_MS = 5000;

/** Pairs of a page when a copy is made. */
export const LOAD_PAIRS = 1024;

/** How often gateways and columnar nodes ask which nodes there are, and gateways what those have. */
export const NODES_LOOK_MS = 1000;

// ---- copies that nobody asked for ----

/** A table gets one when queries over many rows have lately read so many times its rows: that costs more than making it. */
export const WORTH_READS = 5;
/** After this time what a query read counts half. */
export const HALF_LIFE_MS = 600_000;
/** A copy that no large query has read for so long ends. */
export const IDLE_MS = 86_400_000;
/** A table whose copy ended gets no other for so long. */
export const REFUSED_MS = 3_600_000;
/** Tables of which it is known how much is read; the one that is read least is forgotten. */
export const MAX_WATCHED = 1000;
/** No column takes less for a row. */
export const LEAST_COLUMN_BYTES = 1;
/** How often copies that nobody asked for are looked over. */
export const TRIM_MS = 10_000;
