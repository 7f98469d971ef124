/**
 * The unit of load, which stores and PD share. One unit is the CPU time of a point read. A write is replicated and
 * synced, so its fixed cost is higher, and every replica pays it.
 */

/** The number of keys in `RegionTraffic.loadKeys`. It is divisible by the usual numbers of parts. */
export const LOAD_SAMPLE_KEY_COUNT = 36;
/** The limit for the parts into which `RegionTraffic.boundaries` divide a region. */
export const MAX_INDEPENDENT_PARTS = 12;

const KEYS_PER_LOAD_UNIT = 10;
const BYTES_PER_LOAD_UNIT = 4096;
const LOAD_UNITS_PER_WRITE = 3;

/** Returns the load of reads and lock requests, which only the leader serves. */
export function loadOfRead(requests: number, keys: number, bytes: number): number {
  return requests + keys / KEYS_PER_LOAD_UNIT + bytes / BYTES_PER_LOAD_UNIT;
}

/** Returns the load of writes on one replica. */
export function loadOfWrite(requests: number, keys: number, bytes: number): number {
  return loadOfRead(requests * LOAD_UNITS_PER_WRITE, keys, bytes);
}
