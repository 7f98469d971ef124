/** Encodes WRITE_ROWS, UPDATE_ROWS and DELETE_ROWS events, and selects the columns of their row images. */

import type { Datum } from '../../engine/index.ts';
import { MYSQL_TYPE } from './column-format.ts';
import { EventBuffer } from './event-buffer.ts';
import { EVENT, ROWS_FLAG } from './event-types.ts';
import type { EventOrigin } from './events.ts';
import type { EventColumn, TableFormat } from './table-format.ts';

/** binlog_row_image. */
export type RowImage = 'full' | 'minimal' | 'noblob';

/** The before and after images of a row. `before` is null for an insert, and `after` for a delete. */
export interface RowChange {
  readonly before: readonly Datum[] | null;
  readonly after: readonly Datum[] | null;
}

const KINDS = { write: EVENT.writeRows, update: EVENT.updateRows, delete: EVENT.deleteRows } as const;

export type ChangeKind = keyof typeof KINDS;

/** The length of an empty extra-data section, which counts its own two bytes. */
const EMPTY_EXTRA_DATA_LENGTH = 2;

/** Starts a rows event. Add rows with `writeImage`, and end the event with `out.end()`. */
export function beginRows(
  out: EventBuffer,
  { seconds, serverId }: EventOrigin,
  kind: ChangeKind,
  tableNumber: number,
  table: TableFormat,
  images: RowImageColumns,
  flags: number,
): void {
  out
    .begin(KINDS[kind], seconds, serverId)
    .uintLe(tableNumber, 6)
    .u16(flags | ROWS_FLAG.useSqlForeignKey)
    .u16(EMPTY_EXTRA_DATA_LENGTH);
  out.packedInteger(table.columns.length);
  if (kind !== 'write') writeBitmap(out, images.before, table.columns.length);
  if (kind !== 'delete') writeBitmap(out, images.after, table.columns.length, images.isNamed);
}

/** The positions of the columns in an event's before and after images. */
export interface RowImageColumns {
  readonly before: readonly number[];
  readonly after: readonly number[];
  /**
   * True if `after` lists the columns that the statement names. If those are all columns, MySQL's bitmap differs from
   * that of a full image in its padding bits.
   */
  readonly isNamed?: boolean;
}

/** Column positions, or 'all' if the statement has no column list. */
export type WrittenColumnSet = ReadonlySet<number> | 'all';

export interface ImageRules {
  readonly image: RowImage;
  /**
   * The columns that the statement writes, if known. By default, these are all columns of an inserted row and the
   * changed columns of an updated row.
   */
  readonly written?: WrittenColumnSet | undefined;
}

/** Returns the columns of a change's images. Changes with the same columns may share an event. */
export function rowImageColumnsOf(table: TableFormat, change: RowChange, rules: ImageRules): RowImageColumns {
  const all = table.columns.map((_, i) => i);
  const { image, written } = rules;
  if (image === 'full') return { before: all, after: all };
  const { before, after } = change;
  const primary = table.primaryKey.map(({ column }) => column);
  const key = primary.length > 0 ? primary : (table.uniqueKey ?? []);
  const identity = key.length > 0 ? key.toSorted((left, right) => left - right) : all;
  const imageColumns = (isRequired: (i: number) => boolean): readonly number[] =>
    all.filter((i) => isRequired(i) || (image === 'noblob' && !isBlobColumn(table.columns[i] as EventColumn)));
  const found = imageColumns((i) => identity.includes(i));
  if (after === null) return { before: found, after: all };
  if (before === null)
    return written === undefined || written === 'all'
      ? { before: identity, after: all }
      : { before: identity, after: imageColumns((i) => written.has(i)), isNamed: image === 'minimal' };
  const isChanged = (i: number): boolean =>
    !isSameInImage(table.columns[i] as EventColumn, before[i] ?? null, after[i] ?? null);
  const kept = imageColumns((i) => written === 'all' || written?.has(i) === true || isChanged(i));
  const isNamed = written !== undefined && (image === 'noblob' || written !== 'all');
  return isNamed ? { before: found, after: kept, isNamed } : { before: found, after: kept };
}

/** Returns whether `noblob` omits the column. As in MySQL, it does not omit JSON. */
function isBlobColumn({ format }: EventColumn): boolean {
  return format.type === MYSQL_TYPE.blob;
}

export function isSameInImage({ format }: EventColumn, left: Datum, right: Datum): boolean {
  if (left === right) return true;
  if (left === null || right === null || typeof left !== 'object' || typeof right !== 'object') return false;
  const [one, other] = [left, right].map((value) => {
    const out = new EventBuffer(64);
    format.write(out, value);
    return out.view;
  });
  return one !== undefined && other !== undefined && one.equals(other);
}

function writeBitmap(out: EventBuffer, columns: readonly number[], count: number, isNamed = false): void {
  if (columns.length === count && !isNamed) {
    out.ones((count + 7) >> 3);
    return;
  }
  const at = out.zeros((count + 7) >> 3);
  for (const column of columns) out.setBit(at, column);
}

/** Writes one row image: the NULL bitmap, followed by the non-NULL values. */
export function writeImage(
  out: EventBuffer,
  table: TableFormat,
  columns: readonly number[],
  row: readonly Datum[],
): void {
  const nulls = out.zeros((columns.length + 7) >> 3);
  for (let i = 0; i < columns.length; i++) {
    const column = columns[i] as number;
    const value = row[column];
    if (value === null || value === undefined) out.setBit(nulls, i);
    else (table.columns[column] as EventColumn).format.write(out, value);
  }
}
