/**
 * A buffer pool for scans. V8 marks its whole heap after every 64 MB of off-heap allocations, so a scan that allocated
 * fresh buffers would trigger that several times a second and take CPU from other sessions.
 */

const STEP_BYTES = 32 << 10;
const MAX_SPARE = 24;
const MAX_SPARE_BYTES = 1 << 20;

const spare: ArrayBuffer[] = [];

/** Returns an uninitialized buffer of at least this size. */
export function takeMemory(bytes: number): ArrayBuffer {
  const at = spare.findLastIndex(({ byteLength }) => byteLength >= bytes && byteLength <= 1.25 * bytes + STEP_BYTES);
  if (at >= 0) return spare.splice(at, 1)[0]!;
  return Buffer.allocUnsafeSlow(Math.ceil(bytes / STEP_BYTES) * STEP_BYTES).buffer;
}

/** Returns a buffer from `takeMemory` to the pool. It must not be used afterwards. */
export function giveBackMemory(memory: ArrayBuffer): void {
  if (memory.byteLength > MAX_SPARE_BYTES) return;
  spare.push(memory);
  if (spare.length > MAX_SPARE) spare.shift();
}

export function forgetSpareMemory(): void {
  spare.length = 0;
}
