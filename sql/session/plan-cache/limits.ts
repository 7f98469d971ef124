/** Limits of prepared statements and shared plans. */

/** The maximum number of prepared statements in a session. Exceeding it gives error 1461. */
export const MAX_PREPARED_STATEMENTS = 16_382;

/** The maximum length of a prepared statement text that sessions share. */
export const MAX_SHARED_STATEMENT_BYTES = 16_000;

/** The maximum number of shared texts that stay cached after their last statement is closed. The oldest is evicted. */
export const MAX_CACHED_CLOSED_STATEMENTS = 4_096;

/** The maximum number of plans of one prepared statement. The oldest is dropped. */
export const MAX_PLANS_PER_STATEMENT = 16;

/** The maximum number of plans of texts that differ only in their literals. The oldest is dropped. */
export const MAX_PLANS_PER_SKELETON = 256;

/** The maximum number of value-specific plans of one text. Beyond it, the newest plan serves all other values. */
export const MAX_VALUE_SPECIFIC_PLANS = 8;

/** The maximum number of `?` placeholders that the wire protocol can count (error 1390, as in MySQL). */
export const MAX_PARAMETERS = 65_535;
