/** Limits of statement summaries and of the general, slow and audit logs. */

/**
 * The maximum number of rows in performance_schema.events_statements_summary_by_digest. When it is reached, the least
 * recently used digests are merged into one row.
 */
export const MAX_STATEMENT_SUMMARIES = 2_000;

/** The number of statements of each session in performance_schema.events_statements_history. */
export const MAX_HISTORY_STATEMENTS = 10;

/** The maximum number of user and host pairs that performance_schema counts separately. Further ones share one row. */
export const MAX_TRACKED_ACCOUNTS = 1_000;

export const MAX_SUMMARY_SAMPLE_CHARACTERS = 1_024;

/** The write buffer limit of the general, slow and audit logs. Entries beyond it are dropped and counted. */
export const MAX_UNWRITTEN_LOG_BYTES = 16 * 1024 * 1024;

/** The maximum length of a statement in a log. */
export const MAX_LOGGED_CHARACTERS = 65_536;

/** The rotation size of the general and slow log files. The next constant limits the data behind their tables. */
export const MAX_LOG_FILE_BYTES = 256 * 1024 * 1024;
export const MAX_LOG_TABLE_BYTES = 8 * 1024 * 1024;

/** The maximum amount of the audit log that one query of its table reads. */
export const MAX_AUDIT_TABLE_BYTES = 16 * 1024 * 1024;

/** The maximum number of slow statements that a gateway sends to another. */
export const MAX_SLOW_QUERIES_PER_RPC = 512;
