/**
 * The storage reader of a query that runs in a child process (helper). Each read is a call to the server, which
 * performs it in the session's transaction.
 */

import { chain, type Key, type KeyRange, type KvPair, reportIfBug, type ValueOrPromise } from '../../base/index.ts';
import type { Batch, PackedRows } from '../../engine/index.ts';
import type { DagStream, Reader, Scanner, ScanOptions } from '../../tikv-lite/index.ts';
import type { CountedDagSelect } from '../execution/executor/dag-rows.ts';
import { FIRST_SCAN_PAGE_ENTRIES, MAX_KEYS_PER_BATCH_GET, MAX_SCAN_PAGE_ENTRIES, PAGE_BYTES } from './limits.ts';
import { unpack } from './packing.ts';
import { decodeBatch, decodePairs, encodedPairCount, rowsOf } from './pairs.ts';
import type { ProxiedReadRequest, StartPushdownRequest, StartScanRequest } from './task.ts';

export type SendReadRequest = (call: ProxiedReadRequest) => Promise<Buffer>;

export class ProxiedReader implements Reader {
  readonly #sendReadRequest: SendReadRequest;
  #scanIdCounter = 0;

  constructor(call: SendReadRequest) {
    this.#sendReadRequest = call;
  }

  async get(key: Key): Promise<Uint8Array | undefined> {
    return decodePairs(await this.#sendReadRequest({ kind: 'get', keys: [key] }))[0]?.value;
  }

  async batchGet(keys: readonly Key[], maxBytes?: number): Promise<Map<Key, Uint8Array>> {
    const found = new Map<Key, Uint8Array>();
    for (let from = 0; from < keys.length; from += MAX_KEYS_PER_BATCH_GET) {
      const part = keys.slice(from, from + MAX_KEYS_PER_BATCH_GET);
      const bytes = await this.#sendReadRequest({ kind: 'get', keys: part, maxBytes });
      for (const { key, value } of decodeBatch(bytes)) found.set(key, value);
    }
    return found;
  }

  scan({ start, end }: KeyRange, { reverse = false, limit }: ScanOptions): Scanner {
    return new ProxiedScanner(this.#sendReadRequest, ++this.#scanIdCounter, { start, end, reverse, limit });
  }

  select({ dag, ranges, parameters, source }: CountedDagSelect): DagStream {
    return new ProxiedPushdownStream(this.#sendReadRequest, ++this.#scanIdCounter, { dag, ranges, parameters, source });
  }
}

/** Streams the result of a plan that is pushed down to the stores. Its warnings are recorded in the server. */
class ProxiedPushdownStream implements DagStream {
  readonly #sendReadRequest: SendReadRequest;
  readonly #streamId: number;
  #initialRequest: StartPushdownRequest | undefined;
  #isExhausted = false;

  constructor(call: SendReadRequest, stream: number, first: StartPushdownRequest) {
    this.#sendReadRequest = call;
    this.#streamId = stream;
    this.#initialRequest = first;
  }

  async next(): Promise<Batch | null> {
    if (this.#isExhausted) return null;
    const first = this.#initialRequest;
    this.#initialRequest = undefined;
    const batch = unpack<Batch | null>(await this.#sendReadRequest({ kind: 'rows', stream: this.#streamId, first }));
    this.#isExhausted = batch === null;
    return batch;
  }

  close(): void {
    const isOpen = this.#initialRequest === undefined && !this.#isExhausted;
    this.#isExhausted = true;
    if (isOpen) this.#sendReadRequest({ kind: 'end', scan: this.#streamId }).catch(reportIfBug);
  }
}

/** A scanner that prefetches the next page while the current one is consumed, up to the caller's limit. */
class ProxiedScanner implements Scanner {
  readonly #sendReadRequest: SendReadRequest;
  readonly #scanId: number;
  #initialRequest: StartScanRequest | undefined;
  /** The number of pairs that remain within the caller's limit. */
  #remainingPairs: number;
  #pageSize = FIRST_SCAN_PAGE_ENTRIES;
  /** A page that has not been decoded yet. */
  #encodedPage: Buffer | undefined;
  #page: readonly KvPair[] = [];
  #indexInPage = 0;
  #prefetchedPage: Promise<Buffer> | undefined;
  #isExhausted = false;

  constructor(call: SendReadRequest, scan: number, first: StartScanRequest) {
    this.#sendReadRequest = call;
    this.#scanId = scan;
    this.#initialRequest = first;
    this.#remainingPairs = first.limit ?? Number.POSITIVE_INFINITY;
  }

  next(maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    if (this.#encodedPage !== undefined || this.#indexInPage < this.#page.length) return this.#takeFromPage(maxPairs);
    return this.#isExhausted ? [] : chain(this.#loadNextPage(maxPairs), () => this.#takeFromPage(maxPairs));
  }

  nextPacked(maxPairs: number): Promise<PackedRows | undefined> | undefined {
    if (this.#isExhausted || this.#indexInPage < this.#page.length) return undefined;
    const here = this.#encodedPage === undefined ? this.#loadNextPage(maxPairs) : Promise.resolve();
    return here.then(() => {
      const bytes = this.#encodedPage;
      if (bytes === undefined || encodedPairCount(bytes) > maxPairs) return undefined;
      this.#encodedPage = undefined;
      return rowsOf(bytes);
    });
  }

  async #loadNextPage(maxPairs: number): Promise<void> {
    // The caller reads past its stated limit, so assume that it wants everything.
    if (this.#remainingPairs <= 0) this.#remainingPairs = Number.POSITIVE_INFINITY;
    const bytes = await (this.#prefetchedPage ??
      this.#requestPage(Math.min(Math.max(1, maxPairs), this.#remainingPairs, this.#pageSize)));
    this.#prefetchedPage = undefined;
    const count = encodedPairCount(bytes);
    this.#isExhausted = count === 0;
    this.#encodedPage = this.#isExhausted ? undefined : bytes;
    this.#remainingPairs -= count;
    if (this.#isExhausted || this.#remainingPairs <= 0) return;
    const fitting = Math.max(1, Math.floor((PAGE_BYTES * count) / bytes.length));
    this.#pageSize = Math.min(MAX_SCAN_PAGE_ENTRIES, this.#pageSize * 4, fitting);
    this.#prefetchedPage = this.#requestPage(Math.min(this.#pageSize, this.#remainingPairs));
    // The error is reported when the page is awaited.
    this.#prefetchedPage.catch(reportIfBug);
  }

  #requestPage(maxPairs: number): Promise<Buffer> {
    const first = this.#initialRequest;
    this.#initialRequest = undefined;
    return this.#sendReadRequest({ kind: 'page', scan: this.#scanId, maxPairs, first });
  }

  #takeFromPage(maxPairs: number): readonly KvPair[] {
    if (this.#encodedPage !== undefined) {
      this.#page = decodePairs(this.#encodedPage);
      this.#indexInPage = 0;
      this.#encodedPage = undefined;
    }
    if (this.#indexInPage === 0 && this.#page.length <= maxPairs) {
      this.#indexInPage = this.#page.length;
      return this.#page;
    }
    const pairs = this.#page.slice(this.#indexInPage, this.#indexInPage + maxPairs);
    this.#indexInPage += pairs.length;
    return pairs;
  }

  close(): void {
    const isOpen = this.#initialRequest === undefined && !this.#isExhausted;
    this.#isExhausted = true;
    this.#encodedPage = undefined;
    this.#page = [];
    if (isOpen) this.#sendReadRequest({ kind: 'end', scan: this.#scanId }).catch(reportIfBug);
  }
}
