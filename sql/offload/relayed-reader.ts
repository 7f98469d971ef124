/**
 * The storage reader of a query that runs in a child process (helper). Each read is a call to the server, which
 * performs it in the session's transaction.
 */

import { chain, type Key, type KeyRange, type KvPair, reportIfBug, type ValueOrPromise } from '../../base/index.ts';
import type { Batch, PackedRows } from '../../engine/index.ts';
import type { DagSelect, DagStream, Reader, Scanner, ScanOptions } from '../../tikv-lite/index.ts';
import { FIRST_PAGE_PAIRS, MAX_KEYS_PER_CALL, MAX_PAGE_PAIRS, PAGE_BYTES } from './limits.ts';
import { unpack } from './packing.ts';
import { countOf, decodeBatch, decodePairs, rowsOf } from './pairs.ts';
import type { DagStart, ReadCall, ScanStart } from './task.ts';

export type CallServer = (call: ReadCall) => Promise<Buffer>;

export class RelayedReader implements Reader {
  readonly #call: CallServer;
  #scans = 0;

  constructor(call: CallServer) {
    this.#call = call;
  }

  async get(key: Key): Promise<Uint8Array | undefined> {
    return decodePairs(await this.#call({ kind: 'get', keys: [key] }))[0]?.value;
  }

  async batchGet(keys: readonly Key[], maxBytes?: number): Promise<Map<Key, Uint8Array>> {
    const found = new Map<Key, Uint8Array>();
    for (let from = 0; from < keys.length; from += MAX_KEYS_PER_CALL) {
      const part = keys.slice(from, from + MAX_KEYS_PER_CALL);
      const bytes = await this.#call({ kind: 'get', keys: part, maxBytes });
      for (const { key, value } of decodeBatch(bytes)) found.set(key, value);
    }
    return found;
  }

  scan({ start, end }: KeyRange, { reverse = false, limit }: ScanOptions): Scanner {
    return new RelayedScanner(this.#call, ++this.#scans, { start, end, reverse, limit });
  }

  select({ dag, ranges, parameters }: DagSelect): DagStream {
    return new RelayedRows(this.#call, ++this.#scans, { dag, ranges, parameters });
  }
}

/** Streams the result of a plan that is pushed down to the stores. Its warnings are recorded in the server. */
class RelayedRows implements DagStream {
  readonly #call: CallServer;
  readonly #stream: number;
  #first: DagStart | undefined;
  #isExhausted = false;

  constructor(call: CallServer, stream: number, first: DagStart) {
    this.#call = call;
    this.#stream = stream;
    this.#first = first;
  }

  async next(): Promise<Batch | null> {
    if (this.#isExhausted) return null;
    const first = this.#first;
    this.#first = undefined;
    const batch = unpack<Batch | null>(await this.#call({ kind: 'rows', stream: this.#stream, first }));
    this.#isExhausted = batch === null;
    return batch;
  }

  close(): void {
    const isOpen = this.#first === undefined && !this.#isExhausted;
    this.#isExhausted = true;
    if (isOpen) this.#call({ kind: 'end', scan: this.#stream }).catch(reportIfBug);
  }
}

/** A scanner that prefetches the next page while the current one is consumed, up to the caller's limit. */
class RelayedScanner implements Scanner {
  readonly #call: CallServer;
  readonly #scan: number;
  #first: ScanStart | undefined;
  /** The number of pairs that remain within the caller's limit. */
  #remainingPairs: number;
  #pagePairs = FIRST_PAGE_PAIRS;
  /** A page that has not been decoded yet. */
  #bytes: Buffer | undefined;
  #page: readonly KvPair[] = [];
  #at = 0;
  #prefetchedPage: Promise<Buffer> | undefined;
  #isExhausted = false;

  constructor(call: CallServer, scan: number, first: ScanStart) {
    this.#call = call;
    this.#scan = scan;
    this.#first = first;
    this.#remainingPairs = first.limit ?? Number.POSITIVE_INFINITY;
  }

  next(maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    if (this.#bytes !== undefined || this.#at < this.#page.length) return this.#take(maxPairs);
    return this.#isExhausted ? [] : chain(this.#loadNextPage(maxPairs), () => this.#take(maxPairs));
  }

  nextPacked(maxPairs: number): Promise<PackedRows | undefined> | undefined {
    if (this.#isExhausted || this.#at < this.#page.length) return undefined;
    const here = this.#bytes === undefined ? this.#loadNextPage(maxPairs) : Promise.resolve();
    return here.then(() => {
      const bytes = this.#bytes;
      if (bytes === undefined || countOf(bytes) > maxPairs) return undefined;
      this.#bytes = undefined;
      return rowsOf(bytes);
    });
  }

  async #loadNextPage(maxPairs: number): Promise<void> {
    // The caller reads past its stated limit, so assume that it wants everything.
    if (this.#remainingPairs <= 0) this.#remainingPairs = Number.POSITIVE_INFINITY;
    const bytes = await (this.#prefetchedPage ??
      this.#requestPage(Math.min(Math.max(1, maxPairs), this.#remainingPairs, this.#pagePairs)));
    this.#prefetchedPage = undefined;
    const count = countOf(bytes);
    this.#isExhausted = count === 0;
    this.#bytes = this.#isExhausted ? undefined : bytes;
    this.#remainingPairs -= count;
    if (this.#isExhausted || this.#remainingPairs <= 0) return;
    const fitting = Math.max(1, Math.floor((PAGE_BYTES * count) / bytes.length));
    this.#pagePairs = Math.min(MAX_PAGE_PAIRS, this.#pagePairs * 4, fitting);
    this.#prefetchedPage = this.#requestPage(Math.min(this.#pagePairs, this.#remainingPairs));
    // The error is reported when the page is awaited.
    this.#prefetchedPage.catch(reportIfBug);
  }

  #requestPage(maxPairs: number): Promise<Buffer> {
    const first = this.#first;
    this.#first = undefined;
    return this.#call({ kind: 'page', scan: this.#scan, maxPairs, first });
  }

  #take(maxPairs: number): readonly KvPair[] {
    if (this.#bytes !== undefined) {
      this.#page = decodePairs(this.#bytes);
      this.#at = 0;
      this.#bytes = undefined;
    }
    if (this.#at === 0 && this.#page.length <= maxPairs) {
      this.#at = this.#page.length;
      return this.#page;
    }
    const pairs = this.#page.slice(this.#at, this.#at + maxPairs);
    this.#at += pairs.length;
    return pairs;
  }

  close(): void {
    const isOpen = this.#first === undefined && !this.#isExhausted;
    this.#isExhausted = true;
    this.#bytes = undefined;
    this.#page = [];
    if (isOpen) this.#call({ kind: 'end', scan: this.#scan }).catch(reportIfBug);
  }
}
