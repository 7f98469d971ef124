/** The base class of the streaming parsers that split a text file into rows. */

export interface FileRow {
  /** Null is SQL NULL. A short line has fewer fields. */
  readonly fields: readonly (string | null)[];
  /** The line has more fields than were requested. */
  readonly isTooLong: boolean;
}

export abstract class RowReader {
  protected bufferedText = '';
  protected readOffset = 0;
  protected isLastChunk = false;

  /** The number of buffered bytes that have not been returned as rows. */
  get unreadBytes(): number {
    return this.bufferedText.length - this.readOffset;
  }

  push(piece: string): void {
    this.bufferedText = this.bufferedText.slice(this.readOffset) + piece;
    this.readOffset = 0;
  }

  /** Signals the end of the file. Any remaining input is the last line. */
  end(): void {
    this.isLastChunk = true;
  }

  /** Returns the next row, or undefined if it is incomplete or there is none. */
  abstract next(): FileRow | undefined;
}
