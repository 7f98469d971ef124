/**
 * Raft log recovery: reads all segments from the oldest on, truncates a torn tail, and rejects corruption anywhere
 * else. Reading changes nothing. The leftovers of a crash are removed only when the log is opened for writing.
 */

import type { Disk, RegionId } from '../../../base/index.ts';
import { listFileNames } from '../../leveldb/recovery/stored-files.ts';
import { CheckpointTracker } from '../checkpoint.ts';
import { damagedStore, StoreError } from '../store-error.ts';
import { type LogItem, readItems } from './log-items.ts';
import { applyItem, getOrCreateLog, RaftLog, type RaftLogOptions } from './raft-log.ts';
import type { RegionLog } from './region-log.ts';
import { createSegment, noteLastIndex, Segment, StateSegments } from './segment.ts';
import {
  decodeFileHeader,
  FILE_HEADER_BYTES,
  LOG_FORMAT_VERSION,
  RECORD_HEADER_BYTES,
  readRecordHeader,
  recordLength,
  segmentChecksumSeed,
  segmentFileName,
  segmentIdOf,
} from './segment-format.ts';
import { type SegmentScan, scanSegment } from './segment-reader.ts';

export interface ReplayedLog {
  readonly regions: Map<RegionId, RegionLog>;
  /** Oldest first; the last one is written on. */
  readonly segments: Segment[];
  readonly spare: Segment | undefined;
  readonly stateSegments: StateSegments;
  readonly checkpoint: CheckpointTracker;
  readonly lastGroup: number;
}

/** The log as it is on disk. It can be opened once. */
export interface StoredLog extends Omit<ReplayedLog, 'segments' | 'spare'> {
  /** The segments up to the last one with records, or else the first one. */
  readonly used: readonly LoadedSegment[];
  readonly spare: LoadedSegment | undefined;
  /** The paths of recycled files, of unfinished segments and of surplus spare ones. */
  readonly leftovers: readonly string[];
  /** For error messages: the segment before the oldest one, and the newest one with records. */
  readonly paths: { readonly oldest: string; readonly newest: string };
}

interface LoadedSegment {
  readonly id: number;
  readonly path: string;
  readonly sizeBytes: number;
  readonly scan: SegmentScan;
  readonly lastIndexes: Map<RegionId, number>;
  /** The bytes at which the next record would begin. */
  readonly endBytes: Buffer;
}

const READ_CHUNK_BYTES = 256 << 10;
const ZEROS = Buffer.alloc(READ_CHUNK_BYTES);

/**
 * Opens or creates the log. Rejects with StoreError 'corrupt', 'format-too-new' or 'locked', or with DiskError.
 */
export async function openRaftLog(options: RaftLogOptions): Promise<RaftLog> {
  const { disk, directory, segmentBytes } = options;
  const stored = options.stored ?? (await readRaftLog(options));
  await disk.makeDirectory(directory);
  const segments: Segment[] = [];
  try {
    for (const loaded of stored.spare === undefined ? stored.used : [...stored.used, stored.spare]) {
      const { id, path, sizeBytes, scan, lastIndexes } = loaded;
      const segment = new Segment(id, path, await disk.open(path, { create: false }), sizeBytes, lastIndexes);
      segment.writeOffset = scan.end.offset;
      segments.push(segment);
      if (options.stored !== undefined) await requireUnchanged(segment, loaded);
    }
    for (const path of stored.leftovers) await disk.remove(path);
    const spare = stored.spare && segments.pop();
    if (segments.length === 0) segments.push(await createSegment(disk, directory, 1, segmentBytes, undefined));
    return new RaftLog(options, { ...stored, segments, spare });
  } catch (error) {
    for (const segment of segments) await segment.file.close();
    throw error;
  }
}

/** A store reads its log before it has LevelDB's lock, so a process in another container may have written to it since. */
async function requireUnchanged({ file, path, writeOffset }: Segment, { endBytes }: LoadedSegment): Promise<void> {
  if (!endBytes.equals(await file.read(writeOffset, endBytes.length)))
    throw new StoreError('locked', `another process wrote to ${path} while this one was starting; start it again`);
}

/** Reads and verifies the log. Rejects with StoreError 'corrupt' or 'format-too-new', or with DiskError. */
export async function readRaftLog(options: RaftLogOptions): Promise<StoredLog> {
  const { disk, directory } = options;
  const names = await listFileNames(disk, directory);
  const pathOf = (id: number): string => `${directory}/${segmentFileName(id)}`;
  const leftovers = names.filter((name) => name.endsWith('.old')).map((name) => `${directory}/${name}`);
  const ids = names.map(segmentIdOf).filter((id) => id !== undefined);
  ids.sort((a, b) => a - b);
  const loaded: LoadedSegment[] = [];
  for (const id of ids) {
    const previous = loaded.at(-1);
    if (previous !== undefined && previous.id !== id - 1) throw damagedStore(`${pathOf(id - 1)} is missing`);
    const segment = await loadSegment(options, id, previous);
    if (segment !== undefined) loaded.push(segment);
    // A crash may have interrupted the creation of the last segment.
    else if (id === ids.at(-1)) leftovers.push(pathOf(id));
    else throw damagedStore(`${pathOf(id)} has a damaged file header`);
  }
  // Several empty segments follow the last used one if the log had rolled over and nothing became durable there.
  const usedCount = Math.max(1, loaded.findLastIndex(({ scan }) => scan.records.length > 0) + 1);
  const used = loaded.slice(0, usedCount);
  const [spare, ...surplus] = loaded.slice(usedCount);
  leftovers.push(...surplus.map(({ path }) => path).reverse());
  const paths = { oldest: pathOf(Math.max(1, (ids[0] ?? 1) - 1)), newest: pathOf(used.at(-1)?.id ?? 1) };
  return { ...replay(used, paths.oldest), used, spare, leftovers, paths };
}

/** Returns undefined for a file that has neither a valid header nor records. */
async function loadSegment(
  { disk, directory, segmentBytes }: RaftLogOptions,
  id: number,
  previous: LoadedSegment | undefined,
): Promise<LoadedSegment | undefined> {
  const path = `${directory}/${segmentFileName(id)}`;
  const seed = segmentChecksumSeed(id);
  const { bytes, sizeBytes } = await readSegment(disk, path, seed);
  const header = decodeFileHeader(bytes);
  if (header.kind === 'valid' && header.formatVersion > LOG_FORMAT_VERSION) {
    throw new StoreError(
      'format-too-new',
      `${path} has log format ${header.formatVersion}; this build reads ${LOG_FORMAT_VERSION}`,
    );
  }
  const scan = scanSegment(bytes, FILE_HEADER_BYTES, seed, previous?.scan.lastGroup ?? 0);
  const { end } = scan;
  if (header.kind === 'damaged' || header.segmentId !== id) {
    if (scan.records.length === 0 && end.kind !== 'damaged') return undefined;
    throw damagedStore(`${path} has a damaged file header`);
  }
  if (end.kind === 'damaged')
    throw damagedStore(`${path} is damaged at offset ${end.offset}: intact records follow at ${end.nextValidOffset}`);
  // A segment has its full size before its header is written, and no record is written past its end.
  const next = readRecordHeader(bytes, end.offset, seed);
  const isCut =
    next === undefined
      ? sizeBytes < segmentBytes && end.offset + RECORD_HEADER_BYTES > sizeBytes
      : end.offset + recordLength(next.payloadLength) > sizeBytes;
  if (isCut) throw damagedStore(`${path} has lost its end: the file was cut to ${sizeBytes} bytes`);
  verifySegmentContinuity(previous, scan);
  const endBytes = Buffer.alloc(Math.max(0, Math.min(RECORD_HEADER_BYTES, sizeBytes - end.offset)));
  bytes.subarray(end.offset).copy(endBytes);
  return { id, path, sizeBytes, scan, lastIndexes: new Map(), endBytes };
}

/** Reads a segment without the unused space at its end. */
async function readSegment(
  disk: Disk,
  path: string,
  seed: number,
): Promise<{ readonly bytes: Buffer; readonly sizeBytes: number }> {
  const file = await disk.open(path, { create: false, isReadOnly: true });
  try {
    const sizeBytes = await file.size();
    const chunks: Uint8Array[] = [];
    let usedChunks = 0;
    for (let offset = 0; offset < sizeBytes; offset += READ_CHUNK_BYTES) {
      const chunk = await file.read(offset, Math.min(READ_CHUNK_BYTES, sizeBytes - offset));
      const isUnused = Buffer.compare(chunk, ZEROS.subarray(0, chunk.byteLength)) === 0;
      chunks.push(isUnused ? ZEROS.subarray(0, chunk.byteLength) : chunk);
      if (!isUnused) usedChunks = chunks.length;
    }
    const bytes = Buffer.concat(chunks.slice(0, usedChunks));
    // The last record may itself end in zeros.
    const neededBytes = Math.min(sizeBytes, endOfRecords(bytes, seed));
    return { bytes: neededBytes > bytes.length ? Buffer.concat([bytes], neededBytes) : bytes, sizeBytes };
  } finally {
    await file.close();
  }
}

/** Returns the offset at which the records end according to their headers. */
function endOfRecords(bytes: Buffer, seed: number): number {
  for (let offset = FILE_HEADER_BYTES; ;) {
    const header = readRecordHeader(bytes, offset, seed);
    if (header === undefined) return offset;
    offset += recordLength(header.payloadLength);
  }
}

/** Checks that a segment's link matches the actual end of the previous segment. */
function verifySegmentContinuity(previous: LoadedSegment | undefined, scan: SegmentScan): void {
  const first = scan.records[0];
  if (previous === undefined || first === undefined) return;
  const [item] = readItems(first.payload);
  const { offset } = previous.scan.end;
  if (item?.kind !== 'link' || item.previousSegmentId !== previous.id || item.previousEnd !== offset)
    throw damagedStore(`${previous.path} ends at offset ${offset}, but the next log segment says that it was longer`);
}

function replay(loaded: readonly LoadedSegment[], oldestPath: string): Omit<ReplayedLog, 'segments' | 'spare'> {
  const regions = new Map<RegionId, RegionLog>();
  const stateSegments = new StateSegments();
  const checkpoint = new CheckpointTracker();
  const unfounded = new Map<RegionId, number>();
  for (const { id, scan, lastIndexes } of loaded) {
    for (const { payload } of scan.records) {
      for (const item of readItems(payload)) {
        noteLastIndex(lastIndexes, item);
        checkpoint.note(item, id);
        stateSegments.note(item, id);
        replayItem(regions, unfounded, item);
      }
    }
  }
  // A hole that no truncation point explains is damage.
  for (const [regionId, index] of unfounded)
    throw damagedStore(`${oldestPath} is missing: the raft log lacks the entries of region ${regionId} up to ${index}`);
  return { regions, stateSegments, checkpoint, lastGroup: loaded.at(-1)?.scan.lastGroup ?? 0 };
}

/**
 * The oldest segments may start in the middle of a region's log, and a rewritten truncation point may precede entries
 * whose predecessors were in a dropped segment. The log then starts provisionally at the first such entry, and
 * `unfounded` records that a later truncation point must cover the gap. If a new leader overwrote entries from an even
 * earlier index, the log restarts at the replacement.
 */
function replayItem(regions: Map<RegionId, RegionLog>, unfounded: Map<RegionId, number>, item: LogItem): void {
  if (item.kind === 'entries') {
    const log = getOrCreateLog(regions, item.regionId);
    const first = item.entries[0];
    const start = unfounded.get(item.regionId) ?? 0;
    if (first !== undefined && (first.index > log.lastIndex + 1 || first.index <= start)) {
      log.reset(first.index - 1, 0);
      unfounded.set(item.regionId, first.index - 1);
    }
  }
  const founds = item.kind === 'truncated' && item.index >= (unfounded.get(item.regionId) ?? Number.POSITIVE_INFINITY);
  if (founds || item.kind === 'purge') unfounded.delete(item.regionId);
  if (item.kind === 'applying') unfounded.delete(item.replica.region.regionId);
  applyItem(regions, item);
}
