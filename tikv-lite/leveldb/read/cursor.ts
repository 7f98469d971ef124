/** The inputs of a scan. Each cursor goes through the entries of a memtable or of a level, in the order of the scan. */

import { commonPrefixLength, type Key, type KeyRange } from '../../../base/index.ts';
import { ENTRY_OFFSETS, type KeySlice, NO_VIEW, type PackedEntries } from '../../kv/entries.ts';
import { keySliceOf } from './key-slice.ts';

/** Receives the pairs of a scan. */
export interface PairSink {
  readonly count: number;
  /** The memory of the pairs in bytes. */
  readonly size: number;
  /** Adds the entries from `from` up to `to`, except for deletions. */
  addEntries(entries: PackedEntries, from: number, to: number): void;
}

/** A scan for more pairs is large, and does not displace the cached blocks of other reads. */
const LARGE_SCAN_PAIRS = 512;

export class ScanRequest {
  readonly start: Key;
  readonly end: Key | undefined;
  readonly startSlice: KeySlice;
  readonly endSlice: KeySlice | undefined;
  /** All keys of the range share this many bytes. */
  readonly shared: number;
  readonly limit: number;
  readonly maxBytes: number;
  /** 1 for ascending keys, and −1 for descending ones. */
  readonly step: number;
  readonly isLarge: boolean;

  constructor({ start, end }: KeyRange, limit: number, reverse: boolean, maxBytes: number) {
    this.start = start;
    this.end = end;
    this.startSlice = keySliceOf(start);
    this.endSlice = end === undefined ? undefined : keySliceOf(end);
    this.shared = end === undefined ? 0 : commonPrefixLength(start, end);
    this.limit = limit;
    this.maxBytes = maxBytes;
    this.step = reverse ? -1 : 1;
    this.isLarge = limit > LARGE_SCAN_PAIRS;
  }
}

export abstract class Cursor implements KeySlice {
  /** Where two cursors have the same key, the one with the lower age has the newer entry. */
  readonly age: number;
  protected readonly request: ScanRequest;
  /** A cursor is 'unloaded' at first, and whenever it has to read from disk. */
  state: 'unloaded' | 'entry' | 'end' = 'unloaded';
  /** The current key, in the state 'entry'. */
  view = NO_VIEW;
  keyStart = 0;
  keyEnd = 0;
  /** The size of the current key and value. */
  entryBytes = 0;

  constructor(request: ScanRequest, age: number) {
    this.request = request;
    this.age = age;
  }

  /** Works towards another state than 'unloaded'. If it returns a promise, the caller waits for it and calls it again. */
  abstract load(): Promise<void> | undefined;

  abstract next(): void;

  /**
   * Adds the current entry to the sink, and possibly further ones that come before `other`, but at most `pairs`. Returns
   * their size, including deletions.
   */
  abstract take(sink: PairSink, other: KeySlice | undefined, pairs: number): number;

  close(): void {
    this.state = 'end';
  }

  protected positionAt({ view, places }: PackedEntries, entry: number): void {
    this.view = view;
    this.keyStart = places[ENTRY_OFFSETS * entry]!;
    this.keyEnd = places[ENTRY_OFFSETS * entry + 1]!;
    this.entryBytes = places[ENTRY_OFFSETS * entry + 3]! - this.keyStart;
    this.state = 'entry';
  }
}
