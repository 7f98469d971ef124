/** Search for characters that need only be alike, in a time that grows with the text and the needle, not with their product. */

/** Where `wanted` stands first, from `from` on; −1 for nowhere. Knuth, Morris and Pratt's way. */
export function indexOfCharacters(
  characters: ArrayLike<string>,
  wanted: readonly string[],
  from: number,
  areAlike: (left: string, right: string) => boolean,
): number {
  /** For each beginning of `wanted`, the longest shorter one with which it ends. */
  const fallbacks = [0];
  const matchedWith = (character: string, matched: number): number => {
    for (let length = matched; ; length = fallbacks[length - 1]!) {
      if (areAlike(character, wanted[length]!)) return length + 1;
      if (length === 0) return 0;
    }
  };
  for (let i = 1; i < wanted.length; i++) fallbacks.push(matchedWith(wanted[i]!, fallbacks[i - 1]!));
  for (let at = from, matched = 0; at < characters.length; at++) {
    matched = matchedWith(characters[at]!, matched);
    if (matched === wanted.length) return at + 1 - matched;
  }
  return -1;
}
