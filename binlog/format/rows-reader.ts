/** Decodes rows events, using the table that the preceding TABLE_MAP event described. */

import { ByteReader, memoized } from '../../base/index.ts';
import type { Datum } from '../../engine/index.ts';
import type { JsonPatch, ReplayedRow } from '../../sql/index.ts';
import { DamagedLog } from './event-reader.ts';
import { EVENT } from './event-types.ts';
import { readJsonDiffs } from './json-diff.ts';
import type { RowChange, RowImageColumns } from './rows-event.ts';
import { type MappedTable, readPackedInteger } from './table-reader.ts';
import { type ValueReader, valueReader } from './value-reader.ts';

export interface ParsedRowsEvent {
  readonly flags: number;
  readonly images: RowImageColumns;
  readonly rows: readonly (RowChange & Pick<ReplayedRow, 'patches'>)[];
}

/** Returns the table id of a rows event. */
export function tableNumberOf(body: Buffer): number {
  return body.readUIntLE(0, 6);
}

const WRITE_EVENT_TYPES: ReadonlySet<number> = new Set([EVENT.writeRows, EVENT.writeRowsV1]);
const DELETE_EVENT_TYPES: ReadonlySet<number> = new Set([EVENT.deleteRows, EVENT.deleteRowsV1]);
/** The bit in an after image's options that says that a bitmap of partially updated JSON columns follows. */
const PARTIAL_JSON = 1;

const valueReaders = new WeakMap<MappedTable, readonly ValueReader[]>();

function readHead(type: number, reader: ByteReader): { flags: number; count: number; images: RowImageColumns } {
  const flags = reader.u16le();
  // Version 1 of the events, which MariaDB writes, has no extra data.
  if (type > EVENT.deleteRowsV1) reader.skip(reader.u16le() - 2);
  const count = readPackedInteger(reader);
  const before = readBitmap(reader, count);
  const after = WRITE_EVENT_TYPES.has(type) || DELETE_EVENT_TYPES.has(type) ? before : readBitmap(reader, count);
  return { flags, count, images: { before, after } };
}

/** Returns the offset of the first row in the body of a rows event. */
export function rowImagesOffset(type: number, body: Buffer): number {
  const reader = new ByteReader(body, 6);
  readHead(type, reader);
  return body.length - reader.remaining;
}

/** Decodes a rows event. Columns that are absent from an image are undefined in its row. */
export function readRows(type: number, body: Buffer, table: MappedTable): ParsedRowsEvent {
  const reader = new ByteReader(body, 6);
  const { flags, count, images } = readHead(type, reader);
  if (count !== table.columns.length) {
    throw new DamagedLog(`rows of ${count} columns for ${table.name}, which has ${table.columns.length}`);
  }
  const readers = memoized(valueReaders, table, valueReadersOf);
  const rows: ParsedRowsEvent['rows'][number][] = [];
  // An insert of only defaults has a minimal image without any bytes. Like a MySQL replica, take it for one row.
  if (WRITE_EVENT_TYPES.has(type) && images.after.length === 0)
    rows.push({ before: null, after: new Array<Datum>(count) });
  while (!reader.atEnd) {
    const { remaining } = reader;
    const before = WRITE_EVENT_TYPES.has(type) ? null : readImage(reader, images.before, readers);
    if (type === EVENT.partialUpdateRows)
      rows.push({ before, ...readPartialImage(reader, images.after, readers, table) });
    else rows.push({ before, after: DELETE_EVENT_TYPES.has(type) ? null : readImage(reader, images.after, readers) });
    if (reader.remaining === remaining) throw new DamagedLog(`a row of ${table.name} has no columns`);
  }
  return { flags, images, rows };
}

function valueReadersOf({ columns, metadata }: MappedTable): readonly ValueReader[] {
  return columns.map((column, i) => valueReader(column.type, metadata[i] ?? []));
}

function isSet(bits: Buffer, i: number): boolean {
  return ((bits[i >> 3] ?? 0) & (1 << (i & 7))) !== 0;
}

function readBitmap(reader: ByteReader, count: number): readonly number[] {
  const bits = reader.bytes((count + 7) >> 3);
  const columns: number[] = [];
  for (let i = 0; i < count; i++) if (isSet(bits, i)) columns.push(i);
  return columns;
}

function readImage(reader: ByteReader, columns: readonly number[], readers: readonly ValueReader[]): Datum[] {
  const nulls = reader.bytes((columns.length + 7) >> 3);
  const row = new Array<Datum>(readers.length);
  for (let i = 0; i < columns.length; i++) {
    const column = columns[i] as number;
    row[column] = isSet(nulls, i) ? null : (readers[column] as ValueReader)(reader);
  }
  return row;
}

/** Reads an after image in which JSON columns may hold changes instead of values. Those columns are NULL in `after`. */
function readPartialImage(
  reader: ByteReader,
  columns: readonly number[],
  readers: readonly ValueReader[],
  table: MappedTable,
): { readonly after: readonly Datum[]; readonly patches: readonly JsonPatch[] } {
  const patches: JsonPatch[] = [];
  const own = [...readers];
  if ((readPackedInteger(reader) & PARTIAL_JSON) !== 0) {
    // The bitmap has a bit for every JSON column of the table, whether or not the image has the column.
    const documents = table.columns.flatMap(({ type }, i) => (type.name === 'json' ? [i] : []));
    for (const bit of readBitmap(reader, documents.length)) {
      const column = documents[bit] as number;
      own[column] = () => {
        patches.push({ column, apply: readJsonDiffs(reader) });
        return null;
      };
    }
  }
  return { after: readImage(reader, columns, own), patches };
}
