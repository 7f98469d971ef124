/**
 * Allocates short-lived, zeroed typed arrays from a shared slab. A separate ArrayBuffer costs about a microsecond,
 * which is more than sorting a dozen rows. A slab is freed together with its last array.
 */

const SHARED_BYTES = 32 << 10;
const LONGEST_SHARE = SHARED_BYTES / 8;

let memory = new ArrayBuffer(0);
let used = SHARED_BYTES;

/** Reserves bytes and returns their offset in `memory`, which it may replace with a new slab. */
function take(bytes: number): number {
  if (used + bytes >= SHARED_BYTES) {
    memory = new ArrayBuffer(SHARED_BYTES);
    used = 0;
  }
  const at = used;
  used += (bytes + 7) & ~7;
  return at;
}

export function newFloat64s(length: number): Float64Array {
  if (8 * length > LONGEST_SHARE) return new Float64Array(length);
  const at = take(8 * length);
  return new Float64Array(memory, at, length);
}

export function newInt32s(length: number): Int32Array {
  if (4 * length > LONGEST_SHARE) return new Int32Array(length);
  const at = take(4 * length);
  return new Int32Array(memory, at, length);
}

export function newUint32s(length: number): Uint32Array {
  if (4 * length > LONGEST_SHARE) return new Uint32Array(length);
  const at = take(4 * length);
  return new Uint32Array(memory, at, length);
}
