/** The filter block of an SSTable, which has one Bloom filter for each stretch of the file. */

import { viewOf } from '../../../base/index.ts';
import type { KeySlice } from '../../kv/entries.ts';

const SEED = 0xbc9f1d34;
const HASH_MULTIPLIER = 0xc6a4a793;

/** Returns the hash that LevelDB's Bloom filters use. */
export function bloomHash({ view, keyStart, keyEnd }: KeySlice): number {
  let hash = SEED ^ Math.imul(keyEnd - keyStart, HASH_MULTIPLIER);
  let at = keyStart;
  for (; at + 4 <= keyEnd; at += 4) {
    hash = Math.imul(hash + view.getInt32(at, true), HASH_MULTIPLIER);
    hash ^= hash >>> 16;
  }
  if (at === keyEnd) return hash;
  for (let shift = 0; at < keyEnd; shift += 8) hash += view.getUint8(at++) << shift;
  hash = Math.imul(hash, HASH_MULTIPLIER);
  return hash ^ (hash >>> 24);
}

export class BloomFilter {
  readonly #view: DataView;
  /** Where the list of the filters' offsets begins and ends. */
  readonly #offsetArrayStart: number;
  readonly #offsetArrayEnd: number;
  readonly #bytesPerFilter: number;

  constructor(contents: Uint8Array) {
    this.#view = viewOf(contents);
    this.#offsetArrayEnd = contents.length - 5;
    this.#offsetArrayStart = this.#view.getUint32(this.#offsetArrayEnd, true);
    this.#bytesPerFilter = 1 << this.#view.getUint8(this.#offsetArrayEnd + 4);
  }

  /** Returns false if the block at this file offset certainly does not hold the key with this hash. */
  mayContain(blockOffset: number, hash: number): boolean {
    const view = this.#view;
    const at = this.#offsetArrayStart + 4 * Math.floor(blockOffset / this.#bytesPerFilter);
    if (at >= this.#offsetArrayEnd) return true;
    const start = view.getUint32(at, true);
    const probesAt = view.getUint32(at + 4, true) - 1;
    if (probesAt <= start) return true;
    const delta = (hash >>> 17) | (hash << 15);
    for (let probes = view.getUint8(probesAt), next = hash; probes > 0; probes--, next = (next + delta) | 0) {
      const bit = (next >>> 0) % (8 * (probesAt - start));
      if ((view.getUint8(start + (bit >>> 3)) & (1 << (bit & 7))) === 0) return false;
    }
    return true;
  }
}
