/** Branded types for keys, timestamps and ids, so that the compiler rejects code that mixes them up. */

declare const brand: unique symbol;
type Brand<T, Name extends string> = T & { readonly [brand]: Name };

/**
 * A key of the key-value layer: a binary string with one character (0–255) per byte.
 *
 * Such strings compare bytewise with `<`, work as keys of maps and B-trees without a copy (V8 stores one byte per
 * character), and are immutable. They are converted to bytes only for the disk and the network.
 */
export type Key = Brand<string, 'Key'>;

/** A timestamp from PD (TSO): physical milliseconds << 18 | logical counter. 0 means none. */
export type Ts = Brand<bigint, 'Ts'>;

export type RegionId = Brand<number, 'RegionId'>;
export type StoreId = Brand<number, 'StoreId'>;
export type PeerId = Brand<number, 'PeerId'>;
export type TableId = Brand<number, 'TableId'>;
export type IndexId = Brand<number, 'IndexId'>;
export type ColumnId = Brand<number, 'ColumnId'>;
export type DatabaseId = Brand<number, 'DatabaseId'>;

/** The smallest key, which is the start of the key space. */
export const MIN_KEY = '' as Key;

export const NO_TS = 0n as Ts;
export const MAX_TS = 0xffff_ffff_ffff_ffffn as Ts;

const LOGICAL_BITS = 18n;
const LOGICAL_MASK = (1n << LOGICAL_BITS) - 1n;
/** The number of timestamps in one physical millisecond. */
export const LOGICALS_PER_MS = Number(1n << LOGICAL_BITS);

/** `physicalMs` must be an integer, and `logical` must be less than LOGICALS_PER_MS. */
export function composeTs(physicalMs: number, logical: number): Ts {
  return ((BigInt(physicalMs) << LOGICAL_BITS) | BigInt(logical)) as Ts;
}

/** The oracle starts the counter at this many for each microsecond of the current millisecond. */
export const LOGICALS_PER_MICRO = Math.floor(LOGICALS_PER_MS / 1000);

/** Returns the last timestamp of a microsecond of the wall clock, which is above those of all earlier commits. */
export function lastTsOfMicros(micros: number): Ts {
  return composeTs(Math.floor(micros / 1000), ((micros % 1000) + 1) * LOGICALS_PER_MICRO - 1);
}

export function physicalMsOf(ts: Ts): number {
  return Number(ts >> LOGICAL_BITS);
}

export function logicalOf(ts: Ts): number {
  return Number(ts & LOGICAL_MASK);
}

/** Returns the timestamp `byMs` before `ts`, or NO_TS if that would be negative. */
export function earlierTs(ts: Ts, byMs: number): Ts {
  const by = composeTs(byMs, 0);
  return ts > by ? ((ts - by) as Ts) : NO_TS;
}

/** A half-open range that includes `start` and excludes `end`. An absent `end` means the end of the key space. */
export interface KeyRange {
  readonly start: Key;
  readonly end?: Key | undefined;
}

export interface KvPair {
  readonly key: Key;
  readonly value: Uint8Array;
}

/** Returns the total size of the keys and values. */
export function bytesOfPairs(pairs: readonly KvPair[]): number {
  let bytes = 0;
  for (const { key, value } of pairs) bytes += key.length + value.length;
  return bytes;
}

export function maxOfTs(a: Ts, b: Ts): Ts {
  return a > b ? a : b;
}
