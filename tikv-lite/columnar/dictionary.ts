/** Dictionary encoding for a string column: its distinct strings, numbered in insertion order. */

import { MAX_DICTIONARY } from './limits.ts';

/** The overhead of an entry in addition to its characters. */
const ENTRY_BYTES = 80;

export class Dictionary {
  readonly texts: string[] = [];
  readonly #codes = new Map<string, number>();
  /** The approximate memory size. */
  bytes = 0;

  get isFull(): boolean {
    return this.texts.length >= MAX_DICTIONARY;
  }

  /** Returns the code of a string, adding it if necessary, or undefined if the dictionary is full. */
  codeOf(text: string): number | undefined {
    const known = this.#codes.get(text);
    if (known !== undefined || this.isFull) return known;
    const code = this.texts.length;
    this.texts.push(text);
    this.bytes += ENTRY_BYTES + text.length;
    this.#codes.set(text, code);
    return code;
  }
}
