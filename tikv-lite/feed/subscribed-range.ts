/**
 * A CDC subscriber's state for one key range: its progress (resolved ts), and its current registration with the
 * region's leader. The progress is kept across region changes and reconnects.
 */

import type { Timers, ValueOrPromise } from '../../base/index.ts';
import { type Key, type KeyRange, MAX_TS, NO_TS, type RegionId, type StoreId, type Ts } from '../../base/index.ts';
import { clipRange, rangeContains } from '../kv/key-tree.ts';
import type { CommittedChange } from './change-feed.ts';
import { DeliveredVersions } from './delivered-versions.ts';
import type { PendingRows } from './pending-rows.ts';
import type { FeedStream, OpenTransaction } from './region-feed.ts';

/** The buffered changes of a committed transaction in one region. */
export interface BufferedChanges {
  deliver(take: (changes: readonly CommittedChange[]) => ValueOrPromise<void>, timers: Timers): Promise<void>;
  close(): void;
}

export class SubscribedRange {
  readonly range: KeyRange;
  /** The region that was last seen there. */
  regionId: RegionId;
  resolvedTs: Ts;
  /** The `withheldTs` of its last registration. It counts once the GC safe point has been checked. */
  withheldTs: Ts | undefined;
  readonly delivered = new DeliveredVersions();
  /** The number of attempts since the last successful registration. */
  failures = 0;
  /** Why the last of them failed. */
  lastFailure: string | undefined;
  /** The resolved ts at which it was last registered again because of a stall. */
  resetAtTs: Ts | undefined;
  /**
   * The index is kept until this timestamp is resolved. Changes that an earlier registration read from locks come again
   * after the initial scan, from a new scan of the locks or from their cleanup. It is MAX_TS if the store may send a version
   * twice in one registration, and every delivered version is then indexed at once.
   */
  #deduplicateUpTo = NO_TS;

  constructor(range: KeyRange, regionId: RegionId, resolvedTs: Ts) {
    this.range = range;
    this.regionId = regionId;
    this.resolvedTs = resolvedTs;
  }

  /** Returns its intersection with `range`. */
  intersect(range: KeyRange): SubscribedRange | undefined {
    const own = clipRange(this.range, range);
    const { start, end } = own;
    if (end !== undefined && start >= end) return undefined;
    if (start === this.range.start && end === this.range.end) return this;
    const part = new SubscribedRange(own, this.regionId, this.resolvedTs);
    this.delivered.copyInto(part.delivered, (key) => rangeContains(own, key));
    part.failures = this.failures;
    part.lastFailure = this.lastFailure;
    return part;
  }

  onRegistered(regionId: RegionId, mayRepeat: boolean): void {
    this.regionId = regionId;
    this.#deduplicateUpTo = mayRepeat ? MAX_TS : this.delivered.newestUnpackedTs();
    this.delivered.extendIndex();
  }

  initialized(): void {
    this.failures = 0;
    this.lastFailure = undefined;
  }

  /** Returns false for a change that was already delivered. */
  takes(change: CommittedChange): boolean {
    if (change.commitTs <= this.resolvedTs || this.delivered.has(change)) return false;
    this.delivered.add(change);
    if (this.#deduplicateUpTo === MAX_TS) this.delivered.extendIndex();
    return true;
  }

  /** Returns a test for the changes of this range that have not been delivered so far. It outlasts the next `resolve`. */
  undeliveredFilter(): (change: CommittedChange) => boolean {
    const { range, resolvedTs } = this;
    const isDelivered = this.delivered.snapshot();
    return (change) => change.commitTs > resolvedTs && rangeContains(range, change.key) && !isDelivered(change);
  }

  resolve(ts: Ts): void {
    if (ts <= this.resolvedTs) return;
    this.resolvedTs = ts;
    if (ts >= this.#deduplicateUpTo) this.delivered.index = undefined;
    this.delivered.pruneUpTo(ts);
  }
}

/** Neighbouring parts that are registered with one region. */
export class RegionSubscription {
  readonly requestId: number;
  readonly storeId: StoreId;
  readonly stream: FeedStream;
  /** The region's whole range. A lock on any key in it holds back the resolved ts. */
  readonly regionRange: KeyRange;
  parts: readonly SubscribedRange[];
  isInitialized = false;
  /** The GC safe point was seen not to have passed it during its initial scan. Until then it resolves nothing. */
  isVerified = false;
  /** The newest resolved ts that came before that. */
  withheldTs: Ts | undefined;
  holder: OpenTransaction | undefined;
  /** The holder's locks are being resolved, or a retry is scheduled. */
  isSettling = false;
  /** TiKV's resolved ts has stopped. TiKV does not report which transaction holds it back. */
  isStalled = false;
  /** The number of checks in a row that have found it stalled, since the last search for locks. */
  stalledChecks = 0;
  /** The rows that wait for their commit, if the store is TiKV. */
  readonly pending: PendingRows | undefined;
  /** The resolved ts and the newest pending transaction at the last call of `stallingLocksMaxTs`. */
  #lastStallCheck: { readonly resolvedTs: Ts; readonly newestStartTs: Ts } | undefined;

  constructor(
    requestId: number,
    link: { readonly storeId: StoreId; readonly stream: FeedStream; readonly regionRange: KeyRange },
    parts: readonly SubscribedRange[],
    pending: PendingRows | undefined,
  ) {
    this.pending = pending;
    this.requestId = requestId;
    this.storeId = link.storeId;
    this.stream = link.stream;
    this.regionRange = link.regionRange;
    this.parts = parts;
  }

  initialized(): void {
    this.isInitialized = true;
    this.pending?.markInitialized();
    for (const part of this.parts) part.initialized();
  }

  follows(key: Key): boolean {
    return this.parts.some(({ range }) => rangeContains(range, key));
  }

  /**
   * Returns undefined if the resolved ts has advanced since the last call. Otherwise it returns a start_ts that covers
   * the locks that have held it back since then.
   */
  stallingLocksMaxTs(): Ts | undefined {
    if (!this.isInitialized) return undefined;
    const last = this.#lastStallCheck;
    const resolvedTs = leastResolvedTs(this.parts);
    this.#lastStallCheck = { resolvedTs, newestStartTs: this.pending?.newestStartTs ?? NO_TS };
    if (last?.resolvedTs !== resolvedTs) return undefined;
    // A lock on a key that the subscriber does not follow started at the resolved ts, or right after it.
    return last.newestStartTs > resolvedTs ? last.newestStartTs : ((resolvedTs + 1n) as Ts);
  }

  takes(change: CommittedChange): boolean {
    const [only] = this.parts;
    if (this.parts.length === 1 && only !== undefined) return only.takes(change);
    return this.parts.find(({ range }) => rangeContains(range, change.key))?.takes(change) === true;
  }

  /** Yields the buffered transactions committed at or below `ts`. The caller delivers and closes them. */
  *takeCommitted(ts: Ts): Generator<BufferedChanges> {
    for (const own of this.pending?.takeCommitted(ts) ?? []) {
      const tests = this.parts.map((part) => part.undeliveredFilter());
      const isNew = (change: CommittedChange): boolean => tests.some((test) => test(change));
      yield {
        deliver: (take, timers) => own.deliver((changes) => take(changes.filter(isNew)), timers),
        close: () => own.close(),
      };
    }
  }

  /** Discards undelivered prewrites, which the next registration sends again. */
  close(): void {
    this.pending?.close();
  }

  /** Advances the parts, and merges them once they have the same resolved ts. */
  resolve(ts: Ts): void {
    for (const part of this.parts) part.resolve(ts);
    const [first] = this.parts;
    if (first === undefined || this.parts.length === 1) return;
    if (this.parts.some(({ resolvedTs }) => resolvedTs !== first.resolvedTs) || !this.isInitialized) return;
    const whole = new SubscribedRange(joinedRange(this.parts), first.regionId, first.resolvedTs);
    for (const { delivered } of this.parts) delivered.copyInto(whole.delivered);
    whole.onRegistered(first.regionId, this.pending !== undefined);
    this.parts = [whole];
  }
}

/** Returns the range that adjacent parts cover. There must be at least one. */
export function joinedRange(parts: readonly SubscribedRange[]): KeyRange {
  return { start: parts[0]!.range.start, end: parts.at(-1)!.range.end };
}

export function leastResolvedTs(parts: readonly { readonly resolvedTs: Ts }[]): Ts {
  return parts.reduce((least, { resolvedTs }) => (resolvedTs < least ? resolvedTs : least), MAX_TS);
}
