/**
 * Allocates short-lived, zeroed typed arrays from a shared slab. A separate ArrayBuffer costs about a microsecond,
 * which is more than sorting a dozen rows. A slab is freed together with its last array.
 */

const POOL_BYTES = 32 << 10;
const MAX_POOLED_BYTES = POOL_BYTES / 8;

let memory = new ArrayBuffer(0);
let used = POOL_BYTES;

/** Reserves bytes and returns their offset in `memory`, which it may replace with a new slab. */
function allocate(bytes: number): number {
  if (used + bytes >= POOL_BYTES) {
    memory = new ArrayBuffer(POOL_BYTES);
    used = 0;
  }
  const at = used;
  used += (bytes + 7) & ~7;
  return at;
}

export function newFloat64s(length: number): Float64Array {
  if (8 * length > MAX_POOLED_BYTES) return new Float64Array(length);
  const at = allocate(8 * length);
  return new Float64Array(memory, at, length);
}

export function newInt32s(length: number): Int32Array {
  if (4 * length > MAX_POOLED_BYTES) return new Int32Array(length);
  const at = allocate(4 * length);
  return new Int32Array(memory, at, length);
}

export function newUint32s(length: number): Uint32Array {
  if (4 * length > MAX_POOLED_BYTES) return new Uint32Array(length);
  const at = allocate(4 * length);
  return new Uint32Array(memory, at, length);
}
