/** Limits of statement summaries and of the general, slow and audit logs. */

/** Statements told apart by performance_schema.events_statements_summary_by_digest; all others are counted as one. */
export const MAX_STATEMENT_SUMMARIES = 2_000;

/** Users of one host each whose statements performance_schema counts apart; all others are counted as one. */
export const MAX_KNOWN_ACCOUNTS = 1_000;

export const MAX_SUMMARY_SAMPLE_CHARACTERS = 1_024;

/** Of the general, slow and audit log: what waits for the disk; more is lost, and counted. */
export const MAX_UNWRITTEN_LOG_BYTES = 16 * 1024 * 1024;

/** Characters of a statement in a log. */
export const MAX_LOGGED_CHARACTERS = 65_536;

/** Of the files of the general and the slow log, and of what their tables are made of. */
export const MAX_LOG_FILE_BYTES = 256 * 1024 * 1024;
export const MAX_LOG_TABLE_BYTES = 8 * 1024 * 1024;

/** Of the audit log, what one look at its table reads. */
export const MAX_AUDIT_TABLE_BYTES = 16 * 1024 * 1024;

/** Slow statements that a gateway tells another one of. */
export const MAX_TOLD_SLOW_STATEMENTS = 512;
