/** The store client of a SQL thread. It reads shared memory where it can, and sends all other calls to the store's thread. */

import {
  type Env,
  isBug,
  isPromise,
  type Key,
  type KeyRange,
  MAX_TS,
  type Notified,
  nextKey,
  type Remote,
  reportIfBug,
  type StoreId,
  type TableId,
  type ThreadLink,
  type ValueOrPromise,
} from '../../base/index.ts';
import type { BorrowedPage, BorrowedPairs, BorrowedRanges } from '../kv/borrowed-pairs.ts';
import type { KeySet } from '../kv/key-set.ts';
import type { PackedScanPage } from '../mvcc/packed-page.ts';
import { LockedRead, type ReadTs, readNewest } from '../mvcc/read.ts';
import type { RegionArguments, RegionMethod, RegionReply, RequestContext, StoreClient } from '../txn/kv-service.ts';
import type { RecordCount, RegionFastPaths } from '../txn/region-service.ts';
import { scanRanges } from '../txn/scan-ranges.ts';
import type { ViewReader } from './published-view.ts';
import { ReadLoad } from './read-load.ts';
import { SharedEngine } from './shared-engine.ts';
import { SharedReads } from './shared-reads.ts';
import { READER_SERVICE, STORE_SERVICE, type ThreadStoreService } from './store-service.ts';
import { type LogMemory, WriteLog } from './write-log.ts';

export interface ThreadStoresOptions extends Pick<Env, 'disk' | 'clock' | 'timers'> {
  readonly link: ThreadLink;
  readonly memory: LogMemory;
  /** The memory for cached blocks, indexes and Bloom filters. */
  readonly cacheBytes: number;
}

/** The result of a read that this thread cannot serve. */
const NOT_SHARED = Symbol('not shared');

function rangeOfKey(key: Key): KeyRange {
  return { start: key, end: nextKey(key) };
}

export class ThreadStores implements StoreClient, RegionFastPaths {
  /** The numbers of calls that this thread has served, and has sent to the store's. */
  readonly calls = { local: 0, remote: 0 };
  readonly #engine: SharedEngine;
  readonly #reads: SharedReads;
  readonly #load: ReadLoad;
  readonly #remote: Remote<ThreadStoreService>;
  readonly #notified: Notified<ThreadStoreService>;

  constructor(options: ThreadStoresOptions) {
    const { link, timers } = options;
    const log = new WriteLog(options.memory);
    this.#remote = link.remote<ThreadStoreService>(STORE_SERVICE);
    this.#notified = link.notified<ThreadStoreService>(STORE_SERVICE);
    this.#engine = new SharedEngine({ ...options, log, release: this.#notified.release });
    this.#load = new ReadLoad(timers, this.#notified.noteReads);
    this.#reads = new SharedReads(this.#engine, log.maxTs, timers, this.#load.note);
    link.serve<ViewReader>(READER_SERVICE, this.#engine);
    this.#notified.subscribe();
  }

  call<M extends RegionMethod>(
    _storeId: StoreId,
    context: RequestContext,
    method: M,
    args: RegionArguments<M>,
  ): ValueOrPromise<RegionReply<M>> {
    let reply: unknown;
    try {
      reply = this.#read(method, args);
    } catch (error) {
      if (isBug(error)) throw error;
      reply = NOT_SHARED;
    }
    if (reply === NOT_SHARED) return this.#send(context, method, args);
    this.calls.local++;
    if (!isPromise(reply)) return reply as RegionReply<M>;
    const read = reply as Promise<RegionReply<M>>;
    return read.catch((error: unknown) => (isBug(error) ? read : this.#send(context, method, args)));
  }

  #read(method: RegionMethod, args: unknown): unknown {
    const reads = this.#reads;
    switch (method) {
      case 'getLatest': {
        const [key] = args as RegionArguments<'getLatest'>;
        return reads.canRead(MAX_TS, [rangeOfKey(key)]) ? reads.getLatest(key) : NOT_SHARED;
      }
      case 'get': {
        const [key, at] = args as RegionArguments<'get'>;
        return reads.canRead(at.ts, [rangeOfKey(key)]) ? reads.get(key, at, undefined) : NOT_SHARED;
      }
      case 'batchGet': {
        const [keys, at] = args as RegionArguments<'batchGet'>;
        return reads.canRead(at.ts, keys.map(rangeOfKey)) ? reads.batchGet(keys, at, undefined) : NOT_SHARED;
      }
      case 'scan': {
        const [range, at, limit, reverse] = args as RegionArguments<'scan'>;
        return reads.canRead(at.ts, [range]) ? reads.scan(range, at, limit, reverse, undefined) : NOT_SHARED;
      }
      case 'scanRanges': {
        const [request] = args as RegionArguments<'scanRanges'>;
        const isPlain = request.lock === undefined && reads.canRead(request.at.ts, request.ranges);
        return isPlain ? scanRanges(reads, request) : NOT_SHARED;
      }
      default:
        return NOT_SHARED;
    }
  }

  #send<M extends RegionMethod>(context: RequestContext, method: M, args: RegionArguments<M>): Promise<RegionReply<M>> {
    this.calls.remote++;
    const reply = this.#remote.call(context, method, args) as Promise<RegionReply<M>>;
    const mayBeLocked = method === 'get' || method === 'getLatest' || method === 'scan' || method === 'coprocessor';
    return mayBeLocked ? reply.then(withLockedReadClass) : reply;
  }

  peek(key: Key): Uint8Array | undefined {
    try {
      const value = this.#engine.catchUp() && !this.#engine.isSlow ? readNewest(this.#engine, key) : undefined;
      return isPromise(value) ? undefined : value;
    } catch (error) {
      return reportIfBug(error);
    }
  }

  close(): Promise<void> {
    this.#load.flush();
    return this.#engine.close();
  }

  // The fast paths need no region, because the store has all of them.

  fastPathsOf(): RegionFastPaths {
    return this;
  }

  /** Returns undefined, so that the caller uses an ordinary command, if a lock may concern the read or if it fails. */
  #tryRead<Result>(at: ReadTs, ranges: readonly KeyRange[], read: () => Result): Result | undefined {
    try {
      return this.#reads.canRead(at.ts, ranges) ? read() : undefined;
    } catch (error) {
      return reportIfBug(error);
    }
  }

  scanPacked(range: KeyRange, at: ReadTs, limit: number): ValueOrPromise<PackedScanPage | undefined> {
    const page = this.#tryRead(at, [range], () => this.#reads.scanPacked(range, at, limit, undefined));
    return isPromise(page) ? page.catch(reportIfBug) : page;
  }

  borrowRanges(ranges: readonly KeyRange[], at: ReadTs, limit: number): BorrowedRanges | undefined {
    return this.#tryRead(at, ranges, () => this.#reads.borrowRanges(ranges, at, limit));
  }

  borrowPage(range: KeyRange, at: ReadTs, limit: number, reverse: boolean): BorrowedPage | undefined {
    return this.#tryRead(at, [range], () => this.#reads.borrowPage(range, at, limit, reverse));
  }

  borrowKeys(keys: KeySet, at: ReadTs, into: BorrowedPairs): boolean {
    return this.#tryRead(at, [keys.range], () => this.#reads.borrowKeys(keys, at, into)) === true;
  }

  packCached(): undefined {}

  countRecords(table: TableId, at: ReadTs): RecordCount {
    const tell = (records: number): void => this.#notified.countRecords(table, at, records);
    const answer = this.#remote
      .countRecords(table, at, undefined)
      .then((records): RecordCount => (records === undefined ? { kind: 'wanted', tell } : { kind: 'known', records }));
    // A query that ends before it is opened never awaits the answer.
    answer.catch(reportIfBug);
    return { kind: 'asked', answer };
  }
}

/** A message does not keep the class of an object. */
function withLockedReadClass<Reply>(reply: Reply): Reply {
  const { lock } = (reply ?? {}) as Partial<LockedRead>;
  return lock === undefined ? reply : (new LockedRead(lock) as Reply);
}
