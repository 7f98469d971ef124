/** Limits of prepared statements and shared plans. */

/** Prepared statements of one session, 1461 beyond. */
export const MAX_PREPARED_STATEMENTS = 16_382;

/** Texts of prepared statements whose plans sessions share, and bytes of one. */
export const MAX_SHARED_TEXTS = 4_096;
export const MAX_SHARED_TEXT_BYTES = 4_096;
