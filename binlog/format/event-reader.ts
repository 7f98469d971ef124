/** Splits the bytes of a binlog file or stream into events, and verifies their lengths and checksums. */

import { CHECKSUM_BYTES, EVENT, HEADER_BYTES, MAGIC } from './event-types.ts';
import { checksumOf } from './place-events.ts';

export interface ParsedEvent {
  readonly type: number;
  readonly seconds: number;
  readonly serverId: number;
  readonly flags: number;
  /** The event's offset in the buffer, and the position of the next event according to its header. */
  readonly at: number;
  readonly nextPosition: number;
  /** A view of the event without its header and checksum. */
  readonly body: Buffer;
  /** Whether the event has a checksum. The events after it are like it, up to the next format description. */
  readonly hasChecksum: boolean;
}

export class DamagedLog extends Error {
  override readonly name = 'DamagedLog';
}

/** The offset, from the end of a format description event, of the byte that names the checksum algorithm. */
const CHECKSUM_ALGORITHM_OFFSET_FROM_END = CHECKSUM_BYTES + 1;

/** Yields consecutive events. Throws DamagedLog for a truncated event or a wrong checksum. */
export function* readEvents(bytes: Buffer, from = MAGIC.length): Generator<ParsedEvent, void> {
  let hasChecksums = true;
  for (let at = from; at < bytes.length; at += bytes.readUInt32LE(at + 9)) {
    const event = readEvent(bytes, at, hasChecksums);
    hasChecksums = event.hasChecksum;
    yield event;
  }
}

/** Reads one event. `hasChecksums` is what the last format description has announced. Throws like `readEvents`. */
export function readEvent(bytes: Buffer, at: number, hasChecksums: boolean): ParsedEvent {
  const left = bytes.length - at;
  const length = left < HEADER_BYTES ? Number.POSITIVE_INFINITY : bytes.readUInt32LE(at + 9);
  if (length > left || length < HEADER_BYTES) throw new DamagedLog(`the event at ${at} ends early`);
  const end = at + length;
  const type = bytes[at + 4] ?? 0;
  const hasChecksum =
    type === EVENT.formatDescription ? bytes[end - CHECKSUM_ALGORITHM_OFFSET_FROM_END] === 1 : hasChecksums;
  // A format description event always has space for a checksum.
  const isSigned = hasChecksum || type === EVENT.formatDescription;
  if (hasChecksum && bytes.readUInt32LE(end - CHECKSUM_BYTES) !== checksumOf(bytes, at, end)) {
    throw new DamagedLog(`the event at ${at} does not match its checksum`);
  }
  return {
    type,
    seconds: bytes.readUInt32LE(at),
    serverId: bytes.readUInt32LE(at + 5),
    flags: bytes.readUInt16LE(at + 17),
    at,
    nextPosition: bytes.readUInt32LE(at + 13),
    body: bytes.subarray(at + HEADER_BYTES, isSigned ? end - CHECKSUM_BYTES : end),
    hasChecksum,
  };
}

/** A handler for `catch` that ignores DamagedLog, and rethrows any other error. */
export function ignoreDamage(error: unknown): undefined {
  if (!(error instanceof DamagedLog)) throw error;
}
