/** Measures and sanitizes text for a terminal, where CJK characters and emoji take two columns and combining marks none. */

import { eastAsianWidth } from 'get-east-asian-width';

const PRINTABLE_ASCII = /^[ -~]*$/;
const CONTROL = /[\u0000-\u001f\u007f-\u009f]/g;
/** Includes the vowels and final consonants of decomposed Hangul. */
const ZERO_WIDTH = /[\p{Mn}\p{Me}\p{Default_Ignorable_Code_Point}\u1160-\u11ff]/u;
const EMOJI_SEQUENCE = /^\p{Emoji}.*[\ufe0f\p{Emoji_Modifier}\p{Extended_Pictographic}\p{Regional_Indicator}]/u;
/** Approximates grapheme clusters. `Intl.Segmenter` takes quadratic time on long strings in Node 20. */
const GRAPHEME_CLUSTER =
  /\p{Regional_Indicator}{2}|[\s\S](?:\u200d\p{Extended_Pictographic}|[\p{M}\p{Emoji_Modifier}\u{e0020}-\u{e007f}\u1160-\u11ff])*/gu;

/** Splits text into the units that a terminal draws as one character. */
export function graphemeClustersOf(text: string): readonly string[] {
  return text.match(GRAPHEME_CLUSTER) ?? [];
}

export function widthOf(text: string): number {
  if (PRINTABLE_ASCII.test(text)) return text.length;
  let width = 0;
  for (const cluster of graphemeClustersOf(text)) {
    if (EMOJI_SEQUENCE.test(cluster)) width += 2;
    else for (const point of cluster) width += ZERO_WIDTH.test(point) ? 0 : eastAsianWidth(point.codePointAt(0)!);
  }
  return width;
}

/** Returns the spaces that fill `text` up to `width` columns. */
export function paddingOf(text: string, width: number): string {
  return ' '.repeat(Math.max(0, width - widthOf(text)));
}

/** Escapes the control characters that are not in `kept`, so that data cannot move the cursor or reconfigure the terminal. */
export function escapeControlCharacters(text: string, kept = ''): string {
  return text.replace(CONTROL, (character) => {
    if (kept.includes(character)) return character;
    if (character === '\n') return '\\n';
    if (character === '\t') return '\\t';
    return `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
  });
}
