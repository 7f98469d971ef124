/** Linear-time substring search (Knuth-Morris-Pratt) with a custom character equality, such as that of a collation. */

/** Returns the first index of `wanted` at or after `from`, or −1. */
export function indexOfCharacters(
  characters: ArrayLike<string>,
  wanted: ArrayLike<string>,
  from: number,
  areAlike: (left: string, right: string) => boolean,
): number {
  /** For each prefix of `wanted`, the length of its longest proper prefix that is also a suffix. */
  const fallbacks = new Int32Array(wanted.length);
  const matchedWith = (character: string, matched: number): number => {
    for (let length = matched; ; length = fallbacks[length - 1]!) {
      if (areAlike(character, wanted[length]!)) return length + 1;
      if (length === 0) return 0;
    }
  };
  for (let i = 1; i < wanted.length; i++) fallbacks[i] = matchedWith(wanted[i]!, fallbacks[i - 1]!);
  for (let at = from, matched = 0; at < characters.length; at++) {
    matched = matchedWith(characters[at]!, matched);
    if (matched === wanted.length) return at + 1 - matched;
  }
  return -1;
}

/** V8 preprocesses at most this many characters of a needle. With a longer one, its search can take quadratic time. */
export const LONGEST_NATIVE_NEEDLE = 250;

/** Like `text.indexOf`, but in linear time for long needles. */
export function indexOfText(text: string, needle: string, from: number): number {
  if (needle.length <= LONGEST_NATIVE_NEEDLE) return text.indexOf(needle, from);
  const first = text.indexOf(needle.slice(0, LONGEST_NATIVE_NEEDLE), from);
  if (first < 0 || first + needle.length > text.length) return -1;
  return indexOfCharacters(text, needle, first, (left, right) => left === right);
}

/** Like `text.split`, but in linear time for long delimiters. */
export function splitText(text: string, delimiter: string): string[] {
  if (delimiter.length <= LONGEST_NATIVE_NEEDLE) return text.split(delimiter);
  const parts: string[] = [];
  let at = 0;
  for (let next = indexOfText(text, delimiter, at); next >= 0; next = indexOfText(text, delimiter, at)) {
    parts.push(text.slice(at, next));
    at = next + delimiter.length;
  }
  return [...parts, text.slice(at)];
}
