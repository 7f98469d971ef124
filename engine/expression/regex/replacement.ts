/** Parses the replacement string of REGEXP_REPLACE, with `$1`, `${name}` and escapes such as `\$`. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { readEscape } from './escapes.ts';
import type { Regex } from './regex.ts';

/**
 * Returns a function that yields the parts of the replacement for a match. Throws error 3686 for an unknown group
 * number and 3887 for an unknown name.
 */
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
