/**
 * Hash sharding of rows across columnar nodes. If the first primary key column is an integer, only that column is
 * hashed, so rows of different tables with the same value are co-located and can be joined locally. Otherwise, the
 * whole key is hashed.
 */

import { type Datum, HANDLE_START, type PackedRows, type TableInfo } from '../../engine/index.ts';
import type { ChangeBatch } from './storage/change-batch.ts';

/** Shard number `index` out of `of` shards, counted from 0. */
export interface Shard {
  readonly index: number;
  readonly of: number;
}

/** Returns the name of the directory that holds a shard, such as `1-of-2`. Unsharded replicas have none. */
export function directoryOfShard(shard: Shard | undefined): string {
  return shard === undefined ? '' : `${shard.index + 1}-of-${shard.of}`;
}

/** This bit is set in the key encoding of a non-negative integer. */
const SIGN_BIT = 0x8000_0000;
/** The type flags of a signed and an unsigned integer as the first column of a composite key. */
const INT_KEY_TYPE_FLAG = 3;
const UINT_KEY_TYPE_FLAG = 4;
const HASH_MULTIPLIER = 0x27d4_eb2f;
const UINT32_RANGE = 2 ** 32;

/**
 * Returns the shard of a 64-bit integer, given as two halves. The hash differs from the one in a replica's key index,
 * so that the keys of one shard still spread evenly there.
 */
function shardOfInt64(high: number, low: number, of: number): number {
  let hash = Math.imul(high ^ 0x165667b1, HASH_MULTIPLIER) ^ low;
  hash = Math.imul(hash ^ (hash >>> 15), HASH_MULTIPLIER);
  hash = Math.imul(hash ^ (hash >>> 13), 0x9e37_79b1);
  return ((hash ^ (hash >>> 16)) >>> 0) % of;
}

function shardOfKey(bytes: Buffer, start: number, end: number, isInteger: boolean, of: number): number {
  if (isInteger) return shardOfInt64(bytes.readInt32BE(start) ^ SIGN_BIT, bytes.readInt32BE(start + 4), of);
  const flag = bytes[start];
  if (flag === INT_KEY_TYPE_FLAG) return shardOfKey(bytes, start + 1, end, true, of);
  if (flag === UINT_KEY_TYPE_FLAG) return shardOfInt64(bytes.readInt32BE(start + 1), bytes.readInt32BE(start + 5), of);
  let hash = 0;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ bytes[at]!, HASH_MULTIPLIER) + (hash >>> 13);
  return shardOfInt64(0, hash, of);
}

/** Returns the shard of a value of an integer column. NULL is treated as 0. */
export function shardOfValue(value: Datum, of: number): number {
  if (typeof value === 'bigint') {
    return shardOfInt64(Number(BigInt.asIntN(32, value >> 32n)), Number(BigInt.asIntN(32, value)), of);
  }
  const number = Number(value ?? 0);
  return shardOfInt64(Math.floor(number / UINT32_RANGE) | 0, number | 0, of);
}

/** Returns the offset of the sharding column, or undefined if the whole key is hashed. */
export function shardColumnOf(table: TableInfo): number | undefined {
  const first = table.indexes.find(({ primary }) => primary)?.columns[0];
  const column = table.columns[first?.columnOffset ?? -1];
  const isKey = table.isCommonHandle || table.pkIsHandle;
  return isKey && column?.type.class === 'int' && column.type.name !== 'bit' ? column.offset : undefined;
}

function rowsOfShard({ bytes, places, count }: PackedRows, isInteger: boolean, { index, of }: Shard): Int32Array {
  const found = new Int32Array(count);
  let length = 0;
  for (let i = 0; i < count; i++) {
    const start = places[4 * i]! + HANDLE_START;
    if (shardOfKey(bytes, start, places[4 * i + 1]!, isInteger, of) === index) found[length++] = i;
  }
  return found.subarray(0, length);
}

/** Returns the rows that belong to the shard. `isInteger` says whether their handles are integers. */
export function filterRowsByShard(shard: Shard, rows: PackedRows, isInteger: boolean): PackedRows {
  return rowsAt(rows, rowsOfShard(rows, isInteger, shard));
}

function rowsAt({ bytes, places }: PackedRows, found: Int32Array): PackedRows {
  const kept = new Int32Array(4 * found.length);
  for (const [i, at] of found.entries()) kept.set(places.subarray(4 * at, 4 * at + 4), 4 * i);
  return { bytes, places: kept, count: found.length };
}

export function filterChangesByShard(shard: Shard, batch: ChangeBatch, isInteger: boolean): ChangeBatch {
  const found = rowsOfShard(batch.rows, isInteger, shard);
  return { rows: rowsAt(batch.rows, found), commitTs: (at) => batch.commitTs(found[at]!) };
}
