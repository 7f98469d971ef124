/**
 * The rows of `innodb_trx`, `data_locks` and `data_lock_waits`: the open transactions of all gateways, their locks and
 * their lock waits. A transaction's id is its start timestamp. `metadata_locks` also covers all gateways, and
 * `cluster_lock_waits` has the waits of both.
 */

import { chain, type Key, keyToHex, physicalMsOf, type Ts } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';
import { maySeeLockedObject } from '../schema/privilege/system-tables.ts';
import { lockWaits } from '../session/cluster/lock-waits.ts';
import { lockText, tablesById } from '../session/monitoring/locks/lock-text.ts';
import {
  coversKey,
  type ReportedLock,
  type ReportedWait,
  type TransactionReport,
} from '../session/monitoring/locks/transaction-reports.ts';
import {
  clusterLockReports,
  clusterMetadataLocks,
  clusterTransactions,
} from '../session/state/cluster-transactions.ts';
import {
  type RowProvider,
  type RowProviders,
  timeOf,
  type VirtualContext,
  type VirtualRow,
  visibleProcessFilter,
} from './virtual-rows.ts';

const MAX_LOCK_ID_KEY_BYTES = 40;

type TransactionReports = readonly TransactionReport[];

function transactionReportProvider(
  withLocks: boolean,
  rows: (reports: TransactionReports, context: VirtualContext) => Iterable<VirtualRow>,
): RowProvider {
  return (context) =>
    chain(clusterTransactions(context.server, withLocks), (reports) =>
      rows(reports.filter(visibleProcessFilter(context)), context),
    );
}

function lockId(transaction: string, { mode, start }: ReportedLock): string {
  return `${transaction}:${keyToHex(start.slice(-MAX_LOCK_ID_KEY_BYTES) as Key)}${mode === 'key' ? '' : `:${mode}`}`;
}

function* transactions(reports: TransactionReports, context: VirtualContext): Generator<VirtualRow> {
  const nowMs = context.server.env.clock.nowMicros() / 1000;
  for (const report of reports) {
    const { id, lockCount, writeCount, waitsFor } = report;
    yield {
      trx_id: BigInt(id),
      trx_state: waitsFor === undefined ? 'RUNNING' : 'LOCK WAIT',
      trx_started: timeOf(physicalMsOf(BigInt(id) as Ts), context),
      trx_requested_lock_id: waitsFor === undefined ? null : lockId(id, waitsFor),
      trx_wait_started: waitsFor === undefined ? null : timeOf(nowMs - waitsFor.waitedMs, context),
      trx_weight: lockCount + writeCount,
      trx_mysql_thread_id: report.connectionId,
      trx_query: report.statement,
      trx_operation_state: report.stage,
      trx_rows_locked: lockCount,
      trx_rows_modified: writeCount,
      trx_isolation_level: report.isolation.replace('-', ' '),
      trx_unique_checks: 1,
      trx_foreign_key_checks: 1,
      trx_is_read_only: report.isReadOnly ? 1 : 0,
    };
  }
}

/** Returns the holder's lock that causes a wait. As in InnoDB, an uncommitted write is an implicit exclusive lock. */
function blockingLock({ start }: ReportedWait, holder: TransactionReport | undefined): ReportedLock {
  return holder?.locks.findLast((lock) => coversKey(lock, start)) ?? { mode: 'key', start };
}

/** Only a new key can have to wait for a gap lock. */
function isInsertWait(wait: ReportedWait, reports: TransactionReports): boolean {
  const holder = reports.find(({ id }) => id === wait.holder);
  return blockingLock(wait, holder).mode === 'gap';
}

function* locks(reports: TransactionReports, context: VirtualContext): Generator<VirtualRow> {
  const tables = tablesById(context.catalog);
  const waits = reports.flatMap(({ waitsFor }) => waitsFor ?? []);
  for (const report of reports) {
    const { id, connectionId, waitsFor } = report;
    const blocking = waits.filter(({ holder }) => holder === id).map((wait) => blockingLock(wait, report));
    const granted = new Map([...report.locks, ...blocking].map((lock) => [`${lock.mode} ${lock.start}`, lock]));
    const listed = [...granted.values(), ...(waitsFor === undefined ? [] : [waitsFor])].flatMap((lock) => {
      const text = lockText(
        lock === waitsFor && isInsertWait(waitsFor, reports) ? { ...lock, mode: 'insert' } : lock,
        tables,
      );
      return text === undefined ? [] : [{ lock, ...text }];
    });
    const written = new Set(listed.filter(({ mode }) => mode.startsWith('X')).map(({ table }) => table));
    const named = new Set<number>();
    for (const { lock, table, index, mode, data } of listed) {
      const common = {
        ENGINE: 'INNODB',
        ENGINE_TRANSACTION_ID: BigInt(id),
        THREAD_ID: connectionId,
        EVENT_ID: 1,
        OBJECT_SCHEMA: table.database,
        OBJECT_NAME: table.info.name,
      };
      if (!named.has(table.info.id)) {
        named.add(table.info.id);
        const intention = { LOCK_TYPE: 'TABLE', LOCK_MODE: written.has(table) ? 'IX' : 'IS', LOCK_STATUS: 'GRANTED' };
        yield { ...common, ...intention, ENGINE_LOCK_ID: `${id}:${table.info.id}` };
      }
      yield {
        ...common,
        ENGINE_LOCK_ID: lockId(id, lock),
        INDEX_NAME: index,
        LOCK_TYPE: index === null ? 'TABLE' : 'RECORD',
        LOCK_MODE: mode,
        LOCK_STATUS: lock === waitsFor ? 'WAITING' : 'GRANTED',
        LOCK_DATA: data,
      };
    }
  }
}

function* rowLockWaits(reports: TransactionReports): Generator<VirtualRow> {
  const byId = new Map(reports.map((report) => [report.id, report]));
  for (const { id, connectionId, waitsFor } of reports) {
    if (waitsFor === undefined) continue;
    const holder = byId.get(waitsFor.holder);
    yield {
      ENGINE: 'INNODB',
      REQUESTING_ENGINE_LOCK_ID: lockId(id, waitsFor),
      REQUESTING_ENGINE_TRANSACTION_ID: BigInt(id),
      REQUESTING_THREAD_ID: connectionId,
      REQUESTING_EVENT_ID: 1,
      BLOCKING_ENGINE_LOCK_ID: lockId(waitsFor.holder, blockingLock(waitsFor, holder)),
      BLOCKING_ENGINE_TRANSACTION_ID: BigInt(waitsFor.holder),
      // A prepared XA transaction, or one of a dead gateway, has no connection.
      BLOCKING_THREAD_ID: holder?.connectionId ?? null,
      BLOCKING_EVENT_ID: 1,
    };
  }
}

async function metadataLocks(context: VirtualContext): Promise<VirtualRow[]> {
  return (await clusterMetadataLocks(context.server)).filter(visibleProcessFilter(context)).map((lock) => ({
    OBJECT_TYPE: lock.objectType,
    OBJECT_SCHEMA: lock.schema ?? null,
    OBJECT_NAME: lock.name ?? null,
    LOCK_TYPE: lock.type,
    LOCK_DURATION: lock.objectType === 'TABLE' ? 'TRANSACTION' : 'EXPLICIT',
    LOCK_STATUS: lock.status,
    OWNER_THREAD_ID: lock.connectionId,
  }));
}

/** Throws 1227 without PROCESS. Names need the privileges that show them elsewhere. */
async function clusterLockWaits({ server, catalog, statement: { access } }: VirtualContext): Promise<VirtualRow[]> {
  if (!access.hasGlobalPrivilege('PROCESS')) throw sqlErrors.specificAccessDenied('PROCESS');
  return lockWaits(await clusterLockReports(server), () => tablesById(catalog)).flatMap((wait) => {
    const { waiter, blockers } = wait;
    const isNamed = maySeeLockedObject(access, wait);
    const waiting = {
      OBJECT_TYPE: wait.objectType,
      OBJECT_SCHEMA: isNamed ? (wait.schema ?? null) : null,
      OBJECT_NAME: isNamed ? (wait.name ?? null) : null,
      WAIT_SECONDS: Math.floor(wait.waitedMs / 1000),
      WAITING_INSTANCE: waiter.instance,
      WAITING_PID: waiter.id,
      WAITING_ACCOUNT: `${waiter.user}@${waiter.host}`,
      WAITING_QUERY: waiter.info,
    };
    if (blockers.length === 0) return [waiting];
    return blockers.map(({ connectionId, process, transaction, lockType, isGranted }) => ({
      ...waiting,
      BLOCKING_INSTANCE: process?.instance ?? null,
      BLOCKING_PID: connectionId,
      BLOCKING_ACCOUNT: process === undefined ? null : `${process.user}@${process.host}`,
      BLOCKING_QUERY: process?.info ?? null,
      BLOCKING_TRX_ID: transaction === undefined ? null : BigInt(transaction.id),
      BLOCKING_LOCK_TYPE: lockType,
      BLOCKING_LOCK_STATUS: isGranted ? 'GRANTED' : 'PENDING',
    }));
  });
}

export const transactionRows: RowProviders = {
  innodb_trx: transactionReportProvider(false, transactions),
  cluster_lock_waits: clusterLockWaits,
};
export const lockRows: RowProviders = {
  metadata_locks: metadataLocks,
  data_locks: transactionReportProvider(true, locks),
  data_lock_waits: transactionReportProvider(true, rowLockWaits),
};
