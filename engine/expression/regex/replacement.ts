/** The texts that matches are replaced with: `$1`, `${name}`, `\$`. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { readEscape } from './escapes.ts';
import type { Regex } from './regex.ts';

/** Read once; answers the pieces for each match. Throws 3686 for groups that the pattern does not have, 3887 for names. */
export function replacementOf(
  source: string,
  regex: Pick<Regex, 'groups' | 'names'>,
): (groups: readonly string[]) => readonly string[] {
  const parts: (string | number)[] = [];
  let at = 0;
  while (at < source.length) {
    const character = source[at++] as string;
    if (character === '\\') {
      if (at === source.length) break;
      const isNumber = /[uU]/.test(source[at] as string);
      const escaped = isNumber ? readEscape(source, at) : { codePoint: source.codePointAt(at) as number, end: at };
      const text = String.fromCodePoint(escaped.codePoint);
      at = isNumber ? escaped.end : at + text.length;
      parts.push(text);
    } else if (character === '$') {
      const group = readGroup(source, at, regex);
      at = group.end;
      parts.push(group.index);
    } else {
      const from = at - 1;
      while (at < source.length && source[at] !== '\\' && source[at] !== '$') at++;
      parts.push(source.slice(from, at));
    }
  }
  return (groups) => parts.map((part) => (typeof part === 'number' ? (groups[part] ?? '') : part));
}

function readGroup(source: string, at: number, { groups, names }: Pick<Regex, 'groups' | 'names'>) {
  const named = /\{([A-Za-z][A-Za-z0-9]*)\}/y;
  named.lastIndex = at;
  const match = named.exec(source);
  if (match !== null) {
    const index = names.get(match[1] as string);
    if (index === undefined) throw sqlErrors.regexpInvalidGroupName();
    return { index, end: named.lastIndex };
  }
  if (!/[0-9]/.test(source[at] ?? '')) throw sqlErrors.regexpInvalidGroupName();
  let end = at + 1;
  let index = Number(source[at]);
  if (index > groups) throw sqlErrors.regexpIndexOutOfBounds();
  while (/[0-9]/.test(source[end] ?? '') && index * 10 + Number(source[end]) <= groups) {
    index = index * 10 + Number(source[end++]);
  }
  return { index, end };
}
