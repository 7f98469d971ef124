/** The limits of a Raft node's queues and log scans. */

/**
 * The maximum number of read index requests waiting for a quorum or for the term's first commit. Further ones are
 * dropped, and their senders retry.
 */
export const MAX_PENDING_READS = 65_536;

/** Bytes of log scanned at a time when looking for conf changes. */
export const SCAN_PAGE_BYTES = 1 << 20;
