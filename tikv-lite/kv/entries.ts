/**
 * Key-value entries stored as offsets into a buffer, as in memtables and cached blocks, with comparison and search.
 */

/**
 * The number of offsets per entry: the start and end of its key and its value. The value of a deletion starts at −1.
 */
export const ENTRY_OFFSETS = 4;

export const NO_VIEW: DataView = new DataView(new ArrayBuffer(0));

/** The buffer that holds a value of at least this size is never reused, so a reader may keep a view of the value. */
export const LARGE_VALUE_BYTES = 64 << 10;

export interface PackedEntries {
  readonly bytes: Buffer;
  /** A view of `bytes`. */
  readonly view: DataView;
  readonly places: Int32Array;
  /** Another thread reuses the buffer, so nothing may refer to it after a read. */
  readonly isOfOtherThread?: boolean;
  /** Present if the buffer may be reused. It stays unchanged between `hold` and `release`. */
  hold?(): void;
  release?(): void;
}

/** The location of a key in a buffer. */
export interface KeySlice {
  readonly view: DataView;
  readonly keyStart: number;
  readonly keyEnd: number;
}

/** Both are known to begin with the same `shared` bytes. */
export function compareKeys(a: KeySlice, b: KeySlice, shared: number): number {
  return compareWith(a.view, a.keyStart, a.keyEnd, b, shared);
}

/** Compares four bytes at a time until they differ. */
export function compareWith(view: DataView, start: number, end: number, key: KeySlice, shared: number): number {
  const { view: other, keyStart } = key;
  const longer = end - start - (key.keyEnd - keyStart);
  const shorter = longer < 0 ? end - start : key.keyEnd - keyStart;
  let at = shared;
  while (at + 4 <= shorter && view.getInt32(start + at, true) === other.getInt32(keyStart + at, true)) at += 4;
  for (; at < shorter; at++) {
    const difference = view.getUint8(start + at) - other.getUint8(keyStart + at);
    if (difference !== 0) return difference;
  }
  return longer;
}

/** Compares two byte ranges. */
export function compareBytes(
  bytes: Uint8Array,
  start: number,
  end: number,
  others: Uint8Array,
  otherStart: number,
  otherEnd: number,
): number {
  const length = end - start;
  const otherLength = otherEnd - otherStart;
  const shorter = length < otherLength ? length : otherLength;
  for (let i = 0; i < shorter; i++) {
    const difference = bytes[start + i]! - others[otherStart + i]!;
    if (difference !== 0) return difference;
  }
  return length - otherLength;
}

/** Returns the first of the sorted entries from `from` up to `end` whose key is at least `key`, or `end`. */
export function findEntry(entries: PackedEntries, key: KeySlice, from: number, end: number): number {
  return binarySearch(entries, key, from, end, 0);
}

/**
 * Returns the first entry after `from` and before `end` whose key is at least `key`, or `end`. All keys share their
 * first `shared` bytes. It uses galloping search, with fast paths for the next entry and for none.
 */
export function gallopToKey(entries: PackedEntries, key: KeySlice, from: number, end: number, shared: number): number {
  let low = from + 1;
  if (low >= end || !isEntryBelowKey(entries, low, key, shared)) return low;
  if (isEntryBelowKey(entries, end - 1, key, shared)) return end;
  for (let step = 1; ; step *= 2) {
    const next = low + step;
    if (next >= end) return binarySearch(entries, key, low + 1, end, shared);
    if (!isEntryBelowKey(entries, next, key, shared)) return binarySearch(entries, key, low + 1, next, shared);
    low = next;
  }
}

function binarySearch(entries: PackedEntries, key: KeySlice, from: number, end: number, shared: number): number {
  // Not `partitionPoint`, because its callback would slow down the inner loop of a scan.
  let low = from;
  let high = end;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isEntryBelowKey(entries, middle, key, shared)) low = middle + 1;
    else high = middle;
  }
  return low;
}

function isEntryBelowKey(entries: PackedEntries, entry: number, key: KeySlice, shared: number): boolean {
  return compareEntry(entries, entry, key, shared) < 0;
}

export function compareEntry({ view, places }: PackedEntries, entry: number, key: KeySlice, shared: number): number {
  const at = ENTRY_OFFSETS * entry;
  return compareWith(view, places[at]!, places[at + 1]!, key, shared);
}
