/** One open segment file of the Raft log, with its write position and the last entry index of each region in it. */

import type { Disk, DiskFile, RegionId } from '../../../base/index.ts';
import type { LogItem } from './log-items.ts';
import { encodeFileHeader, FILE_HEADER_BYTES, segmentChecksumSeed, segmentFileName } from './segment-format.ts';

export class Segment {
  readonly id: number;
  readonly path: string;
  readonly file: DiskFile;
  readonly sizeBytes: number;
  readonly seed: number;
  /** Where the next record goes. */
  writeOffset = FILE_HEADER_BYTES;
  /** The last entry of each region that a record in here has or had. */
  readonly lastIndexes: Map<RegionId, number>;

  constructor(id: number, path: string, file: DiskFile, sizeBytes: number, lastIndexes = new Map<RegionId, number>()) {
    this.lastIndexes = lastIndexes;
    this.id = id;
    this.path = path;
    this.file = file;
    this.sizeBytes = sizeBytes;
    this.seed = segmentChecksumSeed(id);
  }

  get remainingBytes(): number {
    return this.sizeBytes - this.writeOffset;
  }
}

/** The ids of the segments with the newest hard state and the newest truncation point of each region. */
export class StateSegments {
  readonly hardStates = new Map<RegionId, number>();
  readonly truncations = new Map<RegionId, number>();

  note(item: LogItem, segmentId: number): void {
    if (item.kind === 'hard-state') this.hardStates.set(item.regionId, segmentId);
    else if (item.kind === 'truncated') this.truncations.set(item.regionId, segmentId);
    else if (item.kind === 'applying') this.truncations.set(item.replica.region.regionId, segmentId);
    else if (item.kind === 'purge') {
      this.hardStates.delete(item.regionId);
      this.truncations.delete(item.regionId);
    }
  }
}

export function noteLastIndex(lastIndexes: Map<RegionId, number>, item: LogItem): void {
  if (item.kind !== 'entries') return;
  const last = item.entries.at(-1)?.index ?? 0;
  if (last > (lastIndexes.get(item.regionId) ?? 0)) lastIndexes.set(item.regionId, last);
}

/** Makes an empty segment, from an old one's file where `recycledPath` names it. Rejects with DiskError. */
export async function createSegment(
  disk: Disk,
  directory: string,
  id: number,
  sizeBytes: number,
  recycledPath: string | undefined,
): Promise<Segment> {
  const path = `${directory}/${segmentFileName(id)}`;
  if (recycledPath !== undefined) await disk.rename(recycledPath, path);
  const file = await disk.open(path, { create: true });
  try {
    await file.allocate(sizeBytes);
    await file.writeDurably(0, [encodeFileHeader(id)]);
    await disk.syncDirectory(directory);
    return new Segment(id, path, file, await file.size());
  } catch (error) {
    await file.close();
    await disk.remove(path);
    throw error;
  }
}
