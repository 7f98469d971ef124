/** Fills in the parts of an event that depend on its location in a file: the end position and the checksum. */

import { crc32 } from 'node:zlib';
import { partOf } from '../../base/index.ts';
import {
  CHECKSUM_BYTES,
  EVENT,
  EVENT_FLAG,
  EVENT_FLAGS_OFFSET,
  EVENT_LENGTH_OFFSET,
  EVENT_POSITION_OFFSET,
  EVENT_TYPE_OFFSET,
  POSITION_WRAP,
} from './event-types.ts';

/** Fills in the positions and checksums of the events, which start at `position`. Returns the position after them. */
export function assignEventPositions(events: Buffer, position: number): number {
  let end = position;
  for (let at = 0; at < events.length;) {
    const length = events.readUInt32LE(at + EVENT_LENGTH_OFFSET);
    end += length;
    events.writeUInt32LE(end % POSITION_WRAP, at + EVENT_POSITION_OFFSET);
    writeEventChecksum(events, at, at + length);
    at += length;
  }
  return end;
}

/** Writes the checksum of one event. */
export function writeEventChecksum(events: Buffer, start = 0, end = events.length): void {
  events.writeUInt32LE(checksumOf(events, start, end), end - CHECKSUM_BYTES);
}

export function checksumOf(events: Buffer, start = 0, end = events.length): number {
  const covered = partOf(events, start, end - CHECKSUM_BYTES);
  const isInUse =
    covered[EVENT_TYPE_OFFSET] === EVENT.formatDescription && (covered[EVENT_FLAGS_OFFSET]! & EVENT_FLAG.inUse) !== 0;
  if (!isInUse) return crc32(covered);
  const closed = Buffer.from(covered);
  closed[EVENT_FLAGS_OFFSET]! &= ~EVENT_FLAG.inUse;
  return crc32(closed);
}
