/** Converts keys to bytes, so that they can be compared with stored ones. */

import { type Key, viewOf, writeBinary } from '../../../base/index.ts';
import type { KeySlice } from '../../kv/entries.ts';

const scratchBytes = new Uint8Array(1024);
const scratchKeySlice = { view: viewOf(scratchBytes), keyStart: 0, keyEnd: 0 };

/** Consecutive keys share a buffer and its view, which cost more to create than a short scan's comparisons. */
const SHARED_KEY_BUFFER_BYTES = 8 << 10;
let shared = { bytes: scratchBytes, view: scratchKeySlice.view, filled: scratchBytes.length };

export function keySliceOf(key: Key): KeySlice {
  if (shared.filled + key.length >= shared.bytes.length) {
    const bytes = new Uint8Array(SHARED_KEY_BUFFER_BYTES + key.length);
    shared = { bytes, view: viewOf(bytes), filled: 0 };
  }
  const keyStart = shared.filled;
  shared.filled += writeBinary(shared.bytes, keyStart, key);
  return { view: shared.view, keyStart, keyEnd: shared.filled };
}

/** The result is valid until the next call. */
export function scratchSliceOf(key: Key): KeySlice {
  if (key.length > scratchBytes.length) return keySliceOf(key);
  scratchKeySlice.keyEnd = writeBinary(scratchBytes, 0, key);
  return scratchKeySlice;
}
