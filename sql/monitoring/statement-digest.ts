/** STATEMENT_DIGEST_TEXT(): what performance_schema shows of a statement, for any text. */

import { SqlError, sqlErrors } from '../../engine/index.ts';
import { digestText, parse } from '../../parser/index.ts';

/** As parser_max_mem_size counts it, with a plan that is never made here. */
const MAX_MEMORY_BYTES = 128 << 20;

/** Throws 3676 for a text that is no statement. */
export function statementDigestText(text: string): string {
  try {
    parse(text, { acceptsParameters: false, maxMemoryBytes: MAX_MEMORY_BYTES });
  } catch (error) {
    throw error instanceof SqlError ? sqlErrors.digestOfNoStatement(error.message) : error;
  }
  return digestText(text);
}
