/**
 * Encodes and decodes the GTID event of MySQL 8.4 for a GTID with a tag. It uses MySQL's serialization format: a version, the size of the
 * message, the id of the last field that a reader must know, and then each field after its id. Every integer has a variable length.
 */

import { assert, ByteReader } from '../../base/index.ts';
import { gtidTagBytes, readGtidTag } from '../../engine/index.ts';
import { CHECKSUM_BYTES, HEADER_BYTES } from './event-types.ts';
import type { GtidEvent } from './events.ts';
import type { ParsedGtidEvent } from './statement-reader.ts';

const VERSION = 1;
const UUID_BYTES = 16;
const GTID_FIELD_ID = {
  flags: 0,
  uuid: 1,
  number: 2,
  tag: 3,
  lastCommitted: 4,
  sequenceNumber: 5,
  commitTime: 6,
  transactionLength: 8,
  serverVersion: 9,
} as const;

/** The number of low one bits in the first byte is the number of bytes that follow it. */
function encodeUnsignedVarint(given: number | bigint): readonly number[] {
  const value = BigInt(given);
  const size = Math.min(9, Math.ceil(value.toString(2).length / 7));
  const encoded = (value << BigInt(Math.min(size, 8))) | BigInt(2 ** (size - 1) - 1);
  return Array.from({ length: size }, (_, at) => Number(BigInt.asUintN(8, encoded >> BigInt(8 * at))));
}

/** The lowest bit is the sign. No field of this event is negative. */
function encodeSignedVarint(value: number | bigint): readonly number[] {
  return encodeUnsignedVarint(BigInt(value) << 1n);
}

function readUnsigned(reader: ByteReader): bigint {
  const first = reader.u8();
  let encoded = BigInt(first);
  let size = 1;
  for (; (first >> (size - 1)) & 1; size++) encoded |= BigInt(reader.u8()) << BigInt(8 * size);
  return encoded >> BigInt(Math.min(size, 8));
}

export function taggedGtidBody(event: GtidEvent): Uint8Array {
  const encode = (size: number): readonly number[] => {
    const fields = [
      [GTID_FIELD_ID.flags, encodeUnsignedVarint(Number(event.mayHoldStatements))],
      [GTID_FIELD_ID.uuid, [...event.source].flatMap(encodeUnsignedVarint)],
      [GTID_FIELD_ID.number, encodeSignedVarint(event.number)],
      [GTID_FIELD_ID.tag, gtidTagBytes(event.tag ?? '')],
      [GTID_FIELD_ID.lastCommitted, encodeSignedVarint(event.lastCommitted)],
      [GTID_FIELD_ID.sequenceNumber, encodeSignedVarint(event.sequenceNumber)],
      [GTID_FIELD_ID.commitTime, encodeUnsignedVarint(event.committedMicros)],
      [
        GTID_FIELD_ID.transactionLength,
        encodeUnsignedVarint(HEADER_BYTES + size + CHECKSUM_BYTES + event.followingBytes),
      ],
      [GTID_FIELD_ID.serverVersion, encodeUnsignedVarint(event.serverVersion)],
    ] as const;
    return [
      ...[VERSION, size, 0].flatMap(encodeUnsignedVarint),
      ...fields.flatMap(([id, bytes]) => [...encodeUnsignedVarint(id), ...bytes]),
    ];
  };
  // Two of the integers depend on the size of the body. It only grows from one attempt to the next, by at most their lengths.
  for (let size = 0; ;) {
    const body = encode(size);
    if (body.length === size) return Uint8Array.from(body);
    size = body.length;
  }
}

/** Throws AssertionError for a damaged event. The optional fields after the server version are not needed. */
export function readTaggedGtid(body: Uint8Array): ParsedGtidEvent {
  const reader = new ByteReader(body);
  const integer = (): number => Number(readUnsigned(reader));
  const field = <T>(id: number, read: () => T): T => {
    let found = integer();
    // This skips the optional commit time of the original server.
    for (; found < id; found = integer()) integer();
    assert(found === id, 'a tagged GTID event has all of its required fields');
    return read();
  };
  const [version, _size, _lastRequired] = [integer(), integer(), integer()];
  assert(version === VERSION, 'a tagged GTID event has a known version');
  return {
    mayHoldStatements: (field(GTID_FIELD_ID.flags, integer) & 1) === 1,
    source: field(GTID_FIELD_ID.uuid, () => Uint8Array.from({ length: UUID_BYTES }, integer)),
    number: field(GTID_FIELD_ID.number, () => readUnsigned(reader)) >> 1n,
    tag: field(GTID_FIELD_ID.tag, () => readGtidTag(reader)),
    lastCommitted: field(GTID_FIELD_ID.lastCommitted, integer) / 2,
    sequenceNumber: field(GTID_FIELD_ID.sequenceNumber, integer) / 2,
    committedMicros: field(GTID_FIELD_ID.commitTime, integer),
    transactionBytes: field(GTID_FIELD_ID.transactionLength, integer),
    serverVersion: field(GTID_FIELD_ID.serverVersion, integer),
  };
}
