/** The limits of the Flight SQL endpoint, and what happens when they are reached. */

/** The number of rows in one record batch. */
export const BATCH_ROWS = 8192;
/** A record batch ends early when its values, apart from numbers, reach this size. */
export const BATCH_TEXT_BYTES = 512 * 1024;
/** The number and the size of the result batches buffered for a reader. When the buffer is full, the query waits. */
export const MAX_UNREAD_RESULT_BATCHES = 8;
export const MAX_UNREAD_RESULT_BYTES = 128 * 1024;

/** Returns the size of the largest message from a client, given the memory for transfers. A larger one ends its call. */
export function maxMessageBytesOf(transferBytes: number): number {
  return Math.max(32 * 1024 * 1024, Math.floor(transferBytes / 4));
}

/** The maximum number of logins. Beyond it, the least recently used one must log in again. */
export const MAX_LOGINS = 10_000;
/** The maximum number of sessions per login. Further statements share a session, and unread results are spilled. */
export const MAX_SESSIONS_PER_LOGIN = 16;
/** The maximum total of open results, prepared statements and transactions per login. */
export const MAX_HANDLES_PER_LOGIN = 1000;

/** A session that is idle for this long is closed, and its transaction is rolled back. */
export const SESSION_IDLE_MS = 600_000;
/** While other statements wait for memory, a result that has not been read for this long is written to disk. */
export const STALLED_RESULT_MS = 10_000;
/** A token expires after this much idle time. */
export const LOGIN_IDLE_MS = 86_400_000;
export const IDLE_CHECK_MS = 5000;

/** The maximum number of parameter rows for one execution of a prepared statement. */
export const MAX_PARAMETER_ROWS = 100_000;
/** The maximum number of rows and of parameters in one INSERT of a bulk ingestion. */
export const MAX_ROWS_PER_INSERT = 1000;
export const MAX_PARAMETERS_PER_INSERT = 65_000;
