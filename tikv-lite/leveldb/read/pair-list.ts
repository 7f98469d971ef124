/** Copies entries out of memtables and cached blocks, for callers that want an object per pair. */

import { type Key, type KvPair, partOf, readBinary } from '../../../base/index.ts';
import { ENTRY_OFFSETS, LARGE_VALUE_BYTES, type PackedEntries } from '../../kv/entries.ts';
import { RecordAllocator } from '../../kv/record-allocator.ts';
import type { PairSink } from './cursor.ts';

const valueAllocator = new RecordAllocator(8 << 10);

/** Returns undefined for a deletion. The caller may keep the result. */
export function valueAt({ bytes, places, isOfOtherThread }: PackedEntries, entry: number): Uint8Array | undefined {
  const start = places[ENTRY_OFFSETS * entry + 2]!;
  if (start < 0) return undefined;
  const stored = partOf(bytes, start, places[ENTRY_OFFSETS * entry + 3]!);
  if (stored.length >= LARGE_VALUE_BYTES && isOfOtherThread !== true) return stored;
  const copy = valueAllocator.take(stored.length);
  copy.set(stored);
  return copy;
}

export class PairList implements PairSink {
  readonly pairs: KvPair[] = [];
  size = 0;

  get count(): number {
    return this.pairs.length;
  }

  addEntries(entries: PackedEntries, from: number, to: number): void {
    const { bytes, places } = entries;
    for (let entry = from; entry < to; entry++) {
      const value = valueAt(entries, entry);
      if (value === undefined) continue;
      const key = readBinary(bytes, places[ENTRY_OFFSETS * entry]!, places[ENTRY_OFFSETS * entry + 1]!) as Key;
      this.pairs.push({ key, value });
      this.size += key.length + value.length;
    }
  }
}
