/** Decodes rows events, using the table that the preceding TABLE_MAP event described. */

import { ByteReader } from '../../base/index.ts';
import type { Datum } from '../../engine/index.ts';
import { DamagedLog } from './event-reader.ts';
import { EVENT } from './event-types.ts';
import type { Images, RowChange } from './rows-event.ts';
import { type MappedTable, readPacked } from './table-reader.ts';
import { type ValueReader, valueReader } from './value-reader.ts';

export interface ReadRows {
  readonly flags: number;
  readonly images: Images;
  readonly rows: readonly RowChange[];
}

/** Returns the table id of a rows event. */
export function tableNumberOf(body: Buffer): number {
  return body.readUIntLE(0, 6);
}

/** Decodes a rows event. Columns that are absent from an image are undefined in its row. */
export function readRows(type: number, body: Buffer, table: MappedTable): ReadRows {
  const reader = new ByteReader(body, 6);
  const flags = reader.u16le();
  reader.skip(reader.u16le() - 2);
  const count = readPacked(reader);
  if (count !== table.columns.length) {
    throw new DamagedLog(`rows of ${count} columns for ${table.name}, which has ${table.columns.length}`);
  }
  const first = readBitmap(reader, count);
  const images =
    type === EVENT.updateRows ? { before: first, after: readBitmap(reader, count) } : { before: first, after: first };
  const readers = table.columns.map((column, i) => valueReader(column.type, table.metadata[i] ?? []));
  const rows: RowChange[] = [];
  while (!reader.atEnd) {
    const before = type === EVENT.writeRows ? null : readImage(reader, images.before, readers);
    const after = type === EVENT.deleteRows ? null : readImage(reader, images.after, readers);
    rows.push({ before, after });
  }
  return { flags, images, rows };
}

function readBitmap(reader: ByteReader, count: number): readonly number[] {
  const bits = reader.bytes((count + 7) >> 3);
  return Array.from({ length: count }, (_, i) => i).filter((i) => ((bits[i >> 3] ?? 0) & (1 << (i & 7))) !== 0);
}

function readImage(reader: ByteReader, columns: readonly number[], readers: readonly ValueReader[]): readonly Datum[] {
  const nulls = reader.bytes((columns.length + 7) >> 3);
  const row = new Array<Datum>(readers.length);
  columns.forEach((column, i) => {
    const isNull = ((nulls[i >> 3] ?? 0) & (1 << (i & 7))) !== 0;
    row[column] = isNull ? null : (readers[column] as ValueReader)(reader);
  });
  return row;
}
