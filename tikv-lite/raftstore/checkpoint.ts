/**
 * Store checkpoints, the points from which crash recovery starts. A checkpoint records two things for every replica,
 * all at the same instant: its region, and the last Raft entry whose effects are durable in the storage engine. It is
 * written to the Raft log after the engine is flushed, and becomes valid only when its last part is written.
 *
 * At startup, every replica begins at the newest checkpoint and replays its committed entries in order. Entries are
 * blind writes, so applying them again is harmless. A region that was split off after the checkpoint is created again
 * when its parent's log replays the split. The entries after the newest checkpoint, and the log of every replica listed
 * in it, must therefore be kept until a newer checkpoint covers them.
 */

import { type ByteReader, type ByteWriter, defined, type PeerId, type RegionId } from '../../base/index.ts';
import type { Region } from '../../pd/index.ts';
import type { LogItem } from './log/log-items.ts';
import type { MergeState } from './merging.ts';
import type { RegionState } from './region.ts';
import { readRegion, writeRegion } from './region-codec.ts';

/** One replica in a checkpoint. */
export interface RegionCheckpoint {
  readonly state: RegionState;
  /** The region as of `index`, or for a tombstone, as of its removal. */
  readonly region: Region;
  /** The replica on this store. */
  readonly peerId: PeerId;
  /** The last entry whose effect is durable in the engine, or for a tombstone, the last one applied. */
  readonly index: number;
  readonly term: number;
  /** In state 'merging'. */
  readonly merge?: MergeState | undefined;
  /** For a merged replica's tombstone: the target region right after the merge. */
  readonly mergedInto?: Region | undefined;
  /** The version of the region in the last snapshot that was applied; absent when there was none. */
  readonly installedVersion?: number | undefined;
}

const STATES: readonly RegionState[] = ['normal', 'applying', 'tombstone', 'merging'];
/** Added to the state's number for each optional part that follows. */
const HAS_MERGED_INTO = 1 << 4;
const HAS_INSTALLED_VERSION = 1 << 5;
const STATE_MASK = HAS_MERGED_INTO - 1;
/** The maximum size of one log item, unless a single replica is larger. */
const CHECKPOINT_PART_BYTES = 16 << 10;

export function writeCheckpoint(writer: ByteWriter, replica: RegionCheckpoint): void {
  const { state, region, peerId, index, term, merge, mergedInto, installedVersion = 0 } = replica;
  const parts = (mergedInto === undefined ? 0 : HAS_MERGED_INTO) | (installedVersion > 0 ? HAS_INSTALLED_VERSION : 0);
  writer.u8(STATES.indexOf(state) | parts);
  writeRegion(writer, region);
  writer.uvarint(peerId);
  writer.uvarint(index);
  writer.uvarint(term);
  if (state === 'merging') writeMergeState(writer, defined(merge, 'a region that is merging knows its target'));
  if (mergedInto !== undefined) writeRegion(writer, mergedInto);
  if (installedVersion > 0) writer.uvarint(installedVersion);
}

function writeMergeState(writer: ByteWriter, { target, minIndex, commit, commitTerm }: MergeState): void {
  writeRegion(writer, target);
  writer.uvarint(minIndex);
  writer.uvarint(commit);
  writer.uvarint(commitTerm);
}

function readMergeState(reader: ByteReader): MergeState {
  const target = readRegion(reader);
  return {
    target,
    minIndex: reader.uvarintNumber(),
    commit: reader.uvarintNumber(),
    commitTerm: reader.uvarintNumber(),
  };
}

export function readCheckpoint(reader: ByteReader): RegionCheckpoint {
  const header = reader.u8();
  const state = defined(STATES[header & STATE_MASK], 'a checkpoint has a known state');
  const region = readRegion(reader);
  const peerId = reader.uvarintNumber() as PeerId;
  const replica = { state, region, peerId, index: reader.uvarintNumber(), term: reader.uvarintNumber() };
  return {
    ...replica,
    ...(state === 'merging' && { merge: readMergeState(reader) }),
    ...((header & HAS_MERGED_INTO) !== 0 && { mergedInto: readRegion(reader) }),
    ...((header & HAS_INSTALLED_VERSION) !== 0 && { installedVersion: reader.uvarintNumber() }),
  };
}

/** Roughly what a replica takes in a log item. */
export function checkpointLength({ region, merge, mergedInto }: RegionCheckpoint): number {
  const other = merge?.target ?? mergedInto;
  return regionLength(region) + (other === undefined ? 0 : regionLength(other));
}

function regionLength({ range, peers }: Region): number {
  return 64 + range.start.length + (range.end?.length ?? 0) + 24 * peers.length;
}

/** Encodes a checkpoint as log items, which must be written in one group and in this order. */
export function checkpointItems(replicas: readonly RegionCheckpoint[]): LogItem[] {
  const parts: RegionCheckpoint[][] = [[]];
  let length = 0;
  for (const replica of replicas) {
    length += checkpointLength(replica);
    if (length > CHECKPOINT_PART_BYTES) {
      parts.push([]);
      length = checkpointLength(replica);
    }
    parts.at(-1)?.push(replica);
  }
  return parts.map((part, i) => ({
    kind: 'checkpoint',
    replicas: part,
    isFirst: i === 0,
    isLast: i === parts.length - 1,
  }));
}

/** The newest complete checkpoint in the log, and the parts of the one that is being read or written. */
export class CheckpointTracker {
  #replicas: Map<RegionId, RegionCheckpoint> | undefined;
  #parts: RegionCheckpoint[] | undefined;
  #partsSegmentId = 0;
  #segmentId: number | undefined;

  /** Absent in the log of a new store, and in one written before there were checkpoints. */
  get replicas(): ReadonlyMap<RegionId, RegionCheckpoint> | undefined {
    return this.#replicas;
  }

  /** The segment that holds its first part. It does not depend on older segments. */
  get segmentId(): number | undefined {
    return this.#segmentId;
  }

  /**
   * Processes an item, in log order. A checkpoint has no effect if a crash cut off its end or its first segment is
   * gone.
   */
  note(item: LogItem, segmentId: number): void {
    if (item.kind === 'applying') {
      for (const replica of [item.replica, ...item.replaced]) this.#replicas?.set(replica.region.regionId, replica);
    }
    if (item.kind !== 'checkpoint') return;
    if (item.isFirst) {
      this.#parts = [];
      this.#partsSegmentId = segmentId;
    }
    if (this.#parts === undefined) return;
    for (const replica of item.replicas) this.#parts.push(replica);
    if (!item.isLast) return;
    this.#replicas = new Map(this.#parts.map((replica) => [replica.region.regionId, replica]));
    this.#parts = undefined;
    this.#segmentId = this.#partsSegmentId;
  }
}
