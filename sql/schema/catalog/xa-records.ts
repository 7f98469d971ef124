/**
 * The records of XA transactions in the KV store. A record decides the state of its transaction for the whole cluster,
 * and changes only in small transactions of its own. `sql/session/state/xa-transactions.ts` describes the protocol.
 *
 * A record also stands in for the transaction's metadata locks, which exist only in the memory of one server.
 *
 * The records are hashed into a fixed number of keys. With a key for each XID, every scan would have to pass the
 * deleted keys of all transactions since the last garbage collection.
 */

import { type Key, type KeyRange, keyOf, prefixRange, rangesOverlap, type Ts } from '../../../base/index.ts';
import type { XaStatement } from '../../../parser/index.ts';
import type { PreparedLocks, Reader, Storage, Transaction } from '../../../tikv-lite/index.ts';
import type { HeldTableLock } from '../../coordination/locks/metadata-locks.ts';
import { decodeRecord, encodeRecord } from '../../metadata/json-records.ts';
import { scanAll } from '../../metadata/range-scans.ts';
import type { XaMetadataRecord } from './binlog-records.ts';

const PREFIX = 'mshoal:xa:';
const XID_HASH_BUCKETS = 4096;
export const FORMAT = 1;

export type Xid = NonNullable<XaStatement['xid']>;

export interface XaRecord {
  /** Distinguishes the transactions that use the same XID one after another. */
  readonly id: string;
  readonly xid: Xid;
  readonly state: 'active' | 'preparing' | 'prepared' | 'committing' | 'rolling back';
  /** When it entered this state, as a timestamp in decimal. */
  readonly since: string;
  /** The host:port of the server on which it started. */
  readonly address: string;
  /** That server's registration, whose end also ends a transaction that is not prepared. Absent for a single server. */
  readonly gateway?: { readonly id: string; readonly registeredTs: string } | undefined;
  /** The tables on which it held metadata locks at XA PREPARE. */
  readonly tables: readonly HeldTableLock[];
  /** Absent if it has neither written nor locked anything. */
  readonly locks?: (Omit<PreparedLocks, 'startTs'> & { readonly startTs: string }) | undefined;
  readonly hasWrites?: boolean | undefined;
  /** In state 'committing', the binlog record that commits with it. */
  readonly note?: XaMetadataRecord | undefined;
}

/** Returns the part of an XID that must be unique, which excludes the format id. */
export function uniqueNameOf({ gtrid, bqual }: Xid): string {
  return `${gtrid.length}:${gtrid}${bqual}`;
}

export function isSameXid(a: Xid, b: Xid): boolean {
  return a.formatId === b.formatId && a.gtrid === b.gtrid && a.bqual === b.bqual;
}

export function locksOf({ locks }: XaRecord): PreparedLocks | undefined {
  return locks && { ...locks, startTs: BigInt(locks.startTs) as Ts };
}

/** Hashes with FNV-1a. */
function bucketKey(xid: Xid): Key {
  const name = uniqueNameOf(xid);
  let hash = 0x811c_9dc5;
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x0100_0193) >>> 0;
  return keyOf(`${PREFIX}${(hash % XID_HASH_BUCKETS).toString(16).padStart(3, '0')}`);
}

function decodeBucket(value: Uint8Array | undefined): readonly XaRecord[] {
  if (value === undefined) return [];
  const { format, records } = decodeRecord<{ format: number; records: XaRecord[] }>(value);
  if (format !== FORMAT) throw new Error(`XA records have format ${format}, which needs a newer version of Shoal`);
  return records;
}

/** Returns the record that uses the XID, with any format id. */
export async function readXaRecord(reader: Reader, xid: Xid): Promise<XaRecord | undefined> {
  const name = uniqueNameOf(xid);
  return decodeBucket(await reader.get(bucketKey(xid))).find((record) => uniqueNameOf(record.xid) === name);
}

/** Replaces or, without `record`, deletes the record of an XID. */
export async function writeXaRecord(transaction: Transaction, xid: Xid, record: XaRecord | undefined): Promise<void> {
  const key = bucketKey(xid);
  const name = uniqueNameOf(xid);
  const records = decodeBucket(await transaction.get(key)).filter((other) => uniqueNameOf(other.xid) !== name);
  if (record !== undefined) records.push(record);
  if (records.length === 0) transaction.delete(key);
  else transaction.put(key, encodeRecord({ format: FORMAT, records }));
}

/** Returns all records as of `ts`, by default as of now. */
export async function readXaRecords(storage: Storage, ts?: Ts): Promise<readonly XaRecord[]> {
  const buckets = await scanAll(storage.snapshot(ts ?? (await storage.currentTs())), prefixRange(keyOf(PREFIX)));
  return buckets.flatMap(({ value }) => decodeBucket(value));
}

/** Returns whether an XA transaction holds a table for which `conflicts` is true. */
export async function isHeldByXa(storage: Storage, conflicts: (table: HeldTableLock) => boolean): Promise<boolean> {
  return (await readXaRecords(storage)).some(({ tables }) => tables.some(conflicts));
}

/** Returns whether an XA transaction may have locks in the range. */
export async function isLockedByXa(storage: Storage, range: KeyRange): Promise<boolean> {
  return (await readXaRecords(storage)).some(({ locks }) =>
    locks?.ranges.some((locked) => rangesOverlap(locked, range)),
  );
}
