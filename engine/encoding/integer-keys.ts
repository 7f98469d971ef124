/**
 * Fast key encoding for an index on integer columns in a table with integer handles. All keys have the same length, so
 * each is written into one reused buffer and converted to a string once. Concatenating the parts would allocate about
 * seven strings, plus a flattened copy at the first comparison.
 */

import { type Key, keyToBytes, readBinary, viewOf } from '../../base/index.ts';
import type { ColumnInfo, IndexInfo, TableInfo } from '../schema/schema.ts';
import type { Datum } from '../types/datum.ts';
import { encodeKeyDatum, INT_PART_BYTES } from './key-datum.ts';
import { encodeIntHandle, type Handle, handleInIndexKey, INDEX_VALUES_START, indexPrefix } from './table-keys.ts';

const TWO_32 = 2 ** 32;

export class IntegerKeyEncoder {
  readonly #columnOffsets: Int32Array;
  readonly #keyBuffer: Uint8Array;
  /** The key suffix, after the index prefix, in which all values are zero. */
  readonly #zeroKeySuffix: Uint8Array;

  /** Returns undefined if the index does not qualify. */
  static of(table: TableInfo, index: IndexInfo, columns: readonly ColumnInfo[]): IntegerKeyEncoder | undefined {
    if (table.isCommonHandle || index.columns.some(({ descending }) => descending)) return undefined;
    if (columns.some(({ type }) => type.class !== 'int')) return undefined;
    const zeros = columns.map(({ type }) => encodeKeyDatum(0, type)).join('');
    const handle = index.unique ? '' : handleInIndexKey(encodeIntHandle(0), false);
    return new IntegerKeyEncoder(columns, (indexPrefix(table.id, index.id) + zeros + handle) as Key);
  }

  private constructor(columns: readonly ColumnInfo[], ofZeros: Key) {
    this.#columnOffsets = Int32Array.from(columns, ({ offset }) => offset);
    this.#keyBuffer = new Uint8Array(keyToBytes(ofZeros));
    this.#zeroKeySuffix = this.#keyBuffer.slice(INDEX_VALUES_START);
  }

  /**
   * Returns undefined unless all values are from 0 to 2^31 − 1, whose encodings differ from zero's only in the last
   * four bytes.
   */
  keyOf(row: readonly Datum[], handle: Handle): Key | undefined {
    const bytes = this.#keyBuffer;
    const offsets = this.#columnOffsets;
    let end = INDEX_VALUES_START;
    for (let i = 0; i < offsets.length; i++) {
      const value = row[offsets[i]!];
      if (typeof value !== 'number' || value < 0 || value > 0x7fff_ffff) return undefined;
      end += INT_PART_BYTES;
      bytes[end - 4] = value >> 24;
      bytes[end - 3] = value >> 16;
      bytes[end - 2] = value >> 8;
      bytes[end - 1] = value;
    }
    const { length } = bytes;
    for (let at = end + 1, i = 0; at < length; at++, i++) bytes[at] = handle.charCodeAt(i);
    return readBinary(bytes, 0, length) as Key;
  }

  /**
   * Encodes `count` keys without their prefix, given one vector for each key part. Returns undefined unless all values
   * are numbers.
   */
  encodeKeySuffixes(parts: readonly (readonly Datum[])[], count: number): Uint8Array | undefined {
    const tailBytes = this.#zeroKeySuffix.length;
    const tails = Buffer.allocUnsafeSlow(count * tailBytes).fill(this.#zeroKeySuffix);
    const view = viewOf(tails);
    return parts.every((values, part) => writeKeyColumns(view, part * INT_PART_BYTES + 1, tailBytes, values))
      ? tails
      : undefined;
  }
}

/**
 * Overwrites encoded zeros, whose first bit shows whether the type is signed. Returns false if a value is not a number.
 */
function writeKeyColumns(view: DataView, first: number, step: number, values: readonly Datum[]): boolean {
  const zero = view.getInt32(first);
  for (let at = first, end = view.byteLength, i = 0; at < end; at += step, i++) {
    const value = values[i];
    if (typeof value !== 'number') return false;
    view.setInt32(at, zero ^ Math.floor(value / TWO_32));
    view.setInt32(at + 4, value);
  }
  return true;
}
