/**
 * The items in the records of the Raft log, and their encoding. Replaying all items from the oldest segment rebuilds
 * every region's log and hard state, and the newest checkpoint.
 */

import { assertNever, ByteReader, type ByteWriter, defined, type RegionId } from '../../../base/index.ts';
import type { Entry, EntryType, HardState } from '../../../raft/index.ts';
import { checkpointLength, type RegionCheckpoint, readCheckpoint, writeCheckpoint } from '../checkpoint.ts';
import { readList, writeList } from '../region-codec.ts';

export type LogItem =
  /** Consecutive entries, which replace the region's log from their first index on. */
  | { readonly kind: 'entries'; readonly regionId: RegionId; readonly entries: readonly Entry[] }
  | { readonly kind: 'hard-state'; readonly regionId: RegionId; readonly hardState: HardState }
  /** Entries up to `index` are gone: a checkpoint covers them. */
  | { readonly kind: 'truncated'; readonly regionId: RegionId; readonly index: number; readonly term: number }
  /** The region's replica left the store. */
  | { readonly kind: 'purge'; readonly regionId: RegionId }
  /** A part of a checkpoint; the last part puts all of them in force. */
  | {
      readonly kind: 'checkpoint';
      readonly replicas: readonly RegionCheckpoint[];
      readonly isFirst: boolean;
      readonly isLast: boolean;
    }
  /**
   * A snapshot replaces the replica's log, and its contents are being copied from the staging file into the engine.
   * `replaced` are the tombstones of the replicas whose regions were merged into it.
   */
  | { readonly kind: 'applying'; readonly replica: RegionCheckpoint; readonly replaced: readonly RegionCheckpoint[] }
  /**
   * The first item of every segment but the oldest. It records where the previous segment ends, so that truncation
   * there is detected.
   */
  | { readonly kind: 'link'; readonly previousSegmentId: number; readonly previousEnd: number };

/** eraftpb's numbers. */
const entryTypes: readonly EntryType[] = ['EntryNormal', 'EntryConfChange', 'EntryConfChangeV2'];
const LOG_ITEM_CODES = {
  entries: 1,
  'hard-state': 2,
  truncated: 3,
  purge: 4,
  link: 5,
  checkpoint: 6,
  applying: 7,
  replacing: 8,
} as const;
const FIRST_PART_FLAG = 1;
const LAST_PART_FLAG = 2;

/** Roughly what an item takes in a record. */
export function itemLength(item: LogItem): number {
  if (item.kind !== 'entries' && item.kind !== 'checkpoint' && item.kind !== 'applying') return 48;
  let length = 24;
  if (item.kind === 'entries') {
    for (const entry of item.entries) length += entryLength(entry);
  } else {
    const replicas = item.kind === 'applying' ? [item.replica, ...item.replaced] : item.replicas;
    for (const replica of replicas) length += checkpointLength(replica);
  }
  return length;
}

export function entryLength(entry: Entry): number {
  return maxLogBytesForEntry(entry.data.length);
}

/** Returns an upper bound on the log space for an entry with this much data, alone in a record. */
export function maxLogBytesForEntry(dataBytes: number): number {
  return dataBytes + 96;
}

export function writeItem(writer: ByteWriter, item: LogItem): void {
  writer.u8(
    item.kind === 'applying' && item.replaced.length > 0 ? LOG_ITEM_CODES.replacing : LOG_ITEM_CODES[item.kind],
  );
  switch (item.kind) {
    case 'entries':
      writeEntries(writer, item.regionId, item.entries);
      return;
    case 'hard-state':
      writer.uvarint(item.regionId);
      writer.uvarint(item.hardState.term);
      writer.uvarint(item.hardState.vote);
      writer.uvarint(item.hardState.commit);
      return;
    case 'truncated':
      writer.uvarint(item.regionId);
      writer.uvarint(item.index);
      writer.uvarint(item.term);
      return;
    case 'purge':
      writer.uvarint(item.regionId);
      return;
    case 'link':
      writer.uvarint(item.previousSegmentId);
      writer.uvarint(item.previousEnd);
      return;
    case 'checkpoint':
      writer.u8((item.isFirst ? FIRST_PART_FLAG : 0) | (item.isLast ? LAST_PART_FLAG : 0));
      writeList(writer, item.replicas, writeCheckpoint);
      return;
    case 'applying':
      writeCheckpoint(writer, item.replica);
      if (item.replaced.length > 0) writeList(writer, item.replaced, writeCheckpoint);
      return;
    default:
      assertNever(item);
  }
}

function writeEntries(writer: ByteWriter, regionId: RegionId, entries: readonly Entry[]): void {
  writer.uvarint(regionId);
  writer.uvarint(entries.length);
  writer.uvarint(entries[0]?.index ?? 0);
  for (const entry of entries) {
    writer.uvarint(entry.term);
    writer.u8(entryTypes.indexOf(entry.type));
    writer.sizedBytes(entry.data);
  }
}

export function* readItems(payload: Buffer): Generator<LogItem> {
  const reader = new ByteReader(payload);
  while (!reader.atEnd) yield readItem(reader);
}

function readItem(reader: ByteReader): LogItem {
  const code = reader.u8();
  if (code === LOG_ITEM_CODES.link)
    return { kind: 'link', previousSegmentId: reader.uvarintNumber(), previousEnd: reader.uvarintNumber() };
  if (code === LOG_ITEM_CODES.checkpoint) return readCheckpointPart(reader);
  if (code === LOG_ITEM_CODES.applying) return { kind: 'applying', replica: readCheckpoint(reader), replaced: [] };
  if (code === LOG_ITEM_CODES.replacing)
    return { kind: 'applying', replica: readCheckpoint(reader), replaced: readList(reader, readCheckpoint) };
  const regionId = reader.uvarintNumber() as RegionId;
  switch (code) {
    case LOG_ITEM_CODES.entries:
      return { kind: 'entries', regionId, entries: readEntries(reader) };
    case LOG_ITEM_CODES['hard-state']: {
      const hardState = { term: reader.uvarintNumber(), vote: reader.uvarintNumber(), commit: reader.uvarintNumber() };
      return { kind: 'hard-state', regionId, hardState };
    }
    case LOG_ITEM_CODES.truncated:
      return { kind: 'truncated', regionId, index: reader.uvarintNumber(), term: reader.uvarintNumber() };
    case LOG_ITEM_CODES.purge:
      return { kind: 'purge', regionId };
    default:
      throw new Error(`raft log item of unknown kind ${code}`);
  }
}

function readCheckpointPart(reader: ByteReader): LogItem {
  const flags = reader.u8();
  return {
    kind: 'checkpoint',
    replicas: readList(reader, readCheckpoint),
    isFirst: (flags & FIRST_PART_FLAG) !== 0,
    isLast: (flags & LAST_PART_FLAG) !== 0,
  };
}

function readEntries(reader: ByteReader): Entry[] {
  const count = reader.uvarintNumber();
  const firstIndex = reader.uvarintNumber();
  return Array.from({ length: count }, (_, i): Entry => {
    const term = reader.uvarintNumber();
    const type = defined(entryTypes[reader.u8()], 'raft log entry of unknown type');
    return { type, term, index: firstIndex + i, data: Buffer.from(reader.sizedBytes()) };
  });
}
