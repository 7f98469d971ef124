/**
 * A binary encoding for batches of key-value pairs: the count, all lengths, all keys, then all values. It needs few
 * calls to write and read, which matters because every row of a large scan goes through it.
 */

import type { Key, KvPair } from '../../base/index.ts';
import type { PackedRows } from '../../engine/index.ts';
import { BatchTooLargeError } from '../../tikv-lite/index.ts';

/** No pairs take 4 bytes, and one pair at least 12. */
const TOO_LARGE_REPLY_BYTES = 8;

export function encodePairs(pairs: readonly KvPair[]): Buffer {
  const count = pairs.length;
  const lengths = new Uint32Array(1 + 2 * count);
  lengths[0] = count;
  let keyBytes = 0;
  let valueBytes = 0;
  for (let i = 0; i < count; i++) {
    const { key, value } = pairs[i] as KvPair;
    lengths[1 + 2 * i] = key.length;
    lengths[2 + 2 * i] = value.length;
    keyBytes += key.length;
    valueBytes += value.length;
  }
  const bytes = Buffer.allocUnsafe(lengths.byteLength + keyBytes + valueBytes);
  bytes.set(new Uint8Array(lengths.buffer), 0);
  let at = lengths.byteLength;
  at += bytes.write(pairs.map(({ key }) => key).join(''), at, 'latin1');
  for (const { value } of pairs) {
    bytes.set(value, at);
    at += value.length;
  }
  return bytes;
}

/** Like `encodePairs`, for rows that are already packed. */
export function encodeRows({ bytes: source, places, count }: PackedRows): Buffer {
  const lengths = new Uint32Array(1 + 2 * count);
  lengths[0] = count;
  let keyBytes = 0;
  let valueBytes = 0;
  for (let i = 0; i < count; i++) {
    const at = 4 * i;
    keyBytes += lengths[1 + 2 * i] = (places[at + 1] as number) - (places[at] as number);
    valueBytes += lengths[2 + 2 * i] = (places[at + 3] as number) - (places[at + 2] as number);
  }
  const bytes = Buffer.allocUnsafe(lengths.byteLength + keyBytes + valueBytes);
  bytes.set(new Uint8Array(lengths.buffer), 0);
  let keyAt = lengths.byteLength;
  let valueAt = keyAt + keyBytes;
  for (let at = 0; at < 4 * count; at += 4) {
    const keyEnd = places[at + 1] as number;
    for (let from = places[at] as number; from < keyEnd; from++) bytes[keyAt++] = source[from] as number;
    valueAt += source.copy(bytes, valueAt, places[at + 2], places[at + 3]);
  }
  return bytes;
}

/** Encodes the response to a batch get that has exceeded its size limit. It is too short to be taken for pairs. */
export function encodeBatchTooLarge({ bytesPerKey }: BatchTooLargeError): Buffer {
  const bytes = Buffer.alloc(TOO_LARGE_REPLY_BYTES);
  bytes.writeDoubleLE(bytesPerKey);
  return bytes;
}

/** Decodes the response to a batch get. Throws BatchTooLargeError. */
export function decodeBatch(bytes: Buffer): readonly KvPair[] {
  if (bytes.length === TOO_LARGE_REPLY_BYTES) throw new BatchTooLargeError(bytes.readDoubleLE());
  return decodePairs(bytes);
}

export function encodedPairCount(bytes: Buffer): number {
  return bytes.readUInt32LE(0);
}

/** Returns a view of encoded pairs, without allocating an object per row. */
export function rowsOf(bytes: Buffer): PackedRows {
  const count = encodedPairCount(bytes);
  const lengths = new Uint32Array(2 * count);
  new Uint8Array(lengths.buffer).set(bytes.subarray(4, 4 + lengths.byteLength));
  const places = new Int32Array(4 * count);
  let at = 4 + lengths.byteLength;
  // All keys (part 0) come before all values (part 1).
  for (let part = 0; part < 2; part++) {
    for (let i = 0; i < count; i++) {
      places[4 * i + 2 * part] = at;
      at += lengths[2 * i + part] as number;
      places[4 * i + 2 * part + 1] = at;
    }
  }
  return { bytes, places, count };
}

/** Decodes pairs. The values are views of `bytes`. */
export function decodePairs(bytes: Buffer): KvPair[] {
  const { places, count } = rowsOf(bytes);
  const keysAt = places[0] ?? 0;
  const keys = bytes.toString('latin1', keysAt, places[2] ?? 0);
  const pairs: KvPair[] = [];
  for (let at = 0; at < 4 * count; at += 4) {
    const key = keys.slice(places[at]! - keysAt, places[at + 1]! - keysAt) as Key;
    pairs.push({ key, value: bytes.subarray(places[at + 2], places[at + 3]) });
  }
  return pairs;
}
