/** Limits of a session: what it may hold and how often it tries again. */

/** Buffered writes of one transaction; 'too-large' beyond. A server with a small heap has less. */
export const MAX_TRANSACTION_BYTES = 1024 * 1024 * 1024;

/** Of the machine's memory for the keys of one transaction, outside of the heap; 8004 beyond. */
export const TRANSACTION_MEMORY_SHARE = 1 / 4;

/** The connection id of statements that the server runs for itself: no client has it. */
export const OWN_CONNECTION = 0;

/** MySQL takes longer timeouts for none at all. */
export const MAX_WAIT_MS = 2 ** 31 - 1;

/** From here on parsing and planning take tens of milliseconds each, and others get a turn between them. */
export const LONG_STATEMENT_BYTES = 64 * 1024;

export const MAX_SAVEPOINTS = 10_000;

/** Attempts of one statement that meets write conflicts; then the deadlock error. */
export const MAX_STATEMENT_ATTEMPTS = 256;

/** How often one command is planned again because schema changes overtake it; 8028 beyond. */
export const MAX_REPLANS = 64;

/** Prepared statements of one session, 1461 beyond. */
export const MAX_PREPARED_STATEMENTS = 16_382;

/** Texts of prepared statements whose plans sessions share, and bytes of one. */
export const MAX_SHARED_TEXTS = 4_096;
export const MAX_SHARED_TEXT_BYTES = 4_096;

/** Plans that a session with temporary tables keeps for itself. */
export const OWN_PLANS_BYTES = 4 * 1024 * 1024;

/** Branches of distributed transactions behind XA PREPARE, 1401 beyond. */
export const MAX_PREPARED_BRANCHES = 4_096;

export const MAX_USER_VARIABLES = 100_000;

/** Statements told apart by performance_schema.events_statements_summary_by_digest; all others are counted as one. */
export const MAX_STATEMENT_SUMMARIES = 2_000;

/** Users of one host each whose statements performance_schema counts apart; all others are counted as one. */
export const MAX_KNOWN_ACCOUNTS = 1_000;

export const MAX_SUMMARY_SAMPLE_CHARACTERS = 1_024;

/** Characters of a statement that SHOW FULL PROCESSLIST shows. */
export const MAX_SHOWN_STATEMENT_CHARACTERS = 65_536;

/** One row of a file that LOAD DATA reads; 1153 beyond. No row that long could be stored. */
export const MAX_FILE_ROW_BYTES = 64 * 1024 * 1024;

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

/** Of one resource group: statements that wait for their turn, 1226 beyond. */
export const MAX_WAITING_STATEMENTS = 10_000;

/** A resource group that has taken units so far ahead gets no statement more; 8252. */
export const MAX_THROTTLED_MS = 30_000;

export const MAX_RESOURCE_GROUPS = 1_000;

/** Statements that no group may run again, and runaway ones that a server remembers. */
export const MAX_RUNAWAY_WATCHES = 1_000;
export const MAX_RUNAWAY_QUERIES = 1_000;

/** Statements that wait while innodb_thread_concurrency others run, 1637 beyond. */
export const MAX_GATED_STATEMENTS = 1_000;
