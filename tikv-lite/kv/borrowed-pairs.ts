/**
 * Key-value pairs that are read in place, in the pages of the range cache. Any other access to the store may move them,
 * so the reader must decode or copy them before it waits or reads again.
 */

import { type Key, type KeyRange, type KvPair, partOf, readBinary } from '../../base/index.ts';
import { ENTRY_OFFSETS } from './entries.ts';

const NO_BYTES: Buffer = Buffer.alloc(0);
const ABSENT = -1;

export class BorrowedPairs {
  count: number;
  /** For each pair, the buffer of its key and that of its value. */
  readonly buffers: Buffer[];
  /** For each pair, the start and end of its key and of its value. */
  readonly places: number[];

  /** All pairs start as absent. */
  constructor(count: number) {
    this.count = count;
    this.buffers = new Array<Buffer>(2 * count).fill(NO_BYTES);
    this.places = new Array<number>(ENTRY_OFFSETS * count).fill(ABSENT);
  }

  setKey(pair: number, bytes: Buffer, start: number, end: number): void {
    this.buffers[2 * pair] = bytes;
    this.places[ENTRY_OFFSETS * pair] = start;
    this.places[ENTRY_OFFSETS * pair + 1] = end;
  }

  setValue(pair: number, bytes: Buffer, start: number, end: number): void {
    this.buffers[2 * pair + 1] = bytes;
    this.places[ENTRY_OFFSETS * pair + 2] = start;
    this.places[ENTRY_OFFSETS * pair + 3] = end;
  }

  setAbsent(pair: number): void {
    this.places[ENTRY_OFFSETS * pair + 2] = ABSENT;
  }

  isAbsent(pair: number): boolean {
    return this.places[ENTRY_OFFSETS * pair + 2] === ABSENT;
  }

  /** Removes the absent pairs, and keeps the order of the others. */
  dropAbsent(): void {
    const { buffers, places } = this;
    let kept = 0;
    while (kept < this.count && !this.isAbsent(kept)) kept++;
    for (let pair = kept + 1; pair < this.count; pair++) {
      if (this.isAbsent(pair)) continue;
      const at = ENTRY_OFFSETS * pair;
      this.setKey(kept, buffers[2 * pair]!, places[at]!, places[at + 1]!);
      this.setValue(kept++, buffers[2 * pair + 1]!, places[at + 2]!, places[at + 3]!);
    }
    this.count = kept;
  }

  key(pair: number): Key {
    const at = ENTRY_OFFSETS * pair;
    return readBinary(this.buffers[2 * pair]!, this.places[at]!, this.places[at + 1]!) as Key;
  }

  valueLength(pair: number): number {
    return this.isAbsent(pair) ? 0 : this.places[ENTRY_OFFSETS * pair + 3]! - this.places[ENTRY_OFFSETS * pair + 2]!;
  }

  /** The total size of the values. */
  get valueBytes(): number {
    let bytes = 0;
    for (let pair = 0; pair < this.count; pair++) bytes += this.valueLength(pair);
    return bytes;
  }

  /** Returns copies, which the caller may keep. They share one buffer. */
  toPairs(): KvPair[] {
    const pairs: KvPair[] = [];
    const copies = Buffer.allocUnsafe(this.valueBytes);
    for (let pair = 0, used = 0; pair < this.count; pair++) {
      const at = ENTRY_OFFSETS * pair;
      const value = partOf(copies, used, (used += this.valueLength(pair)));
      value.set(partOf(this.buffers[2 * pair + 1]!, this.places[at + 2]!, this.places[at + 3]!));
      pairs.push({ key: this.key(pair), value });
    }
    return pairs;
  }
}

/** The pairs of the first `ranges` of several ranges. */
export interface BorrowedRanges {
  readonly pairs: BorrowedPairs;
  readonly ranges: number;
}

/** The first pairs of a range in the direction of a scan, and what is left of that range. */
export interface BorrowedPage {
  readonly pairs: BorrowedPairs;
  readonly rest: KeyRange | undefined;
}
