/**
 * A store's stream to one CDC subscriber. It holds the subscriber's registrations, one for each subscribed region, and
 * queues their events in apply order. Sending alternates between queued events and parts of scans.
 *
 * Writers never wait for a subscriber. If the queue exceeds its limit, the registration with the most queued data is
 * cancelled as congested. The subscriber then registers that region again from its resolved ts.
 */

import { appendTo, type Key, type RegionId, type Timers, type Ts, yieldNow } from '../../base/index.ts';
import { rangeContains } from '../kv/key-tree.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { isIndexKey } from '../mvcc/index-keys.ts';
import { fillOldValues } from '../mvcc/older-versions.ts';
import { RegionError } from '../raftstore/region-kv.ts';
import type { DecidedLocks } from '../txn/stored-locks.ts';
import type { CommittedChange } from './change-feed.ts';
import type { AppliedWrite, CapturedChange } from './committed-versions.ts';
import { isReadFromLocks } from './large-transactions.ts';
import { MAX_BATCH_BYTES, MAX_BATCH_CHANGES, MAX_BATCH_REGISTRATIONS, MAX_SCANNED_TRANSACTIONS } from './limits.ts';
import type { FeedEvent, FeedRegistration, FeedSubscriber, OpenTransaction } from './region-feed.ts';

/** The changes from before a registration (its initial scan). It is closed with the registration. */
export type Backlog = AsyncIterator<readonly CommittedChange[], void>;

interface LockScan {
  readonly registration: Registration;
  readonly locked: DecidedLocks;
  readonly changes: Backlog;
  readonly endPriority: () => void;
}

export class Registration {
  readonly request: FeedRegistration;
  readonly stream: StoreStream;
  backlog: Backlog | undefined;
  /** The last resolved ts that was sent. */
  resolvedTs: Ts;
  /** The backlog covers everything committed at or below this timestamp. */
  readonly coveredTs: Ts;
  holder: OpenTransaction | undefined;
  waitingBytes = 0;
  /** Once this is set, new changes are dropped, and the registration ends with this error when its backlog is sent. */
  finalError: RegionError | undefined;
  isOver = false;
  /** The request covers all keys of the region. */
  readonly isWhole: boolean;
  /** The large transactions whose changes are read from their locks (`large-transactions.ts`). */
  readFromLocks: readonly DecidedLocks[] = [];
  /** Their scans that have not ended, by start_ts. */
  readonly lockScans = new Map<Ts, LockScan>();

  constructor(stream: StoreStream, request: FeedRegistration, region: { readonly isWhole: boolean; readonly ts: Ts }) {
    this.stream = stream;
    this.request = request;
    this.resolvedTs = request.after;
    this.isWhole = region.isWhole;
    this.coveredTs = region.ts;
  }

  get regionId(): RegionId {
    return this.request.regionId;
  }

  /** Backlog changes (`isEarlier`) may belong to other regions, so their range is always checked. */
  matchesChange(change: CommittedChange, isEarlier: boolean): boolean {
    const { after } = this.request;
    return this.matchesKey(change.key, isEarlier) && (this.resolvedTs > after || change.commitTs > after);
  }

  matchesKey(key: Key, isEarlier = false): boolean {
    const { range, withoutIndexes } = this.request;
    if ((isEarlier || !this.isWhole) && !rangeContains(range, key)) return false;
    return !withoutIndexes || !isIndexKey(key);
  }
}

/** A region's resolved ts, and the transaction that holds it back if it lags. */
export interface ResolvedState {
  readonly ts: Ts;
  readonly holder: OpenTransaction | undefined;
}

interface QueuedWrite {
  readonly registration: Registration;
  readonly write: AppliedWrite;
  /** That of the registration when the entry was applied. */
  readonly readFromLocks: readonly DecidedLocks[];
}

type QueuedItem = FeedEvent | QueuedWrite;

export interface StoreStreamHost {
  readonly timers: Timers;
  readonly waitingBytes: number;
  reader(): KvReader;
  /** Called when the registration's backlog has been sent. */
  caughtUp(registration: Registration): void;
  ended(registration: Registration): void;
  /** Called when a scan of locks has been sent. */
  scannedLocks(): void;
  refused(): void;
  closed(stream: StoreStream): void;
}

export class StoreStream {
  readonly #host: StoreStreamHost;
  readonly #subscriber: FeedSubscriber;
  readonly registrations = new Map<number, Registration>();
  #sendQueue: QueuedItem[] = [];
  #sendQueueBytes = 0;
  /** The registrations with a backlog, served round-robin. */
  readonly #registrationsWithBacklog: Registration[] = [];
  /** They are served one after the other. */
  readonly #lockScans = new Set<LockScan>();
  /** The number of queued 'resolved' events. */
  #queuedResolvedEvents = 0;
  #isFlushing = false;
  #isClosed = false;

  constructor(host: StoreStreamHost, subscriber: FeedSubscriber) {
    this.#host = host;
    this.#subscriber = subscriber;
  }

  /** Ends a registration and discards its queued changes. */
  deregister(requestId: number): void {
    const registration = this.registrations.get(requestId);
    if (registration === undefined) return;
    registration.isOver = true;
    this.#removeRegistration(registration);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const requestId of [...this.registrations.keys()]) this.deregister(requestId);
    this.#sendQueue = [];
    this.#host.closed(this);
  }

  /** Starts to stream a region. Earlier changes come from `backlog`. */
  begin(registration: Registration, backlog: Backlog): void {
    registration.backlog = backlog;
    this.registrations.set(registration.request.requestId, registration);
    this.#registrationsWithBacklog.push(registration);
    this.flush();
  }

  /** Starts to send the changes of a committed transaction from its locks, unless too many such scans are waiting. */
  scanLocks(registration: Registration, locked: DecidedLocks, open: () => Backlog): void {
    const others = new Set(Array.from(this.#lockScans, (scan) => scan.locked.startTs));
    if (registration.finalError !== undefined || others.add(locked.startTs).size > MAX_SCANNED_TRANSACTIONS) return;
    const scan = {
      registration,
      locked,
      changes: open(),
      endPriority: this.#host.timers.scheduler.beginPriorityWork(),
    };
    registration.readFromLocks = [...registration.readFromLocks, locked];
    registration.lockScans.set(locked.startTs, scan);
    this.#lockScans.add(scan);
  }

  /** Queues an applied entry of a registered region. */
  add(registration: Registration, write: AppliedWrite): void {
    if (registration.finalError !== undefined) return;
    this.#sendQueue.push({ registration, write, readFromLocks: registration.readFromLocks });
    this.#sendQueueBytes += write.sizeBytes;
    registration.waitingBytes += write.sizeBytes;
    if (this.#sendQueueBytes > this.#host.waitingBytes) this.#dropMostCongestedRegion();
  }

  /** Queues an event after all earlier ones. */
  enqueue(event: FeedEvent): void {
    if (!this.#isClosed) this.#sendQueue.push(event);
  }

  /** Queues the resolved ts of its regions from `stateOf`, unless earlier ones are still queued. */
  enqueueResolvedTs(stateOf: (registration: Registration) => ResolvedState | undefined): void {
    if (this.#isClosed || this.#queuedResolvedEvents > 0) return;
    const byTs = new Map<Ts, number[]>();
    for (const [requestId, registration] of this.registrations) {
      if (registration.backlog !== undefined) continue;
      const state = stateOf(registration);
      if (state === undefined) continue;
      if (state.holder?.startTs !== registration.holder?.startTs) {
        registration.holder = state.holder;
        this.enqueue({ kind: 'held-up', requestId, transaction: state.holder });
      }
      let { ts } = state;
      for (const { locked } of registration.lockScans.values())
        if (locked.commitTs <= ts) ts = (locked.commitTs - 1n) as Ts;
      if (ts <= registration.resolvedTs) continue;
      registration.resolvedTs = ts;
      appendTo(byTs, ts, requestId);
    }
    for (const [ts, requestIds] of byTs) this.enqueue({ kind: 'resolved', requestIds, ts });
    this.#queuedResolvedEvents = byTs.size;
  }

  /**
   * Sends the queued events and then the error. A backlog that was sent gets its resolved ts, so that a subscriber makes
   * progress even if each of its registrations is short-lived.
   */
  fail(registration: Registration, error: RegionError): void {
    const { request, backlog, coveredTs, resolvedTs } = registration;
    const { requestId } = request;
    this.#removeRegistration(registration);
    if (backlog === undefined && coveredTs > resolvedTs) {
      this.enqueue({ kind: 'resolved', requestIds: [requestId], ts: coveredTs });
      this.#queuedResolvedEvents++;
    }
    this.enqueue({ kind: 'failed', requestId, error });
    this.flush();
  }

  /** Like `fail`, but first sends the rest of the backlog. */
  failAfterBacklog(registration: Registration, error: RegionError): void {
    if (registration.backlog === undefined) this.fail(registration, error);
    else registration.finalError ??= error;
  }

  #removeRegistration(registration: Registration): void {
    const { backlog, request } = registration;
    registration.backlog = undefined;
    if (backlog !== undefined) void backlog.return?.();
    for (const scan of registration.lockScans.values()) this.#endLockScan(scan);
    this.registrations.delete(request.requestId);
    this.#host.ended(registration);
  }

  #dropMostCongestedRegion(): void {
    let largest: Registration | undefined;
    for (const registration of this.registrations.values())
      if (registration.waitingBytes > (largest?.waitingBytes ?? 0)) largest = registration;
    if (largest === undefined) return;
    this.#sendQueueBytes -= largest.waitingBytes;
    largest.waitingBytes = 0;
    this.#sendQueue = this.#sendQueue.flatMap((item) => withoutRegistration(item, largest) ?? []);
    this.#host.refused();
    this.failAfterBacklog(largest, congestedError(largest.regionId));
  }

  /** Sends the queued events in steps, as fast as the subscriber takes them. */
  flush(): void {
    if (this.#isFlushing || this.#isClosed) return;
    this.#isFlushing = true;
    this.#flush().then(
      () => {
        this.#isFlushing = false;
      },
      (error: unknown) => {
        this.close();
        this.#subscriber.onStreamLost(error);
      },
    );
  }

  async #flush(): Promise<void> {
    while (!this.#isClosed) {
      const events = this.#sendQueue.length > 0 ? await this.#nextEvents() : [];
      if (this.#registrationsWithBacklog.length > 0) events.push(...(await this.#nextBacklogBatch()));
      if (this.#lockScans.size > 0) events.push(...(await this.#nextLockScanEvents()));
      if (this.#isClosed) return;
      if (events.length > 0) await this.#subscriber.take(events);
      if (this.#sendQueue.length + this.#registrationsWithBacklog.length + this.#lockScans.size === 0) return;
      await yieldNow(this.#host.timers);
    }
  }

  /** Changes of one registration that follow each other become one event. */
  async #nextEvents(): Promise<FeedEvent[]> {
    const events: FeedEvent[] = [];
    let changes: CommittedChange[] = [];
    let current: Registration | undefined;
    const unread: CapturedChange[] = [];
    let count = 0;
    let at = 0;
    let bytes = 0;
    for (; at < this.#sendQueue.length && count < MAX_BATCH_CHANGES && bytes < MAX_BATCH_BYTES; at++) {
      const item = this.#sendQueue[at] as QueuedItem;
      if (!('write' in item)) {
        if (item.kind === 'resolved') this.#queuedResolvedEvents--;
        events.push(item);
        current = undefined;
        continue;
      }
      const { registration, write, readFromLocks } = item;
      this.#sendQueueBytes -= write.sizeBytes;
      registration.waitingBytes -= write.sizeBytes;
      if (registration.isOver) continue;
      const { requestId } = registration.request;
      if (registration !== current) {
        changes = [];
        events.push({ kind: 'changes', requestId, changes });
        current = registration;
      }
      const found = registration.request.withoutIndexes ? write.changesOfRows : write.changes;
      for (const change of found) {
        if (!registration.matchesChange(change, false)) continue;
        if (readFromLocks.length > 0 && isReadFromLocks(readFromLocks, change.startTs, change.key)) continue;
        changes.push(change);
        if (change.needsOldValue) unread.push(change);
      }
      count += Math.max(1, found.length);
      bytes += write.sizeBytes;
    }
    this.#sendQueue = this.#sendQueue.slice(at);
    if (unread.length > 0) await this.#findOldValues(unread);
    return events.filter((event) => event.kind !== 'changes' || event.changes.length > 0);
  }

  async #findOldValues(changes: readonly CapturedChange[]): Promise<void> {
    const requests = changes.map((change) => ({ change, ts: (change.commitTs - 1n) as Ts }));
    await fillOldValues(this.#host.reader(), requests);
    for (const change of changes) change.needsOldValue = false;
  }

  async #nextLockScanEvents(): Promise<readonly FeedEvent[]> {
    const [scan] = this.#lockScans;
    if (scan === undefined) return [];
    const { done, value: changes } = await scan.changes.next();
    if (!this.#lockScans.has(scan)) return [];
    if (done !== true)
      return changes.length > 0 ? [{ kind: 'changes', requestId: scan.registration.request.requestId, changes }] : [];
    this.#endLockScan(scan);
    this.#host.scannedLocks();
    return [];
  }

  #endLockScan(scan: LockScan): void {
    scan.endPriority();
    this.#lockScans.delete(scan);
    scan.registration.lockScans.delete(scan.locked.startTs);
    void scan.changes.return?.();
  }

  /** Idle regions have an empty backlog, and share a message. */
  async #nextBacklogBatch(): Promise<readonly FeedEvent[]> {
    const events: FeedEvent[] = [];
    for (;;) {
      const next = await this.#nextBacklogEvents();
      if (events.push(...next) >= MAX_BATCH_REGISTRATIONS || next[0]?.kind !== 'initialized') return events;
    }
  }

  async #nextBacklogEvents(): Promise<readonly FeedEvent[]> {
    const registration = this.#registrationsWithBacklog.shift();
    const backlog = registration?.backlog;
    if (registration === undefined || backlog === undefined) return [];
    const { requestId } = registration.request;
    const { done, value } = await backlog.next();
    if (registration.backlog !== backlog) return [];
    if (done !== true) {
      this.#registrationsWithBacklog.push(registration);
      const changes = (value as readonly CapturedChange[]).filter((change) => registration.matchesChange(change, true));
      const unread = changes.filter(({ needsOldValue }) => needsOldValue);
      if (unread.length > 0) await this.#findOldValues(unread);
      return changes.length > 0 ? [{ kind: 'changes', requestId, changes }] : [];
    }
    registration.backlog = undefined;
    if (registration.finalError === undefined) this.#host.caughtUp(registration);
    else this.fail(registration, registration.finalError);
    return [{ kind: 'initialized', requestId }];
  }
}

/** Removes a registration's changes from a queued item, and also its resolved ts, which would skip those changes. */
function withoutRegistration(item: QueuedItem, dropped: Registration): QueuedItem | undefined {
  if ('write' in item) return item.registration === dropped ? undefined : item;
  if (item.kind !== 'resolved') return item;
  return { ...item, requestIds: item.requestIds.filter((requestId) => requestId !== dropped.request.requestId) };
}

export function congestedError(regionId: RegionId): RegionError {
  return new RegionError('server-is-busy', regionId, 'the change feed subscriber is too slow');
}
