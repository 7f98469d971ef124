/**
 * Decides how long the range locks of a region live: until their transaction releases them or its client vanishes,
 * through splits, merges and leader transfers.
 *
 * Before a leader transfer or a merge, the leader writes the locks to the Raft log, and the next leader loads them and
 * continues their expiry. A crash loses those that it has not written, and their transactions then fail to commit. A
 * prepared transaction cannot fail any more, so its locks are written when it is prepared.
 */

import { type Key, type KeyRange, type KvPair, reportIfBug, type TimerHandle } from '../../base/index.ts';
import { rangeAfterPage, rangeContains } from '../kv/key-tree.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import { familyRange, RANGE_LOCK_FAMILY } from '../mvcc/keys.ts';
import type { LeaderContext } from './leader-context.ts';
import {
  decodeHolderState,
  decodeRangeLocks,
  encodeHolderState,
  encodeRangeLocks,
  type RangeLockRecord,
} from './range-lock-records.ts';
import { RangeLockHolder } from './range-lock-table.ts';

const EXPIRY_CHECK_INTERVAL_MS = 500;
/** Locks expire after 20 seconds without a heartbeat. Checks are counted, so that a stalled store expires nothing. */
const MAX_IDLE_CHECKS = 40;
/** The number of locks or intents in one record, and of records in one page of the load. */
const ENTRIES_PER_RECORD = 256;
const LOAD_PAGE_SIZE = 64;

export class RangeLockLifetime {
  readonly #context: LeaderContext;
  #nextCheck: TimerHandle | undefined;
  #isClosed = false;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  /** Records that the holder's client is alive, and makes its locks expire once it is silent. */
  renew(holder: RangeLockHolder): void {
    holder.quietChecks = 0;
    this.#scheduleExpiryCheck();
  }

  /** Releases the locks of a holder. Returns a promise if their records have to be deleted. */
  release(holder: RangeLockHolder): Promise<void> | undefined {
    const { rangeTable, waits } = this.#context;
    rangeTable.release(holder);
    waits.wakeWaitersOf(holder.startTs);
    return this.#deleteRecords(holder);
  }

  /** Like `release`, without waiting. If the records stay, the leader that loads them lets them expire. */
  releaseInBackground(holder: RangeLockHolder): void {
    this.release(holder)?.catch(reportIfBug);
  }

  /** Writes all locks of remote clients to the Raft log, in place of the records of earlier handovers. */
  async persistAll(): Promise<void> {
    await Promise.all(this.#context.rangeTable.holders().map((holder) => this.#rewriteRecords(holder)));
  }

  /** Keeps the locks of a holder until its transaction is decided. */
  prepare(holder: RangeLockHolder): Promise<void> {
    holder.isPrepared = true;
    this.renew(holder);
    return this.#rewriteRecords(holder);
  }

  /** Deletes the former records last, so that a crash in between loses no lock. */
  async #rewriteRecords(holder: RangeLockHolder): Promise<void> {
    const { startTs, locks, quietChecks, isPrepared, records } = holder;
    const intents = holder.intents.keys();
    const first = locks[0]?.range.start ?? intents[0];
    if (quietChecks === undefined || first === undefined) return;
    const former = [...this.#recordKeysInRegion(holder)];
    records.length = 0;
    holder.hasStaleRecords = false;
    const written = [
      this.persist(holder, { locks, intents }),
      this.#putRecord(holder, encodeHolderState(startTs, first, { quietChecks, isPrepared }, records.length)),
    ];
    const unused = former.filter((key) => !records.includes(key));
    try {
      await Promise.all([...written, this.#delete(unused)]);
    } catch (error) {
      records.push(...unused);
      holder.hasStaleRecords = true;
      throw error;
    }
  }

  async persist(holder: RangeLockHolder, { locks, intents }: Omit<RangeLockRecord, 'startTs'>): Promise<void> {
    if (holder.quietChecks === undefined) return;
    const proposals: Promise<void>[] = [];
    for (let at = 0; at < Math.max(locks.length, intents.length); at += ENTRIES_PER_RECORD) {
      const end = at + ENTRIES_PER_RECORD;
      const record = { startTs: holder.startTs, locks: locks.slice(at, end), intents: intents.slice(at, end) };
      proposals.push(this.#putRecord(holder, encodeRangeLocks(record, holder.records.length)));
    }
    await Promise.all(proposals);
  }

  /** Takes over the locks that earlier leaders have written. */
  async load(): Promise<void> {
    const { kv, rangeTable } = this.#context;
    // A merged region has a silence record from each part, and the shortest silence is the true one.
    const silences = new Map(rangeTable.holders().map((holder) => [holder, holder.quietChecks]));
    for (let range: KeyRange | undefined = familyRange(RANGE_LOCK_FAMILY, kv.regionRange); range !== undefined;) {
      const page = await kv.read().scan(range, LOAD_PAGE_SIZE, false);
      for (const pair of page) {
        const holder = this.#loadRecord(pair);
        const state = decodeHolderState(pair);
        holder.isPrepared ||= state?.isPrepared === true;
        const silence = Math.min(silences.get(holder) ?? Infinity, state?.quietChecks ?? Infinity);
        if (silence !== Infinity) silences.set(holder, silence);
        holder.quietChecks = silences.get(holder) ?? 0;
        this.#scheduleExpiryCheck();
      }
      range = rangeAfterPage(range, page, LOAD_PAGE_SIZE);
    }
  }

  #loadRecord(pair: KvPair): RangeLockHolder {
    const { kv, rangeTable, concurrency } = this.#context;
    const { startTs, locks, intents } = decodeRangeLocks(pair);
    const holder = rangeTable.getOrCreateHolder(startTs);
    if (holder.records.includes(pair.key)) return holder;
    holder.records.push(pair.key);
    const stored = new RangeLockHolder(startTs);
    stored.locks = [...locks];
    for (const key of intents) stored.intents.add(key);
    if (!concurrency.endedRangeHolders.has(startTs)) rangeTable.inheritLocks(stored, kv.regionRange);
    return holder;
  }

  /** Takes over the locks in this region's range from a region of the same store, after a split or a merge. */
  inherit(holders: readonly RangeLockHolder[], range: KeyRange): void {
    for (const from of holders) {
      const holder = this.#context.rangeTable.inheritLocks(from, range);
      if (holder === undefined) continue;
      holder.records.push(...from.records);
      holder.hasStaleRecords ||= from.records.length > 0;
      if (holder.quietChecks !== undefined) this.#scheduleExpiryCheck();
    }
  }

  /** Forgets all locks, and leaves their records. */
  clear(): void {
    for (const holder of this.#context.rangeTable.holders()) this.#context.rangeTable.release(holder);
  }

  /** Keeps only the locks in the region's new, smaller range. Returns copies of the holders as they were. */
  shrink(): readonly RangeLockHolder[] {
    const { rangeTable, kv } = this.#context;
    const copies = rangeTable.holders().map((holder) => {
      const copy = Object.assign(new RangeLockHolder(holder.startTs), holder, { locks: [...holder.locks] });
      rangeTable.release(holder);
      return copy;
    });
    this.inherit(copies, kv.regionRange);
    if (copies.some(({ records }) => records.length > 0))
      this.#context.timers.nextTurn(() => this.rewriteStaleRecords());
    return copies;
  }

  close(): void {
    this.#isClosed = true;
    this.#nextCheck?.cancel();
  }

  #putRecord(holder: RangeLockHolder, { key, value }: KvPair): Promise<void> {
    holder.records.push(key);
    return this.#propose([{ kind: 'put', key, value }]);
  }

  #deleteRecords(holder: RangeLockHolder): Promise<void> | undefined {
    return this.#delete(this.#recordKeysInRegion(holder));
  }

  #delete(keys: readonly Key[]): Promise<void> | undefined {
    return keys.length === 0 ? undefined : this.#propose(keys.map((key): WriteOperation => ({ kind: 'delete', key })));
  }

  /** After a split, some records of a holder lie in another region. */
  #recordKeysInRegion({ records }: RangeLockHolder): readonly Key[] {
    if (records.length === 0) return records;
    const range = familyRange(RANGE_LOCK_FAMILY, this.#context.kv.regionRange);
    return records.filter((key) => rangeContains(range, key));
  }

  async #propose(operations: readonly WriteOperation[]): Promise<void> {
    await this.#context.kv.propose(operations);
  }

  #scheduleExpiryCheck(): void {
    if (!this.#isClosed)
      this.#nextCheck ??= this.#context.timers.after(EXPIRY_CHECK_INTERVAL_MS, () => this.#checkLockExpiry());
  }

  #checkLockExpiry(): void {
    this.#nextCheck = undefined;
    for (const holder of this.#context.rangeTable.holders()) {
      if (holder.quietChecks === undefined) continue;
      if (++holder.quietChecks > MAX_IDLE_CHECKS || this.#hasTransactionEnded(holder)) this.releaseInBackground(holder);
      else this.#scheduleExpiryCheck();
    }
    this.rewriteStaleRecords();
  }

  /** Call it after a split or a merge. A failure is retried at the next expiry check. */
  rewriteStaleRecords(): void {
    if (!this.#context.lifecycle.isOpen) return;
    for (const holder of this.#context.rangeTable.holders())
      if (holder.hasStaleRecords) this.#rewriteRecords(holder).catch(reportIfBug);
  }

  /** A holder without locks is left when the records of a finished transaction were loaded. */
  #hasTransactionEnded({ startTs, locks, intents, isPrepared }: RangeLockHolder): boolean {
    return locks.length + intents.length === 0 || (!isPrepared && this.#context.concurrency.isAbandoned(startTs));
  }
}
