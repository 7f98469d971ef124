/**
 * The store's side of reads on other threads. It copies the engine's writes and the store's locks into the write log, sends
 * each reader the current SSTables, and keeps what a reader may still use.
 *
 * The store never waits for a reader. If the log is full, publishing stops, and readers send their reads to the store. It
 * resumes once a flush has moved the missed writes into SSTables.
 */

import {
  type Key,
  type KeyRange,
  maxOfTs,
  nextKey,
  reportIfBug,
  type TimerHandle,
  type Timers,
  type Ts,
} from '../../base/index.ts';
import { ENTRY_OFFSETS } from '../kv/entries.ts';
import type { LevelEngine } from '../leveldb/level-engine.ts';
import type { EngineContents, EngineObserver } from '../leveldb/level-reader.ts';
import type { Memtable } from '../leveldb/memtable.ts';
import type { SstableReader } from '../leveldb/read/table.ts';
import type { Version } from '../leveldb/read/version.ts';
import type { PrewriteRequest } from '../mvcc/commands/prewrite.ts';
import { DATA_FAMILY, HISTORY_FAMILY } from '../mvcc/keys.ts';
import { rangeAround } from '../mvcc/range-lock.ts';
import type { PrewriteAnnouncer } from '../txn/concurrency-manager.ts';
import { boundsOf, type PublishedTable, type PublishedView, type ViewReader } from './published-view.ts';
import { type LogMemory, newLogMemory, RecordKind, WriteLogWriter } from './write-log.ts';

/** A prewrite of more keys is announced as one range. */
const MAX_ANNOUNCED_KEYS = 64;
/** While there are stored locks, their ranges are listed again at this interval. Until then, more reads ask the store. */
const LOCK_REFRESH_MS = 20;
/** The pause before each flush that is to let publishing resume. */
const RESUME_DELAY_MS = 1000;
/** A view carries the indexes of its new tables up to this size, so that sending it takes a millisecond or two. */
const MAX_SENT_INDEX_BYTES = 2 << 20;
const [DATA_BYTE, HISTORY_BYTE] = [DATA_FAMILY.charCodeAt(0), HISTORY_FAMILY.charCodeAt(0)];

export interface ReadPublisherOptions {
  readonly engine: Pick<LevelEngine, 'observe' | 'flush'>;
  readonly timers: Timers;
  readonly logBytes: number;
  /** Returns ranges that cover the store's prewrite locks. */
  readonly lockedRanges: () => readonly KeyRange[];
}

/** The part of the log that has the entries of one memtable. */
interface Segment {
  readonly number: number;
  readonly memtable: Memtable;
  readonly position: number;
  copiedEntries: number;
}

/** What a view needs. */
interface Pin {
  readonly version: Version;
  readonly segment: Pick<Segment, 'number' | 'position'>;
}

interface Subscriber {
  readonly reader: ViewReader;
  readonly pins: Map<number, Pin>;
  isInstalling: boolean;
  /** The last view that it was sent. */
  sent: Pin | undefined;
}

export interface ViewSubscription {
  release(viewNumber: number): void;
  /** Releases all views. The reader's thread must have ended. */
  close(): void;
}

export class ReadPublisher implements EngineObserver, PrewriteAnnouncer {
  readonly memory: LogMemory;
  readonly log: WriteLogWriter;
  readonly #options: ReadPublisherOptions;
  readonly #subscribers = new Set<Subscriber>();
  /** The memtables with entries that the log lacks. */
  readonly #missed = new WeakSet<Memtable>();
  readonly #prewrites = new Map<number, { readonly bounds: readonly Key[]; readonly ts: Ts }>();
  #contents: EngineContents | undefined;
  /** Oldest first. It is empty while publishing is stopped. */
  #segments: Segment[] = [];
  #current: Pin | undefined;
  #epoch = 0;
  #lastNumber = 0;
  #lockBounds: readonly Key[] = [];
  #maskBounds: readonly Key[] = [];
  #lockTimer: TimerHandle | undefined;
  #resumeTimer: TimerHandle | undefined;

  constructor(options: ReadPublisherOptions) {
    this.#options = options;
    this.memory = newLogMemory(options.logBytes);
    this.log = new WriteLogWriter(this.memory);
    this.#refreshLocks();
    options.engine.observe(this);
  }

  /** Whether readers have been offered a view of the present contents. */
  get isPublishing(): boolean {
    return this.#current !== undefined;
  }

  subscribe(reader: ViewReader): ViewSubscription {
    const subscriber: Subscriber = { reader, pins: new Map(), isInstalling: false, sent: undefined };
    this.#subscribers.add(subscriber);
    this.#sendView(subscriber);
    const release = (viewNumber: number): void => {
      subscriber.pins.get(viewNumber)?.version.release();
      subscriber.pins.delete(viewNumber);
      this.#updatePinnedRecords();
    };
    return {
      release,
      close: () => {
        this.#subscribers.delete(subscriber);
        for (const viewNumber of [...subscriber.pins.keys()]) release(viewNumber);
      },
    };
  }

  close(): void {
    this.#options.engine.observe(undefined);
    this.changed(undefined);
    this.#lockTimer?.cancel();
    this.#resumeTimer?.cancel();
  }

  // The engine.

  written(): void {
    const segment = this.#segments.at(-1);
    if (segment === undefined) return;
    const { memtable } = segment;
    for (let entry = segment.copiedEntries; entry < memtable.count; entry++) {
      const chunk = memtable.chunkOf(entry);
      const family = chunk.bytes[chunk.places[ENTRY_OFFSETS * entry]!];
      if ((family === DATA_BYTE || family === HISTORY_BYTE) && !this.log.addEntry(chunk, entry)) {
        this.#stop();
        return;
      }
    }
    segment.copiedEntries = memtable.count;
    this.log.publish();
  }

  changed(contents: EngineContents | undefined): void {
    const isFirst = this.#contents === undefined;
    this.#contents = contents;
    if (contents === undefined) {
      this.#stop();
      return;
    }
    const { memtables, maskedRanges } = contents;
    const active = memtables[0]!;
    if (isFirst) for (const memtable of memtables) if (memtable.count > 0) this.#missed.add(memtable);
    const maskBounds = boundsOf(maskedRanges);
    if (!areEqual(maskBounds, this.#maskBounds)) this.#append(RecordKind.maskedRanges, 0, maskBounds);
    this.#maskBounds = maskBounds;
    this.#segments = this.#segments.filter(({ memtable }) => memtables.includes(memtable));
    if (this.#segments.at(-1)?.memtable !== active && !this.#missed.has(active)) this.#beginSegment(active);
    this.#updateView();
  }

  // Locks.

  announce({ mutations, startTs, minCommitTs }: PrewriteRequest): number {
    const bounds: Key[] = [];
    if (mutations.length > MAX_ANNOUNCED_KEYS) bounds.push(...boundsOf([rangeAround(mutations.map(({ key }) => key))]));
    else for (const { key } of mutations) bounds.push(key, nextKey(key));
    const ts = maxOfTs(startTs, minCommitTs);
    const number = this.#nextNumber();
    this.#prewrites.set(number, { bounds, ts });
    this.#append(RecordKind.prewrite, number, bounds, ts);
    return number;
  }

  end(announcement: number, mayLeaveLocks: boolean): void {
    if (mayLeaveLocks) this.#refreshLocks();
    this.#prewrites.delete(announcement);
    this.#append(RecordKind.prewriteEnd, announcement);
  }

  #refreshLocks(): void {
    const bounds = boundsOf(this.#options.lockedRanges());
    if (!areEqual(bounds, this.#lockBounds)) this.#append(RecordKind.lockedRanges, 0, bounds);
    this.#lockBounds = bounds;
    if (bounds.length === 0) return;
    this.#lockTimer ??= this.#options.timers.after(LOCK_REFRESH_MS, () => {
      this.#lockTimer = undefined;
      this.#refreshLocks();
    });
  }

  // The log.

  /** The numbers fit a word of the log. Only those that are in use at the same time must differ. */
  #nextNumber(): number {
    this.#lastNumber = (this.#lastNumber + 1) | 0;
    return this.#lastNumber;
  }

  #append(kind: RecordKind, number: number, keys?: readonly Key[], ts?: Ts): void {
    if (this.#segments.length === 0) return;
    if (this.log.add(kind, number, keys, ts)) this.log.publish();
    else this.#stop();
  }

  #beginSegment(memtable: Memtable): void {
    const { log } = this;
    const number = this.#nextNumber();
    this.#segments.push({ number, memtable, position: log.position, copiedEntries: 0 });
    this.#updatePinnedRecords();
    const fits =
      log.add(RecordKind.segment, number) &&
      log.add(RecordKind.lockedRanges, 0, this.#lockBounds) &&
      log.add(RecordKind.maskedRanges, 0, this.#maskBounds) &&
      [...this.#prewrites].every(([each, { bounds, ts }]) => log.add(RecordKind.prewrite, each, bounds, ts));
    if (fits) log.publish();
    else this.#stop();
  }

  #stop(): void {
    this.#epoch = this.log.invalidate();
    this.#segments = [];
    for (const memtable of this.#contents?.memtables ?? []) this.#missed.add(memtable);
    this.#updateView();
  }

  #updatePinnedRecords(): void {
    let from = this.#segments[0]?.position ?? this.log.position;
    for (const { pins } of this.#subscribers)
      for (const { segment } of pins.values()) from = Math.min(from, segment.position);
    this.log.pinnedFrom = from;
  }

  // Views.

  #updateView(): void {
    const contents = this.#contents;
    const isComplete = contents?.memtables.every((memtable) => !this.#missed.has(memtable)) === true;
    const segment = isComplete ? this.#segments[0] : undefined;
    const version = segment && contents?.version;
    if (version !== this.#current?.version || segment?.position !== this.#current?.segment.position)
      this.#current = segment &&
        version && { version, segment: { number: segment.number, position: segment.position } };
    this.#updatePinnedRecords();
    for (const subscriber of this.#subscribers) this.#sendView(subscriber);
    if (this.#current === undefined && contents !== undefined) this.#resumeLater();
  }

  #resumeLater(): void {
    this.#resumeTimer ??= this.#options.timers.after(RESUME_DELAY_MS, () => {
      const flushed = this.isPublishing ? undefined : this.#options.engine.flush({ keepsTransient: true });
      void Promise.resolve(flushed)
        .catch(reportIfBug)
        .then(() => {
          this.#resumeTimer = undefined;
          this.#updateView();
        });
    });
  }

  /** A reader gets one view at a time, so one that is stuck pins no more than two. */
  #sendView(subscriber: Subscriber): void {
    const pin = this.#current;
    if (subscriber.isInstalling || subscriber.sent === pin || !this.#subscribers.has(subscriber)) return;
    const view = pin && this.#describe(pin, subscriber.sent);
    if (pin !== undefined && view !== undefined) {
      pin.version.hold();
      subscriber.pins.set(view.number, pin);
    }
    subscriber.sent = pin;
    subscriber.isInstalling = true;
    subscriber.reader.install(view).then(() => {
      subscriber.isInstalling = false;
      this.#sendView(subscriber);
    }, reportIfBug);
  }

  /** All readers get a view at the same time, and would each spend tens of milliseconds on parsing the indexes of a flush. */
  #describe({ version, segment }: Pin, former: Pin | undefined): PublishedView {
    const known = new Set(former?.version.levels.flat());
    let leftBytes = MAX_SENT_INDEX_BYTES;
    const describeTable = (table: SstableReader): PublishedTable => {
      const { name, sizeBytes, smallestKey, largestKey, location } = table;
      const isSent = !known.has(table) && table.index.sizeBytes <= leftBytes;
      if (isSent) leftBytes -= table.index.sizeBytes;
      return { name, sizeBytes, smallestKey, largestKey, location, metadata: isSent ? table.metadata : undefined };
    };
    return {
      number: this.#nextNumber(),
      epoch: this.#epoch,
      firstSegment: segment.number,
      startOffset: this.log.offsetOf(segment.position),
      levels: version.levels.map((level) => level.map(describeTable)),
    };
  }
}

function areEqual(one: readonly Key[], other: readonly Key[]): boolean {
  return one.length === other.length && one.every((key, at) => key === other[at]);
}
