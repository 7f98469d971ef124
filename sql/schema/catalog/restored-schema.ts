/** Changes of a restored cluster before and after its binlog is replayed: its settings, scheduled events and TTL. */

import { type KeyRange, type KvPair, keyOf, nextKey, prefixRange } from '../../../base/index.ts';
import type { Storage, Transaction } from '../../../tikv-lite/index.ts';
import { mysqlVersionKey } from '../../metadata/meta-keys.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { pagesOf } from '../../metadata/range-scans.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';
import { type BinlogSettings, binlogSettingsKey, decodeBinlogSettings, encodeBinlogRecord } from './binlog-records.ts';
import type { Catalog } from './catalog.ts';
import { withTtlDisabled } from './table-ttl.ts';

/**
 * Disables all enabled events, as on a replica, because the binlog to be replayed already contains their effects.
 * Returns their ids.
 */
export async function suspendEvents(catalog: Catalog): Promise<readonly number[]> {
  return updateScheduledEvents(catalog, ({ status }) => (status === 'ENABLED' ? 'REPLICA_SIDE_DISABLED' : status));
}

export async function resumeEvents(catalog: Catalog, ids: readonly number[]): Promise<void> {
  const asleep = new Set(ids);
  await updateScheduledEvents(catalog, ({ status }, id) => (asleep.has(id) ? 'ENABLED' : status));
}

/** Sets TTL_ENABLE='OFF' on all tables, since the replayed binlog may have enabled it. */
export function disableTtl(catalog: Catalog): Promise<void> {
  return catalog.changeSchema((schema) => {
    for (const { info, tables } of schema.snapshot.databases.values()) {
      for (const table of tables.values()) {
        const disabled = withTtlDisabled(table);
        if (disabled !== table) schema.putTable(info, disabled);
      }
    }
  });
}

type EventInfo = NonNullable<ProgramInfo['event']>;

function updateScheduledEvents(
  catalog: Catalog,
  statusOf: (event: EventInfo, id: number) => EventInfo['status'],
): Promise<readonly number[]> {
  return catalog.changeSchema((schema) => {
    const changed: number[] = [];
    for (const { info, programs } of schema.snapshot.databases.values()) {
      for (const program of programs?.values() ?? []) {
        const { event, id } = program;
        const status = event && statusOf(event, id);
        if (event === undefined || status === undefined || status === event.status) continue;
        schema.putProgram(info, { ...program, event: { ...event, status } });
        changed.push(id);
      }
    }
    return changed;
  });
}

export async function clearRange(transaction: Transaction, range: KeyRange): Promise<void> {
  for await (const page of pagesOf(transaction.scan(range, {}))) for (const { key } of page) transaction.delete(key);
}

/** Restores the user-configurable binlog settings, and keeps the identity of this cluster's own log. */
async function putBinlogSettings(transaction: Transaction, restored: BinlogSettings): Promise<void> {
  const own = await transaction.get(binlogSettingsKey);
  if (own === undefined) return;
  const { maxFileBytes, rowMetadata, expireSeconds, keepsExpired, slotMaxBytes } = restored;
  const settings = {
    ...decodeBinlogSettings(own),
    maxFileBytes,
    rowMetadata,
    expireSeconds,
    keepsExpired,
    slotMaxBytes,
  };
  transaction.put(binlogSettingsKey, encodeBinlogRecord(settings));
}

/** The key ranges of persistent settings, most of which the binlog does not record. See `restoreSettings`. */
export const persistedSettingKeyRanges: readonly KeyRange[] = [
  prefixRange(keyOf('mshoal:variable:')),
  { start: binlogSettingsKey, end: nextKey(binlogSettingsKey) },
  { start: mysqlVersionKey, end: nextKey(mysqlVersionKey) },
];

/** Replaces the persistent settings with `pairs`, which must hold all keys of `persistedSettingKeyRanges`. */
export async function putSettings(transaction: Transaction, pairs: readonly KvPair[]): Promise<void> {
  await clearRange(transaction, persistedSettingKeyRanges[0] as KeyRange);
  for (const { key, value } of pairs) {
    if (key === binlogSettingsKey) await putBinlogSettings(transaction, decodeBinlogSettings(value));
    else transaction.put(key, value);
  }
}

export function restoreSettings(storage: Storage, pairs: readonly KvPair[]): Promise<void> {
  return inTransaction(storage, (transaction) => putSettings(transaction, pairs));
}
