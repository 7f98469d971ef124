/**
 * A buffer pool for reads of data files. V8 marks its whole heap after every 64 MB of off-heap allocations, so a
 * scan that allocated fresh buffers would trigger that several times a second and take CPU from other sessions.
 */

const SIZE_GRANULARITY_BYTES = 32 << 10;
/** This is more than the reads that can be in flight, each of which has a small buffer. */
const MAX_POOLED_BUFFERS = 96;
const MAX_POOLED_BYTES = 24 << 20;
const MAX_POOLED_BUFFER_BYTES = 1 << 20;

const pooledBuffers: ArrayBuffer[] = [];
let pooledBytes = 0;

/** Returns an uninitialized buffer of at least this size. */
export function acquireBuffer(bytes: number): ArrayBuffer {
  const at = pooledBuffers.findLastIndex(
    ({ byteLength }) => byteLength >= bytes && byteLength <= 1.25 * bytes + SIZE_GRANULARITY_BYTES,
  );
  if (at >= 0) return takeFromPool(at);
  return Buffer.allocUnsafeSlow(Math.ceil(bytes / SIZE_GRANULARITY_BYTES) * SIZE_GRANULARITY_BYTES).buffer;
}

/** Returns a buffer from `acquireBuffer` to the pool. It must not be used afterwards. */
export function releaseBuffer(memory: ArrayBuffer): void {
  if (memory.byteLength > MAX_POOLED_BUFFER_BYTES) return;
  pooledBuffers.push(memory);
  pooledBytes += memory.byteLength;
  while (pooledBuffers.length > MAX_POOLED_BUFFERS || pooledBytes > MAX_POOLED_BYTES) takeFromPool(0);
}

function takeFromPool(at: number): ArrayBuffer {
  const memory = pooledBuffers.splice(at, 1)[0]!;
  pooledBytes -= memory.byteLength;
  return memory;
}

export function clearBufferPool(): void {
  pooledBuffers.length = 0;
  pooledBytes = 0;
}
