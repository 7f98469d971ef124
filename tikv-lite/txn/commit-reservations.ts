/**
 * Lets a client choose the commit_ts of a one-phase commit, and validate ranges on other stores up to it beforehand. A
 * reservation latches and guards the keys as that commit would. Later reads of the keys wait, so the commit need not be
 * above them. If a reservation is lost or expires, the commit falls back to two phases. See `range-validation.md`.
 */

import { type Key, NO_TS, type TimerHandle, type Ts } from '../../base/index.ts';
import type { PrewriteRequest } from '../mvcc/commands/prewrite.ts';
import { type Lock, pessimisticLockOf } from '../mvcc/lock.ts';
import { MaxTs } from '../mvcc/max-ts.ts';
import type { MvccReader } from '../mvcc/reader.ts';
import type { LatchTicket } from './latches.ts';
import type { LeaderContext } from './leader-context.ts';
import { MAX_RESERVED_KEYS, type ReserveCommitRequest } from './region-service.ts';

/** The client needs two round trips. If it dies, readers of its keys wait this long. */
const RESERVATION_TTL_MS = 1000;
const MAX_RESERVATIONS = 1024;

interface Reservation {
  readonly ticket: LatchTicket;
  readonly guard: Lock;
  readonly expiry: TimerHandle;
}

export class CommitReservations {
  readonly #context: LeaderContext;
  readonly #reservationsByStartTs = new Map<Ts, Reservation>();

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  /** See `RegionService.reserveCommit`. It never waits, because the deadlock detector does not see latches. */
  reserve({ keys, primary, startTs, lockTtlMs }: ReserveCommitRequest, epochVersion: number): Ts {
    const { locks, rangeTable, latches, concurrency, timers } = this.#context;
    const isFree = (key: Key): boolean =>
      latches.isFree(key) &&
      locks.prewriteOrOnePhaseLock(key) === undefined &&
      (locks.get(key)?.startTs ?? startTs) === startTs;
    if (
      keys.length > MAX_RESERVED_KEYS ||
      this.#reservationsByStartTs.size >= MAX_RESERVATIONS ||
      locks.stored.size > 0
    )
      return NO_TS;
    if (this.#reservationsByStartTs.has(startTs) || concurrency.committed.has(startTs)) return NO_TS;
    if (!keys.every(isFree) || rangeTable.firstBlockedWrite(keys, startTs) !== undefined) return NO_TS;
    concurrency.maxTs.advance(startTs);
    const minCommitTs = (concurrency.maxTs.current + 1n) as Ts;
    const fields = { primary, startTs, minCommitTs, forUpdateTs: startTs, ttlMs: lockTtlMs };
    const guard: Lock = { ...pessimisticLockOf({ ...fields, lockedWithConflict: false }), kind: 'put', isGuard: true };
    const ticket = latches.acquire(keys);
    ticket.epochVersion = epochVersion;
    for (const key of keys) locks.publish(key, guard);
    this.#reservationsByStartTs.set(startTs, {
      ticket,
      guard,
      expiry: timers.after(RESERVATION_TTL_MS, () => this.cancel(startTs)),
    });
    return minCommitTs;
  }

  cancel(startTs: Ts): void {
    const reservation = this.#removeReservation(startTs);
    if (reservation !== undefined) this.#release(reservation);
  }

  close(): void {
    for (const startTs of this.#reservationsByStartTs.keys()) this.cancel(startTs);
  }

  /** Returns the reservation that `request` must `run` with. Any other one of its transaction is cancelled. */
  reservationForPrewrite({ startTs, tryOnePc, reads, mutations }: PrewriteRequest): Reservation | undefined {
    const reservation = this.#removeReservation(startTs);
    if (reservation === undefined) return undefined;
    const { keys } = reservation.ticket;
    const hasKeys = keys.length === mutations.length && mutations.every(({ key }, i) => key === keys[i]);
    if (hasKeys && tryOnePc && reads === undefined) return reservation;
    this.#release(reservation);
    return undefined;
  }

  /** Runs a prewrite with the max_ts of the reservation. The caller releases the ticket, unless this rejects. */
  async run<R>(reservation: Reservation, prewrite: (reader: MvccReader, maxTs: MaxTs) => R): Promise<R> {
    const { locks, writes, concurrency } = this.#context;
    const { ticket, guard } = reservation;
    const reserved = new MaxTs();
    reserved.advance((guard.minCommitTs - 1n) as Ts);
    const step = (reader: MvccReader): R => {
      const guarded = this.#removeMemoryLocks(reservation);
      try {
        return prewrite(reader, guarded.length === ticket.keys.length ? reserved : concurrency.maxTs);
      } catch (error) {
        // A command that has to wait for the disk runs again.
        for (const key of guarded) locks.publish(key, guard);
        throw error;
      }
    };
    try {
      return await writes.runKeepingLatches(ticket, step);
    } catch (error) {
      this.#release(reservation);
      throw error;
    }
  }

  #removeReservation(startTs: Ts): Reservation | undefined {
    if (this.#reservationsByStartTs.size === 0) return undefined;
    const reservation = this.#reservationsByStartTs.get(startTs);
    this.#reservationsByStartTs.delete(startTs);
    reservation?.expiry.cancel();
    return reservation;
  }

  /** Returns the keys that still had the guard, which a split or a reload of the lock table removes. */
  #removeMemoryLocks({ ticket, guard }: Reservation): readonly Key[] {
    const { locks } = this.#context;
    const guarded = ticket.keys.filter((key) => locks.prewriteOrOnePhaseLock(key) === guard);
    for (const key of guarded) locks.unpublish(key);
    return guarded;
  }

  #release(reservation: Reservation): void {
    this.#removeMemoryLocks(reservation);
    this.#context.writes.release(reservation.ticket);
  }
}
