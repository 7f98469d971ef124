/** A text out of very many short parts: joined by `+` each of them would take 32 bytes until the text is first read. */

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
