/**
 * The hash function for join and group keys, as generated code and as ordinary code. The two must give the same result.
 */

import type { KernelWriter } from './kernel.ts';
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

  at(columns: readonly NumberColumn[], row: number): number {
    let hash = 0;
    for (let k = 0; k < this.#widths.length; k++) {
      const key = columns[k]![row]!;
      const width = this.#widths[k];
      let mixed = key | 0;
      if (width === 'wide') mixed ^= Math.imul(key / 4294967296, 0x9e3779b1);
      if (width === 'real') mixed = bitsOf(key);
      hash = Math.imul(hash ^ mixed, 0x85ebca6b);
    }
    return hash ^ (hash >>> 15);
  }
}

export function widthOf(shape: ColumnShape): KeyWidth {
  if (shape.form.kind === 'real') return 'real';
  return isNarrow({ ...shape, nullable: false }) ? 'narrow' : 'wide';
}
