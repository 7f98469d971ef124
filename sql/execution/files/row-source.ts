/** The interface through which LOAD DATA reads rows from any file format. */

import { sqlErrors } from '../../../engine/index.ts';
import type { InputFile } from './input-file.ts';
import { MAX_FILE_ROW_BYTES } from './limits.ts';
import type { RowReader } from './row-reader.ts';

export interface SourceRow {
  /** Each field is a binary string, raw bytes, or null for SQL NULL. A short row has fewer fields. */
  readonly fields: readonly (string | Uint8Array | null)[];
  /** The row has more fields than were requested. */
  readonly isTooLong: boolean;
}

export interface RowSource {
  isLongerThan(bytes: number): Promise<boolean>;
  /** Calls `take` for each row, and awaits its promise if it returns one. */
  eachRow(take: (row: SourceRow) => Promise<void> | undefined): Promise<void>;
}

export class TextSource implements RowSource {
  readonly #file: InputFile;
  readonly #reader: RowReader;

  constructor(file: InputFile, reader: RowReader) {
    this.#file = file;
    this.#reader = reader;
  }

  isLongerThan(bytes: number): Promise<boolean> {
    return this.#file.isLongerThan(bytes);
  }

  async eachRow(take: (row: SourceRow) => Promise<void> | undefined): Promise<void> {
    for (let piece = await this.#file.next(); piece !== undefined; piece = await this.#file.next()) {
      this.#reader.push(Buffer.from(piece.buffer, piece.byteOffset, piece.byteLength).toString('latin1'));
      if (this.#reader.unreadBytes > MAX_FILE_ROW_BYTES) throw sqlErrors.netPacketTooLarge();
      await this.#emitCompleteRows(take);
    }
    this.#reader.end();
    await this.#emitCompleteRows(take);
  }

  async #emitCompleteRows(take: (row: SourceRow) => Promise<void> | undefined): Promise<void> {
    for (let row = this.#reader.next(); row !== undefined; row = this.#reader.next()) {
      const wait = take(row);
      if (wait !== undefined) await wait;
    }
  }
}
