/**
 * The rows of `innodb_trx`, `data_locks` and `data_lock_waits`: open transactions, their row locks and their lock
 * waits. They cover only this server's connections. A transaction's id is its start timestamp.
 */

import { type Key, physicalMsOf, type Ts } from '../../base/index.ts';
import {
  DateTime,
  decodeIntHandle,
  decodeKeyPart,
  handleOfRecordKey,
  type IndexInfo,
  indexIdOfKey,
  isRecordKey,
  needsRestoredData,
  type TableInfo,
  tableIdOfKey,
  textFunction,
} from '../../engine/index.ts';
import { hex } from '../cluster/region-keys.ts';
import type { Process } from '../monitoring/process-list.ts';
import { mayKnow, type RowProviders, type VirtualContext, type VirtualRow } from './virtual-rows.ts';

/** The maximum number of locks listed per transaction. INNODB_TRX counts all of them. */
const MAX_LISTED_LOCKS = 100_000;
/** The length of the LOCK_DATA column. */
const MAX_LOCK_DATA = 8192;
const MAX_KEY_IN_ID = 80;
const INDEX_PREFIX_BYTES = 19;

interface Holder {
  readonly process: Process;
  readonly startTs: Ts;
  readonly activity: NonNullable<NonNullable<Process['transaction']['open']>['activity']>;
}

function* holders(context: VirtualContext): Generator<Holder> {
  for (const process of context.server.processes.all().filter(mayKnow(context))) {
    const { open } = process.transaction;
    if (open?.activity !== undefined) yield { process, startTs: open.startTs, activity: open.activity };
  }
}

/** Converts a time to the session's time zone. */
export function timeOf(epochMs: number, { statement }: VirtualContext): DateTime | null {
  const seconds = Math.floor(epochMs / 1000) + statement.evaluation.timeZone.offsetSecondsAt(epochMs * 1000);
  return DateTime.fromEpochMicros(seconds * 1_000_000) ?? null;
}

function lockId(startTs: Ts, key: Key): string {
  return `${startTs}:${hex(key.slice(-MAX_KEY_IN_ID / 2) as Key)}`;
}

function* transactions(context: VirtualContext): Generator<VirtualRow> {
  const { clock } = context.server.env;
  for (const { process, startTs, activity } of holders(context)) {
    const { lockCount, writeCount, waitsFor } = activity;
    const { isolation, isReadOnly } = process.transaction;
    const waitedMs = waitsFor === undefined ? 0 : clock.monotonicMs() - waitsFor.sinceMs;
    yield {
      trx_id: startTs,
      trx_state: waitsFor === undefined ? 'RUNNING' : 'LOCK WAIT',
      trx_started: timeOf(physicalMsOf(startTs), context),
      trx_requested_lock_id: waitsFor === undefined ? null : lockId(startTs, waitsFor.key),
      trx_wait_started: waitsFor === undefined ? null : timeOf(clock.nowMicros() / 1000 - waitedMs, context),
      trx_weight: lockCount + writeCount,
      trx_mysql_thread_id: process.connectionId,
      trx_query: process.info()?.slice(0, 1024) ?? null,
      trx_operation_state: process.command() === 'Sleep' ? null : process.stage(),
      trx_rows_locked: lockCount,
      trx_rows_modified: writeCount,
      trx_isolation_level: isolation.replace('-', ' '),
      trx_unique_checks: 1,
      trx_foreign_key_checks: 1,
      trx_is_read_only: isReadOnly ? 1 : 0,
    };
  }
}

interface NamedTable {
  readonly database: string;
  readonly info: TableInfo;
}

function tablesById({ catalog }: VirtualContext): ReadonlyMap<number, NamedTable> {
  const tables = new Map<number, NamedTable>();
  for (const { info: database, tables: own } of catalog.databases.values()) {
    for (const info of own.values()) tables.set(info.id, { database: database.name, info });
  }
  return tables;
}

/** Returns MySQL's name for the key's index, and the key's values as text. */
function describeKey(key: Key, { info }: NamedTable): readonly [string, string] {
  if (!isRecordKey(key)) {
    const index = info.indexes.find(({ id }) => id === indexIdOfKey(key));
    return [index?.name ?? '', index === undefined ? '' : partsText(key.slice(INDEX_PREFIX_BYTES), info, index)];
  }
  const handle = handleOfRecordKey(key);
  const primary = info.indexes.find((index) => index.primary);
  if (info.isCommonHandle && primary !== undefined) return ['PRIMARY', partsText(handle, info, primary)];
  return [info.pkIsHandle ? 'PRIMARY' : 'GEN_CLUST_INDEX', String(decodeIntHandle(handle))];
}

/** Formats a key's values. A string whose key holds only collation weights is shown as those weights. */
function partsText(parts: string, info: TableInfo, index: IndexInfo): string {
  const texts: string[] = [];
  let at = 0;
  for (const { columnOffset, descending } of index.columns) {
    const type = info.columns[columnOffset]?.type;
    if (type === undefined || at >= parts.length) break;
    const { value, end } = decodeKeyPart(parts, at, type, descending);
    if (value === null) texts.push('NULL');
    else if (needsRestoredData(type)) texts.push(`0x${hex(parts.slice(at + 1, end) as Key)}`);
    else texts.push(type.class === 'string' ? `'${value}'` : textFunction(type)(value));
    at = end;
  }
  return texts.join(', ').slice(0, MAX_LOCK_DATA);
}

function* locks(context: VirtualContext): Generator<VirtualRow> {
  const tables = tablesById(context);
  for (const { process, startTs, activity } of holders(context)) {
    const common = { ENGINE: 'INNODB', ENGINE_TRANSACTION_ID: startTs, THREAD_ID: process.connectionId, EVENT_ID: 1 };
    const named = new Set<number>();
    const describe = function* (key: Key, LOCK_STATUS: string): Generator<VirtualRow> {
      const table = tables.get(tableIdOfKey(key) ?? -1);
      if (table === undefined) return;
      const place = { OBJECT_SCHEMA: table.database, OBJECT_NAME: table.info.name };
      if (!named.has(table.info.id)) {
        named.add(table.info.id);
        const ENGINE_LOCK_ID = `${startTs}:${table.info.id}`;
        yield { ...common, ...place, ENGINE_LOCK_ID, LOCK_TYPE: 'TABLE', LOCK_MODE: 'IX', LOCK_STATUS: 'GRANTED' };
      }
      const [INDEX_NAME, LOCK_DATA] = describeKey(key, table);
      const record = { LOCK_TYPE: 'RECORD', LOCK_MODE: 'X,REC_NOT_GAP', LOCK_STATUS, INDEX_NAME, LOCK_DATA };
      yield { ...common, ...place, ENGINE_LOCK_ID: lockId(startTs, key), ...record };
    };
    let listed = 0;
    for (const key of activity.lockedKeys) {
      if (++listed > MAX_LISTED_LOCKS) break;
      yield* describe(key, 'GRANTED');
    }
    if (activity.waitsFor !== undefined) yield* describe(activity.waitsFor.key, 'WAITING');
  }
}

function* lockWaits(context: VirtualContext): Generator<VirtualRow> {
  const all = [...holders(context)];
  const threads = new Map(all.map(({ startTs, process }) => [startTs, process.connectionId]));
  for (const { process, startTs, activity } of all) {
    if (activity.waitsFor === undefined) continue;
    const { key, holderTs } = activity.waitsFor;
    yield {
      ENGINE: 'INNODB',
      REQUESTING_ENGINE_LOCK_ID: lockId(startTs, key),
      REQUESTING_ENGINE_TRANSACTION_ID: startTs,
      REQUESTING_THREAD_ID: process.connectionId,
      REQUESTING_EVENT_ID: 1,
      BLOCKING_ENGINE_LOCK_ID: lockId(holderTs, key),
      BLOCKING_ENGINE_TRANSACTION_ID: holderTs,
      // Unknown for a connection of another server.
      BLOCKING_THREAD_ID: threads.get(holderTs) ?? null,
      BLOCKING_EVENT_ID: 1,
    };
  }
}

export const transactionRows: RowProviders = { innodb_trx: transactions };
export const lockRows: RowProviders = { data_locks: locks, data_lock_waits: lockWaits };
