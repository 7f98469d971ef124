/** Virtual time: a binary heap of events ordered by (time, sequence). One queue drives a whole simulated world. */

import { Heap } from '../../../base/index.ts';

interface Event {
  readonly atMs: number;
  readonly sequence: number;
  run: (() => void) | undefined;
}

function before(a: Event, b: Event): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.sequence < b.sequence);
}

export class EventQueue {
  readonly #heap = new Heap(before);
  #nowMs = 0;
  #sequence = 0;

  /** Virtual milliseconds since the world began. */
  get nowMs(): number {
    return this.#nowMs;
  }

  get isEmpty(): boolean {
    return this.nextAtMs() === undefined;
  }

  /** Runs `run` `delayMs` from now; events of the same instant run in the order they were scheduled. */
  schedule(delayMs: number, run: () => void): { cancel(): void } {
    const event: Event = { atMs: this.#nowMs + Math.max(0, delayMs), sequence: this.#sequence++, run };
    this.#heap.add(event);
    return {
      cancel: () => {
        event.run = undefined;
      },
    };
  }

  /** Runs the next event; false when none is left. */
  step(): boolean {
    this.#dropCancelled();
    const event = this.#heap.shift();
    if (event === undefined) return false;
    this.#nowMs = event.atMs;
    event.run?.();
    return true;
  }

  /** The instant of the next event. */
  nextAtMs(): number | undefined {
    this.#dropCancelled();
    return this.#heap.first?.atMs;
  }

  #dropCancelled(): void {
    for (let top = this.#heap.first; top !== undefined && top.run === undefined; top = this.#heap.first)
      this.#heap.shift();
  }

  /** Lets time pass without an event. */
  advanceTo(atMs: number): void {
    this.#nowMs = Math.max(this.#nowMs, atMs);
  }
}
