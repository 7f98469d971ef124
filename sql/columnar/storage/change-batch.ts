/**
 * The encoding of committed row changes, sent from the process that subscribes to the change feed to the one that holds
 * the columnar replica.
 */

import type { Ts } from '../../../base/index.ts';
import type { PackedRows } from '../../../engine/index.ts';
import type { CommittedChange } from '../../../tikv-lite/index.ts';

/** Four offsets (start and end of key and value), then the commit timestamp. A deleted key has an empty value. */
const CHANGE_ENTRY_BYTES = 24;
const HEADER_BYTES = 8;

/** A value is never empty: its first byte is its format. */
export interface ChangeBatch {
  readonly rows: PackedRows;
  commitTs(at: number): Ts;
}

export function encodeChanges(changes: readonly CommittedChange[]): Buffer {
  let length = HEADER_BYTES + changes.length * CHANGE_ENTRY_BYTES;
  for (const { key, value } of changes) length += key.length + (value?.length ?? 0);
  const bytes = Buffer.allocUnsafe(length);
  bytes.writeUInt32LE(changes.length, 0);
  let at = HEADER_BYTES + changes.length * CHANGE_ENTRY_BYTES;
  let header = HEADER_BYTES;
  for (const { key, value, commitTs } of changes) {
    bytes.writeUInt32LE(at, header);
    at += bytes.write(key, at, 'latin1');
    bytes.writeUInt32LE(at, header + 4);
    bytes.writeUInt32LE(at, header + 8);
    if (value !== undefined) {
      bytes.set(value, at);
      at += value.length;
    }
    bytes.writeUInt32LE(at, header + 12);
    bytes.writeBigUInt64LE(commitTs, header + 16);
    header += CHANGE_ENTRY_BYTES;
  }
  return bytes;
}

/** The returned rows are views of `bytes`. */
export function decodeChanges(bytes: Buffer): ChangeBatch {
  const count = bytes.readUInt32LE(0);
  const places = new Int32Array(4 * count);
  for (let i = 0; i < count; i++) {
    const header = HEADER_BYTES + i * CHANGE_ENTRY_BYTES;
    for (let part = 0; part < 4; part++) places[4 * i + part] = bytes.readInt32LE(header + 4 * part);
  }
  return {
    rows: { bytes, places, count },
    commitTs: (at) => bytes.readBigUInt64LE(HEADER_BYTES + at * CHANGE_ENTRY_BYTES + 16) as Ts,
  };
}
