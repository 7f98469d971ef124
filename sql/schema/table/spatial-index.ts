/**
 * Encodes a row's entry in a SPATIAL index. It is the entry of an ordinary index, with the geometry's spatial key
 * (`engine/geometry/spatial-key.ts`) in place of the geometry. A table with a spatial column cannot be partitioned.
 */

import { type Key, type KeyRange, prefixNextKey } from '../../../base/index.ts';
import {
  type Datum,
  type Handle,
  IndexCodec,
  type IndexEntry,
  spatialKeyOf,
  type TimeZone,
} from '../../../engine/index.ts';

export class SpatialIndexCodec extends IndexCodec {
  override encode(row: readonly Datum[], handle: Handle, zone: TimeZone): IndexEntry {
    return super.encode(this.#withSpatialKey(row), handle, zone);
  }

  override encodeKey(row: readonly Datum[], handle: Handle, zone: TimeZone): Key {
    return super.encodeKey(this.#withSpatialKey(row), handle, zone);
  }

  /** Returns the spatial key of an entry. */
  spatialKeyIn(key: Key, value: Uint8Array, zone: TimeZone): Buffer {
    return Buffer.from(this.decode(key, value, zone)[0] as Uint8Array);
  }

  /** Converts a range of spatial keys to the range of their entries. */
  entriesIn({ start, end }: KeyRange, zone: TimeZone): KeyRange {
    const entryAt = (bound: Key): Key => this.encodePrefix([Buffer.from(bound, 'latin1')], zone);
    return { start: entryAt(start), end: end === undefined ? prefixNextKey(this.prefix) : entryAt(end) };
  }

  #withSpatialKey(row: readonly Datum[]): readonly Datum[] {
    const offset = this.index.columns[0]?.columnOffset as number;
    return row.with(offset, spatialKeyOf(row[offset] ?? null));
  }
}
