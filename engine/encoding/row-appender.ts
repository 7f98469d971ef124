/**
 * Decodes table rows or covering index entries directly into column vectors, for a chosen set of columns that may
 * include the hidden row id.
 */

import { flatMap, type Key } from '../../base/index.ts';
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
  const rowIdsAt = flatMap(offsets, (offset, i) => (offset < 0 ? [i] : []));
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
  const wanted = index.columns.map((_, position) => position).filter((position) => positions.includes(position));
  const decode = codec.decoderOf(wanted);
  const decodedAt = positions.map((position) => wanted.indexOf(position));
  const needsHandle = positions.some((position) => position < 0 || position >= index.columns.length);
  return (vectors, key, value, zone) => {
    const values = decode(key, value, zone);
    const handle = needsHandle ? codec.decodeHandle(key, value) : '';
    const handleValues = needsHandle ? decodeHandle(handle, handleTypes, layout.isInt, zone) : values;
    for (let i = 0; i < positions.length; i++) {
      const position = positions[i] as number;
      const inHandle = position - index.columns.length;
      const vector = vectors[i] as Datum[];
      if (position < 0) vector.push(decodeIntHandle(handle));
      else vector.push((inHandle < 0 ? values[decodedAt[i] as number] : handleValues[inHandle]) as Datum);
    }
  };
}
