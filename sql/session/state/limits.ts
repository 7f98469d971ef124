/** Limits on a session's resources and retries. */

/**
 * The limit on a transaction's buffered writes. Exceeding it fails with 'too-large'. A server with a small heap uses a
 * lower limit.
 */
export const MAX_TRANSACTION_BYTES = 1024 * 1024 * 1024;

/** From this size on, parsing and planning each take tens of milliseconds, so the statement yields between them. */
export const LONG_STATEMENT_BYTES = 64 * 1024;

export const MAX_SAVEPOINTS = 10_000;

/**
 * The maximum number of attempts for a statement with write conflicts. After that, it fails with the deadlock error.
 */
export const MAX_STATEMENT_ATTEMPTS = 256;

/**
 * The maximum number of times that a command is replanned after schema changes. After that, it fails with error 8028.
 */
export const MAX_REPLANS = 64;

/** The size of the private plan cache of a session with temporary tables. */
export const PRIVATE_PLAN_CACHE_BYTES = 4 * 1024 * 1024;

/** The maximum number of prepared XA transactions. Exceeding it gives error 1401. */
export const MAX_PREPARED_XA_TRANSACTIONS = 4_096;

export const MAX_USER_VARIABLES = 100_000;

/** Characters of a statement that SHOW FULL PROCESSLIST shows. */
export const MAX_SHOWN_STATEMENT_CHARACTERS = 65_536;
