/** The binary encoding of regions and peers in admin entries and log items. */

import {
  type ByteReader,
  type ByteWriter,
  defined,
  type Key,
  type KeyRange,
  type PeerId,
  type RegionId,
  type StoreId,
} from '../../base/index.ts';
import type { PeerDescriptor, PeerRole, Region } from '../../pd/index.ts';

/** metapb's numbers. */
const ROLES: readonly PeerRole[] = ['voter', 'learner', 'incoming-voter', 'demoting-voter'];

export function writePeer(writer: ByteWriter, { peerId, storeId, role }: PeerDescriptor): void {
  writer.uvarint(peerId);
  writer.uvarint(storeId);
  writer.u8(ROLES.indexOf(role));
}

export function readPeer(reader: ByteReader): PeerDescriptor {
  const peerId = reader.uvarintNumber() as PeerId;
  const storeId = reader.uvarintNumber() as StoreId;
  const role = defined(ROLES[reader.u8()], 'a peer has a known role');
  return { peerId, storeId, role };
}

/** An unbounded end is written as the empty key, which is never a real end. */
export function writeRange(writer: ByteWriter, { start, end }: KeyRange): void {
  writer.key(start);
  writer.key(end ?? ('' as Key));
}

export function readRange(reader: ByteReader): KeyRange {
  const start = reader.key();
  const end = reader.key();
  return end === '' ? { start } : { start, end };
}

export function writeRegion(writer: ByteWriter, region: Region): void {
  writer.uvarint(region.regionId);
  writeRange(writer, region.range);
  writer.uvarint(region.epoch.confVer);
  writer.uvarint(region.epoch.version);
  writeList(writer, region.peers, writePeer);
}

export function readRegion(reader: ByteReader): Region {
  const regionId = reader.uvarintNumber() as RegionId;
  const range = readRange(reader);
  const epoch = { confVer: reader.uvarintNumber(), version: reader.uvarintNumber() };
  return { regionId, range, epoch, peers: readList(reader, readPeer) };
}

/** A list is its length, followed by its elements. */
export function writeList<T>(
  writer: ByteWriter,
  list: readonly T[],
  write: (writer: ByteWriter, one: T) => void,
): void {
  writer.uvarint(list.length);
  for (const one of list) write(writer, one);
}

export function readList<T>(reader: ByteReader, readOne: (reader: ByteReader) => T): T[] {
  const list: T[] = [];
  for (let count = reader.uvarintNumber(); count > 0; count--) list.push(readOne(reader));
  return list;
}
