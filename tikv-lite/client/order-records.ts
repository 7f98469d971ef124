/**
 * Order records tell the binlog in which order a transaction changed its keys when the stores are TiKV. Shoal's stores
 * keep the statement order with each version, but TiKV has no field for it. The transaction therefore commits the order
 * as extra key-value pairs, which the binlog deletes after it has read them.
 *
 *   key:   prefix, start_ts(8), number of the record(8)
 *   value: format(1), and for each changed key in ascending order:
 *          length shared with the previous key(4), length of the rest(4), the rest, statement order(6)
 */

import { encodeUint64, type Key, type KeyRange, keyOf, MIN_KEY, prefixRange, type Ts } from '../../base/index.ts';
import type { StatementOrder } from '../mvcc/statement-order.ts';
import type { Membuffer } from './membuffer.ts';

export const ORDER_RECORD_FORMAT = 1;
const PREFIX = keyOf('mshoal:binlog:order:');
/** The key range of the order records of all transactions. */
export const orderRecords: KeyRange = prefixRange(PREFIX);
/** The number of buffered writes that one record covers at most. */
const WRITES_PER_RECORD = 1024;
const LENGTH_BYTES = 4;
const ORDER_BYTES = 6;

type Entry = readonly [Key, StatementOrder];

export function isOrderRecord(key: Key): boolean {
  return key.startsWith(PREFIX);
}

/**
 * Adds the order records of a transaction to its buffer, and calls `yieldPoint` between two records. Rejects with
 * TransactionError if the buffer is full.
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
    for (let count = 0; count < WRITES_PER_RECORD && next.done !== true; count++, next = writes.next()) {
      const [key, { order }] = next.value;
      if (order !== undefined) entries.push([key, order]);
    }
    const key = `${PREFIX}${encodeUint64(startTs)}${encodeUint64(number)}` as Key;
    if (entries.length > 0) buffer.write(key, encodeOrderRecord(entries), undefined, false);
  }
}

function encodeOrderRecord(entries: readonly Entry[]): Uint8Array {
  const parts = [Buffer.of(ORDER_RECORD_FORMAT)];
  let previous = '';
  for (const [key, order] of entries) {
    let shared = 0;
    while (shared < key.length && key[shared] === previous[shared]) shared++;
    const rest = key.slice(shared);
    const entry = Buffer.allocUnsafe(2 * LENGTH_BYTES + rest.length + ORDER_BYTES);
    entry.writeUInt32BE(shared, 0);
    entry.writeUInt32BE(rest.length, LENGTH_BYTES);
    entry.write(rest, 2 * LENGTH_BYTES, 'latin1');
    entry.writeUIntBE(order, entry.length - ORDER_BYTES, ORDER_BYTES);
    parts.push(entry);
    previous = key;
  }
  return Buffer.concat(parts);
}

/** Yields the keys of a record in ascending order, each with its statement order. There is at least one. */
export function* decodeOrderRecord(value: Uint8Array): Generator<Entry> {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  if (bytes[0] !== ORDER_RECORD_FORMAT)
    throw new Error(`a newer version of Shoal wrote an order record of format ${bytes[0]}; upgrade the binlog nodes`);
  let key = '';
  for (let at = 1; at < bytes.length; ) {
    const start = at + 2 * LENGTH_BYTES;
    const end = start + bytes.readUInt32BE(at + LENGTH_BYTES);
    key = key.slice(0, bytes.readUInt32BE(at)) + bytes.toString('latin1', start, end);
    yield [key as Key, bytes.readUIntBE(end, ORDER_BYTES)];
    at = end + ORDER_BYTES;
  }
}
