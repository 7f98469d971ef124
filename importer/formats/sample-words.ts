/** Collects the words by which a user can see whether a file was read in the right encoding. */

import iconv from 'iconv-lite';
import { quoteForMessage } from '../reading.ts';

/** A single-byte encoding has at most this many characters outside ASCII. */
const MAX_CHARACTERS = 128;
const MAX_SHOWN_WORDS = 10;
/** The text on each side of a character that counts as its word. */
const CONTEXT_CHARACTERS = 15;
/** These agree on most letters, so that a wrong choice among them shows in only a few words. The most common come first. */
const SIMILAR_ENCODINGS = ['windows-1252', 'windows-1250', 'windows-1254', 'windows-1257', 'iso-8859-15'] as const;

export class SampleWords {
  readonly #encoding: iconv.Encoding;
  /** The first word with each character outside ASCII. */
  readonly #words = new Map<string, string>();
  #newCharacter = /[^\0-\x7f]/u;

  constructor(encoding: iconv.Encoding) {
    this.#encoding = encoding;
  }

  add(text: string): void {
    while (this.#words.size < MAX_CHARACTERS) {
      const match = this.#newCharacter.exec(text);
      if (match === null) return;
      const before = text.slice(Math.max(0, match.index - CONTEXT_CHARACTERS), match.index);
      const rest = text.slice(match.index, match.index + CONTEXT_CHARACTERS);
      this.#words.set(match[0], before.replace(/^.*[\0- ,;"|]/s, '') + rest.replace(/[\0- ,;"|].*/s, ''));
      this.#newCharacter = new RegExp(`[^\\0-\\x7f${[...this.#words.keys()].join('')}]`, 'u');
    }
  }

  /** Returns quoted words, first those that a similar encoding reads differently. */
  get mostTelling(): readonly string[] {
    const rank = (character: string): number => {
      const bytes = iconv.encode(character, this.#encoding);
      const at = SIMILAR_ENCODINGS.findIndex((encoding) => iconv.decode(bytes, encoding) !== character);
      return at < 0 ? SIMILAR_ENCODINGS.length : at;
    };
    const ranked = [...this.#words].sort(([a], [b]) => rank(a) - rank(b));
    return [...new Set(ranked.map(([, word]) => quoteForMessage(word)))].slice(0, MAX_SHOWN_WORDS);
  }
}
