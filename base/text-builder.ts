/**
 * Builds a string from very many short parts. With `+`, V8 would keep a 32-byte rope node per part until the string is
 * first read.
 */

const STRINGS_PER_JOIN = 4096;

export class TextBuilder {
  #parts: string[] = [];
  #joinedText = '';

  add(part: string): void {
    if (this.#parts.push(part) < STRINGS_PER_JOIN) return;
    this.#joinedText += this.#parts.join('');
    this.#parts = [];
  }

  toString(): string {
    return this.#joinedText + this.#parts.join('');
  }
}
