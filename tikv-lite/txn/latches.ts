/**
 * Latches make the commands on the same key run one at a time, in order of arrival. A command holds its latches from
 * its first read until its writes are applied.
 *
 * A command requests all its latches with one "ticket", which joins the queues of all its keys in one step. All queues
 * therefore have the same order, and tickets cannot deadlock.
 *
 * An uncontended ticket with many sorted keys is stored as a single entry. Its keys are registered individually only
 * when another command requests one of them. Likewise, a ticket for a key range latches a key of that range only when
 * another command requests the key.
 */

import { appendTo, assert, GcFriendlyMap, type Key } from '../../base/index.ts';
import { hasKey, isAscending } from '../kv/sorted-keys.ts';

/** A ticket with at least this many sorted keys is stored as one unit. */
const BULK_LATCH_MIN_KEYS = 64;

export class LatchTicket {
  /** The keys, without duplicates. */
  keys: readonly Key[];
  /** The number of keys that other tickets hold or requested earlier. At 0 the ticket is held. */
  missing = 0;
  resume: (() => void) | undefined;
  /** Version of the region's epoch when the ticket was taken. */
  epochVersion = 0;

  constructor(keys: readonly Key[]) {
    this.keys = keys;
  }

  get isHeld(): boolean {
    return this.missing === 0;
  }

  /** Resolves when all keys are held. Call it at most once, and only if the ticket is not held yet. */
  waitUntilHeld(): Promise<void> {
    return new Promise((resolve) => {
      this.resume = resolve;
    });
  }
}

interface LatchedRange {
  readonly first: Key;
  readonly last: Key;
  /** The keys of its ticket. */
  readonly wanted: Key[];
}

export class Latches {
  readonly #owners = new GcFriendlyMap<Key, LatchTicket>();
  readonly #queues = new Map<Key, LatchTicket[]>();
  /** Readers that wait for a holder to finish, without taking the latch. */
  readonly #watchers = new Map<Key, (() => void)[]>();
  /** Held tickets that are stored as units instead of in `#owners`. Their key ranges do not overlap. */
  readonly #bulkTickets = new Set<LatchTicket>();
  /** Held range tickets, which do not overlap. */
  readonly #latchedRanges = new Map<LatchTicket, LatchedRange>();
  readonly #onWait: (() => void) | undefined;

  /** `onWait` is called whenever a command or a reader has to wait for a latch. */
  constructor(onWait?: () => void) {
    this.#onWait = onWait;
  }

  isFree(key: Key): boolean {
    if (this.#latchedRanges.size > 0) this.#assignKeyToRangeLatch(key);
    if (this.#owners.size > 0 && this.#owners.has(key)) return false;
    return this.#bulkTicketWith(key) === undefined;
  }

  #assignKeyToRangeLatch(key: Key): void {
    for (const [ticket, { first, last, wanted }] of this.#latchedRanges) {
      if (key < first || key > last || this.#owners.has(key)) continue;
      wanted.push(key);
      this.#owners.set(key, ticket);
    }
  }

  #bulkTicketWith(key: Key): LatchTicket | undefined {
    if (this.#bulkTickets.size === 0) return undefined;
    for (const ticket of this.#bulkTickets) if (hasKey(ticket.keys, key)) return ticket;
    return undefined;
  }

  #splitIntoKeys(ticket: LatchTicket | undefined): void {
    if (ticket === undefined) return;
    this.#bulkTickets.delete(ticket);
    for (const key of ticket.keys) this.#owners.set(key, ticket);
  }

  /** Returns whether a large ticket can be stored as one unit. Units that overlap it are split into single keys. */
  #mayLatchInBulk(keys: readonly Key[]): boolean {
    const isOrdered = isAscending(keys);
    for (const other of this.#bulkTickets) {
      const isAside = isOrdered && (other.keys.at(-1)! < keys[0]! || other.keys[0]! > keys.at(-1)!);
      if (!isAside) this.#splitIntoKeys(other);
    }
    if (!isOrdered || this.#owners.size > keys.length / 4) return false;
    for (const key of this.#owners.keys()) if (hasKey(keys, key)) return false;
    return true;
  }

  /** Requests the latches of the keys, ignoring duplicates. The ticket is held immediately if all are free. */
  acquire(keys: readonly Key[]): LatchTicket {
    const ticket = new LatchTicket(keys);
    if (this.#latchedRanges.size > 0) for (const key of keys) this.#assignKeyToRangeLatch(key);
    if (keys.length < BULK_LATCH_MIN_KEYS) for (const key of keys) this.#splitIntoKeys(this.#bulkTicketWith(key));
    else if (this.#mayLatchInBulk(keys)) {
      this.#bulkTickets.add(ticket);
      return ticket;
    }
    let hasRepeats = false;
    for (const key of keys) {
      const owner = this.#owners.get(key);
      if (owner === undefined) {
        this.#owners.set(key, ticket);
        continue;
      }
      const queue = this.#queues.get(key);
      if (owner === ticket || queue?.[queue.length - 1] === ticket) {
        hasRepeats = true;
        continue;
      }
      ticket.missing++;
      if (queue === undefined) this.#queues.set(key, [ticket]);
      else queue.push(ticket);
    }
    if (hasRepeats) ticket.keys = [...new Set(keys)];
    if (!ticket.isHeld) this.#onWait?.();
    return ticket;
  }

  /** Latches the range from `first` to `last`, or returns undefined if any key in it is latched. */
  acquireBetween(first: Key, last: Key): LatchTicket | undefined {
    const meets = (from: Key, to: Key): boolean => from <= last && first <= to;
    for (const key of this.#owners.keys()) if (meets(key, key)) return undefined;
    for (const { keys } of this.#bulkTickets) if (meets(keys[0]!, keys.at(-1)!)) return undefined;
    for (const span of this.#latchedRanges.values()) if (meets(span.first, span.last)) return undefined;
    const wanted: Key[] = [];
    const ticket = new LatchTicket(wanted);
    this.#latchedRanges.set(ticket, { first, last, wanted });
    return ticket;
  }

  release(ticket: LatchTicket): void {
    assert(ticket.isHeld, 'only a held ticket is released');
    if (this.#latchedRanges.size > 0) this.#latchedRanges.delete(ticket);
    if (this.#bulkTickets.size > 0 && this.#bulkTickets.delete(ticket)) return;
    for (const key of ticket.keys) {
      if (this.#watchers.size > 0) this.#notifyWatchers(key);
      if (this.#queues.size > 0) this.#grantToNextWaiter(key);
      else this.#owners.delete(key);
    }
  }

  /** Resolves when the current holder releases the key. The next ticket may hold it by then. */
  whenReleased(key: Key): Promise<void> {
    this.#assignKeyToRangeLatch(key);
    this.#splitIntoKeys(this.#bulkTicketWith(key));
    assert(this.#owners.has(key), 'the key is latched');
    this.#onWait?.();
    return new Promise((resolve) => appendTo(this.#watchers, key, resolve));
  }

  #notifyWatchers(key: Key): void {
    const watchers = this.#watchers.get(key);
    if (watchers === undefined) return;
    this.#watchers.delete(key);
    for (const watcher of watchers) watcher();
  }

  #grantToNextWaiter(key: Key): void {
    const queue = this.#queues.get(key);
    const next = queue?.shift();
    if (queue?.length === 0) this.#queues.delete(key);
    if (next === undefined) {
      this.#owners.delete(key);
      return;
    }
    this.#owners.set(key, next);
    next.missing--;
    if (next.missing === 0) next.resume?.();
  }
}
