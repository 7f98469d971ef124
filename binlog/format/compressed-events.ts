/** Decompresses MySQL's TRANSACTION_PAYLOAD events (zstd) and MariaDB's compressed events (zlib). */

import { inflateSync } from 'node:zlib';
import { Decompress } from 'fzstd';
import { ByteReader } from '../../base/index.ts';
import { DamagedLog } from './event-reader.ts';
import { EVENT_LENGTH_OFFSET, HEADER_BYTES } from './event-types.ts';
import { readPackedInteger } from './table-reader.ts';

const PAYLOAD_FIELD = { end: 0, compression: 2 } as const;
const COMPRESSION = { zstd: 0, none: 255 } as const;
/** The input of one decompression step. It expands to at most 32 MB. */
const DECOMPRESS_STEP_BYTES = 1024;
/** The largest event that MySQL and MariaDB write. */
const MAX_EVENT_BYTES = 1 << 30;

/** Yields the events in a TRANSACTION_PAYLOAD event, decompressing no further than the caller has read. */
export function* payloadEvents(body: Buffer): Generator<Buffer, void> {
  let parts: Uint8Array[] = [];
  let [available, needed] = [0, HEADER_BYTES];
  for (const chunk of payloadChunks(body)) {
    parts.push(chunk);
    available += chunk.length;
    if (available < needed) continue;
    let rest = Buffer.concat(parts);
    for (needed = bytesNeededForEvent(rest); rest.length >= needed; needed = bytesNeededForEvent(rest)) {
      yield rest.subarray(0, needed);
      rest = rest.subarray(needed);
    }
    [parts, available] = [[rest], rest.length];
  }
  if (available > 0) throw new DamagedLog('a compressed transaction ends in the middle of an event');
}

/** Returns the length of the first event, or that of a header if the length is not known yet. */
function bytesNeededForEvent(events: Buffer): number {
  const length = events.length < HEADER_BYTES ? HEADER_BYTES : events.readUInt32LE(EVENT_LENGTH_OFFSET);
  if (length < HEADER_BYTES || length > MAX_EVENT_BYTES) {
    throw new DamagedLog(`a compressed transaction has an event of ${length} bytes`);
  }
  return length;
}

function* payloadChunks(body: Buffer): Generator<Uint8Array, void> {
  const reader = new ByteReader(body);
  let compression: number = COMPRESSION.none;
  for (let field = readPackedInteger(reader); field !== PAYLOAD_FIELD.end; field = readPackedInteger(reader)) {
    const value = reader.bytes(readPackedInteger(reader));
    if (field === PAYLOAD_FIELD.compression) compression = readPackedInteger(new ByteReader(value));
  }
  const payload = reader.bytes(reader.remaining);
  if (compression === COMPRESSION.none) return yield payload;
  if (compression !== COMPRESSION.zstd) throw new DamagedLog(`unknown compression algorithm ${compression}`);
  const chunks: Uint8Array[] = [];
  const stream = new Decompress((chunk) => void chunks.push(chunk));
  // MySQL flushes the zstd frame without always ending it, so no input is marked as the last.
  for (let at = 0; at < payload.length; at += DECOMPRESS_STEP_BYTES) {
    stream.push(Uint8Array.from(payload.subarray(at, at + DECOMPRESS_STEP_BYTES)));
    yield* chunks.splice(0);
  }
}

/** Returns the body of a MariaDB event with its compressed tail, which starts at `at`, expanded. */
export function inflateFrom(body: Buffer, at: number): Buffer {
  const lengthBytes = body.readUInt8(at) & 7;
  const tail = inflateSync(body.subarray(at + 1 + lengthBytes), { maxOutputLength: MAX_EVENT_BYTES });
  return Buffer.concat([body.subarray(0, at), tail]);
}
