/**
 * Writes result rows straight from the row format. Strings that need no conversion, because the results are in utf8mb4
 * like all stored text, are copied as bytes.
 */

import type { ByteSpan, StoredBatch } from '../../../../engine/index.ts';
import type { RowFormat } from '../session-port.ts';
import type { PacketBuffer } from '../wire/packet-buffer.ts';
import { beginBinaryRow, markBinaryNull } from './binary-row.ts';
import { type ValueWriter, writeBytes, writeUtf8Text } from './text-row.ts';

const span: ByteSpan = { start: 0, end: 0 };

export function writeStoredRow(
  out: PacketBuffer,
  format: RowFormat,
  writers: readonly ValueWriter[],
  batch: StoredBatch,
  row: number,
): void {
  batch.openRow(row);
  out.begin();
  const bitmap = format === 'binary' ? beginBinaryRow(out, writers.length) : undefined;
  for (let i = 0; i < writers.length; i++) {
    const write = writers[i]!;
    if ((write === writeUtf8Text || write === writeBytes) && batch.locateString(i, span)) {
      out.lenencRange(batch.bytes, span.start, span.end);
      continue;
    }
    const value = batch.value(i);
    if (value !== null) write(out, value);
    else if (bitmap === undefined) out.u8(0xfb);
    else markBinaryNull(out, bitmap, i);
  }
  out.end();
}
