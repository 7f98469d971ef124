/**
 * The encoding of admin commands, the Raft entries that change a region itself, such as splits and merges. An entry
 * consists of the common header (see `command-codec.ts`), the conf_ver for which the command was proposed, and the
 * command body. A membership change is carried in the context field of a Raft conf change entry. All other admin
 * commands are normal entries.
 */

import {
  assertNever,
  type ByteReader,
  ByteWriter,
  defined,
  type Key,
  type PeerId,
  type RegionId,
} from '../../base/index.ts';
import type { PeerChange, PeerChangeKind, PeerDescriptor, Region } from '../../pd/index.ts';
import type { Entry, EntryType } from '../../raft/index.ts';
import { readList, readPeer, readRegion, writeList, writePeer, writeRegion } from './region-codec.ts';
import type { RegionSplit } from './region-kv.ts';

interface AdminHeader {
  readonly epochVersion: number;
  readonly confVer: number;
}

export interface SplitCommand extends AdminHeader {
  readonly kind: 'split';
  readonly splits: readonly RegionSplit[];
}

export interface ChangePeersCommand extends AdminHeader {
  readonly kind: 'change-peers';
  readonly changes: readonly PeerChange[];
}

export interface PrepareMergeCommand extends AdminHeader {
  readonly kind: 'prepare-merge';
  /** Every member has the log up to here. */
  readonly minIndex: number;
  readonly target: Region;
}

/** An entry of the target's log. */
export interface CommitMergeCommand extends AdminHeader {
  readonly kind: 'commit-merge';
  /** The source region after PrepareMerge. */
  readonly source: Region;
  /** The index of PrepareMerge in the source's log. */
  readonly commit: number;
  readonly commitTerm: number;
  /** The source's entries that a member may not have, up to `commit`. */
  readonly entries: readonly Entry[];
}

export interface RollbackMergeCommand extends AdminHeader {
  readonly kind: 'rollback-merge';
  /** The log index of the PrepareMerge that is rolled back. */
  readonly commit: number;
}

/** Makes every replica hash the region as of this entry; see `consistency/`. */
export interface ComputeHashCommand extends AdminHeader {
  readonly kind: 'compute-hash';
  readonly checkId: number;
  /** The replica that collects the hashes. */
  readonly proposer: PeerDescriptor;
}

export interface MarkDivergedCommand extends AdminHeader {
  readonly kind: 'mark-diverged';
  readonly peerIds: readonly PeerId[];
}

export type AdminCommand =
  | SplitCommand
  | ChangePeersCommand
  | PrepareMergeCommand
  | CommitMergeCommand
  | RollbackMergeCommand
  | ComputeHashCommand
  | MarkDivergedCommand;

/** Kinds of entries; 1 and 2 are writes. */
const ADMIN_COMMAND_CODES: Readonly<Record<AdminCommand['kind'], number>> = {
  split: 3,
  'change-peers': 4,
  'prepare-merge': 5,
  'commit-merge': 6,
  'rollback-merge': 7,
  'compute-hash': 8,
  'mark-diverged': 9,
};
export const PREPARE_MERGE_CODE = ADMIN_COMMAND_CODES['prepare-merge'];
export const COMMIT_MERGE_CODE = ADMIN_COMMAND_CODES['commit-merge'];
const changeKinds: readonly PeerChangeKind[] = ['add-voter', 'add-learner', 'remove'];
const entryTypes: readonly EntryType[] = ['EntryNormal', 'EntryConfChange', 'EntryConfChangeV2'];

export function encodeAdminCommand(formatVersion: number, command: AdminCommand): Uint8Array {
  const writer = new ByteWriter(128);
  writer.u8(formatVersion);
  writer.u8(ADMIN_COMMAND_CODES[command.kind]);
  writer.uvarint(command.epochVersion);
  writer.uvarint(command.confVer);
  writeBody(writer, command);
  return Uint8Array.prototype.slice.call(writer.writtenView);
}

function writeBody(writer: ByteWriter, command: AdminCommand): void {
  switch (command.kind) {
    case 'split':
      writeList(writer, command.splits, writeSplit);
      return;
    case 'change-peers':
      writer.uvarint(command.changes.length);
      for (const { kind, peer } of command.changes) {
        writer.u8(changeKinds.indexOf(kind));
        writePeer(writer, peer);
      }
      return;
    case 'prepare-merge':
      writer.uvarint(command.minIndex);
      writeRegion(writer, command.target);
      return;
    case 'commit-merge':
      writeRegion(writer, command.source);
      writer.uvarint(command.commit);
      writer.uvarint(command.commitTerm);
      writeList(writer, command.entries, writeEntry);
      return;
    case 'rollback-merge':
      writer.uvarint(command.commit);
      return;
    case 'compute-hash':
      writer.uvarint(command.checkId);
      writePeer(writer, command.proposer);
      return;
    case 'mark-diverged':
      writeList(writer, command.peerIds, (one, peerId) => one.uvarint(peerId));
      return;
    default:
      assertNever(command);
  }
}

function writeSplit(writer: ByteWriter, { splitKey, newRegionId, newPeerIds }: RegionSplit): void {
  writer.key(splitKey);
  writer.uvarint(newRegionId);
  writeList(writer, newPeerIds, (one, peerId) => one.uvarint(peerId));
}

function writeEntry(writer: ByteWriter, { type, term, index, data }: Entry): void {
  writer.u8(entryTypes.indexOf(type));
  writer.uvarint(term);
  writer.uvarint(index);
  writer.sizedBytes(data);
}

/**
 * Decodes what follows the epoch version in an entry of kind `code`. Returns undefined if it is not an admin command.
 */
export function readAdminCommand(code: number, epochVersion: number, reader: ByteReader): AdminCommand | undefined {
  const kind = (Object.keys(ADMIN_COMMAND_CODES) as AdminCommand['kind'][]).find(
    (one) => ADMIN_COMMAND_CODES[one] === code,
  );
  if (kind === undefined) return undefined;
  const confVer = reader.uvarintNumber();
  switch (kind) {
    case 'split':
      return { kind, epochVersion, confVer, splits: readList(reader, readSplit) };
    case 'change-peers':
      return { kind, epochVersion, confVer, changes: readList(reader, readChange) };
    case 'prepare-merge':
      return { kind, epochVersion, confVer, minIndex: reader.uvarintNumber(), target: readRegion(reader) };
    case 'commit-merge': {
      const source = readRegion(reader);
      const commit = reader.uvarintNumber();
      const commitTerm = reader.uvarintNumber();
      return { kind, epochVersion, confVer, source, commit, commitTerm, entries: readList(reader, readEntry) };
    }
    case 'rollback-merge':
      return { kind, epochVersion, confVer, commit: reader.uvarintNumber() };
    case 'compute-hash':
      return { kind, epochVersion, confVer, checkId: reader.uvarintNumber(), proposer: readPeer(reader) };
    case 'mark-diverged':
      return { kind, epochVersion, confVer, peerIds: readList(reader, (one) => one.uvarintNumber() as PeerId) };
    default:
      return assertNever(kind);
  }
}

function readSplit(reader: ByteReader): RegionSplit {
  const splitKey: Key = reader.key();
  const newRegionId = reader.uvarintNumber() as RegionId;
  return { splitKey, newRegionId, newPeerIds: readList(reader, (one) => one.uvarintNumber() as PeerId) };
}

function readChange(reader: ByteReader): PeerChange {
  const kind = defined(changeKinds[reader.u8()], 'a change of members has a known kind');
  return { kind, peer: readPeer(reader) };
}

function readEntry(reader: ByteReader): Entry {
  const type = defined(entryTypes[reader.u8()], 'an entry has a known type');
  const term = reader.uvarintNumber();
  const index = reader.uvarintNumber();
  return { type, term, index, data: Buffer.from(reader.sizedBytes()) };
}
