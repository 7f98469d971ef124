/** Trees and plans of the long statements that are running, within one limit for the server. */

import { type Host, type ValueOrPromise, withFinally } from '../../base/index.ts';
import type { TypedValue } from '../../engine/index.ts';
import { requireHeap } from '../statement/heap-headroom.ts';
import { MemoryAccount } from '../statement/memory-account.ts';

/** Smaller ones do not count: all connections together have little of them. */
const COUNTED_BYTES = 1 << 20;

/** A text is there as it came, as its literals of two bytes a character, and as the names of its columns. */
const TEXT_COPIES = 5;

/** Of a statement's memory, what is still to come when it is parsed. */
const PLAN_SHARE = 1 / 2;

export class RunningTrees {
  readonly #account: MemoryAccount;
  readonly #host: Host;

  constructor(limitBytes: number, host: Host) {
    this.#host = host;
    this.#account = new MemoryAccount(limitBytes);
  }

  /** Also of one statement by itself. */
  get limitBytes(): number {
    return this.#account.limitBytes;
  }

  /** Before a text of so many bytes is looked at. Throws 1037. */
  admit(textBytes: number): void {
    if (textBytes * TEXT_COPIES >= COUNTED_BYTES) requireHeap(this.#host, textBytes * TEXT_COPIES);
  }

  /** The same for the parameters of an execution, of which one copy is there. */
  admitValues(parameters: readonly TypedValue[]): void {
    let characters = 0;
    for (const { value } of parameters) if (typeof value === 'string') characters += value.length;
    if (characters >= COUNTED_BYTES) requireHeap(this.#host, 2 * characters);
  }

  /** Throws 1037 where those that are running leave no room. */
  hold<T>(memoryBytes: number, run: () => ValueOrPromise<T>): ValueOrPromise<T> {
    if (memoryBytes < COUNTED_BYTES) return run();
    requireHeap(this.#host, memoryBytes * PLAN_SHARE);
    this.#account.consume(memoryBytes);
    return withFinally(run, () => this.#account.release(memoryBytes));
  }
}
