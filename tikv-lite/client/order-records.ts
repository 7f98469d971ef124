/**
 * Order records tell the binlog in which order a transaction changed its keys when the stores are TiKV. Shoal's stores
 * keep the statement order with each version, but TiKV has no field for it. The transaction therefore commits the order
 * as extra keys. Each record covers a run of the changed keys in ascending order.
 *
 * Format 2 is the deletion of a key that never exists, directly after the first row of the run. It is thus in a region
 * that the transaction writes anyway. Only the change feed shows it, and garbage collection removes it.
 *
 *   key:   first key, its statement order(6), entries for the other keys, length of the first key(2), format(1), marker
 *
 * Format 1 is a pair under a common prefix, which the binlog deletes after it has read it. It is written for
 * keys that are too long for format 2, or are not those of rows.
 *
 *   key:   prefix, start_ts(8), number of the record(8)
 *   value: format(1), entries
 *
 * An entry is the length shared with the previous key, the length of the rest, the rest, and the statement order(6).
 * The lengths have 4 bytes in format 1, and 2 bytes in format 2.
 */

import { encodeUint64, type Key, type KeyRange, keyOf, MIN_KEY, prefixRange, type Ts } from '../../base/index.ts';
import { isRecordKey } from '../../engine/index.ts';
import type { StatementOrder } from '../mvcc/statement-order.ts';
import type { Membuffer } from './membuffer.ts';

export const ORDER_RECORD_FORMAT = 2;
const VALUE_ENCODED_FORMAT = 1;
const PREFIX = keyOf('mshoal:binlog:order:');
/** The key range of the order records of format 1. */
export const orderRecordRange: KeyRange = prefixRange(PREFIX);
/**
 * No row has a key that ends like this. The encoding of a handle has a type flag or a group marker in every nine bytes,
 * except within a decimal, and these bytes are not the digits of a decimal.
 */
const ORDER_RECORD_KEY_SUFFIX = '\x80'.repeat(9);
/** The number of buffered writes that are processed between two yields. */
const WRITES_PER_YIELD = 1024;
/** A record of format 2 takes no further entry once its key has this size. */
const TARGET_RECORD_KEY_BYTES = 512;
/** Format 2 covers only keys up to this size, so that its own key stays well below TiKV's limit of 8 KiB. */
const MAX_ROW_KEY_BYTES = 2048;
const VALUE_FORMAT_LENGTH_BYTES = 4;
const LENGTH_FIELD_BYTES = 2;
const STATEMENT_ORDER_BYTES = 6;

type Entry = readonly [Key, StatementOrder];

export function isOrderRecord(key: Key): boolean {
  return key.startsWith(PREFIX) || (key.endsWith(ORDER_RECORD_KEY_SUFFIX) && isRecordKey(key));
}

/**
 * Adds the order records of a transaction to its buffer, and calls `yieldPoint` in between.
 * Rejects with TransactionError if the buffer is full.
 */
export async function writeOrderRecords(
  buffer: Membuffer,
  startTs: Ts,
  yieldPoint: () => Promise<void>,
): Promise<void> {
  const writes = buffer.view({ start: MIN_KEY }, false);
  for (let number = 0n, next = writes.next(); next.done !== true; number++) {
    if (number > 0n) await yieldPoint();
    const entries: Entry[] = [];
    for (let count = 0; count < WRITES_PER_YIELD && next.done !== true; count++, next = writes.next()) {
      const [key, { order }] = next.value;
      if (order !== undefined) entries.push([key, order]);
    }
    if (entries.every(([key]) => isRecordKey(key) && key.length <= MAX_ROW_KEY_BYTES)) {
      for (const key of encodeEntriesAsKeys(entries)) buffer.write(key, null, undefined, false);
    } else if (entries.length > 0) {
      const key = `${PREFIX}${encodeUint64(startTs)}${encodeUint64(number)}` as Key;
      buffer.write(key, encodeEntriesAsValue(entries), undefined, false);
    }
  }
}

function encodeEntriesAsValue(entries: readonly Entry[]): Uint8Array {
  const parts = entries.map((entry, i) => encodeEntry(entry, entries[i - 1]?.[0] ?? '', VALUE_FORMAT_LENGTH_BYTES));
  return Buffer.from(encodeNumber(VALUE_ENCODED_FORMAT, 1) + parts.join(''), 'latin1');
}

function* encodeEntriesAsKeys(entries: readonly Entry[]): Generator<Key> {
  for (let at = 0; at < entries.length;) {
    const [first, order] = entries[at++]!;
    let key = first + encodeNumber(order, STATEMENT_ORDER_BYTES);
    for (; at < entries.length && key.length < TARGET_RECORD_KEY_BYTES; at++)
      key += encodeEntry(entries[at]!, entries[at - 1]![0], LENGTH_FIELD_BYTES);
    yield (key +
      encodeNumber(first.length, LENGTH_FIELD_BYTES) +
      encodeNumber(ORDER_RECORD_FORMAT, 1) +
      ORDER_RECORD_KEY_SUFFIX) as Key;
  }
}

function encodeEntry([key, order]: Entry, previous: string, lengthBytes: number): string {
  let shared = 0;
  while (shared < key.length && key[shared] === previous[shared]) shared++;
  const lengths = encodeNumber(shared, lengthBytes) + encodeNumber(key.length - shared, lengthBytes);
  return lengths + key.slice(shared) + encodeNumber(order, STATEMENT_ORDER_BYTES);
}

function encodeNumber(value: number, bytes: number): string {
  let encoded = '';
  for (let rest = value; encoded.length < bytes; rest = Math.floor(rest / 256))
    encoded = String.fromCharCode(rest % 256) + encoded;
  return encoded;
}

/**
 * Returns the contents of a committed order record for `decodeOrderRecord`, which start with its format. Returns
 * undefined for the deletion of a record of format 1.
 */
export function orderRecordContents(key: Key, value: Uint8Array | undefined): Uint8Array | undefined {
  if (key.startsWith(PREFIX)) return value;
  const formatAt = key.length - ORDER_RECORD_KEY_SUFFIX.length - 1;
  const lengthAt = formatAt - LENGTH_FIELD_BYTES;
  const firstLengths = encodeNumber(0, LENGTH_FIELD_BYTES) + key.slice(lengthAt, formatAt);
  return Buffer.from(key[formatAt] + firstLengths + key.slice(0, lengthAt), 'latin1');
}

/** Yields the keys of a record in ascending order, each with its statement order. There is at least one. */
export function* decodeOrderRecord(contents: Uint8Array): Generator<Entry> {
  const bytes = Buffer.from(contents.buffer, contents.byteOffset, contents.byteLength);
  const [format] = bytes;
  if (format !== VALUE_ENCODED_FORMAT && format !== ORDER_RECORD_FORMAT)
    throw new Error(`a newer version of Shoal wrote an order record of format ${format}; upgrade the binlog nodes`);
  const lengthBytes = format === VALUE_ENCODED_FORMAT ? VALUE_FORMAT_LENGTH_BYTES : LENGTH_FIELD_BYTES;
  let key = '';
  for (let at = 1; at < bytes.length;) {
    const start = at + 2 * lengthBytes;
    const end = start + bytes.readUIntBE(at + lengthBytes, lengthBytes);
    key = key.slice(0, bytes.readUIntBE(at, lengthBytes)) + bytes.toString('latin1', start, end);
    yield [key as Key, bytes.readUIntBE(end, STATEMENT_ORDER_BYTES)];
    at = end + STATEMENT_ORDER_BYTES;
  }
}
