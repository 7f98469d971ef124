/**
 * Implements `\b`, the boundary between a word character and a non-word character. Combining marks belong to their base
 * character.
 */

import { CharacterSet, word } from './character-set.ts';

const wordCharacters = new CharacterSet(word);
const combiningAndFormatMarks = new CharacterSet((codePoint) =>
  /[\p{Mn}\p{Me}\p{Cf}]/u.test(String.fromCodePoint(codePoint)),
);

export function isWordBoundary(text: string, at: number): boolean {
  const next = text.codePointAt(at);
  if (next !== undefined && combiningAndFormatMarks.has(next)) return false;
  return isWordBefore(text, at) !== (next !== undefined && wordCharacters.has(next));
}

function isWordBefore(text: string, end: number): boolean {
  for (let at = end; at > 0;) {
    const isPair = (text.charCodeAt(at - 1) & 0xfc00) === 0xdc00 && (text.charCodeAt(at - 2) & 0xfc00) === 0xd800;
    at -= isPair ? 2 : 1;
    const codePoint = text.codePointAt(at) as number;
    if (!combiningAndFormatMarks.has(codePoint)) return wordCharacters.has(codePoint);
  }
  return false;
}
