/**
 * Recognizes the statements in which only names, such as that of a column `password`, hint at a secret. A name is no
 * secret itself, but a value that is compared with the column or assigned to it may be one.
 */

import { tokenize } from './lexer.ts';
import { hasSecretWord, isSecretName, secretOffset } from './secret-detection.ts';
import type { ParserMode } from './sql-mode.ts';
import { TOKEN, type TokenList } from './tokens.ts';

const DATA_STATEMENT = /^(\(|SELECT|WITH|TABLE|INSERT|REPLACE|UPDATE|DELETE)$/;
/** Matches a name that may be qualified and have an alias. `n` stands for a name, and `s` for one that hints at a secret. */
const PLAIN_SELECT_ITEM = /^(?:[ns]\.)*(?:n|[ns](?:AS)?s|s)$/;

/**
 * Returns 'selected' if the names are plain columns in the select list, so that no value can be related to them, and
 * 'used' if they stand elsewhere. Returns undefined unless the source is one valid query or DML statement that has no
 * other sign of a secret.
 */
export function useOfSecretNames(source: string, mode: ParserMode): 'selected' | 'used' | undefined {
  const tokens = tokenize(source, 0, mode);
  if (!DATA_STATEMENT.test(tokens.symbols[0]!) || source.slice(tokens.nextStatement).trim() !== '') return undefined;
  const names = new Set(tokens.types.flatMap((_, at) => (isSecretNameAt(tokens, at) ? [at] : [])));
  if (names.size === 0 || secretOffset(tokens, mode, true) !== Number.POSITIVE_INFINITY) return undefined;
  const renamed = withOtherNames(tokens, names);
  if (hasSecretWord(renamed) || secretOffset(tokenize(renamed, 0, mode), mode) !== undefined) return undefined;
  return countSelected(tokens, names) === names.size ? 'selected' : 'used';
}

function isNameAt({ types }: TokenList, at: number): boolean {
  return types[at] === TOKEN.word || types[at] === TOKEN.quotedIdentifier;
}

function isSecretNameAt(tokens: TokenList, at: number): boolean {
  const { source, starts, ends, symbols } = tokens;
  if (!isNameAt(tokens, at) || symbols[at + 1] === '(') return false;
  return isSecretName(source.slice(starts[at], ends[at]));
}

function withOtherNames({ source, starts, ends }: TokenList, names: ReadonlySet<number>): string {
  let text = '';
  let from = 0;
  for (const at of names) {
    text += `${source.slice(from, starts[at])}\`n\``;
    from = ends[at]!;
  }
  return text + source.slice(from);
}

/** Counts the names that are plain items of the outermost select list. An alias must be one of the names too. */
function countSelected(tokens: TokenList, names: ReadonlySet<number>): number {
  const { symbols } = tokens;
  if (symbols[0] !== 'SELECT' || symbols.some((symbol) => /^(UNION|EXCEPT|INTERSECT)$/.test(symbol))) return 0;
  let [count, depth, item] = [0, 0, ''];
  for (let at = 1; at < symbols.length; at++) {
    const symbol = symbols[at]!;
    if (depth === 0 && (symbol === ',' || symbol === 'FROM')) {
      if (PLAIN_SELECT_ITEM.test(item)) count += item.split('s').length - 1;
      if (symbol === 'FROM') return count;
      item = '';
    } else if (isNameAt(tokens, at)) item += names.has(at) ? 's' : 'n';
    else if (symbol !== 'DISTINCT' && tokens.types[at] !== TOKEN.hint) item += symbol || '?';
    depth += Number(symbol === '(') - Number(symbol === ')');
  }
  return 0;
}
