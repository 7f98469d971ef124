/**
 * Builds a string from very many short parts. With `+`, V8 would keep a 32-byte rope node per part until the string is
 * first read.
 */

const PARTS_PER_PIECE = 4096;

export class TextBuilder {
  #parts: string[] = [];
  #pieces = '';

  add(part: string): void {
    if (this.#parts.push(part) < PARTS_PER_PIECE) return;
    this.#pieces += this.#parts.join('');
    this.#parts = [];
  }

  toString(): string {
    return this.#pieces + this.#parts.join('');
  }
}
