/**
 * The stored form of a table's id counters. A counter holds the highest value that may have been allocated, and the
 * record beside it names the sequencer that hands out the top of that range.
 *
 * Code outside this folder cannot name a single counter's key, so it changes counters only through `IdAllocator`.
 */

import type { DatabaseId, Key } from '../../../base/index.ts';
import type { TableInfo } from '../../../engine/index.ts';
import type { Reader, Transaction } from '../../../tikv-lite/index.ts';
import { decodeRecord, encodeCounter, encodeRecord, parseCounter } from '../../metadata/json-records.ts';
import { idRecoveryMarkKey, tableCounterKey } from '../../metadata/meta-keys.ts';
import { withinCounterLimit } from './id-series.ts';

/** What the keys of a table's counters are made of. */
export type CountedTable = Pick<TableInfo, 'id' | 'databaseId' | 'counterHome'>;

/** The last values of a table's counters, or 0 for one that has not been used. */
export interface CounterValues {
  readonly autoIncrement: bigint;
  readonly rowId: bigint;
}

/** Says who has the ids above `base`. The numbers are decimal, and apply only while the counter equals `last`. */
export interface OwnerRecord {
  /** 'pd' or a gateway's id. Absent while the counter is moved in the store. */
  readonly owner?: string;
  /** The epoch in the owner's sequencer. Without an owner, it is the token of the latest move. */
  readonly epoch: string;
  readonly base: string;
  readonly last: string;
  /** Until this TSO time the counter gets no owner, because a gateway could not reach the last one. */
  readonly unownedUntilMs?: number | undefined;
}

export interface StoredCounter {
  readonly stored: bigint;
  readonly record: OwnerRecord | undefined;
}

/** A table keeps the keys of its counters for as long as it keeps its id, whichever database it moves to. */
export function counterDatabaseId({ id, databaseId, counterHome }: CountedTable): DatabaseId {
  return counterHome?.tableId === id ? counterHome.databaseId : databaseId;
}

export function counterKeys(table: CountedTable): Readonly<Record<keyof CounterValues, Key>> {
  const home = counterDatabaseId(table);
  return { autoIncrement: tableCounterKey(home, `IID:${table.id}`), rowId: tableCounterKey(home, `TID:${table.id}`) };
}

export function ownerKey(counter: Key): Key {
  return `mshoal:counter-owner:${counter}` as Key;
}

/** Returns all keys that are stored for a table's counters, for backing them up or deleting them with the table. */
export function idAllocatorKeys(table: CountedTable): Key[] {
  const { autoIncrement, rowId } = counterKeys(table);
  return [rowId, autoIncrement, idRecoveryMarkKey(autoIncrement), ownerKey(autoIncrement)];
}

/** Returns the upper bounds of a table's ids, and its crash recovery mark, in a snapshot or a backup. */
export async function readStoredValues(
  source: Pick<Reader, 'get'>,
  table: CountedTable,
): Promise<CounterValues & { readonly mark: Uint8Array | undefined }> {
  const keys = counterKeys(table);
  return {
    autoIncrement: parseCounter(await source.get(keys.autoIncrement)),
    rowId: parseCounter(await source.get(keys.rowId)),
    mark: await source.get(idRecoveryMarkKey(keys.autoIncrement)),
  };
}

export function decodeCounter(value: Uint8Array | undefined, record: Uint8Array | undefined): StoredCounter {
  return { stored: withinCounterLimit(parseCounter(value)), record: record && decodeRecord(record) };
}

export async function readCounter(reader: Reader, key: Key): Promise<StoredCounter> {
  const values = await reader.batchGet([key, ownerKey(key)]);
  return decodeCounter(values.get(key), values.get(ownerKey(key)));
}

/** Replaces a counter that the transaction has read as `before`. */
export function writeCounter(transaction: Transaction, key: Key, before: StoredCounter, after: StoredCounter): void {
  transaction.put(key, encodeCounter(after.stored));
  if (after.record !== undefined) transaction.put(ownerKey(key), encodeRecord(after.record));
  else if (before.record !== undefined) transaction.delete(ownerKey(key));
}

/** Returns the value above which all reserved ids belong to this epoch, or undefined if the last one does not. */
export function baseOfEpoch({ stored, record }: StoredCounter, owner: string, epoch: bigint): bigint | undefined {
  const isOwn = record?.owner === owner && record.epoch === `${epoch}` && record.last === `${stored}`;
  return isOwn ? BigInt(record.base) : undefined;
}
