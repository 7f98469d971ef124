/**
 * Detects transactions whose client has died, so that other transactions need not wait for the 20-second TTL of their
 * locks. A client counts as dead if its connection has closed or if it has stopped sending keep-alives.
 *
 * This applies only to clients that opt in. They send a keep-alive every second while they have transactions, and a
 * heartbeat for each transaction after a connection breaks. This file rolls nothing back. It only allows a transaction
 * that meets the locks to treat them as expired.
 */

import { LruCache, type TimerHandle, type Timers, type Ts } from '../../base/index.ts';

const LIVENESS_CHECK_INTERVAL_MS = 250;
/**
 * Timeouts count checks, not time, so that a store that was stalled reads pending messages before it declares a client
 * dead.
 */
const SILENT_CLIENT_TIMEOUT_TICKS = 24;
/** The time that a client has to reconnect and send heartbeats. A busy client needs seconds. */
const CLOSED_CONNECTION_TIMEOUT_TICKS = 24;
/**
 * The shorter timeout for a connection that broke without the promised graceful close: the client was killed, or the
 * network failed briefly.
 */
const BROKEN_CONNECTION_TIMEOUT_TICKS = 10;
/** Longer than any lock lives without a heartbeat. */
const OWNER_RETENTION_TICKS = 120;
/** Beyond this limit the least recently seen transaction is forgotten, and its locks live for their full TTL. */
const MAX_TRANSACTIONS = 65_536;

/** One client connection, which owns the transactions that last used it. */
export class TxnOwner {
  isPromising = false;
  isClosed = false;
  /** Silence means nothing, because the client is a thread whose end is always noticed. */
  maySleep = false;
  /** The client promised a graceful close and has not made one. */
  #awaitsGracefulClose = false;
  #closesGracefully = false;
  quietChecks = 0;
  transactions = 0;

  recordActivity(): void {
    this.quietChecks = 0;
  }

  /**
   * The client opts in. With `endsStreams` it promises to end the stream before it drops a connection; with
   * `saysGoodbye` it also withdraws that promise explicitly first.
   */
  enableLivenessTracking(endsStreams: boolean, saysGoodbye = false): void {
    this.#closesGracefully = saysGoodbye;
    this.isPromising = true;
    this.#awaitsGracefulClose = endsStreams;
  }

  /** The stream has ended, because the client dropped the connection or its socket was closed. */
  ended(): void {
    if (!this.#closesGracefully) this.#awaitsGracefulClose = false;
  }

  markClosed(): void {
    this.isClosed = true;
    this.quietChecks = 0;
  }

  get isGone(): boolean {
    if (!this.isClosed) return !this.maySleep && this.quietChecks >= SILENT_CLIENT_TIMEOUT_TICKS;
    return (
      this.quietChecks >=
      (this.#awaitsGracefulClose ? BROKEN_CONNECTION_TIMEOUT_TICKS : CLOSED_CONNECTION_TIMEOUT_TICKS)
    );
  }
}

interface Ownership {
  readonly owner: TxnOwner;
  readonly atCheck: number;
}

export class TxnOwners {
  readonly #timers: Timers;
  /** Ordered from least to most recently seen. */
  readonly #transactions = new LruCache<Ts, Ownership>(MAX_TRANSACTIONS, {
    onEvict: ({ owner }) => owner.transactions--,
  });
  readonly #watchedOwners = new Set<TxnOwner>();
  #livenessTicks = 0;
  #nextCheck: TimerHandle | undefined;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Records that an open transaction used a connection. */
  assignOwner(startTs: Ts, owner: TxnOwner): void {
    if (!owner.isPromising) return;
    this.ended(startTs);
    this.#transactions.set(startTs, { owner, atCheck: this.#livenessTicks });
    owner.transactions++;
    this.#watchedOwners.add(owner);
    this.#nextCheck ??= this.#timers.after(LIVENESS_CHECK_INTERVAL_MS, () => this.#checkOwnerLiveness());
  }

  ended(startTs: Ts): void {
    const known = this.#transactions.entries.get(startTs);
    if (known === undefined) return;
    this.#transactions.delete(startTs);
    known.owner.transactions--;
  }

  /** Returns whether the transaction's client is gone, so that its locks count as expired. */
  isAbandoned(startTs: Ts): boolean {
    return this.#transactions.entries.get(startTs)?.owner.isGone === true;
  }

  close(): void {
    this.#nextCheck?.cancel();
    this.#transactions.clear();
    this.#watchedOwners.clear();
  }

  #checkOwnerLiveness(): void {
    this.#livenessTicks++;
    for (const [startTs, { atCheck }] of this.#transactions.entries) {
      if (this.#livenessTicks - atCheck <= OWNER_RETENTION_TICKS) break;
      this.ended(startTs);
    }
    for (const owner of this.#watchedOwners) {
      if (owner.transactions > 0) owner.quietChecks++;
      else this.#watchedOwners.delete(owner);
    }
    this.#nextCheck =
      this.#watchedOwners.size > 0
        ? this.#timers.after(LIVENESS_CHECK_INTERVAL_MS, () => this.#checkOwnerLiveness())
        : undefined;
  }
}
