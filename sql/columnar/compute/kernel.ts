/**
 * Generates the JavaScript function for one loop (a kernel) of a columnar query. Kernels are cached by their source
 * text and shared between queries. The text therefore contains no query values; those are passed in a separate array of
 * slots.
 */

import { HeapLruCache, memoized } from '../../../base/index.ts';
import type { MemoryTracker } from '../../../engine/index.ts';

/** The slots of all loops of one pipeline. Repeated requests for the same value get the same slot. */
export class KernelState {
  readonly slots: unknown[] = [];
  /** Transient lists, which must be cleared whenever the current rows have been output. */
  readonly passing: { clear(): void }[] = [];
  /** Set if the transient lists are cleared after each call of a loop. Otherwise they are charged like other lists. */
  isStreaming = false;
  /** A loop may throw Unsupported for some rows, such as for a computed value that has no numeric encoding. */
  mayFallBack = false;
  readonly #slotsByOwner = new Map<unknown, Map<string, number>>();

  /** Is charged for lists of computed values, which later pipelines may still read. */
  readonly memory: MemoryTracker;

  constructor(memory: MemoryTracker) {
    this.memory = memory;
  }

  /** Empties the slots of an owner that no loop will use again, so that their values can be collected. */
  forget(owner: unknown): void {
    for (const slot of this.#slotsByOwner.get(owner)?.values() ?? []) this.slots[slot] = undefined;
    this.#slotsByOwner.delete(owner);
  }

  /** Like `slot`, but returns the slot's value. */
  value<T>(owner: unknown, purpose: string, make: () => T): T {
    return this.slots[this.slot(owner, purpose, make)] as T;
  }

  /** Returns the slot for `owner` and `purpose`. Calls `make` to fill it on the first request. */
  slot(owner: unknown, purpose: string, make: () => unknown): number {
    const owned = memoized(this.#slotsByOwner, owner, () => new Map<string, number>());
    return memoized(owned, purpose, () => this.slots.push(make()) - 1);
  }
}

/** The column arrays of a source, in the order that the loop expects. */
export type KernelColumns = readonly (Int32Array | Float64Array | Uint8Array | undefined)[];

/** Processes rows `from` to `to` − 1, or the rows that this range of the selection vector `rows` lists. */
export type Kernel = (
  slots: readonly unknown[],
  from: number,
  to: number,
  rows: Int32Array | undefined,
  columns: KernelColumns,
  base: number,
) => void;

const MAX_CACHED_KERNELS = 512;
/** A kernel with a longer source text counts as several. */
const KERNEL_TEXT_LENGTH = 8192;
const kernels = new HeapLruCache<string, Kernel>(MAX_CACHED_KERNELS, {
  weigh: (kernel) => Math.ceil(kernel.toString().length / KERNEL_TEXT_LENGTH),
});

function compileKernel(text: string): Kernel {
  return memoized(kernels, text, () => new Function(`return ${text}`)() as Kernel);
}

export class KernelWriter {
  readonly state: KernelState;
  readonly #prologueLines: string[] = [];
  readonly #bodyLines: string[] = [];
  readonly #epilogueLines: string[] = [];
  readonly #usedNames = new Set<string>();
  #variableCount = 0;
  #openBlockCount = 0;

  constructor(state: KernelState) {
    this.state = state;
  }

  /** Returns a new variable name. */
  name(): string {
    return `v${this.#variableCount++}`;
  }

  /** Declares the slot as a constant before the loop, and returns its name. */
  constant(owner: unknown, purpose: string, make: () => unknown): string {
    const slot = this.state.slot(owner, purpose, make);
    this.addPrologueLineOnce(`s${slot}`, `const s${slot} = S[${slot}];`);
    return `s${slot}`;
  }

  /** Adds a line before the loop, at most once per name. */
  addPrologueLineOnce(name: string, line: string): void {
    if (this.#usedNames.has(name)) return;
    this.#usedNames.add(name);
    this.#prologueLines.push(line);
  }

  /** Adds a line before the loop. */
  addPrologueLine(line: string): void {
    this.#prologueLines.push(line);
  }

  /** Adds a line after the loop. */
  addEpilogueLine(line: string): void {
    this.#epilogueLines.push(line);
  }

  line(text: string): void {
    this.#bodyLines.push(text);
  }

  /** Assigns `code` to a variable so that it is evaluated only once, and returns the name. */
  bind(code: string): string {
    if (/^[\w.]+$/.test(code)) return code;
    const name = this.name();
    this.line(`const ${name} = ${code};`);
    return name;
  }

  /** Opens a block that lasts to the end of the loop. */
  block(line: string): void {
    this.line(`${line} {`);
    this.#openBlockCount++;
  }

  /** Compiles the loop. `isSelected` makes it iterate over a selection vector. */
  finish(isSelected: boolean): Kernel {
    const row = isSelected ? 'const i = rows[x];' : 'const i = x;';
    return compileKernel(
      [
        '(S, from, to, rows, C, base) => {',
        ...this.#prologueLines,
        `for (let x = from; x < to; x++) { ${row}`,
        ...this.#bodyLines,
        '}'.repeat(this.#openBlockCount + 1),
        ...this.#epilogueLines,
        '}',
      ].join('\n'),
    );
  }
}
