/** Where the log of the cluster is to go, and which gateway takes it there: records that all of them see. */

import { type Key, type KeyRange, keyOf, nextKey } from '../base/index.ts';
import { inTransaction, type LogBackupStatus } from '../sql/index.ts';
import type { Storage } from '../tikv-lite/index.ts';

const TARGET: Key = keyOf('mshoal:backup:log');
const SHIPPER: Key = keyOf('mshoal:backup:shipper');
/** The URL of a target that has parameters, credentials among them. */
const ACCESS: Key = keyOf('mshoal:backup:access');
/** What no copy may hold: whoever can read a backup could write it, too. */
export const secretRange: KeyRange & { readonly end: Key } = { start: ACCESS, end: nextKey(ACCESS) };

export interface ShippingOrder {
  readonly target: string;
  /** Of the target's mark: another machine may have something else below the same path. */
  readonly targetId: string;
  /** What is older need not be there. */
  readonly sinceMs: number;
}

export interface ShipperRecord {
  readonly owner: string;
  /** By the placement driver's clock; afterwards another gateway may take over. */
  readonly untilMs: number;
  readonly status?: LogBackupStatus | undefined;
}

function decode<T>(value: Uint8Array | undefined): T | undefined {
  return value === undefined ? undefined : (JSON.parse(Buffer.from(value).toString()) as T);
}

function encode(record: object): Buffer {
  return Buffer.from(JSON.stringify(record));
}

export async function readOrder(storage: Storage): Promise<ShippingOrder | undefined> {
  return decode(await storage.getLatest(TARGET));
}

export async function readAccess(storage: Storage): Promise<string | undefined> {
  const value = await storage.getLatest(ACCESS);
  return value && Buffer.from(value).toString();
}

export function writeOrder(storage: Storage, order: ShippingOrder | undefined, access?: string): Promise<void> {
  return inTransaction(storage, (transaction) => {
    if (order === undefined) {
      transaction.delete(TARGET);
      transaction.delete(SHIPPER);
    } else transaction.put(TARGET, encode(order));
    if (access === undefined) transaction.delete(ACCESS);
    else transaction.put(ACCESS, Buffer.from(access));
  });
}

export async function readShipper(storage: Storage): Promise<ShipperRecord | undefined> {
  return decode(await storage.getLatest(SHIPPER));
}

/** False where another gateway has the log and is still there. */
export async function takeLog(storage: Storage, record: ShipperRecord, nowMs: number): Promise<boolean> {
  let isOurs = false;
  await inTransaction(storage, async (transaction) => {
    const found = decode<ShipperRecord>(await transaction.get(SHIPPER));
    isOurs = found === undefined || found.owner === record.owner || found.untilMs <= nowMs;
    if (isOurs) transaction.put(SHIPPER, encode(record));
  });
  return isOurs;
}
