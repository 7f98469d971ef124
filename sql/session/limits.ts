/** Limits of a session: what it may hold and how often it tries again. */

/** Buffered writes of one transaction; 'too-large' beyond. A server with a small heap has less. */
export const MAX_TRANSACTION_BYTES = 1024 * 1024 * 1024;

/** Of the machine's memory for the keys of one transaction, outside of the heap; 8004 beyond. */
export const TRANSACTION_MEMORY_SHARE = 1 / 4;

/** The connection id of statements that the server runs for itself: no client has it. */
export const OWN_CONNECTION = 0;

/** From here on parsing and planning take tens of milliseconds each, and others get a turn between them. */
export const LONG_STATEMENT_BYTES = 64 * 1024;

export const MAX_SAVEPOINTS = 10_000;

/** Attempts of one statement that meets write conflicts; then the deadlock error. */
export const MAX_STATEMENT_ATTEMPTS = 256;

/** How often one command is planned again because schema changes overtake it; 8028 beyond. */
export const MAX_REPLANS = 64;

/** Plans that a session with temporary tables keeps for itself. */
export const OWN_PLANS_BYTES = 4 * 1024 * 1024;

/** Branches of distributed transactions behind XA PREPARE, 1401 beyond. */
export const MAX_PREPARED_BRANCHES = 4_096;

export const MAX_USER_VARIABLES = 100_000;

/** Characters of a statement that SHOW FULL PROCESSLIST shows. */
export const MAX_SHOWN_STATEMENT_CHARACTERS = 65_536;
