/** STATEMENT_DIGEST_TEXT(), which returns the normalized form that performance_schema shows for a statement. */

import { SqlError, sqlErrors } from '../../../engine/index.ts';
import { digestText, parse } from '../../../parser/index.ts';

/**
 * The parser's memory limit. Like parser_max_mem_size it includes an estimate for the plan, although none is built
 * here.
 */
const MAX_MEMORY_BYTES = 128 << 20;

/** Throws 3676 if the text is not a valid statement. */
export function statementDigestText(text: string): string {
  try {
    parse(text, { acceptsParameters: false, maxMemoryBytes: MAX_MEMORY_BYTES });
  } catch (error) {
    throw error instanceof SqlError ? sqlErrors.digestOfNoStatement(error.message) : error;
  }
  // Unlike a statement that is executed, this one keeps its final semicolon in MySQL.
  return /;\s*$/.test(text) ? `${digestText(text)} ;` : digestText(text);
}
