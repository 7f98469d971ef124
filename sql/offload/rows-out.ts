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
import type { FlowControlWindow, RowsSink } from './rows-window.ts';

export class ResultRowSender implements RowsSink<Batch> {
  readonly #flowControlWindow: FlowControlWindow;
  readonly #format: RowFormat | undefined;
  readonly #writers: readonly ValueWriter[];
  readonly #packetBuffer = new PacketBuffer();
  #bufferedRowCount = 0;

  constructor(
    window: FlowControlWindow,
    format: RowFormat | undefined,
    columns: readonly ResultColumn[],
    charset: ResultCharset | undefined,
  ) {
    this.#flowControlWindow = window;
    this.#format = format;
    const encoded = encodedColumns(columns, charset);
    this.#writers = format === 'binary' ? encoded.binaryWriters : encoded.textWriters;
  }

  async take(batch: Batch): Promise<void> {
    if (this.#format === undefined) {
      this.#flowControlWindow.send('values', batch.length, pack(batch));
      return this.#flowControlWindow.waitForCapacity();
    }
    const write = this.#format === 'text' ? writeTextRow : writeBinaryRow;
    const vectors = batch.columns.map((column) => column.values);
    for (let row = 0; row < batch.length; row++) {
      write(this.#packetBuffer, this.#writers, vectors, row);
      this.#bufferedRowCount++;
      if (this.#packetBuffer.position < ROWS_FRAME_BYTES) continue;
      this.flush();
      await this.#flowControlWindow.waitForCapacity();
    }
  }

  flush(): void {
    if (this.#bufferedRowCount === 0) return;
    this.#flowControlWindow.send('packets', this.#bufferedRowCount, this.#packetBuffer.contents());
    this.#packetBuffer.release();
    this.#bufferedRowCount = 0;
  }
}
