/** The events of a binlog dump that are not in any file, or that are sent in a different form than they are stored. */

import { EventBuffer } from '../format/event-buffer.ts';
import {
  CHECKSUM_BYTES,
  EVENT_FLAG,
  EVENT_FLAGS_OFFSET,
  EVENT_LENGTH_OFFSET,
  EVENT_POSITION_OFFSET,
  HEADER_BYTES,
} from '../format/event-types.ts';
import { heartbeat, rotate } from '../format/events.ts';
import { writeEventChecksum } from '../format/place-events.ts';

/** The offset of the creation time in a format description, after the binlog version (u16) and the server version. */
const CREATE_TIMESTAMP_OFFSET = HEADER_BYTES + 52;

/** Returns the artificial ROTATE event that announces the file and position at the start of a dump and of each file. */
export function artificialRotate(serverId: number, file: string, position: number): Buffer {
  const out = new EventBuffer(128);
  rotate(out, { seconds: 0, serverId }, file, true);
  const event = out.view;
  event.writeBigUInt64LE(BigInt(position), HEADER_BYTES);
  writeEventChecksum(event);
  return event;
}

/** Returns a HEARTBEAT event that says that the client is up to date at `position`. */
export function heartbeatAt(serverId: number, file: string, position: number): Buffer {
  const out = new EventBuffer(128);
  heartbeat(out, serverId, file);
  const event = out.view;
  event.writeUInt32LE(position, EVENT_POSITION_OFFSET);
  writeEventChecksum(event);
  return event;
}

/**
 * Returns the format description to send, without the in-use flag. For a start in the middle of a file, the position
 * and the creation time are cleared, so that it does not look like a server restart.
 */
export function formatDescriptionToSend(description: Buffer, fromMiddle: boolean): Buffer {
  const event = Buffer.from(description);
  event.writeUInt16LE(event.readUInt16LE(EVENT_FLAGS_OFFSET) & ~EVENT_FLAG.inUse, EVENT_FLAGS_OFFSET);
  if (!fromMiddle) return event;
  event.writeUInt32LE(0, EVENT_POSITION_OFFSET);
  event.writeUInt32LE(0, CREATE_TIMESTAMP_OFFSET);
  writeEventChecksum(event);
  return event;
}

/** Returns the event without its checksum, for clients that do not support checksums. */
export function withoutChecksum(event: Buffer): Buffer {
  const bare = Buffer.from(event.subarray(0, event.length - CHECKSUM_BYTES));
  bare.writeUInt32LE(bare.length, EVENT_LENGTH_OFFSET);
  return bare;
}

/** Returns a format description that announces no checksums. The event itself keeps its checksum field. */
export function withChecksumAlgorithmOff(description: Buffer): Buffer {
  const event = Buffer.from(description);
  event[event.length - CHECKSUM_BYTES - 1] = 0;
  writeEventChecksum(event);
  return event;
}
