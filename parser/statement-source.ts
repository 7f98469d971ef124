/** Extracts the text of one statement from a longer source, so that it can be parsed again on its own. */

import { binaryToText, bytesOfBinaryString } from '../engine/index.ts';
import type { SourceSpan } from './ast.ts';
import { tokenize, tokenizeNextStatement } from './lexer.ts';
import { unquoteString } from './literal-text.ts';
import { isWellFormed, sourceOf } from './source.ts';
import { DEFAULT_VERSION_ID, MAX_VERSION_ID, type ParserMode } from './sql-mode.ts';
import { sourceText, TOKEN, type TokenList } from './tokens.ts';

/** Tokenizes the whole source, including the statements of a compound body. */
export function allTokens(source: string, mode: ParserMode): TokenList {
  const tokens = tokenize(source, 0, mode);
  while (tokens.nextStatement < source.length) tokenizeNextStatement(tokens, mode);
  return tokens;
}

/** Returns the tokens of a statement in UTF-8, including those of a compound body. */
export function allTokensOf(text: string, mode: ParserMode): TokenList {
  return allTokens(sourceOf(text), mode);
}

/**
 * A statement's span runs from its first token to its last, and either may be inside a versioned comment, as in the output of
 * mysqldump. Returns the text with balanced comments. Comments are kept, because other servers decide by them what to skip.
 */
export function statementSource(bytes: Uint8Array, { start, end }: SourceSpan, mode: ParserMode): string {
  let source = sourceOf(bytes.subarray(start, end));
  if (!source.includes('*/') && !source.includes('/*')) return decodeWithHexLiterals(source, mode);
  const { symbols, starts, isInComment } = allTokens(source, mode);
  // The end of a comment that began before the first token is read as two operators.
  const close = starts.find((at, i) => symbols[i] === '*' && symbols[i + 1] === '/' && starts[i + 1] === at + 1);
  if (close !== undefined) source = `${source.slice(0, close)} ${source.slice(close + 2)}`;
  return decodeWithHexLiterals(resolveVersionComments(isInComment ? `${source} */` : source, mode), mode);
}

/**
 * Whether a comment for MySQL 8.4 runs depends on the announced version. Removes its version if it runs in `mode`, and
 * the whole comment if not, so that the text means the same on every server.
 */
function resolveVersionComments(source: string, mode: ParserMode): string {
  if (!/\/\*!0?80/.test(source)) return source;
  const { removed } = allTokens(source, mode);
  let [text, copied] = ['', 0];
  for (let i = 0; i < removed.length; i += 2) {
    const part = source.slice(removed[i], removed[i + 1]);
    const version = Number(/^\/\*!(0?\d{5})/.exec(part)?.[1] ?? 0);
    if (version <= DEFAULT_VERSION_ID || version > MAX_VERSION_ID) continue;
    text += source.slice(copied, removed[i]) + (part.endsWith('*/') ? ' ' : '/*! ');
    copied = removed[i + 1]!;
  }
  return text + source.slice(copied);
}

/** Applies `resolveVersionComments` to a statement of another server. Returns the same buffer if nothing changes. */
export function withResolvedComments(text: Buffer, mode: ParserMode, haveRun: boolean): Buffer {
  const source = sourceOf(text);
  const decided = resolveVersionComments(source, { ...mode, versionId: haveRun ? MAX_VERSION_ID : DEFAULT_VERSION_ID });
  return decided === source ? text : Buffer.from(bytesOfBinaryString(decided));
}

/** Returns `text` with the content of its versioned comments as ordinary SQL. */
export function withoutVersionedComments(text: string, mode: ParserMode): string {
  const source = sourceOf(text);
  return sourceText(allTokens(source, mode), 0, source.length).trim();
}

/** The keywords that a value follows. Other strings, such as comments and account names, cannot be hexadecimal. */
const KEYWORDS_BEFORE_VALUE = /^(DEFAULT|SELECT|RETURN|CASE|WHEN|THEN|ELSE|LIKE|BETWEEN|AND|BINARY|SEPARATOR)$/;
const TEXT_OPTIONS = /^(COMMENT|CONNECTION|DIRECTORY|PASSWORD)$/;

/** Like `binaryToText`, but writes string literals that are not valid UTF-8 in hexadecimal, so that they keep their bytes. */
export function decodeWithHexLiterals(source: string, mode: ParserMode): string {
  const decoded = binaryToText(source);
  if (isWellFormed(source, decoded)) return decoded;
  const { types, starts, ends, symbols } = allTokens(source, mode);
  let text = '';
  let done = 0;
  for (let i = 1; i < types.length; i++) {
    if (types[i] !== TOKEN.string) continue;
    const first = i;
    const isValue =
      types[i - 1] === TOKEN.operator
        ? !TEXT_OPTIONS.test(symbols[i - 2] ?? '')
        : source[starts[i - 1]!] === '_' || KEYWORDS_BEFORE_VALUE.test(symbols[i - 1]!);
    // Adjacent strings form one literal.
    let value = '';
    for (; types[i] === TOKEN.string; i++) value += unquoteString(source, starts[i]!, ends[i]!, mode);
    if (!isValue || isWellFormed(value, binaryToText(value))) continue;
    text += `${source.slice(done, starts[first])} X'${Buffer.from(bytesOfBinaryString(value)).toString('hex').toUpperCase()}'`;
    done = ends[i - 1]!;
  }
  return binaryToText(text + source.slice(done));
}
