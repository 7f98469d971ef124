/** Computes the names of result columns by MySQL's rules. */

import { binaryToText } from '../engine/index.ts';
import type { Expression } from './ast.ts';
import { unquoteString } from './literal-text.ts';
import type { ParserMode } from './sql-mode.ts';
import { sourceText, TOKEN, type TokenList } from './tokens.ts';

/** Leading white space and control characters are removed from names. */
const LEADING_SPACE_OR_CONTROL = /^[\0-\x20\x7f]+/;

/** Returns the column name for an alias. */
export function nameOfAlias(alias: string): string {
  return alias.replace(LEADING_SPACE_OR_CONTROL, '');
}

/** Returns the column name of an expression that spans the tokens `first` to `last`. */
export function resultColumnName(
  expression: Expression,
  tokens: TokenList,
  first: number,
  last: number,
  mode: ParserMode,
): string {
  switch (expression.kind) {
    case 'column':
      return expression.name.name;
    case 'null':
      return 'NULL';
    case 'string':
      return firstStringText(tokens, first, mode).replace(LEADING_SPACE_OR_CONTROL, '');
    case 'integer':
    case 'decimal':
    case 'float':
      return expression.text;
    default:
      return sourceText(tokens, tokens.starts[first]!, nameEnd(tokens, last, mode));
  }
}

/** Returns the first of several adjacent strings, which names the column. */
function firstStringText(tokens: TokenList, first: number, mode: ParserMode): string {
  const { source, types, starts, ends } = tokens;
  let index = first;
  while (types[index] !== TOKEN.string && types[index] !== TOKEN.nationalString) index++;
  const open = starts[index]! + (types[index] === TOKEN.nationalString ? 1 : 0);
  return binaryToText(unquoteString(source, open, ends[index]!, mode));
}

/** Under IGNORE_SPACE, MySQL's lexer includes the white space after a bare word, and it appears in the column name. */
function nameEnd(tokens: TokenList, last: number, mode: ParserMode): number {
  const { source, types, symbols, starts, ends } = tokens;
  const end = ends[last]!;
  const isWord = types[last] === TOKEN.word || types[last] === TOKEN.reserved;
  const touchesMark = (symbols[last - 1] === '.' || symbols[last - 1] === '@@') && ends[last - 1] === starts[last];
  if (!mode.ignoreSpace || !isWord || touchesMark) return end;
  const blanks = /^[\t-\r ]*/.exec(source.slice(end, starts[last + 1]!));
  return end + (blanks?.[0].length ?? 0);
}
