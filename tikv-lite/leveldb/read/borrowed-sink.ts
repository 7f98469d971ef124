/** Collects entries as `BorrowedPairs`, without an object for each. */

import { copyBytes, viewOf } from '../../../base/index.ts';
import type { BorrowedPairs } from '../../kv/borrowed-pairs.ts';
import { ENTRY_OFFSETS, type PackedEntries } from '../../kv/entries.ts';
import type { PairSink } from './cursor.ts';

const CHUNK_BYTES = 64 << 10;

/** Entries of cached blocks are copied here, because the next block that is loaded may take their place. */
let chunk = { bytes: Buffer.alloc(0), view: viewOf(Buffer.alloc(0)), usedBytes: 0 };

export class BorrowedSink implements PairSink {
  readonly pairs: BorrowedPairs;
  size = 0;

  constructor(pairs: BorrowedPairs) {
    this.pairs = pairs;
  }

  get count(): number {
    return this.pairs.count;
  }

  addEntries(entries: PackedEntries, from: number, to: number): void {
    for (let entry = from; entry < to; entry++) if (this.set(this.pairs.count, entries, entry)) this.pairs.count++;
  }

  /** Returns false, and sets nothing, if the entry is a deletion. */
  set(pair: number, entries: PackedEntries, entry: number): boolean {
    const { places } = entries;
    const at = ENTRY_OFFSETS * entry;
    if (places[at + 2]! < 0) return false;
    const [start, end] = [places[at]!, places[at + 3]!];
    let { bytes } = entries;
    let shift = 0;
    if (entries.hold !== undefined) {
      if (chunk.usedBytes + end - start > chunk.bytes.length) {
        const fresh = Buffer.allocUnsafeSlow(Math.max(CHUNK_BYTES, end - start));
        chunk = { bytes: fresh, view: viewOf(fresh), usedBytes: 0 };
      }
      copyBytes(entries.view, start, chunk.view, chunk.usedBytes, end - start);
      ({ bytes } = chunk);
      shift = chunk.usedBytes - start;
      chunk.usedBytes += end - start;
    }
    this.pairs.setKey(pair, bytes, start + shift, places[at + 1]! + shift);
    this.pairs.setValue(pair, bytes, places[at + 2]! + shift, end + shift);
    this.size += end - start;
    return true;
  }
}
