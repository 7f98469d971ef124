/**
 * Admission control by bytes: memory that statements reserve, and wait for if it is used up.
 *
 * A request that fits is granted at once. The others wait, those of sessions that already have a reservation first,
 * because they free it when they finish. Three rules keep waiters from waiting forever:
 *
 * - If every holder is waiting too, the largest one goes ahead, whatever the limit.
 * - Holders may be waiting for something that the pool cannot see, such as a waiter's row lock. So about once a second the
 *   oldest waiter may exceed the limit, by up to a half.
 * - A waiter fails if no waiter at all was served for MAX_STANDSTILL_MS.
 */

import { type Resolvers, type Timers, withResolvers } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';

/** Waiters are checked for KILL at this interval. */
const POLL_MS = 100;
const OVERDRAFT_INTERVAL_MS = 1000;
export const MAX_STANDSTILL_MS = 30_000;

/** These are shares of the limit. */
const OVERDRAFT_SHARE = 1 / 2;
/** The memory that waiters have allocated before they could ask for it. */
const UNRESERVED_SHARE = 1 / 2;
/** While the others have less, a request of any size is granted. */
const NEARLY_EMPTY_SHARE = 1 / 4;

export interface WaitOptions {
  /** The part of the request that is allocated already. */
  readonly allocatedBytes: number;
  /** Ends the wait by throwing. */
  readonly checkInterrupted: () => void;
}

/** The memory of one holder. Only its pool changes it. */
export class Reservation {
  bytes = 0;
  waiter: Waiter | undefined;
}

interface Waiter {
  bytes: number;
  unreservedBytes: number;
  /** The time since it began to wait, and since any waiter was last served. */
  waitedMs: number;
  standstillMs: number;
  readonly checkInterrupted: () => void;
  readonly outcome: Resolvers<void>;
}

export class MemoryPool {
  readonly limitBytes: number;
  readonly #timers: Pick<Timers, 'after'>;
  /** The oldest first. */
  readonly #waiting = new Map<Reservation, Waiter>();
  #reservedBytes = 0;
  #unreservedBytes = 0;
  #msSinceOverdraft = 0;
  #isPolling = false;

  constructor(limitBytes: number, timers: Pick<Timers, 'after'>) {
    this.limitBytes = limitBytes;
    this.#timers = timers;
  }

  get usedBytes(): number {
    return this.#reservedBytes + this.#unreservedBytes;
  }

  get waitingCount(): number {
    return this.#waiting.size;
  }

  /** Raises the reservation to at least `bytes`, if that needs no wait. */
  tryReserve(reservation: Reservation, bytes: number): boolean {
    if (bytes <= reservation.bytes) return true;
    if (reservation.waiter !== undefined || !this.#fits(reservation, bytes)) return false;
    this.#resize(reservation, bytes);
    return true;
  }

  /**
   * Raises the reservation to at least `bytes`. Returns a promise if it must wait, which rejects with error 1037 or with the
   * reason of an interruption. A further call during the wait raises the request. Throws 1037 if waiters have allocated too
   * much.
   */
  reserve(reservation: Reservation, bytes: number, options: WaitOptions): Promise<void> | undefined {
    if (this.tryReserve(reservation, bytes)) return undefined;
    const unreservedBytes = Math.max(0, options.allocatedBytes - reservation.bytes);
    const addedBytes = Math.max(0, unreservedBytes - (reservation.waiter?.unreservedBytes ?? 0));
    this.#addUnreserved(addedBytes);
    const waiter = (reservation.waiter ??= {
      bytes,
      unreservedBytes: 0,
      waitedMs: 0,
      standstillMs: 0,
      checkInterrupted: options.checkInterrupted,
      outcome: withResolvers(),
    });
    waiter.bytes = Math.max(waiter.bytes, bytes);
    waiter.unreservedBytes += addedBytes;
    this.#waiting.set(reservation, waiter);
    this.#breakDeadlock();
    this.#schedulePoll();
    return reservation.waiter?.outcome.promise;
  }

  /** Counts allocated memory whose holder cannot wait, until the returned function is called. Throws error 1037. */
  holdWithoutWaiting(bytes: number): () => void {
    const reservation = new Reservation();
    if (this.tryReserve(reservation, bytes)) return () => this.release(reservation);
    this.#addUnreserved(bytes);
    return () => {
      this.#unreservedBytes -= bytes;
    };
  }

  /** Lowers the reservation to at most `keptBytes`. A wait ends without an error. */
  release(reservation: Reservation, keptBytes = 0): void {
    if (reservation.bytes <= keptBytes && reservation.waiter === undefined) return;
    this.#endWait(reservation)?.resolve();
    this.#resize(reservation, Math.min(reservation.bytes, keptBytes));
    this.#serveWaiters();
  }

  #addUnreserved(bytes: number): void {
    const isFull = this.#unreservedBytes + bytes > this.limitBytes * UNRESERVED_SHARE;
    if (isFull && bytes > 0 && this.#unreservedBytes > 0) throw sqlErrors.outOfMemory(bytes);
    this.#unreservedBytes += bytes;
  }

  #fits({ bytes: ownBytes }: Reservation, bytes: number): boolean {
    const othersBytes = this.#reservedBytes - ownBytes;
    return othersBytes + bytes <= this.limitBytes || othersBytes <= this.limitBytes * NEARLY_EMPTY_SHARE;
  }

  #resize(reservation: Reservation, bytes: number): void {
    this.#reservedBytes += bytes - reservation.bytes;
    reservation.bytes = bytes;
  }

  #endWait(reservation: Reservation): Waiter['outcome'] | undefined {
    const { waiter } = reservation;
    reservation.waiter = undefined;
    this.#waiting.delete(reservation);
    this.#unreservedBytes -= waiter?.unreservedBytes ?? 0;
    return waiter?.outcome;
  }

  #grant(reservation: Reservation, { bytes }: Waiter): void {
    this.#resize(reservation, bytes);
    this.#endWait(reservation)?.resolve();
    for (const waiter of this.#waiting.values()) waiter.standstillMs = 0;
  }

  #serveWaiters(): void {
    for (const [reservation, waiter] of this.#waiting)
      if (reservation.bytes > 0 && this.#fits(reservation, waiter.bytes)) this.#grant(reservation, waiter);
    // New holders would take the memory that the present ones need to finish.
    const isHolderWaiting = [...this.#waiting.keys()].some(({ bytes }) => bytes > 0);
    if (isHolderWaiting) this.#breakDeadlock();
    else
      for (const [reservation, waiter] of this.#waiting)
        if (this.#fits(reservation, waiter.bytes)) this.#grant(reservation, waiter);
  }

  #breakDeadlock(): void {
    let largest: Reservation | undefined;
    let waitingBytes = 0;
    for (const reservation of this.#waiting.keys()) {
      waitingBytes += reservation.bytes;
      if (largest === undefined || reservation.bytes > largest.bytes) largest = reservation;
    }
    if (largest?.waiter !== undefined && waitingBytes === this.#reservedBytes) this.#grant(largest, largest.waiter);
  }

  #schedulePoll(): void {
    if (this.#isPolling || this.#waiting.size === 0) return;
    this.#isPolling = true;
    this.#timers.after(POLL_MS, () => {
      this.#isPolling = false;
      this.#endFailedWaits();
      this.#grantOverdraft();
      this.#schedulePoll();
    });
  }

  #endFailedWaits(): void {
    for (const [reservation, waiter] of this.#waiting) {
      waiter.waitedMs += POLL_MS;
      waiter.standstillMs += POLL_MS;
      try {
        waiter.checkInterrupted();
        if (waiter.standstillMs >= MAX_STANDSTILL_MS) throw sqlErrors.outOfMemory(waiter.bytes);
      } catch (error) {
        this.#endWait(reservation)?.reject(error);
      }
    }
  }

  #grantOverdraft(): void {
    this.#msSinceOverdraft += POLL_MS;
    const [reservation, waiter] = this.#waiting.entries().next().value ?? [];
    if (reservation === undefined || waiter === undefined) return;
    if (Math.min(waiter.waitedMs, this.#msSinceOverdraft) < OVERDRAFT_INTERVAL_MS) return;
    // A request that exceeds the overdraft by itself gets its turn as soon as the pool is within its limit.
    const overdraftBytes = this.limitBytes * OVERDRAFT_SHARE;
    const addedBytes = Math.min(waiter.bytes - reservation.bytes, overdraftBytes);
    if (this.#reservedBytes + addedBytes > this.limitBytes + overdraftBytes) return;
    this.#msSinceOverdraft = 0;
    this.#grant(reservation, waiter);
  }
}
