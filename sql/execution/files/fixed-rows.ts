/**
 * A streaming parser for fixed-width rows (FIELDS TERMINATED BY '' ENCLOSED BY ''). Each field has its column's display
 * width, and a line may end early. All text is a binary string.
 */

import { type DelimitedFormat, ESCAPES, type FileRow, type RowReader } from './delimited-rows.ts';

export class FixedReader implements RowReader {
  readonly #format: DelimitedFormat;
  readonly #widths: readonly number[];
  readonly #rowWidth: number;
  #ignoredLines: number;
  #text = '';
  #at = 0;
  #isLast = false;

  /** `widths` holds the field widths in bytes. */
  constructor(format: DelimitedFormat, widths: readonly number[], ignoredLines: number) {
    this.#format = format;
    this.#widths = widths;
    this.#rowWidth = widths.reduce((sum, width) => sum + width, 0);
    this.#ignoredLines = format.lineTerminator === '' ? 0 : ignoredLines;
  }

  get unreadBytes(): number {
    return this.#text.length - this.#at;
  }

  push(piece: string): void {
    this.#text = this.#text.slice(this.#at) + piece;
    this.#at = 0;
  }

  end(): void {
    this.#isLast = true;
  }

  next(): FileRow | undefined {
    for (; this.#ignoredLines > 0; this.#ignoredLines--) {
      if (this.#line(Number.MAX_SAFE_INTEGER) === undefined) return undefined;
    }
    const start = this.#at;
    const line = this.#line(this.#rowWidth);
    if (line === undefined) return undefined;
    const rest = line.isWhole || this.#format.lineTerminator === '' ? '' : this.#line(Number.MAX_SAFE_INTEGER)?.text;
    if (rest === undefined && !this.#isLast) {
      this.#at = start;
      return undefined;
    }
    return { fields: this.#cut(line.text), isTooLong: rest !== undefined && rest !== '' };
  }

  #cut(line: string): string[] {
    const fields: string[] = [];
    let at = 0;
    for (const width of this.#widths) {
      if (at >= line.length) break;
      fields.push(line.slice(at, at + width));
      at += width;
    }
    return fields;
  }

  /**
   * Reads up to `limit` bytes of a line. `isWhole` means that the line ended. Returns undefined if more input is needed
   * or there is no line.
   */
  #line(limit: number): { readonly text: string; readonly isWhole: boolean } | undefined {
    const { escape: escapeCharacter, lineTerminator } = this.#format;
    const text = this.#text;
    let line = '';
    let at = this.#at;
    while (at < text.length && line.length < limit) {
      if (!this.#isLast && at + lineTerminator.length + 2 > text.length) return undefined;
      if (lineTerminator !== '' && text.startsWith(lineTerminator, at)) {
        this.#at = at + lineTerminator.length;
        return { text: line, isWhole: true };
      }
      const following = text[at + 1];
      const isEscape = text[at] === escapeCharacter && following !== undefined;
      line += isEscape ? (ESCAPES[following] ?? following) : text[at];
      at += isEscape ? 2 : 1;
    }
    if (line.length < limit && !(this.#isLast && line !== '')) return undefined;
    this.#at = at;
    return { text: line, isWhole: false };
  }
}
