/**
 * The recycle bin lists the dropped and truncated tables and the dropped databases whose rows have not been destroyed
 * yet. An entry commits with the statement that removed the object. It holds no definition: that is read at the entry's
 * timestamp, which stays possible for as long as the rows exist.
 *
 * The entry decides the race between FLASHBACK and the destruction of the rows. Both delete it in a transaction, so only
 * one of them commits, and `discarded-ranges.ts` destroys ranges only after it has.
 */

import { groupBy, type Key, type Ts } from '../../../base/index.ts';
import {
  maxPossibleSafePoint,
  type Reader,
  readRetention,
  type Storage,
  type Transaction,
} from '../../../tikv-lite/index.ts';
import { decodeRecord, encodeRecord } from '../../metadata/json-records.ts';
import { recycleBin, recycleBinKey } from '../../metadata/meta-keys.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { pagesOf } from '../../metadata/range-scans.ts';
import type { StatementAccess } from '../../statement/statement-access.ts';

export interface RecycledObject {
  /** The id of the table or database. */
  readonly id: number;
  readonly database: string;
  /** Absent in the entry of a database. Its tables have entries of their own, with the same timestamp. */
  readonly table?: string | undefined;
  readonly statement: 'DROP TABLE' | 'TRUNCATE TABLE' | 'DROP DATABASE';
  /** The start timestamp of the schema change, at which the object still exists. */
  readonly ts: Ts;
  /** The ids of the table's records in `discarded-ranges.ts`. */
  readonly ranges: readonly number[];
  /** The next AUTO_INCREMENT value, in decimal. The stored counter is higher, because it includes reserved ids. */
  readonly nextId?: string | undefined;
  /** The estimated row count, if it is known. */
  readonly rows?: number | undefined;
}

export function putRecycled(transaction: Transaction, entry: Omit<RecycledObject, 'ts'>): void {
  transaction.put(recycleBinKey(entry.id), encodeRecord({ ...entry, ts: String(transaction.startTs) }));
}

function decode(value: Uint8Array): RecycledObject {
  const entry = decodeRecord<Omit<RecycledObject, 'ts'> & { readonly ts: string }>(value);
  return { ...entry, ts: BigInt(entry.ts) as Ts };
}

/** Returns the oldest timestamp that is within tidb_gc_life_time. */
export async function oldestRecoverable(storage: Storage): Promise<Ts> {
  return maxPossibleSafePoint(await readRetention(storage), await storage.currentTs());
}

/** Returns the entries from `oldest` on that satisfy `isWanted`, newest first. */
export async function listRecycled(
  reader: Reader,
  oldest: Ts,
  isWanted: (entry: RecycledObject) => boolean,
): Promise<readonly RecycledObject[]> {
  const found: RecycledObject[] = [];
  const scanner = reader.scan(recycleBin, {});
  for await (const page of pagesOf(scanner))
    found.push(...page.map(({ value }) => decode(value)).filter((entry) => entry.ts >= oldest && isWanted(entry)));
  return found.sort((a, b) => Number(b.ts - a.ts));
}

/** Returns the entries that the account may know of: those that it could read as a whole, both now and at their time. */
export async function readableEntries(
  entries: readonly RecycledObject[],
  access: StatementAccess,
): Promise<readonly RecycledObject[]> {
  const mayRead = (reader: StatementAccess, { database, table }: RecycledObject): boolean =>
    table === undefined
      ? reader.hasDatabasePrivilege(database, 'SELECT')
      : reader.tablePrivileges(database, table).has('SELECT');
  const readable: RecycledObject[] = [];
  const candidates = entries.filter((entry) => mayRead(access, entry));
  for (const [ts, together] of groupBy(candidates, (entry) => entry.ts)) {
    const atDrop = await access.at(ts);
    for (const entry of together) if (mayRead(atDrop, entry)) readable.push(entry);
  }
  return readable;
}

/** Deletes the entries up to `upTo`. Once it has returned, no FLASHBACK of them can commit. Throws TransactionError. */
export async function expireRecycled(storage: Storage, upTo: Ts): Promise<void> {
  const scanner = storage.snapshot(await storage.currentTs()).scan(recycleBin, {});
  for await (const page of pagesOf(scanner)) {
    const due = page.filter(({ value }) => decode(value).ts <= upTo).map(({ key }) => key);
    if (due.length > 0) await inTransaction(storage, (transaction) => deleteExpiredEntries(transaction, due, upTo));
  }
}

/** A table may have been recovered and dropped again since the scan, so its entry is read again. */
async function deleteExpiredEntries(transaction: Transaction, keys: readonly Key[], upTo: Ts): Promise<void> {
  for (const [key, value] of await transaction.batchGet(keys)) if (decode(value).ts <= upTo) transaction.delete(key);
}
