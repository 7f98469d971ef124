/**
 * Which transactions lost their client. Their locks live for 20 seconds without a beat, and nobody should wait so long for one that
 * is certainly gone: a process that was killed leaves its connections, and one that hangs falls silent.
 *
 * Only clients that promise it are judged so: they tell of themselves once a second while they have transactions, and beat for all of
 * them when a connection broke. Nothing is rolled back here: whoever meets the locks may take them for expired.
 */

import type { TimerHandle, Timers, Ts } from '../../base/index.ts';
import { LruCache } from '../../base/index.ts';

const CHECK_MS = 250;
/** Checks, not time, so that a store that stood still itself reads what came meanwhile before it judges. */
const SILENT_CHECKS = 24;
/** A client whose connection broke has this long to come back and beat: one that is busy needs seconds for it. */
const CLOSED_CHECKS = 24;
/** One whose connection broke off although it would have said good-bye: it was killed, or the network failed for a moment. */
const BROKEN_CHECKS = 10;
/** Longer than any lock lives without a beat. */
const REMEMBERED_CHECKS = 120;
/** Beyond it the one that was heard of least lately is forgotten: its locks live as long as they say. */
const MAX_TRANSACTIONS = 65_536;

/** One connection, and the transactions that were heard of over it last. */
export interface TxnOwner {
  heard(): void;
  /**
   * Its client keeps the promise above. `endsStreams`: it also ends the stream when it gives a connection up; `saysGoodbye`: and
   * takes that back before.
   */
  promises(endsStreams: boolean, saysGoodbye?: boolean): void;
  /** The stream has ended: the client gives the connection up, or its socket was closed for it. */
  ended(): void;
  closed(): void;
}

class Owner implements TxnOwner {
  isPromising = false;
  isClosed = false;
  /** It would have ended the connection, and did not. */
  #isMissed = false;
  #saysGoodbye = false;
  quietChecks = 0;
  transactions = 0;

  heard(): void {
    this.quietChecks = 0;
  }

  promises(endsStreams: boolean, saysGoodbye = false): void {
    this.#saysGoodbye = saysGoodbye;
    this.isPromising = true;
    this.#isMissed = endsStreams;
  }

  ended(): void {
    if (!this.#saysGoodbye) this.#isMissed = false;
  }

  closed(): void {
    this.isClosed = true;
    this.quietChecks = 0;
  }

  get isGone(): boolean {
    if (!this.isClosed) return this.quietChecks >= SILENT_CHECKS;
    return this.quietChecks >= (this.#isMissed ? BROKEN_CHECKS : CLOSED_CHECKS);
  }
}

interface Belonging {
  readonly owner: Owner;
  readonly atCheck: number;
}

export class TxnOwners {
  readonly #timers: Timers;
  /** The one that was heard of last stands last. */
  readonly #transactions = new LruCache<Ts, Belonging>(MAX_TRANSACTIONS, {
    onEvict: ({ owner }) => owner.transactions--,
  });
  readonly #watched = new Set<Owner>();
  #checks = 0;
  #nextCheck: TimerHandle | undefined;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  connected(): TxnOwner {
    return new Owner();
  }

  /** A transaction that is not over was heard of over a connection. */
  belongs(startTs: Ts, owner: TxnOwner): void {
    if (!(owner instanceof Owner) || !owner.isPromising) return;
    this.ended(startTs);
    this.#transactions.set(startTs, { owner, atCheck: this.#checks });
    owner.transactions++;
    this.#watched.add(owner);
    this.#nextCheck ??= this.#timers.after(CHECK_MS, () => this.#check());
  }

  ended(startTs: Ts): void {
    const known = this.#transactions.entries.get(startTs);
    if (known === undefined) return;
    this.#transactions.delete(startTs);
    known.owner.transactions--;
  }

  /** Its client is gone: its locks are as good as expired. */
  isAbandoned(startTs: Ts): boolean {
    return this.#transactions.entries.get(startTs)?.owner.isGone === true;
  }

  close(): void {
    this.#nextCheck?.cancel();
    this.#transactions.clear();
    this.#watched.clear();
  }

  #check(): void {
    this.#checks++;
    for (const [startTs, { atCheck }] of this.#transactions.entries) {
      if (this.#checks - atCheck <= REMEMBERED_CHECKS) break;
      this.ended(startTs);
    }
    for (const owner of this.#watched) {
      if (owner.transactions > 0) owner.quietChecks++;
      else this.#watched.delete(owner);
    }
    this.#nextCheck = this.#watched.size > 0 ? this.#timers.after(CHECK_MS, () => this.#check()) : undefined;
  }
}
