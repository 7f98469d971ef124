/**
 * Accounts for the memory of large user variable values. They live as long as their session, and count against the same
 * limit as running statements.
 */

import { datumBytes, type MemoryTracker, type TypedValue } from '../../../engine/index.ts';

/** Shorter values are bounded by the number of variables. */
const LONG_BYTES = 4096;

export class LongVariables {
  readonly #memory: MemoryTracker | undefined;
  readonly #bytes = new Map<string, number>();

  constructor(memory: MemoryTracker | undefined) {
    this.#memory = memory;
  }

  /**
   * Accounts for a variable's new value, or its removal if `value` is undefined. Throws error 1037, and changes
   * nothing, if memory is exhausted.
   */
  set(name: string, value: TypedValue | undefined): void {
    const bytes = value === undefined ? 0 : datumBytes(value.value);
    const before = this.#bytes.get(name) ?? 0;
    if (bytes < LONG_BYTES && before === 0) return;
    const after = bytes < LONG_BYTES ? 0 : bytes;
    if (after > before) this.#memory?.consume(after - before);
    else this.#memory?.release(before - after);
    if (after === 0) this.#bytes.delete(name);
    else this.#bytes.set(name, after);
  }

  clear(): void {
    for (const bytes of this.#bytes.values()) this.#memory?.release(bytes);
    this.#bytes.clear();
  }
}
