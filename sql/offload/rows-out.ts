/** Encodes the rows of a query that runs in a child process in the client's protocol, and sends them to the server. */

import type { Batch } from '../../engine/index.ts';
import { writeBinaryRow } from '../protocol/mysql/messages/binary-row.ts';
import { encodedColumns } from '../protocol/mysql/messages/encoded-columns.ts';
import type { ResultCharset } from '../protocol/mysql/messages/result-charset.ts';
import { type ValueWriter, writeTextRow } from '../protocol/mysql/messages/text-row.ts';
import type { RowFormat } from '../protocol/mysql/session-port.ts';
import { PacketBuffer } from '../protocol/mysql/wire/packet-buffer.ts';
import type { ResultColumn } from '../statement/result.ts';
import { ROWS_FRAME_BYTES } from './limits.ts';
import { pack } from './packing.ts';
import type { RowsSink, RowsWindow } from './rows-window.ts';

export class RowsOut implements RowsSink<Batch> {
  readonly #window: RowsWindow;
  readonly #format: RowFormat | undefined;
  readonly #writers: readonly ValueWriter[];
  readonly #out = new PacketBuffer();
  #rows = 0;

  constructor(
    window: RowsWindow,
    format: RowFormat | undefined,
    columns: readonly ResultColumn[],
    charset: ResultCharset | undefined,
  ) {
    this.#window = window;
    this.#format = format;
    const encoded = encodedColumns(columns, charset);
    this.#writers = format === 'binary' ? encoded.binaryWriters : encoded.textWriters;
  }

  async take(batch: Batch): Promise<void> {
    if (this.#format === undefined) {
      this.#window.send('values', batch.length, pack(batch));
      return this.#window.untilRoom();
    }
    const write = this.#format === 'text' ? writeTextRow : writeBinaryRow;
    const vectors = batch.columns.map((column) => column.values);
    for (let row = 0; row < batch.length; row++) {
      write(this.#out, this.#writers, vectors, row);
      this.#rows++;
      if (this.#out.position < ROWS_FRAME_BYTES) continue;
      this.flush();
      await this.#window.untilRoom();
    }
  }

  flush(): void {
    if (this.#rows === 0) return;
    this.#window.send('packets', this.#rows, this.#out.built());
    this.#out.release();
    this.#rows = 0;
  }
}
