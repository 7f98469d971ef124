/**
 * Durable XA transactions. Each has a record in the KV store (`catalog/xa-records.ts`), which goes through these states:
 *
 * - 'active' reserves the XID in a cluster. A single server does that in memory.
 * - 'preparing' is written before the prewrite, so that no lock that never expires exists without a record.
 * - 'prepared' is written after the prewrite, within the schema lease under which the transaction ran.
 * - 'committing' or 'rolling back' is the decision. Only one statement can write it, and only that one succeeds.
 *
 * The decision is then applied to the primary key and to the other locks, and the record is deleted. Any server may do
 * that, several at once too. A record that is not yet 'prepared' is rolled back when its server has given it up or has
 * lost its lease. Every server looks for such unfinished work once a second, and in the statements that meet it.
 */

import {
  type Env,
  type KvPair,
  type Logger,
  NO_TS,
  nextKey,
  type PeriodicTask,
  physicalMsOf,
  randomHex,
  reportIfBug,
  type Ts,
} from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import {
  LOST_NOTICE_MS,
  noticeTriggeredTask,
  type PreparedLocks,
  type Reader,
  type Storage,
  type Transaction,
  type TransactionOptions,
} from '../../../tikv-lite/index.ts';
import type { Coordination } from '../../coordination/coordination.ts';
import type { HeldTableLock } from '../../coordination/locks/metadata-locks.ts';
import type { ServerLocks } from '../../coordination/locks/server-locks.ts';
import { decodeGateway, gatewayKey } from '../../coordination/membership/gateway-records.ts';
import { commitMetadata } from '../../metadata/metadata-transaction.ts';
import { capabilitiesOf } from '../../metadata/storage-capabilities.ts';
import { binlogMetadataKey, encodeBinlogMetadata, type XaMetadataRecord } from '../../schema/catalog/binlog-records.ts';
import {
  isSameXid,
  locksOf,
  readXaRecord,
  readXaRecords,
  uniqueNameOf,
  writeXaRecord,
  type XaRecord,
  type Xid,
} from '../../schema/catalog/xa-records.ts';
import { MAX_PREPARED_XA_TRANSACTIONS } from './limits.ts';

const RECOVERY_INTERVAL_MS = 1000;
/** How often the shared and gap locks of prepared transactions are renewed, since their own gateway may be gone. */
const LOCK_RENEWAL_INTERVAL_MS = 5000;
/** A transaction that has been prepared for this long is reported in the log, once. */
const LONG_PREPARED_WARNING_SECONDS = 60;

/** An XA transaction that started on this server and has not ended. */
export interface XaBranch {
  readonly id: string;
  readonly xid: Xid;
  phase: 'active' | 'idle' | 'rollback only' | 'preparing' | 'prepared';
  /** Whether it belongs to a session, so that other sessions of this server cannot end it. */
  isAttached: boolean;
  /** From XA PREPARE on, the storage transaction, if it has one. */
  transaction?: Transaction | undefined;
  /** When it was prepared durably. */
  preparedTs?: Ts | undefined;
}

export interface XaDecision {
  readonly state: 'committing' | 'rolling back';
  /** The binlog record of a commit. */
  readonly note?: XaMetadataRecord | undefined;
  /** Adds writes to the transaction that stores the decision, which then has these limits. */
  readonly log?: ((transaction: Transaction, prepared: Transaction) => Promise<void>) | undefined;
  readonly limits?: Pick<TransactionOptions, 'maxMemoryBytes' | 'spill'> | undefined;
}

export interface XaTransactionsOptions {
  readonly coordination: Pick<Coordination, 'registration'>;
  readonly env: Env;
  /** Its transactions commit within the gateway's lease only. */
  readonly storage: Storage;
  readonly serverLocks: ServerLocks;
  readonly address: string;
  readonly logger: Logger | undefined;
}

export class XaTransactions {
  /** The number of prepared transactions in the cluster and the age of the oldest, as of the last recovery round. */
  summary = { count: 0, oldestSeconds: 0 };
  readonly #options: XaTransactionsOptions;
  /** By `uniqueNameOf`. */
  readonly #branches = new Map<string, XaBranch>();
  /** The XIDs that a statement on this server is deciding, with the number of such statements. */
  readonly #activeDecisionsByXid = new Map<string, number>();
  readonly #recoveryTask: PeriodicTask;
  /** The number of record changes by this server, and its value before a round that found no record. */
  #changeCount = 0;
  #emptyAtChangeCount = -1;
  /** One notice per recovery round is enough, because gateways keep polling while they find records. */
  #hasPublishedChangeNotice = false;
  /** The ids of the overdue transactions that are in the log. */
  #loggedOverdueIds = new Set<string>();
  #isRecoveryFailing = false;
  /** The monotonic time of the next renewal of locks. It is infinite during one. */
  #nextRenewalMs = 0;

  constructor(options: XaTransactionsOptions) {
    this.#options = options;
    const round = (): Promise<void> | undefined =>
      options.coordination.registration === undefined && this.#emptyAtChangeCount === this.#changeCount
        ? undefined
        : this.#recoveryRound();
    const failed = (error: unknown): void => {
      if (!this.#isRecoveryFailing)
        options.logger?.warn({ err: error }, 'failed to check for unfinished XA transactions; will retry');
      this.#isRecoveryFailing = true;
    };
    this.#recoveryTask = noticeTriggeredTask({
      timers: options.env.timers,
      notices: options.storage.notices,
      topics: ['xa'],
      pollMs: RECOVERY_INTERVAL_MS,
      delayMs: RECOVERY_INTERVAL_MS,
      notifiedMs: () => (this.#emptyAtChangeCount === this.#changeCount ? LOST_NOTICE_MS : RECOVERY_INTERVAL_MS),
      round,
      failed,
    });
  }

  get hasUnprepared(): boolean {
    return [...this.#branches.values()].some(({ phase }) => phase !== 'prepared');
  }

  start(): void {
    this.#recoveryTask.startNow();
  }

  /** Prepared transactions stay in the store. */
  async close(): Promise<void> {
    this.#recoveryTask.close();
    await this.#recoveryTask.untilIdle();
    for (const branch of [...this.#branches.values()]) {
      if (branch.phase === 'prepared') this.#onBranchEnded(branch, false);
    }
  }

  // XA START.

  /** Reserves the XID on this server. The caller must call `reserve` next. Throws error 1440. */
  open(xid: Xid): XaBranch {
    const name = uniqueNameOf(xid);
    const known = this.#branches.get(name);
    // Another gateway may have ended a prepared transaction since the last round. If not, `reserve` finds its record.
    if (known !== undefined && (known.preparedTs === undefined || known.isAttached)) throw sqlErrors.xaerDupid();
    const id = randomHex(this.#options.env.random, 8);
    const branch: XaBranch = { id, xid, phase: 'active', isAttached: true };
    if (known === undefined) this.#branches.set(name, branch);
    return branch;
  }

  /** Reserves the XID in the cluster. Throws error 1440. After a failure the caller must call `releaseXid`. */
  async reserve(branch: XaBranch): Promise<void> {
    const { xid } = branch;
    const name = uniqueNameOf(xid);
    const previous = this.#branches.get(name);
    if (previous !== branch) {
      if ((await this.#readRecordAfterRecovery(xid)) !== undefined || !branch.isAttached) throw sqlErrors.xaerDupid();
      if (previous !== undefined) this.#onBranchEnded(previous, false);
      if (this.#branches.has(name)) throw sqlErrors.xaerDupid();
      this.#branches.set(name, branch);
    }
    for (;;) {
      let isFree = false;
      await this.#updateRecord(xid, (found, transaction) => {
        isFree = found === undefined;
        return found ?? (this.#options.coordination.registration && this.#newRecord(branch, transaction));
      });
      if (isFree) return;
      if ((await this.#readRecordAfterRecovery(xid)) !== undefined) throw sqlErrors.xaerDupid();
    }
  }

  /** Releases the XID of a transaction that ends without being prepared durably. If that fails, recovery does it. */
  async releaseXid(branch: XaBranch): Promise<void> {
    if (!this.#remove(branch) || this.#options.coordination.registration === undefined) return;
    await this.#updateRecord(branch.xid, (found) => (found?.id === branch.id ? undefined : found)).catch(reportIfBug);
  }

  #newRecord({ id, xid }: XaBranch, { startTs }: Transaction): XaRecord {
    const { address } = this.#options;
    const { registration } = this.#options.coordination;
    const gateway = registration && { id: registration.gatewayId, registeredTs: `${registration.registeredTs}` };
    return { id, xid, state: 'active', since: `${startTs}`, address, gateway, tables: [] };
  }

  // XA PREPARE.

  /** Throws error 1401 if there are too many prepared transactions. */
  async checkLimit(): Promise<void> {
    if (this.summary.count + this.#branches.size < MAX_PREPARED_XA_TRANSACTIONS) return;
    if ((await this.prepared()).length >= MAX_PREPARED_XA_TRANSACTIONS) throw sqlErrors.xaerRmerr();
  }

  /**
   * Prepares `branch.transaction` durably. If this throws, the transaction is rolled back, unless the error is
   * 'undetermined'.
   */
  async prepare(branch: XaBranch, tables: readonly HeldTableLock[]): Promise<void> {
    const { transaction } = branch;
    const hasWrites = (transaction?.activity?.writeCount ?? 0) > 0;
    try {
      await transaction?.prepare?.(async (locks) => {
        await this.#updateUnpreparedRecord(branch, {
          state: 'preparing',
          tables,
          locks: { ...locks, startTs: `${locks.startTs}` },
        });
      });
      branch.preparedTs = await this.#updateUnpreparedRecord(branch, { state: 'prepared', tables, hasWrites });
      branch.phase = 'prepared';
    } catch (error) {
      this.#remove(branch);
      // If the record is not settled now, recovery does it.
      await this.#readRecordAfterRecovery(branch.xid).catch(reportIfBug);
      transaction?.endPrepared?.(false);
      throw error;
    }
  }

  /** Changes the record of a transaction that is not prepared yet. Throws error 1402 if the record was lost. */
  #updateUnpreparedRecord(
    branch: XaBranch,
    change: Pick<XaRecord, 'state'> & Partial<XaRecord>,
  ): Promise<Ts | undefined> {
    const { registration } = this.#options.coordination;
    return this.#updateRecord(branch.xid, (found, transaction) => {
      const record = found ?? (registration === undefined ? this.#newRecord(branch, transaction) : undefined);
      // Under a later registration, DDL may have changed the tables without waiting for the transaction.
      const isOwn = record?.id === branch.id && record.gateway?.registeredTs === registration?.registeredTs.toString();
      if (!isOwn || !isUnprepared(record)) throw sqlErrors.xaRbrollback();
      return { ...record, ...change, since: `${transaction.startTs}` };
    });
  }

  // XA COMMIT, XA ROLLBACK and XA RECOVER.

  /**
   * Commits or rolls back a durably prepared transaction, and returns its record. `own` is the transaction if it is
   * attached to the caller's session. Throws error 1397 if it is not prepared or another statement has decided first.
   */
  async decide(xid: Xid, decision: XaDecision, own: XaBranch | undefined): Promise<XaRecord> {
    const name = uniqueNameOf(xid);
    const branch = this.#branches.get(name);
    if (branch?.preparedTs !== undefined && branch !== own && branch.isAttached) throw sqlErrors.xaerNota();
    this.#activeDecisionsByXid.set(name, (this.#activeDecisionsByXid.get(name) ?? 0) + 1);
    try {
      const record = await this.#storeDecision(xid, decision, own);
      if (record === undefined) {
        // The error must not be reported before the outcome that another statement chose is visible.
        await this.#readRecordAfterRecovery(xid);
        throw sqlErrors.xaerNota();
      }
      const commitTs = await this.#applyDecisionToPrimaryLock(record);
      if (own !== undefined) this.#onBranchEnded(own, record.state === 'committing');
      // The outcome is final and visible. If the rest fails, recovery repeats it.
      await this.#cleanUp(record, commitTs).catch(reportIfBug);
      if (record.state === 'committing' && record.locks !== undefined && commitTs === NO_TS)
        throw sqlErrors.xaRbrollback();
      return record;
    } finally {
      const others = (this.#activeDecisionsByXid.get(name) ?? 1) - 1;
      if (others === 0) this.#activeDecisionsByXid.delete(name);
      else this.#activeDecisionsByXid.set(name, others);
    }
  }

  async #storeDecision(xid: Xid, decision: XaDecision, own: XaBranch | undefined): Promise<XaRecord | undefined> {
    const { state, note, log, limits } = decision;
    let decided: XaRecord | undefined;
    const edit = async (found: XaRecord | undefined, transaction: Transaction): Promise<XaRecord | undefined> => {
      decided = undefined;
      if (found?.state !== 'prepared' || !isSameXid(found.xid, xid) || found.id !== (own ?? found).id) return found;
      const prepared = this.#branchOf(found)?.transaction;
      if (prepared !== undefined) await log?.(transaction, prepared);
      decided = { ...found, state, since: `${transaction.startTs}`, note: found.hasWrites === true ? note : undefined };
      return decided;
    };
    await this.#updateRecord(xid, edit, limits);
    return decided;
  }

  /** Returns the XIDs for XA RECOVER. A transaction that is decided is finished first, and is not among them. */
  async recover(): Promise<readonly Xid[]> {
    const records = await readXaRecords(this.#options.storage);
    for (const record of records) if (isDecided(record)) await this.#finish(record);
    return preparedRecords(records).map(({ xid }) => xid);
  }

  /** Returns the records of the prepared transactions, the oldest first. */
  async prepared(): Promise<readonly XaRecord[]> {
    const records = await readXaRecords(this.#options.storage);
    return records.filter((record) => record.state === 'prepared').sort(byAge);
  }

  // Finishing and recovery.

  /** Returns the XID's record after any unfinished work on it is done. */
  async #readRecordAfterRecovery(xid: Xid): Promise<XaRecord | undefined> {
    const { storage } = this.#options;
    for (;;) {
      const reader = storage.snapshot(await storage.currentTs());
      const record = await readXaRecord(reader, xid);
      if (record === undefined || !(await this.#finishIfDecidedOrAbandoned(record, reader))) return record;
    }
  }

  /** Finishes a transaction that is decided or abandoned. Returns false for any other. */
  async #finishIfDecidedOrAbandoned(record: XaRecord, reader: Reader): Promise<boolean> {
    if (isDecided(record)) {
      await this.#finish(record);
      return true;
    }
    if (!isUnprepared(record) || (await this.#isRunning(record, reader))) return false;
    let abandoned: XaRecord | undefined;
    await this.#updateRecord(record.xid, (found) => {
      abandoned = found?.id === record.id && isUnprepared(found) ? { ...found, state: 'rolling back' } : undefined;
      return abandoned ?? found;
    });
    if (abandoned !== undefined) await this.#finish(abandoned);
    return true;
  }

  /** Returns whether the server on which the transaction started may still prepare it. */
  async #isRunning(record: XaRecord, reader: Reader): Promise<boolean> {
    const { registration } = this.#options.coordination;
    const { gateway } = record;
    if (gateway === undefined || registration === undefined || gateway.id === registration.gatewayId)
      return this.#branchOf(record) !== undefined;
    const stored = await reader.get(gatewayKey(gateway.id));
    return stored !== undefined && `${decodeGateway(stored).registeredTs}` === gateway.registeredTs;
  }

  async #finish(record: XaRecord): Promise<void> {
    await this.#cleanUp(record, await this.#applyDecisionToPrimaryLock(record));
  }

  /** Returns the commit_ts, or NO_TS if nothing is committed. */
  async #applyDecisionToPrimaryLock(record: XaRecord): Promise<Ts> {
    const { prepared } = this.#options.storage;
    const locks = locksOf(record);
    if (locks === undefined || prepared === undefined) return NO_TS;
    if (record.state === 'committing') return prepared.commit(locks, metadataWriteOf(record, locks));
    await prepared.rollBack(locks);
    return NO_TS;
  }

  /** Resolves the remaining locks and deletes the record. */
  async #cleanUp(record: XaRecord, commitTs: Ts): Promise<void> {
    const locks = locksOf(record);
    if (locks !== undefined) {
      const key = metadataWriteOf(record, locks)?.key;
      const ranges = key === undefined ? locks.ranges : [{ start: key, end: nextKey(key) }, ...locks.ranges];
      await this.#options.storage.prepared?.release({ ...locks, ranges }, commitTs);
    }
    const branch = this.#branchOf(record);
    if (branch?.preparedTs !== undefined && !branch.isAttached) this.#onBranchEnded(branch, false);
    await this.#updateRecord(record.xid, (found) => (found?.id === record.id ? undefined : found));
  }

  async #recoveryRound(): Promise<void> {
    const { storage, serverLocks } = this.#options;
    const changes = this.#changeCount;
    this.#hasPublishedChangeNotice = false;
    const ts = await storage.currentTs();
    const records = await readXaRecords(storage, ts);
    this.#emptyAtChangeCount = records.length === 0 ? changes : -1;
    this.#reportPreparedTransactions(preparedRecords(records), ts);
    this.#renewLocks(preparedRecords(records)).catch(reportIfBug);
    const ids = new Set(records.map(({ id }) => id));
    for (const [name, branch] of this.#branches) {
      const hasEnded = branch.preparedTs !== undefined && branch.preparedTs <= ts && !ids.has(branch.id);
      if (hasEnded && !this.#activeDecisionsByXid.has(name)) this.#onBranchEnded(branch, false);
    }
    const failures: unknown[] = [];
    for (const record of records) {
      if (record.state === 'prepared' || this.#activeDecisionsByXid.has(uniqueNameOf(record.xid))) continue;
      if (this.#recoveryTask.isClosed || !serverLocks.enterCommit()) return;
      await this.#finishIfDecidedOrAbandoned(record, storage.snapshot(ts)).catch((error: unknown) =>
        failures.push(error),
      );
      serverLocks.leaveCommit();
    }
    if (failures.length > 0) throw failures[0];
    this.#isRecoveryFailing = false;
  }

  async #renewLocks(prepared: readonly XaRecord[]): Promise<void> {
    const { env, storage } = this.#options;
    if (prepared.length === 0 || env.clock.monotonicMs() < this.#nextRenewalMs) return;
    this.#nextRenewalMs = Number.POSITIVE_INFINITY;
    try {
      await Promise.all(
        prepared
          .flatMap((record) => locksOf(record) ?? [])
          .map(async (locks) => await storage.prepared?.keepAlive(locks)),
      );
    } finally {
      this.#nextRenewalMs = env.clock.monotonicMs() + LOCK_RENEWAL_INTERVAL_MS;
    }
  }

  #reportPreparedTransactions(prepared: readonly XaRecord[], now: Ts): void {
    const [oldest] = prepared;
    this.summary = { count: prepared.length, oldestSeconds: oldest === undefined ? 0 : ageSecondsOf(oldest, now) };
    const overdue = prepared.filter((record) => ageSecondsOf(record, now) >= LONG_PREPARED_WARNING_SECONDS);
    const { logger, storage } = this.#options;
    const blocked = capabilitiesOf(storage).collectsPastPrepared
      ? 'writers and DDL'
      : 'writers, DDL and garbage collection';
    for (const record of overdue) {
      if (this.#loggedOverdueIds.has(record.id)) continue;
      logger?.warn(
        { xid: xidText(record.xid), seconds: ageSecondsOf(record, now), startedOn: record.address },
        `an XA transaction is still prepared; it blocks ${blocked} until XA COMMIT or XA ROLLBACK`,
      );
    }
    this.#loggedOverdueIds = new Set(overdue.map(({ id }) => id));
  }

  // Helpers.

  #branchOf({ id, xid }: XaRecord): XaBranch | undefined {
    const branch = this.#branches.get(uniqueNameOf(xid));
    return branch?.id === id ? branch : undefined;
  }

  /** Returns false if the transaction was not registered. */
  #remove(branch: XaBranch): boolean {
    const name = uniqueNameOf(branch.xid);
    return this.#branches.get(name) === branch && this.#branches.delete(name);
  }

  /** Frees what this process holds for a durably prepared transaction. `keepsTemporary` commits temporary tables. */
  #onBranchEnded(branch: XaBranch, keepsTemporary: boolean): void {
    if (this.#remove(branch)) branch.transaction?.endPrepared?.(keepsTemporary);
  }

  /** Replaces an XID's record with the result of `edit`, which may run several times. Returns the commit_ts, if any. */
  async #updateRecord(
    xid: Xid,
    edit: (
      found: XaRecord | undefined,
      transaction: Transaction,
    ) => Promise<XaRecord | undefined> | XaRecord | undefined,
    limits?: XaDecision['limits'],
  ): Promise<Ts | undefined> {
    const change = async (transaction: Transaction): Promise<void> => {
      const found = await readXaRecord(transaction, xid);
      const record = await edit(found, transaction);
      if (record !== found) await writeXaRecord(transaction, xid, record);
    };
    try {
      return (await commitMetadata(this.#options.storage, change, limits)).commitTs;
    } finally {
      this.#changeCount++;
      if (!this.#hasPublishedChangeNotice) this.#options.storage.notices?.publish('xa');
      this.#hasPublishedChangeNotice = true;
    }
  }
}

function isUnprepared({ state }: XaRecord): boolean {
  return state === 'active' || state === 'preparing';
}

function isDecided({ state }: XaRecord): boolean {
  return state === 'committing' || state === 'rolling back';
}

function byAge(a: XaRecord, b: XaRecord): number {
  return Number(BigInt(a.since) - BigInt(b.since));
}

function preparedRecords(records: readonly XaRecord[]): readonly XaRecord[] {
  return records.filter(({ state }) => state === 'prepared').sort(byAge);
}

function metadataWriteOf({ note }: XaRecord, { startTs }: PreparedLocks): KvPair | undefined {
  return note && { key: binlogMetadataKey({ startTs, order: 0 }, note), value: encodeBinlogMetadata(note) };
}

/** Returns for how long the record has been in its state. */
export function ageSecondsOf({ since }: XaRecord, now: Ts): number {
  return Math.max(0, Math.floor((physicalMsOf(now) - physicalMsOf(BigInt(since) as Ts)) / 1000));
}

/** Formats an XID as XA COMMIT and XA ROLLBACK accept it. */
export function xidText({ gtrid, bqual, formatId }: Xid): string {
  const hex = (bytes: string): string => Buffer.from(bytes, 'latin1').toString('hex');
  return `X'${hex(gtrid)}',X'${hex(bqual)}',${formatId}`;
}
