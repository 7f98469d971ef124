/** Limits of the files that statements read. */

/** One row of a file that LOAD DATA reads; 1153 beyond. No row that long could be stored. */
export const MAX_FILE_ROW_BYTES = 64 * 1024 * 1024;
