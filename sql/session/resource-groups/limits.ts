/** Limits of resource groups and of the statements that wait in them. */

/** The maximum number of waiting statements in a resource group. Exceeding it gives error 1226. */
export const MAX_WAITING_STATEMENTS = 10_000;

/** A group that has overdrawn its quota by this much time rejects new statements with error 8252. */
export const MAX_THROTTLED_MS = 30_000;

export const MAX_RESOURCE_GROUPS = 1_000;

/** The maximum size of the watch list, and of a server's history of runaway queries. */
export const MAX_RUNAWAY_WATCHES = 1_000;
export const MAX_RUNAWAY_QUERIES = 1_000;

/** The maximum number of statements that wait for innodb_thread_concurrency. Exceeding it gives error 1637. */
export const MAX_ADMISSION_QUEUE_LENGTH = 1_000;
