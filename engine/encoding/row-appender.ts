/**
 * Decodes table rows or covering index entries directly into column vectors, for a chosen set of columns that may
 * include the hidden row id.
 */

import type { Key } from '../../base/index.ts';
import type { ColumnInfo, IndexInfo, TableInfo } from '../schema/schema.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { TimeZone } from '../types/time-zone.ts';
import { IndexCodec } from './index-codec.ts';
import { decodeHandle, handleLayoutOf, RowDecoder } from './row-decoder.ts';
import { decodeIntHandle, handleOfRecordKey } from './table-keys.ts';

/** Appends one row to `vectors`, one array per wanted column. */
export type RowAppender = (vectors: readonly Datum[][], key: Key, value: Uint8Array, zone: TimeZone) => void;

/** Decodes records. `offsets` are table columns; −1 is the hidden row id. */
export function recordAppender(table: TableInfo, offsets: readonly number[]): RowAppender {
  const rowIdsAt = offsets.flatMap((offset, i) => (offset < 0 ? [i] : []));
  const columns = offsets.filter((offset) => offset >= 0).map((offset) => table.columns[offset] as ColumnInfo);
  const decoder = new RowDecoder(table, columns);
  if (offsets.length === 0) return () => undefined;
  if (rowIdsAt.length === 0) return (vectors, key, value, zone) => decoder.appendRecord(vectors, key, value, zone);
  return (vectors, key, value, zone) => {
    const handle = handleOfRecordKey(key);
    for (const at of rowIdsAt) (vectors[at] as Datum[]).push(decodeIntHandle(handle));
    decoder.appendTo(
      vectors.filter((_, i) => (offsets[i] as number) >= 0),
      handle,
      value,
      zone,
    );
  };
}

/** Decodes entries of an index that holds all wanted columns. */
export function indexAppender(table: TableInfo, index: IndexInfo, offsets: readonly number[]): RowAppender {
  const codec = new IndexCodec(table, index);
  const layout = handleLayoutOf(table);
  const handleTypes = layout.columnOffsets.map((offset) => table.columns[offset]?.type as FieldType);
  /** The position of each wanted column in the index columns followed by the handle columns, or −1 for the row id. */
  const positions = offsets.map((offset) => {
    if (offset < 0) return -1;
    const inIndex = index.columns.findIndex((part) => part.columnOffset === offset && part.prefixLength < 0);
    return inIndex >= 0 ? inIndex : index.columns.length + layout.columnOffsets.indexOf(offset);
  });
  if (offsets.length === 0) return () => undefined;
  /** The number of leading index columns that must be decoded. */
  const wanted = Math.max(0, ...positions.map((position) => (position < index.columns.length ? position + 1 : 0)));
  const needsHandle = positions.some((position) => position < 0 || position >= index.columns.length);
  return (vectors, key, value, zone) => {
    const values = codec.decode(key, value, zone, wanted);
    const handle = needsHandle ? codec.decodeHandle(key, value) : '';
    const handleValues = needsHandle ? decodeHandle(handle, handleTypes, layout.isInt, zone) : values;
    for (let i = 0; i < positions.length; i++) {
      const position = positions[i] as number;
      const inHandle = position - index.columns.length;
      const datum = inHandle < 0 ? values[position] : handleValues[inHandle];
      (vectors[i] as Datum[]).push(position < 0 ? decodeIntHandle(handle) : (datum as Datum));
    }
  };
}
