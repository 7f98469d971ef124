/** The hash function for join keys. */

import type { MemoryTracker } from '../../../engine/index.ts';
import { KernelState, KernelWriter } from './kernel.ts';
import { type ColumnShape, isNarrow, type NumberColumn } from './number-rows.ts';

/** How a key is hashed: as a 32-bit integer, a larger integer, or any double. */
export type KeyWidth = 'narrow' | 'wide' | 'real';

const double = new Float64Array(1);
const halves = new Int32Array(double.buffer);

export function bitsOf(key: number): number {
  // Adding 0 turns −0 into +0, so both hash alike.
  double[0] = key + 0;
  return halves[0]! ^ Math.imul(halves[1]!, 0x9e3779b1);
}

const CALL_ROWS = 8192;

export class KeyHash {
  readonly #widths: readonly KeyWidth[];

  constructor(widths: readonly KeyWidth[]) {
    this.#widths = widths;
  }

  /** Generates the 32-bit hash of the keys, and returns the variable's name. */
  write(writer: KernelWriter, keys: readonly string[]): string {
    let hash = '';
    for (const [k, key] of keys.entries()) {
      let mixed = `(${key} | 0)`;
      if (this.#widths[k] === 'wide') mixed = `(${key} | 0) ^ Math.imul(${key} / 4294967296, 0x9e3779b1)`;
      if (this.#widths[k] === 'real') mixed = `${writer.constant('key', 'bits', () => bitsOf)}(${key})`;
      hash = `Math.imul(${hash === '' ? '' : `${hash} ^ `}${mixed}, 0x85ebca6b)`;
    }
    const name = writer.bind(hash);
    return writer.bind(`${name} ^ (${name} >>> 15)`);
  }

  /** Returns the hashes of the first `count` rows, whose first columns are the keys. */
  ofRows(columns: readonly NumberColumn[], count: number, memory: MemoryTracker): Int32Array {
    const hashes = new Int32Array(count);
    const state = new KernelState(memory);
    const writer = new KernelWriter(state);
    const keys = this.#widths.map((_, k) => {
      // Arrays of different types get different loops.
      const name = `${columns[k]!.constructor.name}${k}`;
      writer.head(`const ${name} = C[${k}];`);
      return writer.bind(`${name}[i]`);
    });
    const hash = this.write(writer, keys);
    writer.line(`${writer.constant(hashes, 'hashes', () => hashes)}[i] = ${hash};`);
    const kernel = writer.finish(false);
    for (let from = 0; from < count; from += CALL_ROWS)
      kernel(state.slots, from, Math.min(count, from + CALL_ROWS), undefined, columns, 0);
    return hashes;
  }
}

export function widthOf(shape: ColumnShape): KeyWidth {
  if (shape.form.kind === 'real') return 'real';
  return isNarrow({ ...shape, nullable: false }) ? 'narrow' : 'wide';
}
