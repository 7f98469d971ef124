/**
 * Records which key ranges a store reads and writes, for the last hour. It adds no work to a request: the totals are
 * those of the store heartbeat, and their distribution comes from the keys that are sampled for load-based splits.
 *
 * Within a table or index, a key has a numeric position. Positions are counted in bins whose width is a power of two, so
 * the bins of different rounds and stores nest exactly.
 */

import { type Clock, decodeInt64, type Key, sum } from '../../base/index.ts';
import { HANDLE_START, INDEX_VALUES_START, indexIdOfKey, isIndexKey, tableIdOfKey } from '../../engine/index.ts';
import type { FlowListener } from '../../tikv-lite/index.ts';
import { HISTORY_RETENTION_MS, SAMPLE_INTERVAL_MS } from './samples.ts';

const MAX_BINS = 32;
/** The busiest tables and indexes of a round. The others are counted together. */
const MAX_TABLES_AND_INDEXES = 32;
/** Beyond this number of sampled keys in a round, only every nth is used. */
const MAX_SAMPLES = 4096;
/** Heartbeats are more frequent during a recovery. */
const MAX_HEAT_SNAPSHOTS = (2 * HISTORY_RETENTION_MS) / SAMPLE_INTERVAL_MS;
const INTEGER_BYTES = 8;
/** A column of a key begins with a type flag, which is inverted if it is descending. An integer handle has none. */
const [SIGNED_FLAG, UNSIGNED_FLAG, LAST_FLAG] = [3, 4, 10];
/** The number of leading bytes that give the position of a key that does not begin with an integer. */
export const KEY_POSITION_PREFIX_BYTES = 6;

export const METADATA_TABLE_ID = 0;
/** Stands for the load that no sampled key represents, and for the parts beyond the limit. */
export const OTHER_TABLE_ID = -1;

/** The rows of a table or partition, or one of its indexes. */
export interface TableOrIndex {
  readonly tableId: number;
  /** 0 for the rows. */
  readonly indexId: number;
  /**
   * A position is the integer in the key's first column, or else the key's leading bytes. A scan from the start has the
   * lowest possible key, which would stretch the range, so it gets no position.
   */
  readonly keys: 'integer' | 'bytes' | 'start';
}

export interface TableOrIndexHeat extends TableOrIndex {
  /** Bin `n` has the positions from `n * width` up to `(n + 1) * width`. */
  readonly width: number;
  readonly bins: readonly (readonly [bin: number, keysRead: number, keysWritten: number])[];
}

export interface HeatSnapshot {
  readonly atMs: number;
  readonly intervalMs: number;
  readonly parts: readonly TableOrIndexHeat[];
}

interface TrafficSample {
  readonly position: number;
  readonly reads: number;
  readonly writes: number;
}

type KeyLocation = TableOrIndex & Pick<TrafficSample, 'position'>;

const METADATA_LOCATION: KeyLocation = { tableId: METADATA_TABLE_ID, indexId: 0, keys: 'start', position: 0 };
const OTHER_KEYS_LOCATION: KeyLocation = { ...METADATA_LOCATION, tableId: OTHER_TABLE_ID };

export function tableOrIndexKey({ tableId, indexId, keys }: TableOrIndex): string {
  return `${tableId} ${indexId} ${keys}`;
}

/** Returns the smallest power of two, from `width` up, that covers the positions with at most `maxBins` bins. */
export function binWidth(first: number, last: number, maxBins: number, width = 1): number {
  let wide = width;
  while (Math.floor(last / wide) - Math.floor(first / wide) >= Math.max(2, maxBins)) wide *= 2;
  return wide;
}

function bytesAsNumber(key: Key, start: number, length: number): number {
  let value = 0;
  for (let at = start; at < start + length; at++) value = value * 256 + key.charCodeAt(at);
  return value;
}

function locate(key: Key): KeyLocation {
  const tableId = tableIdOfKey(key);
  if (tableId === undefined) return METADATA_LOCATION;
  const indexId = isIndexKey(key) ? indexIdOfKey(key) : 0;
  const start = indexId === 0 ? HANDLE_START : INDEX_VALUES_START;
  const at = (keys: TableOrIndex['keys'], position: number | bigint): KeyLocation => ({
    tableId,
    indexId,
    keys,
    position: Number(position),
  });
  // The bound of a scan can be shorter or longer than a stored key.
  const [flag, padded] = [key.charCodeAt(start), key.padEnd(start + 1 + INTEGER_BYTES, '\0') as Key];
  const isLowest = (from: number): boolean => bytesAsNumber(padded, from, INTEGER_BYTES) === 0;
  if (key.length <= start + 1 || isLowest(flag === SIGNED_FLAG ? start + 1 : start)) return at('start', 0);
  if (flag === SIGNED_FLAG) return at('integer', decodeInt64(padded, start + 1));
  if (flag === UNSIGNED_FLAG) return at('integer', bytesAsNumber(padded, start + 1, INTEGER_BYTES));
  if (indexId === 0 && flag > LAST_FLAG && flag < 0xff - LAST_FLAG) return at('integer', decodeInt64(padded, start));
  return at('bytes', bytesAsNumber(padded, start, KEY_POSITION_PREFIX_BYTES));
}

function heatOf({ tableId, indexId, keys }: TableOrIndex, points: readonly TrafficSample[]): TableOrIndexHeat {
  const first = points.reduce((least, { position }) => Math.min(least, position), Number.POSITIVE_INFINITY);
  const last = points.reduce((most, { position }) => Math.max(most, position), first);
  const width = binWidth(first, last, MAX_BINS);
  const bins = new Map<number, [reads: number, writes: number]>();
  for (const { position, reads, writes } of points) {
    const bin = Math.floor(position / width);
    const [readsBefore, writesBefore] = bins.get(bin) ?? [0, 0];
    bins.set(bin, [readsBefore + reads, writesBefore + writes]);
  }
  const counts = Array.from(bins, ([bin, [reads, writes]]) => [bin, Math.round(reads), Math.round(writes)] as const);
  return { tableId, indexId, keys, width, bins: counts };
}

function heatByTableOrIndex(regions: Parameters<FlowListener>[0]): readonly TableOrIndexHeat[] {
  const parts = new Map<string, { readonly part: TableOrIndex; readonly points: TrafficSample[]; load: number }>();
  const add = (located: KeyLocation, count: number, isWrite: boolean): void => {
    const key = tableOrIndexKey(located);
    const entry = parts.get(key) ?? { part: located, points: [], load: 0 };
    parts.set(key, entry);
    entry.points.push({ position: located.position, reads: isWrite ? 0 : count, writes: isWrite ? count : 0 });
    entry.load += count;
  };
  const step = Math.ceil(sum(regions.map(({ samples }) => samples.length)) / MAX_SAMPLES);
  for (const { flow, samples } of regions) {
    for (const isWrite of [false, true]) {
      const keys = isWrite ? flow.keysWritten : flow.keysRead;
      if (keys === 0) continue;
      const used = samples.filter((sample) => sample.isWrite === isWrite).filter((_, at) => at % step === 0);
      if (used.length === 0) add(OTHER_KEYS_LOCATION, keys, isWrite);
      for (const { key, isRaw } of used) add(isRaw ? OTHER_KEYS_LOCATION : locate(key), keys / used.length, isWrite);
    }
  }
  const sorted = [...parts.values()].sort((a, b) => b.load - a.load);
  const kept = sorted.slice(0, MAX_TABLES_AND_INDEXES).map(({ part, points }) => heatOf(part, points));
  const rest = sorted.slice(MAX_TABLES_AND_INDEXES).flatMap(({ points }) => points);
  if (rest.length === 0) return kept;
  const total = {
    position: 0,
    reads: sum(rest.map(({ reads }) => reads)),
    writes: sum(rest.map(({ writes }) => writes)),
  };
  return [...kept, heatOf(OTHER_KEYS_LOCATION, [total])];
}

export class HeatHistory {
  readonly #clock: Pick<Clock, 'nowMs'>;
  #snapshots: HeatSnapshot[] = [];

  constructor(clock: Pick<Clock, 'nowMs'>) {
    this.#clock = clock;
  }

  readonly record: FlowListener = (regions, intervalMs) => {
    const atMs = this.#clock.nowMs();
    const parts = heatByTableOrIndex(regions);
    if (parts.length > 0) this.#snapshots.push({ atMs, intervalMs: Math.round(intervalMs), parts });
    this.#snapshots = this.since(atMs - HISTORY_RETENTION_MS).slice(-MAX_HEAT_SNAPSHOTS);
  };

  /** Returns the rounds after a Unix time, oldest first. Rounds without load are left out. */
  since(sinceMs: number): readonly HeatSnapshot[] {
    return this.#snapshots.filter(({ atMs }) => atMs > sinceMs);
  }
}
