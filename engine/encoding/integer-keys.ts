/**
 * Keys of an index over integers, in a table with integer handles. They have one length, so each is written over the one before and
 * becomes a string in one piece: put together from its parts it is seven strings, which V8 copies into an eighth at the first comparison.
 */

import { type Key, keyToBytes, readBinary, viewOf } from '../../base/index.ts';
import type { ColumnInfo, IndexInfo, TableInfo } from '../schema/schema.ts';
import type { Datum } from '../types/datum.ts';
import { encodeKeyDatum, INT_PART_BYTES } from './key-datum.ts';
import { encodeIntHandle, type Handle, handleInIndexKey, INDEX_VALUES_START, indexPrefix } from './table-keys.ts';

const TWO_32 = 2 ** 32;

export class IntegerKeys {
  readonly #offsets: Int32Array;
  readonly #bytes: Uint8Array;
  /** Behind the prefix. */
  readonly #zeros: Uint8Array;

  /** Undefined for other indexes. */
  static of(table: TableInfo, index: IndexInfo, columns: readonly ColumnInfo[]): IntegerKeys | undefined {
    if (table.isCommonHandle || index.columns.some(({ descending }) => descending)) return undefined;
    if (columns.some(({ type }) => type.class !== 'int')) return undefined;
    const zeros = columns.map(({ type }) => encodeKeyDatum(0, type)).join('');
    const handle = index.unique ? '' : handleInIndexKey(encodeIntHandle(0), false);
    return new IntegerKeys(columns, (indexPrefix(table.id, index.id) + zeros + handle) as Key);
  }

  private constructor(columns: readonly ColumnInfo[], ofZeros: Key) {
    this.#offsets = Int32Array.from(columns, ({ offset }) => offset);
    this.#bytes = new Uint8Array(keyToBytes(ofZeros));
    this.#zeros = this.#bytes.slice(INDEX_VALUES_START);
  }

  /** Undefined unless all values lie between 0 and 2^31: only their last four bytes differ from those of 0. */
  keyOf(row: readonly Datum[], handle: Handle): Key | undefined {
    const bytes = this.#bytes;
    const offsets = this.#offsets;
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

  /** The keys of so many rows without their prefix, of a vector for each part. Undefined unless all values are numbers. */
  tailsOf(parts: readonly (readonly Datum[])[], count: number): Uint8Array | undefined {
    const tailBytes = this.#zeros.length;
    const tails = Buffer.allocUnsafeSlow(count * tailBytes).fill(this.#zeros);
    const view = viewOf(tails);
    return parts.every((values, part) => putParts(view, part * INT_PART_BYTES + 1, tailBytes, values))
      ? tails
      : undefined;
  }
}

/** Over zeros, whose first bit tells whether the type has a sign. False where a value is no number. */
function putParts(view: DataView, first: number, step: number, values: readonly Datum[]): boolean {
  const zero = view.getInt32(first);
  for (let at = first, end = view.byteLength, i = 0; at < end; at += step, i++) {
    const value = values[i];
    if (typeof value !== 'number') return false;
    view.setInt32(at, zero ^ Math.floor(value / TWO_32));
    view.setInt32(at + 4, value);
  }
  return true;
}
