/**
 * A reader that merges a transaction's buffered writes with its snapshot, so that the transaction sees its own writes.
 * A scan sees the write buffer as it was when the scan was opened.
 */

import {
  chain,
  isPromise,
  type Key,
  type KeyRange,
  type KvPair,
  type TableId,
  type ValueOrPromise,
} from '../../base/index.ts';
import type { BorrowedPairs, BorrowedRanges } from '../kv/borrowed-pairs.ts';
import { PAGE_BYTES } from '../kv/page-size.ts';
import type { RecordCount } from '../txn/region-service.ts';
import type { Membuffer } from './membuffer.ts';
import type { SnapshotReader } from './snapshot.ts';
import type { DagSelect, DagStream, Reader, Scanner, ScanOptions } from './storage.ts';
import { BatchTooLargeError } from './storage.ts';

export class UnionReader implements Reader {
  protected readonly snapshot: SnapshotReader;
  protected readonly buffer: Membuffer;

  constructor(snapshot: SnapshotReader, buffer: Membuffer) {
    this.snapshot = snapshot;
    this.buffer = buffer;
  }

  get prefetcher(): Reader['prefetcher'] {
    return this.snapshot.prefetcher;
  }

  get(key: Key): ValueOrPromise<Uint8Array | undefined> {
    const own = this.buffer.get(key);
    if (own !== undefined) return own.value ?? undefined;
    return this.snapshot.get(key);
  }

  batchGet(keys: readonly Key[], maxBytes?: number): ValueOrPromise<Map<Key, Uint8Array>> {
    if (this.buffer.size === 0) return this.snapshot.batchGet(keys, maxBytes);
    const own = new Map<Key, Uint8Array>();
    const others: Key[] = [];
    let ownBytes = 0;
    for (const key of keys) {
      const write = this.buffer.get(key);
      if (write === undefined) others.push(key);
      else if (write.value !== null) own.set(key, write.value);
      ownBytes += write?.value?.length ?? 0;
      if (maxBytes !== undefined && ownBytes > maxBytes && keys.length > 1)
        return Promise.reject(new BatchTooLargeError(ownBytes / own.size));
    }
    return chain(this.snapshot.batchGet(others, maxBytes), (found) => {
      for (const [key, value] of own) found.set(key, value);
      return found;
    });
  }

  hasWritesIn(range: KeyRange): boolean {
    return this.buffer.size > 0 && this.buffer.touches(range);
  }

  scan(range: KeyRange, options: ScanOptions): Scanner {
    if (!this.hasWritesIn(range)) return this.snapshot.scan(range, options);
    const reverse = options.reverse === true;
    return overlayScanner(this.snapshot.scan(range, options), this.buffer.view(range, reverse), reverse);
  }

  borrowRanges(ranges: readonly KeyRange[], limit: number): BorrowedRanges | undefined {
    const touched = this.buffer.size === 0 ? -1 : ranges.findIndex((range) => this.buffer.touches(range));
    return this.snapshot.borrowRanges(touched < 0 ? ranges : ranges.slice(0, touched), limit);
  }

  borrowKeys(prefix: string, suffixes: readonly string[]): BorrowedPairs | undefined {
    const isWritten = (suffix: string): boolean => this.buffer.get((prefix + suffix) as Key) !== undefined;
    return this.buffer.size > 0 && suffixes.some(isWritten) ? undefined : this.snapshot.borrowKeys(prefix, suffixes);
  }

  countRecords(table: TableId): RecordCount | undefined {
    return this.buffer.size === 0 ? this.snapshot.countRecords(table) : undefined;
  }

  select(request: DagSelect): DagStream | undefined {
    if (request.ranges.some((range) => this.hasWritesIn(range))) return undefined;
    return this.snapshot.select(request);
  }
}

const MAX_HIDDEN_PAGE = 256;

/** null deletes. */
type BufferedEntry = readonly [Key, { readonly value: Uint8Array | null }];

/** Overlays `writes`, which must be in scan order, on the pairs that `scanner` returns. */
export function overlayScanner(scanner: Scanner, writes: Iterator<BufferedEntry>, reverse: boolean): Scanner {
  const first = writes.next();
  return first.done === true ? scanner : new MergeScanner(scanner, writes, first.value, reverse);
}

class MergeScanner implements Scanner {
  readonly #snapshot: Scanner;
  readonly #bufferedWrites: Iterator<BufferedEntry>;
  readonly #reverse: boolean;
  #nextBuffered: BufferedEntry | undefined;
  #page: readonly KvPair[] = [];
  #indexInPage = 0;
  #isExhausted = false;
  /**
   * The number of buffered deletions seen so far. Pages grow with it, so that a scan with a small limit skips deleted
   * rows quickly.
   */
  #shadowedPairs = 0;
  /** The size of the values in the page that is being filled. */
  #mergedBytes = 0;

  constructor(snapshot: Scanner, own: Iterator<BufferedEntry>, first: BufferedEntry, reverse: boolean) {
    this.#snapshot = snapshot;
    this.#bufferedWrites = own;
    this.#nextBuffered = first;
    this.#reverse = reverse;
  }

  next(maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    this.#mergedBytes = 0;
    return this.#fillMergedPairs([], maxPairs);
  }

  close(): void {
    this.#snapshot.close();
    this.#isExhausted = true;
    this.#page = [];
    this.#indexInPage = 0;
    this.#nextBuffered = undefined;
  }

  #fillMergedPairs(pairs: KvPair[], maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    while (pairs.length < maxPairs && this.#mergedBytes < PAGE_BYTES) {
      if (this.#indexInPage >= this.#page.length && !this.#isExhausted) {
        const page = this.#snapshot.next(Math.max(maxPairs, Math.min(this.#shadowedPairs, MAX_HIDDEN_PAGE)));
        if (isPromise(page)) {
          return page.then((late) => {
            this.#setPage(late);
            return this.#fillMergedPairs(pairs, maxPairs);
          });
        }
        this.#setPage(page);
      }
      if (!this.#mergeNextPair(pairs)) break;
    }
    return pairs;
  }

  #setPage(page: readonly KvPair[]): void {
    this.#page = page;
    this.#indexInPage = 0;
    this.#isExhausted = page.length === 0;
  }

  /** Consumes the next pair of either input in scan order. Returns false if both are exhausted. */
  #mergeNextPair(pairs: KvPair[]): boolean {
    const theirs = this.#page[this.#indexInPage];
    const own = this.#nextBuffered;
    const isTheirsNearer =
      theirs !== undefined && (own === undefined || (this.#reverse ? theirs.key > own[0] : theirs.key < own[0]));
    if (isTheirsNearer) {
      this.#indexInPage++;
      pairs.push(theirs);
      this.#mergedBytes += theirs.value.length;
      return true;
    }
    if (own === undefined) return false;
    if (theirs?.key === own[0]) this.#indexInPage++;
    const { value } = own[1];
    if (value === null) this.#shadowedPairs++;
    else pairs.push({ key: own[0], value });
    this.#mergedBytes += value?.length ?? 0;
    const following = this.#bufferedWrites.next();
    this.#nextBuffered = following.done === true ? undefined : following.value;
    return true;
  }
}
