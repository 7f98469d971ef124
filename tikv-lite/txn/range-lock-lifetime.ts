/**
 * Decides how long the range locks of a region live: until their transaction releases them or its client vanishes,
 * through splits, merges and leader transfers.
 *
 * Before a leader transfer or a merge, the leader writes the locks to the Raft log, and the next leader loads them and
 * continues their expiry. A crash loses those that it has not written, and their transactions then fail to commit.
 */

import { type Key, type KeyRange, type KvPair, reportIfBug, type TimerHandle, type Ts } from '../../base/index.ts';
import { rangeAfterPage, rangeContains } from '../kv/key-tree.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import { familyRange, RANGE_LOCK_FAMILY } from '../mvcc/keys.ts';
import type { LeaderContext } from './leader-context.ts';
import {
  decodeLockIdleCounter,
  decodeRangeLocks,
  encodeLockIdleCounter,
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

  async #rewriteRecords(holder: RangeLockHolder): Promise<void> {
    const { startTs, locks, quietChecks, records } = holder;
    const intents = holder.intents.keys();
    const first = locks[0]?.range.start ?? intents[0];
    if (quietChecks === undefined || first === undefined) return;
    const deleted = this.#deleteRecords(holder);
    records.length = 0;
    await Promise.all([
      deleted,
      this.persist(holder, { locks, intents }),
      this.#putRecord(holder, encodeLockIdleCounter(startTs, first, quietChecks, records.length)),
    ]);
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
    for (let range: KeyRange | undefined = familyRange(RANGE_LOCK_FAMILY, kv.regionRange); range !== undefined; ) {
      const page = await kv.read().scan(range, LOAD_PAGE_SIZE, false);
      for (const pair of page) {
        const holder = this.#loadRecord(pair);
        const silence = Math.min(silences.get(holder) ?? Infinity, decodeLockIdleCounter(pair) ?? Infinity);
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
    const operations = this.#recordKeysInRegion(holder).map((key): WriteOperation => ({ kind: 'delete', key }));
    return operations.length === 0 ? undefined : this.#propose(operations);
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
      if (++holder.quietChecks > MAX_IDLE_CHECKS || this.#hasTransactionEnded(holder.startTs))
        this.releaseInBackground(holder);
      else this.#scheduleExpiryCheck();
    }
  }

  /** A holder without locks is left when the records of a finished transaction were loaded. */
  #hasTransactionEnded(startTs: Ts): boolean {
    const { rangeTable, concurrency } = this.#context;
    const holder = rangeTable.holder(startTs);
    return (holder?.locks.length === 0 && holder.intents.length === 0) || concurrency.isAbandoned(startTs);
  }
}
