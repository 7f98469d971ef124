/**
 * Pessimistic locks and lock waits on a region's leader. The locks are kept in memory and need no Raft log entry. They
 * need no latch either, because a lock is acquired in one synchronous step at a time when no other command is working
 * on the key. The locks are written to the Raft log only for a leader transfer.
 */

import { chain, isPromise, type Key, NO_TS, type Ts, type ValueOrPromise } from '../../base/index.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { Changes } from '../mvcc/changes.ts';
import type { CommandResult } from '../mvcc/commands/commit.ts';
import {
  type PessimisticLockRequest,
  type PessimisticLockResult,
  type PessimisticRollbackRequest,
  pessimisticLock,
  pessimisticRollback,
} from '../mvcc/commands/pessimistic-lock.ts';
import { type PessimisticLockAllRequest, pessimisticLockAll } from '../mvcc/commands/pessimistic-lock-all.ts';
import { isPersistedLock, type Lock, lockInfo } from '../mvcc/lock.ts';
import { type MvccReader, runCommand } from '../mvcc/reader.ts';
import type { LeaderContext } from './leader-context.ts';
import { CHUNK_KEYS, toOkOrFailed } from './leader-writes.ts';
import { MAX_WAIT_MS } from './lock-waits.ts';
import { checkKey, checkKeys, tooManyWaitersError } from './region-checks.ts';
import type { Failed, OkOrFailed, PessimisticLockReply } from './region-service.ts';

/** How long after the announcement of a leader transfer new pessimistic locks go through the log. */
const LEADER_TRANSFER_WINDOW_MS = 3000;

/** 'busy' means that a command holds the key's latch; the attempt is repeated when it is done. */
type LockAttempt = PessimisticLockResult | BlockedByRangeLock | typeof BUSY | typeof MUST_PERSIST_LOCK;

type BlockedAttempt = Extract<LockAttempt, { kind: 'blocked' | 'range-blocked' }>;

/** The key is free, but lies in a range lock of the transaction `holderTs`. */
interface BlockedByRangeLock {
  readonly kind: 'range-blocked';
  readonly holderTs: Ts;
  readonly exists: boolean;
}

const BUSY = { kind: 'busy' } as const;
/** The lock has to be persisted, which needs a latch and a log entry. */
const MUST_PERSIST_LOCK = { kind: 'persist' } as const;

export class LeaderLocks {
  readonly #context: LeaderContext;
  /** While this is above 0, new pessimistic locks are persisted for the next leader. */
  #pendingLeaderTransfers = 0;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  /** Whether a leader transfer or a merge was announced. */
  get isHandingOver(): boolean {
    return this.#pendingLeaderTransfers > 0 || this.#context.kv.isMerging === true;
  }

  lock(request: PessimisticLockRequest, waitMs: number): ValueOrPromise<PessimisticLockReply> {
    checkKey(this.#context.kv, request.key);
    if (this.#context.waits.hasReservedPosition(request.startTs)) return this.#resumeLockWait(request, waitMs);
    const result = this.#tryUnlatched(request);
    if (isPromise(result) || result.kind === 'busy' || result.kind === 'persist' || result.kind === 'range-blocked')
      return this.#lockWithWait(request, waitMs, result);
    if (result.kind === 'locked') this.#context.waits.holderChanged(request.key, request.startTs);
    if (result.kind !== 'blocked') return toLockReply(result);
    return waitMs <= 0 ? keyIsLocked(request.key, result.lock) : this.#lockWithWait(request, waitMs, result);
  }

  #resumeLockWait(request: PessimisticLockRequest, waitMs: number): Promise<PessimisticLockReply> {
    const { waits } = this.#context;
    return waits.resume(request.startTs, () => this.#lockWithWait(request, waitMs, this.#tryUnlatched(request)));
  }

  lockAll(request: PessimisticLockAllRequest): ValueOrPromise<OkOrFailed> {
    const { keys, startTs } = request;
    const locked = this.#context.writes.runAndWrite(keys, (reader) => this.#tryLockAll(reader, request), toOkOrFailed);
    return chain(locked, (done) => {
      if (done.kind === 'ok') for (const key of keys) this.#context.waits.holderChanged(key, startTs);
      return done;
    });
  }

  /** Locks in memory take effect at once, so that no range lock is granted after the check and before them. */
  #tryLockAll(reader: MvccReader, request: PessimisticLockAllRequest): CommandResult {
    const { hasShortcuts, maxTs, writes } = this.#context;
    const { keys, startTs } = request;
    const result =
      this.#firstRangeLockConflict(keys, startTs) ??
      pessimisticLockAll(reader, maxTs, request, {
        isPersisted: this.isHandingOver,
        areUntouched: writes.newest.areWritesOlderThan(keys, startTs),
        readsEveryKey: !hasShortcuts,
      });
    if (result.kind === 'failed' || result.changes.operations.length > 0) return result;
    writes.applyLocks(result.changes);
    return { kind: 'ok', changes: new Changes() };
  }

  #firstRangeLockConflict(keys: readonly Key[], startTs: Ts): Failed | undefined {
    const conflict = this.#context.rangeTable.firstBlockedWrite(keys, startTs);
    return conflict && { kind: 'failed', error: { kind: 'range-locked', ...conflict } };
  }

  /** All requests that wait for a key's lock or latch share one queue, and each release wakes its head. */
  async #lockWithWait(
    request: PessimisticLockRequest,
    waitMs: number,
    first: ValueOrPromise<LockAttempt>,
  ): Promise<PessimisticLockReply> {
    const { key, startTs } = request;
    let result = isPromise(first) ? await first : first;
    /** The transaction for which the request waited when it was last woken. */
    let awaitedTs: Ts | undefined;
    let hasWaited = false;
    while (result.kind !== 'locked' && result.kind !== 'failed') {
      if (result.kind === 'persist') {
        result = await this.#lockThroughRaft(request);
        continue;
      }
      if (this.#wasBlockerReleased(request, result)) {
        result = await this.#tryUnlatched(request);
        continue;
      }
      // The client resolves such a lock sooner than the region's cleanup may reach it.
      const isDecided = result.kind === 'blocked' && this.#context.locks.stored.isDecided(result.lock.startTs);
      if (result.kind !== 'busy' && (waitMs <= 0 || isDecided))
        return this.#wakeNextWaiter(key, awaitedTs, this.#lockFailureReply(key, result));
      const holderTs =
        result.kind === 'busy' ? NO_TS : result.kind === 'blocked' ? result.lock.startTs : result.holderTs;
      // A later request in the queue may be the holder of the range lock itself.
      if (result.kind === 'range-blocked' && awaitedTs !== undefined && awaitedTs !== holderTs)
        this.#context.waits.wakeNextOf(key, awaitedTs);
      const limitMs = waitMs > 0 ? Math.min(waitMs, MAX_WAIT_MS) : MAX_WAIT_MS;
      const range =
        result.kind === 'range-blocked'
          ? { holders: this.#context.rangeTable.blockers(key, 'write', startTs), isExclusive: result.exists }
          : undefined;
      const outcome = await this.#context.waits.wait(key, startTs, holderTs, limitMs, {
        range,
        keepsPlace: request.keepsPlace,
      });
      if (outcome.kind === 'gone') throw outcome.error;
      if (outcome.kind === 'full') throw tooManyWaitersError(this.#context.kv);
      if (outcome.kind === 'deadlock') {
        const { waitChain } = outcome;
        return { kind: 'failed', error: { kind: 'deadlock', key, lockTs: holderTs, waitChain } };
      }
      hasWaited ||= holderTs !== NO_TS;
      awaitedTs = outcome.kind === 'woken' ? outcome.holderTs : undefined;
      if (awaitedTs === undefined && result.kind !== 'busy') return this.#lockFailureReply(key, result);
      result = await this.#tryUnlatched(request);
    }
    const reply = toLockReply(result);
    if (result.kind === 'locked' && result.lock !== undefined) this.#context.waits.holderChanged(key, startTs);
    else this.#wakeNextWaiter(key, awaitedTs, reply);
    return hasWaited && reply.kind === 'locked' ? { hasWaited, ...reply } : reply;
  }

  #lockFailureReply(key: Key, result: BlockedAttempt): PessimisticLockReply {
    if (result.kind === 'blocked') return keyIsLocked(key, this.#lockOn(key) ?? result.lock);
    return { kind: 'failed', error: { kind: 'range-locked', key, holderTs: result.holderTs } };
  }

  /** Returns whether the lock or latch was released while the result of an attempt was pending. */
  #wasBlockerReleased({ key, startTs }: PessimisticLockRequest, result: BlockedAttempt | typeof BUSY): boolean {
    if (result.kind === 'busy') return this.#context.latches.isFree(key);
    if (result.kind === 'range-blocked')
      return this.#context.rangeTable.blockerOfWrite(key, startTs) !== result.holderTs;
    return this.#lockOn(key)?.startTs !== result.lock.startTs;
  }

  #lockOn(key: Key): Lock | undefined {
    return this.#context.locks.get(key) ?? this.#context.locks.stored.get(this.#context.read(), key);
  }

  /** A woken request that does not take the lock wakes the next one. */
  #wakeNextWaiter(key: Key, awaitedTs: Ts | undefined, reply: PessimisticLockReply): PessimisticLockReply {
    if (awaitedTs !== undefined) this.#context.waits.wake(key);
    return reply;
  }

  #tryUnlatched(request: PessimisticLockRequest): ValueOrPromise<LockAttempt> {
    const readNow = (): KvReader => {
      checkKey(this.#context.kv, request.key);
      return this.#context.read();
    };
    return runCommand(readNow, this.#context.locks, (reader) => this.#tryLock(reader, request), [request.key]);
  }

  #tryLock(reader: MvccReader, request: PessimisticLockRequest): LockAttempt {
    if (!this.#context.latches.isFree(request.key)) return BUSY;
    const result = pessimisticLock(reader, this.#context.maxTs, request);
    if (result.kind === 'locked') {
      const holderTs = result.lock && this.#context.rangeTable.blockerOfWrite(request.key, request.startTs);
      if (holderTs !== undefined) return { kind: 'range-blocked', holderTs, exists: result.exists };
      if (result.changes.locks.length > 0 && (this.isHandingOver || result.changes.operations.length > 0))
        return MUST_PERSIST_LOCK;
      for (const change of result.changes.locks) this.#context.locks.apply(change);
    }
    return result;
  }

  /** Takes a lock that outlives this leader, with the latch of its key. */
  async #lockThroughRaft(request: PessimisticLockRequest): Promise<LockAttempt> {
    return this.#context.writes.runAndWrite(
      [request.key],
      (reader) => {
        const result = pessimisticLock(reader, this.#context.maxTs, request);
        if (result.kind !== 'locked' || result.lock === undefined || result.changes.locks.length === 0) return result;
        const changes = new Changes();
        const lock = { ...result.lock, isPersisted: true };
        changes.putLock(request.key, lock);
        return { ...result, lock, changes };
      },
      (result) => result,
    );
  }

  rollback(request: PessimisticRollbackRequest): ValueOrPromise<void> {
    checkKeys(this.#context.kv, request.keys);
    this.#context.read();
    const changes = pessimisticRollback(this.#context.locks, request);
    if (changes.operations.length > 0) return this.#rollbackThroughRaft(request);
    this.#context.writes.applyLocks(changes);
    for (const { key } of changes.locks) this.#context.waits.onLockReleased(key);
  }

  #rollbackThroughRaft(request: PessimisticRollbackRequest): ValueOrPromise<void> {
    return this.#context.writes.runAndWrite(
      request.keys,
      () => ({ changes: pessimisticRollback(this.#context.locks, request) }),
      () => undefined,
    );
  }

  /**
   * Persists the current pessimistic locks, and those taken until LEADER_TRANSFER_WINDOW_MS after that, so that they
   * survive a leader transfer.
   */
  async persist(): Promise<void> {
    this.#pendingLeaderTransfers++;
    try {
      await this.#persistCurrentLocks();
    } finally {
      this.#context.timers.after(LEADER_TRANSFER_WINDOW_MS, () => {
        this.#pendingLeaderTransfers--;
      });
    }
  }

  async #persistCurrentLocks(): Promise<void> {
    const keys = [...this.#context.locks.pessimisticEntries()]
      .filter(([, lock]) => !isPersistedLock(lock))
      .map(([key]) => key);
    for (let at = 0; at < keys.length; at += CHUNK_KEYS) {
      const chunk = keys.slice(at, at + CHUNK_KEYS);
      await this.#context.writes.runAndWrite(
        chunk,
        (reader) => {
          const changes = new Changes();
          for (const key of chunk) {
            const lock = reader.lock(key);
            if (lock !== undefined && !isPersistedLock(lock)) changes.putLock(key, { ...lock, isPersisted: true });
          }
          return { changes };
        },
        () => undefined,
      );
    }
  }
}

function toLockReply(result: Exclude<PessimisticLockResult, { kind: 'blocked' }>): PessimisticLockReply {
  if (result.kind === 'failed') return result;
  const { lock, value, exists, lockedWithConflictTs } = result;
  const isLocked = lock !== undefined;
  return { kind: 'locked', isLocked, value, exists, lockedWithConflictTs, forUpdateTs: lock?.forUpdateTs ?? NO_TS };
}

function keyIsLocked(key: Key, lock: Lock): PessimisticLockReply {
  return { kind: 'failed', error: { kind: 'key-is-locked', lock: lockInfo(key, lock) } };
}
