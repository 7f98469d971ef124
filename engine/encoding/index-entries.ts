/** Reads index entries in place, without a string for each key, where their layout allows it. */

import { decodeUint64PreferNumber, encodeUint64Halves, partOf, readBinary } from '../../base/index.ts';
import type { IndexInfo, TableInfo } from '../schema/schema.ts';
import { DateTime } from '../types/date-time.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { IndexCodec } from './index-codec.ts';
import { INT_PART_BYTES } from './key-datum.ts';
import {
  handleLayoutOf,
  keyBufferOf,
  keyOfRow,
  readIntHandle,
  readKeyWord,
  type UndecodedRows,
  valueBufferOf,
} from './row-decoder.ts';
import { type Handle, INDEX_VALUES_START } from './table-keys.ts';

const HANDLE_BYTES = 8;

function endsWithIntHandle(isCommonHandle: boolean, index: IndexInfo): boolean {
  return !isCommonHandle && !index.unique && index.global !== true;
}

/** Returns the handles of the entries. In a partitioned table, they include the id of the partition. */
export function handlesOfEntries(codec: IndexCodec, rows: UndecodedRows, isPartitioned: boolean): Handle[] {
  const { places, count } = rows;
  const isInKey = !isPartitioned && endsWithIntHandle(codec.layout.isCommonHandle, codec.index);
  const handles: Handle[] = [];
  for (let row = 0; row < count; row++) {
    if (isInKey) {
      const bytes = keyBufferOf(rows, row);
      const at = places[4 * row + 1]! - HANDLE_BYTES;
      handles.push(encodeUint64Halves(readKeyWord(bytes, at), readKeyWord(bytes, at + 4)));
    } else {
      const value = partOf(valueBufferOf(rows, row), places[4 * row + 2]!, places[4 * row + 3]!);
      handles.push(codec.decodeHandle(keyOfRow(rows, row), value));
    }
  }
  return handles;
}

/**
 * Returns a decoder for the table columns `offsets` of a covering index. It is undefined unless each of them is the
 * integer handle at the end of the key, or one of the leading parts that are ascending integers or datetimes.
 */
export function fixedWidthEntryAppender(
  table: TableInfo,
  index: IndexInfo,
  offsets: readonly number[],
): ((vectors: readonly Datum[][], rows: UndecodedRows) => void) | undefined {
  const types = index.columns.map(({ columnOffset }) => table.columns[columnOffset]!.type);
  const other = index.columns.findIndex(({ descending }, part) => descending || !hasFixedWidth(types[part]!));
  const leading = other < 0 ? index.columns : index.columns.slice(0, other);
  const parts = offsets.map((offset) => leading.findIndex(({ columnOffset }) => columnOffset === offset));
  const handleOffset = handleLayoutOf(table).columnOffsets[0] ?? -1;
  const hasHandle = endsWithIntHandle(table.isCommonHandle, index);
  if (parts.some((part, i) => part < 0 && !(hasHandle && offsets[i] === handleOffset))) return undefined;
  const isUnsigned = table.columns[handleOffset]?.type.unsigned === true;
  return (vectors, rows) => {
    const { places, count } = rows;
    for (let row = 0; row < count; row++) {
      const bytes = keyBufferOf(rows, row);
      for (let i = 0; i < parts.length; i++) {
        const part = parts[i]!;
        if (part < 0) vectors[i]!.push(readIntHandle(bytes, places[4 * row + 1]! - HANDLE_BYTES, isUnsigned));
        else vectors[i]!.push(readPart(bytes, places[4 * row]! + INDEX_VALUES_START, part, types[part]!));
      }
    }
  };
}

function hasFixedWidth(type: FieldType): boolean {
  return type.class === 'int' || (type.class === 'datetime' && type.name !== 'timestamp');
}

/** A part is a flag and eight bytes, or the single byte 0 for NULL. */
function readPart(bytes: Buffer, start: number, part: number, type: FieldType): Datum {
  let at = start;
  for (let skipped = 0; skipped < part; skipped++) at += bytes[at] === 0 ? 1 : INT_PART_BYTES;
  if (bytes[at++] === 0) return null;
  if (type.class === 'int' && (!type.unsigned || type.name === 'year')) return readIntHandle(bytes, at, false);
  const high = readKeyWord(bytes, at) >>> 0;
  const low = readKeyWord(bytes, at + 4) >>> 0;
  if (type.class === 'datetime') return DateTime.fromPacked(high, low);
  return high === 0 ? low : decodeUint64PreferNumber(readBinary(bytes, at, at + 8));
}
