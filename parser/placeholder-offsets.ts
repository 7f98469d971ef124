/** Finds the `?` placeholders in a statement, for callers that substitute them in the SQL text. */

import { tokenize } from './lexer.ts';
import { sourceOf } from './source.ts';
import { DEFAULT_PARSER_MODE, type ParserMode } from './sql-mode.ts';
import { TOKEN } from './tokens.ts';

/** Returns their byte offsets in the UTF-8 text, in ascending order. */
export function placeholderOffsets(text: Uint8Array | string, mode: ParserMode = DEFAULT_PARSER_MODE): number[] {
  const { types, starts } = tokenize(sourceOf(text), 0, mode);
  return starts.filter((_, i) => types[i] === TOKEN.parameter);
}
