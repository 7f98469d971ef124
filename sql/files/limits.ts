/** Limits of the files that statements read. */

/** The maximum size of one row in LOAD DATA. A longer row could not be stored, and raises 1153. */
export const MAX_FILE_ROW_BYTES = 64 * 1024 * 1024;
