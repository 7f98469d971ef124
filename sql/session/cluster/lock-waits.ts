/**
 * Pairs the waiting statements of all gateways with the sessions that block them. It derives them from the reports behind
 * `data_lock_waits`, `metadata_locks` and the process list, which the `sys` views read too.
 */

import { groupBy } from '../../../base/index.ts';
import { lockText, type NamedTable } from '../monitoring/locks/lock-text.ts';
import type { TransactionReport } from '../monitoring/locks/transaction-reports.ts';
import { type ActivityTag, type MetadataLockReport, transactionTag } from '../monitoring/process-list.ts';
import type { OnInstance, ProcessEntry } from './gateway-group.ts';

/** A DDL statement may wait for every connection. Those with the oldest transactions are listed. */
const MAX_BLOCKERS_PER_WAIT = 20;

export interface LockReports {
  readonly processes: readonly OnInstance<ProcessEntry>[];
  readonly transactions: readonly TransactionReport[];
  readonly metadataLocks: readonly MetadataLockReport[];
}

export interface Blocker {
  readonly connectionId: number;
  /** Undefined if the connection has just ended, or if it is one of the server's own sessions. */
  readonly process: OnInstance<ProcessEntry> | undefined;
  /** Set if the lock ends with a transaction. */
  readonly transaction: TransactionReport | undefined;
  /** MySQL's type of the metadata lock, or null for a row lock. */
  readonly lockType: string | null;
  /** False for a request that is ahead in the queue. */
  readonly isGranted: boolean;
  readonly tag: ActivityTag | undefined;
}

export interface LockWait {
  readonly waiter: OnInstance<ProcessEntry>;
  readonly objectType: 'ROW' | MetadataLockReport['objectType'];
  readonly schema: string | undefined;
  readonly name: string | undefined;
  readonly waitedMs: number;
  /** Empty if the holder has no connection, like a prepared XA transaction. */
  readonly blockers: readonly Blocker[];
}

const LOCK_TABLES_TYPES = ['SHARED_READ_ONLY', 'SHARED_NO_READ_WRITE'];
const TABLE_TYPES = ['SHARED_READ', 'SHARED_WRITE', 'SHARED_UPGRADABLE', ...LOCK_TABLES_TYPES, 'EXCLUSIVE'];

/** The types of lock for which each type waits. */
const CONFLICTS: Readonly<Record<string, readonly string[]>> = {
  SHARED_READ: ['SHARED_NO_READ_WRITE', 'EXCLUSIVE'],
  SHARED_WRITE: [...LOCK_TABLES_TYPES, 'EXCLUSIVE'],
  SHARED_UPGRADABLE: ['SHARED_UPGRADABLE', ...LOCK_TABLES_TYPES, 'EXCLUSIVE'],
  SHARED_READ_ONLY: ['SHARED_WRITE', 'SHARED_NO_READ_WRITE', 'EXCLUSIVE'],
  SHARED_NO_READ_WRITE: TABLE_TYPES,
  EXCLUSIVE: TABLE_TYPES,
  INTENTION_EXCLUSIVE: ['SHARED'],
};

function objectKey({ objectType, schema, name }: MetadataLockReport): string {
  // The commits that wait for the global read lock also wait for one that is still being acquired.
  return JSON.stringify([objectType === 'COMMIT' ? 'GLOBAL' : objectType, schema, name]);
}

function conflicts(wanted: MetadataLockReport, other: MetadataLockReport): boolean {
  const isLaterWriter = wanted.awaitsBefore !== undefined && (other.version ?? -1) >= wanted.awaitsBefore;
  return !isLaterWriter && CONFLICTS[wanted.type]?.includes(other.type) === true;
}

/** Each rule applies if those before it find no blocker. */
const BLOCKER_RULES: readonly ((wanted: MetadataLockReport, other: MetadataLockReport) => boolean)[] = [
  (wanted, other) => other.status === 'GRANTED' && conflicts(wanted, other),
  (wanted, other) =>
    other.status === 'PENDING' &&
    wanted.objectType !== 'USER LEVEL LOCK' &&
    conflicts(wanted, other) &&
    (wanted.type === 'INTENTION_EXCLUSIVE' || (other.waitedMs ?? 0) > (wanted.waitedMs ?? 0)),
  // A write that needs a new foreign key waits for the end of the ALTER TABLE that validates it.
  (_, other) => other.status === 'GRANTED' && other.type === 'SHARED_UPGRADABLE',
];

/** Returns the waits, longest first. */
export function lockWaits(reports: LockReports, tables: () => ReadonlyMap<number, NamedTable>): LockWait[] {
  const finder = new WaitFinder(reports);
  return [...finder.rowWaits(tables), ...finder.metadataWaits()].sort((a, b) => b.waitedMs - a.waitedMs);
}

class WaitFinder {
  readonly #reports: LockReports;
  readonly #processes: ReadonlyMap<number, OnInstance<ProcessEntry>>;
  readonly #transactions: ReadonlyMap<ActivityTag | undefined, TransactionReport>;

  constructor(reports: LockReports) {
    this.#reports = reports;
    // The server's own sessions share the id 0.
    this.#processes = new Map(reports.processes.filter(({ id }) => id !== 0).map((entry) => [entry.id, entry]));
    this.#transactions = new Map(reports.transactions.map((report) => [transactionTag(report.id), report]));
  }

  *rowWaits(tables: () => ReadonlyMap<number, NamedTable>): Generator<LockWait> {
    let named: ReadonlyMap<number, NamedTable> | undefined;
    for (const report of this.#reports.transactions) {
      const { waitsFor, connectionId } = report;
      if (waitsFor === undefined) continue;
      const waiter = this.#waiter(connectionId, report.statement);
      if (waiter === undefined) continue;
      named ??= tables();
      const table = lockText(waitsFor, named)?.table;
      const tag = transactionTag(waitsFor.holder);
      const holder = this.#transactions.get(tag);
      yield {
        waiter,
        objectType: 'ROW',
        schema: table?.database,
        name: table?.info.name,
        waitedMs: waitsFor.waitedMs,
        blockers: holder === undefined ? [] : [this.#blocker(holder.connectionId, tag, null)],
      };
    }
  }

  *metadataWaits(): Generator<LockWait> {
    const { metadataLocks } = this.#reports;
    const age = ({ tag }: MetadataLockReport): number => Number(this.#transactions.get(tag)?.id ?? 0);
    const byObject = groupBy(
      metadataLocks.toSorted((a, b) => age(a) - age(b)),
      objectKey,
    );
    const pending = metadataLocks.filter(({ status }) => status === 'PENDING');
    for (const [connectionId, requests] of groupBy(pending, (lock) => lock.connectionId)) {
      const waiter = this.#waiter(connectionId, null);
      const [first] = requests;
      if (waiter === undefined || first === undefined || (connectionId !== 0 && first.tag !== waiter.statementTag))
        continue;
      const waitOf = (
        { objectType, schema, name, waitedMs }: MetadataLockReport,
        blockers: readonly Blocker[],
      ): LockWait => ({ waiter, objectType, schema, name, waitedMs: waitedMs ?? waiter.seconds * 1000, blockers });
      let waits: LockWait[] = [];
      for (const rule of BLOCKER_RULES) {
        waits = requests
          .map((wanted) => waitOf(wanted, this.#blockers(wanted, byObject.get(objectKey(wanted)) ?? [], rule)))
          .filter(({ blockers }) => blockers.length > 0);
        if (waits.length > 0) break;
      }
      yield* waits.length > 0 ? waits : [waitOf(first, first.type === 'SHARED' ? this.#schemaChanges() : [])];
    }
  }

  /** Returns undefined if the statement has ended between the reports. */
  #waiter(connectionId: number, statement: string | null): OnInstance<ProcessEntry> | undefined {
    if (connectionId !== 0) {
      const entry = this.#processes.get(connectionId);
      return entry?.command === 'Sleep' ? undefined : entry;
    }
    return {
      id: 0,
      instance: '',
      user: 'system user',
      host: '',
      database: null,
      command: 'Query',
      seconds: 0,
      info: statement,
    };
  }

  #blockers(
    wanted: MetadataLockReport,
    locks: readonly MetadataLockReport[],
    rule: (typeof BLOCKER_RULES)[number],
  ): Blocker[] {
    const found = new Map<number, Blocker>();
    for (const lock of locks) {
      const { connectionId, tag, type, status } = lock;
      if (connectionId === wanted.connectionId || found.has(connectionId) || !rule(wanted, lock)) continue;
      found.set(connectionId, { ...this.#blocker(connectionId, tag, type), isGranted: status === 'GRANTED' });
      if (found.size === MAX_BLOCKERS_PER_WAIT) break;
    }
    return [...found.values()];
  }

  /** The global read lock and the backup lock wait for the DDL that is running. */
  #schemaChanges(): Blocker[] {
    return this.#reports.processes
      .filter(({ isChangingSchema }) => isChangingSchema === true)
      .slice(0, MAX_BLOCKERS_PER_WAIT)
      .map(({ id, statementTag }) => this.#blocker(id, statementTag, 'INTENTION_EXCLUSIVE'));
  }

  #blocker(connectionId: number, tag: ActivityTag | undefined, lockType: string | null): Blocker {
    const [process, transaction] = [this.#processes.get(connectionId), this.#transactions.get(tag)];
    return { connectionId, process, transaction, lockType, isGranted: true, tag };
  }
}
