/**
 * A streaming parser for fixed-width rows (FIELDS TERMINATED BY '' ENCLOSED BY ''). Each field has its column's display
 * width, and a line may end early. All text is a binary string.
 */

import { type DelimitedFormat, ESCAPES } from './delimited-rows.ts';
import { type FileRow, RowReader } from './row-reader.ts';

export class FixedWidthReader extends RowReader {
  readonly #format: DelimitedFormat;
  readonly #widths: readonly number[];
  readonly #rowWidth: number;
  #ignoredLines: number;

  /** `widths` holds the field widths in bytes. */
  constructor(format: DelimitedFormat, widths: readonly number[], ignoredLines: number) {
    super();
    this.#format = format;
    this.#widths = widths;
    this.#rowWidth = widths.reduce((sum, width) => sum + width, 0);
    this.#ignoredLines = format.lineTerminator === '' ? 0 : ignoredLines;
  }

  next(): FileRow | undefined {
    for (; this.#ignoredLines > 0; this.#ignoredLines--) {
      if (this.#readLine(Number.MAX_SAFE_INTEGER) === undefined) return undefined;
    }
    const start = this.readOffset;
    const line = this.#readLine(this.#rowWidth);
    if (line === undefined) return undefined;
    const rest =
      line.isWhole || this.#format.lineTerminator === '' ? '' : this.#readLine(Number.MAX_SAFE_INTEGER)?.text;
    if (rest === undefined && !this.isLastChunk) {
      this.readOffset = start;
      return undefined;
    }
    return { fields: this.#splitFields(line.text), isTooLong: rest !== undefined && rest !== '' };
  }

  #splitFields(line: string): string[] {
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
  #readLine(limit: number): { readonly text: string; readonly isWhole: boolean } | undefined {
    const { escape: escapeCharacter, lineTerminator } = this.#format;
    const text = this.bufferedText;
    let line = '';
    let at = this.readOffset;
    while (at < text.length && line.length < limit) {
      if (!this.isLastChunk && at + lineTerminator.length + 2 > text.length) return undefined;
      if (lineTerminator !== '' && text.startsWith(lineTerminator, at)) {
        this.readOffset = at + lineTerminator.length;
        return { text: line, isWhole: true };
      }
      const following = text[at + 1];
      const isEscape = text[at] === escapeCharacter && following !== undefined;
      line += isEscape ? (ESCAPES[following] ?? following) : text[at];
      at += isEscape ? 2 : 1;
    }
    if (line.length < limit && !(this.isLastChunk && line !== '')) return undefined;
    this.readOffset = at;
    return { text: line, isWhole: false };
  }
}
