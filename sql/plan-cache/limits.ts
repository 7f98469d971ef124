/** Limits of prepared statements and shared plans. */

/** The maximum number of prepared statements in a session. Exceeding it gives error 1461. */
export const MAX_PREPARED_STATEMENTS = 16_382;

/** The maximum number and length of prepared statement texts whose plans are shared between sessions. */
export const MAX_SHARED_TEXTS = 4_096;
export const MAX_SHARED_TEXT_BYTES = 4_096;
