/** Splits the bytes of a binlog file or stream into events, and verifies their lengths and checksums. */

import { CHECKSUM_BYTES, EVENT, HEADER_BYTES, MAGIC } from './event-types.ts';
import { checksumOf } from './place-events.ts';

export interface ReadEvent {
  readonly type: number;
  readonly seconds: number;
  readonly serverId: number;
  readonly flags: number;
  /** The event's offset in the buffer, and the position of the next event according to its header. */
  readonly at: number;
  readonly nextPosition: number;
  /** A view of the event without its header and checksum. */
  readonly body: Buffer;
}

export class DamagedLog extends Error {
  override readonly name = 'DamagedLog';
}

/** The offset, from the end of a format description event, of the byte that names the checksum algorithm. */
const ALGORITHM_FROM_END = CHECKSUM_BYTES + 1;

/** Yields consecutive events. Throws DamagedLog for a truncated event or a wrong checksum. */
export function* readEvents(bytes: Buffer, from = MAGIC.length): Generator<ReadEvent, void> {
  let hasChecksums = true;
  for (let at = from; at < bytes.length; ) {
    const left = bytes.length - at;
    const length = left < HEADER_BYTES ? Number.POSITIVE_INFINITY : bytes.readUInt32LE(at + 9);
    if (length > left || length < HEADER_BYTES) throw new DamagedLog(`the event at ${at} ends early`);
    const event = bytes.subarray(at, at + length);
    const type = event[4] ?? 0;
    if (type === EVENT.formatDescription) hasChecksums = event[length - ALGORITHM_FROM_END] === 1;
    // A format description event always has space for a checksum.
    const isSigned = hasChecksums || type === EVENT.formatDescription;
    if (hasChecksums && event.readUInt32LE(length - CHECKSUM_BYTES) !== checksumOf(event)) {
      throw new DamagedLog(`the event at ${at} does not match its checksum`);
    }
    yield {
      type,
      seconds: event.readUInt32LE(0),
      serverId: event.readUInt32LE(5),
      flags: event.readUInt16LE(17),
      at,
      nextPosition: event.readUInt32LE(13),
      body: event.subarray(HEADER_BYTES, isSigned ? length - CHECKSUM_BYTES : length),
    };
    at += length;
  }
}

export function isBinlogFile(bytes: Buffer): boolean {
  return bytes.subarray(0, MAGIC.length).equals(MAGIC);
}
