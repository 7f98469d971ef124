/** Metadata records that are stored in the KV store as JSON in UTF-8. A counter is a bare number of any size. */

import type { Key, KeyRange } from '../../base/index.ts';
import type { Reader } from '../../tikv-lite/index.ts';
import { scanAll } from './range-scans.ts';

export function encodeRecord<T>(record: T): Buffer {
  return Buffer.from(JSON.stringify(record));
}

export function decodeRecord<T>(value: Uint8Array): T {
  return JSON.parse(Buffer.from(value).toString()) as T;
}

export async function readRecord<T>(reader: Reader, key: Key): Promise<T | undefined> {
  const value = await reader.get(key);
  return value && decodeRecord<T>(value);
}

export async function readRecords<T>(reader: Reader, range: KeyRange): Promise<T[]> {
  return (await scanAll(reader, range)).map(({ value }) => decodeRecord<T>(value));
}

export function parseCounter(value: Uint8Array | undefined): bigint {
  return value === undefined ? 0n : BigInt(Buffer.from(value).toString('latin1'));
}

export function encodeCounter(value: bigint): Buffer {
  return Buffer.from(value.toString(), 'latin1');
}
