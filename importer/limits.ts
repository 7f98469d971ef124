/** The limits of an import. A file that exceeds one is refused. */

import { MEGABYTE } from '../base/index.ts';

/** Files are read in chunks of this size. */
export const CHUNK_BYTES = 128 * 1024;
/** Loading starts once the column types have been derived from this much data. */
export const SAMPLE_CHARACTERS = 2 * MEGABYTE;
/** The size of one CSV row, JSON record or XML element. */
export const MAX_RECORD_CHARACTERS = 16 * MEGABYTE;
/** InnoDB's limit. */
export const MAX_COLUMNS = 1017;
/** The nesting of JSON and XML. MySQL's JSON type has the same limit. */
export const MAX_NESTING_DEPTH = 100;
/** Rows that are left out at the end are held in memory. */
export const MAX_SKIPPED_TRAILING_ROWS = 10_000;

/** A workbook is held in memory in its compressed form. */
export const MAX_WORKBOOK_BYTES = 256 * MEGABYTE;
export const MAX_WORKBOOK_PARTS = 10_000;
/** The uncompressed size of a sheet, which is streamed. */
export const MAX_SHEET_BYTES = 1024 * MEGABYTE;
/** The uncompressed size of the shared strings, which are held in memory. */
export const MAX_SHARED_STRINGS_BYTES = 256 * MEGABYTE;
/** The uncompressed size of any other part, and of any part that is compressed by more than `MAX_COMPRESSION_RATIO`. */
export const MAX_WORKBOOK_METADATA_BYTES = 32 * MEGABYTE;
export const MAX_COMPRESSION_RATIO = 200;
/** Excel's limit. */
export const MAX_CELL_CHARACTERS = 32_767;
