/** Decodes GTID, QUERY and XA_PREPARE events. */

import { ByteReader } from '../../base/index.ts';
import { taggedSource, uuidFromBytes } from '../../engine/index.ts';
import { EVENT } from './event-types.ts';
import {
  ALL_DATABASES,
  COMMIT_TIME_BYTES,
  type GtidEvent,
  type QueryEvent,
  STATUS_VARIABLE_CODE,
  type XaBranch,
} from './events.ts';
import { readPackedInteger } from './table-reader.ts';
import { readTaggedGtid } from './tagged-gtid.ts';

/** A decoded GTID event, which has the length of the whole transaction instead of `followingBytes`. */
export type ParsedGtidEvent = Omit<GtidEvent, 'followingBytes'> & { readonly transactionBytes: number };

/** A status variable that Shoal does not write. */
const COLLATION_DATABASE = 8;
const MARIADB_STATUS = { microseconds: 128, xid: 129, charsetCollations: 131 } as const;
/** This bit in the commit time or the version means that the original server's value follows. */
const ORIGINAL_VALUE_PRESENT_BITS = { time: 2 ** 55, version: 2 ** 31 };

export function readGtid(type: number, body: Uint8Array): ParsedGtidEvent {
  if (type === EVENT.taggedGtid) return readTaggedGtid(body);
  const reader = new ByteReader(body);
  const mayHoldStatements = reader.u8() === 1;
  const source = Uint8Array.from(reader.bytes(16));
  const number = reader.u64le();
  reader.skip(1);
  const [lastCommitted, sequenceNumber] = [Number(reader.u64le()), Number(reader.u64le())];
  const commitTime = readMicros(reader);
  if (commitTime >= ORIGINAL_VALUE_PRESENT_BITS.time) readMicros(reader);
  const transactionBytes = readPackedInteger(reader);
  return {
    source,
    number,
    mayHoldStatements,
    lastCommitted,
    sequenceNumber,
    committedMicros: commitTime % ORIGINAL_VALUE_PRESENT_BITS.time,
    transactionBytes,
    serverVersion: reader.u32le() % ORIGINAL_VALUE_PRESENT_BITS.version,
  };
}

/** Decodes the fields of a GTID event that a replica needs. MySQL 5.7 does not log the commit time. */
export function readGtidHead(
  type: number,
  body: Buffer,
): { source: string; number: bigint; seconds: number | undefined } {
  if (type === EVENT.taggedGtid) {
    const gtid = readTaggedGtid(body);
    return { source: gtidSource(gtid), number: BigInt(gtid.number), seconds: gtid.committedMicros / 1_000_000 };
  }
  const timeAt = 42;
  const hasTime = body.length >= timeAt + COMMIT_TIME_BYTES;
  const micros = hasTime ? body.readUIntLE(timeAt, 6) + (body.readUInt8(timeAt + 6) & 0x7f) * 2 ** 48 : undefined;
  return {
    source: uuidFromBytes(body.subarray(1, 17)),
    number: body.readBigUInt64LE(17),
    seconds: micros && micros / 1_000_000,
  };
}

/** Returns the offset of the statement's text in the body of a QUERY event. */
export function queryTextOffset(body: Buffer): number {
  return 13 + body.readUInt16LE(11) + body.readUInt8(8) + 1;
}

function readMicros(reader: ByteReader): number {
  return reader.bytes(COMMIT_TIME_BYTES).reduceRight((value, byte) => value * 256 + byte, 0);
}

export function readXaPrepare(body: Uint8Array): XaBranch {
  const reader = new ByteReader(body);
  const isOnePhase = reader.u8() === 1;
  const [formatId, gtridLength, bqualLength] = [reader.u32le(), reader.u32le(), reader.u32le()];
  return { formatId, gtrid: reader.bytes(gtridLength), bqual: reader.bytes(bqualLength), isOnePhase };
}

type Writable<T> = { -readonly [K in keyof T]: T[K] };

/** Decodes a QUERY event. Like every reader, it ignores all status variables from the first unknown one on. */
export function readQuery(body: Uint8Array, flags: number): QueryEvent {
  const reader = new ByteReader(body);
  const threadId = reader.u32le();
  const seconds = reader.u32le();
  const databaseLength = reader.u8();
  const errno = reader.u16le();
  const status = new ByteReader(reader.bytes(reader.u16le()));
  const database = reader.utf8(databaseLength);
  reader.skip(1);
  const text = reader.utf8(reader.remaining);
  const event: Writable<QueryEvent> = {
    threadId,
    seconds,
    errno,
    flags,
    database,
    text,
    sqlMode: 0n,
    collations: [0, 0, 0],
  };
  while (!status.atEnd) {
    const read = STATUS_READERS[status.u8()];
    if (read === undefined) break;
    read(status, event);
  }
  return event;
}

/** Each function reads the value of one status variable into the event. */
const STATUS_READERS: Readonly<Record<number, (status: ByteReader, event: Writable<QueryEvent>) => void>> = {
  [STATUS_VARIABLE_CODE.options]: (status, event) => (event.options = status.u32le()),
  [STATUS_VARIABLE_CODE.sqlMode]: (status, event) => (event.sqlMode = status.u64le()),
  [STATUS_VARIABLE_CODE.catalog]: readSizedText,
  [STATUS_VARIABLE_CODE.increments]: (status, event) => (event.increments = [status.u16le(), status.u16le()]),
  [STATUS_VARIABLE_CODE.locale]: (status, event) => (event.locale = status.u16le()),
  [COLLATION_DATABASE]: (status) => status.skip(2),
  [STATUS_VARIABLE_CODE.collations]: (status, event) =>
    (event.collations = [status.u16le(), status.u16le(), status.u16le()]),
  [STATUS_VARIABLE_CODE.timeZone]: (status, event) => (event.timeZone = readSizedText(status)),
  [STATUS_VARIABLE_CODE.changedTables]: (status, event) => (event.changedTables = status.u64le()),
  [STATUS_VARIABLE_CODE.invoker]: (status, event) =>
    (event.invoker = { user: readSizedText(status), host: readSizedText(status) }),
  [STATUS_VARIABLE_CODE.changedDatabases]: (status, event) => (event.changedDatabases = readDatabases(status)),
  [STATUS_VARIABLE_CODE.microseconds]: readMicroseconds,
  [STATUS_VARIABLE_CODE.timestampsAreNullable]: (status, event) => (event.timestampsAreNullable = status.u8() === 1),
  [STATUS_VARIABLE_CODE.ddlXid]: (status, event) => (event.ddlXid = status.u64le()),
  [STATUS_VARIABLE_CODE.defaultCollation]: (status, event) => (event.defaultCollation = status.u16le()),
  [STATUS_VARIABLE_CODE.requiresPrimaryKey]: (status, event) => (event.requiresPrimaryKey = status.u8() === 1),
  [STATUS_VARIABLE_CODE.encryptsByDefault]: (status, event) => (event.encryptsByDefault = status.u8() === 1),
  [MARIADB_STATUS.microseconds]: readMicroseconds,
  [MARIADB_STATUS.xid]: (status) => status.skip(8),
  [MARIADB_STATUS.charsetCollations]: (status, event) =>
    (event.charsetCollations = Array.from({ length: status.u8() }, () => [status.u16le(), status.u16le()])),
};

function readMicroseconds(status: ByteReader, event: Writable<QueryEvent>): void {
  event.microseconds = status.u16le() + status.u8() * 0x1_0000;
}

function readSizedText(status: ByteReader): string {
  return status.utf8(status.u8());
}

function readDatabases(status: ByteReader): readonly string[] | 'all' {
  const count = status.u8();
  if (count === ALL_DATABASES) return 'all';
  return Array.from({ length: count }, () => {
    const bytes: number[] = [];
    for (let byte = status.u8(); byte !== 0; byte = status.u8()) bytes.push(byte);
    return Buffer.from(bytes).toString();
  });
}

export function gtidText(gtid: ParsedGtidEvent): string {
  return `${gtidSource(gtid)}:${gtid.number}`;
}

export function gtidSource({ source, tag }: ParsedGtidEvent): string {
  return taggedSource(uuidFromBytes(source), tag);
}
