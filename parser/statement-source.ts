/** Extracts the text of one statement from a longer source, so that it can be parsed again on its own. */

import type { Span } from './ast.ts';
import { tokenize, tokenizeNextStatement } from './lexer.ts';
import { decodeSource, sourceOf } from './source.ts';
import type { ParserMode } from './sql-mode.ts';
import { sourceText, type TokenList } from './tokens.ts';

/** Tokenizes the whole source, including the statements of a compound body. */
function allTokens(source: string, mode: ParserMode): TokenList {
  const tokens = tokenize(source, 0, mode);
  while (tokens.nextStatement < source.length) tokenizeNextStatement(tokens, mode);
  return tokens;
}

/**
 * A statement's span runs from its first token to its last, and either may be inside a versioned comment, as in the output of
 * mysqldump. Returns the text with balanced comments. Comments are kept, because other servers decide by them what to skip.
 */
export function statementSource(bytes: Uint8Array, { start, end }: Span, mode: ParserMode): string {
  let source = sourceOf(bytes.subarray(start, end));
  if (!source.includes('*/') && !source.includes('/*')) return decodeSource(source);
  const { symbols, starts, isInComment } = allTokens(source, mode);
  // The end of a comment that began before the first token is read as two operators.
  const close = starts.find((at, i) => symbols[i] === '*' && symbols[i + 1] === '/' && starts[i + 1] === at + 1);
  if (close !== undefined) source = `${source.slice(0, close)} ${source.slice(close + 2)}`;
  return decodeSource(isInComment ? `${source} */` : source);
}

/** Returns `text` with the content of its versioned comments as ordinary SQL. */
export function withoutVersionedComments(text: string, mode: ParserMode): string {
  const source = sourceOf(text);
  return sourceText(allTokens(source, mode), 0, source.length).trim();
}
