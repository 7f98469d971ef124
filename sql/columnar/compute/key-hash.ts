/** The hash function for join keys. */

import type { MemoryTracker } from '../../../engine/index.ts';
import { KernelState, KernelWriter } from './kernel.ts';
import { type ColumnShape, fitsInt32, type NumberColumn } from './number-rows.ts';

/** How a key is hashed: as a 32-bit integer, a larger integer, or any double. */
export type KeyWidth = 'narrow' | 'wide' | 'real';

const scratchDouble = new Float64Array(1);
const scratchDoubleWords = new Int32Array(scratchDouble.buffer);

export function hashDoubleBits(key: number): number {
  // Adding 0 turns −0 into +0, so both hash alike.
  scratchDouble[0] = key + 0;
  return scratchDoubleWords[0]! ^ Math.imul(scratchDoubleWords[1]!, 0x9e3779b1);
}

const ROWS_PER_KERNEL_CALL = 8192;

export class KeyHash {
  readonly #widths: readonly KeyWidth[];

  constructor(widths: readonly KeyWidth[]) {
    this.#widths = widths;
  }

  /** Generates the 32-bit hash of the keys, and returns the variable's name. */
  write(writer: KernelWriter, keys: readonly { readonly code: string }[]): string {
    let hash = '';
    for (const [k, { code: key }] of keys.entries()) {
      let mixed = `(${key} | 0)`;
      if (this.#widths[k] === 'wide') mixed = `(${key} | 0) ^ Math.imul(${key} / 4294967296, 0x9e3779b1)`;
      if (this.#widths[k] === 'real') mixed = `${writer.constant('key', 'bits', () => hashDoubleBits)}(${key})`;
      hash = `Math.imul(${hash === '' ? '' : `${hash} ^ `}${mixed}, 0x85ebca6b)`;
    }
    const name = writer.bind(hash);
    return writer.bind(`${name} ^ (${name} >>> 15)`);
  }

  /** Returns the hashes of the first `count` rows, whose first columns are the keys. */
  hashRows(columns: readonly NumberColumn[], count: number, memory: MemoryTracker): Int32Array {
    const hashes = new Int32Array(count);
    const state = new KernelState(memory);
    const writer = new KernelWriter(state);
    const keys = this.#widths.map((_, k) => {
      // Arrays of different types get different loops.
      const name = `${columns[k]!.constructor.name}${k}`;
      writer.addPrologueLine(`const ${name} = C[${k}];`);
      return { code: writer.bind(`${name}[i]`) };
    });
    const hash = this.write(writer, keys);
    writer.line(`${writer.constant(hashes, 'hashes', () => hashes)}[i] = ${hash};`);
    const kernel = writer.finish(false);
    for (let from = 0; from < count; from += ROWS_PER_KERNEL_CALL)
      kernel(state.slots, from, Math.min(count, from + ROWS_PER_KERNEL_CALL), undefined, columns, 0);
    return hashes;
  }
}

export function widthOf(shape: ColumnShape): KeyWidth {
  if (shape.form.kind === 'real') return 'real';
  return fitsInt32({ ...shape, nullable: false }) ? 'narrow' : 'wide';
}
