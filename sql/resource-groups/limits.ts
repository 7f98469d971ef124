/** Limits of resource groups and of the statements that wait in them. */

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
