/**
 * The text that is being edited, which may have several lines. `node:readline` supplies the Emacs key bindings, the kill
 * ring and undo. It gets no streams, because it can neither color its input nor draw continuation prompts.
 */

import { createInterface, type Interface, type Key } from 'node:readline';
import { PassThrough } from 'node:stream';

export class EditBuffer {
  readonly #readline: Interface & { line: string; cursor: number } = createInterface({
    input: new PassThrough(),
    terminal: true,
    historySize: 0,
  });

  get text(): string {
    return this.#readline.line;
  }

  get cursor(): number {
    return this.#readline.cursor;
  }

  /** The offset at which the cursor's line begins. */
  get lineStart(): number {
    return this.#startOfLineAt(this.cursor);
  }

  get lineEnd(): number {
    const end = this.text.indexOf('\n', this.cursor);
    return end < 0 ? this.text.length : end;
  }

  set(text: string, cursor = text.length): void {
    this.#readline.line = text;
    this.#readline.cursor = cursor;
  }

  /** Replaces the text from `start` to the cursor. */
  insert(text: string, start = this.cursor): void {
    this.set(this.text.slice(0, start) + text + this.text.slice(this.cursor), start + text.length);
  }

  /** Applies an editing key, such as Backspace, Left, Ctrl-W or Alt-F. */
  press(text: string | undefined, key: Key): void {
    this.#readline.write(text ?? '', key);
  }

  /** Moves to the previous or the next line. Returns false if there is none. */
  moveVertically(step: -1 | 1): boolean {
    const { text, lineStart, lineEnd } = this;
    if (step < 0 ? lineStart === 0 : lineEnd === text.length) return false;
    const column = [...text.slice(lineStart, this.cursor)].length;
    const start = step < 0 ? this.#startOfLineAt(lineStart - 1) : lineEnd + 1;
    const [line = ''] = text.slice(start).split('\n', 1);
    this.set(text, start + [...line].slice(0, column).join('').length);
    return true;
  }

  #startOfLineAt(offset: number): number {
    return offset === 0 ? 0 : this.text.lastIndexOf('\n', offset - 1) + 1;
  }
}
