/** Limits of the files that statements read. */

/** The maximum size of one row in LOAD DATA. A longer row could not be stored, and raises 1153. */
export const MAX_FILE_ROW_BYTES = 64 * 1024 * 1024;

/** A Parquet page typically has 1 MB. A file with a page that exceeds one of these limits is refused. */
export const MAX_PAGE_BYTES = 256 * 1024 * 1024;
export const MAX_PAGE_VALUES = 32 * 1024 * 1024;
export const MAX_PAGE_HEADER_BYTES = 16 * 1024 * 1024;

/** The files and subfolders of a folder of Parquet files, and their nesting. A larger folder is refused. */
export const MAX_FOLDER_ENTRIES = 100_000;
export const MAX_FOLDER_DEPTH = 32;
