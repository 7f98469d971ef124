/**
 * The CDC source of a store: it observes the regions that the store leads and streams their applied changes to
 * subscribers.
 *
 * A subscription to a region takes effect between two iterations of the store's Raft loop, when the stored data
 * contains exactly the changes observed so far. Earlier changes come from the buffer of recent writes or from a
 * snapshot scan. Later changes are sent as they are applied. Each version is therefore sent once.
 *
 * A region's resolved ts advances to a fresh timestamp unless an open transaction holds it back. It is computed after
 * commits, on a subscriber's request, and periodically.
 */

import {
  appendTo,
  isPromise,
  NO_TS,
  physicalMsOf,
  type RegionId,
  recoverWith,
  type TimerHandle,
  type Timers,
  type Ts,
} from '../../base/index.ts';
import type { TimestampOracle } from '../../pd/index.ts';
import { isWithin } from '../kv/key-tree.ts';
import type { KvEngine, KvReader, WriteOperation } from '../kv/kv-engine.ts';
import { RegionError, type RegionKv, type RegionObserver, type RegionReplica } from '../raftstore/region-kv.ts';
import type { RegionHost } from '../txn/region-host.ts';
import type { SafeTimestamps } from '../txn/safe-timestamps.ts';
import type { CommittedChange } from './change-feed.ts';
import { CommitRate } from './commit-rate.ts';
import { AppliedWrite } from './committed-versions.ts';
import { EntryReplay } from './entry-replay.ts';
import { areReadFromLocks, lockedChanges } from './large-transactions.ts';
import {
  BATCH_DELAY_MS,
  BUSY_BATCH_DELAY_MS,
  IDLE_RESOLVED_TS_INTERVAL_MS,
  MAX_BATCH_BYTES,
  MAX_CHECKPOINT_BACKLOG_BYTES,
  MAX_CONCURRENT_SCANS,
  MAX_SHUTDOWN_BACKLOG_BYTES,
  MAX_SUBSCRIBER_QUEUE_BYTES,
  MAX_UNBATCHED_REGIONS,
} from './limits.ts';
import {
  decodePersistedWrites,
  encodePersistedWrites,
  type PersistedWrites,
  persistedWritesKey,
} from './persisted-writes.ts';
import { RecentWrites } from './recent-writes.ts';
import type { FeedRegistration, FeedStream, FeedSubscriber } from './region-feed.ts';
import { type Backlog, Registration, type ResolvedState, StoreStream } from './store-stream.ts';
import { versionsCommittedAfter } from './version-scan.ts';

/** A transaction is reported once it has held a region back for this long. */
const REPORT_STALL_AFTER_MS = 500;
const RETRY_MS = 100;
/** The pause per hibernated region between two leadership checks. */
const LEADER_CHECK_PAUSE_MS = 0.04;

/** What feeds need of a store. */
export interface FeedSourceStore {
  readonly engine: KvEngine;
  region(regionId: RegionId): RegionReplica | undefined;
}

/** The resolved ts of hibernated regions, whose leaders have no lease and need a quorum to confirm their leadership. */
export interface HibernatedRegions {
  readonly safe: SafeTimestamps;
  /** Starts the leadership check. `RegionFeeds.onLeadershipConfirmed` is called on success. */
  prove(regionIds: readonly RegionId[]): Promise<void>;
}

export interface RegionFeedsOptions {
  readonly host: RegionHost;
  readonly oracle: TimestampOracle;
  readonly timers: Timers;
  readonly recentBytes?: number | undefined;
  /** An upper bound on the commits that were applied before the feeds observe the store, if one is known. */
  readonly observedAfter?: Ts | undefined;
  readonly waitingBytes?: number | undefined;
}

interface PendingRegistration {
  readonly stream: StoreStream;
  readonly request: FeedRegistration;
}

export class RegionFeeds implements RegionObserver {
  readonly #options: RegionFeedsOptions;
  readonly #recentWrites: RecentWrites;
  readonly #streams = new Set<StoreStream>();
  readonly #registrationsByRegion = new Map<RegionId, Registration[]>();
  #pending: PendingRegistration[] = [];
  readonly #scanningRegistrations = new Set<Registration>();
  readonly replay = new EntryReplay();
  /** The total number of incremental scans. */
  scans = 0;
  /** The total number of registrations dropped because their subscriber lagged. */
  refusals = 0;
  /** The record of the last checkpoint, without its entries. */
  #persisted: PersistedWrites | undefined;
  #store: FeedSourceStore | undefined;
  #hibernated: HibernatedRegions | undefined;
  /** The subscribed regions that had no lease at the last check. */
  #regionsWithoutLease: RegionId[] = [];
  #isConfirmingLeaders = false;
  #timer: TimerHandle | undefined;
  /** The delay to which the timer is set. Infinity stands for the idle interval. */
  #batchDelayMs = Number.POSITIVE_INFINITY;
  #isFetchingTs = false;
  #needsAnotherTs = false;
  /** A subscriber is waiting for a timestamp that was committed elsewhere. */
  #isAdvanceUrgent = false;
  readonly #commitRate = new CommitRate();
  #isClosed = false;

  constructor(options: RegionFeedsOptions) {
    this.#options = options;
    this.#recentWrites = new RecentWrites(options.recentBytes);
    const { observedAfter: wholeAbove } = options;
    if (wholeAbove !== undefined) this.#recentWrites.restore({ wholeAbove, entries: [] });
  }

  /** Starts to serve subscribers. Before this call, changes are only recorded. */
  start(store: FeedSourceStore, sleepers?: HibernatedRegions): void {
    this.#store = store;
    this.#hibernated = sleepers;
    this.#advanceResolvedTs();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    for (const stream of [...this.#streams]) stream.close();
  }

  connect(subscriber: FeedSubscriber): FeedStream {
    const stream = new StoreStream(
      {
        timers: this.#options.timers,
        waitingBytes: this.#options.waitingBytes ?? MAX_SUBSCRIBER_QUEUE_BYTES,
        reader: () => this.#requireStore().engine,
        caughtUp: (registration) => this.#onScanFinished(registration),
        ended: (registration) => this.#onRegistrationEnded(registration),
        scannedLocks: () => this.#advanceResolvedTsSoon(),
        refused: () => {
          this.refusals++;
        },
        closed: (closed) => {
          this.#streams.delete(closed);
          this.#pending = this.#pending.filter((one) => one.stream !== closed);
        },
      },
      subscriber,
    );
    this.#streams.add(stream);
    return {
      register: (request) => this.#queueRegistration({ stream, request }),
      deregister: (requestId) => stream.deregister(requestId),
      requestResolvedTs: () => {
        this.#isAdvanceUrgent = true;
        this.#options.host.concurrency.deferredCommits?.flush();
        this.#advanceResolvedTs(stream);
      },
      notifyMinCommitTsPushed: (transactions) => {
        for (const transaction of transactions) this.#options.host.concurrency.pushed.note(transaction);
        this.#advanceResolvedTs();
      },
      close: () => stream.close(),
    };
  }

  #requireStore(): FeedSourceStore {
    if (this.#store === undefined) throw new Error('the store is not open yet');
    return this.#store;
  }

  // Store observer callbacks.

  opening(reader: KvReader, checkpoint: string | undefined): void {
    if (checkpoint === undefined) {
      this.#recentWrites.restore({ wholeAbove: NO_TS, entries: [] });
      return;
    }
    const record = reader.get(persistedWritesKey);
    const kept = record && decodePersistedWrites(record).find((one) => one.checkpoint === checkpoint);
    if (kept === undefined) return;
    this.#recentWrites.restore(kept);
    this.#persisted = this.#recentWritesToPersist(checkpoint, 0);
  }

  #recentWritesToPersist(checkpoint: string, maxBytes: number): PersistedWrites | undefined {
    const recent = this.#recentWrites.toPersisted(maxBytes);
    return recent && { checkpoint, ...recent };
  }

  /** Also keeps the previous record, because a crash may come before the new checkpoint is durable. */
  checkpoint(name: string, isLast: boolean): WriteOperation | undefined {
    const kept = this.#recentWritesToPersist(name, isLast ? MAX_SHUTDOWN_BACKLOG_BYTES : MAX_CHECKPOINT_BACKLOG_BYTES);
    if (kept === undefined) return undefined;
    const value = encodePersistedWrites(this.#persisted === undefined ? [kept] : [kept, this.#persisted]);
    this.#persisted = this.#recentWritesToPersist(name, 0);
    return { kind: 'put', key: persistedWritesKey, value };
  }

  applied(regionId: RegionId, operations: readonly WriteOperation[], entry: Uint8Array): void {
    const hasCommits = this.#recentWrites.add(entry, operations);
    if (this.#registrationsByRegion.size === 0) return;
    const registrations = hasCommits ? this.#registrationsByRegion.get(regionId) : undefined;
    if (registrations === undefined) return;
    const write = new AppliedWrite(entry, operations);
    this.#commitRate.countCommit();
    for (const registration of [...registrations]) {
      const { readFromLocks, stream } = registration;
      if (readFromLocks.length === 0 || !areReadFromLocks(readFromLocks, operations)) stream.add(registration, write);
      // A large backlog does not wait for the longer delay.
      if (registration.waitingBytes > MAX_BATCH_BYTES) this.#advanceResolvedTsSoon();
    }
    const fansOut = registrations.length > 1 && (this.#store?.region(regionId)?.region.peers.length ?? 1) > 1;
    this.#advanceResolvedTsSoon(fansOut && this.#commitRate.isBusy ? BUSY_BATCH_DELAY_MS : BATCH_DELAY_MS);
  }

  lostLeadership(regionId: RegionId): void {
    const leader = this.#store?.region(regionId)?.leader;
    this.#failRegistrations(new RegionError('not-leader', regionId, 'the region has another leader', { leader }));
  }

  split(parent: RegionKv, parts: readonly RegionKv[]): void {
    for (const { regionId } of parts) this.#recentWrites.inherit(regionId, parent.regionId);
    const currentRegions = parts.map(({ region }) => region);
    const error = new RegionError('epoch-not-match', parent.regionId, 'the region was split', { currentRegions });
    this.#failRegistrations(error);
  }

  merged(source: RegionId, target: RegionKv): void {
    this.#recentWrites.inherit(target.regionId, source);
    const details = { currentRegions: [target.region] };
    for (const regionId of [source, target.regionId])
      this.#failRegistrations(new RegionError('epoch-not-match', regionId, 'the region was merged', details));
  }

  restored({ regionId }: RegionKv): void {
    this.#recentWrites.onSnapshotApplied(regionId);
  }

  removed(regionId: RegionId): void {
    this.#failRegistrations(new RegionError('region-not-found', regionId, 'the region is no longer on this store'));
  }

  /** After a split or a merge the data is still here, and a backlog that began again each time might never be sent. */
  #failRegistrations(error: RegionError): void {
    for (const registration of [...(this.#registrationsByRegion.get(error.regionId) ?? [])]) {
      if (error.kind === 'epoch-not-match') registration.stream.failAfterBacklog(registration, error);
      else registration.stream.fail(registration, error);
    }
  }

  // Timestamps.

  #advanceResolvedTsSoon(delayMs = BATCH_DELAY_MS): void {
    if (this.#batchDelayMs <= delayMs || this.#isClosed) return;
    this.#timer?.cancel();
    this.#batchDelayMs = delayMs;
    this.#timer = this.#options.timers.after(delayMs, () => this.#advanceResolvedTs());
  }

  /** Admits pending registrations, advances the resolved ts, and flushes the queued changes. */
  #advanceResolvedTs(asking?: StoreStream): void {
    if (this.#isClosed) return;
    if (this.#isFetchingTs) {
      this.#needsAnotherTs = true;
      return;
    }
    this.#isFetchingTs = true;
    this.#needsAnotherTs = false;
    this.#recentWrites.beforeTsRequest();
    const fresh = this.#options.oracle.getTs();
    // A local timestamp costs nothing, so the other streams need not share it, and keep their schedule.
    if (!isPromise(fresh)) this.#advanceResolvedTsTo(fresh, this.#pending.length === 0 ? asking : undefined);
    else
      fresh.then(
        (ts) => this.#advanceResolvedTsTo(ts),
        recoverWith(() => this.#scheduleAdvance(RETRY_MS)),
      );
  }

  #advanceResolvedTsTo(freshTs: Ts, only?: StoreStream): void {
    if (this.#isClosed) return;
    this.#recentWrites.note(freshTs);
    this.#commitRate.advanceTo(freshTs);
    for (const one of this.#pending.splice(0)) this.#startRegistration(one, freshTs);
    this.#regionsWithoutLease = [];
    const states = new Map<RegionId, ResolvedState | undefined>();
    const stateOf = (registration: Registration): ResolvedState | undefined => {
      const { regionId, readFromLocks } = registration;
      if (readFromLocks.length > 0)
        return this.#resolvedState(regionId, freshTs, new Set(readFromLocks.map(({ startTs }) => startTs)));
      if (!states.has(regionId)) states.set(regionId, this.#resolvedState(regionId, freshTs));
      return states.get(regionId);
    };
    for (const stream of only === undefined ? this.#streams : [only]) {
      for (const registration of stream.registrations.values()) this.#scanCommittedLocks(registration);
      stream.enqueueResolvedTs(stateOf);
      stream.flush();
    }
    if (this.#isAdvanceUrgent && this.#regionsWithoutLease.length > 0) this.#confirmLeaders();
    this.#isAdvanceUrgent = false;
    if (only !== undefined && !this.#needsAnotherTs) this.#isFetchingTs = false;
    else
      this.#scheduleAdvance(
        this.#options.timers.coalesce?.(IDLE_RESOLVED_TS_INTERVAL_MS) ?? IDLE_RESOLVED_TS_INTERVAL_MS,
      );
  }

  #scheduleAdvance(delayMs: number): void {
    this.#isFetchingTs = false;
    this.#batchDelayMs = Number.POSITIVE_INFINITY;
    this.#timer?.cancel();
    if (this.#needsAnotherTs) this.#advanceResolvedTsSoon();
    else if (this.#streams.size > 0) this.#timer = this.#options.timers.after(delayMs, () => this.#advanceResolvedTs());
  }

  /** Confirms the leadership of hibernated regions, using at most 5 % of a core. */
  #confirmLeaders(): void {
    if (this.#hibernated === undefined || this.#isConfirmingLeaders) return;
    this.#isConfirmingLeaders = true;
    const over = (): void => {
      this.#isConfirmingLeaders = false;
    };
    const pauseMs = this.#regionsWithoutLease.length * LEADER_CHECK_PAUSE_MS;
    this.#hibernated.prove(this.#regionsWithoutLease).then(() => this.#options.timers.after(pauseMs, over), over);
  }

  /** Called when the leadership of hibernated regions was confirmed up to a later timestamp. */
  onLeadershipConfirmed(): void {
    if (this.#streams.size > 0) this.#advanceResolvedTsSoon();
  }

  /** Starts to read the locks of newly committed large transactions, and forgets those that have none left. */
  #scanCommittedLocks(registration: Registration): void {
    const { regionId, request, stream } = registration;
    const region = this.#options.host.region(regionId);
    const { engine } = this.#requireStore();
    if (region?.lifecycle.hasValidLocks !== true || (engine.state !== 'open' && engine.state !== 'refusing')) return;
    const { pending } = region;
    if (registration.readFromLocks.length > 0)
      registration.readFromLocks = registration.readFromLocks.filter(
        ({ startTs }) => registration.lockScans.has(startTs) || pending.hasStoredLocks(startTs),
      );
    for (const locked of pending.decidedLocks) {
      if (registration.readFromLocks.some(({ startTs }) => startTs === locked.startTs)) continue;
      // The subscriber needs nothing of a transaction that was rolled back, or that it has already passed.
      if (locked.commitTs <= registration.resolvedTs)
        registration.readFromLocks = [...registration.readFromLocks, locked];
      else
        stream.scanLocks(registration, locked, () =>
          scanSnapshot(engine, (view) => lockedChanges(view, locked, request)),
        );
    }
  }

  /** Returns undefined if this store does not lead or serve the region. Large transactions in `except` are ignored. */
  #resolvedState(regionId: RegionId, freshTs: Ts, except?: ReadonlySet<Ts>): ResolvedState | undefined {
    const replica = this.#requireStore().region(regionId);
    if (replica === undefined || !replica.isLeader || replica.isMerging) return undefined;
    const { host } = this.#options;
    if (!replica.hasLease) this.#regionsWithoutLease.push(regionId);
    const ts = replica.hasLease
      ? host.resolvedTs(regionId, freshTs, except)
      : (this.#hibernated?.safe.safeTsOf(replica) ?? NO_TS);
    if (ts === NO_TS) return undefined;
    const isHeldUp = physicalMsOf(freshTs) - physicalMsOf(ts) >= REPORT_STALL_AFTER_MS;
    return { ts, holder: isHeldUp ? host.region(regionId)?.pending.oldestTransaction(except) : undefined };
  }

  // Registrations.

  #queueRegistration(joining: PendingRegistration): void {
    if (!this.#streams.has(joining.stream)) return;
    this.#pending.push(joining);
    this.#advanceForRegistration();
  }

  /** A round visits all registrations, so a round for each of them would take quadratic time. */
  #advanceForRegistration(): void {
    if (this.#registrationsByRegion.size > MAX_UNBATCHED_REGIONS) this.#advanceResolvedTsSoon();
    else this.#advanceResolvedTs();
  }

  #rejectRegistration({ stream, request }: PendingRegistration, error: RegionError): void {
    stream.enqueue({ kind: 'failed', requestId: request.requestId, error });
    stream.flush();
  }

  #startRegistration(joining: PendingRegistration, freshTs: Ts): void {
    const { stream, request } = joining;
    const { regionId, range, after } = request;
    const replica = this.#requireStore().region(regionId);
    // A leader without a lease may be missing entries, but none at or below its safe ts. It is woken only if it has none.
    const isServed = replica?.hasLease === true || this.#options.host.region(regionId)?.lifecycle.isStarting === false;
    const state = isServed ? this.#resolvedState(regionId, freshTs) : undefined;
    const confirmed = state === undefined && replica?.hasLease === false ? replica.confirmLeadership() : undefined;
    if (confirmed !== undefined) {
      confirmed.then(
        () => this.#queueRegistration(joining),
        recoverWith(() => this.#rejectRegistration(joining, registrationError(replica, request))),
      );
      return;
    }
    if (replica === undefined || state === undefined || !matchesEpoch(replica, request)) {
      this.#rejectRegistration(joining, registrationError(replica, request));
      return;
    }
    const recent = this.#recentWrites.entriesSince(regionId, after);
    if (recent === undefined && this.#scanCountOf(stream) >= MAX_CONCURRENT_SCANS) {
      this.#pending.push(joining);
      return;
    }
    const { engine } = this.#requireStore();
    if (recent === undefined && engine.state !== 'open' && engine.state !== 'refusing') {
      this.#rejectRegistration(joining, new RegionError('server-is-busy', regionId, `the engine is ${engine.state}`));
      return;
    }
    const { start, end } = replica.regionRange;
    const isWhole = range.start === start && range.end === end;
    const registration = new Registration(stream, request, { isWhole, ts: state.ts });
    appendTo(this.#registrationsByRegion, regionId, registration);
    if (recent === undefined) {
      this.#scanningRegistrations.add(registration);
      this.scans++;
    }
    stream.begin(
      registration,
      recent === undefined
        ? scanSnapshot(engine, (view) => versionsCommittedAfter(view, this.#recentWrites.rangesToScan(request), after))
        : this.replay.changesOf(recent, request),
    );
  }

  #scanCountOf(stream: StoreStream): number {
    let count = 0;
    for (const registration of this.#scanningRegistrations) if (registration.stream === stream) count++;
    return count;
  }

  #onScanFinished(registration: Registration): void {
    if (this.#store?.region(registration.regionId)?.hasLease === false) this.#isAdvanceUrgent = true;
    if (this.#scanningRegistrations.delete(registration) && this.#pending.length > 0) this.#advanceResolvedTs();
    else this.#advanceForRegistration();
  }

  #onRegistrationEnded(registration: Registration): void {
    const { regionId } = registration;
    const others = this.#registrationsByRegion.get(regionId)?.filter((one) => one !== registration) ?? [];
    if (others.length > 0) this.#registrationsByRegion.set(regionId, others);
    else this.#registrationsByRegion.delete(regionId);
    if (this.#scanningRegistrations.delete(registration) && this.#pending.length > 0) this.#advanceResolvedTsSoon();
  }
}

/** Releases the snapshot at the end, even if nothing was read. */
function scanSnapshot(
  engine: KvEngine,
  scan: (view: KvReader) => AsyncGenerator<readonly CommittedChange[], void>,
): Backlog {
  const view = engine.snapshot();
  const versions = scan(view);
  const end = async (): Promise<IteratorReturnResult<void>> => {
    // This waits for a read that is under way.
    await versions.return();
    view.release();
    return { done: true, value: undefined };
  };
  return {
    next: async () => {
      const next = await versions.next();
      return next.done === true ? end() : next;
    },
    return: end,
  };
}

function matchesEpoch(replica: RegionReplica, { epochVersion, range }: FeedRegistration): boolean {
  return replica.epoch.version === epochVersion && isWithin(range, replica.regionRange);
}

/** Returns the error that tells the subscriber how to retry. */
function registrationError(replica: RegionReplica | undefined, request: FeedRegistration): RegionError {
  const { regionId } = request;
  if (replica === undefined) return new RegionError('region-not-found', regionId, 'the region is not on this store');
  const { leader, region } = replica;
  if (!replica.isLeader) return new RegionError('not-leader', regionId, 'the region has another leader', { leader });
  if (!matchesEpoch(replica, request))
    return new RegionError('epoch-not-match', regionId, 'the region has changed', { currentRegions: [region] });
  return new RegionError('max-timestamp-not-synced', regionId, 'the region is not served yet');
}
