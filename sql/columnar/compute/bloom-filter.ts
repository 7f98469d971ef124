/** A Bloom filter with one hash function, for join keys of several integer columns. */

import type { MemoryTracker } from '../../../engine/index.ts';
import { KeyHash, widthOf } from './key-hash.ts';
import type { ComputedRows } from './source.ts';
import type { Step } from './stream.ts';

/** At most one in this many absent keys passes. */
const BITS_PER_KEY = 16;
const MAX_BITS = 1 << 28;

/** Returns a function that makes the step for the probed columns. All columns of `keys` must have the form `int`. */
export function bloomFilterOf(keys: ComputedRows, memory: MemoryTracker): (columns: readonly number[]) => Step {
  let size = 1024;
  while (size < Math.min(MAX_BITS, keys.count * BITS_PER_KEY)) size *= 2;
  memory.consume(size / 8);
  const hash = new KeyHash(keys.shapes.map(widthOf));
  const words = new Int32Array(size / 32);
  const mask = words.length - 1;
  const hashes = hash.hashRows(keys.columns, keys.count, memory);
  for (let row = 0; row < hashes.length; row++) words[(hashes[row]! >>> 5) & mask]! |= 1 << hashes[row]!;
  return (probed) => (writer, columns) => {
    const terms = probed.map((column) => columns[column]!());
    if (terms.every(({ form }) => form.kind === 'int')) {
      const hashed = hash.write(writer, terms);
      const word = `${writer.constant(words, 'words', () => words)}[(${hashed} >>> 5) & ${writer.constant(words, 'mask', () => mask)}]`;
      writer.line(`if ((${word} & (1 << ${hashed})) === 0) continue;`);
    }
    return columns;
  };
}
