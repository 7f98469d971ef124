/**
 * Latches: commands on the same key run one at a time, in order of arrival.
 *
 * A ticket joins the queues of all its keys in one step, so every queue has the same order and no two tickets can wait
 * for each other. Held from the first read of a command until its writes are applied.
 *
 * A ticket of many keys in order that meets nobody is kept as a whole; its keys are entered one by one only when somebody else
 * wants one of them. A ticket for all keys between two gets those that others want, as they ask.
 */

import { assert, GcFriendlyMap, type Key } from '../../base/index.ts';
import { hasKey, isAscending } from './sorted-keys.ts';

/** From here on keys that are in order stay together. */
const MANY_KEYS = 64;

export class LatchTicket {
  /** Distinct. */
  keys: readonly Key[];
  /** Keys that others hold or claimed earlier; 0 means held. */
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

  /** Resolves when all keys are held. For a ticket that is not held yet, once. */
  held(): Promise<void> {
    return new Promise((resolve) => {
      this.resume = resolve;
    });
  }
}

interface Span {
  readonly first: Key;
  readonly last: Key;
  /** The keys of its ticket. */
  readonly wanted: Key[];
}

export class Latches {
  readonly #owners = new GcFriendlyMap<Key, LatchTicket>();
  readonly #queues = new Map<Key, LatchTicket[]>();
  /** Readers that wait for a holder to finish; they claim nothing. */
  readonly #watchers = new Map<Key, (() => void)[]>();
  /** Held, and not among the owners; none lies between the first and the last key of another. */
  readonly #whole = new Set<LatchTicket>();
  /** Held; they have no key in common. */
  readonly #spans = new Map<LatchTicket, Span>();

  isFree(key: Key): boolean {
    if (this.#spans.size > 0) this.#enterInSpan(key);
    if (this.#owners.size > 0 && this.#owners.has(key)) return false;
    return this.#wholeWith(key) === undefined;
  }

  #enterInSpan(key: Key): void {
    for (const [ticket, { first, last, wanted }] of this.#spans) {
      if (key < first || key > last || this.#owners.has(key)) continue;
      wanted.push(key);
      this.#owners.set(key, ticket);
    }
  }

  #wholeWith(key: Key): LatchTicket | undefined {
    if (this.#whole.size === 0) return undefined;
    for (const ticket of this.#whole) if (hasKey(ticket.keys, key)) return ticket;
    return undefined;
  }

  #takeApart(ticket: LatchTicket | undefined): void {
    if (ticket === undefined) return;
    this.#whole.delete(ticket);
    for (const key of ticket.keys) this.#owners.set(key, ticket);
  }

  /** Of many keys. Whole tickets that are in its way are taken apart. */
  #mayStayWhole(keys: readonly Key[]): boolean {
    const isOrdered = isAscending(keys);
    for (const other of this.#whole) {
      const isAside = isOrdered && (other.keys.at(-1)! < keys[0]! || other.keys[0]! > keys.at(-1)!);
      if (!isAside) this.#takeApart(other);
    }
    if (!isOrdered || this.#owners.size > keys.length / 4) return false;
    for (const key of this.#owners.keys()) if (hasKey(keys, key)) return false;
    return true;
  }

  /** Claims keys (a repeated one counts once); the ticket is held at once when all of them are free. */
  acquire(keys: readonly Key[]): LatchTicket {
    const ticket = new LatchTicket(keys);
    if (this.#spans.size > 0) for (const key of keys) this.#enterInSpan(key);
    if (keys.length < MANY_KEYS) for (const key of keys) this.#takeApart(this.#wholeWith(key));
    else if (this.#mayStayWhole(keys)) {
      this.#whole.add(ticket);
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
    return ticket;
  }

  /** Holds all keys from `first` to `last`; undefined where somebody is at work between them. */
  acquireBetween(first: Key, last: Key): LatchTicket | undefined {
    const meets = (from: Key, to: Key): boolean => from <= last && first <= to;
    for (const key of this.#owners.keys()) if (meets(key, key)) return undefined;
    for (const { keys } of this.#whole) if (meets(keys[0]!, keys.at(-1)!)) return undefined;
    for (const span of this.#spans.values()) if (meets(span.first, span.last)) return undefined;
    const wanted: Key[] = [];
    const ticket = new LatchTicket(wanted);
    this.#spans.set(ticket, { first, last, wanted });
    return ticket;
  }

  release(ticket: LatchTicket): void {
    assert(ticket.isHeld, 'only a held ticket is released');
    if (this.#spans.size > 0) this.#spans.delete(ticket);
    if (this.#whole.size > 0 && this.#whole.delete(ticket)) return;
    for (const key of ticket.keys) {
      if (this.#watchers.size > 0) this.#notify(key);
      if (this.#queues.size > 0) this.#handOver(key);
      else this.#owners.delete(key);
    }
  }

  /** Resolves when the present holder of the key has finished; the next may hold it then. */
  whenReleased(key: Key): Promise<void> {
    this.#enterInSpan(key);
    this.#takeApart(this.#wholeWith(key));
    assert(this.#owners.has(key), 'somebody holds the key');
    return new Promise((resolve) => {
      const watchers = this.#watchers.get(key);
      if (watchers === undefined) this.#watchers.set(key, [resolve]);
      else watchers.push(resolve);
    });
  }

  #notify(key: Key): void {
    const watchers = this.#watchers.get(key);
    if (watchers === undefined) return;
    this.#watchers.delete(key);
    for (const watcher of watchers) watcher();
  }

  #handOver(key: Key): void {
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
