/**
 * Snapshot reads at a timestamp, across all regions. A read is synchronous if the region responds synchronously and no
 * lock blocks it. Otherwise the slow path resolves the lock or locates the region again, and retries.
 */

import {
  bytesOfPairs,
  chain,
  isPromise,
  type Key,
  type KeyRange,
  type KvPair,
  MAX_TS,
  reportIfBug,
  suppressUnhandled,
  type TableId,
  Task,
  type Ts,
  type ValueOrPromise,
  type YieldPoint,
} from '../../base/index.ts';
import { type PackedRows, packedRowsBytes, recordRange } from '../../engine/index.ts';
import type { SourcePage } from '../coprocessor/compile-dag.ts';
import type { CoprocessorReply, TikvDag } from '../coprocessor/request.ts';
import { type BorrowedPage, BorrowedPairs, type BorrowedRanges } from '../kv/borrowed-pairs.ts';
import { type KeySet, keySetOf, splitKeySet } from '../kv/key-set.ts';
import { clipRange, isWithin, rangeContains } from '../kv/key-tree.ts';
import { PAGE_BYTES, PageSizer } from '../kv/page-size.ts';
import type { LockInfo } from '../mvcc/lock.ts';
import type { PackedScanPage } from '../mvcc/packed-page.ts';
import { LockedRead, type ReadTs, readTsOf, type ScanPage } from '../mvcc/read.ts';
import type { RecordCount, RegionService } from '../txn/region-service.ts';
import type { BackOff } from './back-off.ts';
import { type ClientContext, fastPathResult, newBackOff } from './client-context.ts';
import { type DagPage, type RegionDagExecutor, RegionDagStream, splitRangesAtRegion } from './dag-stream.ts';
import { backOffAfterError, backOffOrThrow, isRetryable, type RetryableError, regionFailure } from './failures.ts';
import { MAX_BATCH_BYTES } from './key-list-scanner.ts';
import { LocalDagStream } from './local-dag-stream.ts';
import { PassedLocks } from './passed-locks.ts';
import { PrefetchedReads } from './prefetched-reads.ts';
import { groupByRegion, inParallel } from './region-groups.ts';
import {
  BatchTooLargeError,
  type DagSelect,
  type DagStream,
  PACKED_PAIRS,
  type Prefetcher,
  type Scanner,
  type ScanOptions,
  type Snapshot,
} from './storage.ts';

/** Up to this many cached rows of a local region cost less to evaluate here than to request, encode and decode. */
const MAX_CACHED_DAG_PAIRS = 256;

/** A wait of a given length counts against the long limit of a backoff, as a commit with priority may take minutes. */
const PRIORITY_WAIT_MS = 1;
/** The number of concurrent batch gets per reader. */
const PARALLEL_BATCHES = 8;
/** The number of concurrent local reads of a batch get whose size is limited. */
const MAX_PENDING_GETS = 16;

export class SnapshotReader implements Snapshot {
  readonly #context: ClientContext;
  readonly #at: ReadTs;
  readonly #checkInterrupted: (() => void) | undefined;
  #passedLocks: PassedLocks | undefined;
  #prefetched: PrefetchedReads | undefined;

  constructor(context: ClientContext, ts: Ts, checkInterrupted?: () => void) {
    this.#context = context;
    this.#at = readTsOf(ts);
    this.#checkInterrupted = checkInterrupted;
  }

  get ts(): Ts {
    return this.#at.ts;
  }

  hold(): () => void {
    return this.#context.active.pinTs(this.#at.ts);
  }

  /** Makes this reader ignore the locks of a transaction, which is the caller's own. */
  bypassLocksOf(startTs: Ts): this {
    this.#passedLocks ??= new PassedLocks(this.#context.resolver, this.#at.ts);
    this.#passedLocks.bypass.ignored.add(startTs);
    return this;
  }

  get #prefersBatches(): boolean {
    return this.#prefetched !== undefined || this.#context.router.prefersBatches;
  }

  get prefetcher(): Prefetcher | undefined {
    if (!this.#prefersBatches || this.#at.ts === MAX_TS) return undefined;
    this.#prefetched ??= new PrefetchedReads({
      context: this.#context,
      at: this.#at,
      bypass: () => this.#passedLocks?.bypass,
      batchGet: (keys, maxBytes) => this.batchGet(keys, maxBytes),
      until: (work) => this.#interruptible(work),
    });
    return this.#prefetched;
  }

  get(key: Key): ValueOrPromise<Uint8Array | undefined> {
    this.#context.garbage.require(this.#at.ts);
    const prefetched = this.#prefetched?.value(key);
    if (prefetched !== undefined) return prefetched.value;
    const region = this.#context.router.locate(key);
    if (isPromise(region)) return this.#getWithRetries(key, undefined);
    let value: ValueOrPromise<Uint8Array | undefined | LockedRead>;
    try {
      value = region.get(key, this.#at, this.#passedLocks?.bypass);
    } catch (error) {
      return this.#getWithRetries(key, { region, error });
    }
    if (value === undefined || value instanceof Uint8Array) return value;
    return this.#getWithRetries(key, { region, value });
  }

  batchGet(keys: readonly Key[], maxBytes = Number.POSITIVE_INFINITY): ValueOrPromise<Map<Key, Uint8Array>> {
    if (keys.length > 1 && (this.#prefersBatches || !this.#areLocal(keys)))
      return this.#batchGetRemotely(keys, maxBytes);
    const found = new Map<Key, Uint8Array>();
    const cached = keys.length > 1 ? this.borrowKeys('', keys) : undefined;
    if (cached !== undefined) {
      if (cached.valueBytes > maxBytes) return Promise.reject(new BatchTooLargeError(cached.valueBytes / keys.length));
      for (const { key, value } of cached.toPairs()) found.set(key, value);
      return found;
    }
    return this.#batchGetLocally(keys, maxBytes, found, 0, 0);
  }

  /** Continues at `keys[from]`. `found` has values of `foundBytes` so far. */
  #batchGetLocally(
    keys: readonly Key[],
    maxBytes: number,
    found: Map<Key, Uint8Array>,
    from: number,
    foundBytes: number,
  ): ValueOrPromise<Map<Key, Uint8Array>> {
    // The size of a value is unknown while it is being read.
    const maxPending = maxBytes === Number.POSITIVE_INFINITY ? maxBytes : MAX_PENDING_GETS;
    const pending: Promise<void>[] = [];
    let [at, bytes] = [from, foundBytes];
    const add = (key: Key, value: Uint8Array | undefined): void => {
      if (value !== undefined) found.set(key, value);
      bytes += value?.length ?? 0;
    };
    while (at < keys.length && bytes <= maxBytes && pending.length < maxPending) {
      const key = keys[at++]!;
      const value = this.get(key);
      if (isPromise(value)) {
        pending.push(value.then((late) => add(key, late)));
        // If a later key throws, nobody awaits this one.
        pending.at(-1)?.catch(reportIfBug);
      } else add(key, value);
    }
    if (pending.length > 0)
      return Promise.all(pending).then(() => this.#batchGetLocally(keys, maxBytes, found, at, bytes));
    return bytes > maxBytes && keys.length > 1 ? Promise.reject(new BatchTooLargeError(bytes / at)) : found;
  }

  #areLocal(keys: readonly Key[]): boolean {
    const { router, traits } = this.#context;
    if (traits.isInProcess) return true;
    let range: KeyRange | undefined;
    for (const key of keys) {
      if (range !== undefined && rangeContains(range, key)) continue;
      const region = router.locate(key);
      if (isPromise(region) || region.shortcuts === undefined) return false;
      ({ range } = region);
    }
    return true;
  }

  /** Sends one request per region, and retries the keys that were locked or whose region moved. */
  async #batchGetRemotely(keys: readonly Key[], maxBytes: number): Promise<Map<Key, Uint8Array>> {
    const { router, garbage } = this.#context;
    const found = new Map<Key, Uint8Array>();
    const backOff = newBackOff(this.#context);
    let [readKeys, readBytes] = [0, 0];
    let passed: Set<Ts> | undefined;
    let left: Key[] = [];
    for (const key of new Set(keys)) {
      const prefetched = this.#prefetched?.value(key);
      if (prefetched === undefined) left.push(key);
      else if (prefetched.value !== undefined) found.set(key, prefetched.value);
    }
    while (left.length > 0) {
      garbage.require(this.#at.ts);
      const again: Key[] = [];
      const locks: LockInfo[] = [];
      let failure: RetryableError | undefined;
      const groups = await this.#interruptible(groupByRegion(router, left));
      await inParallel(groups, PARALLEL_BATCHES, async ([region, group]) => {
        let unread: readonly Key[] = group;
        try {
          while (unread.length > 0) {
            const reply = await this.#interruptible(region.batchGet(unread, this.#at, this.#passedLocks?.bypass));
            for (const { key, value } of reply.pairs) {
              found.set(key, value);
              readBytes += value.length;
            }
            readKeys += unread.length - (reply.unread?.length ?? 0);
            if (readBytes > maxBytes) throw new BatchTooLargeError(readBytes / readKeys);
            for (const lock of reply.locks) {
              locks.push(lock);
              again.push(lock.key);
            }
            unread = reply.unread ?? [];
            // The same lock may keep the store from reading the other keys.
            if (reply.locks.length > 0 && reply.pairs.length === 0) break;
          }
          again.push(...unread);
        } catch (error) {
          if (!isRetryable(error)) throw regionFailure(error);
          router.onRequestFailed(region, error);
          failure = error;
          again.push(...unread);
        }
      });
      if (locks.length > 0) await this.#interruptible(this.passLocks(locks, (passed ??= new Set()), backOff));
      if (failure !== undefined) await this.#interruptible(backOffAfterError(failure, backOff));
      left = again;
    }
    return found;
  }

  scan(range: KeyRange, options: ScanOptions): Scanner {
    return this.#prefersBatches || !this.#areLocal([range.start])
      ? new RemoteScanner(this, range, options)
      : new SnapshotScanner(this, range, options);
  }

  borrowRanges(ranges: readonly KeyRange[], limit: number): BorrowedRanges | undefined {
    const [first] = ranges;
    if (first === undefined) return undefined;
    const found = this.#tryFastPath(first.start, ({ range: bounds, shortcuts }) => {
      const outside = ranges.findIndex((range) => !isWithin(range, bounds));
      if (outside === 0) return undefined;
      return shortcuts?.borrowRanges(outside < 0 ? ranges : ranges.slice(0, outside), this.#at, limit);
    });
    return found !== undefined && found.pairs.valueBytes <= MAX_BATCH_BYTES ? found : undefined;
  }

  borrowKeys(prefix: string, suffixes: readonly string[]): BorrowedPairs | undefined {
    if (this.#context.router.hasShortcuts !== true) return undefined;
    const pairs = new BorrowedPairs(suffixes.length);
    for (let rest: KeySet | undefined = keySetOf(prefix, suffixes); rest !== undefined;) {
      const keys: KeySet = rest;
      const isRead = this.#tryFastPath(keys.range.start, ({ range: bounds, shortcuts }) => {
        const parts = isWithin(keys.range, bounds) ? ([keys, undefined] as const) : splitKeySet(keys, bounds.end!);
        rest = parts[1];
        return shortcuts?.borrowKeys(parts[0], this.#at, pairs);
      });
      if (isRead !== true) return undefined;
    }
    pairs.dropAbsent();
    return pairs;
  }

  /** Like `page`, if the page is cached in this process. */
  borrowPage(range: KeyRange, limit: number, reverse: boolean): BorrowedPage | undefined {
    const page = this.#tryFastPath(reverse ? keyNearEnd(range) : range.start, ({ range: bounds, shortcuts }) => {
      const part = clipRange(range, bounds);
      const found =
        reverse && part.end !== range.end ? undefined : shortcuts?.borrowPage(part, this.#at, limit, reverse);
      return (
        found && { ...found, rest: withRemainingRange({ pairs: [], rest: found.rest }, range, part, reverse).rest }
      );
    });
    return page !== undefined && page.pairs.valueBytes <= MAX_BATCH_BYTES ? page : undefined;
  }

  countRecords(table: TableId): RecordCount | undefined {
    const range = recordRange(table);
    return this.#tryFastPath(range.start, (region) =>
      isWithin(range, region.range) ? region.shortcuts?.countRecords?.(table, this.#at) : undefined,
    );
  }

  /** Returns undefined if the region of the key is not available synchronously or returns a retryable error. */
  #tryFastPath<R>(key: Key, ask: (region: RegionService) => R | undefined): R | undefined {
    if (this.#context.router.hasShortcuts !== true) return undefined;
    this.#context.garbage.require(this.#at.ts);
    const region = this.#context.router.locate(key);
    if (isPromise(region)) return undefined;
    try {
      return ask(region);
    } catch (error) {
      return noneIfRetryable(error);
    }
  }

  async #getWithRetries(key: Key, first: FirstReadAttempt<Uint8Array | undefined | LockedRead> | undefined) {
    const locate = (): ValueOrPromise<RegionService> => this.#context.router.locate(key);
    const attempt = (region: RegionService) => {
      this.#context.garbage.require(this.#at.ts);
      return region.get(key, this.#at, this.#passedLocks?.bypass);
    };
    return this.#readWithRetries(locate, attempt, first);
  }

  /** Returns the first page of `range` if it was prefetched, whatever its size. */
  prefetchedPage(range: KeyRange, reverse: boolean): ScanPage | undefined {
    this.#context.garbage.require(this.#at.ts);
    return this.#prefetched?.page(range, reverse);
  }

  /** Reads one page of `range` from a single region, with the remaining range. */
  page(range: KeyRange, limit: number, reverse: boolean): ValueOrPromise<ScanPage> {
    this.#context.garbage.require(this.#at.ts);
    const located = this.#locateFirstScanRegion(range, reverse);
    if (isPromise(located)) return this.#pageWithRetries(range, limit, reverse, undefined);
    let page: ValueOrPromise<ScanPage | LockedRead>;
    const part = clipRange(range, located.range);
    try {
      page = located.scan(part, this.#at, limit, reverse, this.#passedLocks?.bypass);
    } catch (error) {
      return this.#pageWithRetries(range, limit, reverse, { region: located, error });
    }
    if (isPromise(page) || page instanceof LockedRead)
      return this.#pageWithRetries(range, limit, reverse, { region: located, value: page });
    return withRemainingRange(page, range, part, reverse);
  }

  /** The region that holds the first key of the scan direction. */
  #locateFirstScanRegion(range: KeyRange, reverse: boolean): ValueOrPromise<RegionService> {
    const { router } = this.#context;
    if (!reverse) return router.locate(range.start);
    return suppressUnhandled(chain(router.locate(keyNearEnd(range)), (region) => upTo(region)));

    function upTo(region: RegionService): ValueOrPromise<RegionService> {
      const regionEnd = region.range.end;
      if (regionEnd === undefined || (range.end !== undefined && range.end <= regionEnd)) return region;
      return chain(router.locate(regionEnd), upTo);
    }
  }

  /** Returns undefined if a lock, a region error or a timeout requires the slow path of `page`. */
  packedPage(range: KeyRange, limit: number): ValueOrPromise<PackedScanPage | undefined> {
    this.#context.garbage.require(this.#at.ts);
    const region = this.#locateFirstScanRegion(range, false);
    if (isPromise(region)) return undefined;
    const part = clipRange(range, region.range);
    try {
      const page = chain(region.shortcuts?.scanPacked(part, this.#at, limit, this.#passedLocks?.bypass), (found) => {
        if (found === undefined) return undefined;
        return { rows: found.rows, rest: withRemainingRange({ pairs: [], rest: found.rest }, range, part, false).rest };
      });
      return isPromise(page) ? fastPathResult(this.#context, page).catch(noneIfRetryable) : page;
    } catch (error) {
      return noneIfRetryable(error);
    }
  }

  async #pageWithRetries(
    range: KeyRange,
    limit: number,
    reverse: boolean,
    first: FirstReadAttempt<ScanPage | LockedRead> | undefined,
  ): Promise<ScanPage> {
    const locate = (): ValueOrPromise<RegionService> => this.#locateFirstScanRegion(range, reverse);
    let part = range;
    const attempt = (region: RegionService) => {
      this.#context.garbage.require(this.#at.ts);
      part = clipRange(range, region.range);
      return region.scan(part, this.#at, limit, reverse, this.#passedLocks?.bypass);
    };
    if (first !== undefined) part = clipRange(range, first.region.range);
    const page = await this.#readWithRetries(locate, attempt, first);
    return withRemainingRange(page, range, part, reverse);
  }

  select(request: DagSelect): DagStream | undefined {
    const { garbage, traits, pushdown } = this.#context;
    garbage.require(this.#at.ts);
    const cached = this.#cachedDagInput(request);
    if (cached !== undefined) return new LocalDagStream(this, request, cached);
    const evaluate = (ranges: readonly KeyRange[]): DagStream => {
      pushdown.fallback++;
      return new LocalDagStream(this, { ...request, ranges });
    };
    const translated = traits.translateDag?.(request.dag, request);
    if (traits.translateDag !== undefined && translated === undefined) return evaluate(request.ranges);
    const regions: RegionDagExecutor = {
      locate: (range, reverse) => this.#interruptible(this.#locateFirstScanRegion(range, reverse)),
      page: (ranges, pageRows) => this.#fetchDagPage(request, translated, ranges, pageRows),
      evaluate,
      warn: (warning) => request.warn(warning),
      examined: (rows, bytes) => request.examined?.(rows, bytes),
      holds: (bytes) => request.holds?.(bytes),
    };
    return new RegionDagStream(request.dag, request.ranges, regions, translated);
  }

  /** A packed page is decoded whole and in ascending order, which does not suit a LIMIT or a reverse scan. */
  #cachedDagInput({ dag, ranges }: DagSelect): SourcePage | undefined {
    const [first] = ranges;
    if (first === undefined) return [];
    return this.#tryFastPath(first.start, ({ range: bounds, shortcuts }) => {
      if (shortcuts === undefined || !ranges.every((range) => isWithin(range, bounds))) return undefined;
      const mayPack = !dag.scan.reverse && dag.executors.every(({ kind }) => kind !== 'limit');
      const packed = mayPack ? shortcuts.packCached(ranges, this.#at, MAX_CACHED_DAG_PAIRS) : undefined;
      if (packed !== undefined) return packed;
      const found = shortcuts.borrowRanges(ranges, this.#at, MAX_CACHED_DAG_PAIRS);
      return found?.ranges === ranges.length ? found.pairs.toPairs() : undefined;
    });
  }

  /** Requests one page from the first region in scan order, and returns it with the remaining ranges. */
  #fetchDagPage(
    request: DagSelect,
    translated: TikvDag | undefined,
    ranges: readonly KeyRange[],
    pageRows: number,
  ): ValueOrPromise<DagPage> {
    const { dag, parameters, settings } = request;
    const { reverse } = dag.scan;
    const edge = (reverse ? ranges.at(-1) : ranges[0])!;
    let outside: readonly KeyRange[] = [];
    const attempt = (region: RegionService): ValueOrPromise<CoprocessorReply | LockedRead> => {
      this.#context.garbage.require(this.#at.ts);
      const divided = splitRangesAtRegion(ranges, region.range, reverse);
      outside = divided.outside;
      // A region that holds none of the ranges returns a region error, which updates the cache.
      const inside = divided.inside.length > 0 ? divided.inside : [edge];
      return region.coprocessor({
        dag,
        ranges: inside,
        at: this.#at,
        bypass: this.#passedLocks?.bypass,
        parameters,
        settings,
        pageRows,
        translated,
      });
    };
    const pageOf = (reply: CoprocessorReply): DagPage => {
      if (reply.kind === 'rows') this.#context.pushdown.evaluated++;
      const rest = reply.kind === 'rows' ? reply.rest : [];
      return { reply, rest: reverse ? [...outside, ...rest] : [...rest, ...outside] };
    };
    const locate = (): ValueOrPromise<RegionService> => this.#locateFirstScanRegion(edge, reverse);
    const slowly = (first: FirstReadAttempt<CoprocessorReply | LockedRead> | undefined): Promise<DagPage> =>
      this.#readWithRetries(locate, attempt, first).then(pageOf);
    const region = locate();
    if (isPromise(region)) return slowly(undefined);
    let reply: ValueOrPromise<CoprocessorReply | LockedRead>;
    try {
      reply = attempt(region);
    } catch (error) {
      return slowly({ region, error });
    }
    return isPromise(reply) || reply instanceof LockedRead ? slowly({ region, value: reply }) : pageOf(reply);
  }

  #readWithRetries<T>(
    locate: () => ValueOrPromise<RegionService>,
    attempt: (region: RegionService) => ValueOrPromise<T | LockedRead>,
    first: FirstReadAttempt<T | LockedRead> | undefined,
  ): Promise<T> {
    let passed: Set<Ts> | undefined;
    const settleLock = ({ lock }: LockedRead, backOff: BackOff): Promise<void> =>
      this.passLocks([lock], (passed ??= new Set()), backOff);
    return readWithRetries(
      this.#context,
      { locate, attempt, settleLock, checkInterrupted: this.#checkInterrupted },
      first,
    );
  }

  newYieldPoint(): YieldPoint {
    return new Task(this.#context, { checkKilled: () => this.#checkInterrupted?.() }).yieldPoint();
  }

  /** Waits for `work`, but ends early if the read is interrupted. */
  #interruptible<T>(work: ValueOrPromise<T>): ValueOrPromise<T> {
    return this.#context.waits.waitFor(work, this.#checkInterrupted);
  }

  /** See `PassedLocks.pass`. */
  async passLocks(locks: readonly LockInfo[], passed: Set<Ts>, backOff: BackOff): Promise<void> {
    this.#passedLocks ??= new PassedLocks(this.#context.resolver, this.#at.ts);
    const blocked = await this.#passedLocks.pass(locks, passed, backOff);
    if (blocked !== undefined) await backOff.wait('lock', 'a lock', blocked === 'yield' ? PRIORITY_WAIT_MS : 0);
  }
}

function noneIfRetryable(error: unknown): undefined {
  if (!isRetryable(error)) throw regionFailure(error);
}

interface FirstReadAttempt<T> {
  readonly region: RegionService;
  readonly value?: ValueOrPromise<T>;
  readonly error?: unknown;
}

/** A read that is retried until it succeeds. */
interface RetriedRead<T> {
  readonly locate: () => ValueOrPromise<RegionService>;
  readonly attempt: (region: RegionService) => ValueOrPromise<T | LockedRead>;
  /** Resolves when the read may be repeated. */
  readonly settleLock: (locked: LockedRead, backOff: BackOff) => Promise<void>;
  readonly checkInterrupted: (() => void) | undefined;
}

/**
 * Repeats a read until it meets neither a lock nor a region error. `first` is an attempt that was already made. If
 * `checkInterrupted` throws, the current wait ends with that error and no further request is sent.
 */
async function readWithRetries<T>(
  context: ClientContext,
  { locate, attempt, settleLock, checkInterrupted }: RetriedRead<T>,
  first: FirstReadAttempt<T | LockedRead> | undefined,
): Promise<T> {
  const backOff = newBackOff(context);
  const until = <V>(work: ValueOrPromise<V>): ValueOrPromise<V> => context.waits.waitFor(work, checkInterrupted);
  let made = first;
  for (;;) {
    const region = made?.region ?? (await until(locate()));
    try {
      if (made !== undefined && 'error' in made) throw made.error;
      const value = await until(made === undefined ? attempt(region) : made.value!);
      if (!(value instanceof LockedRead)) return value;
      await until(settleLock(value, backOff));
    } catch (error) {
      await until(backOffOrThrow(context.router, region, error, backOff));
    }
    made = undefined;
  }
}

/** Reads the newest committed value of a key. */
export function getLatestWithRetries(
  context: ClientContext,
  key: Key,
  first: FirstReadAttempt<Uint8Array | undefined | LockedRead> | undefined,
  checkInterrupted: (() => void) | undefined,
): Promise<Uint8Array | undefined> {
  let snapshot: SnapshotReader | undefined;
  const read: RetriedRead<Uint8Array | undefined> = {
    locate: () => context.router.locate(key),
    attempt: (region) => (snapshot === undefined ? region.getLatest(key) : snapshot.get(key)),
    settleLock: async ({ lock }, backOff) => {
      // Only a read with a timestamp can pass the lock of a live transaction.
      snapshot = new SnapshotReader(context, await context.oracle.getTs(), checkInterrupted);
      await snapshot.passLocks([lock], new Set(), backOff);
    },
    checkInterrupted,
  };
  return readWithRetries(context, read, first);
}

/** No page is prefetched after one of this size. It has a wide row, and the next would be as large. */
const MAX_READ_AHEAD_BYTES = 2 * PAGE_BYTES;

/** A prefetched page. */
interface PrefetchedPage {
  readonly page: ValueOrPromise<ScanPage>;
  readonly limit: number;
}

/**
 * Scans local regions. If pages come from disk and the caller reads beyond its limit hint, the next page is prefetched.
 */
class SnapshotScanner implements Scanner {
  readonly #snapshot: SnapshotReader;
  readonly #reverse: boolean;
  #remainingRange: KeyRange | undefined;
  /** The number of pairs left of the caller's limit hint. Pages do not read beyond it. */
  #expectedPairs: number;
  #prefetchedPage: PrefetchedPage | undefined;
  /** The cache collects as many pairs as it is asked for, whatever their size. */
  readonly #sizer = new PageSizer();

  constructor(snapshot: SnapshotReader, range: KeyRange, options: ScanOptions) {
    this.#snapshot = snapshot;
    this.#reverse = options.reverse === true;
    this.#remainingRange = range.end !== undefined && range.end <= range.start ? undefined : range;
    this.#expectedPairs = options.limit ?? Number.POSITIVE_INFINITY;
  }

  next(maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    const ahead = this.#prefetchedPage;
    this.#prefetchedPage = undefined;
    if (ahead !== undefined && ahead.limit <= maxPairs)
      return chain(ahead.page, (page) => this.#consumePage(page, maxPairs));
    for (let yieldPoint: YieldPoint | undefined; this.#remainingRange !== undefined;) {
      const page = this.#snapshot.page(this.#remainingRange, this.#pageLimit(maxPairs), this.#reverse);
      if (isPromise(page)) return chain(page, (late) => this.#consumePage(late, maxPairs));
      this.#advance(page.rest, page.pairs.length, bytesOfPairs(page.pairs));
      if (page.pairs.length > 0 || page.rest === undefined) return page.pairs;
      // Callers yield between the pages that they get. Among deleted keys they get none, so the scanner yields itself.
      yieldPoint ??= this.#snapshot.newYieldPoint();
      const pause = yieldPoint();
      if (pause !== undefined) return pause.then(() => this.next(maxPairs));
    }
    return [];
  }

  nextBorrowed(maxPairs: number): BorrowedPairs | undefined {
    if (this.#remainingRange === undefined || this.#prefetchedPage !== undefined) return undefined;
    const page = this.#snapshot.borrowPage(this.#remainingRange, this.#pageLimit(maxPairs), this.#reverse);
    if (page === undefined) return undefined;
    this.#advance(page.rest, page.pairs.count, page.rest === undefined ? 0 : page.pairs.valueBytes);
    return page.pairs.count === 0 ? undefined : page.pairs;
  }

  nextPacked(maxPairs: number): ValueOrPromise<PackedRows | undefined> {
    if (this.#remainingRange === undefined || this.#reverse || this.#prefetchedPage !== undefined) return undefined;
    const asked = this.#snapshot.packedPage(this.#remainingRange, maxPairs);
    return chain(asked, (page) => {
      if (page === undefined) return undefined;
      this.#advance(page.rest, page.rows.count, packedRowsBytes(page.rows));
      if (page.rows.count > 0) return page.rows;
      page.rows.release?.();
      // In memory, `next` skips many deleted keys just as fast, and yields while doing so.
      return isPromise(asked) ? this.nextPacked(maxPairs) : undefined;
    });
  }

  #pageLimit(maxPairs: number): number {
    return this.#sizer.limit(this.#expectedPairs > 0 ? Math.min(maxPairs, this.#expectedPairs) : maxPairs);
  }

  #advance(rest: KeyRange | undefined, pairs: number, bytes: number): void {
    this.#remainingRange = rest;
    this.#expectedPairs -= pairs;
    this.#sizer.record(pairs, bytes);
  }

  #consumePage(page: ScanPage, maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    const bytes = bytesOfPairs(page.pairs);
    this.#advance(page.rest, page.pairs.length, bytes);
    if (page.pairs.length === 0) return this.next(maxPairs);
    // Large pages are not prefetched, because the caller will use `nextPacked`.
    if (this.#expectedPairs < 0 && 2 * maxPairs < PACKED_PAIRS && bytes < MAX_READ_AHEAD_BYTES)
      this.#readAhead(maxPairs);
    return page.pairs;
  }

  #readAhead(limit: number): void {
    if (this.#remainingRange === undefined) return;
    try {
      const page = this.#snapshot.page(this.#remainingRange, limit, this.#reverse);
      if (isPromise(page)) page.catch(reportIfBug);
      this.#prefetchedPage = { page, limit };
    } catch (error) {
      // The caller gets the error when it requests the page itself.
      reportIfBug(error);
    }
  }

  close(): void {
    this.#remainingRange = undefined;
    this.#prefetchedPage = undefined;
  }
}

/** client-go's default page; a caller that takes large batches gets larger ones, up to the limit. */
const FIRST_REMOTE_PAGE_PAIRS = 256;
const MAX_REMOTE_PAGE_PAIRS = 1024;

/**
 * Scans over the network, with pages larger than the caller's and the next page prefetched. Nothing is prefetched
 * beyond the caller's limit hint.
 */
class RemoteScanner implements Scanner {
  readonly #snapshot: SnapshotReader;
  readonly #reverse: boolean;
  #remainingRange: KeyRange | undefined;
  /** The number of pairs left of the caller's limit hint. */
  #expectedPairs: number;
  #pageSize: number;
  #page: readonly KvPair[] = [];
  #at = 0;
  #prefetchedPage: Promise<ScanPage> | undefined;
  /** Grows with pages that hold nothing visible, so that a small limit does not crawl over deleted rows. */
  #minPageSize = 1;

  constructor(snapshot: SnapshotReader, range: KeyRange, options: ScanOptions) {
    this.#snapshot = snapshot;
    this.#reverse = options.reverse === true;
    this.#remainingRange = range.end !== undefined && range.end <= range.start ? undefined : range;
    this.#expectedPairs = options.limit ?? Number.POSITIVE_INFINITY;
    this.#pageSize = FIRST_REMOTE_PAGE_PAIRS;
  }

  next(maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    if (this.#at < this.#page.length) return this.#consumePage(maxPairs);
    if (this.#remainingRange === undefined && this.#prefetchedPage === undefined) return [];
    return this.#nextPage(maxPairs);
  }

  async #nextPage(maxPairs: number): Promise<readonly KvPair[]> {
    while (this.#at >= this.#page.length) {
      this.#prefetchedPage ??= this.#requestPage(maxPairs);
      if (this.#prefetchedPage === undefined) return [];
      const page = await this.#prefetchedPage;
      this.#prefetchedPage = undefined;
      this.#page = page.pairs;
      this.#at = 0;
      this.#expectedPairs -= page.pairs.length;
      this.#remainingRange = page.rest;
      this.#minPageSize = page.pairs.length > 0 ? 1 : Math.min(MAX_REMOTE_PAGE_PAIRS, this.#minPageSize * 8);
      if (this.#expectedPairs > 0 && page.pairs.length > 0 && bytesOfPairs(page.pairs) < MAX_READ_AHEAD_BYTES) {
        this.#pageSize = Math.min(MAX_REMOTE_PAGE_PAIRS, this.#pageSize * 2);
        this.#prefetchedPage = this.#requestPage(maxPairs);
        // The error surfaces when the page is consumed.
        this.#prefetchedPage?.catch(reportIfBug);
      }
    }
    return this.#consumePage(maxPairs);
  }

  #requestPage(maxPairs: number): Promise<ScanPage> | undefined {
    if (this.#remainingRange === undefined) return undefined;
    const wanted = this.#expectedPairs > 0 ? this.#expectedPairs : maxPairs;
    const size = Math.max(Math.min(wanted, Math.max(this.#pageSize, maxPairs)), this.#minPageSize);
    const limit = Math.min(MAX_REMOTE_PAGE_PAIRS, size);
    const prefetched = this.#snapshot.prefetchedPage(this.#remainingRange, this.#reverse);
    return Promise.resolve(prefetched ?? this.#snapshot.page(this.#remainingRange, limit, this.#reverse));
  }

  #consumePage(maxPairs: number): readonly KvPair[] {
    const pairs = this.#page.slice(this.#at, this.#at + maxPairs);
    this.#at += pairs.length;
    return pairs;
  }

  close(): void {
    this.#remainingRange = undefined;
    this.#prefetchedPage = undefined;
    this.#page = [];
  }
}

/** A key at or shortly below the upper end of the range. */
function keyNearEnd(range: KeyRange): Key {
  if (range.end === undefined) return '\xff\xff\xff\xff\xff\xff\xff\xff\xff' as Key;
  const { end } = range;
  const last = end.charCodeAt(end.length - 1);
  const shorter = end.slice(0, -1);
  if (last === 0) return shorter as Key;
  return `${shorter}${String.fromCharCode(last - 1)}\xff\xff\xff\xff\xff\xff\xff\xff` as Key;
}

/** Extends the remaining range of one region's page to the remainder of the whole range. */
function withRemainingRange(page: ScanPage, range: KeyRange, part: KeyRange, reverse: boolean): ScanPage {
  const { pairs, rest } = page;
  if (rest !== undefined) {
    const isWhole = part.end === range.end && part.start === range.start;
    if (isWhole) return page;
    return { pairs, rest: reverse ? { start: range.start, end: rest.end } : { start: rest.start, end: range.end } };
  }
  if (reverse) return { pairs, rest: part.start > range.start ? { start: range.start, end: part.start } : undefined };
  if (part.end === undefined || part.end === range.end) return page;
  return { pairs, rest: { start: part.end, end: range.end } };
}
