/**
 * The binary encoding of a Raft entry, which holds one proposal of a region.
 *
 * The layout is version u8 · kind u8 · epoch version (varint) · body. The body of a write is a count, then for each
 * operation 0 (delete) or 1 (put), the key, and for puts the value; keys and values are length-prefixed. For admin
 * commands see admin-codec. An empty entry is the leader's no-op.
 */

import {
  ByteReader,
  ByteWriter,
  type Key,
  type KeyRange,
  lengthPrefixedSize,
  partOf,
  uvarintLength,
  writeBinary,
  writeUvarint,
} from '../../base/index.ts';
import type { Entry } from '../../raft/index.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import { keyCountOf, OPERATION_PUT, readSortedBatches } from '../kv/sorted-batch.ts';
import { DATA_FAMILY, LOCK_FAMILY } from '../mvcc/keys.ts';
import {
  type AdminCommand,
  COMMIT_MERGE_CODE,
  encodeAdminCommand,
  PREPARE_MERGE_CODE,
  readAdminCommand,
} from './admin-codec.ts';
import { readRange, writeRange } from './region-codec.ts';

export type RegionCommand =
  | { readonly kind: 'write'; readonly epochVersion: number; readonly operations: readonly WriteOperation[] }
  | { readonly kind: 'destroy-range'; readonly epochVersion: number; readonly range: KeyRange }
  | AdminCommand;

export const FORMAT_VERSION = 1;
const KIND_WRITE = 1;
const KIND_DESTROY_RANGE = 2;
const OPERATION_DELETE = 0;
/** With fewer operations, decoding them as sorted batches does not pay off. */
const MIN_SORTED_OPERATIONS = 128;
/** The engine may keep a reference to a longer value, which would pin the whole entry. It copies shorter ones. */
const MAX_SHARED_VALUE_BYTES = 2048;

function putKey(buffer: Buffer, at: number, key: Key): number {
  const start = writeUvarint(buffer, at, key.length);
  return start + writeBinary(buffer, start, key);
}

function putBytes(buffer: Buffer, at: number, bytes: Uint8Array): number {
  const start = writeUvarint(buffer, at, bytes.length);
  buffer.set(bytes, start);
  return start + bytes.length;
}

/** A sorted batch is encoded as individual puts. */
export function encodeWrite(epochVersion: number, operations: readonly WriteOperation[]): Buffer {
  const count = keyCountOf(operations);
  let size = 2 + uvarintLength(epochVersion) + uvarintLength(count);
  for (const operation of operations) {
    size += operation.kind === 'run' ? operation.bytes.length : 1 + lengthPrefixedSize(operation.key.length);
    if (operation.kind === 'put') size += lengthPrefixedSize(operation.value.length);
  }
  const buffer = Buffer.allocUnsafe(size);
  buffer[0] = FORMAT_VERSION;
  buffer[1] = KIND_WRITE;
  let at = writeUvarint(buffer, writeUvarint(buffer, 2, epochVersion), count);
  for (const operation of operations) {
    if (operation.kind === 'run') {
      buffer.set(operation.bytes, at);
      at += operation.bytes.length;
      continue;
    }
    buffer[at++] = operation.kind === 'put' ? OPERATION_PUT : OPERATION_DELETE;
    at = putKey(buffer, at, operation.key);
    if (operation.kind === 'put') at = putBytes(buffer, at, operation.value);
  }
  return buffer;
}

export function encodeDestroyRange(epochVersion: number, range: KeyRange): Buffer {
  const writer = new ByteWriter().u8(FORMAT_VERSION).u8(KIND_DESTROY_RANGE).uvarint(epochVersion);
  writeRange(writer, range);
  return Buffer.from(writer.writtenView);
}

export function encodeAdmin(command: AdminCommand): Uint8Array {
  return encodeAdminCommand(FORMAT_VERSION, command);
}

/** Returns whether an entry is a PrepareMerge, from its header alone. */
export function isPrepareMerge({ type, data }: Entry): boolean {
  return data[1] === PREPARE_MERGE_CODE && type === 'EntryNormal';
}

/** Returns whether an entry is a CommitMerge, from its header alone. */
export function isCommitMerge({ type, data }: Entry): boolean {
  return data[1] === COMMIT_MERGE_CODE && type === 'EntryNormal';
}

/** Throws on an unknown version or kind. */
export function decodeCommand(data: Uint8Array): RegionCommand {
  const reader = new ByteReader(Buffer.from(data.buffer, data.byteOffset, data.byteLength));
  const version = reader.u8();
  if (version > FORMAT_VERSION)
    throw new Error(`raft entry of format ${version}; this build reads up to ${FORMAT_VERSION}`);
  const kind = reader.u8();
  const epochVersion = reader.uvarintNumber();
  switch (kind) {
    case KIND_WRITE:
      return { kind: 'write', epochVersion, operations: decodeOperations(reader, data) };
    case KIND_DESTROY_RANGE:
      return { kind: 'destroy-range', epochVersion, range: readRange(reader) };
    default: {
      const admin = readAdminCommand(kind, epochVersion, reader);
      if (admin === undefined) throw new Error(`raft entry of unknown kind ${kind}`);
      return admin;
    }
  }
}

/**
 * An entry that only puts ascending keys into the data column family holds first versions with one commit_ts, because
 * replacing a version or a lock touches other families. It is decoded as sorted batches, which are cheaper to apply,
 * and so are the prewrites of a large transaction.
 */
function decodeOperations(reader: ByteReader, data: Uint8Array): WriteOperation[] {
  const count = reader.uvarintNumber();
  if (count >= MIN_SORTED_OPERATIONS) {
    const encoded = Buffer.from(data.buffer, data.byteOffset + reader.position, reader.remaining);
    const batches = readSortedBatches(encoded, count, DATA_FAMILY) ?? readSortedBatches(encoded, count, LOCK_FAMILY);
    if (batches !== undefined) return batches;
  }
  const operations: WriteOperation[] = [];
  for (let i = 0; i < count; i++) {
    const kind = reader.u8();
    const key = reader.key();
    if (kind !== OPERATION_PUT) {
      operations.push({ kind: 'delete', key });
      continue;
    }
    const length = reader.uvarintNumber();
    const view = partOf(data, reader.position, reader.skip(length).position);
    const isShared = count >= MIN_SORTED_OPERATIONS && length <= MAX_SHARED_VALUE_BYTES;
    operations.push({ kind: 'put', key, value: isShared ? view : Buffer.from(view) });
  }
  return operations;
}
