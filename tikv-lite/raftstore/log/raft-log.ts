/**
 * The Raft log (WAL) of a store: the entries and hard states of all its regions, in one sequence of preallocated
 * segment files.
 *
 * `write` makes a group of items durable with one write and one sync (group commit). Only one group is written at a
 * time. After a failed write, the log cannot be used until it is reopened, because its contents on disk are unknown.
 *
 * Disk space is reserved in advance, so an accepted proposal never fails on a full disk. A spare segment is prepared
 * before the current one is full, and `availableBytes` reports how many more bytes can be accepted.
 *
 * An old segment is deleted once all its entries are truncated and a newer checkpoint exists. The truncation points and
 * hard states that it holds are first written again to the current segment (`stateItems`).
 */

import { assert, ByteWriter, type Disk, DiskError, defined, memoized, type RegionId } from '../../../base/index.ts';
import type { CheckpointTracker, RegionCheckpoint } from '../checkpoint.ts';
import { entryLength, itemLength, type LogItem, writeItem } from './log-items.ts';
import { RegionLog } from './region-log.ts';
import type { ReplayedLog, StoredLog } from './replay.ts';
import { createSegment, noteLastIndex, type Segment, type StateSegments } from './segment.ts';
import { RECORD_HEADER_BYTES, recordLength, sealRecord } from './segment-format.ts';

export interface RaftLogOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly segmentBytes: number;
  /** The result of `readRaftLog`, if the caller has already called it. */
  readonly stored?: StoredLog | undefined;
}

/** A record is closed once it has this much; only a single large entry makes a longer one. */
const RECORD_TARGET_BYTES = 1 << 20;
const MAX_RETAINED_BUFFER_BYTES = 4 << 20;
/** Kept free for what raft itself appends: no-ops, conf changes, hard states, links. */
const RESERVE_BYTES = 64 << 10;
/**
 * About as many files as one checkpoint frees under load. Recycling avoids the commit stalls of creating and deleting
 * files.
 */
const MAX_RECYCLED_FILES = 4;
/** The overhead of a segment and a record. */
const SEGMENT_OVERHEAD_BYTES = 1 << 10;

export class RaftLog {
  readonly #options: RaftLogOptions;
  readonly #regions: Map<RegionId, RegionLog>;
  readonly #segments: Segment[];
  readonly #stateSegments: StateSegments;
  readonly #checkpoint: CheckpointTracker;
  /** The size of the newest checkpoint, as an estimate for the next. */
  #checkpointBytes = 0;
  readonly #recycledPaths: string[] = [];
  /** Closed segments whose files remain, oldest first. Skipping one after a disk error would leave a gap in the log. */
  readonly #deadSegments: Segment[] = [];
  #isDropInterrupted = false;
  readonly #writer = new ByteWriter(MAX_RETAINED_BUFFER_BYTES / 4);
  #spareSegment: Segment | undefined;
  #spareSegmentCreation: Promise<void> | undefined;
  #spareSegmentError: DiskError | undefined;
  #failure: DiskError | undefined;
  #groupCommitNumber: number;
  #isWriting = false;
  #writtenBytes = 0;
  /** Where the checkpoint that was written last begins. */
  #checkpointSegment = 0;

  constructor(options: RaftLogOptions, replayed: ReplayedLog) {
    const { disk, directory, segmentBytes } = options;
    // `stored` holds the contents of all segments, and must not be retained.
    this.#options = { disk, directory, segmentBytes };
    this.#regions = replayed.regions;
    this.#segments = replayed.segments;
    this.#spareSegment = replayed.spare;
    this.#stateSegments = replayed.stateSegments;
    this.#checkpoint = replayed.checkpoint;
    this.#groupCommitNumber = replayed.lastGroup + 1;
    this.prepareSpare();
  }

  /** Returns the region's log, creating it if necessary. */
  region(regionId: RegionId): RegionLog {
    return getOrCreateLog(this.#regions, regionId);
  }

  get regionIds(): readonly RegionId[] {
    return [...this.#regions.keys()];
  }

  /** Whether anything is known of a region, without making a log for it. */
  hasRegion(regionId: RegionId): boolean {
    return this.#regions.has(regionId);
  }

  /**
   * Returns whether the region's log has a starting point, which means that its replica is or was initialized. An
   * uninitialized replica has at most votes.
   */
  isInitialized(regionId: RegionId): boolean {
    return this.hasRegion(regionId) && this.region(regionId).truncatedIndex > 0;
  }

  /** The bytes of entries that can be accepted now with guaranteed disk space. */
  get availableBytes(): number {
    if (this.#failure !== undefined) return 0;
    const segment = this.#spareSegment ?? this.#currentSegment();
    return Math.max(0, segment.remainingBytes - RESERVE_BYTES - 2 * this.#checkpointBytes);
  }

  /** The replicas of the store as the newest checkpoint has them; undefined when there never was one. */
  get checkpoint(): ReadonlyMap<RegionId, RegionCheckpoint> | undefined {
    return this.#checkpoint.replicas;
  }

  /** Segments begun since the newest checkpoint. */
  get segmentsSinceCheckpoint(): number {
    return this.#currentSegment().id - (this.#checkpoint.segmentId ?? 0);
  }

  /** Why there is no spare segment, when the disk refused one. */
  get spareFailure(): DiskError | undefined {
    return this.#spareSegmentError;
  }

  /** Bytes in segments that hold records. */
  get usedBytes(): number {
    return this.#segments.reduce((used, { writeOffset }) => used + writeOffset, 0);
  }

  /** Bytes written since the log was opened. */
  get writtenBytes(): number {
    return this.#writtenBytes;
  }

  /** Segments that hold records. */
  get segmentCount(): number {
    return this.#segments.length;
  }

  get currentSegmentId(): number {
    return this.#currentSegment().id;
  }

  /**
   * Replaces the spare segment with a larger one for an oversized entry. No other entry may have space reserved.
   * Returns false if there is no spare or it is large enough.
   */
  enlargeSpare(entryBytes: number): boolean {
    const spare = this.#spareSegment;
    const sizeBytes = entryBytes + 2 * (RESERVE_BYTES + SEGMENT_OVERHEAD_BYTES + this.#checkpointBytes);
    if (spare === undefined || spare.sizeBytes >= sizeBytes) return false;
    this.#spareSegment = undefined;
    this.#spareSegmentCreation = this.#remove(spare).then(() => this.#createSpareSegment(sizeBytes, undefined));
    return true;
  }

  async #remove({ file, path }: Segment): Promise<void> {
    await file.close();
    await this.#options.disk.remove(path);
  }

  /** Whether the spare segment is ready, so that `availableBytes` is at its maximum. */
  get hasSpare(): boolean {
    return this.#spareSegment !== undefined;
  }

  #currentSegment(): Segment {
    return defined(this.#segments.at(-1), 'a raft log has a current segment');
  }

  /**
   * Makes the items durable in order, then applies them to the in-memory logs. After it rejects with DiskError, the log
   * is unusable.
   */
  async write(items: readonly LogItem[]): Promise<void> {
    assert(!this.#isWriting, 'one group of log writes at a time');
    if (this.#failure !== undefined) throw this.#failure;
    this.#isWriting = true;
    try {
      this.#groupCommitNumber++;
      await this.#writeGroup(items);
    } catch (error) {
      this.#failure = error instanceof DiskError ? error : new DiskError('EIO', String(error));
      throw this.#failure;
    } finally {
      this.#isWriting = false;
    }
    this.#trackCheckpointItems(items);
    for (const item of items) applyItem(this.#regions, item);
  }

  #trackCheckpointItems(items: readonly LogItem[]): void {
    let length = 0;
    for (const item of items) {
      if (item.kind === 'checkpoint') length += itemLength(item);
      if (item.kind === 'checkpoint' || item.kind === 'applying') this.#checkpoint.note(item, this.#checkpointSegment);
    }
    if (length > 0) this.#checkpointBytes = length;
  }

  /** Returns the hard states and truncation points that are stored in older segments and must be rewritten. */
  stateItems(): LogItem[] {
    const items: LogItem[] = [];
    const { id } = this.#currentSegment();
    for (const [regionId, at] of this.#stateSegments.hardStates) {
      if (at < id) items.push({ kind: 'hard-state', regionId, hardState: this.region(regionId).hardState });
    }
    for (const [regionId, at] of this.#stateSegments.truncations) {
      const log = this.region(regionId);
      if (at < id) items.push({ kind: 'truncated', regionId, index: log.truncatedIndex, term: log.truncatedTerm });
    }
    return items;
  }

  /** Regions that have entries in segments older than the newest `count`, which are therefore kept. */
  regionsInOldSegments(count: number): ReadonlySet<RegionId> {
    const regions = new Set<RegionId>();
    for (const { id, lastIndexes } of this.#segments) {
      if (id > this.#currentSegment().id - count) break;
      for (const [regionId, lastIndex] of lastIndexes) {
        if ((this.#regions.get(regionId)?.truncatedIndex ?? lastIndex) < lastIndex) regions.add(regionId);
      }
    }
    return regions;
  }

  /** Removes the oldest segments that are no longer needed and returns their number. Rejects with DiskError. */
  async dropDeadSegments(): Promise<number> {
    const { disk, directory, segmentBytes } = this.#options;
    const dead = this.#deadSegments;
    // An earlier call may have failed before its last removal was durable.
    const wasInterrupted = this.#isDropInterrupted;
    this.#isDropInterrupted = true;
    if (wasInterrupted) await disk.syncDirectory(directory);
    const dropped: Segment[] = [];
    while (this.#segments.length > 1 && this.#isSegmentObsolete(this.#segments[0]!)) {
      dropped.push(this.#segments.shift()!);
    }
    dead.push(...dropped);
    await Promise.all(dropped.map(({ file }) => file.close()));
    for (let segment = dead[0]; segment !== undefined; segment = dead[0]) {
      if (this.#recycledPaths.length < MAX_RECYCLED_FILES && segment.sizeBytes === segmentBytes) {
        const path = `${segment.path}.old`;
        await disk.rename(segment.path, path);
        this.#recycledPaths.push(path);
      } else await disk.remove(segment.path);
      dead.shift();
      // If only a later removal survived a power cut, the gap would look like a lost segment.
      await disk.syncDirectory(directory);
    }
    this.#isDropInterrupted = false;
    return dropped.length;
  }

  /** Creates a spare segment in the background. A failure is kept in `spareFailure` until a later call succeeds. */
  prepareSpare(): void {
    if (this.#spareSegment !== undefined || this.#spareSegmentCreation !== undefined || this.#failure !== undefined)
      return;
    this.#spareSegmentCreation = this.#createSpareSegment(this.#options.segmentBytes, this.#recycledPaths.shift());
  }

  /** Never rejects. */
  #createSpareSegment(sizeBytes: number, recycledPath: string | undefined): Promise<void> {
    const { disk, directory } = this.#options;
    return createSegment(disk, directory, this.#currentSegment().id + 1, sizeBytes, recycledPath).then(
      (segment) => {
        this.#spareSegmentCreation = undefined;
        this.#spareSegmentError = undefined;
        this.#spareSegment = segment;
      },
      (error: unknown) => {
        this.#spareSegmentCreation = undefined;
        this.#spareSegmentError = error instanceof DiskError ? error : new DiskError('EIO', String(error));
      },
    );
  }

  /** Resolves once the attempt to prepare a spare segment that is under way, if any, has ended. */
  async settled(): Promise<void> {
    await this.#spareSegmentCreation;
  }

  async close(): Promise<void> {
    await this.#spareSegmentCreation;
    for (const segment of this.#segments) await segment.file.close();
    await this.#spareSegment?.file.close();
  }

  #isSegmentObsolete(segment: Segment): boolean {
    if (segment.id >= (this.#checkpoint.segmentId ?? segment.id + 1)) return false;
    for (const at of this.#stateSegments.hardStates.values()) if (at === segment.id) return false;
    for (const at of this.#stateSegments.truncations.values()) if (at === segment.id) return false;
    for (const [regionId, lastIndex] of segment.lastIndexes) {
      const log = this.#regions.get(regionId);
      if (log !== undefined && log.truncatedIndex < lastIndex) return false;
    }
    return true;
  }

  async #writeGroup(items: readonly LogItem[]): Promise<void> {
    this.#writer.clear(MAX_RETAINED_BUFFER_BYTES);
    const targetBytes = Math.min(RECORD_TARGET_BYTES, this.#options.segmentBytes / 4);
    for (const record of splitIntoRecords(items, targetBytes)) {
      await this.#addRecord(record);
      // The first group after a start skips a number. Were its first record torn and a later one intact, the later one
      // would seem to belong to a later group, and the torn write would be taken for damage.
      if (this.#writtenBytes === 0) await this.#flush();
    }
    await this.#flush();
  }

  /** Appends one record to the write buffer, and rolls over to the spare segment if it does not fit. */
  async #addRecord(items: readonly LogItem[]): Promise<void> {
    const start = this.#encode(items);
    const length = this.#writer.length - start;
    if (this.#currentSegment().writeOffset + this.#writer.length > this.#currentSegment().sizeBytes) {
      this.#writer.truncate(start);
      await this.#flush();
      await this.#rotateSegment(length);
      assert(
        this.#currentSegment().writeOffset + this.#writer.length + length <= this.#currentSegment().sizeBytes,
        'a record fits a segment',
      );
      this.#encode(items);
    }
    for (const item of items) this.#trackItemSegment(item);
  }

  #encode(items: readonly LogItem[]): number {
    const writer = this.#writer;
    const start = writer.skip(RECORD_HEADER_BYTES);
    for (const item of items) writeItem(writer, item);
    const payloadLength = writer.length - start - RECORD_HEADER_BYTES;
    writer.skip(recordLength(payloadLength) - RECORD_HEADER_BYTES - payloadLength);
    sealRecord(writer.writtenView, start, payloadLength, this.#groupCommitNumber, this.#currentSegment().seed);
    return start;
  }

  async #flush(): Promise<void> {
    const bytes = this.#writer.writtenView;
    if (bytes.length === 0) return;
    const segment = this.#currentSegment();
    await segment.file.writeDurably(segment.writeOffset, [bytes]);
    segment.writeOffset += bytes.length;
    this.#writtenBytes += bytes.length;
    this.#writer.clear(MAX_RETAINED_BUFFER_BYTES);
  }

  /** A follower learns the size of a large entry only when it arrives, so its spare segment may be too small. */
  async #rotateSegment(recordBytes: number): Promise<void> {
    const full = this.#currentSegment();
    if (this.#spareSegment === undefined) {
      this.prepareSpare();
      await this.#spareSegmentCreation;
    }
    const fits = recordBytes + SEGMENT_OVERHEAD_BYTES <= (this.#spareSegment?.remainingBytes ?? 0);
    if (!fits && this.enlargeSpare(recordBytes)) await this.#spareSegmentCreation;
    const next = this.#spareSegment;
    if (next === undefined)
      throw this.#spareSegmentError ?? new DiskError('ENOSPC', 'not enough disk space for another raft log segment');
    this.#spareSegment = undefined;
    this.#segments.push(next);
    this.#encode([{ kind: 'link', previousSegmentId: full.id, previousEnd: full.writeOffset }]);
    this.prepareSpare();
  }

  #trackItemSegment(item: LogItem): void {
    const segment = this.#currentSegment();
    noteLastIndex(segment.lastIndexes, item);
    this.#stateSegments.note(item, segment.id);
    if (item.kind === 'checkpoint' && item.isFirst) this.#checkpointSegment = segment.id;
  }
}

export function getOrCreateLog(regions: Map<RegionId, RegionLog>, regionId: RegionId): RegionLog {
  return memoized(regions, regionId, () => new RegionLog());
}

/** Applies an item to the in-memory logs. */
export function applyItem(regions: Map<RegionId, RegionLog>, item: LogItem): void {
  if (item.kind === 'link' || item.kind === 'checkpoint') return;
  if (item.kind === 'purge') {
    regions.delete(item.regionId);
    return;
  }
  const regionId = item.kind === 'applying' ? item.replica.region.regionId : item.regionId;
  const log = getOrCreateLog(regions, regionId);
  if (item.kind === 'applying') log.reset(item.replica.index, item.replica.term);
  else if (item.kind === 'entries') log.append(item.entries);
  else if (item.kind === 'hard-state') log.hardState = item.hardState;
  else log.truncate(item.index, item.term);
}

/** Distributes items over records of bounded size; runs of entries are cut where needed. */
function splitIntoRecords(items: readonly LogItem[], targetBytes: number): LogItem[][] {
  const records: LogItem[][] = [];
  let record: LogItem[] = [];
  let length = 0;
  const close = (): void => {
    if (record.length > 0) records.push(record);
    record = [];
    length = 0;
  };
  for (const item of items) {
    const whole = itemLength(item);
    if (item.kind !== 'entries' && length + whole > targetBytes) close();
    if (item.kind !== 'entries' || length + whole <= targetBytes) {
      record.push(item);
      length += whole;
      continue;
    }
    close();
    let from = 0;
    for (const [i, entry] of item.entries.entries()) {
      if (i > from && length + entryLength(entry) > targetBytes) {
        record.push({ ...item, entries: item.entries.slice(from, i) });
        close();
        from = i;
      }
      length += entryLength(entry);
    }
    record.push({ ...item, entries: item.entries.slice(from) });
  }
  close();
  return records;
}
